"""A command or a Python client that fails is recorded once: as its finding, or else as a failure."""

from contextlib import closing

import pytest

from bridge.engine import Attribute, KeyType, MechanismType, ReturnCode, Role
from bridge.server.client import connect
from support.cli.command import ADMIN, ALICE, run
from support.engine.samples import refused
from support.recorded import errors_in
from support.server.daemon import running
from support.users import PASSWORDS

PASSWORD = PASSWORDS["alice"].decode()


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("user create --username alice --role crypto-user --password long-enough", {"user create: ARGUMENTS_BAD": 1}),
        ("user create --username carol --role crypto-user --password short", {"refused-credentials": 1}),
        ("key import pem --path none --label k --key-type-class ec-public", {"key import pem: ARGUMENTS_BAD": 1}),
        ("key import pem --key-type-class dsa-public", {"unsupported-key": 1}),
        ("crypto sign dsa", {"unsupported-algorithm": 1}),
        ("crypto sign dsa --help", {}),
        ("key list --hoem elsewhere", {}),
    ],
)
def test_commands(home, line, expected):
    assert run(home, {**ALICE, **ADMIN}, *line.split()).exit_code
    assert errors_in(home) == expected


def test_an_option_after_the_refused_word_names_the_hsm(home, tmp_path):
    run(tmp_path / "other", ALICE, "crypto", "sign", "dsa", "--home", home)
    assert errors_in(home) == {"unsupported-algorithm": 1}


def test_key_mgmt_util(home):
    script = f"loginHSM -u CU -s alice -p {PASSWORD}\ngenECCKeyPair -i 1 -l k\ndeleteKey -k 99\n"
    run(home, {}, "key_mgmt_util", stdin=script.encode())
    assert errors_in(home) == {"unsupported-key": 1, "deleteKey: OBJECT_HANDLE_INVALID": 1}


def test_cloudhsm_mgmt_util(home):
    run(home, {}, "cloudhsm_mgmt_util", stdin=b"loginHSM CU alice wrong-password\n")
    assert errors_in(home) == {"loginHSM: PIN_INCORRECT": 1}


def test_a_python_client(pristine_home):
    with running(pristine_home) as daemon, closing(connect(f"unix:{daemon.socket}")) as session:
        session.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
        key = session.generate_key(MechanismType.DES3_KEY_GEN, {Attribute.SIGN: True})

        with refused(ReturnCode.KEY_TYPE_INCONSISTENT):
            session.sign(key, MechanismType.ECDSA, bytes(32))
        with refused(ReturnCode.KEY_TYPE_INCONSISTENT):
            session.sign(key, MechanismType.SHA256_HMAC, b"data")
        with refused(ReturnCode.KEY_TYPE_INCONSISTENT):
            session.import_key({Attribute.KEY_TYPE: KeyType.RSA, Attribute.VALUE: bytes(16)})

        assert errors_in(daemon.home) == {"sign: KEY_TYPE_INCONSISTENT": 1, "unsupported-key": 2}
