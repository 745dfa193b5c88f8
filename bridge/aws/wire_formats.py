"""The forms in which AWS's clients ask, and are answered: JSON, CBOR, and forms with XML.

botocore reads answers and writes requests by a service's model. A service does the opposite with the same shapes. So a
request is read here as if it were an answer, and an answer is written as if it were a request.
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

from bridge.aws.errors import AwsError
from bridge.aws.service_models import answering

_parser, _serializer = cache(create_parser), cache(partial(create_serializer, include_validation=False))
_MOST_FIELDS = 1000

_UNREADABLE = (ResponseParserError, ValueError, TypeError, AttributeError, ArithmeticError, RuntimeError, MemoryError)
"""What botocore's parsers raise for a body that is too deep, has a time that no clock shows, and so on."""

_TEXTS = {"type": "structure", "members": {name: {"shape": "Text"} for name in ("__type", "message", "Message")}}
_REFUSAL = ServiceModel(
    {
        "metadata": {"targetPrefix": "", "jsonVersion": ""},
        "operations": {"Refuse": {"http": {}, "input": {"shape": "Texts"}}},
        "shapes": {"Texts": _TEXTS, "Text": {"type": "string"}},
    }
).operation_model("Refuse")


FORM_CODES: Mapping[str, tuple[str, str]] = {
    "AccessDeniedException": ("AccessDenied", "UnauthorizedOperation"),
    "ExpiredWebToken": ("ExpiredTokenException", "ExpiredTokenException"),  # STS's own, unlike the next
    "ExpiredTokenException": ("ExpiredToken", "RequestExpired"),
    "IncompleteSignatureException": ("IncompleteSignature", "IncompleteSignature"),
    "InvalidSignatureException": ("SignatureDoesNotMatch", "AuthFailure"),
    "MissingAuthenticationTokenException": ("MissingAuthenticationToken", "MissingAuthenticationToken"),
    "ThrottlingException": ("Throttling", "RequestLimitExceeded"),
    "UnknownOperationException": ("InvalidAction", "InvalidAction"),
    "UnrecognizedClientException": ("InvalidClientTokenId", "AuthFailure"),
    "ValidationException": ("ValidationError", "ValidationError"),
}
"""Refusals that every service has, with their codes for clients that send forms, and for those of EC2.

"Common errors" of each API reference; SignatureDoesNotMatch, ExpiredToken and Throttling as clients know them.
"""

_STATUS: Mapping[str, int] = {
    **dict.fromkeys(("AccessDenied", "ExpiredToken", "InvalidClientTokenId", "MissingAuthenticationToken"), 403),
    **dict.fromkeys(("SignatureDoesNotMatch", "UnauthorizedOperation"), 403),
    "AuthFailure": 401,
    "InvalidAction": 400,
    "RequestLimitExceeded": 503,
}
"""The HTTP status of codes that the services with JSON answer with another one."""

_MESSAGES: Mapping[str, str] = {
    "AuthFailure": "AWS was not able to validate the provided access credentials: {}",
    "MissingAuthenticationToken": "Request is missing Authentication Token",
    "RequestExpired": "Request has expired.",
}
"""The messages of codes that the services with JSON answer with another one, which the braces stand for."""


class Response(NamedTuple):
    """An HTTP answer."""

    status: int
    headers: Mapping[str, str]
    body: bytes


class Form:
    """A form that botocore reads and writes by a service's model: its name there, and the headers of answers."""

    protocol: str
    headers: Mapping[str, str]

    def checked(self, body: bytes) -> bytes:
        """Return a body that can be read; raises what botocore's parsers raise."""
        return body

    def read(self, operation: OperationModel, body: bytes) -> dict[str, Any]:
        """Return the input of a request; raises ``SerializationException`` if it cannot be read."""
        try:
            answer = {"status_code": 200, "headers": {}, "body": self.checked(body)}
            given: dict[str, Any] = _parser(self.protocol).parse(answer, operation.input_shape)
        except _UNREADABLE:
            raise AwsError("SerializationException", "The body of the request cannot be read.") from None
        del given["ResponseMetadata"]
        return given

    def write(self, operation: OperationModel, result: Mapping[str, Any], request: str) -> Response:
        """Return the answer with a result; ``request`` is the identifier of the request."""
        return self._response(200, _written(self.protocol, operation, result), request)

    def refuse(self, error: AwsError, request: str, model: ServiceModel | None) -> Response:
        """Return the answer with a refusal of a service; None if nobody knows which was asked.

        A refusal without a text has no message.
        """
        name, code = _names(error.code, model)
        texts = {"message": error.message, "Message": error.message} if error.message else {}
        content = {"__type": name, **texts}
        answer = self._response(_STATUS.get(code, error.status), _serialized(self.protocol, _REFUSAL, content), request)
        older = {"x-amzn-query-error": f"{code};{_culprit(error)}"} if code else {}
        return answer._replace(headers={**answer.headers, "x-amzn-ErrorType": name, **older})

    def _response(self, status: int, body: bytes, request: str) -> Response:
        return Response(status, {**self.headers, "x-amzn-RequestId": request}, body)


