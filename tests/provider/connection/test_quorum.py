"""Keys that need approvals, used through the provider with a handler."""

import base64
import json
import subprocess
import threading
import time
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import closing
from hashlib import sha256
from pathlib import Path
from typing import Any

import pytest

from bridge import text
from bridge.engine import Attribute, MechanismType
from bridge.engine.keys.attributes import Attributes
from provider.jca import (
    DATA,
    EXCEPTIONS,
    ILLEGAL_STATE,
    INVALID_KEY,
    IO_ERROR,
    SIGNATURE_ERROR,
    api_exception,
    generate,
    instance,
    java,
    refused,
    sign,
    verifies,
)
from provider.quorum_keys import ALGORITHM, LABEL, NAMES, QUORUM, TWO, Handler, approval_by, key_by_handle
from support.cli.approving import write_keys
from support.engine.approvers import key_of, signed
from support.users import log_in
from support.waiting import PATIENCE


def test_handler_supplies_the_approvals(quorum_key):
    requests: list[Any] = []

    def approve(request: Any) -> Any:
        requests.append(request)
        return approval_by(request, *NAMES[:2])

    quorum_key.set_handler(approve)
    quorum_key.check(quorum_key.sign())
    quorum_key.check(quorum_key.sign())
    first, second = requests
    assert str(first.service()) == "key-usage"
    assert str(first.keyReference()) == f"0x{quorum_key.handle:016x}"
    assert str(first.label()) == LABEL
    assert first.requiredApprovals() == 2
    assert 590 <= first.timeout().toSeconds() <= 600
    assert sha256(bytes(first.approvalData())).digest() == bytes(first.token())
    assert bytes(first.approvalData()) != bytes(second.approvalData())
    assert LABEL in str(first.toString())
    assert quorum_key.account.session.tokens() == []


def test_signing_without_a_handler_is_refused_with_the_remedy(quorum_key):
    texts = ("Quorum approval is required for this operation", "QuorumApprovals", "-J-Dhsmbridge.approval.file=")
    with refused(SIGNATURE_ERROR, *texts) as caught:
        quorum_key.sign()
    assert isinstance(caught.value.getCause(), api_exception("KeyUsageException"))
    quorum_key.set_handler(lambda request: approval_by(request, *NAMES[:2]))
    quorum_key.set_handler(None)
    with refused(SIGNATURE_ERROR, texts[0]):
        quorum_key.sign()


def failing_handler(request: Any) -> Any:
    raise java(ILLEGAL_STATE)("nobody is at work")


FAILURES: dict[str, tuple[Handler, str]] = {
    "too few": (
        lambda request: approval_by(request, NAMES[0]),
        "Too few quorum approvals: currently 1 approvals, but 2 approvals required",
    ),
    "null": (lambda request: None, "Quorum Failed"),
    "throws": (failing_handler, "nobody is at work"),
}


@pytest.mark.parametrize("failure", FAILURES)
def test_failed_approval_refuses_the_signature(quorum_key, failure):
    handler, text = FAILURES[failure]
    quorum_key.set_handler(handler)
    with refused(SIGNATURE_ERROR, text) as caught:
        quorum_key.sign()
    assert isinstance(caught.value.getCause(), api_exception("KeyUsageException"))
    cause = caught.value.getCause().getCause()
    assert cause.code() == 0x80000102
    assert cause.getClass().getSimpleName() == "HsmException"
    assert (failure == "throws") is isinstance(cause.getCause(), java(ILLEGAL_STATE))
    quorum_key.set_handler(lambda request: approval_by(request, *NAMES))
    quorum_key.check(quorum_key.sign())


def test_handler_that_needs_approval_itself_is_refused(quorum_key):
    depth = 0

    def approve(request: Any) -> Any:
        nonlocal depth
        depth += 1
        with refused(SIGNATURE_ERROR, "Quorum approval is required for this operation"):
            quorum_key.sign()
        return approval_by(request, *NAMES[:2])

    quorum_key.set_handler(approve)
    quorum_key.check(quorum_key.sign())
    assert depth == 1


