"""Exit code 0 means that keytool or jarsigner has done it, and a call that works gets no advice against it."""

import os
import shlex
import signal
import sys

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.serialization import BestAvailableEncryption, pkcs12

from support.jvm.tools import NO_FILE, QUICK, STORE, STOREPASS
from support.waiting import until
from tools.waiting_tool import WaitingTool

EXPORT = ("-importkeystore", "-srckeystore", "keys.p12", "-srcstoretype", "CloudHSM", "-srcstorepass", STOREPASS)
EXPORT += ("-destkeystore", "copy.p12", "-deststorepass", STOREPASS)


@pytest.fixture
def signer(kept, authority):
    """The tools, with the key ``signer``, its certificate ``crt``, the CA's ``ca.pem``, and a jar."""
    kept.make_signer(authority)
    (kept.folder / "ca.pem").write_text(authority.certificate.read_text())
    kept.make_jar()
    return kept


def test_a_copy_with_a_failed_entry_fails_in_any_language(any_tools, signer):
    output = any_tools.keytool("-J-Duser.language=fr", *EXPORT, "-noprompt", code=1)

    assert "Extractable: 'signer'" in output
    assert "root," in signer.stock("keytool", "-list", "-keystore", "copy.p12", "-storepass", STOREPASS)


def test_a_copy_fails_if_its_only_entry_is_cancelled(signer):
    assert "hsmbridge:" not in signer.keytool(*EXPORT, "-srcalias", "root")

    with WaitingTool(signer, "keytool", *EXPORT, "-srcalias", "root") as tool:
        tool.answer("overwrite?", "no\n")
        tool.answer("Enter new alias name", "\n")
        assert "not imported" in tool.end(1)


def test_a_certificate_that_nobody_has_trusted_is_a_failure(signer):
    assert "was not added" in signer.keytool("-importcert", "-alias", "again", "-file", "ca.pem", *STORE, code=1)


def sign_with_chain(tools, files, code):
    """Sign with a chain that comes through a pipe."""
    command = shlex.join([sys.executable, "-m", "bridge.cli", "jarsigner", *QUICK, *NO_FILE, "app.jar", "signer"])
    return tools.run(["bash", "-c", f"{command} -certchain <(cat {files})"], code, "")


def test_the_keys_own_chain_signs_without_advice(signer):
    assert "hsmbridge:" not in sign_with_chain(signer, "crt ca.pem", 0)
    assert "jar verified." in signer.stock("jarsigner", "-verify", "app.jar")


def test_a_chain_that_begins_with_another_certificate_signs_nothing(signer):
    before = (signer.folder / "app.jar").read_bytes()

    assert "The key's is number 2: put it first" in sign_with_chain(signer, "ca.pem crt", 1)
    assert "does not belong to the key" in signer.jarsigner(*STORE, "-certchain", "ca.pem", "app.jar", "signer", code=1)
    assert (signer.folder / "app.jar").read_bytes() == before


def test_a_label_that_differs_only_in_case_is_named(signer):
    assert "no key with the label 'Signer'. Use 'signer'." in signer.jarsigner(*STORE, "app.jar", "Signer", code=1)


def interrupt_before_the_file(tools, arguments, prompt, answer, label):
    """Press Ctrl-C when a key is in the HSM and its file is not written; return the last command of the advice."""
    with WaitingTool(tools, "keytool", *arguments) as tool:
        tool.answer(prompt)
        (drafts,) = tools.folder.glob(".hsmbridge-unfinished-*")
        os.mkfifo(drafts / "draft")  # keytool waits when it opens this
        tool.answer(prompt, answer)

        until(lambda: bool(tools.keys().get(label)), "the key is in the HSM")
        tool.process.send_signal(signal.SIGINT)
        output = tool.end(128 + signal.SIGINT)

    assert "keytool has not written keys.p12" in output
    return shlex.split(output.split("`")[-2])[1:]


def test_ctrl_c_after_a_new_key_says_how_to_certify_it(kept):
    pair = ("-genkeypair", "-alias", "new", "-keyalg", "EC", *STORE)

    remedy = interrupt_before_the_file(kept, pair, "first and last name", "new\n\n\n\n\n\nyes\n", "new")

    assert "This one lacks its certificate" in kept.keytool(*pair, "-dname", "CN=new", code=1)
    kept.hosted(*remedy, quick=False)
    assert "jar signed." in kept.jarsigner(*STORE, kept.make_jar(), "new")


def test_ctrl_c_after_an_imported_key_says_how_to_finish(kept, authority):
    certificate = x509.load_pem_x509_certificate(authority.certificate.read_bytes())
    encryption = BestAvailableEncryption(STOREPASS.encode())
    old = pkcs12.serialize_key_and_certificates(b"moved", authority.key, certificate, None, encryption)
    (kept.folder / "old.p12").write_bytes(old)
    copy = ("-importkeystore", "-srckeystore", "old.p12", *STORE)

    remedy = interrupt_before_the_file(kept, copy, "source keystore password", f"{STOREPASS}\n", "moved")

    kept.changed(HSMBRIDGE_SOURCE_PASSWORD=STOREPASS).hosted(*remedy, quick=False)
    assert "jar signed." in kept.jarsigner(*STORE, kept.make_jar(), "moved")
