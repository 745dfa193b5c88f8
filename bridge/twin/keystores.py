"""Decide what the keystore files and the trust store of a cluster hold."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence

from bridge.client.machine_files import CERTIFICATE_FILES, file_name, further_keystore
from bridge.engine import HsmError
from bridge.engine.keys.attribute_rules import PRIVATE
from bridge.importing.certificates import Certificate
from bridge.properties.key_lines import certificate_line, key_line
from bridge.properties.keystore_lines import KeystoreLine, keystore_line, path_line
from bridge.properties.settings import Properties
from bridge.spellings import nearest
from bridge.twin.certificates import KEYSTORE
from bridge.twin.keys import PlannedKey

_MAX_MENDED = 20  # labels in an example; each is compared with all pairs

TEST_CA = "test-ca"
"""Its alias in the trust store."""

Chains = Mapping[str, Sequence[Certificate]]
"""The entries of a keystore file, by their aliases."""


def require_pairs_of_keystores(keys: Sequence[PlannedKey], properties: Properties) -> None:
    """Check the labels of the further keystore files.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` with a line that names something else than a pair with a certificate.
    """
    certified = {each.key.label for each in keys if each.is_certified}
    for name, keystore in properties.keystores.items():
        for label in keystore.labels:
            if label not in certified:
                raise _no_such_pair(name, keystore, label, keys)


def _no_such_pair(name: str, keystore: KeystoreLine, label: str, keys: Sequence[PlannedKey]) -> HsmError:
    line = keystore.line
    pairs = sorted({each.key.label for each in keys if each.key.object_class is PRIVATE} - {""})
    if label in pairs:
        return line.error(f"The twin's pair {label!r} has no certificate. Add a line for one.", certificate_line(label))
    if any(each.key.label == label for each in keys):
        return line.error(f"{label!r} has no certificate, and every keystore file shows it anyway. Leave it out.")

    # The text is not shown: a line such as keystore.pin may have a password.
    cause = f"Label {keystore.labels.index(label) + 1} of this line is no pair's."
    if path := path_line(name, keystore.labels):
        return line.error(f"{cause} A path has a line of its own.", path)
    if not pairs:
        return line.error(f"{cause} Declare or import one.", key_line(name, "rsa 2048"))

    labels = [meant for given in keystore.labels[:_MAX_MENDED] for meant in _meant_labels(given, pairs)]
    example = keystore_line(name, list(dict.fromkeys(labels))) if len(keystore.labels) <= _MAX_MENDED else ""
    return line.error(f"{cause} Labels are case-sensitive, and have commas between them.", example)


def _meant_labels(given: str, pairs: Sequence[str]) -> Sequence[str]:
    if given in pairs:
        return [given]
    parts = re.split(r"[\s,;]+", given)
    return parts if set(parts) <= set(pairs) else [nearest(given, pairs)]


def further_keystores(properties: Properties) -> dict[str, Sequence[str]]:
    """Return the labels of each further keystore file by its name in a home."""
    return {file_name(further_keystore(name)): each.labels for name, each in properties.keystores.items()}


def keystores_of(
    keys: Sequence[PlannedKey], trusted: Mapping[str, Certificate], properties: Properties, *, is_twin: bool
) -> dict[str, Chains]:
    """Return the entries of each keystore file by its name in a home. The first file has all pairs."""
    of_keys = {each.key.label: each.chain for each in keys if each.chain}

    files: dict[str, Chains] = {}
    if properties.wants_files:
        files[CERTIFICATE_FILES["keystore"]] = {alias: [each] for alias, each in trusted.items()} | of_keys
    for name, labels in further_keystores(properties).items():
        files[name] = {label: of_keys[label] for label in labels if label in of_keys}
    if is_twin and any(each.is_certified for each in keys):
        files[KEYSTORE] = of_keys
    return files


def password_of(file: str, properties: Properties) -> str:
    """Return the password that the file gives a store of a home; empty for none."""
    if file == CERTIFICATE_FILES["truststore"]:
        return properties.truststore_password
    return "" if file == KEYSTORE else properties.keystore_password


def roots_of(keys: Sequence[PlannedKey], trusted: Mapping[str, Certificate]) -> dict[Certificate, str]:
    """Return all that a client must trust, each with its alias. Aliases may repeat."""
    from bridge.ca.key_certificates import is_test_ca  # X.509 is slow to load

    aliases: dict[Certificate, str] = {}
    for alias, certificate in trusted.items():
        aliases.setdefault(certificate, alias.lower())
    # A root is called after its own key, not after one that it has issued.
    for each in sorted(keys, key=lambda each: 0 if each.certificate is None else len(each.chain)):
        if each.chain:
            aliases.setdefault(each.chain[-1], each.key.label.lower())
    return {root: TEST_CA if is_test_ca(root.encoded_fields.subject) else alias for root, alias in aliases.items()}
