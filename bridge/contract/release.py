"""The one check between the parts of hsmbridge: they work together only if they have the same protocol number."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from bridge import __version__
from bridge.engine.errors import HsmError, ReturnCode
from bridge.locate.rules import RULES
from bridge.store.disk.layout import options_for_hsm

PROTOCOL = int(RULES["release.protocol"])
RELEASE = RULES["release.name"] % (__version__, PROTOCOL)

GREETING = {"protocol": PROTOCOL, "release": RELEASE}
"""How a command names itself to the jar that has started it."""

OTHER_RELEASE = ReturnCode.FUNCTION_FAILED
"""The code with which every release refuses the ``hello`` of another. No other refusal of ``hello`` has it."""


def refusal_of_client() -> HsmError:
    """Return the daemon's refusal of another release. It begins with the daemon's, up to a colon."""
    return HsmError(
        OTHER_RELEASE,
        f"{RELEASE}: this daemon serves no client of another release. "
        "Use its version for the command, your jars and your PKCS#11 libraries.",
    )


def release_in(refusal: str) -> str | None:
    """Return the release that a :func:`refusal_of_client` names; None if it names none."""
    if not refusal.startswith("hsmbridge "):
        return None
    return refusal.partition(":")[0]


def release_in_record(record: Mapping[str, object]) -> str:
    """Return the release of a server from its file ``serve.json``."""
    if "version" not in record:
        return RULES["release.unnamed"]
    return RULES["release.name"] % (record["version"], record.get("protocol", 1))


def mismatch(part: str, release: str | None, remedy: str) -> HsmError:
    """Return the error about a part of another release, such as "the jar"."""
    names = ("This command", RELEASE, part, release or RULES["release.unnamed"], remedy)
    return HsmError(OTHER_RELEASE, RULES["release.mismatch"] % names)


def mismatch_of_daemon(home: Path, release: str | None) -> HsmError:
    """Return :func:`mismatch` for a daemon on this machine."""
    return mismatch(f"the daemon of {home}", release, RULES["release.remedy_for_daemon"] % options_for_hsm(home))


def mismatch_of_server(address: str, release: str | None) -> HsmError:
    """Return :func:`mismatch` for a daemon behind TLS."""
    return mismatch(f"the server {address}", release, RULES["release.remedy_for_server"])
