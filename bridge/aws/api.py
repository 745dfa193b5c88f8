"""One request to AWS's interfaces: who asks, for what, whether that is allowed, and the answer."""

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

from bridge.aws.additions import Additions
from bridge.aws.authorization import authorize
from bridge.aws.errors import AwsError
from bridge.aws.identities import FIRST_REGION, Identities
from bridge.aws.records import Place
from bridge.aws.request_signatures import HttpRequest, Signer, signed_for, verify_signature
from bridge.aws.server_files import SERVICES
from bridge.aws.service_interface import EVENT, HEADERS, Call, Caller, Client, Outcome, Service
from bridge.aws.service_models import is_region, logged, service_model, validate
from bridge.aws.wire_formats import S3, Cbor, Form, Json, Query, QueryForJson, Response, fields_of
from bridge.engine import HsmError

_log = logging.getLogger(__name__)

_NOBODY = Caller("", "", "")
"""Who calls before it is known."""

_FORM = "application/x-www-form-urlencoded"
_RPC = re.compile(r"/service/([A-Za-z0-9_]+)/operation/([A-Za-z0-9]+)")


@dataclass
class Api:
    """The services on one address, by botocore's names.

    ``clock`` returns the seconds since 1970 by which resources change. ``meet_fault`` refuses a service's operation if
    somebody ordered that.
    """

    services: Mapping[str, Service]
    identities: Identities
    clock: Callable[[], float]
    trail: Callable[[Call, Outcome], None]
    meet_fault: Callable[[str, str], None] = lambda *_: None
    additions: Additions = field(default_factory=Additions)

    def answer(self, request: HttpRequest, client: Client | None = None) -> Response:
        """Answer a request; nothing that it brings raises an exception."""
        identifier = str(uuid.uuid4())
        form, model = _form_of(request), None
        try:
            form, model, asked = self._asked(request, form)
            if model is None and (absent := absent_service(request)):
                raise absent
            operation = model.operation_model(asked) if model and asked in model.operation_names else None
            signer = None
            if operation is None or operation.auth_type != "none":
                secret = partial(self.identities.secret, temporary=True)
                signer = verify_signature(request, secret, datetime.now(UTC))
            if model is None or operation is None:
                raise _unknown(asked[:64], model)
            name = model.service_name
            if signer:
                _require_scope(signer, model.signing_name)
            given = form.read(operation, _fields_in(request) if isinstance(form, Query) else request.body)
            place = Place("", signer.region if signer else FIRST_REGION)
            call = Call(operation.name, given, _NOBODY, place, self.clock(), identifier, client or Client())
            if signer:
                caller = self.identities.caller(signer.access_key, signer.token, self.additions)
            else:
                validate(operation, given)
                caller = self.services[name].vouched(call)
            call = call._replace(caller=caller, place=place._replace(account=caller.account))
            result = dict(self.carry_out(name, call))
            headers = result.pop(HEADERS, {})
            answer = form.write(operation, result, identifier)
            return answer._replace(headers={**answer.headers, **headers})
        except AwsError as error:
            return form.refuse(error, identifier, model)
        except HsmError as error:
            # What services raise is theirs. Whoever asks need not be a user, and learns nothing of this machine.
            _log.error("the users cannot be read", extra={"reason": error.message})
            refused = AwsError("InternalFailure", "The users cannot be read: the log of hsmbridge aws says why.", 500)
            return form.refuse(refused, identifier, model)
        except Exception as error:
            _log.exception("a request failed")
            message = f"The request failed ({type(error).__name__}); this is a defect of hsmbridge."
            return form.refuse(AwsError("InternalFailure", message, 500), identifier, model)

    def run_due_tasks(self) -> None:
        """Do what time brings to the resources of each service."""
        for known in self.services.values():
            known.run_due_tasks(self.clock())

    def _asked(self, request: HttpRequest, form: Form) -> tuple[Form, ServiceModel | None, str]:
        """Return in which form a request asks which service for which operation; that need not be there."""
        models = map(service_model, self.services)
        if found := _RPC.fullmatch(urlsplit(request.url).path):
            form, prefix, operation = Cbor(), found[1], found[2]
        elif request.method == "POST" and not is_form(request) and (target := request.headers.get("x-amz-target", "")):
            prefix, _, operation = target.rpartition(".")
        else:
            fields = fields_of(_fields_in(request))
            with_forms = (each for each in models if "xmlNamespace" in each.metadata)
            model = next((each for each in with_forms if each.api_version == fields.get("Version")), None)
            if model:
                form = Query(ec2=True) if model.protocol == "ec2" else _query_form(request)
            return form, model, fields.get("Action", "")
        return form, next((each for each in models if each.metadata.get("targetPrefix") == prefix), None), operation

    def carry_out(self, name: str, call: Call) -> Mapping[str, Any]:
        """Call the method of a service, if the caller may; record the call, and raise its refusal as AwsError."""
        known, model = self.services[name], service_model(name).operation_model(call.operation)
        result: Mapping[str, Any] | None = None
        refused: AwsError | None = None
        call = call._replace(additions=self.additions, principal_exists=self.identities.exists)
        try:
            validate(model, call.params)
            method = getattr(known, xform_name(call.operation), None)
            if method is None:
                raise AwsError("UnknownOperationException", f"hsmbridge has no {call.operation}.", 501)
            known.check_quotas(call)
            known.run_due_tasks(call.now)
            authorize(known, call)
            self.meet_fault(name, call.operation)
            result = method(call) or {}
        except HsmError as error:
            refused = known.translate_error(error)
            raise refused from None
        except AwsError as error:
            refused = error
            raise
        finally:
            given, answered = logged(model.input_shape, call.params), logged(model.output_shape, result)
            self.trail(call, Outcome(known.source, given, answered, (result or {}).get(EVENT, {}), refused))
        return {member: value for member, value in result.items() if member != EVENT}

    def permit(self, name: str, call: Call) -> None:
        """Refuse an action that is no operation of the service's model, unless the caller may do it; record it."""
        known, refused = self.services[name], None
        try:
            authorize(known, call)
            if f":{call.operation}'".lower() in str(call.caller.policies).lower():  # by its name, and not by a `*`
                self.additions.use("connect-action")
        except AwsError as error:
            refused = error
            raise
        finally:
            given = {member[:1].lower() + member[1:]: value for member, value in call.params.items()}
            self.trail(call, Outcome(known.source, given, None, {}, refused))


