"""Prompts and output match those of the stock keytool with a PKCS12 keystore."""

import re
from collections.abc import Sequence

from support.cli.pseudo_terminal import in_terminal
from support.jvm.tools import EC_PAIR, STOREPASS, Tools

VISIBLE = re.compile(r"\[WARNING: Input may be visible on screen\] *")
FINGERPRINT = re.compile(r"(SHA-?\d+\)?): ([0-9A-F]{2}:?)+")


def run_both(tools: Tools, arguments: Sequence[str], answers: Sequence[str], code: int = 0) -> tuple[str, str]:
    """Run a keytool command on a CloudHSM and on a PKCS12 keystore, and return both outputs."""
    text = "".join(f"{answer}\n" for answer in answers)
    hosted = tools.keytool(*arguments, "-keystore", "hsm.p12", "-storetype", "CloudHSM", code=code, answers=text)
    stock = tools.stock("keytool", *arguments, "-keystore", "stock.p12", code=code, answers=text)
    return normalize(hosted), normalize(stock)


def normalize(output: str) -> str:
    """Remove the expected differences: the type's name and fingerprints."""
    output = VISIBLE.sub("", output)
    output = re.sub(r"(Keystore type|Keystore provider): \w+", r"\1: …", output)
    return FINGERPRINT.sub(r"\1: …", output).replace("hsm.p12", "keys.p12").replace("stock.p12", "keys.p12")


def test_generation_prompts_for_the_name_and_listing_for_the_password(tools):
    name = ["Ann", "Unit", "Organisation", "City", "State", "CC", "yes"]
    arguments = ("-genkeypair", "-alias", "ann", "-keyalg", "EC", "-groupname", "secp256r1")
    hosted, stock = run_both(tools, [*arguments, "-storepass", STOREPASS], name)
    assert hosted == stock
    assert "What is the name of your organizational unit?" in hosted

    hosted, stock = run_both(tools, ["-list"], [STOREPASS])
    assert hosted == stock
    assert "ann, " in hosted


def test_passwords_that_differ_create_no_keystore(tools):
    file = ("-keystore", str(tools.folder / "hsm.p12"), "-storetype", "CloudHSM")
    dialogue = [("Enter keystore password:", STOREPASS), ("Re-enter new password:", "another-password")] * 3

    code, shown = in_terminal(["-m", "bridge.cli", "keytool", *EC_PAIR, *file], tools.environment, dialogue)

    assert code == 1
    assert "They don't match. Try again" in shown
    assert not list(tools.folder.glob("*.p12"))


def test_missing_certificate_gets_the_stock_error_and_a_remedy(tools):
    hosted, stock = run_both(tools, ["-exportcert", "-alias", "nobody", "-storepass", STOREPASS], [], 1)
    assert hosted.startswith(stock)
    assert "hsmbridge certificate self-signed --label nobody --keystore keys.p12" in hosted.removeprefix(stock)
