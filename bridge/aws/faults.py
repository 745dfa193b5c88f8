"""Refusals that somebody ordered, to see how a program goes on after them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from bridge.aws.errors import AwsError
from bridge.aws.records import Place, Records
from bridge.aws.server_files import SERVICES
from bridge.aws.service_models import description, service_model

_KIND, _NOWHERE = "fault", Place("", "")
_THROTTLED = "ThrottlingException"
"""Every operation can have it, so that the models do not say so."""


class Faults:
    """The orders, as records, since they come from another process than the server's."""

    def __init__(self, records: Records) -> None:
        self._records = records

    def order(self, name: str, operation: str, code: str, times: int = 1) -> None:
        """Make the next calls of an operation fail, in place of what was ordered before; 0 times for none.

        Service and operation are named as in AWS's command line; the operation also as in the API. The code is that of
        an error which AWS documents for the operation. Raises ``ValidationError`` if one of the three is unknown.
        """
        if name not in SERVICES:
            raise AwsError("ValidationError", f"There is no service {name!r}, but {', '.join(SERVICES)}.")
        model, wanted = service_model(name), operation.replace("-", "").lower()
        found = next((each for each in model.operation_names if each.lower() == wanted), None)
        if found is None:
            raise AwsError("ValidationError", f"The service {name} has no operation {operation!r}.")
        asked = model.operation_model(found)
        shapes = description(name)["shapes"]
        errors = {_THROTTLED: 400, **{shape.error_code: _status(shapes[shape.name]) for shape in asked.error_shapes}}
        if code not in errors:
            raise AwsError("ValidationError", f"{asked.name} has no error {code!r}, but {', '.join(sorted(errors))}.")
        content = {"code": code, "status": errors[code], "times": times}
        with self._records.transaction():
            self._records.delete(_KIND, _NOWHERE, f"{name} {asked.name}")
            if times:
                self._records.put(_KIND, _NOWHERE, f"{name} {asked.name}", content)

    def ordered(self) -> list[str]:
        """Say what is ordered, in a sentence for each operation."""
        orders = self._records.all(_KIND, _NOWHERE)
        calls = {name: "call" if order["times"] == 1 else f"{order['times']} calls" for name, order in orders.items()}
        return [f"The next {calls[name]} of {name} will fail with {orders[name]['code']}." for name in orders]

    def meet(self, name: str, operation: str) -> None:
        """Refuse a call of an operation if that is ordered."""
        key = f"{name} {operation}"
        if self._records.get(_KIND, _NOWHERE, key) is None:
            return
        with self._records.transaction():
            ordered = self._records.get(_KIND, _NOWHERE, key)
            if ordered is None:  # another call was the last to fail
                return
            ordered["times"] -= 1
            if ordered["times"]:
                self._records.put(_KIND, _NOWHERE, key, ordered)
            else:
                self._records.delete(_KIND, _NOWHERE, key)
        raise AwsError(ordered["code"], f"{operation} failed: `hsmbridge aws fault` ordered it.", ordered["status"])


def _status(error: Mapping[str, Any]) -> int:
    """Return the HTTP status of an error."""
    return int(error.get("error", {}).get("httpStatusCode", 500 if error.get("fault") else 400))
