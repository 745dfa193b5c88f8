"""The options of ``hsmbridge configure`` that describe a cluster, under the names of ``configure-jce``."""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import click

from bridge.cli.cluster_home import addresses_here, customer_ca, described, has_only_a_socket, on_this_machine
from bridge.cli.file_io import read
from bridge.cli.options import Decorator, VariadicOption, options
from bridge.cluster.config_file import ConfigFile, Entry
from bridge.cluster.config_rules import CHOICES, HOST, KEY_WRAP_MAPPINGS, PAIRS, key_wrap_mapping
from bridge.engine import HsmError, ReturnCode
from bridge.pem import blocks
from bridge.quoting import for_shell, printable
from bridge.server.hsm_listeners import PORT

_FILES = {
    "hsm_ca_file": (
        "--hsm-ca-cert",
        "The CA of the servers' certificates; by default certs/ca.crt in the HSM's folder.",
    ),
    "client_cert_path": ("--server-client-cert-file", "The client's certificate, which the servers ask for."),
    "client_key_path": ("--server-client-key-file", "The private key of the client's certificate."),
    "client_cert_hsm_tls_path": ("--client-cert-hsm-tls-file", "The client's certificate too; counts more."),
    "client_key_hsm_tls_path": ("--client-key-hsm-tls-file", "The private key of that certificate."),
}
_DER = b"\x30"
_LOGGING = ("log_type", "log_file", "log_level", "log_interval")


def switch(name: str, text: str) -> Decorator:
    """Add ``--enable-NAME`` and ``--disable-NAME``, which give None if neither is used."""
    return click.option(f"--enable-{name}/--disable-{name}", name.replace("-", "_"), default=None, help=text)


cluster_options = options(
    click.option(
        "-a",
        "addresses",
        cls=VariadicOption,
        metavar="ADDRESS",
        help="The servers, instead of those in the file: names or IP addresses, each with :PORT or without.",
    ),
    click.option("--port", type=click.IntRange(1, 65535), help="Port of addresses without one; by default 2223."),
    click.option("--region", help="Where to ask for the addresses of --cluster-id; by default AWS's client chooses."),
    click.option(
        "--endpoint",
        metavar="URL",
        help="Whom to ask for the addresses of --cluster-id; by default the server whose variables `hsmbridge aws` "
        "prints.",
    ),
    *(
        click.option(option, key, type=click.Path(exists=True, dir_okay=False, path_type=Path), help=text)
        for key, (option, text) in _FILES.items()
    ),
    switch("key-availability-check", "Whether a key must be on two HSMs to be used; disabled at first."),
    switch("validate-key-at-init", "Has no effect: permissions are checked whenever a key is used."),
    switch(
        "certificate-storage",
        "Whether C programs keep certificates in the HSM; disabled at first. It changes their file, "
        "cloudhsm-pkcs11.cfg, unless you give --config.",
    ),
    click.option(
        "--aes-key-wrap-mapping",
        type=key_wrap_mapping,
        metavar=f"[{'|'.join(KEY_WRAP_MAPPINGS)}]",
        help="Which CKM_CLOUDHSM_AES_KEY_WRAP_… C programs get for CKM_AES_KEY_WRAP; none at first. It changes the "
        "same file.",
    ),
    click.option(
        "--default-retry-mode",
        type=click.Choice(CHOICES["default_retry_mode"]),
        help="Whether the provider repeats requests that were throttled or lost their connection; standard at first.",
    ),
)
"""Those that describe one cluster; their values come under the keys of the file."""

logging_options = options(
    click.option("--log-type", type=click.Choice(CHOICES["log_type"]), help="Log to a file, or to standard error."),
    click.option(
        "--log-file",
        type=click.Path(dir_okay=False, path_type=Path),
        help="The log file; by default cloudhsm-jce.log in the HSM's folder.",
    ),
    click.option(
        "--log-level",
        type=click.Choice(CHOICES["log_level"]),
        help="Log messages of this level and of the more serious ones.",
    ),
    click.option(
        "--log-rotation",
        "log_interval",
        type=click.Choice(CHOICES["log_interval"]),
        help="How often to begin a new log file.",
    ),
)
"""Those that say where the provider logs."""


