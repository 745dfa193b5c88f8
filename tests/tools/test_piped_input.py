"""The one rule for passwords: what keytool and jarsigner do if their standard input is no terminal."""

import os
import ssl
import sys
import zipfile

import jks
import pytest

from bridge.importing.certificates import Certificate
from bridge.twin.keystore_file import trust_store
from support.cli.pseudo_terminal import in_terminal
from support.jvm.tools import EC_PAIR, QUICK, STORE, STOREPASS
from tools.waiting_tool import WaitingTool

FILE = STORE[:4]
NEW_FILE = ("-keystore", "new.p12", *FILE[2:])
OTHER = "another-password"
PAIR = (*EC_PAIR, *FILE)
TRUST = ("-importcert", "-alias", "again", *FILE)
NAMED_PAIR = '-genkeypair -alias "$name" -keyalg EC -dname "CN=$name"'
OPTION = "`-storepass:env HSMBRIDGE_KEYSTORE_PASSWORD`"


def shell(tools, script, code=0):
    """Run a script in which ``hsm TOOL`` is a tool for the keystore ``keys.p12``."""
    hsm = f'hsm() {{ tool=$1; shift; "{sys.executable}" -m bridge.cli $tool {" ".join([*QUICK, *FILE])} "$@"; }}'
    return tools.run(["bash", "-eo", "pipefail", "-c", f"{hsm}\n{script}"], code, "")


def entries(tools, password=STOREPASS):
    return tools.stock("keytool", "-list", "-v", "-keystore", "keys.p12", "-storepass", password)


@pytest.fixture
def any_tools(any_tools):
    return any_tools.changed(HSMBRIDGE_KEYSTORE_PASSWORD=STOREPASS)


@pytest.fixture
def signer(kept, authority):
    """The tools, with the key ``signer`` in a keystore that has the kept password, and the file ``ca.pem``."""
    kept.make_signer(authority)
    (kept.folder / "ca.pem").write_text(authority.certificate.read_text())
    return kept


@pytest.fixture
def declared(signer):
    """The same with a keystore that has no password, like one that hsmbridge.properties declares."""
    chain = [ssl.PEM_cert_to_DER_cert((signer.folder / name).read_text()) for name in ("crt", "ca.pem")]
    name = b"signer".hex()
    entries = {name: Certificate(chain[0]), f"{name}.1": Certificate(chain[1])}
    (signer.folder / "keys.p12").write_bytes(trust_store(entries, ""))
    return signer


@pytest.mark.parametrize("keeps_password", [True, False])
def test_a_loop_signs_every_jar(declared, home, keeps_password):
    if not keeps_password:
        login = home / "env.sh"
        login.write_text(login.read_text().replace("HSMBRIDGE_KEYSTORE_PASSWORD", "OTHER"))
    jars = [declared.make_jar(name) for name in ("first.jar", "second.jar")]

    shell(declared, 'ls *.jar | while read -r jar; do hsm jarsigner "$jar" signer; done')

    for jar in jars:
        with zipfile.ZipFile(declared.folder / jar) as signed:
            assert "META-INF/SIGNER.EC" in signed.namelist()


def test_a_loop_makes_every_key_and_a_file_without_a_password_keeps_none(declared):
    shell(declared, 'printf "%s\\n" first second | while read -r name; do hsm keytool ' + NAMED_PAIR + "; done")

    assert {"first", "second"} <= declared.keys().keys()
    assert f"Alias name: {b'second'.hex()}" in entries(declared, OTHER)


def test_only_storepasswd_gives_such_a_file_a_password(any_tools, declared):
    any_tools.keytool(*TRUST, "-noprompt", "-file", "ca.pem", "-storepass", STOREPASS)
    assert f"Alias name: {b'again'.hex()}" in entries(declared, OTHER)

    any_tools.keytool("-storepasswd", "-new", STOREPASS, *FILE)
    assert "incorrect" in declared.stock("keytool", "-list", "-keystore", "keys.p12", "-storepass", OTHER, code=1)


