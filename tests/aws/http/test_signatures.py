"""Verification of Signature Version 4."""

from datetime import UTC, datetime

import pytest
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from botocore.exceptions import ClientError

from bridge.aws.http.signatures import HttpRequest, verify_signature
from support.aws.customer import Customer


@pytest.fixture
def signed(customer: Customer, monkeypatch: pytest.MonkeyPatch) -> HttpRequest:
    """A request that boto3 signed and the API accepted."""
    requests = list[HttpRequest]()
    answer = customer.api.answer
    with monkeypatch.context() as patch:
        patch.setattr(customer.api, "answer", lambda request, _: requests.append(request) or answer(request))
        customer.client("sts").get_caller_identity()
    return requests[0]


def code_of(customer: Customer, request: HttpRequest) -> str:
    """Return the error code of a request, or an empty string."""
    answer = customer.api.answer(request)
    assert (answer.status == 200) is (b"<Error>" not in answer.body)
    return answer.body.decode().partition("<Code>")[2].partition("</Code>")[0]


def test_long_unknown_keys_are_not_cached(customer, signed):
    header_value = signed.headers["authorization"]
    known = set(customer.users._cache)
    for key in ("A" * 60_000, "B" * 60_000):
        header = {"authorization": header_value.replace("Credential=AKIA", f"Credential={key}")}
        assert customer.api.answer(signed._replace(headers=signed.headers | header)).status == 403
    assert set(customer.users._cache) == known


def test_disk_error_reveals_no_path(customer, signed, tmp_path):
    customer.users._cache.clear()
    customer.users.close()
    answer = customer.api.answer(signed)
    assert answer.status == 500
    assert str(tmp_path) not in answer.body.decode()


def test_changed_request_or_unsigned_amz_header_is_refused(customer, signed):
    header = signed.headers["authorization"]
    forged = header[:-1] + ("0" if header[-1] != "0" else "1")
    headers = {"host": "other.invalid"}, {"authorization": forged}, {"x-amz-target": "BaldrApiService.DeleteCluster"}
    changes = {"body": signed.body + b"&a=b"}, {"url": f"{signed.url}?a=b"}, {"method": "PUT"}
    for change in (*changes, *({"headers": signed.headers | each} for each in headers)):
        assert code_of(customer, signed._replace(**change)) == "SignatureDoesNotMatch", change


@pytest.mark.parametrize(
    ("header_value", "code"),
    [
        ("", "MissingAuthenticationToken"),
        ("Bearer x", "IncompleteSignature"),
        ("AWS4-HMAC-SHA256 Credential=AKIA/20260101/us-east-1/sts/aws4_request", "IncompleteSignature"),
    ],
)
def test_incomplete_signature_is_refused(customer, signed, header_value, code):
    assert code_of(customer, signed._replace(headers={**signed.headers, "authorization": header_value})) == code


def test_signature_for_another_service_is_refused(customer):
    client = customer.client("sts")
    client._request_signer._signing_name = "s3"
    with pytest.raises(ClientError, match="scoped to correct service: 'sts'"):
        client.get_caller_identity()


def test_unknown_region_is_refused(customer):
    """Otherwise a mistyped one would seem to be empty."""
    with pytest.raises(ClientError, match="scoped to a valid region, not 'us-est-1'"):
        customer.client("sts", "us-est-1").get_caller_identity()


@pytest.mark.parametrize("target", ["", "/", "/a%20b/~c:d", "//a/./b/../c/", "/?b=2&a=&a-b=1&c&b=1", "/?d=%2F%20"])
@pytest.mark.parametrize("body", [b"", "größe".encode()])
def test_everything_that_botocore_signs_is_accepted(target, body):
    header_value = {"Host": "aws.invalid:80", "X-Amz-Meta": "a   b\tc", "X-Amz-Empty": "", "Z": "größe"}
    request = AWSRequest("POST", f"http://aws.invalid:80{target}", header_value, body)
    SigV4Auth(Credentials("KEY", "secret", "token"), "kms", "eu-west-1").add_auth(request)
    received = HttpRequest("POST", request.url, {name.lower(): value for name, value in request.headers.items()}, body)
    assert verify_signature(received, {"KEY": "secret"}.get, datetime.now(UTC)) == ("KEY", "eu-west-1", "kms", "token")


@pytest.mark.parametrize("time", ["", "T", "T120000", "T250000Z", "T12:00:00Z", "T120000+01"])
def test_time_in_another_format_is_refused(customer, signed, time):
    moment = {"x-amz-date": signed.headers["x-amz-date"][:8] + time}
    assert code_of(customer, signed._replace(headers={**signed.headers, **moment})) == "IncompleteSignature"