def _unknown(operation: str, model: ServiceModel | None) -> AwsError:
    message = f"Could not find operation {operation} for {f'version {model.api_version}' if model else 'any service'}"
    if model and model.protocol == "ec2":
        message = f"The action {operation} is not valid for this web service."
    return AwsError("UnknownOperationException", message, 400 if model else 404)


def _require_scope(signer: Signer, service_name: str) -> None:
    """Refuse a signature for another service, or for a region that AWS does not have."""
    if signer.service != service_name:
        message = f"Credential should be scoped to correct service: '{service_name}'."
        raise AwsError("InvalidSignatureException", message)
    if not is_region(signer.region):
        message = f"Credential should be scoped to a valid region, not '{signer.region}'."
        raise AwsError("InvalidSignatureException", message)


def absent_service(request: HttpRequest) -> AwsError | None:
    """Return the refusal of a call for a service that is not here; one ``AWS_ENDPOINT_URL`` sends such calls."""
    target, signed = request.headers.get("x-amz-target", "").rpartition(".")[0], signed_for(request)
    # Without a signature, a target or an action, it is an anonymous call of a service such as S3.
    anonymous = request.method != "POST" and "amz-sdk-invocation-id" in request.headers
    if not (signed or target or anonymous) or _served_names() & {target, signed}:
        return None
    name = f"the service {(signed or target)[:64]}" if signed or target else "the service of this call"
    message = f"hsmbridge does not have {name}: send its calls elsewhere. It has {', '.join(SERVICES)}."
    return AwsError("UnknownOperationException", message, 501)


@cache
def _served_names() -> set[str]:
    """Return the names that the services have in signatures and targets."""
    models = [service_model(name) for name in SERVICES]
    return {name for model in models for name in (model.signing_name, model.metadata.get("targetPrefix")) if name}


def refusal(request: HttpRequest, error: AwsError) -> Response:
    """Return the answer to a request that is refused before anybody reads its body."""
    return _form_of(request).refuse(error, str(uuid.uuid4()), None)


def is_form(request: HttpRequest) -> bool:
    """Tell whether a request is a form, whose fields say which service it asks."""
    in_body = request.method == "POST" and request.headers.get("content-type", "").startswith(_FORM)
    return in_body or "&Action=" in f"&{request.query}"


def _fields_in(request: HttpRequest) -> bytes:
    """Return the fields of a form: those in the query, and those in the body."""
    return b"&".join(filter(None, (request.query.encode("latin-1"), request.body)))


def _query_form(request: HttpRequest) -> Query:
    return QueryForJson() if "application/json" in request.headers.get("accept", "") else Query()


def _form_of(request: HttpRequest) -> Form:
    """Return the form in which a client wants its answer, also if nothing else is right."""
    kind, signed = request.headers.get("content-type", ""), signed_for(request)
    anonymous = not signed and request.method in ("GET", "PUT") and absent_service(request)
    if (signed.startswith("s3") or anonymous) and not is_form(request):
        return S3()
    if "cbor" in kind or request.headers.get("smithy-protocol") == "rpc-v2-cbor":
        return Cbor()
    if is_form(request) or signed in ("route53", "cloudfront"):
        return _query_form(request)
    return Json("1.0" if kind.endswith("1.0") else "1.1")
