"""The state of ``key_mgmt_util``, and the status lines that its commands print."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from functools import partial

import click

from bridge.cli.client_sdk3.syntax import Arguments, Terminal
from bridge.cluster import Cluster
from bridge.engine import HsmError, ReturnCode, SessionRules
from bridge.engine.limits import MAX_GENERIC_SECRET_BYTES_SDK3
from bridge.engine.state.membership import HANDLES_PER_HSM
from bridge.engine.strict_mode import strictness_from_env

SUCCESS = "HSM Return: SUCCESS"

_PUBLISHED: Mapping[ReturnCode, tuple[int, str]] = {
    ReturnCode.SIGNATURE_INVALID: (0x1B, "CSP Error: ERR_BAD_PKCS_DATA"),
    ReturnCode.OBJECT_HANDLE_INVALID: (0xA8, "HSM Error: Invalid object handle is passed to this operation"),
    ReturnCode.CURVE_NOT_SUPPORTED: (0xB3, "HSM Error: This operation violates the current configured/FIPS policies"),
    ReturnCode.MECHANISM_INVALID: (0xB3, "HSM Error: This operation violates the current configured/FIPS policies"),
    ReturnCode.ACTION_PROHIBITED: (0xC6, "HSM Error: Key Access is denied"),
    ReturnCode.USER_TYPE_INVALID: (0xDB, "HSM Error: Invalid User Type."),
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
        )
        self.session = cluster.open_session(rules)
        self.failed = False
        self._nodes: Collection[int] | None = None

    def holders(self, handle: int) -> Collection[int]:
        """Return the indexes of the HSMs that have a key. A session key is on the HSM that issued its handle."""
        hsms = self.cluster.reachable_hsms()
        found = [node for node, hsm in enumerate(hsms) if hsm.version(handle) >= 0]
        return found or [node for node, hsm in enumerate(hsms) if hsm.membership.number == handle // HANDLES_PER_HSM]

    def report_for(self, handle: int) -> int:
        """Limit the next status to the HSMs that have this key, and return its handle."""
        self._nodes = self.holders(handle)
        return handle

    def status(self, code: int = 0, text: str = SUCCESS) -> str:
        """Return the same status for every HSM that took part in the command."""
        nodes = range(len(self.cluster.reachable_hsms())) if self._nodes is None else self._nodes
        self._nodes = None
        return cluster_status(dict.fromkeys(nodes, (code, text)))


def cluster_status(answers: Mapping[int, tuple[int, str]]) -> str:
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

    ``name`` is the function that AWS's tool calls; its return code comes first, or ``at_end``. On success the functions
    ``before`` and ``after`` it are printed too. With ``status``, each HSM's status follows.
    """

    def run(tool: KeyTool, args: Arguments) -> None:
        output = ""
        code = 0
        text = SUCCESS
        names = [*before, name, *after]
        try:
            output = handler(tool, args) or ""
        except HsmError as error:
            tool.failed = True
            code, text = error_status(error)
            names = [name]
            if error.message not in text:
                click.echo(f"hsmbridge: {error.message}", err=True)
        if "-attest" in args and not code:
            output += "\n\tAttestation Check : [PASS]\n"
        nodes = tool.status(code, text) if status else ""
        returned = "".join(f"\n\t{each} returned: 0x{code:02x} : {text}\n" for each in names)
        click.echo(f"{output}{nodes}{returned}" if at_end else f"{returned}{output}{nodes}")

    return run


without_status = partial(with_status, status=False, at_end=True)
"""For a command that runs on one HSM: the return code comes last."""


def error_status(error: HsmError) -> tuple[int, str]:
    """Return the code and text of a refusal: AWS's if it has published them, otherwise the HSM's own."""
    return _PUBLISHED.get(error.code, (int(error.code), f"HSM Error: {error.message}"))


def return_code_text(number: int) -> str:
    """Return the text of a return code."""
    own = {int(code): f"HSM Error: {code.name}" for code in ReturnCode}
    return (own | {0: SUCCESS} | dict(_PUBLISHED.values())).get(number, "HSM Error: Unknown")
