"""The wire formats of AWS's API: JSON, CBOR, and the query protocol with XML responses.

botocore parses responses and serializes requests, and a server does the opposite with the same shapes. So we parse a
request as if it were a response, and serialize a response as if it were a request.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from functools import cache, partial
from typing import Any, NamedTuple
from urllib.parse import parse_qsl
from xml.sax.saxutils import escape

from botocore.model import OperationModel, ServiceModel, Shape
from botocore.parsers import ResponseParserError, create_parser
from botocore.serialize import create_serializer
from botocore.utils import parse_timestamp

from bridge.aws.core.errors import AwsError
from bridge.aws.core.models import mirror_operation

_parser = cache(create_parser)
_serializer = cache(partial(create_serializer, include_validation=False))
_MAX_FIELDS = 1000
_CBOR_NULL = b"\xf6"
_CBOR_EMPTY_MAP = b"\xa0"

_PARSE_ERRORS = (ResponseParserError, ValueError, TypeError, AttributeError, ArithmeticError, RuntimeError, MemoryError)
"""botocore's parsers raise these for a body that is nested too deeply, has an impossible time, and so on."""

_TEXTS = {"type": "structure", "members": {name: {"shape": "Text"} for name in ("__type", "message", "Message")}}
_ERROR_MODEL = ServiceModel(
    {
        "metadata": {"targetPrefix": "", "jsonVersion": ""},
        "operations": {"Refuse": {"http": {}, "input": {"shape": "Texts"}}},
        "shapes": {"Texts": _TEXTS, "Text": {"type": "string"}},
    }
).operation_model("Refuse")


class QueryCodes(NamedTuple):
    """An error's code in the query protocol, and in EC2's variant of it."""

    standard: str
    ec2: str


_QUERY_CODES = {
    "AccessDeniedException": QueryCodes("AccessDenied", "UnauthorizedOperation"),
    # STS's own error, unlike the next one.
    "ExpiredWebToken": QueryCodes("ExpiredTokenException", "ExpiredTokenException"),
    "ExpiredTokenException": QueryCodes("ExpiredToken", "RequestExpired"),
    "IncompleteSignatureException": QueryCodes("IncompleteSignature", "IncompleteSignature"),
    "InvalidSignatureException": QueryCodes("SignatureDoesNotMatch", "AuthFailure"),
    "MissingAuthenticationTokenException": QueryCodes("MissingAuthenticationToken", "MissingAuthenticationToken"),
    "ThrottlingException": QueryCodes("Throttling", "RequestLimitExceeded"),
    "UnknownOperationException": QueryCodes("InvalidAction", "InvalidAction"),
    "UnrecognizedClientException": QueryCodes("InvalidClientTokenId", "AuthFailure"),
    "ValidationException": QueryCodes("ValidationError", "ValidationError"),
}
"""The common errors, by their codes in the JSON services.

From "Common errors" in each API reference; SignatureDoesNotMatch, ExpiredToken and Throttling as clients know them.
"""

_STATUS: Mapping[str, int] = {
    "AccessDenied": 403,
    "ExpiredToken": 403,
    "InvalidClientTokenId": 403,
    "MissingAuthenticationToken": 403,
    "SignatureDoesNotMatch": 403,
    "UnauthorizedOperation": 403,
    "AuthFailure": 401,
    "InvalidAction": 400,
    "RequestLimitExceeded": 503,
}
"""Query protocol codes whose HTTP status differs from that of the JSON services."""

_MESSAGES: Mapping[str, str] = {
    "AuthFailure": "AWS was not able to validate the provided access credentials: {}",
    "MissingAuthenticationToken": "Request is missing Authentication Token",
    "RequestExpired": "Request has expired.",
}
"""Query protocol codes with their own message. ``{}`` stands for the original message."""


class Response(NamedTuple):
    """An HTTP response."""

    status: int
    headers: Mapping[str, str]
    body: bytes


class WireFormat:
    """A format that botocore parses and serializes: its protocol name there, and the response headers."""

    protocol: str
    headers: Mapping[str, str]

    def check_body(self, body: bytes) -> bytes:
        """Return the body in a form that botocore can parse, or raise as its parsers do."""
        return body

    def read(self, operation: OperationModel, body: bytes) -> dict[str, Any]:
        """Return the input of a request.

        Raises:
            AwsError: ``SerializationException`` if the body cannot be parsed.
        """
        try:
            response = {"status_code": 200, "headers": {}, "body": self.check_body(body)}
            params: dict[str, Any] = _parser(self.protocol).parse(response, operation.input_shape)
        except _PARSE_ERRORS:
            raise AwsError("SerializationException", "The body of the request cannot be read.") from None

        del params["ResponseMetadata"]
        return params

    def write(self, operation: OperationModel, result: Mapping[str, Any], request_id: str) -> Response:
        """Return the response with a result."""
        return self._response(200, _serialize_result(self.protocol, operation, result), request_id)

    def refuse(self, error: AwsError, request_id: str, model: ServiceModel | None) -> Response:
        """Return the response with an error. ``model`` is None if the service is unknown."""
        name, code = _error_names(error.code, model)
        texts = {"__type": name}
        if error.message:
            texts |= {"message": error.message, "Message": error.message}
        body = _serialize(self.protocol, _ERROR_MODEL, texts)
        response = self._response(_STATUS.get(code, error.status), body, request_id)

        headers = {**response.headers, "x-amzn-ErrorType": name}
        if code:
            headers["x-amzn-query-error"] = f"{code};{_fault_side(error)}"
        return response._replace(headers=headers)

    def _response(self, status: int, body: bytes, request_id: str) -> Response:
        return Response(status, {**self.headers, "x-amzn-RequestId": request_id}, body)


