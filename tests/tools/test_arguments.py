"""hsmbridge reads the arguments of keytool and jarsigner as the JDK does."""

import sys
from pathlib import Path

import pytest

from bridge.engine import Attribute
from support import forking
from support.jvm.tools import EC_PAIR, QUICK, STORE, STOREPASS


@pytest.mark.parametrize("count", [100, pytest.param(3_000, marks=pytest.mark.soak)])
def test_generated_spellings_mean_what_they_mean_to_the_jdk(any_tools, authority, count):
    (any_tools.folder / "ca.pem").write_text(authority.certificate.read_text())
    program = str(Path(__file__).with_name("spellings.py"))

    ran = forking.run([program, str(count)], any_tools.environment, cwd=any_tools.folder)

    assert ran.stdout == f"compared {2 * count} calls and 16 types\n", ran.stderr[-2000:]


@pytest.mark.parametrize(
    "arguments",
    [
        "--genkeypair --alias new --keyalg EC --dname CN=new --keystore keys.p12 --storetype CloudHSM",
        "-Gen-Sec-Key -alias new -keyalg AES -keysize 256 -destKeyStore keys.p12 -dest-store-type cloudhsm",
        "--genkey --conf <(echo keytool.genkeypair -storetype CloudHSM -keyalg EC -keystore keys.p12) -dname CN=new",
    ],
    ids=["two hyphens", "hyphens inside", "options from a pipe"],
)
def test_every_spelling_generates_the_key_in_the_hsm(kept, arguments):
    command = f'"{sys.executable}" -m bridge.cli keytool {" ".join(QUICK)} {arguments}'

    output = kept.run(["bash", "-c", command], 0, "")

    (attributes,) = kept.keys().values()
    assert attributes[Attribute.LOCAL] is True
    assert attributes[Attribute.NEVER_EXTRACTABLE] is True
    assert "The password for keys.p12 is the one in" in output


def test_a_value_that_looks_like_an_option_is_none(tools):
    output = tools.keytool("-genseckey", "-keyalg", "AES", "-keysize", "256", "-alias", "-help", *STORE)

    assert list(tools.keys()) == ["-help"], output
    assert tools.keys()["-help"][Attribute.NEVER_EXTRACTABLE] is True


def test_the_default_type_does_not_apply_to_a_file_that_exists(tools, authority):
    (tools.folder / "keys.p12").write_bytes(authority.trust.read_bytes())
    (tools.folder / "type.properties").write_text("keystore.type=CloudHSM\n")
    file = ("-J-Djava.security.properties=type.properties", "-keystore", "keys.p12", "-storepass", STOREPASS)

    assert "-storetype CloudHSM -genkeypair" in tools.keytool(*EC_PAIR, *file, code=1)

    tools.keytool(*EC_PAIR, *file, "-storetype", "CloudHSM")
    assert tools.keys()["new"][Attribute.LOCAL] is True
