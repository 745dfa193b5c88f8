"""Settings that save time in the tests' own processes."""

import gc

from bridge.engine.model import passwords
from bridge.jvm import host
from bridge.store.formats import passphrase
from support.short_lived import QUICK_KEYSTORES, QUICK_START


def take_shortcuts() -> None:
    """Hash as quickly as possible, since nobody guesses these passwords; collect garbage rarely; start JVMs quickly."""
    passwords._MEMORY_KIB = 8
    passwords._ITERATIONS = 1
    passwords._NOBODY = passwords.PasswordHash(bytes(16), 8, 1, bytes(32))
    passphrase._SCRYPT = {"n": 2, "r": 8, "p": 1}
    gc.set_threshold(50_000)
    start = host.start_jvm
    host.start_jvm = lambda options, *more, **named: start(options or QUICK_START + QUICK_KEYSTORES, *more, **named)