class Json(WireFormat):
    """JSON, which most services use."""

    protocol = "json"

    def __init__(self, version: str = "1.1") -> None:
        self.headers = {"Content-Type": f"application/x-amz-json-{version}"}

    def check_body(self, body: bytes) -> bytes:
        """Return the body unchanged.

        Raises:
            TypeError: if it is not an object.
            ValueError: if it is not JSON, or has an unpaired surrogate.
        """
        text = (body or b"{}").decode()
        content = json.loads(text)
        if not isinstance(content, dict):
            raise TypeError

        if "\\ud" in text.lower():
            json.dumps(content, ensure_ascii=False).encode()  # fails for an unpaired surrogate
        return body


class Cbor(WireFormat):
    """Smithy's RPC v2 with CBOR, which newer clients prefer."""

    protocol = "smithy-rpc-v2-cbor"
    headers: Mapping[str, str] = {"Content-Type": "application/cbor", "smithy-protocol": "rpc-v2-cbor"}

    def check_body(self, body: bytes) -> bytes:
        """Replace an empty body with an empty map."""
        if body in (b"", _CBOR_NULL):
            return _CBOR_EMPTY_MAP
        return body


class Query(WireFormat):
    """The query protocol: form fields in, XML out. ``ec2`` selects EC2's variant."""

    headers: Mapping[str, str] = {"Content-Type": "text/xml"}

    def __init__(self, *, ec2: bool = False) -> None:
        self._ec2 = ec2

    def read(self, operation: OperationModel, body: bytes) -> dict[str, Any]:
        """Parse the form fields.

        Raises:
            AwsError: ``MalformedQueryString`` if the form or a value cannot be parsed.
        """
        fields = parse_fields(body)
        shape = operation.input_shape
        if shape is None:
            return {}

        try:
            return self._parse_value(shape, fields, "") or {}
        except _PARSE_ERRORS as error:
            raise _malformed(error) from None

    def write(self, operation: OperationModel, result: Mapping[str, Any], request_id: str) -> Response:
        """Return the result as XML."""
        name = f"{operation.name}Response"
        namespace = operation.service_model.metadata["xmlNamespace"]

        content = _serialize_result("rest-xml", operation, result).decode()
        if self._ec2:
            # EC2 has no Result element around the members.
            members = content.partition(">")[2].rpartition("</")[0]
            content = f"{members}<requestId>{request_id}</requestId>"
        else:
            content += f"<ResponseMetadata><RequestId>{request_id}</RequestId></ResponseMetadata>"

        return self._xml(200, f'<{name} xmlns="{namespace}">{content}</{name}>', request_id)

    def refuse(self, error: AwsError, request_id: str, model: ServiceModel | None) -> Response:
        """Return the error with the query protocol's code."""
        _, code = _error_names(error.code, model)
        if not code:
            codes = query_codes(error.code)
            code = codes.ec2 if self._ec2 else codes.standard

        message = _MESSAGES.get(code, "{}").format(error.message)
        details = {"Type": _fault_side(error), "Code": code, "Message": message}
        return self._error_response(_STATUS.get(code, error.status), details, request_id)

    def _error_response(self, status: int, error: Mapping[str, str], request_id: str) -> Response:
        details = f"<Code>{escape(error['Code'])}</Code><Message>{escape(error['Message'])}</Message>"
        if self._ec2:
            root = f"<Response><Errors><Error>{details}</Error></Errors><RequestID>{request_id}</RequestID></Response>"
        else:
            fault = f"<Error><Type>{error['Type']}</Type>{details}</Error>"
            root = f"<ErrorResponse>{fault}<RequestId>{request_id}</RequestId></ErrorResponse>"
        return self._xml(status, root, request_id)

    def _xml(self, status: int, root: str, request_id: str) -> Response:
        body = f"<?xml version='1.0' encoding='utf-8'?>\n{root}"
        return self._response(status, body.encode(errors="xmlcharrefreplace"), request_id)

    def _parse_value(self, shape: Shape, fields: Mapping[str, str], prefix: str) -> Any:
        """Parse the fields that begin with ``prefix``; None if there are none."""
        if shape.type_name == "structure":
            return self._parse_structure(shape, fields, prefix) or None

        if shape.type_name == "list":
            return self._parse_list(shape, fields, prefix) or None

        text = fields.get(prefix)
        if text is None:
            return None
        parse = _SCALARS.get(shape.type_name, str)
        return parse(text)

    def _parse_structure(self, shape: Shape, fields: Mapping[str, str], prefix: str) -> dict[str, object]:
        members = {}
        for name, member in shape.members.items():
            value = self._parse_value(member, fields, _join(prefix, self._field_name(member, name)))
            if value is not None:
                members[name] = value
        return members

    def _parse_list(self, shape: Shape, fields: Mapping[str, str], prefix: str) -> list[object]:
        """Parse the items, which are numbered from 1, up to the first gap."""
        if not (self._ec2 or shape.serialization.get("flattened")):
            prefix = _join(prefix, shape.member.serialization.get("name", "member"))

        items: list[object] = []
        while True:
            item = f"{prefix}.{len(items) + 1}"
            if not any(name == item or name.startswith(f"{item}.") for name in fields):
                return items
            items.append(self._parse_value(shape.member, fields, item))

    def _field_name(self, member: Shape, name: str) -> str:
        params = member.serialization
        if self._ec2:
            field = params.get("queryName") or params.get("name", name)
            return str(field[:1].upper() + field[1:])
        return str(params.get("name", name))


