"""Handle one request to AWS's API: authenticate, validate, authorize, call the service, and log the call."""

from __future__ import annotations

import logging
import re
import uuid
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import cache, partial
from typing import Any
from urllib.parse import urlsplit

from botocore import xform_name
from botocore.model import ServiceModel

from bridge.aws.core.additions import Additions
from bridge.aws.core.errors import AwsError
from bridge.aws.core.models import for_log, is_region, lower_first, service_model, validate
from bridge.aws.core.names import SERVICES
from bridge.aws.core.records import Place
from bridge.aws.core.service import EVENT, HEADERS, Call, Caller, Client, Outcome, Service
from bridge.aws.http.signatures import HttpRequest, Signer, signed_service, verify_signature
from bridge.aws.http.wire_formats import S3, Cbor, Json, Query, QueryForJson, Response, WireFormat, parse_fields
from bridge.aws.iam.authorization import authorize
from bridge.aws.iam.identities import FIRST_REGION, Identities
from bridge.engine import HsmError
from bridge.upgrades import explain_failure

_log = logging.getLogger(__name__)

_UNKNOWN_CALLER = Caller("", "", "")
_FORM = "application/x-www-form-urlencoded"
_RPC = re.compile(r"/service/([A-Za-z0-9_]+)/operation/([A-Za-z0-9]+)")


@dataclass
class Api:
    """The services at one address, by botocore's names. ``clock`` is the clock of the resources."""

    services: Mapping[str, Service]
    identities: Identities
    clock: Callable[[], float]
    trail: Callable[[Call, Outcome], None]
    inject_fault: Callable[[str, str], None] = lambda *_: None
    additions: Additions = field(default_factory=Additions)

    def answer(self, request: HttpRequest, client: Client | None = None) -> Response:
        """Return the response to a request. Never raises, whatever the request contains."""
        request_id = str(uuid.uuid4())
        wire = _wire_format(request)
        model = None
        try:
            wire, model, action = self._route(request, wire)
            if model is None and (absent := absent_service_error(request)):
                raise absent
            operation = model.operation_model(action) if model and action in model.operation_names else None
            signer = None
            if operation is None or operation.auth_type != "none":
                secret = partial(self.identities.secret, temporary=True)
                signer = verify_signature(request, secret, datetime.now(UTC))
            if model is None or operation is None:
                raise _unknown_operation(action[:64], model)
            name = model.service_name
            if signer:
                _require_scope(signer, model.signing_name)
            params = wire.read(operation, _form_data(request) if isinstance(wire, Query) else request.body)
            place = Place("", signer.region if signer else FIRST_REGION)
            call = Call(operation.name, params, _UNKNOWN_CALLER, place, self.clock(), request_id, client or Client())
            if signer:
                caller = self.identities.caller(signer.access_key, signer.token, self.additions)
            else:
                validate(operation, params)
                caller = self.services[name].authenticate(call)
            call = call._replace(caller=caller, place=place._replace(account=caller.account))
            result = dict(self.execute(name, call))
            headers = result.pop(HEADERS, {})
            answer = wire.write(operation, result, request_id)
            return answer._replace(headers={**answer.headers, **headers})
        except AwsError as error:
            return wire.refuse(error, request_id, model)
        except HsmError as error:
            # Errors of services are translated earlier. This caller may be a stranger, so reveal no details.
            _log.error("the users cannot be read", extra={"reason": error.message})
            failure = AwsError("InternalFailure", "The users cannot be read: see the log of hsmbridge aws.", 500)
            return wire.refuse(failure, request_id, model)
        except Exception as error:
            _log.exception("a request failed")
            message = explain_failure("The request failed", error)
            return wire.refuse(AwsError("InternalFailure", message, 500), request_id, model)

    def run_due_tasks(self) -> None:
        """Make the changes that are due in every service."""
        for service in self.services.values():
            service.run_due_tasks(self.clock())

    def _route(self, request: HttpRequest, wire: WireFormat) -> tuple[WireFormat, ServiceModel | None, str]:
        """Return a request's wire format, service and operation name. Service and operation need not exist."""
        models = map(service_model, self.services)
        if match := _RPC.fullmatch(urlsplit(request.url).path):
            wire = Cbor()
            prefix = match[1]
            operation = match[2]
        elif request.method == "POST" and not is_form(request) and (target := request.headers.get("x-amz-target", "")):
            prefix, _, operation = target.rpartition(".")
        else:
            fields = parse_fields(_form_data(request))
            query_models = (each for each in models if "xmlNamespace" in each.metadata)
            model = next((each for each in query_models if each.api_version == fields.get("Version")), None)
            if model:
                wire = Query(ec2=True) if model.protocol == "ec2" else _query_format(request)
            return wire, model, fields.get("Action", "")
        return wire, next((each for each in models if each.metadata.get("targetPrefix") == prefix), None), operation

    def execute(self, name: str, call: Call) -> Mapping[str, Any]:
        """Authorize a call, run the service's method and log the call. Errors are raised as AwsError."""
        service = self.services[name]
        model = service_model(name).operation_model(call.operation)
        result: Mapping[str, Any] | None = None
        failure: AwsError | None = None
        call = call._replace(additions=self.additions, principal_exists=self.identities.exists)
        try:
            validate(model, call.params)
            method = getattr(service, xform_name(call.operation), None)
            if method is None:
                raise AwsError("UnknownOperationException", f"hsmbridge has no {call.operation}.", 501)
            service.check_quotas(call)
            service.run_due_tasks(call.now)
            authorize(service, call)
            self.inject_fault(name, call.operation)
            result = method(call) or {}
        except HsmError as error:
            failure = service.translate_error(error)
            raise failure from None
        except AwsError as error:
            failure = error
            raise
        finally:
            request, response = for_log(model.input_shape, call.params), for_log(model.output_shape, result)
            self.trail(call, Outcome(service.source, request, response, (result or {}).get(EVENT, {}), failure))
        return {member: value for member, value in result.items() if member != EVENT}

    def authorize_action(self, name: str, call: Call) -> None:
        """Authorize and log an action that is not an operation of the service's model."""
        service = self.services[name]
        failure = None
        try:
            authorize(service, call)
            if f":{call.operation}'".lower() in str(call.caller.policies).lower():  # named explicitly, not by `*`
                self.additions.use("connect-action")
        except AwsError as error:
            failure = error
            raise
        finally:
            params = {lower_first(member): value for member, value in call.params.items()}
            self.trail(call, Outcome(service.source, params, None, {}, failure))


