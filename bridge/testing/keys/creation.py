"""Add a key to a test's HSM, just as a line ``key.LABEL`` of ``hsmbridge.properties`` would have."""

from __future__ import annotations

from collections.abc import Buffer, Callable, Iterable, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import cast

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding

from bridge.engine import Attribute, Hsm, HsmError, KeyType, ObjectClass, ReturnCode, Role
from bridge.engine.keys.attributes import key_type_of
from bridge.engine.keys.material import Key, PrivateKey, PublicKey, describe, encode, require_supported, size_name
from bridge.engine.limits import MAX_CERTIFICATES
from bridge.engine.operations.new_keys import require_kind
from bridge.importing.certificates import Certificate
from bridge.properties.key_lines import key_line
from bridge.properties.reading import parse_properties
from bridge.properties.settings import Properties
from bridge.testing.keys.key import chain_of
from bridge.twin.certificates import stored_certificates, with_ids
from bridge.twin.creation import new_keys, put_objects
from bridge.twin.declared import refusals_of_short_secrets, require_users, with_declared
from bridge.twin.differences import Differences
from bridge.twin.imports import Imported
from bridge.twin.issuing import with_issued_certificates
from bridge.twin.keys import PlannedKey
from bridge.twin.nodes import Node, Place

__tracebackhide__ = True  # pytest would print the bytes of a key

_SECRET_TYPES = ("aes", "des3", "hmac")
_LOAD = "Load PEM or DER with cryptography's module serialization."

_KnownCertificates = Callable[[], Iterable[Certificate]]


def read_line(method: str, label: str, description: str, user: str) -> Properties:
    """Return a file with only the line of a key, and a default user. Messages call the file after a method.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for a mistake in the line.
    """
    line = key_line(label, " ".join(description.splitlines()))
    properties = parse_properties(Path(method), line.encode(errors="replace"))
    if list(properties.keys) != [label] or len(properties.lines) > 1:
        message = f"No line key.LABEL gives the label {label!r}: leave out its quotes, line breaks or outer blanks."
        raise HsmError(ReturnCode.ARGUMENTS_BAD, message)
    properties.require_one_meaning()
    return replace(properties, environment_login=user)


def type_and_size(key: object, secret_type: str) -> tuple[Key, str]:
    """Return the value of a key to import, and the words with which its line begins.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if it is no key; as :func:`require_supported`.
    """
    if isinstance(key, Buffer):
        return bytes(key), _secret_kind(bytes(key), secret_type)
    if (not hasattr(key, "public_bytes") and not hasattr(key, "private_bytes")) or isinstance(key, x509.Certificate):
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"import_key takes a private or public key of cryptography, or the bytes of a secret key, "
            f"not {type(key).__name__}. {_LOAD}",
        )

    require_supported(key)
    facts = describe(cast(Key, key))
    key_type = key_type_of(facts)
    name = "" if key_type is KeyType.ML_DSA else key_type.at_aws.name  # a parameter set names its type
    return cast(Key, key), f"{name} {size_name(facts)}"


def _secret_kind(value: bytes, secret_type: str) -> str:
    if secret_type not in _SECRET_TYPES:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"key_type takes one of {', '.join(_SECRET_TYPES)}. {_LOAD}")

    kind = f"{secret_type} {8 * len(value)} bits"
    try:
        read_line("import_key", "label", kind, "")
    except HsmError:
        message = f"These {len(value)} bytes are no {secret_type} key: pass its raw value, and its key_type. {_LOAD}"
        raise HsmError(ReturnCode.ARGUMENTS_BAD, message) from None
    return kind


def chain_for(value: Key, certificates: object) -> list[Certificate]:
    """Return the chain of a key to import.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` unless it begins with a certificate of that private key.
    """
    if not isinstance(certificates, Sequence) or not all(isinstance(each, x509.Certificate) for each in certificates):
        raise HsmError(ReturnCode.ARGUMENTS_BAD, "certificates takes a list of cryptography's x509.Certificate.")

    chain = [Certificate(each.public_bytes(Encoding.DER)) for each in certificates]
    if chain and not (isinstance(value, PrivateKey) and chain[0].public_key == encode(value.public_key())):
        raise HsmError(ReturnCode.ARGUMENTS_BAD, "certificates must begin with that of the private key to import.")
    return chain


def add_key(
    hsm: Hsm,
    line: Properties,
    file: Properties,
    certificates: _KnownCertificates,
    value: Key | None,
    chain: Sequence[Certificate],
) -> PlannedKey:
    """Store the key of a line with its certificate, and return it; of a pair, return the private key.

    Args:
        file: the HSM's own properties, whose test CA issues the certificate.
        value, chain: those of a key to import.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if the HSM cannot follow the line; ``DEVICE_MEMORY`` if it is full.
    """
    ((label, key),) = line.keys.items()
    require_users(line, {user.name for user in hsm.users() if user.role is Role.CRYPTO_USER})
    if value is not None:
        imported = {"local": False, "class": "public-key"} if isinstance(value, PublicKey) else {"local": False}
        line = replace(line, keys={label: replace(key, attributes={**key.attributes, **imported})})

    issuers = [] if key.certificate.issuer in ("", label) else _issuers(hsm, key.certificate.issuer, certificates)
    *public, own = (replace(each, value=value) for each in _plan(hsm, line, issuers))
    if chain:
        own = replace(own, chain=tuple(chain), certificate=None)

    # The file's CA may allow no CA below it.
    with_authority = file if file.wants_files and not key.certificate.is_ca else line
    keys = new_keys(hsm, [*public, own], "", lambda *_: None)
    objects = [*(each.key for each in issuers), *keys]
    *_, own = with_issued_certificates([*issuers, *public, own], objects, with_authority)

    stored = {each.value for each in hsm.certificates().values()}
    new = [each for each in stored_certificates([own], hsm.profile.hsm_type) if each.value not in stored]
    with put_objects(hsm, keys, new[: MAX_CERTIFICATES - len(stored)]):
        return own


def _plan(hsm: Hsm, line: Properties, issuers: Sequence[PlannedKey]) -> list[PlannedKey]:
    """Return the secret key of a line, or the public and then the private key."""
    check = partial(require_kind, mode=hsm.mode, profile=hsm.profile)
    keys = with_declared(issuers, line, Imported({}, {}), check, Differences())
    for refusal in refusals_of_short_secrets(keys, line, hsm.mode):
        raise refusal
    return with_ids(keys[len(issuers) :])


def _issuers(hsm: Hsm, label: str, certificates: _KnownCertificates) -> list[PlannedKey]:
    """Return the private key of a label with its chain, if the HSM has one."""
    for key in hsm.keys_with_label(label):
        if key.object_class is ObjectClass.PRIVATE_KEY:
            chain = chain_of(cast(bytes, key.attributes[Attribute.PUBLIC_KEY_INFO]), certificates())
            return [PlannedKey(Node(Place(Path(), "", 0)), key, key.handle, {}, False, key.key, chain=tuple(chain))]
    return []
