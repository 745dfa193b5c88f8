"""A program that times opening ``$HSMBRIDGE_HOME`` up to the first signature."""

from __future__ import annotations

import json
import os
import time

from bridge.engine import Attribute, MechanismType, ObjectClass, Role
from bridge.store import default_home, open_home


def _peak_mebibytes() -> float:
    """Read the peak from /proc, because ru_maxrss includes the parent's memory through fork and exec."""
    with open("/proc/self/status", encoding="ascii") as status:
        (kib,) = [line.split()[1] for line in status if line.startswith("VmHWM:")]
    return int(kib) / 1024


def main() -> None:
    """Print the seconds, the number of keys and the peak memory as JSON."""
    began = time.perf_counter()
    session = open_home(default_home()).open_session()
    session.login(Role.CRYPTO_USER, os.environ["HSM_USER"], os.environ["HSM_PASSWORD"].encode())
    (key,) = session.find({Attribute.LABEL: "signer", Attribute.CLASS: ObjectClass.PRIVATE_KEY})
    session.sign(key, MechanismType.ECDSA, bytes(32))
    seconds = time.perf_counter() - began

    print(json.dumps({"seconds": seconds, "keys": len(session.find({})), "memory": _peak_mebibytes()}))


if __name__ == "__main__":
    main()