class Json(Form):
    """JSON, as most services have it."""

    protocol = "json"

    def __init__(self, version: str = "1.1") -> None:
        self.headers = {"Content-Type": f"application/x-amz-json-{version}"}

    def checked(self, body: bytes) -> bytes:
        """Refuse what is no object, and half a surrogate pair, which is no text."""
        text = (body or b"{}").decode()
        content = json.loads(text)
        if not isinstance(content, dict):
            raise TypeError
        if "\\ud" in text.lower():
            json.dumps(content, ensure_ascii=False).encode()
        return body


class Cbor(Form):
    """Smithy's RPC v2 with CBOR, which newer clients prefer."""

    protocol = "smithy-rpc-v2-cbor"
    headers: Mapping[str, str] = {"Content-Type": "application/cbor", "smithy-protocol": "rpc-v2-cbor"}

    def checked(self, body: bytes) -> bytes:
        """Return an empty map for nothing."""
        return b"\xa0" if body in (b"", b"\xf6") else body


class Query(Form):
    """A form that is answered in XML; with ``ec2``, as EC2 has both."""

    headers: Mapping[str, str] = {"Content-Type": "text/xml"}

    def __init__(self, *, ec2: bool = False) -> None:
        self._ec2 = ec2

    def read(self, operation: OperationModel, body: bytes) -> dict[str, Any]:
        """See :meth:`Form.read`."""
        fields, shape = fields_of(body), operation.input_shape
        try:
            return {} if shape is None else self._value(shape, fields, "") or {}
        except _UNREADABLE as error:
            raise _malformed(error) from None

    def write(self, operation: OperationModel, result: Mapping[str, Any], request: str) -> Response:
        """See :meth:`Form.write`."""
        name, namespace = f"{operation.name}Response", operation.service_model.metadata["xmlNamespace"]
        content = _written("rest-xml", operation, result).decode()
        if self._ec2:
            # Its members are in the answer itself.
            content = f"{content.partition('>')[2].rpartition('</')[0]}<requestId>{request}</requestId>"
        else:
            content += f"<ResponseMetadata><RequestId>{request}</RequestId></ResponseMetadata>"
        return self._xml(200, f'<{name} xmlns="{namespace}">{content}</{name}>', request)

    def refuse(self, error: AwsError, request: str, model: ServiceModel | None) -> Response:
        """See :meth:`Form.refuse`."""
        code = _names(error.code, model)[1] or FORM_CODES.get(error.code, (error.code, error.code))[self._ec2]
        message = _MESSAGES.get(code, "{}").format(error.message)
        why = {"Type": _culprit(error), "Code": code, "Message": message}
        return self._refusal(_STATUS.get(code, error.status), why, request)

    def _refusal(self, status: int, error: Mapping[str, str], request: str) -> Response:
        why = f"<Code>{escape(error['Code'])}</Code><Message>{escape(error['Message'])}</Message>"
        if self._ec2:
            root = f"<Response><Errors><Error>{why}</Error></Errors><RequestID>{request}</RequestID></Response>"
        else:
            fault = f"<Error><Type>{error['Type']}</Type>{why}</Error>"
            root = f"<ErrorResponse>{fault}<RequestId>{request}</RequestId></ErrorResponse>"
        return self._xml(status, root, request)

    def _xml(self, status: int, root: str, request: str) -> Response:
        body = f"<?xml version='1.0' encoding='utf-8'?>\n{root}"
        return self._response(status, body.encode(errors="xmlcharrefreplace"), request)

    def _value(self, shape: Shape, fields: Mapping[str, str], prefix: str) -> Any:
        """Return the value of a shape, whose fields begin with the prefix; None if there are none."""
        if shape.type_name == "structure":
            found = {
                name: self._value(member, fields, _under(prefix, self._name(member, name)))
                for name, member in shape.members.items()
            }
            return {name: value for name, value in found.items() if value is not None} or None
        if shape.type_name == "list":
            flat = self._ec2 or shape.serialization.get("flattened")
            start = prefix if flat else _under(prefix, shape.member.serialization.get("name", "member"))
            items: list[Any] = []
            while any(name == (at := f"{start}.{len(items) + 1}") or name.startswith(f"{at}.") for name in fields):
                items.append(self._value(shape.member, fields, at))
            return items or None
        text = fields.get(prefix)
        return None if text is None else _SCALARS.get(shape.type_name, str)(text)

    def _name(self, member: Shape, name: str) -> str:
        """Return the name that a member has in a form."""
        given = member.serialization
        if self._ec2:
            own = given.get("queryName") or given.get("name", name)
            return str(own[:1].upper() + own[1:])
        return str(given.get("name", name))


