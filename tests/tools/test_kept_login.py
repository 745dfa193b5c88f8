"""keytool, jarsigner and java use the kept login only where nothing else is given."""

import ssl
import sys
from pathlib import Path

import pytest

from bridge.importing.certificates import Certificate
from bridge.jvm import jar_path
from bridge.twin.keystore_file import trust_store
from support.cli.command import ALICE, BOB, Cli, process
from support.cli.pseudo_terminal import in_terminal
from support.jvm.tools import EC_PAIR, STORE, STOREPASS
from support.short_lived import compile_java_once

FILE = STORE[:4]
OTHER = "another-password"


@pytest.fixture
def program(home, tmp_path_factory):
    """The arguments of java for Aliases.java. Each user has a key."""
    for user in (ALICE, BOB):
        Cli(home, user).ok(f"key generate-symmetric aes --label of-{user['HSM_USER']} --key-length-bytes 16")
    classes = compile_java_once(Path(__file__).with_name("java"), tmp_path_factory)
    return "-cp", f"{jar_path()}:{classes}", "Aliases"


def test_the_tools_ask_nothing_and_print_no_password_even_with_debug(kept, home):
    generated = kept.keytool(*EC_PAIR, *FILE, "-debug")
    assert f"hsmbridge: The password for keys.p12 is the one in {home}/env.sh." in generated
    assert "Enter" not in generated

    assert kept.jarsigner(*FILE, kept.make_jar(), "new").startswith("jar signed.")
    assert "jar verified." in kept.jarsigner("-verify", "-strict", *FILE, "app.jar", "new")
    assert "NOT_LOGGED_IN" not in Cli(home, {}).run("audit show").stdout.upper().replace(" ", "_")


@pytest.mark.parametrize("way", ["option", "conf", "variable"])
def test_a_given_password_of_the_file_wins(kept, way):
    (kept.folder / "conf").write_text(f"keytool.genkey = -storepass {OTHER}")
    options = {"option": ("-STOREPASS", OTHER), "conf": ("-conf", "conf")}.get(way, ())
    tools = kept.changed(HSMBRIDGE_KEYSTORE_PASSWORD=OTHER if way == "variable" else None)

    output = tools.keytool(*EC_PAIR, *FILE, *options)

    assert ("The password for keys.p12 is the one in HSMBRIDGE_KEYSTORE_PASSWORD" in output) == (way == "variable")
    assert "1 entry" in kept.stock("keytool", "-list", "-keystore", "keys.p12", "-storepass", OTHER)


def test_a_file_with_another_password_is_asked_for(kept):
    kept.keytool(*EC_PAIR, *FILE, "-storepass", OTHER)
    file = str(kept.folder / "keys.p12")

    listing = ["-m", "bridge.cli", "keytool", "-list", *FILE, "-keystore", file]
    code, shown = in_terminal(listing, kept.environment, [("Enter keystore password:", OTHER)])
    assert code == 0
    assert f"{file} has another password than the one in" in shown

    renewal = ["-m", "bridge.cli", "certificate", "self-signed", "--label=new", "--replace", "--keystore", file]
    code, shown = in_terminal(renewal, kept.environment, [("Password of keys.p12: ", OTHER)])
    assert code == 0, shown


@pytest.mark.parametrize("given", ["", None, OTHER])
def test_import_leaves_a_file_without_a_password(kept, authority, given):
    kept.make_signer(authority)
    root = ssl.PEM_cert_to_DER_cert(authority.certificate.read_text())
    (kept.folder / "open.p12").write_bytes(trust_store({"root": Certificate(root)}, ""))

    tools = kept.changed(HSMBRIDGE_KEYSTORE_PASSWORD=given)
    assert "password" not in tools.hosted("import", "crt", "--keystore", "open.p12", quick=False)

    assert "2 entries" in kept.stock("keytool", "-list", "-keystore", "open.p12", "-storepass", "wrong-password")


def test_jarsigner_gets_it_for_a_url_and_without_any_input_but_not_without_the_type(kept):
    kept.keytool(*EC_PAIR, *FILE)
    signing = ["-keystore", (kept.folder / "keys.p12").as_uri(), kept.make_jar(), "new"]

    closed = ["sh", "-c", '"$@" <&-', "sh", sys.executable, "-m", "bridge.cli", "jarsigner"]
    assert "jar signed." in kept.run([*closed, "-storetype", "CloudHSM", *signing], 0, "")
    assert "hsmbridge jarsigner -J" in kept.jarsigner(*signing, code=1)


def test_an_unusable_line_for_the_password_is_named(kept, home, authority):
    kept.make_signer(authority)
    login = home / "env.sh"
    login.write_text(login.read_text().replace(STOREPASS, '"$(cat secret)"'))

    assert "HSMBRIDGE_KEYSTORE_PASSWORD in line 4 of" in kept.jarsigner(*FILE, kept.make_jar(), "signer", code=1)


def test_another_type_of_keystore_gets_no_password(kept):
    assert "Enter keystore password:" in kept.keytool(*EC_PAIR, "-keystore", "plain.p12", code=1)
    assert not (kept.folder / "plain.p12").exists()


@pytest.mark.usefixtures("program")
def test_another_user_never_becomes_the_kept_one(kept):
    listing = ("-list", "-keystore", "NONE", "-storetype", "CloudHSM")

    assert "of-bob" in kept.changed(**BOB).keytool(*listing)
    assert "Log in first" in kept.changed(HSM_USER="bob").keytool(*listing, code=1)
    assert "Log in first" in kept.keytool("-J-DHSM_USER=bob", *listing, code=1)


def test_a_refused_password_is_tried_once(kept, home):
    login = home / "env.sh"
    login.write_text(login.read_text().replace("export HSM_PASSWORD=", "export HSM_PASSWORD=old"))

    assert kept.keytool(*EC_PAIR, *FILE, code=1).count("is not tried again") == 1
    assert "is not tried again" not in kept.keytool(*EC_PAIR, *FILE, code=1)


def test_java_uses_it_and_says_so(kept, program):
    note, result = kept.hosted("java", *program, quick=False).splitlines()

    assert "gets the kept login of alice" in note
    assert result == "null [of-alice]"


@pytest.mark.parametrize("steps", ["prepare login", "properties", "random properties"])
def test_a_program_that_logs_in_itself_keeps_its_user(kept, program, steps):
    output = kept.changed(BOB=BOB["HSM_PASSWORD"]).hosted("java", *program, *steps.split(), quick=False)

    assert output.endswith("null [of-bob]\n")
    assert ("kept login" in output) == ("random" in steps)


def test_a_program_that_logs_out_has_no_login(kept, program):
    tools = kept.changed(BOB=BOB["HSM_PASSWORD"])

    assert "Log in first" in tools.hosted("java", *program, "login", "logout", quick=False, code=1)


def test_a_plain_jvm_does_not_use_it(kept, program, home):
    try:
        output = kept.changed(HSMBRIDGE_AUTOSTART=None).run([str(kept.jdk / "bin/java"), *program], 1, "")
    finally:
        process(home, {}, "serve", "--stop")

    assert "Log in first" in output
