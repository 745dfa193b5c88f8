"""Write the certificates and the switches of a new cluster into its home, where clients find them."""

from __future__ import annotations

import ssl
from collections.abc import Iterable, Sequence
from pathlib import Path

from bridge.client.machine_files import CERTIFICATE_FILES, write_options
from bridge.importing.certificates import Certificate
from bridge.importing.entries import unique_names
from bridge.store.disk.layout import C_FILE, CONFIG_FILE
from bridge.store.disk.private_files import replace_file
from bridge.twin.issuing import authority_of
from bridge.twin.keys import PlannedKey
from bridge.twin.keystore_file import keystore_file, trust_store
from bridge.twin.keystores import TEST_CA, keystores_of, password_of, roots_of
from bridge.twin.plan import Plan


def write_home_files(home: Path, plan: Plan, keys: Sequence[PlannedKey]) -> None:
    """Write the files that a plan asks for; its keys have their chains by now.

    Raises:
        OSError: if the home cannot be written.
    """
    properties = plan.properties
    for name, chains in keystores_of(keys, plan.trusted, properties, is_twin=plan.is_twin).items():
        replace_file(home / name, keystore_file(chains, password_of(name, properties)))

    if properties.wants_files:
        roots = {Certificate(authority_of(properties, keys).certificate): TEST_CA} | roots_of(keys, plan.trusted)
        by_alias = dict(zip(unique_names(roots.values()), roots, strict=True))
        replace_file(home / CERTIFICATE_FILES["truststore"], trust_store(by_alias, properties.truststore_password))
        replace_file(home / CERTIFICATE_FILES["ca"], in_pem(roots))

    if properties.jce:
        write_options(home / CONFIG_FILE, properties.jce)
    if properties.pkcs11 is not None:
        write_options(home / C_FILE, properties.pkcs11)


def in_pem(certificates: Iterable[Certificate]) -> bytes:
    """Return the content of a PEM file."""
    return "".join(ssl.DER_cert_to_PEM_cert(each.der) for each in certificates).encode()
