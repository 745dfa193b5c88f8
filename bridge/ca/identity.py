"""Whom the certificate of a declared key names."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from cryptography import x509


class Identity(NamedTuple):
    """Whom a certificate names. Without a subject, that is the key's label. The names come after localhost's."""

    subject: x509.Name | None = None
    names: Sequence[x509.GeneralName] = ()
