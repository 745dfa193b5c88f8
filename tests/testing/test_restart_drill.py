"""The drill ``restart`` with programs in Python, in Java through JPype, and with PKCS#11."""

from pathlib import Path

import pytest

from bridge.engine import Attribute, MechanismType, ReturnCode, Role
from bridge.testing.hsm import TemporaryHsm
from support.engine.samples import refused
from support.short_lived import compile_java
from testing.pytest_runs import run

WITH_JAVA = """
import pytest
from jpype import JClass


@pytest.mark.parametrize("logs_in", [False, True])
def test_restart(cloudhsm, cloudhsm_provider, logs_in):
    def start():
        provider = JClass("com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider")()
        JClass("java.security.Security").addProvider(provider)
        if logs_in or cloudhsm.user == "orders":
            JClass("Logins").login(provider, f"{cloudhsm.user}:{cloudhsm.password}")
        JClass("javax.crypto.KeyGenerator").getInstance("AES", provider).generateKey()
        return JClass("Logins").generate()

    key = start()
    outcome = cloudhsm.drill("restart", start)
    assert outcome.survived, outcome
    assert "A restart ends all session keys" in str(cloudhsm.drill("restart", lambda: JClass("Logins").sign(key)))
    assert JClass("javax.crypto.KeyGenerator").getInstance("AES", cloudhsm_provider).generateKey()
    assert "second-provider" not in str(cloudhsm.report())
"""

WITH_PKCS11 = """
import pkcs11, pytest


@pytest.mark.parametrize("is_persistent", [False, True])
def test_restart(cloudhsm, is_persistent):
    def start():
        token = pkcs11.lib(str(cloudhsm.pkcs11_library)).get_token()
        return token.open(rw=True, user_pin=f"{cloudhsm.user}:{cloudhsm.password}")

    start().generate_key(pkcs11.KeyType.AES, 256, label="master", store=is_persistent)
    outcome = cloudhsm.drill("restart", lambda: start().get_key(label="master"))
    assert [type(error) for error in outcome.errors] == ([] if is_persistent else [pkcs11.NoSuchKey] * 3)
    with pytest.raises(pkcs11.UserAlreadyLoggedIn):
        start()
"""


@pytest.fixture(params=[1, 2])
def hsm(request):
    users = {"orders": "a password", "batch": "a password"}
    with TemporaryHsm(users=users, hsms=request.param, as_aws=request.param > 1) as hsm:
        yield hsm


def log_in(hsm, user="orders"):
    hsm.session.login(Role.CRYPTO_USER, user, hsm.password.encode())


def master_key(hsm, *, token=False):
    """Find the key, or create it."""
    label = {Attribute.LABEL: "master"}
    if found := hsm.session.find(label):
        return found[0]
    uses = {Attribute.VALUE_LEN: 32, Attribute.TOKEN: token, Attribute.SIGN: True, Attribute.VERIFY: True}
    return hsm.session.generate_key(MechanismType.AES_KEY_GEN, label | uses)


@pytest.mark.parametrize("token", [False, True])
def test_old_data_needs_a_persistent_key(hsm, token):
    stored = hsm.session.sign(master_key(hsm, token=token), MechanismType.AES_CMAC, b"an order")

    def start_and_read():
        log_in(hsm)
        hsm.session.verify(master_key(hsm, token=token), MechanismType.AES_CMAC, b"an order", stored)

    outcome = hsm.drill("restart", start_and_read)

    assert [error.code for error in outcome.errors] == ([] if token else [ReturnCode.SIGNATURE_INVALID] * 3)
    assert outcome.recovered is token


def test_a_start_logs_in_only_once(hsm):
    outcome = hsm.drill("restart", lambda: [log_in(hsm), log_in(hsm)])

    assert [error.code for error in outcome.errors] == [ReturnCode.USER_ALREADY_LOGGED_IN] * 3


def test_afterwards_the_session_has_its_login_and_the_keys_of_the_last_start(hsm):
    keys = []
    hsm.drill("restart", lambda: keys.append(master_key(hsm)))

    assert len(set(keys)) == 3
    assert master_key(hsm) == keys[-1]
    with refused(ReturnCode.USER_ALREADY_LOGGED_IN):
        log_in(hsm)


def test_another_user_gets_no_session_keys_of_the_old_login(hsm):
    users = iter(["batch", "orders", "batch"])
    master_key(hsm)

    def start():
        master_key(hsm)
        log_in(hsm, next(users))
        assert not hsm.session.find({})

    assert hsm.drill("restart", start).survived


def test_a_checkpoint_brings_the_keys_back_for_the_next_test(hsm):
    key = master_key(hsm)
    hsm.checkpoints.save()
    hsm.drill("restart", lambda: master_key(hsm))

    hsm.checkpoints.restore()

    assert master_key(hsm) == key


def test_a_restart_works_after_the_hsms_were_replaced(hsm):
    for name in ("replace-hsm", "restart", "replace-hsm"):
        hsm.drill(name, lambda: hsm.session.random(1))
    key = master_key(hsm)

    assert hsm.drill("restart", lambda: hsm.session.attributes(key)).succeeded == 0


@pytest.mark.programs
@pytest.mark.parametrize("options", [[], ["--cloudhsm-properties=file"]])
def test_java_in_pytest_starts_again(machine, tmp_path, options):
    compile_java([Path(__file__).parent / "java/Logins.java"], tmp_path)
    (tmp_path / "file").write_text("user.orders = a password")

    output = run(machine, tmp_path, WITH_JAVA, "--cloudhsm-classpath=.", *options)

    assert "= 2 passed in " in output, output


@pytest.mark.programs
def test_a_pkcs11_program_starts_again(machine, tmp_path):
    output = run(machine, tmp_path, WITH_PKCS11)

    assert "= 2 passed in " in output, output
