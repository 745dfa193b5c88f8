"""``hsmbridge temporary --aws``: an AWS server that the tests can reset instantly."""

from __future__ import annotations

import json
import os
import secrets
import threading
from collections.abc import Iterator, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import closing, suppress
from pathlib import Path
from typing import TextIO

from starlette.types import Receive, Scope, Send

from bridge.aws.cloudhsm import CloudHsm
from bridge.aws.cloudhsm.cluster_files import Homes
from bridge.aws.cloudhsm.ready_cluster import Users, begin_cluster, finish_cluster
from bridge.aws.core.findings import allows_any_principal
from bridge.aws.core.names import endpoint_variables
from bridge.aws.http.server import HttpServer
from bridge.aws.http.server_files import aws_folder
from bridge.aws.iam.identities import FIRST_REGION
from bridge.aws.kms.backing_hsms import BackingHsms
from bridge.aws.kms.twin_keys import add_twin_keys, require_fitting_files
from bridge.aws.server import Interfaces, Options
from bridge.cluster.identifiers import devices
from bridge.engine import HsmError, ReturnCode
from bridge.engine.findings.strict_mode import Strictness
from bridge.production.report_file import observations_as_json
from bridge.server.listeners import Address, tcp_listener
from bridge.server.threaded_daemon import prepare_process
from bridge.store.disk.layout import CUSTOMER_CA, IDENTITY, SERVICE, clusters_in, set_strictness
from bridge.store.disk.private_files import make_folder, write_new
from bridge.store.home.accepted_findings import set_accepted
from bridge.system import real_time
from bridge.system.files import remove_folder
from bridge.system.path_checks import is_file
from bridge.system.process_privacy import forget_secrets
from bridge.testing.policy import Policy, split_options
from bridge.testing.run_report import RunReport, observations_in
from bridge.testing.servers.hsm_requests import Answer, Parser
from bridge.testing.servers.line_protocol import LineProtocol
from bridge.testing.templates import parse_shape, strictness_of_shape
from bridge.testing.temporary_folder import TemporaryFolder, stop_daemons, translate_full_disk
from bridge.text import words
from bridge.twin.creation import require_room_for_users
from bridge.twin.key_files import PASSWORD_VARIABLES
from bridge.twin.plan import Plan
from bridge.twin.summary import summary_text

_LOGIN = {"AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test"}
_REGION_VARIABLES = ("AWS_REGION", "AWS_DEFAULT_REGION")


def serve(requests: Iterator[str], responses: TextIO, parse_options: Parser) -> None:
    """Handle the requests that the help of ``hsmbridge temporary`` describes."""
    forget_secrets(but=PASSWORD_VARIABLES)
    # Use this region regardless of the developer's own configuration.
    os.environ["AWS_REGION"] = FIRST_REGION
    prepare_process()

    # The client passes the observations on. This part of the report only shows whether the client was killed.
    report = RunReport()

    with translate_full_disk():
        folder = TemporaryFolder()

    with closing(folder), tcp_listener(Address("127.0.0.1", 0)) as listener:
        address = Address(*listener.getsockname()[:2])
        server = _Server(folder.path, address, parse_options)
        protocol = LineProtocol(requests, responses, server.handle)
        http = HttpServer(server, lambda: None, folder.path.exists)
        thread = threading.Thread(target=http.run, args=([listener],))
        thread.start()

        try:
            protocol.serve_until()
        finally:
            http.should_exit = True
            thread.join()
            server.close()

        if report.is_kept and protocol.has_client():
            report.publish()


