"""One cluster with a program at each door, and an owner who changes it from another process."""

import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from typing import Any

import pytest

from bridge.cluster import Cluster, hsm_lifecycle
from bridge.engine import HsmError, ReturnCode, Role, Session
from bridge.engine.mechanisms.parameters import encode
from bridge.engine.model.quorum import Approval, Service
from bridge.jvm import find_jdk
from bridge.pkcs11 import build
from support.cli.command import clean_environment
from support.pkcs11.cryptoki import Program
from support.server.door import listening
from support.server.java_shell import Refused, Shell, shell
from support.users import PASSWORDS

C_DOORS = ("C, buffer at once", "C, length first")
OVER_SOCKET = ("Java", *C_DOORS)
_COMMAND = (
    f"import runpy, sys; sys.path.append({str(Path(__file__).parents[1])!r}); "
    "from support import shortcuts; shortcuts.take_shortcuts(); runpy.run_module('bridge.cli', run_name='__main__')"
)
"""The command hsmbridge, with the shortcuts of the tests."""


class Java:
    """The Java client, with the methods of a session."""

    def __init__(self, client: Shell) -> None:
        self._client = client

    def _call(self, *command: object) -> Any:
        try:
            return self._client.call(*command)
        except Refused as refusal:
            raise HsmError(ReturnCode(refusal.code), refusal.message) from None

    def __getattr__(self, method: str) -> Any:
        return lambda key, mechanism, data, iv: self._call(method, key, mechanism, encode(iv), data)

    def login(self, _role: Role, name: str, password: bytes) -> None:
        self._call("login", name, password)

    def logout(self) -> None:
        self._call("logout")

    def generate_token(self, service: Service, key: int) -> bytes:
        return self._call("generateToken", service.value, key)

    def verify(self, key: int, mechanism: int, data: bytes, signature: bytes) -> None:
        self._call("verify", key, mechanism, None, data, signature)

    def sign(self, key: int, mechanism: int, data: bytes, approval: Approval | None = None) -> bytes:
        if approval is None:
            return self._call("sign", key, mechanism, None, data)
        signatures = [(each.username, "", each.signature) for each in approval.signatures]
        return self._call("signApproved", key, mechanism, None, data, approval.approval_data, signatures)


class Doors:
    """The programs, and the sessions that change their permissions.

    Attributes:
        programs: by the name of their door; each has a session's methods that use keys.
        cluster: opened as by another process; its clock is stopped, a day ahead.
        remote_admin: a session over mutual TLS.
    """

    def __init__(self, programs: dict[str, Any], cluster: Cluster, admin: Session) -> None:
        self.programs = programs
        self.cluster = cluster
        self.alice = cluster.open_session()
        self.admin = cluster.open_session()
        self.alice.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
        self.admin.login(Role.ADMIN, "admin", PASSWORDS["admin"])
        self.remote_admin = admin
        self.remote_admin.login(Role.ADMIN, "admin", PASSWORDS["admin"])

    def log_in(self, name: str = "bob", password: bytes = PASSWORDS["bob"]) -> set[ReturnCode]:
        """Log each program in, and return the codes of the errors."""
        refusals = set()
        for program in self.programs.values():
            try:
                if isinstance(program, Program):
                    program.login(f"{name}:{password.decode()}")
                else:
                    program.login(Role.CRYPTO_USER, name, password)
            except HsmError as error:
                refusals.add(error.code)
        return refusals

    def log_out(self) -> None:
        for program in self.programs.values():
            program.logout()

    def hsms(self) -> list[str]:
        return [hsm_lifecycle.membership_of(hsm).identifier for hsm in hsm_lifecycle.existing_hsms(self.cluster)]


@contextmanager
def open_doors(pristine: Path, classes: Path) -> Iterator[Doors]:
    """Serve a copy of a home, and start the programs without a login."""
    with ExitStack() as stack:
        tls = stack.enter_context(listening(pristine))
        home = tls.daemon.home
        client = tls.client("tests")
        environment = clean_environment(home, {"HSMBRIDGE_AUTOSTART": "false"})

        def java(where: Path | dict[str, object], *command: object) -> Java:
            client = stack.enter_context(shell(command, classes, environment=environment))
            client.open(where)
            return Java(client)

        def close_later(opened: Any) -> Any:
            return stack.enter_context(closing(opened))

        programs = {
            "in process": close_later(Cluster(home)).open_session(),
            "hosted Java": java({}, sys.executable, "-c", _COMMAND, "java"),
            "Java": java(tls.daemon.socket, find_jdk() / "bin" / "java"),
            "TLS": close_later(tls.session(client)),
        }
        with pytest.MonkeyPatch.context() as patch:
            for name, value in environment.items():
                patch.setenv(name, value)
            module = build.build()
            for door, room in zip(C_DOORS, (256, None), strict=True):
                programs[door] = close_later(Program(module, home.parent, room))
        tomorrow = time.time() + 86_400
        yield Doors(programs, close_later(Cluster(home, clock=lambda: tomorrow)), close_later(tls.session(client)))
