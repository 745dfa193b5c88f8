"""keytool and jarsigner in the strict mode: what AWS documents works, and EC keys do not."""

import sys
from pathlib import Path

from bridge.engine.findings.rules.rule import Effect
from bridge.engine.findings.rules.table import FINDINGS
from bridge.jvm import find_jdk
from bridge.jvm.jdk import release
from bridge.production.judge import judge
from bridge.store.home.stored_counts import read_uses
from support.cli import command
from support.jvm.tools import STORE, STOREPASS
from tools.stock import stock_tools

RSA = ("-genkeypair", "-alias", "signer", "-keyalg", "RSA", "-keysize", "2048", "-dname", "CN=signer")
EC = ("-genkeypair", "-alias", "curve", "-keyalg", "EC", "-dname", "CN=curve")


def used_findings(home: Path) -> set[str]:
    """Return the findings that were used, without the needs of production."""
    rows = {name for name, row in FINDINGS.items() if row.effect is not Effect.NEED}
    return rows & {each["row"] for each in judge(read_uses(home)).findings}


def switch_check_off(home: Path) -> None:
    command.answer(command.run(home, {}, "configure", "--disable-key-availability-check"))


def test_rsa_key_is_generated_and_signs_once_the_availability_check_is_off(tools, home):
    strict = tools.changed(HSMBRIDGE_AS_AWS="true")
    assert "--disable-key-availability-check" in strict.keytool(*RSA, *STORE, code=1)
    switch_check_off(home)
    strict.keytool(*RSA, *STORE)
    assert "jar signed" in strict.jarsigner(*STORE, tools.make_jar(), "signer")
    assert used_findings(home) == {"keytool-inside", "keystore-never-stored"}  # the first `store` was refused


def test_throttled_operation_is_retried_unless_retries_are_off(tools, home):
    once = ("fault", "--fail", "sign", "--code", "DEVICE_BUSY", "--times", "1")
    assert command.run(home, {}, *once).exit_code == 0
    tools.keytool(*EC, *STORE)
    assert command.run(home, {}, "configure", "--default-retry-mode", "off").exit_code == 0
    assert command.run(home, {}, *once).exit_code == 0
    assert "could not queue the request" in tools.keytool(*EC, "-alias", "other", *STORE, code=1)


def test_new_home_signs_with_rsa_and_refuses_ec(tools, tmp_path):
    home = tmp_path / "new"
    assert command.run(home, {**command.ALICE, **command.ADMIN}, "init").exit_code == 0
    new = tools.changed(HSMBRIDGE_HOME=str(home))

    new.keytool(*RSA, *STORE)
    assert "jar signed" in new.jarsigner(*STORE, tools.make_jar(), "signer")
    assert "run `hsmbridge strict off`" in new.keytool(*EC, *STORE, code=1)


def test_ec_keys_are_refused(tools, home, authority):
    strict = tools.changed(HSMBRIDGE_AS_AWS="true")
    switch_check_off(home)
    assert "KeyStoreException: Like AWS" in strict.keytool(*EC, *STORE, code=1)
    assert used_findings(home) == {"keytool-ec"}
    tools.make_signer(authority, "curve")
    assert "keytool-ec" in strict.jarsigner(*STORE, tools.make_jar(), "curve", code=1)


def test_ml_dsa_keys_are_not_generated(any_tools, home):
    switch_check_off(home)
    strict = any_tools.changed(HSMBRIDGE_AS_AWS="true")
    output = strict.keytool("-genkeypair", "-alias", "pq", "-keyalg", "ML-DSA-65", "-dname", "CN=pq", *STORE, code=1)
    assert strict.keys() == {}
    if release(strict.jdk) >= 24:  # an older keytool refuses by itself
        assert "keytool-ml-dsa" in output


def test_ml_dsa_key_of_the_hsm_gets_a_request_but_signs_no_jar_before_jdk_26(any_tools, home):
    switch_check_off(home)
    labels = ("--public-label", "pq-public", "--private-label", "pq", "--private-attributes", "sign=true")
    pair = ("key", "generate-asymmetric-pair", "ml-dsa", "--mldsa-algorithm", "ML-DSA-44", *labels)
    command.answer(command.run(home, command.ALICE, *pair))
    any_tools.changed(HSMBRIDGE_KEYSTORE_PASSWORD=STOREPASS).run(
        [sys.executable, "-m", "bridge.cli", "certificate", "self-signed", "--label", "pq", "--keystore", "keys.p12"],
        code=0,
        answers="",
    )
    strict = any_tools.changed(HSMBRIDGE_AS_AWS="true")

    strict.keytool("-certreq", "-alias", "pq", *STORE, code=0 if release(strict.jdk) >= 24 else 1)
    strict.jarsigner(
        "-sigalg", "ML-DSA-44", *STORE, strict.make_jar(), "pq", code=0 if release(strict.jdk) >= 26 else 1
    )


def test_secret_key_of_an_unlisted_type_is_named(tools, home):
    tools.keytool("-genseckey", "-alias", "aes", "-keyalg", "aes", "-keysize", "256", *STORE)
    assert used_findings(home) == {"keytool-inside"}

    tools.keytool("-genseckey", "-alias", "mac", "-keyalg", "HmacSHA256", "-keysize", "256", *STORE)
    assert used_findings(home) == {"keytool-inside", "keytool-other-secret"}


def test_ed25519_key_is_generated_and_signs(tools, home):
    switch_check_off(home)
    strict = tools.changed(HSMBRIDGE_AS_AWS="true")
    strict.keytool("-genkeypair", "-alias", "edwards", "-keyalg", "Ed25519", "-dname", "CN=edwards", *STORE)
    assert "jar signed" in strict.jarsigner(*STORE, tools.make_jar(), "edwards")


def test_keytool_lists_public_keys(any_tools, authority):
    any_tools.make_signer(authority, "a")
    lines = [line for line in any_tools.keytool("-list", *STORE).splitlines() if "Entry" in line]
    assert {line.split(",")[0] for line in lines} == {"a", "root", "a:public"}
    assert "Alias name: a:public" in any_tools.keytool("-list", "-v", *STORE)


def test_stock_keytool_is_strict_too(pristine_home):
    with stock_tools(find_jdk(), pristine_home) as stock:
        switch_check_off(stock.home)
        strict = "-J-Dhsmbridge.as.aws=true"
        assert "keytool-ec" in stock.keytool(*EC, strict, code=1)
        inside = (*RSA, "-alias", "inside", "-providerName", "CloudHSM")
        assert 'The given alias "inside" does not match label ""' in stock.keytool(*inside, strict, code=1)
        stock.tools.stock("keytool", *EC, *STORE, *stock.forms()["class path and name"])
        assert used_findings(stock.home) == {"keytool-ec", "key-without-label", "found-as-service"}
