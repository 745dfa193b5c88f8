"""The options for a cluster and for logging, which ``hsmbridge configure`` and a tree's configure tools share."""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any, NamedTuple

import click

from bridge.cli.session.cluster_addresses import (
    customer_ca,
    describe_addresses,
    has_only_a_socket,
    local_addresses,
    real_address,
)
from bridge.cli.terminal.files import read
from bridge.cli.terminal.options import Decorator, VariadicOption, options
from bridge.cli.terminal.output_files import OutputOption
from bridge.engine import HsmError, ReturnCode
from bridge.locate.config_check import (
    CLIENT_FILES,
    DEFAULT_PORT,
    KEY_WRAP_MAPPINGS,
    MAX_PORT,
    Entry,
    choices,
    key_wrap_mapping,
)
from bridge.locate.config_file import ConfigFile
from bridge.locate.rules import RULES, rule_list
from bridge.pem import blocks
from bridge.quoting import for_shell, printable

_DER_SEQUENCE = b"\x30"


class _File(NamedTuple):
    option: str
    help: str
    is_key: bool = False


_FILES = {
    "hsm_ca_file": _File("--hsm-ca-cert", "The CA of the servers' certificates."),
    "client_cert_path": _File("--server-client-cert-file", "The client's certificate, which the servers ask for."),
    "client_key_path": _File("--server-client-key-file", "The private key of the client's certificate.", is_key=True),
    "client_cert_hsm_tls_path": _File("--client-cert-hsm-tls-file", "The client's certificate too; takes precedence."),
    "client_key_hsm_tls_path": _File("--client-key-hsm-tls-file", "The private key of that certificate.", is_key=True),
}

SWITCHES = {
    "clear-key-extraction-in-software": "Whether getEncoded() and similar calls give owners their keys in clear, if "
    "EXTRACTABLE is true, WRAP_WITH_TRUSTED is false and there are no quorum values; disabled by default.",
    "ecdh-without-kdf": 'Whether KeyAgreement "ECDH" gives the shared secret itself, and exists in FIPS mode, and C '
    "programs derive with CKD_NULL; disabled by default.",
    "ecdsa-with-weak-hash-function": "Whether FIPS mode signs with a hash weaker than the key; disabled by default.",
}
"""The help of the switches that are settings of the HSM, and in a tree settings of one component."""


def switch(name: str, text: str) -> Decorator:
    """Add ``--enable-NAME`` and ``--disable-NAME``, which give None if neither is used."""
    return click.option(f"--enable-{name}/--disable-{name}", name.replace("-", "_"), default=None, help=text)


def _choice(option: str, key: str, text: str) -> Decorator:
    return click.option(option, key, type=click.Choice(choices(key)), help=text)


cluster_options = options(
    click.option(
        "-a",
        "addresses",
        cls=VariadicOption,
        metavar="ADDRESS",
        help="The servers, instead of those in the file: names or IP addresses, each with :PORT or without.",
    ),
    click.option("--port", type=click.IntRange(1, MAX_PORT), help=f"Port for -a; by default {DEFAULT_PORT}."),
    click.option("--region", help="Region in which to look up --cluster-id; by default AWS's client chooses."),
    click.option(
        "--endpoint",
        metavar="URL",
        help="Server at which to look up --cluster-id; by default $AWS_ENDPOINT_URL_CLOUDHSM_V2 or $AWS_ENDPOINT_URL.",
    ),
    *(
        click.option(file.option, key, type=click.Path(exists=True, dir_okay=False, path_type=Path), help=file.help)
        for key, file in _FILES.items()
    ),
    switch(
        "key-availability-check",
        "Whether a key must be on two HSMs to be used; by default enabled with several HSMs or in strict mode.",
    ),
    switch("validate-key-at-init", "Has no effect: permissions are checked whenever a key is used."),
    _choice("--default-retry-mode", "default_retry_mode", "Whether the client retries requests; standard by default."),
)

c_options = options(
    switch("certificate-storage", "Whether C programs keep certificates in the HSM; disabled by default."),
    click.option(
        "--aes-key-wrap-mapping",
        type=key_wrap_mapping,
        metavar=f"[{'|'.join(KEY_WRAP_MAPPINGS)}]",
        help="Which CKM_CLOUDHSM_AES_KEY_WRAP_… C programs get for CKM_AES_KEY_WRAP; none by default.",
    ),
)

logging_options = options(
    _choice("--log-type", "log_type", "Log to a file, or to standard error."),
    click.option("--log-file", cls=OutputOption, type=click.Path(dir_okay=False, path_type=Path), help="The log file."),
    _choice("--log-level", "log_level", "Log messages of this level and of the more serious ones."),
    _choice("--log-rotation", "log_interval", "How often to begin a new log file."),
)


def cluster_changes(values: Mapping[str, Any]) -> Entry:
    """Translate the values of :data:`cluster_options` and :data:`c_options` into changes to a cluster's entry.

    Raises:
        click.UsageError: if an option lacks its counterpart, or an address is malformed.
    """
    changes: Entry = {key: str(values[key].absolute()) for key in _FILES if values[key] is not None}
    for certificate, key in CLIENT_FILES:
        if (certificate in changes) != (key in changes):
            raise click.UsageError(f"{_FILES[certificate].option} and {_FILES[key].option} go together.")

    addresses = [part for text in values["addresses"] for part in re.split(r"[\s,]+", text.strip())]
    if values["port"] is not None and not addresses:
        raise click.UsageError("--port requires -a.")
    if addresses:
        changes["servers"] = [server_entry(address, values["port"] or DEFAULT_PORT) for address in addresses]

    if switches := _option_changes(values):
        changes["options"] = switches
    return changes


