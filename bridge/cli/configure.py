"""``hsmbridge configure``: settings of an HSM, and the configuration file of Java programs."""

from __future__ import annotations

from contextlib import closing, nullcontext
from pathlib import Path
from typing import Any

import click

from bridge.cli.configure_options import (
    apply_to,
    cluster_changes,
    cluster_options,
    find_addresses,
    logging_changes,
    logging_options,
    switch,
)
from bridge.cli.connection import HERE, cluster_id, home_option
from bridge.cli.help import environment
from bridge.cli.json_envelope import JsonGroup
from bridge.cli.prompts import ask_passphrase
from bridge.cli.sessions import login_session
from bridge.cli.used_hsms import telling_of_another_hsm
from bridge.cluster import Cluster, usual_home
from bridge.cluster.config_file import ConfigFile, Entry, chosen_path
from bridge.engine import HsmError, ReturnCode, Role
from bridge.engine.settings import Settings
from bridge.store import default_home, require_home
from bridge.store.home import C_FILE

_SETTINGS = {
    "clear-key-extraction-in-software": "clear_extraction",
    "implicit-import": "implicit_import",
    "audit-crypto": "audit_crypto",
    "ecdh-without-kdf": "ecdh_without_kdf",
    "ecdsa-with-weak-hash-function": "weak_hash",
}
"""The settings of an HSM as options and answers name them, and as the engine does."""

_FILE_VARIABLES = environment("HSMBRIDGE_HOME", "HSMBRIDGE_CONFIG")
_config_option = click.option(
    "--config",
    metavar="FILE",
    type=click.Path(dir_okay=False, path_type=Path),
    help="The configuration file; by default $HSMBRIDGE_CONFIG, or cloudhsm-jce.cfg in the HSM's folder.",
)


def _explain(context: click.Context, parameter: click.Parameter, value: str | None) -> None:
    """Say what takes the place of an option that the configure of client SDK 3 has."""
    if value is not None:
        text = "-m and --cmu change nothing: without a configuration file, cloudhsm_mgmt_util connects to all HSMs."
        click.echo(f"hsmbridge: {text}", err=True)


@click.group(
    cls=JsonGroup,
    invoke_without_command=True,
    subcommand_metavar="[COMMAND]",
    epilog=environment("HSMBRIDGE_HOME", "HSMBRIDGE_CONFIG", "HSMBRIDGE_PASSPHRASE", "HSMBRIDGE_ADMIN_PASSWORD"),
)
@click.pass_context
@home_option
@_config_option
@switch(
    "clear-key-extraction-in-software",
    "Whether getEncoded() and its like give owners their keys in clear, if EXTRACTABLE is true and WRAP_WITH_TRUSTED "
    "false; disabled at first.",
)
@switch(
    "implicit-import",
    "Whether an operation that is given a software key imports it for this purpose; enabled at first.",
)
@switch("audit-crypto", "Whether the audit log has every use of a key, such as a signature; disabled at first.")
@switch(
    "ecdh-without-kdf",
    'Whether KeyAgreement "ECDH" gives the shared secret itself, and exists in FIPS mode, and C programs derive with '
    "CKD_NULL; disabled at first.",
)
@switch("ecdsa-with-weak-hash-function", "Whether FIPS mode signs with a hash weaker than the key; disabled at first.")
@click.option(
    "--cluster-id", type=cluster_id, metavar="ID", help="The cluster to change; by default the first one in the file."
)
@cluster_options
@logging_options
@click.option("-m", "--cmu", is_flag=False, flag_value="", hidden=True, expose_value=False, callback=_explain)
@click.option("--enable-sdk3-compatibility-mode/--disable-sdk3-compatibility-mode", "ksp", default=None, hidden=True)
def configure(
    context: click.Context, /, config: Path | None, cluster_id: str | None, **given: Any
) -> dict[str, object] | None:
    """Change the settings of an HSM, or how Java programs find their HSM. Without an option, show both.

    The first five switches below are the settings of an HSM. They weaken or strengthen the protection of all keys, so
    you need the admin's password. They hold for every user, and for running programs too. You choose the mode, fips or
    non-fips, with `hsmbridge init`; it never changes.

    The other options are those of AWS's configure-jce. They need no password. They change a file that Java programs
    read. With --cluster-id, commands and C programs use that cluster too.

    Example:
      hsmbridge configure
      hsmbridge configure --enable-clear-key-extraction-in-software
      hsmbridge configure -a 127.0.0.1:2223 --hsm-ca-cert ca.crt \\
          --server-client-cert-file client.crt --server-client-key-file client.key
    """
    if given["ksp"] is not None:
        raise click.UsageError("sdk3-compatibility-mode is for the key storage provider of Windows, which is not here.")
    settings = {field: given.pop(name.replace("-", "_")) for name, field in _SETTINGS.items()}
    changes, logging = cluster_changes(given), logging_changes(given)
    in_hsm = any(value is not None for value in settings.values())
    in_file = bool(changes or logging or cluster_id)
    if context.invoked_subcommand is not None:
        if in_hsm or in_file:
            raise click.UsageError(f"Give options behind {context.invoked_subcommand}.")
        context.obj = config
        return None
    if config is None and (given["certificate_storage"] is not None or given["aes_key_wrap_mapping"]):
        config = default_home() / C_FILE
    file = ConfigFile.read(chosen_path(config))
    if not in_hsm and not in_file:
        return _settings_shown(file) | _file_shown(file)
    if cluster_id is not None:
        find_addresses(file, cluster_id, changes, given)
    if settings["clear_extraction"] is not None and file.exists:
        # Where there is a file, Java programs read this setting from it too.
        extraction = {"enable_clear_key_extraction_in_software": settings["clear_extraction"]}
        changes["options"] = changes.get("options", {}) | extraction
    files = [file]
    if changes or cluster_id:
        entry = file.cluster(cluster_id)
        apply_to(entry, changes)
        if cluster_id and config is None:
            files += _of_c_programs(file, entry)
    if logging:
        file.change_logging(logging)
    # The HSM changes last: a file that cannot be written must not leave it less protected.
    with login_session(Role.ADMIN, HERE) if in_hsm else nullcontext() as login:
        if changes or in_file:
            with telling_of_another_hsm():
                for each in files:
                    each.write()
        shown = _shown(login[0].configure(**settings)) if login else {}
    return shown | _file_shown(file)


