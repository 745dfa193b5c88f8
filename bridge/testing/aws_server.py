"""A server of AWS's API that can be emptied at once, for the tests of the program that started it."""

from __future__ import annotations

import json
import os
import secrets
import shutil
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import TextIO

from starlette.types import Receive, Scope, Send

from bridge.aws.additions import allows_any_principal
from bridge.aws.cloudhsm import CloudHsm
from bridge.aws.cloudhsm.ready_cluster import Users, begin_cluster, finish_cluster
from bridge.aws.http_server import HttpServer
from bridge.aws.identities import FIRST_REGION
from bridge.aws.server import Interfaces, Options
from bridge.aws.server_files import aws_folder, endpoint_variables
from bridge.engine import HsmError, ReturnCode
from bridge.engine.strictness import Strictness
from bridge.privacy import forget_secrets
from bridge.production.twin import Plan
from bridge.server.listeners import Address, tcp_listener
from bridge.store.certificate_files import CUSTOMER_CA, IDENTITY
from bridge.store.home import set_strictness
from bridge.testing.findings import rows_of
from bridge.testing.hsm import Shape, keep, new_folder, planned
from bridge.text import words

_LOGIN = {
    "AWS_ACCESS_KEY_ID": "test",
    "AWS_SECRET_ACCESS_KEY": "test",
    "AWS_REGION": FIRST_REGION,
    "AWS_DEFAULT_REGION": FIRST_REGION,
}


def serve(requests: Iterator[str], answers: TextIO, shape_in: Callable[[list[str]], Shape]) -> None:
    """Answer requests as the help of ``hsmbridge temporary`` says; ``shape_in`` returns what their options mean."""
    forget_secrets()
    # Clients are in this region, whatever the developer's own configuration says.
    os.environ["AWS_REGION"] = FIRST_REGION
    folder = new_folder("aws-", None)
    keep(folder)
    with tcp_listener(Address("127.0.0.1", 0)) as listener:
        address = Address(*listener.getsockname()[:2])
        server = _Server(folder, address, shape_in)
        http = HttpServer(server, lambda: None, folder.exists)
        thread = threading.Thread(target=http.run, args=([listener],))
        thread.start()
        try:
            for line in requests:
                print(json.dumps(server.carry_out(line)), file=answers, flush=True)
        finally:
            http.should_exit = True
            thread.join()
            server.close()
            shutil.rmtree(folder)


class _Server:
    """Answers with the interfaces of one home after the other; the next one is there before it is needed."""

    def __init__(self, folder: Path, address: Address, shape_in: Callable[[list[str]], Shape]) -> None:
        self._folder, self._address, self._shape_in = folder, address, shape_in
        self._strictness = planned(shape_in([]))[1]
        self._worker = ThreadPoolExecutor(1)
        self._removals: list[Future[None]] = []
        self._number = 0
        self._home, self.current = self._made()
        self._next = self._worker.submit(self._made)

    def _made(self) -> tuple[Path, Interfaces]:
        self._number += 1
        home = self._folder / str(self._number)
        aws_folder(home)
        options = Options(test_credentials=True, as_aws=self._strictness, any_principal=allows_any_principal())
        return home, Interfaces(home, self._address, options)

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Answer a request."""
        await self.current.app(scope, receive, send)

    def carry_out(self, line: str) -> Mapping[str, object]:
        """Return what a request asks for, or an ``error``."""
        try:
            request, *given = words(line) or [""]
            plan, strictness = planned(self._shape_in(given))
            if request == "url":
                url = f"http://{self._address}"
                return {"url": url, "variables": endpoint_variables(url) | _LOGIN}
            if request == "home":
                return {"home": str(self._home)}
            if request == "reset":
                uses = rows_of(self._home)
                # The next one is as strict as this one.
                for _ in range(1 if strictness is self._strictness else 2):
                    old, (self._home, self.current) = (self._home, self.current), self._next.result()
                    self._strictness = strictness
                    self._next = self._worker.submit(self._made)
                    self._removals.append(self._worker.submit(_remove, *old))
                return {"uses": json.dumps(uses)} if uses else {}
            if request == "cluster":
                return self._cluster(plan, strictness)
            raise HsmError(ReturnCode.ARGUMENTS_BAD, f"There is no request {request!r}.")
        except (HsmError, OSError, ValueError) as error:
            return {"error": str(error)}

    def _cluster(self, plan: Plan, strictness: Strictness) -> Mapping[str, object]:
        clusters, now = self.current.services["cloudhsmv2"], time.time()
        assert isinstance(clusters, CloudHsm)  # noqa: S101 - tells mypy
        users = Users(secrets.token_hex(12).encode(), plan.user or "alice", secrets.token_hex(12).encode())
        identifier = begin_cluster(clusters, now, plan)
        finish_cluster(clusters, now, identifier, lambda: users, plan)
        home = clusters.homes.folder(identifier)
        set_strictness(home, strictness.or_stricter(self._strictness))
        return {
            "cluster": identifier,
            "home": str(home),
            "user": users.name,
            "password": users.password.decode(),
            "admin_password": users.admin_password.decode(),
            "ca": str(home / IDENTITY / CUSTOMER_CA),
        }

    def close(self) -> None:
        """Remove all homes; raise what went wrong with one."""
        for each in ((self._home, self.current), self._next.result()):
            self._removals.append(self._worker.submit(_remove, *each))
        self._worker.shutdown()
        for removal in self._removals:
            removal.result()


def _remove(home: Path, interfaces: Interfaces) -> None:
    interfaces.close()
    shutil.rmtree(home)
