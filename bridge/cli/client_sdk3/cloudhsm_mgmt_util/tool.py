"""The state of ``cloudhsm_mgmt_util``: its HSMs, and whether commands go to all of them or to one."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import closing
from enum import Enum
from pathlib import Path

import click

from bridge.cli.client_sdk3.cloudhsm_mgmt_util.servers import Server
from bridge.cli.client_sdk3.syntax import CommandError, Terminal
from bridge.cli.terminal.files import write
from bridge.cluster.key_sync import sync_used_tokens
from bridge.contract.failed_calls import record_failed_call
from bridge.engine import HsmError, ReturnCode
from bridge.engine.model.passwords import PasswordHasher
from bridge.engine.model.quorum import Approval, Service

_CAUTION = """
*************************CAUTION********************************
This is a CRITICAL operation, should be done on all nodes in the
cluster. AWS does NOT synchronize these changes automatically with the
nodes on which this operation is not executed or failed, please
ensure this operation is executed on all nodes in the cluster.
****************************************************************
"""


class _Reaction(Enum):
    """What to do when a command fails on an HSM, by the letter that the user types."""

    RETRY = "R"
    IGNORE = "I"
    ABORT = "A"
    ROLL_BACK = "B"


class ManagementTool:
    """The running tool.

    Attributes:
        selected: the HSM of server mode; None in global mode.
        approvals: the signatures for each service's next operation.
    """

    def __init__(self, servers: Sequence[Server], terminal: Terminal, hasher: PasswordHasher) -> None:
        self.servers = servers
        self.terminal = terminal
        self._hasher = hasher
        self.command = ""
        self.selected: Server | None = None
        self.approvals: dict[Service, Approval] = {}

    def prompt(self) -> str:
        """Return the prompt, which shows the mode."""
        if self.selected is None:
            return "aws-cloudhsm>"
        return f"server{self.selected.number}>"

    def targets(self) -> Sequence[Server]:
        """Return the HSMs that commands go to."""
        if self.selected is None:
            return self.servers
        return [self.selected]

    def server(self, number: int) -> Server:
        """Return an HSM by its number.

        Raises:
            CommandError: if there is none.
        """
        if number not in range(len(self.servers)):
            raise CommandError(f"There is no server {number}; there are 0 to {len(self.servers) - 1}.")
        return self.servers[number]

    def require_server_mode(self, command: str) -> Server:
        """Return the selected HSM.

        Raises:
            CommandError: in global mode.
        """
        if self.selected is None:
            raise CommandError(f"{command} works in server mode only: `server <number>` enters it, `exit` leaves it.")
        return self.selected

    def confirm(self) -> bool:
        """Warn that the change is not synchronised, and ask whether to continue."""
        click.echo(_CAUTION)
        return self.terminal.choose("Do you want to continue(y/n)?", "YN") == "Y"

    def run_on_each(
        self,
        name: str,
        work: Callable[[Server], object],
        undo: Callable[[Server], object] | None = None,
        *,
        prompt_on_error: bool = False,
        failed: str = "{name} failed on server {server}",
    ) -> None:
        """Run a command on each target HSM, and print the result.

        Args:
            undo: reverts the work on one HSM. With it, the prompt offers to roll back instead of to abort.
            prompt_on_error: let the user retry or stop after a failure. Otherwise go on with the next HSM.
            failed: the format of a failure's second line.
        """
        done: list[Server] = []
        waiting = list(self.targets())
        with closing(self._hasher), sync_used_tokens([server.hsm for server in waiting]):
            while waiting:
                server = waiting[0]
                try:
                    work(server)
                except HsmError as error:
                    where = failed.format(name=name, server=server)
                    click.echo(f"{name} failed: {self.fail(error)}\n{where}")

                    reaction = _Reaction.IGNORE
                    if prompt_on_error:
                        reaction = self._ask_reaction(can_undo=undo is not None)

                    if reaction is _Reaction.RETRY:
                        continue
                    if reaction is _Reaction.ROLL_BACK and undo is not None:
                        for each in done:
                            undo(each)
                    if reaction is not _Reaction.IGNORE:
                        return
                else:
                    click.echo(f"{name} success on server {server}")
                    done.append(server)
                del waiting[0]

    def _ask_reaction(self, *, can_undo: bool) -> _Reaction:
        click.echo()
        if can_undo:
            letter = self.terminal.choose("Retry/rollBack/Ignore?(R/B/I):", "RBI")
        else:
            letter = self.terminal.choose("Retry/Ignore/Abort?(R/I/A):", "RIA")
        return _Reaction(letter)

    def report(self, name: str, body: Callable[[Server], str], path: str | None = None) -> None:
        """Print a text for each target HSM, or write them to a file."""
        texts = []
        for server in self.targets():
            try:
                texts.append(body(server))
            except HsmError as error:
                texts.append(f"{name} failed: {self.fail(error)}\n{name} failed on server {server}\n")

        if path is None:
            click.echo("".join(texts), nl=False)
        else:
            write(Path(path), "".join(texts).encode())

    def record_error(self, error: HsmError) -> None:
        """Record the error of the current command for the report."""
        record_failed_call(self.targets()[0].session, self.command, error)

    def fail(self, error: HsmError) -> str:
        """Record a refusal, and format it as AWS's tool does, where its format is known."""
        self.record_error(error)
        if error.code in (ReturnCode.QUORUM_REQUIRED, ReturnCode.QUORUM_FAILED):
            return "RET_MXN_AUTH_FAILED"
        return f"HSM Error: {error.message}"
