"""Typed access to the fields of a JSON request or response."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from bridge.aws.xks.errors import VALIDATION, XksError
from bridge.text import base64_bytes, json_value


class Fields:
    """A JSON object. Unknown fields are allowed, because KMS may add some in the future.

    Raises:
        XksError: ``ValidationException`` from every method, if a field is malformed, or is required and missing.
    """

    def __init__(self, content: Any, where: str = "The request") -> None:
        if not isinstance(content, dict):
            raise XksError(VALIDATION, f"{where} is not a JSON object.")
        self._content: Mapping[str, Any] = content

    @classmethod
    def parse(cls, body: bytes) -> Fields:
        """Parse a body."""
        try:
            return cls(json_value(body))
        except ValueError as error:
            raise XksError(VALIDATION, f"The request cannot be read: {error}.") from None

    def nested(self, name: str) -> Fields:
        """Return a field that is an object."""
        return Fields(self._content.get(name), name)

    def text(self, name: str) -> str:
        """Return a required, non-empty string."""
        value = self.optional_text(name)
        if not value:
            raise XksError(VALIDATION, f"{name} is missing.")
        return value

    def optional_text(self, name: str) -> str:
        """Return a string, empty if the field is absent."""
        value = self._content.get(name)
        if value is not None and not isinstance(value, str):
            raise XksError(VALIDATION, f"{name} is not a string.")
        return value or ""

    def texts(self, name: str) -> Sequence[str]:
        """Return a list of strings."""
        value = self._content.get(name)
        if not isinstance(value, list) or not all(isinstance(each, str) for each in value):
            raise XksError(VALIDATION, f"{name} is not a list of strings.")
        return value

    def data(self, name: str) -> bytes:
        """Return the bytes of a required Base64 field."""
        if self._content.get(name) is None:
            raise XksError(VALIDATION, f"{name} is missing.")
        return self.optional_data(name)

    def optional_data(self, name: str) -> bytes:
        """Return the bytes of a Base64 field, empty if the field is absent."""
        try:
            return base64_bytes(self.optional_text(name))
        except ValueError as error:
            raise XksError(VALIDATION, f"{name} cannot be read: {error}.") from None

    def require_value(self, name: str, only: str) -> None:
        """Reject a field that does not have the only supported value."""
        if self.text(name) != only:
            raise XksError(VALIDATION, f"{name} is not {only}.")
