"""``cloudhsm_mgmt_util`` while it runs: its HSMs, and whether commands go to all of them or to one."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import closing
from pathlib import Path

import click

from bridge.cli.client_sdk3.cloudhsm_mgmt_util.servers import Server
from bridge.cli.client_sdk3.syntax import Misused, Terminal
from bridge.cli.file_io import write
from bridge.cluster.key_sync import using_up_tokens
from bridge.engine import HsmError, ReturnCode
from bridge.engine.quorum import Approval, Service
from bridge.engine.users import PasswordHasher

_CAUTION = """
*************************CAUTION********************************
This is a CRITICAL operation, should be done on all nodes in the
cluster. AWS does NOT synchronize these changes automatically with the
nodes on which this operation is not executed or failed, please
ensure this operation is executed on all nodes in the cluster.
****************************************************************
"""


class Management:
    """The tool, with its HSMs by number.

    In server mode commands go to the HSM ``alone``; in global mode that is None. ``approvals`` has what COs signed for
    the next operation of each service.
    """

    def __init__(self, servers: Sequence[Server], terminal: Terminal, hasher: PasswordHasher) -> None:
        self.servers = servers
        self.terminal = terminal
        self._hasher = hasher
        self.alone: Server | None = None
        self.approvals: dict[Service, Approval] = {}

    def prompt(self) -> str:
        """Return the prompt, which tells the mode."""
        return "aws-cloudhsm>" if self.alone is None else f"server{self.alone.number}>"

    def targets(self) -> Sequence[Server]:
        """Return the HSMs that commands go to."""
        return self.servers if self.alone is None else [self.alone]

    def server(self, number: int) -> Server:
        """Return an HSM by its number."""
        if number not in range(len(self.servers)):
            raise Misused(f"There is no server {number}; there are 0 to {len(self.servers) - 1}.")
        return self.servers[number]

    def only(self, what: str) -> Server:
        """Return the HSM of server mode, without which a command does nothing."""
        if self.alone is None:
            raise Misused(f"{what} works in server mode only: `server <number>` enters it, `exit` leaves it.")
        return self.alone

    def confirmed(self) -> bool:
        """Ask whether to go on with what is not synchronised."""
        click.echo(_CAUTION)
        return self.terminal.choose("Do you want to continue(y/n)?", "YN") == "Y"

    def each(
        self,
        name: str,
        work: Callable[[Server], object],
        undo: Callable[[Server], object] | None = None,
        *,
        asks: bool = False,
        failed: str = "{name} failed on server {server}",
    ) -> None:
        """Do the work of a named command at each HSM, and say how it went; ``failed`` says where it did not.

        With ``asks``, the user chooses how to go on where it fails; otherwise the next HSM follows. ``undo`` undoes the
        work at an HSM where it was done; without it, the user may abort.
        """
        question, answers = "Retry/Ignore/Abort?(R/I/A):", "RIA"
        if undo is not None:
            question, answers = "Retry/rollBack/Ignore?(R/B/I):", "RBI"
        done: list[Server] = []
        waiting = list(self.targets())
        with closing(self._hasher), using_up_tokens([server.hsm for server in waiting]):
            while waiting:
                server = waiting[0]
                try:
                    work(server)
                except HsmError as error:
                    where = failed.format(name=name, server=server)
                    click.echo(f"{name} failed: {reason(error)}\n{where}" + "\n" * asks)
                    answer = self.terminal.choose(question, answers) if asks else "I"
                    if answer == "R":
                        continue
                    if answer == "B" and undo is not None:
                        for each in done:
                            undo(each)
                    if answer != "I":
                        return
                else:
                    click.echo(f"{name} success on server {server}")
                    done.append(server)
                del waiting[0]

    def report(self, name: str, body: Callable[[Server], str], path: str | None = None) -> None:
        """Print what there is to say of each HSM, or write it to a file."""
        texts = []
        for server in self.targets():
            try:
                texts.append(body(server))
            except HsmError as error:
                texts.append(f"{name} failed: {reason(error)}\n{name} failed on server {server}\n")
        if path is None:
            click.echo("".join(texts), nl=False)
        else:
            write(Path(path), "".join(texts).encode())


def reason(error: HsmError) -> str:
    """Say why an HSM refused, as AWS's tool does where that is known."""
    refused = error.code in (ReturnCode.QUORUM_REQUIRED, ReturnCode.QUORUM_FAILED)
    return "RET_MXN_AUTH_FAILED" if refused else f"HSM Error: {error.message}"
