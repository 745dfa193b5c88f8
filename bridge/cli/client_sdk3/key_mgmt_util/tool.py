"""``key_mgmt_util`` while it runs: a session with the cluster, and how its commands answer."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from functools import partial

import click

from bridge.cli.client_sdk3.syntax import Given, Terminal
from bridge.cluster import Cluster
from bridge.engine import HsmError, ReturnCode, SessionRules
from bridge.engine.limits import MAX_GENERIC_SECRET_BYTES_SDK3
from bridge.engine.membership import HANDLES_PER_HSM
from bridge.engine.strictness import strictness_from_env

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

Work = Callable[["KeyTool", Given], str | None]
"""Carries out a command and returns what it has to say, if anything."""


class KeyTool:
    """The running tool; ``failed`` tells whether a command was refused."""

    def __init__(self, cluster: Cluster, terminal: Terminal) -> None:
        self.cluster = cluster
        self.terminal = terminal
        # Client SDK 3 is content with a key that one HSM has, and makes longer secrets (user guide, "genSymKey").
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
        """Return which HSMs have a key, by their places; a session key is on that which gave it its handle."""
        hsms = self.cluster.reachable_hsms()
        found = [node for node, hsm in enumerate(hsms) if hsm.version(handle) >= 0]
        return found or [node for node, hsm in enumerate(hsms) if hsm.membership.number == handle // HANDLES_PER_HSM]

    def about(self, handle: int) -> int:
        """Return the handle of the key that a command is about: only the HSMs that have it answer."""
        self._nodes = self.holders(handle)
        return handle

    def status(self, code: int = 0, text: str = SUCCESS) -> str:
        """Say that all HSMs that a command went to answered the same."""
        nodes, self._nodes = self._nodes, None
        return cluster_status(
            dict.fromkeys(range(len(self.cluster.reachable_hsms())) if nodes is None else nodes, (code, text))
        )


def cluster_status(answers: Mapping[int, tuple[int, str]]) -> str:
    """Say what each HSM answered."""
    rows = (f"\tNode id {node} status: 0x{code:08x} : {text}\n" for node, (code, text) in answers.items())
    return f"\n\tCluster Status:\n{''.join(rows)}"


def call(
    name: str,
    work: Work,
    *,
    before: Sequence[str] = (),
    after: Sequence[str] = (),
    status: bool = True,
    at_end: bool = False,
) -> Callable[[KeyTool, Given], None]:
    """Return what carries out a command and prints how it went.

    AWS's tool prints the ``name`` of the function that it calls with its return code, which may come ``at_end``. If all
    went well, it prints the functions that it calls ``before`` and ``after`` too. With ``status`` it prints each HSM's
    answer.
    """

    def run(tool: KeyTool, given: Given) -> None:
        said, code, text, names = "", 0, SUCCESS, [*before, name, *after]
        try:
            said = work(tool, given) or ""
        except HsmError as error:
            tool.failed = True
            (code, text), names = shown(error), [name]
            if error.message not in text:
                click.echo(f"hsmbridge: {error.message}", err=True)
        if "-attest" in given and not code:
            said += "\n\tAttestation Check : [PASS]\n"
        nodes = tool.status(code, text) if status else ""
        returned = "".join(f"\n\t{each} returned: 0x{code:02x} : {text}\n" for each in names)
        click.echo(f"{said}{nodes}{returned}" if at_end else f"{returned}{said}{nodes}")

    return run


answer = partial(call, status=False, at_end=True)
"""For a command that goes to one HSM: the return code comes last."""


def shown(error: HsmError) -> tuple[int, str]:
    """Return the number and the text of a refusal; those that AWS did not publish are the HSM's own."""
    return _PUBLISHED.get(error.code, (int(error.code), f"HSM Error: {error.message}"))


def text_of(number: int) -> str:
    """Return what a number means."""
    own = {int(code): f"HSM Error: {code.name}" for code in ReturnCode}
    return (own | {0: SUCCESS} | dict(_PUBLISHED.values())).get(number, "HSM Error: Unknown")
