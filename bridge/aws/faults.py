"""Fault injection for AWS's API: ``hsmbridge aws fault`` makes the next calls of an operation fail."""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial
from typing import Any

from bridge.aws.core.errors import AwsError
from bridge.aws.core.models import description, service_model
from bridge.aws.core.names import SERVICES
from bridge.aws.core.records import GLOBAL, Record, Records
from bridge.spellings import member_of

FAULT = "fault"  # the kind of record
_THROTTLED = "ThrottlingException"  # every operation can return it, so the models do not list it
_invalid = partial(AwsError, "ValidationError")


class Faults:
    """Pending faults. They are stored as records because another process adds them."""

    def __init__(self, records: Records) -> None:
        self._records = records

    def order(self, name: str, operation: str, code: str, times: int = 1) -> None:
        """Make the next ``times`` calls of an operation fail with one of its documented errors; 0 cancels the fault.

        The operation is named as in the AWS CLI or in the API. Unknown names raise ``ValidationError``.
        """
        name = member_of(SERVICES, name) or name
        if name not in SERVICES:
            raise _invalid(f"There is no service {name!r}. Choose from {', '.join(SERVICES)}.")

        model = service_model(name)
        api_name = member_of(model.operation_names, operation)
        if api_name is None:
            raise _invalid(f"The service {name} has no operation {operation!r}.")
        shapes = description(name)["shapes"]
        documented = model.operation_model(api_name).error_shapes
        errors = {_THROTTLED: 400, **{shape.error_code: _http_status(shapes[shape.name]) for shape in documented}}
        if code not in errors:
            raise _invalid(f"{api_name} has no error {code!r}. Choose from {', '.join(sorted(errors))}.")
        self._store(f"{name} {api_name}", {"code": code, "status": errors[code], "times": times})

    def _store(self, key: str, fault: Record) -> None:
        if fault["times"]:
            self._records.put(FAULT, GLOBAL, key, fault)
        else:
            self._records.delete(FAULT, GLOBAL, key)

    def describe(self) -> list[str]:
        """Return one sentence for each pending fault."""
        faults = self._records.all(FAULT, GLOBAL)
        calls = {name: "call" if order["times"] == 1 else f"{order['times']} calls" for name, order in faults.items()}
        return [f"The next {calls[name]} of {name} will fail with {faults[name]['code']}." for name in faults]

    def inject(self, name: str, operation: str) -> None:
        """Raise the pending fault of an operation, if there is one."""
        key = f"{name} {operation}"
        if self._records.get(FAULT, GLOBAL, key) is None:
            return
        with self._records.transaction():
            fault = self._records.get(FAULT, GLOBAL, key)
            if fault is None:  # another call used up the fault
                return
            self._store(key, fault | {"times": fault["times"] - 1})
        raise AwsError(fault["code"], f"{operation} failed: `hsmbridge aws fault` ordered it.", fault["status"])


def _http_status(error: Mapping[str, Any]) -> int:
    return int(error.get("error", {}).get("httpStatusCode", 500 if error.get("fault") else 400))
