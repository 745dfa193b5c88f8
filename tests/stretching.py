"""Hash the passwords and passphrases of the tests as quickly as the algorithms allow: nobody guesses them."""

from bridge.engine import passwords
from bridge.store import passphrase


def use_quick_hashes() -> None:
    """Hash quickly in this process from now on; homes that exist are read as they were made."""
    passwords._MEMORY_KIB, passwords._ITERATIONS = 8, 1
    passwords._NOBODY = passwords.PasswordHash(bytes(16), 8, 1, bytes(32))
    passphrase._SCRYPT = {"n": 2, "r": 8, "p": 1}
