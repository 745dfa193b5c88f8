"""Signature Version 4: who gets an answer."""

from __future__ import annotations

from datetime import UTC, datetime
from pathlib import Path

import pytest
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from botocore.exceptions import ClientError

from aws.account import Account, Clock
from bridge.aws.records import Records
from bridge.aws.request_signatures import HttpRequest, verify_signature


@pytest.fixture
def account(tmp_path: Path) -> Account:
    return Account(tmp_path, {}, Records(tmp_path / "aws.db"), Clock())


@pytest.fixture
def signed(account: Account, monkeypatch: pytest.MonkeyPatch) -> HttpRequest:
    """A request that boto3 signed, and that was answered."""
    seen, answer = list[HttpRequest](), account.api.answer
    with monkeypatch.context() as patch:
        patch.setattr(account.api, "answer", lambda request, _: seen.append(request) or answer(request))
        account.client("sts").get_caller_identity()
    return seen[0]


def refusal(account: Account, request: HttpRequest) -> str:
    """Return the code with which a request is refused; empty if it is not."""
    answer = account.api.answer(request)
    assert (answer.status == 200) is (b"<Error>" not in answer.body)
    return answer.body.decode().partition("<Code>")[2].partition("</Code>")[0]


def test_strangers_leave_nothing_in_memory(account: Account, signed: HttpRequest) -> None:
    given, known = signed.headers["authorization"], set(account.users._cache)
    for key in ("A" * 60_000, "B" * 60_000):
        header = {"authorization": given.replace("Credential=AKIA", f"Credential={key}")}
        assert account.api.answer(signed._replace(headers=signed.headers | header)).status == 403
    assert set(account.users._cache) == known


def test_strangers_learn_nothing_of_a_disk_that_fails(account: Account, signed: HttpRequest, tmp_path: Path) -> None:
    account.users._cache.clear()
    account.users.close()
    answer = account.api.answer(signed)
    assert (answer.status, str(tmp_path) in answer.body.decode()) == (500, False)


def test_what_was_signed_cannot_be_changed(account: Account, signed: HttpRequest) -> None:
    wrong = "SignatureDoesNotMatch"
    assert refusal(account, signed._replace(body=signed.body + b"&a=b")) == wrong
    assert refusal(account, signed._replace(url=f"{signed.url}?a=b")) == wrong
    assert refusal(account, signed._replace(method="PUT")) == wrong
    assert refusal(account, signed._replace(headers={**signed.headers, "host": "other.invalid"})) == wrong
    given = signed.headers["authorization"]
    changed = given[:-1] + ("0" if given[-1] != "0" else "1")
    assert refusal(account, signed._replace(headers={**signed.headers, "authorization": changed})) == wrong


def test_a_header_that_changes_what_is_asked_must_be_signed(account: Account, signed: HttpRequest) -> None:
    target = {**signed.headers, "x-amz-target": "BaldrApiService.DeleteCluster"}
    assert refusal(account, signed._replace(headers=target)) == "SignatureDoesNotMatch"


@pytest.mark.parametrize(
    ("given", "code"),
    [
        ("", "MissingAuthenticationToken"),
        ("Bearer x", "IncompleteSignature"),
        ("AWS4-HMAC-SHA256 Credential=AKIA/20260101/us-east-1/sts/aws4_request", "IncompleteSignature"),
    ],
)
def test_a_signature_must_be_whole(account: Account, signed: HttpRequest, given: str, code: str) -> None:
    assert refusal(account, signed._replace(headers={**signed.headers, "authorization": given})) == code


def test_a_key_must_be_known(account: Account, signed: HttpRequest) -> None:
    for user in account.identities.users():
        for key in user["access-keys"]:
            account.identities.revoke_key(key)
    assert refusal(account, signed) == "InvalidClientTokenId"


def test_a_signature_for_one_service_is_none_for_another(account: Account) -> None:
    client = account.client("sts")
    client._request_signer._signing_name = "s3"
    with pytest.raises(ClientError, match="scoped to correct service: 'sts'"):
        client.get_caller_identity()


def test_a_region_must_be_one(account: Account) -> None:
    """Otherwise a mistyped one would seem to be empty."""
    with pytest.raises(ClientError, match="scoped to a valid region, not 'us-est-1'"):
        account.client("sts", "us-est-1").get_caller_identity()


@pytest.mark.parametrize("target", ["", "/", "/a%20b/~c:d", "//a/./b/../c/", "/?b=2&a=&a-b=1&c&b=1", "/?d=%2F%20"])
@pytest.mark.parametrize("body", [b"", "größe".encode()])
def test_whatever_botocore_signs_is_right(target: str, body: bytes) -> None:
    given = {"Host": "aws.invalid:80", "X-Amz-Meta": "a   b\tc", "X-Amz-Empty": "", "Z": "größe"}
    request = AWSRequest("POST", f"http://aws.invalid:80{target}", given, body)
    SigV4Auth(Credentials("KEY", "secret", "token"), "kms", "eu-west-1").add_auth(request)
    received = HttpRequest("POST", request.url, {name.lower(): value for name, value in request.headers.items()}, body)
    assert verify_signature(received, {"KEY": "secret"}.get, datetime.now(UTC)) == ("KEY", "eu-west-1", "kms", "token")


@pytest.mark.parametrize("time", ["", "T", "T120000", "T250000Z", "T12:00:00Z", "T120000+01"])
def test_a_time_in_another_form_is_refused(account: Account, signed: HttpRequest, time: str) -> None:
    moment = {"x-amz-date": signed.headers["x-amz-date"][:8] + time}
    assert refusal(account, signed._replace(headers={**signed.headers, **moment})) == "IncompleteSignature"
