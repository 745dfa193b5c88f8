"""SunPKCS11 cannot encrypt with AES-GCM. The report says why, and what to use instead."""

from contextlib import closing

import pytest

from bridge.jvm import find_jdk, jar_path
from bridge.production.report import report_of
from bridge.store import open_home
from bridge.store.home.stored_counts import clear_uses, read_uses
from support.cli.command import ALICE
from support.engine.samples import new_aes
from support.pkcs11.module import PIN, PROGRAMS
from support.short_lived import QUICK_START, compile_java
from support.users import log_in

pytestmark = pytest.mark.programs


@pytest.fixture(scope="module")
def encrypt(module, tmp_path_factory):
    """Encrypts in one way and decrypts, and returns the output and the report."""
    home = module.daemon.home
    with closing(open_home(home)) as hsm:
        new_aes(log_in(hsm, "alice"), TOKEN=True, LABEL="orders", EXTRACTABLE=False)
    classes = compile_java([PROGRAMS / "GcmOfSunPkcs11.java"], tmp_path_factory.mktemp("gcm"))
    login = [f"{name}={value}" for name, value in ALICE.items()]
    java = ("env", *login, find_jdk() / "bin/java", *QUICK_START, "-cp", f"{classes}:{jar_path()}")

    def run(way):
        clear_uses(home)
        output = module.run(*java, "GcmOfSunPkcs11", f"--name=hsm\nlibrary={module.path}", PIN, way)
        return output.splitlines()[-1], report_of(read_uses(home))

    return run


def test_the_finding_is_about_the_iv(encrypt):
    output, report = encrypt("own")
    assert output == "init has failed"

    (finding,) = report["refused"]
    assert (finding["row"], finding["details"]) == ("unsupported-algorithm", ["the caller's IV for AES-GCM"])
    assert "SunPKCS11 cannot read it" in finding["remedy"]
    assert "pkcs11-mechanisms" in finding["source"]


@pytest.mark.parametrize("way", ["zeros", "zeros and only AAD"])
def test_with_an_iv_of_zeros_the_data_are_lost(encrypt, way):
    output, report = encrypt(way)
    assert (output, report["verdict"]) == ("decryption has failed", "fails")

    (finding,) = report["habits"]
    assert (finding["row"], finding["details"]) == ("gcm-iv-not-read", ["SunPKCS11 cannot read it"])
    assert "Encrypt with CloudHSM's JCE provider" in finding["remedy"]


def test_an_encryption_that_is_cancelled_loses_nothing(encrypt):
    output, report = encrypt("jce after a cancel")
    assert (output, report["verdict"]) == ("an order", "passes")


def test_the_jce_provider_encrypts_what_sun_pkcs11_decrypts(encrypt):
    output, report = encrypt("jce")
    assert (output, report["verdict"]) == ("an order", "passes")
