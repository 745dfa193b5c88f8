"""Each test changes all that it can, and finds nothing of the test before it."""

import os
import subprocess

import pkcs11
import pytest
from jpype import JClass

from bridge.testing.api import Attribute, HsmError, MechanismType

FIRST = {}
KEPT = []
AES = {Attribute.LABEL: "new", Attribute.VALUE_LEN: 32, Attribute.ENCRYPT: True}


def hsmbridge(arguments):
    environment = {**os.environ, "HSMBRIDGE_NEW_PASSWORD": "another-password"}
    return subprocess.check_output(["hsmbridge", *arguments.split()], env=environment, text=True)


def state_of(cloudhsm):
    session = cloudhsm.session
    return {
        "audit log": hsmbridge("audit show"),
        "home": cloudhsm.home,
        "files": {name: path.read_bytes() for name, path in cloudhsm.files.items() if "store" in name},
        "strange files": sorted(path.name for path in cloudhsm.home.glob("left*")),
        "operations": cloudhsm.operations("new"),
        "report": cloudhsm.report()["operations"],
        "keys": cloudhsm.keys(),
        "session keys": session.find({}),
        "certificates": session.certificates(),
        "users": session.users(),
        "settings": session.settings,
        "strictness": session.strictness,
        "HSMs": len(session.hsms()),
    }


def new_key_in_java(provider):
    generator = JClass("javax.crypto.KeyGenerator").getInstance("AES", provider)
    generator.init(256)
    return generator.generateKey()


@pytest.mark.parametrize(
    "file", ["", pytest.param("file", marks=pytest.mark.cloudhsm(properties="hsmbridge.properties"))]
)
@pytest.mark.parametrize("turn", range(3))
def test_finds_nothing_of_the_last_test(cloudhsm, file, turn):
    state = state_of(cloudhsm)
    assert state == FIRST.setdefault(file, state)

    for key in state["keys"]:
        if key.owner == cloudhsm.user:
            cloudhsm.session.destroy(key.handle)
    cloudhsm.create_key("pair", "ec secp256r1")
    for is_persistent in (True, False):
        cloudhsm.session.generate_key(MechanismType.AES_KEY_GEN, {**AES, Attribute.TOKEN: is_persistent})
    hsmbridge("user create --username bob --role crypto-user")
    hsmbridge("configure --enable-audit-crypto")
    hsmbridge("strict off")
    hsmbridge("cluster add-hsm")
    assert "intact" in hsmbridge("audit verify")
    cloudhsm.fault(fail="generate")

    (cloudhsm.home / "left-file").touch()
    (cloudhsm.home / "left-folder/below").mkdir(parents=True)
    if file:
        cloudhsm.files["keystore"].write_bytes(b"broken")
        cloudhsm.files["truststore"].unlink()


def test_leaves_its_logins(cloudhsm, cloudhsm_provider):
    token = pkcs11.lib(str(cloudhsm.pkcs11_library)).get_token()
    session = token.open(rw=True, user_pin=f"{cloudhsm.user}:{cloudhsm.password}")
    KEPT.extend([cloudhsm.session, cloudhsm.create_key("k", "aes 256"), session, new_key_in_java(cloudhsm_provider)])


@pytest.mark.parametrize("turn", range(2))
def test_no_login_of_an_earlier_test_keeps_an_admin_from_the_user(cloudhsm, turn):
    hsmbridge(f"user delete --username {cloudhsm.user} --role crypto-user")
    assert cloudhsm.user not in hsmbridge("user list")


def test_the_session_and_the_keys_of_an_earlier_test_have_ended(cloudhsm):
    session, key, *_ = KEPT
    cloudhsm.create_key("k", "aes 256")

    with pytest.raises(HsmError, match="closed"):
        session.random(16)
    with pytest.raises(HsmError, match="There is no key"):
        key.encrypt(b"order")


@pytest.mark.cloudhsm(fail_on="never")
@pytest.mark.parametrize("turn", range(2))
def test_the_first_connection_works_after_all_hsms_were_replaced(cloudhsm, turn):
    token = pkcs11.lib(str(cloudhsm.pkcs11_library)).get_token()
    assert token.open(user_pin=f"{cloudhsm.user}:{cloudhsm.password}")
    cloudhsm.drill("replace-hsm", lambda: cloudhsm.session.random(4))


def test_damages_its_home(cloudhsm):
    cloudhsm.create_key("k", "aes 256")
    (cloudhsm.home / "hsm.db").write_bytes(b"broken")


def test_gets_a_sound_one(cloudhsm, cloudhsm_provider):
    assert cloudhsm.keys() == []
    assert new_key_in_java(cloudhsm_provider).getAlgorithm() == "AES"


@pytest.mark.parametrize(
    "count", [pytest.param(each, marks=pytest.mark.cloudhsm(hsms=each)) for each in [*range(2, 9), 3]]
)
def test_more_kinds_of_cluster_than_are_kept(cloudhsm, cloudhsm_provider, count):
    assert len(cloudhsm.session.hsms()) == count
    assert new_key_in_java(cloudhsm_provider).getAlgorithm() == "AES"
    assert len(list(cloudhsm.home.parents[1].glob("*/*/hsm.db"))) <= 5