def test_threads_wait_for_each_others_approvals(quorum_key):
    one_at_a_time = threading.Semaphore(1)
    signatures: list[bytes] = []

    def approve(request: Any) -> Any:
        assert one_at_a_time.acquire(blocking=False)
        approval = approval_by(request, *NAMES[:2])
        one_at_a_time.release()
        return approval

    quorum_key.set_handler(approve)
    threads = [threading.Thread(target=lambda: signatures.append(quorum_key.sign())) for _ in range(4)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(PATIENCE)
    assert len(signatures) == 4
    for signature in signatures:
        quorum_key.check(signature)


def test_other_keys_do_not_call_the_handler(quorum_key):
    quorum_key.set_handler(failing_handler)
    pair = generate("EC", quorum_key.account.provider)
    signature = sign(ALGORITHM, pair.getPrivate(), provider=quorum_key.account.provider)
    assert verifies(ALGORITHM, pair.getPublic(), DATA, signature, quorum_key.account.provider)


def test_macs_use_the_handler_too(quorum_key):
    account = quorum_key.account
    template: Attributes = {Attribute.VALUE_LEN: 32, Attribute.LABEL: "hmac", Attribute.TOKEN: True}
    handle = account.session.generate_key(MechanismType.GENERIC_SECRET_KEY_GEN, template, NAMES, TWO)
    mac = instance("Mac", "HmacSHA256", account.provider)
    mac.init(key_by_handle(account, handle))
    with refused(f"{EXCEPTIONS}.KeyUsageException", "Quorum approval is required for this operation"):
        mac.doFinal(DATA)
    quorum_key.set_handler(lambda request: approval_by(request, *NAMES[:2]))
    assert bytes(mac.doFinal(DATA)) == bytes(mac.doFinal(DATA))
    account.session.destroy(handle)


def test_wrapping_is_refused_with_the_documented_text(quorum_key):
    provider = quorum_key.account.provider
    generator = instance("KeyGenerator", "AES", provider)
    cipher = instance("Cipher", "AESWrap/ECB/ZeroPadding", provider)
    cipher.init(3, generator.generateKey())
    with refused(INVALID_KEY, "Quorum approval is required for this operation") as caught:
        cipher.wrap(quorum_key.private)
    assert isinstance(caught.value.getCause(), api_exception("KeyUsageException"))


def test_token_file_has_the_format_of_the_command_line(quorum_key):
    approval = java(f"{QUORUM}.Approval")

    def approve(request: Any) -> Any:
        file = json.loads(str(request.tokenFile()))
        data = bytes(request.approvalData())
        assert file == {
            "version": "2.0",
            "service": "key-usage",
            "key_reference": f"0x{quorum_key.handle:016x}",
            "approval_data": base64.b64encode(data).decode(),
            "token": base64.b64encode(sha256(data).digest()).decode(),
            "signatures": [],
        }
        roles: list[dict[str, Any]] = [{"role": "crypto-user"}, {"role": None}, {}]
        for name, role in zip(NAMES, roles, strict=True):
            signature = signed(key_of(name), base64.b64decode(file["token"]))
            file["signatures"].append({"username": name, **role, "signature": base64.b64encode(signature).decode()})
        return approval.ofTokenFile(json.dumps(file))

    quorum_key.set_handler(approve)
    quorum_key.check(quorum_key.sign())


def encode_token(token: dict[str, Any], form: str) -> bytes:
    """Return a token file as people save it."""
    if form == "wrapped Base64":
        for entry in token["signatures"]:
            entry["signature"] = base64.encodebytes(base64.b64decode(entry["signature"])).decode()
    lines = json.dumps(token, indent=4).replace("\n", "\r\n")
    return lines.encode(form if form.startswith("utf") else "utf-8")


def await_token(file: Path, last: str = "") -> dict[str, Any]:
    """Return the token that is written to a file; not the last one."""
    while True:
        if file.exists():
            token: dict[str, Any] = json.loads(text.decode_text(file.read_bytes()))
            if token["token"] != last:
                return token
        time.sleep(0.05)


def await_output(capfd: pytest.CaptureFixture[str], end: str, signing: Future[bytes]) -> str:
    """Return the standard error of a waiting signature, once it has a text."""
    printed = capfd.readouterr().err
    while end not in printed:
        assert not signing.done()
        time.sleep(0.05)
        printed += capfd.readouterr().err
    return printed


def test_approval_file_may_have_any_usual_encoding(quorum_key, tmp_path, capfd):
    file = tmp_path / "approval.json"
    quorum_key.use_file(file)
    token: dict[str, Any] = {"token": ""}
    with ThreadPoolExecutor(1) as pool:
        for form in ("utf-8-sig", "utf-16", "wrapped Base64"):
            signing = pool.submit(quorum_key.sign)
            token = await_token(file, token["token"])
            for name in NAMES[:2]:
                signature = base64.b64encode(signed(key_of(name), base64.b64decode(token["token"]))).decode()
                token["signatures"].append({"username": name, "signature": signature})
            file.write_bytes(encode_token(token, form))
            quorum_key.check(signing.result(PATIENCE))
        assert "still waiting" not in capfd.readouterr().err

        signing = pool.submit(quorum_key.sign)
        unsigned = await_token(file, token["token"])
        file.write_bytes(encode_token({**unsigned, "signatures": [{"username": NAMES[0], "signature": "?"}]}, "utf-8"))
        assert f'{file}, line 10: "signature" is not Base64.' in await_output(capfd, "is not Base64.", signing)
        file.write_bytes(encode_token({**unsigned, "approval_data": "AAAA"}, "utf-8"))
        with refused(SIGNATURE_ERROR, "holds another token now"):
            signing.result(PATIENCE)


@pytest.mark.programs
def test_printed_command_signs_and_too_few_approvals_fail_when_the_token_expires(jvm, quorum_key, tmp_path, capfd):
    file = tmp_path / "approval.json"
    quorum_key.use_file(file)
    write_keys(tmp_path, NAMES[0])
    with closing(log_in(jvm.hsm, "admin")) as admin, ThreadPoolExecutor(1) as pool:
        admin.set_timeouts(generated=12)
        signing = pool.submit(quorum_key.sign)
        token = await_token(file)
        admin.set_timeouts(generated=600)
        line = await_output(capfd, "base64 -A\n", signing)
        assert f'"{LABEL}" ({token["key_reference"]}) needs 2 approvals within ' in line
        assert str(file) in line
        assert file.stat().st_mode & 0o777 == 0o600
        command = line.partition("what this prints: ")[2].replace("NAME", NAMES[0])
        signature = subprocess.check_output(["sh", "-c", command], cwd=tmp_path, text=True)
        assert base64.b64decode(signature) == signed(key_of(NAMES[0]), base64.b64decode(token["token"]))
        file.write_text(json.dumps({**token, "signatures": [{"username": NAMES[0], "signature": signature}]}))
        with refused(SIGNATURE_ERROR, "Too few signatures came within the ", "1 have signed, and 2 are needed"):
            signing.result(PATIENCE)


def test_file_that_is_not_a_token_is_not_overwritten(quorum_key, tmp_path):
    contents = {"text": "precious", "json": '{"version": "1.0"}'}
    for name, content in contents.items():
        (tmp_path / name).write_text(content)
    (tmp_path / "link").symlink_to("text")
    for name in (*contents, "link"):
        quorum_key.use_file(tmp_path / name)
        with refused(SIGNATURE_ERROR, f"The file {tmp_path / name} already exists and is not a token file"):
            quorum_key.sign()
    assert {path.name: path.read_text() for path in tmp_path.iterdir()} == {**contents, "link": "precious"}
    assert (tmp_path / "link").is_symlink()
    quorum_key.use_file(tmp_path / "nowhere/token")
    with refused(SIGNATURE_ERROR, f"The token cannot be written to the folder {tmp_path}/nowhere"):
        quorum_key.sign()


@pytest.mark.parametrize(
    ("text", "wrong"),
    [
        ("", "ends in the middle"),
        ("[]", "must be an object"),
        ('{"version": "1.0"}', "version"),
        ('{"version": "2.0"}', "approval_data"),
        ('{"version": "2.0", "approval_data": "?"}', "not Base64"),
        ('{"version": "2.0", "approval_data": "AA==", "signatures": {}}', "must be a list"),
        ('{"version": "2.0", "approval_data": "AA==", "signatures": [{"signature": "AA=="}]}', "username"),
        ('{"version": "2.0", "approval_data": "AA==", "signatures": [{"username": "bob"}]}', '"signature" is missing'),
    ],
)
def test_invalid_token_file_is_refused(jvm, text, wrong):
    with refused(IO_ERROR, wrong):
        java(f"{QUORUM}.Approval").ofTokenFile(text)


def test_other_providers_have_no_handler(jvm):
    provider = java("java.security.Security").getProvider("SunJCE")
    with refused("java.lang.IllegalArgumentException", "SunJCE", "CloudHsmProvider"):
        java(f"{QUORUM}.QuorumApprovals").setHandler(provider, None)