class QueryForJson(Query):
    """The query protocol with JSON responses, for clients that check a presigned STS URL."""

    headers: Mapping[str, str] = {"Content-Type": "application/json"}

    def write(self, operation: OperationModel, result: Mapping[str, Any], request_id: str) -> Response:
        """Return the result as JSON."""
        serialized = json.loads(_serialize_result("json", operation, result) or "null")
        content = {f"{operation.name}Result": serialized, "ResponseMetadata": {"RequestId": request_id}}
        return self._response(200, json.dumps({f"{operation.name}Response": content}).encode(), request_id)

    def _error_response(self, status: int, error: Mapping[str, str], request_id: str) -> Response:
        return self._response(status, json.dumps({"Error": error, "RequestId": request_id}).encode(), request_id)


class S3(Query):
    """Errors in the format that S3 clients read."""

    def refuse(self, error: AwsError, request_id: str, model: ServiceModel | None) -> Response:
        """Report that hsmbridge has no S3."""
        details = f"<Code>NotImplemented</Code><Message>{escape(error.message)}</Message>"
        return self._xml(error.status, f"<Error>{details}<RequestId>{request_id}</RequestId></Error>", request_id)


_SCALARS: Mapping[str, Callable[[str], object]] = {
    "integer": int,
    "long": int,
    "float": float,
    "double": float,
    "boolean": lambda text: text.lower() == "true",
    "timestamp": parse_timestamp,
}


def _join(prefix: str, name: str) -> str:
    if prefix:
        return f"{prefix}.{name}"
    return name


def query_codes(code: str) -> QueryCodes:
    """Translate an error's code for the query protocol. Only the common errors have other codes there."""
    return _QUERY_CODES.get(code, QueryCodes(code, code))


def parse_fields(body: bytes) -> dict[str, str]:
    """Parse form fields.

    Raises:
        AwsError: ``MalformedQueryString`` if they are invalid or too many, or one has two values.
    """
    try:
        pairs = parse_qsl(body.decode(), keep_blank_values=True, max_num_fields=_MAX_FIELDS)
    except ValueError as error:
        raise _malformed(error) from None

    fields = dict(pairs)
    if len(fields) < len(set(pairs)):  # the signature does not cover the order of fields
        raise _malformed("a field has two values")
    return fields


def _malformed(reason: object) -> AwsError:
    return AwsError("MalformedQueryString", f"The form cannot be read: {reason}.")


def _error_names(code: str, model: ServiceModel | None) -> tuple[str, str]:
    """Return an error's shape name, and its query protocol code if the service used that protocol before."""
    if model is None or "awsQueryCompatible" not in model.metadata:
        return code, ""

    for shape in model.error_shapes:
        if code in (shape.name, shape.error_code):
            return shape.name, shape.error_code
    return code, query_codes(code).standard


def _fault_side(error: AwsError) -> str:
    if error.status >= 500:
        return "Receiver"
    return "Sender"


def _serialize_result(protocol: str, operation: OperationModel, result: Mapping[str, Any]) -> bytes:
    if operation.output_shape is None:
        return b""
    return _serialize(protocol, mirror_operation(operation), result)


def _serialize(protocol: str, model: OperationModel, content: Mapping[str, Any]) -> bytes:
    return bytes(_serializer(protocol).serialize_to_request(content, model)["body"])