def _unknown_operation(operation: str, model: ServiceModel | None) -> AwsError:
    message = f"Could not find operation {operation} for {f'version {model.api_version}' if model else 'any service'}"
    if model and model.protocol == "ec2":
        message = f"The action {operation} is not valid for this web service."
    return AwsError("UnknownOperationException", message, 400 if model else 404)


def _require_scope(signer: Signer, service_name: str) -> None:
    if signer.service != service_name:
        message = f"Credential should be scoped to correct service: '{service_name}'."
        raise AwsError("InvalidSignatureException", message)
    if not is_region(signer.region):
        message = f"Credential should be scoped to a valid region, not '{signer.region}'."
        raise AwsError("InvalidSignatureException", message)


def absent_service_error(request: HttpRequest) -> AwsError | None:
    """Return the error for a service that hsmbridge lacks. A global ``AWS_ENDPOINT_URL`` sends such calls here."""
    target = request.headers.get("x-amz-target", "").rpartition(".")[0]
    signed = signed_service(request)
    # A request without signature, target or action is an anonymous call of a service such as S3.
    anonymous = request.method != "POST" and "amz-sdk-invocation-id" in request.headers
    if not (signed or target or anonymous) or _served_names() & {target, signed}:
        return None
    name = f"the service {(signed or target)[:64]}" if signed or target else "the service of this call"
    message = f"hsmbridge does not have {name}: send its calls elsewhere. It has {', '.join(SERVICES)}."
    return AwsError("UnknownOperationException", message, 501)


@cache
def _served_names() -> set[str]:
    models = [service_model(name) for name in SERVICES]
    return {name for model in models for name in (model.signing_name, model.metadata.get("targetPrefix")) if name}


def error_response(request: HttpRequest, error: AwsError) -> Response:
    """Return the response to a request that is refused before its body is read."""
    return _wire_format(request).refuse(error, str(uuid.uuid4()), None)


def is_form(request: HttpRequest) -> bool:
    """Return whether a request uses the query protocol, where form fields name the service."""
    in_body = request.method == "POST" and request.headers.get("content-type", "").startswith(_FORM)
    return in_body or "&Action=" in f"&{request.query}"


def _form_data(request: HttpRequest) -> bytes:
    return b"&".join(filter(None, (request.query.encode("latin-1"), request.body)))


def _query_format(request: HttpRequest) -> Query:
    if "application/json" in request.headers.get("accept", ""):
        return QueryForJson()
    return Query()


def _wire_format(request: HttpRequest) -> WireFormat:
    """Return the wire format that a client expects, even if its request is invalid."""
    kind = request.headers.get("content-type", "")
    signed = signed_service(request)
    anonymous = not signed and request.method in ("GET", "PUT") and absent_service_error(request)
    if (signed.startswith("s3") or anonymous) and not is_form(request):
        return S3()
    if "cbor" in kind or request.headers.get("smithy-protocol") == "rpc-v2-cbor":
        return Cbor()
    if is_form(request) or signed in ("route53", "cloudfront"):
        return _query_format(request)
    return Json("1.0" if kind.endswith("1.0") else "1.1")
