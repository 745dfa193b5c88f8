"""The state of ``key_mgmt_util``, and the status lines that its commands print."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from functools import partial
from typing import NamedTuple

import click

from bridge.cli.client_sdk3.syntax import Arguments, Terminal
from bridge.cluster import Cluster
from bridge.contract.failed_calls import record_failed_call
from bridge.engine import HsmError, ReturnCode, SessionRules
from bridge.engine.findings.places import Place
from bridge.engine.findings.strict_mode import strictness_from_env
from bridge.engine.limits import MAX_GENERIC_SECRET_BYTES_SDK3
from bridge.engine.state.membership import HANDLES_PER_HSM
from bridge.locate.runs import named_run


class Status(NamedTuple):
    """A return code, and its text."""

    code: int
    text: str


SUCCESS = Status(0, "HSM Return: SUCCESS")
_AGAINST_POLICY = Status(0xB3, "HSM Error: This operation violates the current configured/FIPS policies")

_PUBLISHED: Mapping[ReturnCode, Status] = {
    ReturnCode.SIGNATURE_INVALID: Status(0x1B, "CSP Error: ERR_BAD_PKCS_DATA"),
    ReturnCode.OBJECT_HANDLE_INVALID: Status(0xA8, "HSM Error: Invalid object handle is passed to this operation"),
    ReturnCode.CURVE_NOT_SUPPORTED: _AGAINST_POLICY,
    ReturnCode.MECHANISM_INVALID: _AGAINST_POLICY,
    ReturnCode.ACTION_PROHIBITED: Status(0xC6, "HSM Error: Key Access is denied"),
    ReturnCode.USER_TYPE_INVALID: Status(0xDB, "HSM Error: Invalid User Type."),
}
"""User guide, pages of deleteKey, genECCKeyPair, verify and Error2String."""

Handler = Callable[["KeyTool", Arguments], str | None]  # runs a command, and returns its output


class KeyTool:
    """The running tool. ``failed`` is set once a command is refused."""

    def __init__(self, cluster: Cluster, terminal: Terminal) -> None:
        self.cluster = cluster
        self.terminal = terminal

        # Client SDK 3 accepts a key that only one HSM has, and generates longer secrets (user guide, "genSymKey").
        rules = SessionRules(
            min_hsms=1,
            max_secret_bytes=MAX_GENERIC_SECRET_BYTES_SDK3,
            as_aws=strictness_from_env(),
            exempt_from="key-on-one-hsm",
            run=named_run(),
            place=Place(program="key_mgmt_util"),
        )
        self.session = cluster.open_session(rules)
        self.command = ""
        self.failed = False
        self._nodes: Collection[int] | None = None

    def record_error(self, error: HsmError) -> None:
        """Record the error of the current command for the report."""
        record_failed_call(self.session, self.command, error)

    def holders(self, handle: int) -> Collection[int]:
        """Return the indexes of the HSMs that have a key. A session key is on the HSM that issued its handle."""
        hsms = self.cluster.reachable_hsms()
        if found := [node for node, hsm in enumerate(hsms) if hsm.version(handle) >= 0]:
            return found
        return [node for node, hsm in enumerate(hsms) if hsm.membership.number == handle // HANDLES_PER_HSM]

    def report_for(self, handle: int) -> None:
        """Limit the next status to the HSMs that have this key."""
        self._nodes = self.holders(handle)

    def status(self, result: Status) -> str:
        """Return the same status for every HSM that took part in the command."""
        nodes = self._nodes
        self._nodes = None
        if nodes is None:
            nodes = range(len(self.cluster.reachable_hsms()))
        return cluster_status(dict.fromkeys(nodes, result))


def cluster_status(answers: Mapping[int, Status]) -> str:
    """Format each HSM's status."""
    rows = (f"\tNode id {node} status: 0x{code:08x} : {text}\n" for node, (code, text) in answers.items())
    return f"\n\tCluster Status:\n{''.join(rows)}"


def with_status(
    name: str,
    handler: Handler,
    *,
    before: Sequence[str] = (),
    after: Sequence[str] = (),
    status: bool = True,
    at_end: bool = False,
) -> Callable[[KeyTool, Arguments], None]:
    """Wrap a handler so that it prints return codes as AWS's tool does.

    Args:
        name: the function that AWS's tool calls.
        before: the functions that it calls first. They are printed only on success.
        after: the functions that it calls afterwards, likewise.
        status: print each HSM's status after the output.
        at_end: print the return codes last, not first.
    """

    def run(tool: KeyTool, args: Arguments) -> None:
        output = ""
        result = SUCCESS
        names = [*before, name, *after]
        try:
            output = handler(tool, args) or ""
        except HsmError as error:
            tool.record_error(error)
            tool.failed = True
            result = error_status(error)
            names = [name]
            if error.code in _PUBLISHED:  # AWS's text has replaced our explanation
                click.echo(f"hsmbridge: {error.message}", err=True)

        if "-attest" in args and result == SUCCESS:
            output += "\n\tAttestation Check : [PASS]\n"
        if status:
            output += tool.status(result)

        returned = "".join(f"\n\t{each} returned: 0x{result.code:02x} : {result.text}\n" for each in names)
        if at_end:
            click.echo(output + returned)
        else:
            click.echo(returned + output)

    return run


without_status = partial(with_status, status=False, at_end=True)
"""For a command that runs on one HSM: the return code comes last."""


def error_status(error: HsmError) -> Status:
    """Return the code and text of a refusal: AWS's if it has published them, otherwise the HSM's own."""
    return _PUBLISHED.get(error.code, Status(int(error.code), f"HSM Error: {error.message}"))


def return_code_text(number: int) -> str:
    """Return the text of a return code."""
    texts = {int(code): f"HSM Error: {code.name}" for code in ReturnCode}
    for status in (SUCCESS, *_PUBLISHED.values()):
        texts[status.code] = status.text
    return texts.get(number, "HSM Error: Unknown")
