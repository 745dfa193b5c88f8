"""Which password keytool and jarsigner use if their standard input is a pipe."""

import ssl
import sys
import zipfile

import pytest

from bridge.twin.keystore_file import trust_store
from support.jvm.tools import EC_PAIR, QUICK, STORE, STOREPASS
from tools.waiting_tool import WaitingTool

FILE = STORE[:4]
OTHER = "another-password"
PAIR = (*EC_PAIR, *FILE)
TRUST = ("-importcert", "-alias", "again", *FILE)


def shell(tools, script, code=0):
    """Run a script in which ``hsm TOOL`` is a tool for the keystore ``keys.p12``."""
    hsm = f'hsm() {{ tool=$1; shift; "{sys.executable}" -m bridge.cli $tool {" ".join([*QUICK, *FILE])} "$@"; }}'
    return tools.run(["bash", "-eo", "pipefail", "-c", f"{hsm}\n{script}"], code, "")


def entries(tools, password=STOREPASS):
    return tools.stock("keytool", "-list", "-v", "-keystore", "keys.p12", "-storepass", password)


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
    (signer.folder / "keys.p12").write_bytes(trust_store({name: chain[0], f"{name}.1": chain[1]}, ""))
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


@pytest.mark.parametrize(
    ("arguments", "result"),
    [
        (("jarsigner", *FILE, "app.jar", "signer"), "jar signed."),
        (("keytool", *PAIR), "for: CN=new"),
        (("keytool", *PAIR, *STORE[4:]), "for: CN=new"),
        (("keytool", *TRUST, "-noprompt", "-file", "ca.pem"), "Certificate was added"),
    ],
    ids=["signature", "key", "key with -storepass", "certificate"],
)
def test_a_call_without_questions_ends_while_its_input_stays_open(signer, arguments, result):
    signer.make_jar()

    with WaitingTool(signer, *arguments) as tool:
        output = tool.end()

    assert result in output
    assert "Enter" not in output


def test_a_pipeline_renews_a_certificate_in_one_file(kept):
    kept.keytool(*PAIR, "-alias", "ca", "-dname", "CN=issuer", "-ext", "bc:c")
    kept.keytool(*PAIR)

    steps = ["-certreq -alias new", "-gencert -alias ca", "-importcert -alias new"]
    output = shell(kept, " | ".join(f"hsm keytool {step}" for step in steps))

    assert output.endswith("Certificate reply was installed in keystore\n")
    assert "Owner: CN=new\nIssuer: CN=issuer" in entries(kept)


@pytest.mark.parametrize(
    "pipe",
    ["(echo subject=CN=ca; cat ca.pem)", f"(echo {STOREPASS}; openssl x509 -in ca.pem -outform DER)"],
    ids=["text before it", "password before it"],
)
def test_a_piped_certificate_is_imported(signer, pipe):
    assert "Certificate was added" in shell(signer, f"{pipe} | hsm keytool -importcert -noprompt -alias again")


@pytest.mark.parametrize(
    ("pipe", "password"), [("cat ca.pem", STOREPASS), (f"(echo {OTHER}; cat ca.pem)", OTHER)], ids=["alone", "password"]
)
def test_a_piped_certificate_is_never_the_first_password(declared, pipe, password):
    output = shell(declared, f"{pipe} | hsm keytool -importcert -noprompt -alias again")

    assert ("Warning: keys.p12 has another password" in output) == (password == OTHER)
    assert f"Alias name: {b'again'.hex()}" in entries(declared, password)


@pytest.mark.parametrize(("answer", "result"), [("yes", "was added"), ("no", "was not added")])
def test_a_call_with_a_question_holds_its_dialogue(signer, answer, result):
    with WaitingTool(signer, "keytool", *TRUST, "-file", "ca.pem") as tool:
        tool.answer("Enter keystore password:", f"{STOREPASS}\n")
        tool.answer("[no]:", f"{answer}\n")
        assert result in tool.end()


def test_a_script_that_waits_for_the_prompt_before_a_certificate_gets_it(signer):
    with WaitingTool(signer, "keytool", *TRUST, "-noprompt") as tool:
        tool.answer("Enter keystore password:", f"{STOREPASS}\n{(signer.folder / 'ca.pem').read_text()}")
        tool.input.close()
        assert "Certificate was added" in tool.end()


def test_a_piped_certificate_that_nobody_can_trust_is_a_failure(signer):
    certificate = (signer.folder / "ca.pem").read_text()

    assert "Add -noprompt." in signer.keytool(*TRUST, answers=certificate, code=1)


def test_giving_up_on_a_file_with_another_password_is_a_failure(signer):
    tools = signer.changed(HSMBRIDGE_KEYSTORE_PASSWORD=OTHER)

    output = tools.keytool("-J-Duser.language=de", "-certreq", "-alias", "signer", *FILE, code=1)

    assert "keys.p12 could not be read with the password in HSMBRIDGE_KEYSTORE_PASSWORD" in output


def test_declining_a_certificate_for_a_new_file_is_no_failure(signer):
    command = ("-importcert", "-file", "ca.pem", "-keystore", "new.p12", *FILE[2:])

    assert "was not added" in signer.keytool(*command, answers=f"{OTHER}\n{OTHER}\nno\n")


def test_a_new_password_follows_the_old_one(signer):
    assert "incorrect" in signer.keytool("-storepasswd", *FILE, answers=f"wrong-password\n{OTHER}\n{OTHER}\n", code=1)

    output = signer.keytool("-storepasswd", *FILE, answers=f"{STOREPASS}\n{OTHER}\n{OTHER}\n")

    assert "hsmbridge:" not in output
    assert "Your keystore contains" in entries(signer, OTHER)


def test_the_password_of_another_keystore_follows_ours(signer, authority):
    copy = ("-importkeystore", "-noprompt", "-srckeystore", str(authority.trust), "-destkeystore", "keys.p12")
    copy += ("-deststoretype", "CloudHSM", "-srcalias", "root", "-destalias", "again")

    signer.keytool(*copy, answers=f"{STOREPASS}\n{STOREPASS}\n")

    assert f"Alias name: {b'again'.hex()}" in entries(signer)


@pytest.mark.parametrize("file", ["keys.p12", "new.p12"])
def test_an_answer_without_the_password_fails_with_a_remedy_that_works(signer, file):
    command = ("-importcert", "-alias", "again", "-file", "ca.pem", "-keystore", file, *FILE[2:])

    remedy = signer.keytool(*command, answers="yes\n", code=1).split("`")[1]

    assert "Certificate was added" in signer.keytool(*command, *remedy.split(), answers="yes\n")


@pytest.mark.parametrize(("given", "warns"), [(OTHER, True), (STOREPASS, False)])
def test_import_warns_if_a_new_keystore_gets_another_password(signer, given, warns):
    variables = {"HSMBRIDGE_KEYSTORE_PASSWORD": given}
    imported = ("import", "crt", "--keystore", "new.p12")

    output = signer.changed(**variables).hosted(*imported, quick=False)

    assert ("Warning: new.p12 has the password in HSMBRIDGE_KEYSTORE_PASSWORD" in output) == warns
    assert "Warning" not in signer.changed(**variables).hosted(*imported, quick=False), "only the first time"
