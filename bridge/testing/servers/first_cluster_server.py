"""``hsmbridge aws control``: a test's requests about the first cluster of a running server, as in a container."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import TextIO

from bridge.aws.cloudhsm.cluster_files import Homes
from bridge.aws.core.records import Records
from bridge.aws.first_state import FirstState
from bridge.contract.release import GREETING
from bridge.engine import HsmError, ReturnCode
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import SERVICE
from bridge.store.disk.private_files import make_folder
from bridge.system.locks import PathLock
from bridge.testing.checkpoints import Checkpoints
from bridge.testing.servers.hsm_requests import Answer, HsmRequests, Parser
from bridge.testing.servers.line_protocol import LineProtocol
from bridge.text import words

_NOT_OFFERED = ("accept", "check", "expect")
"""They change what a home refuses and reports, and this home outlives the test."""


@contextmanager
def exclusive_control(home: Path) -> Iterator[None]:
    """Refuse a second command, whose checkpoints would replace the first one's.

    The operating system releases the lock of a process however it ends.

    Raises:
        HsmError: ``FUNCTION_FAILED`` if another command has the control.
    """
    folder = home / SERVICE / "control"
    with translate_errors(folder):
        make_folder(folder)
        lock = PathLock(folder)

    with closing(lock):
        if not lock.try_lock():
            raise HsmError(
                ReturnCode.FUNCTION_FAILED,
                f"Another `hsmbridge aws control` is running for {home}, and two would break each other's resets. "
                "End it first, or use another container. Each started HsmBridgeContainer runs one.",
            )
        yield


class FirstClusterServer:
    """Answers requests about a cluster. ``reset`` returns it, and AWS's resources, to their state at construction."""

    def __init__(
        self,
        records: Records,
        homes: Homes,
        cluster: str,
        requests: Iterator[str],
        responses: TextIO,
        parse_faults: Parser,
    ) -> None:
        """Remember the present state.

        Raises:
            HsmError: if the cluster has no HSM.
        """
        self._homes = homes
        self._cluster = cluster
        self._protocol = LineProtocol(requests, responses, self._handle)

        with homes.changes():
            self._resources = FirstState(records, homes, cluster)
            self._checkpoints = Checkpoints(homes.folder(cluster))
        self._requests = HsmRequests(
            homes.folder(cluster), self._checkpoints, parse_faults, self._protocol.call_program
        )

    def serve(self) -> None:
        """Greet the client with the cluster and the release, and answer until the input ends. The cluster stays."""
        with closing(self._checkpoints):
            self._protocol.send({"cluster": self._cluster, **GREETING})
            self._protocol.serve_until()

    def _handle(self, line: str) -> Answer:
        name, _, rest = line.partition(" ")
        if name != self._cluster:
            raise HsmError(ReturnCode.ARGUMENTS_BAD, f"Begin each request with {self._cluster}, not {name!r}.")

        request = words(rest)
        if request and request[0] in _NOT_OFFERED:
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"`hsmbridge aws control` does not offer {request[0]}, because its effect would outlast the test. "
                "Use `hsmbridge report` for the findings of this server.",
            )

        if request == ["reset"]:
            self._reset()
            return {}
        return self._requests.answer(request)

    def _reset(self) -> None:
        with self._homes.changes():
            if not self._homes.devices(self._cluster):
                raise HsmError(
                    ReturnCode.TOKEN_NOT_PRESENT,
                    f"{self._cluster} cannot be reset, because its last HSM was deleted. Start a new container.",
                )

            self._requests.answer(["reset"])
            self._resources.restore()
