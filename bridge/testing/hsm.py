"""A temporary HSM for one test."""

from __future__ import annotations

import secrets
from collections import Counter
from collections.abc import Callable, Mapping
from contextlib import AbstractContextManager, ExitStack, closing
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, Any, Unpack

from bridge.client.machine_files import LIBRARY, Files, certificate_files, library_files
from bridge.cluster import Cluster
from bridge.cluster.fault_settings import Order, order
from bridge.engine import Role, Session
from bridge.engine.findings.observations import Observation
from bridge.engine.model.users import FIRST_ADMIN
from bridge.production.declarations import Reasons
from bridge.properties.reading import read_properties
from bridge.store.home.accepted_findings import set_accepted
from bridge.system.files import make_private_folder
from bridge.testing.checks import Check, report_at_close, require_passable
from bridge.testing.client_files import ClientFiles, has_library, with_plain_path
from bridge.testing.daemon_process import DaemonProcess
from bridge.testing.fault_drills import FAULT_TIMEOUT, Outcome, drill
from bridge.testing.fixture_options import Shape
from bridge.testing.key_operations import KeyOperations
from bridge.testing.policy import Policy
from bridge.testing.run_report import build_report, observations_in
from bridge.testing.templates import fill_home, strictness_of_shape
from bridge.testing.temporary_folder import TemporaryFolder
from bridge.twin.chosen_paths import ChosenPaths

if TYPE_CHECKING:
    from bridge.testing.network_access import Endpoint


