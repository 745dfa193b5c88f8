"""Handle one request to AWS's API: authenticate, validate, authorize, call the service, and log the call."""

from __future__ import annotations

import logging
import re
import uuid
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import cache, partial
from typing import Any, NamedTuple
from urllib.parse import urlsplit

from botocore import xform_name
from botocore.model import OperationModel, ServiceModel

from bridge.aws.core.errors import AwsError
from bridge.aws.core.findings import Findings
from bridge.aws.core.models import for_log, is_region, lower_first, service_model, validate
from bridge.aws.core.names import SERVICES
from bridge.aws.core.records import Place
from bridge.aws.core.service import EVENT, HEADERS, Call, Caller, Client, Outcome, Service
from bridge.aws.http.signatures import HttpRequest, Signer, signed_service, verify_signature
from bridge.aws.http.wire_formats import S3, Cbor, Json, Query, QueryForJson, Response, WireFormat, parse_fields
from bridge.aws.iam.authorization import authorize
from bridge.aws.iam.identities import FIRST_REGION, Identities
from bridge.aws.iam.policies import names_operation
from bridge.engine import HsmError
from bridge.engine.findings.observations import SET_UP, Observation
from bridge.upgrades import explain_failure

_log = logging.getLogger(__name__)

_UNKNOWN_CALLER = Caller("", "", "")
_FORM = "application/x-www-form-urlencoded"
_RPC = re.compile(r"/service/([A-Za-z0-9_]+)/operation/([A-Za-z0-9]+)")


class _Route(NamedTuple):
    """What a request asks for."""

    wire: WireFormat
    model: ServiceModel | None  # None if the service is unknown
    action: str  # the name of an operation, which need not exist


