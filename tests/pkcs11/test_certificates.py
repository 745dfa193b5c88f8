"""The number of certificates that C programs can keep."""

from engine.keys import refused

from bridge.contract.requests import RequestContext
from bridge.engine import ReturnCode, Session
from bridge.pkcs11.application import Application
from bridge.pkcs11.attributes import long_bytes

CLASS, TYPE, SUBJECT, VALUE = 0x00, 0x80, 0x101, 0x11


def test_a_cluster_keeps_60(session: Session) -> None:
    calls = Application(RequestContext(session, "/nonexistent"), {"behavior": "certificates"})
    template = ((CLASS, long_bytes(1)), (TYPE, long_bytes(0)), (SUBJECT, b"subject"), (VALUE, b"certificate"))
    for _ in range(60):
        calls.create_object(1, template)
    with refused(ReturnCode.FUNCTION_FAILED):
        calls.create_object(1, template)
