"""What an import or a wider fixture does to the HSM lasts as long as it does."""

import os

import pkcs11
import pytest

SESSION = pkcs11.lib(os.environ["HSMBRIDGE_PKCS11_LIBRARY"]).get_token().open(rw=True, user_pin="orders:test-password")


def new_key(label, *, store=True):
    return SESSION.generate_key(pkcs11.KeyType.AES, 256, label=label, store=store)


def labels():
    return {key.label for key in SESSION.get_objects({pkcs11.Attribute.KEY_TYPE: pkcs11.KeyType.AES})} - {"records"}


new_key("of import")


@pytest.fixture(scope="class")
def of_class():
    return new_key("of class"), new_key("session key of class", store=False)


@pytest.mark.parametrize("turn", range(2))
class TestWithFixture:
    def test_has_the_keys_of_both(self, cloudhsm, of_class, turn):
        assert labels() == {"of import", "of class", "session key of class"}
        assert cloudhsm.key("of class").owner == "orders"
        assert cloudhsm.operations("of class") == {}

        for key in of_class:
            key.destroy()
        new_key("of test")
        new_key("session key of test", store=False)


def test_without_an_hsm():
    new_key("of a test without an HSM")


def test_has_only_that_of_the_import(cloudhsm):
    assert labels() == {"of import"}


@pytest.mark.cloudhsm(hsms=3)
def test_fails_with_the_session_of_another_cluster(cloudhsm):
    new_key("stray")


@pytest.mark.cloudhsm(hsms=3)
def test_opens_its_own_session(cloudhsm):
    with pkcs11.lib(str(cloudhsm.pkcs11_library)).get_token().open(rw=True, user_pin="orders:test-password") as session:
        session.generate_key(pkcs11.KeyType.AES, 256, label="own")
    assert cloudhsm.operations("own") == {"generate": 1}


def test_has_nothing_of_the_stray(cloudhsm):
    assert labels() == {"of import"}
