"""Certificates that programs keep in the HSM."""

import pytest

from bridge.engine import ReturnCode
from bridge.engine.limits import MAX_CERTIFICATES
from bridge.engine.model.objects import Certificate
from support.engine.samples import refused
from support.users import log_in

NEW = Certificate(0, b"value", b"subject", label="first", id=b"\x01")


def test_certificates_persist_and_are_read_without_login(session, bob, open_hsm):
    handle = session.put_certificate(NEW)
    bob.put_certificate(Certificate(handle, b"value", b"subject", label="second"))
    expected = [Certificate(handle, b"value", b"subject", label="second")]
    assert open_hsm().open_session().certificates() == expected
    session.delete_certificate(handle)
    assert bob.certificates() == []
    with refused(ReturnCode.OBJECT_HANDLE_INVALID):
        bob.delete_certificate(handle)
    with refused(ReturnCode.OBJECT_HANDLE_INVALID):
        bob.put_certificate(expected[0])


@pytest.mark.parametrize(
    ("wrong", "code"),
    [
        (Certificate(0, b"", b"subject"), ReturnCode.TEMPLATE_INCOMPLETE),
        (Certificate(0, b"value", b""), ReturnCode.TEMPLATE_INCOMPLETE),
        (Certificate(0, bytes(32 * 1024 + 1), b"subject"), ReturnCode.ATTRIBUTE_VALUE_INVALID),
        (Certificate(0, b"value", b"subject", id=bytes(129)), ReturnCode.ATTRIBUTE_VALUE_INVALID),
        (Certificate(0, b"value", b"subject", label="x" * 128), ReturnCode.ATTRIBUTE_VALUE_INVALID),
    ],
    ids=["no value", "no subject", "long value", "long id", "long label"],
)
def test_missing_or_long_fields_are_refused(session, wrong, code):
    with refused(code):
        session.put_certificate(wrong)


def test_there_are_sixty_at_most_and_only_crypto_users_change_them(hsm, session):
    for _ in range(MAX_CERTIFICATES):
        session.put_certificate(NEW)
    with refused(ReturnCode.DEVICE_MEMORY):
        session.put_certificate(NEW)
    with refused(ReturnCode.USER_TYPE_INVALID):
        log_in(hsm, "admin").put_certificate(NEW)
    with refused(ReturnCode.USER_NOT_LOGGED_IN):
        hsm.open_session().put_certificate(NEW)
