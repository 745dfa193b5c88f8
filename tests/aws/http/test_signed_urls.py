"""Presigned URLs, and signed requests that another server forwards."""

import json
import re
from base64 import urlsafe_b64decode
from typing import Any
from unittest.mock import patch

import boto3
import pytest
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from httpx2 import Client, Response

from support.aws.served import REGION, Served

ADMIN = "arn:aws:iam::111122223333:user/admin"
JSON = {"Accept": "application/json"}


def send(url: str, method: str = "GET", **more: Any) -> Response:
    with Client(trust_env=False) as client:
        return client.request(method, url, **more)


def error_in(answer: Response) -> tuple[int, str, str]:
    found = re.search("<Code>(.*)</Code><Message>(.*)</Message>", answer.text)
    assert found, answer.text
    return answer.status_code, found[1], found[2]


def sign(served: Served, request: AWSRequest, service: str = "sts") -> Any:
    """Return a request with a signature in its header."""
    with served.environment():
        SigV4Auth(boto3.Session().get_credentials(), service, REGION).add_auth(request)
    return request.prepare()


@pytest.fixture(scope="module")
def url(served: Served) -> str:
    return str(served.client("sts").generate_presigned_url("get_caller_identity", HttpMethod="GET"))


@pytest.mark.programs
def test_kubernetes_token_proves_its_maker_and_cluster(served):
    with patch.dict(served.variables, AWS_ENDPOINT_URL_EKS=served.url):
        ran = served.command_line("eks", "get-token", "--cluster-name", "blue")
    token = json.loads(ran.stdout)["status"]["token"]
    url = urlsafe_b64decode(token.removeprefix("k8s-aws-v1.") + "==").decode()
    assert url.startswith(f"{served.url}/?")
    answer = send(url, headers={"x-k8s-aws-id": "blue", **JSON}).json()["GetCallerIdentityResponse"]
    assert answer["GetCallerIdentityResult"]["Arn"] == ADMIN
    assert answer["ResponseMetadata"]["RequestId"]
    for other in ({"x-k8s-aws-id": "green"}, {}):
        refused = send(url, headers=other | JSON)
        assert refused.status_code == 403
        assert refused.json()["Error"]["Code"] == "SignatureDoesNotMatch"


@pytest.mark.parametrize("method", ["GET", "POST"])
@pytest.mark.parametrize(
    ("service", "operation", "params", "text"),
    [
        ("sts", "get_caller_identity", {}, ADMIN),
        ("iam", "get_user", {"UserName": "admin"}, ADMIN),
        ("ec2", "describe_regions", {"RegionNames": ["eu-west-1"]}, "<regionName>eu-west-1<"),
    ],
)
def test_presigned_url_works_only_with_its_method(served, method, service, operation, params, text):
    url = served.client(service).generate_presigned_url(operation, params, HttpMethod=method)
    assert text in send(url, method).text

    other_method = "GET" if method == "POST" else "POST"
    status = 401 if service == "ec2" else 403
    refused = send(url, other_method)
    assert refused.status_code == status
    assert "does not match the signature you provided" in refused.text


@pytest.mark.parametrize(
    ("old", "new", "status", "code"),
    [
        ("GetCallerIdentity", "GetSessionToken", 403, "SignatureDoesNotMatch"),
        ("Action=GetCallerIdentity&", "", 403, "SignatureDoesNotMatch"),
        ("Expires=3600", "Expires=7200", 403, "SignatureDoesNotMatch"),
        ("Signature=.*", f"Signature={'0' * 64}", 403, "SignatureDoesNotMatch"),
        ("Credential=AKIA", "Credential=AKIB", 403, "InvalidClientTokenId"),
        ("%2F20", "%2F19", 403, "SignatureDoesNotMatch"),
        ("&X-Amz-Signature=.*", "", 400, "IncompleteSignature"),
        ("SignedHeaders=host", "SignedHeaders=accept", 400, "IncompleteSignature"),
        ("&X-Amz-.*", "", 403, "MissingAuthenticationToken"),
    ],
)
def test_changed_url_is_refused(url, old, new, status, code):
    assert error_in(send(re.sub(old, new, url)))[:2] == (status, code)


@pytest.mark.parametrize(
    ("more", "status", "code"),
    [
        ("&#&DurationSeconds=900", 403, "SignatureDoesNotMatch"),
        ("&#&Action=GetSessionToken", 400, "MalformedQueryString"),
    ],
)
def test_fields_after_a_number_sign_are_not_left_unsigned(url, more, status, code):
    target = f"/?{url.partition('?')[2]}{more}"  # HTTP clients would drop that part
    assert error_in(send(url, extensions={"target": target.encode()}))[:2] == (status, code)


