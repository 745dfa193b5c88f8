"""Requests that are refused before a service sees them."""

import asyncio
import json
from typing import Any

import pytest
from botocore.parsers import create_parser
from starlette.applications import Starlette
from starlette.responses import Response
from starlette.testclient import TestClient

from bridge.aws.core.errors import AwsError
from bridge.aws.core.models import service_model
from bridge.aws.http.wire_formats import Cbor, Json, Query, parse_fields
from bridge.aws.request_filter import BURST, RATE, RequestFilter, is_private
from support.call_counts import at_most_calls


def test_requests_above_the_rate_limit_are_throttled():
    now = [0.0]
    guard = RequestFilter(Response(), clock=lambda: now[0])
    scope = {"type": "http", "method": "POST", "query_string": b"", "headers": [(b"host", b"localhost")]}

    async def call(times: int) -> list[int]:
        sent = asyncio.Queue[Any]()
        for _ in range(times):
            await guard(scope, None, sent.put)
        messages = [sent.get_nowait() for _ in range(sent.qsize())]
        return [message["status"] for message in messages if "status" in message]

    assert asyncio.run(call(BURST + 2)) == [200] * BURST + [400] * 2
    now[0] += 0.1
    assert asyncio.run(call(RATE)) == [200] * (RATE // 10) + [400] * (RATE - RATE // 10)


@pytest.mark.parametrize(
    ("name", "private"),
    [
        *((name, True) for name in ("127.0.0.1", "172.17.0.2", "::1", "localhost", "hsm", "host.docker.internal")),
        *((name, False) for name in ("rebound.example", "internal.example", "", "1.2.3.4.example")),
    ],
)
def test_private_host_names_are_recognized(name, private):
    assert is_private(name) is private


def test_cross_site_link_gets_an_intermediate_page():
    async def call(_scope: object, _receive: object, _send: object) -> None:
        pytest.fail("the request reached the console")

    browser = TestClient(RequestFilter(call), "http://localhost")
    followed = {"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "navigate"}
    for path, further in (("/", "/console/"), ("/console/login?code=x&y", "/console/login?code=x&amp;y")):
        answer = browser.get(path, headers=followed)
        assert answer.status_code == 200
        assert f'href="http://localhost{further}"' in answer.text
    for other in (browser.post("/", headers=followed), browser.get("/", headers={"Sec-Fetch-Site": "cross-site"})):
        assert other.status_code == 403
        assert "other origins" in other.json()["message"]


@pytest.mark.parametrize(
    ("protocol", "headers", "code"),
    [
        ("json", {"content-type": "application/x-amz-json-1.1"}, "ThrottlingException"),
        ("smithy-rpc-v2-cbor", {"smithy-protocol": "rpc-v2-cbor"}, "ThrottlingException"),
        ("query", {"content-type": "application/x-www-form-urlencoded"}, "Throttling"),
        ("ec2", {"content-type": "application/x-www-form-urlencoded"}, "Throttling"),
    ],
)
def test_throttling_error_is_readable_in_every_protocol(protocol, headers, code, monkeypatch):
    """Otherwise the client would not retry."""
    monkeypatch.setattr("bridge.aws.request_filter.BURST", 0)
    answer = TestClient(RequestFilter(Starlette()), "http://localhost").post("/", headers=headers)
    content = {"status_code": answer.status_code, "headers": answer.headers, "body": answer.content, "context": {}}
    assert create_parser(protocol).parse(content, None)["Error"]["Code"] == code


@pytest.mark.parametrize(
    ("form", "body"),
    [
        (Json(), b"[" * 1_000_000),
        (Json(), b'{"Filters":' * 90_000),
        (Json(), json.dumps({"Filters": {"states": 1}}).encode()),
        (Cbor(), b"\x81" * 1_000_000),
        (Cbor(), b"\xbf" * 1_000_000),
        (Cbor(), b"\x9b\xff\xff\xff\xff\xff\xff\xff\xff"),
        (Cbor(), b"\x5b\x7f\xff\xff\xff\xff\xff\xff\xff"),
        (Json(), b'{"NextToken":"\\uD800"}'),
    ],
    ids=range(8),
)
def test_deeply_nested_or_broken_body_is_refused_quickly(form, body):
    with at_most_calls(100_000), pytest.raises(AwsError) as refusal:
        form.read(service_model("cloudhsmv2").operation_model("DescribeClusters"), body)
    assert refusal.value.code == "SerializationException"


@pytest.mark.parametrize("form", [Json(), Query()], ids=["JSON", "a form"])
def test_impossible_time_is_refused(form):
    body = b'{"StartTime":1e300}' if isinstance(form, Json) else b"StartTime=1e300"
    with pytest.raises(AwsError, match="cannot be read"):
        form.read(service_model("cloudwatch").operation_model("GetMetricData"), body)


def test_form_with_too_many_fields_is_refused():
    with pytest.raises(AwsError, match="cannot be read"):
        parse_fields(b"a&" * 1001)
