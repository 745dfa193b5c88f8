"""Write the certificates and the switches of a new cluster into its home, where clients find them."""

from __future__ import annotations

import ssl
from collections.abc import Sequence
from pathlib import Path

from bridge.client.machine_files import CERTIFICATE_FILES, write_options
from bridge.importing.entries import unique_names
from bridge.store.disk.layout import C_FILE, CONFIG_FILE
from bridge.store.disk.private_files import replace_file
from bridge.twin.certificates import KEYSTORE
from bridge.twin.issuing import authority_of
from bridge.twin.keys import PlannedKey
from bridge.twin.keystore_file import keystore_file, trust_store
from bridge.twin.plan import Plan


def write_home_files(home: Path, plan: Plan, keys: Sequence[PlannedKey]) -> None:
    """Write the files that a plan asks for; its keys have their chains by now.

    Raises:
        OSError: if the home cannot be written.
    """
    properties = plan.properties
    if plan.is_twin and any(each.chain for each in keys):
        replace_file(home / KEYSTORE, keystore_file(keys, trusted={}))
    if properties.wants_files:
        _write_certificate_files(home, plan, keys)

    if properties.jce:
        write_options(home / CONFIG_FILE, properties.jce)
    if properties.pkcs11 is not None:
        write_options(home / C_FILE, properties.pkcs11)


def _write_certificate_files(home: Path, plan: Plan, keys: Sequence[PlannedKey]) -> None:
    """Write the keystore, and all that a client must trust: the test CA, and the roots of imported certificates."""
    properties = plan.properties
    aliases = {authority_of(properties, keys).certificate: "test-ca"}
    for alias, certificate in plan.trusted.items():
        aliases.setdefault(certificate.der, alias)
    # A root is called after its own key, not after one that it has issued.
    for each in sorted(keys, key=lambda each: 0 if each.certificate is None else len(each.chain)):
        if each.chain:
            aliases.setdefault(each.chain[-1].der, each.key.label)
    roots = dict(zip(unique_names(map(str.lower, aliases.values())), aliases, strict=True))

    contents = {
        "keystore": keystore_file(keys, plan.trusted, properties.keystore_password),
        "truststore": trust_store(roots, properties.truststore_password),
        "ca": "".join(map(ssl.DER_cert_to_PEM_cert, aliases)).encode(),
    }
    for name, content in contents.items():
        replace_file(home / CERTIFICATE_FILES[name], content)
