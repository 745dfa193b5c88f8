"""Decide which pairs get a new certificate, and with which options."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from bridge.ca.certificate_options import DEFAULT_OPTIONS
from bridge.engine.keys.attribute_rules import PRIVATE
from bridge.properties.key_lines import certificate_line, key_line
from bridge.properties.lines import Line
from bridge.properties.settings import Properties
from bridge.spellings import nearest
from bridge.twin.differences import Differences
from bridge.twin.issuing import require_issuers
from bridge.twin.keys import PlannedKey

_ALL = "*"


def with_default_certificate(planned: PlannedKey) -> PlannedKey:
    """Return a key that gets the default certificate, if it is a private one and has no other."""
    if _lacks_certificate(planned):
        return replace(planned, certificate=DEFAULT_OPTIONS)
    return planned


def _lacks_certificate(planned: PlannedKey) -> bool:
    """Return whether a private key has no certificate, or only the default one. Without a label, it needs none."""
    has_own = planned.chain or planned.certificate not in (None, DEFAULT_OPTIONS)
    return planned.key.object_class is PRIVATE and bool(planned.key.label) and not has_own


def with_requested_certificates(
    keys: Sequence[PlannedKey], properties: Properties, differences: Differences
) -> list[PlannedKey]:
    """Return the keys with what the lines ``certificate.LABEL`` ask for.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` with a line whose pair does not exist, or whose certificate cannot be issued.
    """
    requests = properties.certificates
    _require_pairs(keys, properties)

    by_pair = {}
    for each in keys:
        if each.key.object_class is PRIVATE and each.key.label in requests:
            by_pair[each.pair] = requests[each.key.label]
        elif _ALL in requests and _lacks_certificate(each):
            by_pair[each.pair] = requests[_ALL]

    certified = []
    lines: dict[str, Line] = {}
    for each in keys:
        label = each.key.label
        request = by_pair.get(each.pair)
        if request and request.key_id is not None:
            each = each.with_id(request.key_id)

        # A twin may have a copy of a private key without a label, which no keystore could show.
        may_have_one = each.key.object_class is PRIVATE and bool(label)
        if may_have_one and label in properties.keys:
            lines[label] = properties.keys[label].line
        if may_have_one and request:
            own = each.certificate or DEFAULT_OPTIONS
            each = replace(each, certificate=own.updated(request.certificate))
            # An error belongs to the line that names the issuer.
            if request.certificate.issuer or not own.issuer:
                lines[label] = request.line
        certified.append(each)

    require_issuers(certified, lines, differences)
    return certified


def _require_pairs(keys: Sequence[PlannedKey], properties: Properties) -> None:
    labels = {each.key.label for each in keys if each.key.object_class is PRIVATE} - {""}
    for label, request in properties.certificates.items():
        if label == _ALL and request.key_id is not None:
            raise request.line.error("Each pair needs an ID of its own, so name its label in place of `*`.")
        if label != _ALL and label not in labels:
            cause = f"No private key has the label {label!r}."
            if any(each.key.label == label for each in keys):
                raise request.line.error(f"{cause} Only a whole pair gets a certificate: remove this line.")
            if not labels:
                raise request.line.error(f"{cause} Declare or import one.", key_line(label, "rsa 2048"))

            meant = nearest(label, sorted(labels))
            raise request.line.error(
                f"{cause} The nearest is {meant!r}.", request.options.after(certificate_line(meant))
            )
