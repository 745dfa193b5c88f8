"""One HSM on disk: a home folder with sealed keys and users in SQLite."""

# These need the whole engine, which commands that only look at a home's files can do without.
__lazy_modules__ = [
    "bridge.store.home.audit_reader",
    "bridge.store.home.creation",
    "bridge.store.home.opening",
    "bridge.store.home.presence",
    "bridge.store.home.summary",
]

from bridge.store.disk.layout import (
    Passphrase,
    default_home,
    passphrase_from_environment,
    require_home,
    require_no_home,
)
from bridge.store.home.audit_reader import read_audit, verify_audit
from bridge.store.home.creation import create_home, create_unactivated_home
from bridge.store.home.opening import open_home
from bridge.store.home.presence import HomePresence
from bridge.store.home.summary import Contents, contents

__all__ = [
    "Contents",
    "HomePresence",
    "Passphrase",
    "contents",
    "create_home",
    "create_unactivated_home",
    "default_home",
    "open_home",
    "passphrase_from_environment",
    "read_audit",
    "require_home",
    "require_no_home",
    "verify_audit",
]