@dataclass
class Api:
    """The services at one address, by botocore's names. ``clock`` is the clock of the resources."""

    services: Mapping[str, Service]
    identities: Identities
    clock: Callable[[], float]
    trail: Callable[[Call, Outcome], None]
    inject_fault: Callable[[str, str], None] = lambda *_: None
    findings: Findings = field(default_factory=Findings)

    def answer(self, request: HttpRequest, client: Client | None = None) -> Response:
        """Return the response to a request. Never raises, whatever the request contains."""
        request_id = str(uuid.uuid4())
        route = _Route(_wire_format(request), None, "")
        try:
            route = self._route(request, route.wire)
            return self._respond(request, route, request_id, client or Client())
        except AwsError as error:
            return route.wire.refuse(error, request_id, route.model)
        except HsmError as error:
            # Errors of services are translated earlier. This caller may be a stranger, so reveal no details.
            _log.error("the users cannot be read", extra={"reason": error.message})
            failure = AwsError("InternalFailure", "The users cannot be read: see the log of hsmbridge aws.", 500)
            return route.wire.refuse(failure, request_id, route.model)
        except Exception as error:
            _log.exception("a request failed")
            failure = AwsError("InternalFailure", explain_failure("The request failed", error), 500)
            return route.wire.refuse(failure, request_id, route.model)

    def _respond(self, request: HttpRequest, route: _Route, request_id: str, client: Client) -> Response:
        operation, signer = self._verify(request, route)

        body = request.body
        if isinstance(route.wire, Query):
            body = _form_data(request)
        params = route.wire.read(operation, body)

        name = operation.service_model.service_name
        region = signer.region if signer else FIRST_REGION
        call = Call(operation.name, params, _UNKNOWN_CALLER, Place("", region), self.clock(), request_id, client)
        if signer:
            caller = self.identities.caller(signer.access_key, signer.token, self.findings)
        else:
            validate(operation, params)
            caller = self.services[name].authenticate(call)
        call = call._replace(caller=caller, place=Place(caller.account, region))

        result = dict(self.execute(name, call))
        headers = result.pop(HEADERS, {})
        response = route.wire.write(operation, result, request_id)
        return response._replace(headers={**response.headers, **headers})

    def _verify(self, request: HttpRequest, route: _Route) -> tuple[OperationModel, Signer | None]:
        """Return a request's operation, and its signer unless the operation takes no signature.

        Raises:
            AwsError: if the service or the operation is unknown, or the signature or its scope is wrong.
        """
        model = route.model
        if model is None and (absent := absent_service_error(request)):
            raise absent

        operation = None
        if model and route.action in model.operation_names:
            operation = model.operation_model(route.action)
            if operation.auth_type == "none":
                return operation, None

        secret_of = partial(self.identities.secret, temporary=True)
        signer = verify_signature(request, secret_of, datetime.now(UTC))
        if model is None or operation is None:
            raise _unknown_operation(route.action[:64], model)
        _require_scope(signer, model.signing_name)
        return operation, signer

    def unobserved(self) -> Api:
        """Return this API for calls that do not reach the report, and use up no injected fault and no quota."""
        return Api(self.services, self.identities, self.clock, self.trail)

    def run_due_tasks(self) -> None:
        """Make the changes that are due in every service."""
        for service in self.services.values():
            service.run_due_tasks(self.clock())

    def _route(self, request: HttpRequest, wire: WireFormat) -> _Route:
        """Find a request's service in its path, its target header or its form. ``wire`` is the default format."""
        if match := _RPC.fullmatch(urlsplit(request.url).path):
            prefix, action = match.groups()
            return _Route(Cbor(), self._model_with_prefix(prefix), action)

        target = request.headers.get("x-amz-target")
        if target and request.method == "POST" and not is_form(request):
            prefix, _, action = target.rpartition(".")
            return _Route(wire, self._model_with_prefix(prefix), action)

        fields = parse_fields(_form_data(request))
        model = self._query_model(fields.get("Version"))
        if model and model.protocol == "ec2":
            wire = Query(ec2=True)
        elif model:
            wire = _query_format(request)
        return _Route(wire, model, fields.get("Action", ""))

    def _model_with_prefix(self, prefix: str) -> ServiceModel | None:
        for model in map(service_model, self.services):
            if model.metadata.get("targetPrefix") == prefix:
                return model
        return None

    def _query_model(self, version: str | None) -> ServiceModel | None:
        for model in map(service_model, self.services):
            if "xmlNamespace" in model.metadata and model.api_version == version:
                return model
        return None

    def execute(self, name: str, call: Call) -> Mapping[str, Any]:
        """Authorize a call of the service ``name``, run its method, and log the call even if it fails.

        Raises:
            AwsError: if the call is invalid, throttled or denied, if it fails, or if it cannot be logged. The errors of
                HSMs are translated to the service's.
        """
        service = self.services[name]
        model = service_model(name).operation_model(call.operation)
        call = call._replace(findings=self.findings, principal_exists=self.identities.exists)

        result: Mapping[str, Any] | None = None
        failure: AwsError | None = None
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
            if name == "cloudhsmv2" and not call.operation.startswith(("Describe", "Get", "List")):
                self.findings.observations.add(Observation(SET_UP, call.operation))
        except HsmError as error:
            failure = service.translate_error(error)
            raise failure from None
        except AwsError as error:
            failure = error
            raise
        finally:
            request = for_log(model.input_shape, call.params)
            response = for_log(model.output_shape, result)
            extra_fields = (result or {}).get(EVENT, {})
            self.trail(call, Outcome(service.source, request, response, extra_fields, failure))

        return {member: value for member, value in result.items() if member != EVENT}

    def authorize_action(self, name: str, call: Call) -> None:
        """Authorize and log an action that is not an operation of the service's model.

        Raises:
            AwsError: if policies deny the action, or it cannot be logged.
        """
        service = self.services[name]
        failure = None
        try:
            authorize(service, call)
            if any(names_operation(policy, call.operation) for policy in call.caller.policies):
                self.findings.use("connect-action")
        except AwsError as error:
            failure = error
            raise
        finally:
            params = {lower_first(member): value for member, value in call.params.items()}
            self.trail(call, Outcome(service.source, params, None, {}, failure))


def _unknown_operation(operation: str, model: ServiceModel | None) -> AwsError:
    if model is None:
        return AwsError("UnknownOperationException", f"Could not find operation {operation} for any service", 404)
    if model.protocol == "ec2":
        return AwsError("UnknownOperationException", f"The action {operation} is not valid for this web service.")
    return AwsError(
        "UnknownOperationException", f"Could not find operation {operation} for version {model.api_version}"
    )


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

    name = signed or target or "of this call"
    message = (
        f"hsmbridge does not have the service {name[:64]}: send its calls elsewhere. It has {', '.join(SERVICES)}."
    )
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
    if kind.endswith("1.0"):
        return Json("1.0")
    return Json("1.1")