class _Server:
    """Serves one home after another. The next home is prepared in the background."""

    def __init__(self, folder: Path, address: Address, parse_options: Parser) -> None:
        self._folder = folder
        self._address = address
        self._parse_options = parse_options
        shape, self._policy = split_options(parse_options([]))
        self._strictness = strictness_of_shape(shape)
        self._passing: Sequence[str] = ()  # what the running test accepts
        self._worker = ThreadPoolExecutor(1)
        self._removals: list[Future[None]] = []
        self._number = 0
        self._first_files = _files_of_kms(folder / "template")
        self._home, self.current = self._create_home()
        self._next = self._worker.submit(self._create_home)
        self._let_pass()

    def _create_home(self) -> tuple[Path, Interfaces]:
        self._number += 1
        home = self._folder / str(self._number)
        aws_folder(home)
        for name, content in self._first_files.items():
            make_folder((home / name).parent)
            write_new(home / name, content)

        options = Options(
            test_credentials=True, as_aws=self._strictness, any_principal=allows_any_principal(), in_threads=True
        )
        return home, Interfaces(home, self._address, options)

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        await self.current.app(scope, receive, send)

    @property
    def _clusters(self) -> CloudHsm:
        clusters = self.current.services["cloudhsmv2"]
        assert isinstance(clusters, CloudHsm)  # noqa: S101 - for mypy
        return clusters

    def handle(self, line: str) -> Answer:
        request, *options = words(line) or [""]
        if request == "pass":
            self._passing = options
            self._let_pass()
            return {}

        given = self._parse_options(options)
        if request == "url":
            url = f"http://{self._address}"
            region = dict.fromkeys(_REGION_VARIABLES, self._clusters.home_place.region)
            return {"url": url, "variables": endpoint_variables(url) | _LOGIN | region}
        if request == "home":
            return {"home": str(self._home)}
        if request == "addresses":
            hsms = (hsm for home in clusters_in(self._home).values() for hsm in devices(home))
            return {"addresses": " ".join(hsm.membership.address for hsm in hsms)}
        if request == "uses":
            return self._take_observations()
        if request not in ("reset", "cluster"):
            raise HsmError(ReturnCode.ARGUMENTS_BAD, f"There is no request {request!r}.")

        shape, policy = split_options(given)
        plan, strictness = parse_shape(shape)
        require_fitting_files(plan.kms_keys)
        if request == "reset":
            answer = self._reset(plan, strictness, policy)
        else:
            answer = self._create_cluster(plan, strictness if "as_aws" in shape else self._strictness)

        if plan.is_twin:
            return {**answer, "twin_summary": summary_text(plan, _user_of(plan))}
        return answer

    def _reset(self, plan: Plan, strictness: Strictness, policy: Policy) -> Answer:
        answer = self._take_observations()

        if strictness is not self._strictness:
            # Skip the prepared home, which has the old strictness.
            self._switch_home(strictness)
        self._switch_home(strictness)
        self._policy = policy
        self._let_pass()

        add_twin_keys(self._clusters, real_time.time(), plan.kms_keys)
        return {**answer, "fail_on": policy.fail_on}

    def _let_pass(self) -> None:
        set_accepted(self._home, [*self._policy.declarations.accepted, *self._passing])

    def _take_observations(self) -> Answer:
        observations = self._policy.declarations.applied_to(observations_in(self._home, take=True))
        return {"uses": json.dumps(observations_as_json(observations))} if observations else {}

    def _switch_home(self, strictness: Strictness) -> None:
        """Serve the prepared home, prepare another with this strictness, and remove the old one."""
        old_home = self._home
        old_interfaces = self.current
        self._home, self.current = self._next.result()

        self._strictness = strictness
        self._next = self._worker.submit(self._create_home)
        self._remove_later(old_home, old_interfaces)

    def _remove_later(self, home: Path, interfaces: Interfaces) -> None:
        removal = self._worker.submit(_remove, home, interfaces)
        self._removals.append(removal)

    def _create_cluster(self, plan: Plan, strictness: Strictness) -> Answer:
        clusters = self._clusters
        now = real_time.time()
        user = _user_of(plan)
        password = plan.passwords.get(user) or secrets.token_hex(12)
        users = Users(admin_password=secrets.token_hex(12).encode(), name=user, password=password.encode())
        require_room_for_users(plan, users.name)

        add_twin_keys(clusters, now, plan.kms_keys)
        identifier = begin_cluster(clusters, now, plan)
        finish_cluster(clusters, now, identifier, users, plan)
        home = clusters.homes.folder(identifier)
        set_strictness(home, strictness)

        # The daemon began with the first HSM, and would notice the others only after the test has dialled them.
        if clusters.daemons is not None:
            clusters.daemons.release(home)
        clusters.run_due_tasks(now)

        return {
            "cluster": identifier,
            "home": str(home),
            "user": users.name,
            "password": users.password.decode(),
            "admin_password": users.admin_password.decode(),
            "ca": str(home / IDENTITY / CUSTOMER_CA),
        }

    def close(self) -> None:
        """Remove all homes, and raise the first error of a removal."""
        next_home, next_interfaces = self._next.result()
        self._remove_later(self._home, self.current)
        self._remove_later(next_home, next_interfaces)

        self._worker.shutdown()
        for removal in self._removals:
            removal.result()


def _files_of_kms(home: Path) -> dict[Path, bytes]:
    """Return the files of a home with KMS's own, empty HSM. Creating that takes as long as the rest of a test."""
    aws_folder(home)
    BackingHsms(Homes(home)).region_hsm(FIRST_REGION).close()

    files = {file.relative_to(home): file.read_bytes() for file in home.glob(f"{SERVICE}/*/**/*") if is_file(file)}
    remove_folder(home)
    return files


def _user_of(plan: Plan) -> str:
    return plan.user or "alice"


def _remove(home: Path, interfaces: Interfaces) -> None:
    interfaces.close()
    stop_daemons(home)
    with suppress(OSError):  # a program still uses it; it goes with the temporary folder
        remove_folder(home)