@pytest.mark.parametrize(
    ("arguments", "result"),
    [
        (("jarsigner", *FILE, "app.jar", "signer"), "jar signed."),
        (("keytool", *PAIR), "for: CN=new"),
        (("keytool", *PAIR, *STORE[4:]), "for: CN=new"),
        (("keytool", *PAIR, *NEW_FILE), "The password for new.p12 is the one in"),
        (("keytool", *TRUST, "-noprompt", "-file", "ca.pem"), "Certificate was added"),
        (("keytool", "-keypasswd", "-alias", "signer", *STORE), "-keypasswd changes nothing"),
    ],
    ids=["signature", "key", "key with -storepass", "new file", "certificate", "key password"],
)
def test_a_call_without_questions_ends_while_its_input_stays_open(signer, arguments, result):
    signer.make_jar()

    with WaitingTool(signer, *arguments) as tool:
        output = tool.end()

    assert result in output
    assert "Enter" not in output


@pytest.mark.parametrize(
    ("arguments", "option"),
    [
        (("-genkeypair", "-alias", "new", "-keyalg", "EC"), "-dname"),
        (("-importcert", "-alias", "again", "-file", "ca.pem"), "-noprompt"),
        (("-delete",), "-alias"),
        (("-storepasswd",), "-new"),
        (("-importkeystore", "-srckeystore", "old.jks"), "-srcstorepass"),
        (("-importkeystore", "-srckeystore", "old.jks", "-srcstorepass", STOREPASS), "-srcalias and -srckeypass"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_a_question_stops_the_call_and_names_its_option(any_tools, signer, arguments, option):
    key = jks.PrivateKeyEntry.new("old", [], b"\x30\x00", "rsa_raw")
    key.encrypt(OTHER)
    jks.KeyStore.new("jks", [key]).save(str(signer.folder / "old.jks"), STOREPASS)
    before = (signer.folder / "keys.p12").read_bytes()

    with WaitingTool(any_tools, "keytool", *arguments, *FILE) as tool:
        output = tool.end(1)

    assert f"so add {option}" in output
    assert OPTION[2:] in output
    assert (signer.folder / "keys.p12").read_bytes() == before
    assert signer.keys().keys() == {"signer"}


def test_a_copy_to_another_type_takes_no_password_from_the_pipe(any_tools, signer):
    copy = ("-importkeystore", "-srckeystore", "keys.p12", "-srcstoretype", "CloudHSM", "-destkeystore", "new.p12")

    assert "so add -deststorepass" in any_tools.keytool(*copy, answers=f"{OTHER}\n{OTHER}\n", code=1)
    assert not (signer.folder / "new.p12").exists()


def test_a_stopped_call_leaves_its_input_to_the_next_command(signer):
    output = shell(signer, "echo next-line | { hsm keytool -delete || cat; }")

    assert output.endswith("\nnext-line\n")


@pytest.mark.parametrize("redirection", ["< <(echo first-line)", "<crt"], ids=["pipe", "file"])
def test_waiting_input_stops_a_call_that_would_create_a_file(signer, redirection):
    output = shell(signer, f"hsm keytool {' '.join([*EC_PAIR, *NEW_FILE])} {redirection}", code=1)

    assert OPTION in output
    assert not (signer.folder / "new.p12").exists()
    assert signer.keys().keys() == {"signer"}


def test_input_that_comes_while_the_key_is_made_stops_the_call_too(signer):
    os.mkfifo(signer.folder / "slow")  # keytool opens this while it reads its options, after hsmbridge's first look

    with WaitingTool(signer, "keytool", *EC_PAIR, *NEW_FILE, "-keypass:file", "slow") as tool:
        with open(signer.folder / "slow", "w") as slow:
            tool.input.write(f"{OTHER}\n{OTHER}\n".encode())
            slow.write(STOREPASS)
        assert OPTION in tool.end(1)

    assert not (signer.folder / "new.p12").exists()
    assert signer.keys().keys() == {"signer"}


def test_a_new_file_needs_the_option_if_hsmbridge_has_no_password(tools):
    with WaitingTool(tools, "keytool", *PAIR) as tool:
        assert f"add {OPTION}. Set that variable first." in tool.end(1)


def test_a_terminal_gives_a_new_file_its_password_and_is_asked_for_no_other(tools):
    file = str(tools.folder / "keys.p12")
    dialogue = [("Enter keystore password:", OTHER), ("Re-enter new password:", OTHER)]

    code, shown = in_terminal(["-m", "bridge.cli", "keytool", *PAIR, "-keystore", file], tools.environment, dialogue)

    assert code == 0, shown
    assert "key password" not in shown
    assert "1 entry" in entries(tools, OTHER)


def test_a_terminal_answers_questions(signer):
    files = ("-file", str(signer.folder / "ca.pem"), "-keystore", str(signer.folder / "keys.p12"))

    code, shown = in_terminal(["-m", "bridge.cli", "keytool", *TRUST, *files], signer.environment, [("[no]:", "yes")])

    assert code == 0, shown
    assert "Certificate was added" in shown


def test_a_pipeline_renews_a_certificate_in_one_file(kept):
    kept.keytool(*PAIR, "-alias", "ca", "-dname", "CN=issuer", "-ext", "bc:c")
    kept.keytool(*PAIR)

    steps = ["-certreq -alias new", "-gencert -alias ca", "-importcert -alias new"]
    output = shell(kept, " | ".join(f"hsm keytool {step}" for step in steps))

    assert output.endswith("Certificate reply was installed in keystore\n")
    assert "Owner: CN=new\nIssuer: CN=issuer" in entries(kept)


def test_text_before_a_piped_certificate_is_no_password(declared):
    shell(declared, "openssl x509 -in ca.pem -subject | hsm keytool -importcert -noprompt -alias again")

    assert f"Alias name: {b'again'.hex()}" in entries(declared, OTHER)


@pytest.mark.parametrize("form", ["PEM", "DER"])
def test_a_piped_certificate_begins_a_new_file(signer, form):
    shell(signer, f"openssl x509 -in ca.pem -outform {form} | hsm keytool -importcert -noprompt -keystore new.p12")

    assert "1 entry" in signer.stock("keytool", "-list", "-keystore", "new.p12", "-storepass", STOREPASS)


def test_a_line_before_that_certificate_stops_the_call(signer):
    with WaitingTool(signer, "keytool", "-importcert", "-noprompt", *NEW_FILE) as tool:
        tool.input.write(f"{OTHER}\n{OTHER}\n".encode())
        assert OPTION in tool.end(1)


def test_the_lines_after_a_piped_certificate_are_no_answer(any_tools, signer):
    certificate = (signer.folder / "ca.pem").read_text()

    assert "so add -noprompt" in any_tools.keytool(*TRUST, answers=f"{certificate}yes\n", code=1)


@pytest.mark.parametrize("file", ["keys.p12", "new.p12"])
def test_a_piped_answer_fails_with_a_remedy_that_works(signer, file):
    command = ("-importcert", "-alias", "again", "-file", "ca.pem", "-keystore", file, *FILE[2:])

    remedy = signer.keytool(*command, answers="yes\n", code=1).split("`")[1]

    assert "Certificate was added" in signer.keytool(*command, *remedy.split(), answers="yes\n")


def test_a_file_that_hsmbridge_cannot_open_takes_its_password_and_answers_from_the_pipe(signer):
    tools = signer.changed(HSMBRIDGE_KEYSTORE_PASSWORD="wrong-password")

    output = tools.keytool("-storepasswd", *FILE, answers=f"{STOREPASS}\n{OTHER}\n{OTHER}\n")

    assert "hsmbridge:" not in output
    assert "Your keystore contains" in entries(signer, OTHER)


def test_giving_up_on_a_file_with_another_password_is_a_failure(signer):
    tools = signer.changed(HSMBRIDGE_KEYSTORE_PASSWORD=OTHER)

    output = tools.keytool("-J-Duser.language=de", "-certreq", "-alias", "signer", *FILE, code=1)

    assert "keys.p12 has another password than the one in HSMBRIDGE_KEYSTORE_PASSWORD" in output


@pytest.mark.parametrize(("given", "origin"), [(OTHER, "HSMBRIDGE_KEYSTORE_PASSWORD."), (None, "env.sh.")])
def test_import_says_which_password_a_new_file_gets(signer, given, origin):
    tools = signer.changed(HSMBRIDGE_KEYSTORE_PASSWORD=given)
    imported = ("import", "crt", "--keystore", "new.p12")

    first = tools.hosted(*imported, quick=False)

    assert "The password for new.p12 is the one in" in first
    assert origin in first
    assert "The password" not in tools.hosted(*imported, quick=False)
