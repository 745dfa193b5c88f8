"""Give each pair the certificate that the home has for it, or else a new one."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace

from bridge.ca.key_certificates import differences_from, is_test_ca
from bridge.engine import Attribute, Hsm, HsmError, ReturnCode
from bridge.engine.limits import MAX_CERTIFICATES
from bridge.engine.model import objects
from bridge.importing.certificates import Certificate, by_subject, chain_from, parse_certificate
from bridge.properties.settings import Properties
from bridge.twin.certificates import stored_certificates
from bridge.twin.issuing import is_ca, issuer_of, private_by_label, with_issued_certificates
from bridge.twin.keys import PlannedKey
from bridge.twin.keystores import Chains
from bridge.update.changes import Changes
from bridge.update.stores import Store


def with_chains(
    keys: Sequence[PlannedKey], first: Store, others: Sequence[Chains], properties: Properties, changes: Changes
) -> list[PlannedKey]:
    """Return keys that have their values with their chains. A pair that cannot have one gets none.

    Args:
        first: the keystore file with all pairs. Its entries count even if they differ from the file's lines.
        others: further places. A killed update may have left a chain only there.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if a new certificate needs an issuer that the home has in another form.
    """
    private = private_by_label(keys)
    settled = []
    for each in keys:
        if private.get(each.key.label) is not each:  # of a twin's pairs with one label, a keystore has the last
            each = replace(each, chain=(), certificate=None)
        elif each.is_certified:
            each = _with_known_chain(each, first, others, private, changes)
        settled.append(each)

    private = private_by_label(settled)
    for each in settled:
        if (label := issuer_of(each)) and not (label in private and is_ca(private[label])):
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"The new certificate of {each.key.label!r} needs the CA {label!r}, which is no pair with a CA's "
                f"certificate in this home. Nothing was changed. {first.remedy}",
            )
    return with_issued_certificates(settled, [each.key for each in settled], properties)


def _with_known_chain(
    planned: PlannedKey, first: Store, others: Sequence[Chains], private: Mapping[str, PlannedKey], changes: Changes
) -> PlannedKey:
    """Return a pair as it is if it needs a new certificate, and else with the chain that it keeps."""
    label = planned.key.label
    if chain := first.chains.get(label):
        if not is_for(chain[0], planned):
            chain = ()
        elif clauses := list(_differences(planned, chain, private)):
            changes.differs(f"The certificate of {label!r} in {first.path.name} {' and '.join(clauses)}.", first.remedy)
        return replace(planned, chain=tuple(chain), certificate=None)

    if planned.certificate is None:
        return planned if is_for(planned.chain[0], planned) else replace(planned, chain=())

    for chain in filter(None, (chains.get(label) for chains in others)):
        if is_for(chain[0], planned) and not any(_differences(planned, chain, private)):
            return replace(planned, chain=tuple(chain), certificate=None)
    return planned


def is_for(certificate: Certificate, planned: PlannedKey) -> bool:
    """Return whether a certificate is that of a pair which has its value."""
    return certificate.public_key == planned.key.attributes[Attribute.PUBLIC_KEY_INFO]


def _differences(planned: PlannedKey, chain: Sequence[Certificate], private: Mapping[str, PlannedKey]) -> Iterator[str]:
    """Yield clauses on how the first certificate of a chain differs from the plan."""
    options = planned.certificate
    if options is None:
        if chain[0] != planned.chain[0]:
            yield "is not the imported one"
        return

    yield from differences_from(chain[0].der, planned.key.label, options)

    above = chain[1] if len(chain) > 1 else chain[0]
    if options.issuer:
        has_issuer = options.issuer in private and is_for(above, private[options.issuer])
    else:
        has_issuer = is_test_ca(above.encoded_fields.subject)
    if not has_issuer or above.subject != chain[0].issuer:
        yield "has another issuer"


def chains_in_storage(hsm: Hsm) -> Chains:
    """Return the chains of the HSM's own certificates by their labels. Programs may have stored any bytes there."""
    parsed = {}
    for each in hsm.certificates().values():
        with suppress(ValueError):
            parsed[parse_certificate(each.value)] = each.label

    issuers = by_subject(parsed)
    return {label: chain_from(leaf, issuers) for leaf, label in parsed.items() if label}


def missing_in_storage(
    hsm: Hsm, keys: Sequence[PlannedKey], properties: Properties, changes: Changes
) -> list[objects.Certificate]:
    """Return the certificates for the HSM's storage whose labels it lacks, as far as it has room."""
    stored = hsm.certificates().values()
    values = {each.value for each in stored}
    labels = {each.label for each in stored} - {""}

    missing = []
    for each in stored_certificates(keys, hsm.profile.hsm_type):
        if each.value in values:
            continue
        if each.label not in labels:
            missing.append(each)
        elif properties.library_options.get("enable_certificate_storage"):  # otherwise no program sees it
            remedy = "Delete it through PKCS#11, as with `pkcs11-tool --delete-object --type cert`. Then update again."
            changes.differs(f"The HSM stores another certificate under {each.label!r}.", remedy)
    return missing[: MAX_CERTIFICATES - len(stored)]
