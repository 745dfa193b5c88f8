"""What KMS requires of the cluster behind a key store, and what the report says about it."""

from __future__ import annotations

from contextlib import closing, suppress

from bridge.aws.cloudhsm import Homes
from bridge.aws.core.service import Call
from bridge.aws.kms.backing_hsms import KMSUSER
from bridge.engine import HsmError, Role
from bridge.engine.model.passwords import password_is_right
from bridge.engine.model.settings import MtlsEnforcement

DISCONNECT_SECONDS = 30.0  # inferred: KMS removes its network interfaces, and AWS publishes no time


def check_no_mutual_tls(call: Call, homes: Homes, cluster: str) -> None:
    """Record a cluster that enforces mutual TLS; the strict mode refuses it, with an inferred code."""
    if any(hsm.settings.mtls_enforcement is MtlsEnforcement.CLUSTER for hsm in homes.devices(cluster)):
        call.findings.use("key-store-with-mtls", call.operation, "CloudHsmClusterInvalidConfigurationException")


def check_password_form(call: Call) -> None:
    """Record a password for ``kmsuser`` with other characters than letters and digits."""
    password = call.params["KeyStorePassword"]
    if not (password.isascii() and password.isalnum()):
        call.findings.use("kmsuser-password", call.operation)


def check_same_kmsuser(call: Call, homes: Homes, cluster: str, password: bytes) -> None:
    """Record a ``kmsuser`` whom only some HSMs admit: the others have another password, or have locked the user."""
    # If the cluster cannot be opened, the connection fails with its own code.
    with suppress(HsmError), closing(homes.open(cluster)) as opened:
        users = [hsm.find_user(Role.CRYPTO_USER, KMSUSER) for hsm in opened.reachable_hsms()]
        admits = {not user.locked and password_is_right(user.password, password) for user in users if user}
        if len(admits) > 1:
            call.findings.use("kmsuser-differs", call.operation)


def check_disconnected(call: Call, store: str) -> None:
    """Record a call that needs a key store DISCONNECTED while AWS would still be disconnecting it."""
    if call.findings.is_early(disconnection(store)):
        call.findings.use("disconnect-at-once", call.operation, "CustomKeyStoreInvalidStateException")


def disconnection(store: str) -> str:
    """Return the name under which the end of a key store's disconnection is expected."""
    return f"{store} is disconnecting"
