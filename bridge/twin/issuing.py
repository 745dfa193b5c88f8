"""Issue the certificates of key pairs: with the test CA, with another pair, or with their own key."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from graphlib import CycleError, TopologicalSorter
from typing import TYPE_CHECKING, cast
from weakref import WeakKeyDictionary

from bridge.ca.certificate_options import CertificateOptions
from bridge.engine import KeyType
from bridge.engine.keys.attribute_rules import PRIVATE
from bridge.engine.keys.material import PrivateKey
from bridge.engine.mechanisms.mldsa import require_full_ml_dsa
from bridge.engine.model.objects import HsmObject
from bridge.importing.certificates import Certificate
from bridge.properties.key_lines import certificate_line
from bridge.properties.lines import Line, shown
from bridge.properties.settings import Properties
from bridge.spellings import similar
from bridge.system import real_time
from bridge.twin.differences import Differences
from bridge.twin.keys import PlannedKey

if TYPE_CHECKING:
    from bridge.ca.key_certificates import KeyAuthority

MAX_ISSUERS = 100
"""The pairs above a certificate. A keystore file has each pair's whole chain, so it grows with their square."""

# All clusters of one file share a CA, so that one trust store fits them all.
_authorities: WeakKeyDictionary[Properties, KeyAuthority] = WeakKeyDictionary()


def require_issuers(keys: Sequence[PlannedKey], lines: Mapping[str, Line], differences: Differences) -> None:
    """Check that each certificate can be issued. ``lines`` has the one that asks for it, by the label of its key.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` with a line whose dates or issuer do not fit.
    """
    private = private_by_label(keys)
    for label, line in lines.items():
        options = private[label].certificate
        if options is None:
            continue
        start, end = options.dates(real_time.now())
        if start and end and end < start:
            raise line.error("The certificate would end before it begins. Correct not-before or not-after.")
        if options.issuer not in ("", label):
            _require_issuer(options.issuer, private, line)

    try:
        depths = _depths(private)
    except CycleError as circle:
        line = next(line for label, line in lines.items() if label in circle.args[1])
        raise line.error("Its issuers lead back to it. Let one of them name no issuer, or its own label.") from None

    for label, line in lines.items():
        if depths[label] == MAX_ISSUERS + 1:
            cause = f"A certificate has at most {MAX_ISSUERS} issuers above it. Name one that is nearer to the root."
            differences.refusals.append(line.error(cause))


def _require_issuer(label: str, private: Mapping[str, PlannedKey], line: Line) -> None:
    if label not in private:
        advice = "Name one with purpose=ca, or this pair itself for a self-signed certificate."
        if meant := similar(label, private):
            advice = f"The nearest is {meant!r}."
        raise line.error(f"The issuer {shown(label)} is not the label of a pair. {advice}")

    if not is_ca(private[label]):
        cause = f"The issuer {label!r} is no CA. Give it purpose=ca, in the line of its key or certificate."
        raise line.error(cause, f"{certificate_line(label)} purpose=ca")


def is_ca(planned: PlannedKey) -> bool:
    """Return whether the certificate that a pair has, or will get, may issue others."""
    from bridge.ca.key_certificates import Signer  # X.509 is slow to load

    if planned.certificate is not None:
        return planned.certificate.is_ca
    if not planned.chain:
        return False
    try:
        Signer.of(cast(PrivateKey, planned.value or planned.key.key), planned.chain[0].der)
    except ValueError:
        return False
    return True


def private_by_label(keys: Sequence[PlannedKey]) -> dict[str, PlannedKey]:
    """Return the private keys that have a label."""
    return {each.key.label: each for each in keys if each.key.object_class is PRIVATE and each.key.label}


def issuer_of(planned: PlannedKey) -> str:
    """Return the label of the other pair that issues a new certificate; empty if there is none."""
    label = planned.certificate.issuer if planned.certificate else ""
    return "" if label == planned.key.label else label


def _depths(private: Mapping[str, PlannedKey]) -> dict[str, int]:
    """Return by label the number of other pairs that a new certificate depends on; -1 for the empty label.

    Raises:
        CycleError: if issuers form a circle.
    """
    depths = {"": -1}
    for label in TopologicalSorter({label: [issuer_of(each)] for label, each in private.items()}).static_order():
        if label:
            depths[label] = depths[issuer_of(private[label])] + 1
    return depths


def authority_of(properties: Properties, keys: Sequence[PlannedKey]) -> KeyAuthority:
    """Return the test CA of a file. It has an RSA key if all pairs that it certifies in the first cluster have one."""
    from bridge.ca.key_certificates import KeyAuthority  # X.509 is slow to load

    if properties not in _authorities:
        types = {each.key.key_type for each in keys if each.certificate is not None and not each.certificate.issuer}
        requests = [each.certificate for each in properties.keys.values()]
        requests += [each.certificate for each in properties.certificates.values()]
        _authorities.setdefault(properties, KeyAuthority(requests, is_rsa=types == {KeyType.RSA}))
    return _authorities[properties]


def with_issued_certificates(
    planned: Sequence[PlannedKey], objects: Sequence[HsmObject], properties: Properties
) -> list[PlannedKey]:
    """Return the planned keys with their new chains. ``objects`` has the same keys with their values.

    Raises:
        HsmError: as :func:`require_full_ml_dsa`.
    """
    keys = [replace(each, key=key) for each, key in zip(planned, objects, strict=True)]
    private = private_by_label(keys)
    wanted = [place for place, each in enumerate(keys) if each.certificate is not None]

    # An issuer needs its own chain first.
    depths = _depths(private)
    for place in sorted(wanted, key=lambda place: depths[issuer_of(keys[place])]):
        each = keys[place]
        keys[place] = replace(each, chain=_chain(each, private, authority_of(properties, planned)))
        private[each.key.label] = keys[place]
    return keys


def _chain(planned: PlannedKey, private: Mapping[str, PlannedKey], authority: KeyAuthority) -> tuple[Certificate, ...]:
    from bridge.ca.key_certificates import Signer  # X.509 is slow to load

    options = cast(CertificateOptions, planned.certificate)
    signer: Signer | None = None
    above: Sequence[Certificate] = ()
    if not options.issuer:
        signer = authority.signer
        above = [Certificate(authority.certificate)]
    elif options.issuer != planned.key.label:
        issuer = private[options.issuer]
        signer = Signer.of(_private_key(issuer.key), issuer.chain[0].der)
        above = issuer.chain

    own = authority.certify(planned.key.label, _private_key(planned.key), options, signer)
    return (Certificate(own), *above)


def _private_key(key: HsmObject) -> PrivateKey:
    if key.key_type is KeyType.ML_DSA:
        require_full_ml_dsa("A certificate of an ML-DSA key")
    return cast(PrivateKey, key.key)
