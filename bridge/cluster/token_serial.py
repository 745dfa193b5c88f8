"""The serial number of the one PKCS#11 token that a cluster is.

Clients keep it in the URIs of keys (RFC 7512), and compare it at each use. So it must not depend on which HSM answers.
"""

from __future__ import annotations

from contextlib import suppress

from bridge.cluster.hsm_group import HsmGroup
from bridge.engine import HsmError
from bridge.engine.state.membership import Power
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import TOKEN_SERIAL
from bridge.store.disk.private_files import replace_file


def token_serial(cluster: HsmGroup) -> bytes:
    """Return the number that :func:`keep_token_serial` has kept, or else the serial number of the oldest HSM.

    Raises:
        HsmError: as :func:`translate_errors`.
    """
    # A copy, or a home of 0.7.0, can have several HSMs and no file. A read-only one is used as it is.
    if len(cluster.all()) > 1 and not _kept_serial(cluster):
        with suppress(HsmError), cluster.lock.if_free():
            keep_token_serial(cluster)

    # Read the file last: another process writes it before it removes the oldest HSM.
    oldest = _oldest_serial(cluster)
    return _kept_serial(cluster) or oldest


def keep_token_serial(cluster: HsmGroup) -> None:
    """Make the present number outlast its HSM. The caller has the cluster's lock.

    Raises:
        HsmError: as :func:`translate_errors`.
    """
    if not _kept_serial(cluster):
        with translate_errors(cluster.home):
            replace_file(cluster.home / TOKEN_SERIAL, _oldest_serial(cluster))


def _kept_serial(cluster: HsmGroup) -> bytes:
    with translate_errors(cluster.home), suppress(FileNotFoundError):
        return (cluster.home / TOKEN_SERIAL).read_bytes()
    return b""


def _oldest_serial(cluster: HsmGroup) -> bytes:
    return min(cluster.all(), key=lambda hsm: (hsm.membership.power is Power.REMOVED, hsm.membership.number)).identity