@pytest.mark.parametrize("body", ["", "Action=GetCallerIdentity"])
def test_field_with_two_values_is_refused(served, body):
    """Otherwise their order, which is not signed, would decide."""
    query = f"Version=2011-06-15&Action=GetSessionToken{'' if body else '&Action=GetCallerIdentity'}"
    request = sign(served, AWSRequest("POST", f"{served.url}/?{query}", data=body))
    answer = send(request.url, "POST", headers=dict(request.headers), content=body)
    assert error_in(answer)[:2] == (400, "MalformedQueryString")


@pytest.mark.parametrize(("query", "kind"), [("", "x-www-form-urlencoded"), ("?Action=ListKeys", "x-amz-json-1.1")])
def test_kms_accepts_no_form(served, query, kind):
    headers = {"X-Amz-Target": "TrentService.ListKeys", "Content-Type": f"application/{kind}"}
    request = sign(served, AWSRequest("POST", f"{served.url}/{query}", headers, "{}"), "kms")
    assert error_in(send(request.url, "POST", headers=dict(request.headers), content="{}"))[1] == "InvalidAction"


@pytest.mark.parametrize(
    ("headers", "status"),
    [
        ({}, 200),  # PowerShell
        ({"Accept-Language": "en", "Sec-Fetch-Site": "none"}, 200),  # the address bar
        ({"Accept-Language": "en", "Sec-Fetch-Site": "cross-site"}, 403),
        ({"Accept-Language": "en"}, 403),  # an image in any page, if the server's address is not loopback
    ],
)
def test_web_page_cannot_call_with_a_url(url, headers, status):
    """Any page can sign with the test credentials."""
    assert send(url, headers={"User-Agent": "Mozilla/5.0", **headers}).status_code == status


def test_url_may_be_reordered_and_reencoded(url):
    address, _, query = url.replace("%2F", "/").partition("?")
    assert ADMIN in send(f"{address}?{'&'.join(reversed(query.split('&')))}").text


def test_session_token_in_a_url_is_not_logged(served):
    presigned = served.client("sts").generate_presigned_url("get_session_token", HttpMethod="GET")
    params = send(presigned, headers=JSON).json()["GetSessionTokenResponse"]["GetSessionTokenResult"]["Credentials"]
    assert isinstance(params["Expiration"], int | float)
    session = boto3.Session(params["AccessKeyId"], params["SecretAccessKey"], params["SessionToken"], REGION)
    url = session.client("sts", endpoint_url=served.url).generate_presigned_url("get_caller_identity")
    assert ADMIN in send(url, "POST").text
    assert error_in(send(url.replace(params["SessionToken"], "other"), "POST"))[0] == 403
    logs = "".join(path.read_text() for path in (served.home / "aws").iterdir() if path.suffix in (".log", ".jsonl"))
    assert params["AccessKeyId"] in logs
    assert params["SessionToken"] not in logs
    assert url.rpartition("Signature=")[2] not in logs


@pytest.mark.parametrize(
    ("service", "fields", "text"),
    [
        ("monitoring", {"Action": "ListMetrics", "Version": "2010-08-01", "Namespace": "a b+c"}, "<ListMetricsResult"),
        ("sts", {"Action": "Nothing", "Version": "2011-06-15"}, "Could not find operation Nothing for version 2011-06"),
        ("ec2", {"Action": "Nothing", "Version": "2016-11-15"}, "The action Nothing is not valid for this web service"),
        ("kms", {"Action": "ListKeys", "Version": "2014-11-01"}, "<Code>InvalidAction<"),
    ],
)
def test_get_with_the_signature_in_a_header_is_answered(served, service, fields, text):
    request = sign(served, AWSRequest("GET", f"{served.url}/", params=fields), service)
    assert text in send(request.url, headers=dict(request.headers)).text


@pytest.mark.parametrize(
    ("host", "text"),
    [("sts.amazonaws.com", ADMIN), (f"sts.{REGION}.amazonaws.com", ADMIN), ("sts.s3.amazonaws.com", "by its address")],
)
def test_request_signed_for_aws_can_be_forwarded(served, host, text):
    """Vault's login does so."""
    headers = {"Host": host, "Content-Type": "application/x-www-form-urlencoded", "X-Vault-AWS-IAM-Server-ID": "a"}
    request = sign(served, AWSRequest("POST", served.url, headers, "Action=GetCallerIdentity&Version=2011-06-15"))
    assert text in send(served.url, "POST", headers=dict(request.headers), content=request.body).text


@pytest.mark.parametrize("query", ["", "?from=mail"])
def test_browser_is_redirected_to_the_console(served, query):
    assert send(f"{served.url}/{query}").headers["location"] == "/console/"