class QueryForJson(Query):
    """A form whose client accepts JSON, as those do that check a presigned URL of STS."""

    headers: Mapping[str, str] = {"Content-Type": "application/json"}

    def write(self, operation: OperationModel, result: Mapping[str, Any], request: str) -> Response:
        """See :meth:`Form.write`."""
        written = json.loads(_written("json", operation, result) or "null")
        content = {f"{operation.name}Result": written, "ResponseMetadata": {"RequestId": request}}
        return self._response(200, json.dumps({f"{operation.name}Response": content}).encode(), request)

    def _refusal(self, status: int, error: Mapping[str, str], request: str) -> Response:
        return self._response(status, json.dumps({"Error": error, "RequestId": request}).encode(), request)


class S3(Query):
    """Refusals as the clients of S3 read them."""

    def refuse(self, error: AwsError, request: str, model: ServiceModel | None) -> Response:
        """See :meth:`Form.refuse`; this service is not here."""
        why = f"<Code>NotImplemented</Code><Message>{escape(error.message)}</Message>"
        return self._xml(error.status, f"<Error>{why}<RequestId>{request}</RequestId></Error>", request)


_SCALARS: Mapping[str, Callable[[str], object]] = {
    "integer": int,
    "long": int,
    "float": float,
    "double": float,
    "boolean": lambda text: text.lower() == "true",
    "timestamp": parse_timestamp,
}


def _under(prefix: str, name: str) -> str:
    return f"{prefix}.{name}" if prefix else name


def fields_of(body: bytes) -> dict[str, str]:
    """Return the fields of a form; raises ``MalformedQueryString`` if it cannot be read, or has too many."""
    try:
        pairs = parse_qsl(body.decode(), keep_blank_values=True, max_num_fields=_MOST_FIELDS)
    except ValueError as error:
        raise _malformed(error) from None
    if len(fields := dict(pairs)) < len(set(pairs)):  # no signature covers the order in a query
        raise _malformed("a field has two values")
    return fields


def _malformed(reason: object) -> AwsError:
    return AwsError("MalformedQueryString", f"The form cannot be read: {reason}.")


def _names(code: str, model: ServiceModel | None) -> tuple[str, str]:
    """Return the name of an error's shape, and its code for older clients if the service has had another protocol."""
    if model is not None and "awsQueryCompatible" in model.metadata:
        for shape in model.error_shapes:
            if code in (shape.name, shape.error_code):
                return shape.name, shape.error_code
        return code, FORM_CODES.get(code, (code,))[0]
    return code, ""


def _culprit(error: AwsError) -> str:
    return "Receiver" if error.status >= 500 else "Sender"


def _written(protocol: str, operation: OperationModel, result: Mapping[str, Any]) -> bytes:
    """Return a result; nothing for an operation that has none."""
    return b"" if operation.output_shape is None else _serialized(protocol, answering(operation), result)


def _serialized(protocol: str, model: OperationModel, content: Mapping[str, Any]) -> bytes:
    return bytes(_serializer(protocol).serialize_to_request(content, model)["body"])