def _of_c_programs(file: ConfigFile, entry: Entry) -> list[ConfigFile]:
    """Return the changed file of C programs, for them to use the same cluster.

    None if it does not have the cluster yet, and Java's has another one first.
    """
    own = ConfigFile.read(default_home() / C_FILE)
    if file.find(None) is not entry and own.find(entry["cluster_id"]) is None:
        return []
    apply_to(own.cluster(entry["cluster_id"]), {name: entry[name] for name in entry if name != "options"})
    return [own]


@configure.command("add-cluster", epilog=_FILE_VARIABLES)
@click.pass_obj
@home_option
@_config_option
@click.option("--cluster-id", type=cluster_id, metavar="ID", required=True, help="The identifier that programs name.")
@cluster_options
def add_cluster(outer: Path | None, /, config: Path | None, cluster_id: str, **given: Any) -> dict[str, object]:
    """Add a cluster to the configuration file, for programs that use several.

    A program names the cluster in its CloudHsmProviderConfig. What that does not set comes from the file.

    Example:
      hsmbridge configure add-cluster --cluster-id blue -a 127.0.0.1:2224
    """
    changes = cluster_changes(given)
    file = ConfigFile.read(chosen_path(config or outer))
    entry = file.add_cluster(cluster_id)
    find_addresses(file, cluster_id, changes, given)
    apply_to(entry, changes)
    with telling_of_another_hsm():
        file.write()
    return _file_shown(file)


@configure.command("remove-cluster", epilog=_FILE_VARIABLES)
@click.pass_obj
@home_option
@_config_option
@click.option(
    "--cluster-id",
    type=cluster_id,
    metavar="ID",
    help="The cluster to remove; by default the one without an identifier.",
)
def remove_cluster(outer: Path | None, /, config: Path | None, cluster_id: str | None) -> dict[str, object]:
    """Remove a cluster from the configuration file. Its HSM and its keys stay.

    When the file has no cluster left, programs use the HSM of HSMBRIDGE_HOME again. With --cluster-id, C programs do so
    too.

    Example:
      hsmbridge configure remove-cluster --cluster-id blue
      hsmbridge configure remove-cluster
    """
    file, of_c = ConfigFile.read(chosen_path(config or outer)), ConfigFile.read(default_home() / C_FILE)
    file.remove_cluster(cluster_id)
    with telling_of_another_hsm():
        file.write()
        if cluster_id and not (config or outer) and of_c.find(cluster_id):
            of_c.remove_cluster(cluster_id)
            of_c.write()
    return _file_shown(file)


def _settings_shown(file: ConfigFile) -> dict[str, object]:
    """Return the settings of the HSM; none where there is no HSM but a file, because HSMs are elsewhere then."""
    home = usual_home()
    try:
        require_home(home)
    except HsmError as error:
        if error.code is ReturnCode.TOKEN_NOT_PRESENT and file.exists:
            return {}
        raise
    with closing(Cluster(home, ask_passphrase)) as cluster:
        return _shown(cluster.settings)


def _shown(settings: Settings) -> dict[str, object]:
    switches = {name: getattr(settings, field) for name, field in _SETTINGS.items()}
    return {"mode": settings.mode.value, "hsm-type": settings.hsm_type.value, **switches}


def _file_shown(file: ConfigFile) -> dict[str, object]:
    return {"config-file": str(file.path), "config": file.content}
