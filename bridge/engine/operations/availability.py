"""The key availability check: a token key must be on enough HSMs of its cluster."""

from __future__ import annotations

from bridge.engine.errors import HsmError, ReturnCode

_CHECK_OFF = (
    "`hsmbridge configure --disable-key-availability-check`, or in a Java program "
    "`withOptions(OptionalParameters.KEY_AVAILABILITY_CHECK, true)`"
)


def require_room_for_copies(min_hsms: int, hsms: int) -> None:
    """Refuse a new token key that must be on more HSMs than there are (user guide, "manage-key-sync").

    Raises:
        HsmError: ``FUNCTION_FAILED``.
    """
    if min_hsms > hsms:
        raise HsmError(
            ReturnCode.FUNCTION_FAILED,
            f"Cannot perform the requested key operation as the key must be available on at least {min_hsms} HSMs. "
            f"Either increase the number of HSMs in the cluster, or disable the key availability check: {_CHECK_OFF}. "
            "An HSM that lacks the key's owner does not count: see `hsmbridge user list`.",
            finding="key-on-one-hsm",
        )


def require_available(min_hsms: int, hsms: int) -> None:
    """Refuse to find a token key that is on too few HSMs.

    Raises:
        HsmError: ``FUNCTION_FAILED``.
    """
    if min_hsms > hsms:
        raise HsmError(
            ReturnCode.FUNCTION_FAILED,
            "Key does not meet the availability requirements: "
            f"it is on {hsms} of the running HSMs, and must be on {min_hsms}. "
            f"Start or add an HSM, or switch the key availability check off: {_CHECK_OFF}.",
            finding="key-on-one-hsm",
        )