class TemporaryHsm(AbstractContextManager["TemporaryHsm"]):
    """A new HSM in the temporary folder ``home``; the end of the ``with`` block removes it, and raises its findings.

    ``user`` and ``password`` are those of a crypto user, and ``admin_password`` is that of ``admin_user``.
    ``checkpoints`` go back to other states than the first. ``twin_summary`` has the lines that say what was understood
    of a twin's files. ``parts`` has what ends with the HSM. ``paths`` are the properties that choose where
    :attr:`files` go; a test in another working directory reads them anew.
    """

    admin_user = FIRST_ADMIN

    def __init__(
        self,
        folder: Path | None = None,
        users: Mapping[str, str] | None = None,
        *,
        admin_password: str = "",
        fail_on: str | None = None,
        accept: Reasons | None = None,
        expect: Reasons | None = None,
        **shape: Unpack[Shape],
    ) -> None:
        """Create the HSM inside ``folder``, by default in the system's temporary folder.

        Args:
            users: crypto users with their passwords, after those of the properties; the first one becomes ``user``.
            admin_password: by default a random one.
            fail_on, accept, expect: override the lines of the properties, for :meth:`close`.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` for an unknown option or a wrong value; as :func:`fill_home`, and as
                :func:`require_passable`.
        """
        self.properties = read_properties(shape.get("properties"))
        self.paths = self.properties
        self.policy = Policy.of(self.properties).overridden(fail_on, accept, expect)
        self.strictness = strictness_of_shape(shape)
        require_passable(self.policy.declarations.accepted, self.strictness)

        users = {**self.properties.logins, **(users or {})}
        password = secrets.token_hex(12)
        self.password = next(iter(users.values()), password)
        self.admin_password = admin_password or secrets.token_hex(12)
        self.parts = ExitStack()
        self._is_closed = False

        try:
            # The home has no neighbours, which would open its database when they look for clones.
            parent = self.parts.enter_context(closing(TemporaryFolder(folder))).path
            self.home = parent / parent.name
            make_private_folder(self.home)

            filled = fill_home(self.home, shape, self.admin_password, password, users)
            self.user = filled.user
            self.twin_summary = filled.twin_summary
            self.checkpoints = self.parts.enter_context(closing(filled.checkpoints))
            self._operations = KeyOperations(self.home)
            set_accepted(self.home, self.policy.declarations.accepted)
        except BaseException:
            self.parts.close()
            raise

    @cached_property
    def session(self) -> Session:
        """A session of the crypto user, for tests in Python."""
        cluster = self.parts.enter_context(closing(Cluster(self.home)))
        session = cluster.open_session()
        session.login(Role.CRYPTO_USER, self.user, self.password.encode())
        return session

    @property
    def login_variables(self) -> dict[str, str]:
        """The crypto user's variables. Java may still call ``login``, unless a line ``environment-login`` sets them."""
        return {
            "HSM_USER": self.user,
            "HSM_PASSWORD": self.password,
            "HSMBRIDGE_FIXTURE_USER": "" if self.properties.environment_login else self.user,
        }

    @property
    def host(self) -> str:
        """The address at which clients reach this HSM with TLS."""
        return self._endpoint.host

    @property
    def port(self) -> int:
        """The port on :attr:`host`."""
        return self._endpoint.port

    @property
    def ca_file(self) -> Path:
        """The CA with which clients verify this HSM, in PEM."""
        return self._endpoint.ca_file

    @cached_property
    def _endpoint(self) -> Endpoint:
        return self._serve(0)

    def _serve(self, port: int) -> Endpoint:
        from bridge.testing.network_access import open_endpoint

        return open_endpoint(self.home, lambda home: self._process.serve(home, port), port)

    @cached_property
    def _process(self) -> DaemonProcess:
        return self.parts.enter_context(closing(DaemonProcess()))

    @property
    def pkcs11_library(self) -> Path:
        """A PKCS#11 library that reaches this HSM, whatever the variables say. Windows has none."""
        return self._client.library

    @cached_property
    def _client(self) -> ClientFiles:
        return self.parts.enter_context(closing(ClientFiles(self.home, lambda: self._endpoint)))

    @cached_property
    def files(self) -> Files:
        """The machine's files, if the properties ask for them. The first read puts them at their chosen paths."""
        return self._files(lambda: self.pkcs11_library, at_chosen_paths=True)

    def _files(self, library: Callable[[], Path], *, at_chosen_paths: bool) -> Files:
        if not self.properties.wants_files:
            return {}

        files = certificate_files(self._plain_home)
        if self.properties.names_pkcs11 and has_library():  # only then, because the library needs a daemon
            path = library()
            files |= library_files(path.parent, path)
        if not at_chosen_paths:
            return files

        self._chosen_paths.close()
        placed = dict(self._chosen_paths.enter_context(closing(ChosenPaths(self.paths))).place(files))
        if LIBRARY in files:
            placed[LIBRARY] = files[LIBRARY]  # a process that has loaded a library keeps it for that path
        return placed

    @cached_property
    def _plain_home(self) -> Path:
        return self.parts.enter_context(with_plain_path(self.home))

    @cached_property
    def _chosen_paths(self) -> ExitStack:
        return self.parts.enter_context(ExitStack())

    def reset(self) -> None:
        """Make the HSM as it was when it was new. Sessions stay logged in; see :class:`Checkpoints` for details."""
        self.checkpoints.reset()
        self._operations.restart()

    def operations(self, label: str) -> dict[str, int]:
        """Return what the HSM has done with the keys of a label since it was new or reset, such as ``{"sign": 2}``."""
        return self._operations.with_label(label)

    def fault(self, hsm: str = "", **faults: Unpack[Order]) -> None:
        """Replace the current faults; no arguments clear them. See :func:`bridge.cluster.fault_settings.order`."""
        with closing(Cluster(self.home)) as cluster:
            order(cluster, hsm, **faults)

    def drill(self, name: str, program: Callable[[], object], patience: float = FAULT_TIMEOUT) -> Outcome:
        """Call a program during a fault and return the outcome. See :func:`bridge.testing.fault_drills.drill`."""
        with closing(Cluster(self.home)) as cluster:
            return drill(cluster, name, program, patience)

    def report(self, rate: int | None = None) -> dict[str, Any]:
        """Return the output of ``hsmbridge report --json`` for this HSM.

        Args:
            rate: production's requests per second, to learn how many HSMs they take.
        """
        return build_report(observations_in(self.home), rate)

    def remove(self) -> None:
        """Remove the HSM and stop its daemon, if a program started one. The caller has judged it."""
        self.parts.close()

    def close(self) -> None:
        """Remove the HSM, and then judge what programs have done with it. Closing twice is harmless.

        Raises:
            AssertionError: with the findings that fail a test.
        """
        self._close(None)

    def _close(self, thrown: BaseException | None) -> None:
        with self.parts:
            observations = Counter[Observation]() if self._is_closed else observations_in(self.home)
            self._is_closed = True

        declared = self.policy.declarations.applied_to(observations)
        report_at_close(Check("", self.policy.fail_on, [declared.copy]).new_failure(), thrown)

    def __exit__(self, _kind: object, thrown: BaseException | None, _traceback: object) -> None:
        self._close(thrown)
