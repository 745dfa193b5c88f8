"""Service models and the error formats of each protocol."""

import json

import pytest

from bridge.aws.core.errors import AwsError
from bridge.aws.core.models import pattern, service_model
from bridge.aws.core.names import SERVICES
from bridge.aws.http.wire_formats import Cbor, Json, Query
from support.aws.account import error_of


def test_every_pattern_of_the_models_compiles():
    shapes = [service_model(name).shape_for(shape) for name in SERVICES for shape in service_model(name).shape_names]
    patterns = {shape.metadata["pattern"] for shape in shapes if "pattern" in shape.metadata}
    assert len([pattern(text) for text in patterns]) > 50
    key = pattern(service_model("cloudhsmv2").shape_for("TagKey").metadata["pattern"])
    assert key.fullmatch("Größe 3/4 @home")
    assert not key.fullmatch("a;b")


@pytest.mark.parametrize(
    ("name", "operation", "code", "status"),
    [
        ("sts", "get_caller_identity", "InvalidClientTokenId", 403),
        ("ec2", "describe_vpcs", "AuthFailure", 401),
        ("kms", "list_keys", "UnrecognizedClientException", 400),
    ],
)
def test_each_service_has_its_own_error_for_a_revoked_key(region, name, operation, code, status):
    client = region.client(name, user="gone")
    for key in next(user["access-keys"] for user in region.identities.users() if user["user"] == "gone"):
        region.identities.revoke_key(key)
    error = error_of(getattr(client, operation))
    assert error["Code"] == code
    assert error["Status"] == status


@pytest.mark.parametrize("code", ["InvalidParameterValue", "InvalidParameterValueException"])
def test_query_compatible_service_names_errors_for_both_protocols(code):
    error = AwsError(code, "why")
    model = service_model("cloudwatch")
    for form in (Json(), Cbor()):
        answer = form.refuse(error, "1", model)
        assert answer.headers["x-amzn-query-error"] == "InvalidParameterValue;Sender"
        assert b"InvalidParameterValueException" in answer.body
    assert b"<Code>InvalidParameterValue</Code>" in Query().refuse(error, "1", model).body
    other = Json().refuse(error, "1", service_model("logs"))
    assert json.loads(other.body)["__type"] == code
    assert "x-amzn-query-error" not in other.headers