def cluster_changes(given: Mapping[str, Any]) -> Entry:
    """Return what the options of :data:`cluster_options` change in the entry of a cluster."""
    changes: Entry = {key: str(given[key].absolute()) for key in _FILES if given[key] is not None}
    for certificate, key in PAIRS:
        if (certificate in changes) != (key in changes):
            raise click.UsageError(f"{_FILES[certificate][0]} and {_FILES[key][0]} go together.")
    for name in changes:
        _look_into(name, given[name])
    addresses = [part for text in given["addresses"] for part in re.split(r"[\s,]+", text.strip())]
    if given["port"] is not None and not addresses:
        raise click.UsageError("--port goes with -a.")
    if addresses:
        changes["servers"] = [_server(address, given["port"] or PORT) for address in addresses]
    options: Entry = {}
    for name in ("key_availability_check", "validate_key_at_init"):
        if given[name] is not None:
            options[f"disable_{name}"] = not given[name]
    if given["certificate_storage"] is not None:
        options["enable_certificate_storage"] = given["certificate_storage"]
    options |= {name: given[name] for name in ("aes_key_wrap_mapping", "default_retry_mode") if given[name]}
    return {**changes, "options": options} if options else changes


def _look_into(name: str, path: Path) -> None:
    """Warn of a file that programs will refuse; scripts may write what is right into it only later."""
    content = read(path)
    is_key = "_key_" in name
    endings = ("PRIVATE KEY",) if is_key else ("CERTIFICATE", "PKCS7")
    kinds = [block.kind for block in blocks(content)]
    is_der = not is_key and not kinds and content.startswith(_DER)
    if not is_der and not any(kind.endswith(endings) for kind in kinds):
        what = "private key in PEM" if is_key else "certificate in PEM or DER"
        message = f"{_FILES[name][0]}: {path} holds no {what}, so that programs will refuse it."
        click.echo(f"hsmbridge: {message}", err=True)


def logging_changes(given: Mapping[str, Any]) -> dict[str, str]:
    """Return what the options of :data:`logging_options` change."""
    values = {key: given[key] for key in _LOGGING if given[key] is not None}
    return {key: str(value.absolute() if isinstance(value, Path) else value) for key, value in values.items()}


def apply_to(entry: Entry, changes: Entry) -> None:
    """Change the entry of a cluster; of its options, those that are not among the changes stay."""
    options = {**entry.get("options", {}), **changes.get("options", {})}
    entry.update(changes)
    if options:
        entry["options"] = options


def find_addresses(file: ConfigFile, identifier: str, changes: Entry, given: Mapping[str, Any]) -> None:
    """Add the servers of a cluster to the changes, and its CA, if nobody named them: AWS's interfaces know them.

    HSMs come and go, so that the file's servers stay only if nobody knows better. Raises ``ARGUMENTS_BAD`` if there is
    nobody to ask and no server in the file, and as :func:`described`.
    """
    known = file.find(identifier) or {}
    if has_only_a_socket(identifier):
        return
    if not changes.get("servers"):
        asked = given["endpoint"] or given["region"]
        here = () if asked else addresses_here(identifier)
        try:
            addresses = here or described(identifier, given["endpoint"], given["region"])
            found = [_server(address, PORT) for address in addresses]
        except HsmError as error:
            if asked or not known.get("servers"):
                raise
            found = []
            click.echo(f"hsmbridge: {printable(error.message)} The servers in {file.path} stay.", err=True)
        if found:
            changes["servers"] = found
        elif not known.get("servers"):
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f'The addresses of the cluster {identifier} are not known: run `eval "$(hsmbridge aws)"` first, name '
                "the server that it starts with --endpoint, or give them, as in "
                f"`hsmbridge configure --cluster-id {for_shell(identifier)} -a 127.0.0.1`.",
            )
    ca = customer_ca(identifier)
    if ca is not None and "hsm_ca_file" not in known:
        changes.setdefault("hsm_ca_file", str(ca))


def _server(address: str, port: int) -> Entry:
    """Return a server as the file has it."""
    host, colon, number = address.rpartition(":")
    # Several colons and no brackets: an IPv6 address without a port.
    if colon and (":" not in host or (host.startswith("[") and host.endswith("]"))):
        if not number.isascii() or not number.isdigit() or not 1 <= int(number) <= 65535:
            raise click.UsageError(f"{address}: a port is a number from 1 to 65535.")
        address, port = host, int(number)
    address = address.removeprefix("[").removesuffix("]")
    if not HOST.fullmatch(address):
        raise click.UsageError(f"{address!r} is no address; give names or IP addresses, such as 127.0.0.1:2223.")
    return {"hostname": on_this_machine(address), "port": port, "enable": True}
