import os

import PyKCS11
import pytest

LIBRARY = PyKCS11.PyKCS11Lib().load(os.environ["HSMBRIDGE_PKCS11_LIBRARY"])


@pytest.fixture(scope="module")
def session():
    session = LIBRARY.openSession(LIBRARY.getSlotList()[0])
    session.login("orders:test-password")
    yield session
    session.logout()


@pytest.mark.parametrize("turn", range(2))
def test_one_session_for_all(cloudhsm, session, turn):
    (key,) = session.findObjects([(PyKCS11.CKA_LABEL, "tokens"), (PyKCS11.CKA_CLASS, PyKCS11.CKO_PRIVATE_KEY)])
    session.sign(key, bytes(32), PyKCS11.Mechanism(PyKCS11.CKM_ECDSA))
    assert cloudhsm.operations("tokens")["sign"] == 1
