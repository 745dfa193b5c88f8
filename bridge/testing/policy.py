"""What fails a test: the level of its findings, and those that it declares."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, NamedTuple

from bridge.engine.errors import HsmError, ReturnCode
from bridge.production.declarations import Declarations, checked_reasons
from bridge.production.judge import FailOn
from bridge.properties.reading import read_properties
from bridge.properties.settings import Properties
from bridge.quoting import one_of
from bridge.testing.fixture_options import POLICY, Shape


class Policy(NamedTuple):
    """The level, and the accepted and expected findings."""

    fail_on: FailOn
    declarations: Declarations

    @classmethod
    def of(cls, properties: Properties) -> Policy:
        """Return that of a file hsmbridge.properties, or the defaults if there is none."""
        return cls(properties.fail_on, properties.declarations)

    def overridden(self, fail_on: object = None, accept: object = None, expect: object = None) -> Policy:
        """Return this with another level, and with further declarations. None changes nothing.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` for an unknown level or name, a blank reason, or if they are no mapping.
        """
        accepted = {**self.declarations.accepted, **_reasons("accept", accept)}
        expected = {**self.declarations.expected, **_reasons("expect", expect)}
        return Policy(_level(fail_on or self.fail_on), self.declarations._replace(accepted=accepted, expected=expected))

    def as_answer(self) -> dict[str, str]:
        """Return it for a test in another language."""
        return {
            "fail_on": self.fail_on,
            **{f"accept.{name}": reason for name, reason in self.declarations.accepted.items()},
            **{f"expect.{name}": reason for name, reason in self.declarations.expected.items()},
        }


def split_options(options: Mapping[str, Any]) -> tuple[Shape, Policy]:
    """Return the shape and the policy that the options of ``hsmbridge temporary`` describe.

    Raises:
        HsmError: as :meth:`Policy.overridden`, and for a mistake in hsmbridge.properties.
    """
    shape: Any = {name: value for name, value in options.items() if name not in POLICY}
    of_file = Policy.of(read_properties(shape.get("properties")))
    return shape, of_file.overridden(*map(options.get, POLICY))


def _level(value: object) -> FailOn:
    try:
        return FailOn(str(value).strip().lower().replace("_", "-"))
    except ValueError:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"fail_on is {one_of(FailOn)}, not {value!r}.") from None


def _reasons(verb: str, reasons: object) -> dict[str, str]:
    if reasons is None:
        return {}
    if not isinstance(reasons, Mapping):
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f'{verb} takes a dictionary: {verb}={{"NAME": "REASON"}}.')
    return checked_reasons(reasons)