def _option_changes(values: Mapping[str, Any]) -> Entry:
    """Return the changes to ``options`` in a cluster's entry."""
    options: Entry = {}
    for name in ("key_availability_check", "validate_key_at_init"):
        if values[name] is not None:
            options[f"disable_{name}"] = not values[name]

    if values.get("certificate_storage") is not None:
        options["enable_certificate_storage"] = values["certificate_storage"]

    for name in ("aes_key_wrap_mapping", "default_retry_mode"):
        if values.get(name):
            options[name] = values[name]
    return options


def logging_changes(values: Mapping[str, Any]) -> Entry:
    """Translate the values of :data:`logging_options` into changes to the entry ``logging``."""
    _json_type, *keys = rule_list("key.logging")
    changes = {key: values[key] for key in keys if values[key] is not None}
    if "log_file" in changes:
        changes["log_file"] = str(changes["log_file"].absolute())
    return changes


def warn_of_wrong_files(values: Mapping[str, Any]) -> None:
    """Warn of certificates and keys that are none. It is no error, because a script may fill the file later."""
    for name, file in _FILES.items():
        if values[name] is not None:
            _warn_of_wrong_file(file, values[name])


def _warn_of_wrong_file(file: _File, path: Path) -> None:
    content = read(path)
    kinds = [block.kind for block in blocks(content)]

    if file.is_key:
        wanted = "private key in PEM"
        is_right = any(kind.endswith("PRIVATE KEY") for kind in kinds)
    else:
        wanted = "certificate in PEM or DER"
        is_der = not kinds and content.startswith(_DER_SEQUENCE)
        is_right = is_der or any(kind.endswith(("CERTIFICATE", "PKCS7")) for kind in kinds)

    if not is_right:
        click.echo(f"hsmbridge: {file.option}: {path} holds no {wanted}, so programs will refuse it.", err=True)


def apply_changes(entry: Entry, changes: Entry) -> None:
    """Change the entry of a cluster, keeping its other options."""
    options = {**entry.get("options", {}), **changes.get("options", {})}
    entry.update(changes)
    if options:
        entry["options"] = options


def find_addresses(file: ConfigFile, identifier: str, changes: Entry, values: Mapping[str, Any]) -> None:
    """Look up a cluster's servers and CA, and add them to the changes unless the options name them.

    HSMs come and go, so the file's servers stay only if the look-up fails.

    Raises:
        HsmError: the look-up's, if ``--endpoint`` or ``--region`` asked for it, or the file has no servers;
            ``ARGUMENTS_BAD`` if there is nowhere to look, and the file has no servers.
    """
    entry = file.find(identifier) or {}
    if has_only_a_socket(identifier):
        return

    if not changes.get("servers"):
        if found := _look_up_servers(file, identifier, entry, values):
            changes["servers"] = found
        elif not entry.get("servers"):
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f'The addresses of the cluster {identifier} are not known: run `eval "$(hsmbridge aws)"` first, name '
                "the server that it starts with --endpoint, or give them, as in "
                f"`hsmbridge configure --cluster-id {for_shell(identifier)} -a 127.0.0.1`.",
            )

    ca = customer_ca(identifier)
    if ca and "hsm_ca_file" not in entry:
        changes.setdefault("hsm_ca_file", str(ca))


def _look_up_servers(file: ConfigFile, identifier: str, entry: Entry, values: Mapping[str, Any]) -> list[Entry]:
    is_explicit = values["endpoint"] or values["region"]
    local = []
    if not is_explicit:
        local = local_addresses(identifier)

    try:
        addresses = local or describe_addresses(identifier, values["endpoint"], values["region"])
        return [server_entry(address) for address in addresses]
    except HsmError as error:
        if is_explicit or not entry.get("servers"):
            raise
        click.echo(f"hsmbridge: {printable(error.message)} The servers in {file.path} stay.", err=True)
        return []


def server_entry(address: str, port: int = DEFAULT_PORT) -> Entry:
    """Return the entry for ``HOST`` or ``HOST:PORT``.

    Raises:
        click.UsageError: if the address is neither.
    """
    host, colon, number = address.rpartition(":")
    is_bare_ipv6 = ":" in host and not (host.startswith("[") and host.endswith("]"))
    if colon and not is_bare_ipv6:
        if not number.isascii() or not number.isdigit() or not 1 <= int(number) <= MAX_PORT:
            raise click.UsageError(f"{address}: a port is a number from 1 to {MAX_PORT}.")
        address = host
        port = int(number)

    address = address.removeprefix("[").removesuffix("]")
    if not re.fullmatch(RULES["server.host"], address):
        raise click.UsageError(f"{address!r} is not an address; give names or IP addresses, such as 127.0.0.1:2223.")
    return {"hostname": real_address(address), "port": port, "enable": True}
