"""Fault injection for AWS's API: ``hsmbridge aws fault`` makes the next calls of an operation fail."""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial
from typing import Any, TypedDict

from bridge.aws.core.errors import AwsError
from bridge.aws.core.models import description, service_model
from bridge.aws.core.names import SERVICES
from bridge.aws.core.records import GLOBAL, RecordKind, Records
from bridge.spellings import member_of

_THROTTLED = "ThrottlingException"  # every operation can return it, so the models do not list it
_invalid = partial(AwsError, "ValidationError")


class Fault(TypedDict):
    """A pending fault, stored under a name such as ``kms Encrypt``."""

    code: str  # AWS's error code
    status: int  # of the HTTP response
    times: int  # the number of calls that will still fail


FAULT = RecordKind[Fault]("fault")


class Faults:
    """Pending faults. They are stored as records because another process adds them."""

    def __init__(self, records: Records) -> None:
        self._records = records

    def order(self, name: str, operation: str, code: str, times: int = 1) -> None:
        """Make the next ``times`` calls of an operation fail with one of its documented errors; 0 cancels the fault.

        Args:
            name: the service's.
            operation: as the AWS CLI or the API names it.

        Raises:
            AwsError: ``ValidationError`` if the service, the operation or the error is unknown.
        """
        name = member_of(SERVICES, name) or name
        if name not in SERVICES:
            raise _invalid(f"There is no service {name!r}. Choose from {', '.join(SERVICES)}.")

        model = service_model(name)
        api_name = member_of(model.operation_names, operation)
        if api_name is None:
            raise _invalid(f"The service {name} has no operation {operation!r}.")

        shapes = description(name)["shapes"]
        errors = {_THROTTLED: 400}
        for shape in model.operation_model(api_name).error_shapes:
            errors[shape.error_code] = _http_status(shapes[shape.name])
        if code not in errors:
            raise _invalid(f"{api_name} has no error {code!r}. Choose from {', '.join(sorted(errors))}.")

        self._store(f"{name} {api_name}", {"code": code, "status": errors[code], "times": times})

    def _store(self, key: str, fault: Fault) -> None:
        if fault["times"]:
            self._records.put(FAULT, GLOBAL, key, fault)
        else:
            self._records.delete(FAULT, GLOBAL, key)

    def describe(self) -> list[str]:
        """Return one sentence for each pending fault."""
        sentences = []
        for name, fault in self._records.all(FAULT, GLOBAL).items():
            if fault["times"] == 1:
                sentences.append(f"The next call of {name} will fail with {fault['code']}.")
            else:
                sentences.append(f"The next {fault['times']} calls of {name} will fail with {fault['code']}.")
        return sentences

    def inject(self, name: str, operation: str) -> None:
        """Fail a call if a fault is pending for its service and operation.

        Raises:
            AwsError: with the fault's code.
        """
        key = f"{name} {operation}"
        if self._records.get(FAULT, GLOBAL, key) is None:
            return

        with self._records.transaction():
            fault = self._records.get(FAULT, GLOBAL, key)
            if fault is None:  # another call used up the fault
                return
            fault["times"] -= 1
            self._store(key, fault)

        raise AwsError(fault["code"], f"{operation} failed: `hsmbridge aws fault` ordered it.", fault["status"])


def _http_status(error: Mapping[str, Any]) -> int:
    default = 500 if error.get("fault") else 400
    return int(error.get("error", {}).get("httpStatusCode", default))
