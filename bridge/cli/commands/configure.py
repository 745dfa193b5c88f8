"""``hsmbridge configure``: settings of an HSM, and the configuration file of Java programs."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import Any

import click

from bridge.cli.configuration.editor import ConfigEditor
from bridge.cli.configuration.options import (
    SWITCHES,
    apply_changes,
    c_options,
    cluster_changes,
    cluster_options,
    find_addresses,
    logging_changes,
    logging_options,
    switch,
    warn_of_wrong_files,
)
from bridge.cli.session.envelope import JsonGroup
from bridge.cli.session.explanation import warn_if_hsm_changes
from bridge.cli.session.login import login_session
from bridge.cli.session.prompts import ask_passphrase
from bridge.cli.session.selection import DEFAULT_HSM, cluster_id, home_option
from bridge.cli.terminal.help import environment
from bridge.cli.terminal.output_files import OutputOption
from bridge.cluster import Cluster
from bridge.engine import HsmError, ReturnCode, Role
from bridge.engine.model.settings import Settings
from bridge.locate.default_hsm import c_config_path, config_path, default_hsm
from bridge.store import default_home, require_home
from bridge.store.disk.layout import C_FILE

_SETTINGS = {
    "clear-key-extraction-in-software": "clear_extraction",
    "implicit-import": "implicit_import",
    "audit-crypto": "audit_crypto",
    "ecdh-without-kdf": "ecdh_without_kdf",
    "ecdsa-with-weak-hash-function": "weak_hash",
}
"""The engine's name for each setting of the HSM."""

_Update = tuple[ConfigEditor, Callable[[ConfigEditor], object]]
"""A file, and the change to make in it."""

_FILE_VARIABLES = environment("HSMBRIDGE_HOME", "HSMBRIDGE_CONFIG")
_config_option = click.option(
    "--config",
    cls=OutputOption,
    metavar="FILE",
    type=click.Path(dir_okay=False, path_type=Path),
    help="The configuration file; by default $HSMBRIDGE_CONFIG, or cloudhsm-jce.cfg in the home.",
)


def _warn_of_cmu(context: click.Context, parameter: click.Parameter, value: str | None) -> None:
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
@click.option("--pkcs11", is_flag=True, help="Change the file of C programs: $CLOUDHSM_CONFIG_FILENAME, or the home's.")
@switch("clear-key-extraction-in-software", SWITCHES["clear-key-extraction-in-software"])
@switch("implicit-import", "Whether an operation imports a software key that it is given; enabled by default.")
@switch("audit-crypto", "Whether the audit log records every use of a key, such as a signature; disabled by default.")
@switch("ecdh-without-kdf", SWITCHES["ecdh-without-kdf"])
@switch("ecdsa-with-weak-hash-function", SWITCHES["ecdsa-with-weak-hash-function"])
@click.option("--cluster-id", type=cluster_id, metavar="ID", help="The cluster; by default the first one in the file.")
@cluster_options
@c_options
@logging_options
@click.option("-m", "--cmu", is_flag=False, flag_value="", hidden=True, expose_value=False, callback=_warn_of_cmu)
@click.option("--enable-sdk3-compatibility-mode/--disable-sdk3-compatibility-mode", "ksp", default=None, hidden=True)
def configure(
    context: click.Context, /, config: Path | None, pkcs11: bool, cluster_id: str | None, **values: Any
) -> dict[str, object] | None:
    """Change the settings of an HSM, or how Java programs find their HSM. Without an option, show both.

    The first five switches below are the settings of an HSM. They weaken or strengthen the protection of all keys, so
    you need the admin's password. They apply to every user, and to running programs too. You choose the mode, fips or
    non-fips, with `hsmbridge init`; it never changes.

    The other options are those of AWS's configure-jce. They need no password. They change a file that Java programs
    read. With --cluster-id, commands and C programs use that cluster too. Certificate storage and the key wrap mapping
    go into the file of C programs. By default the CA is certs/ca.crt in the home, and the log cloudhsm-jce.log there.

    Example:
      hsmbridge configure
      hsmbridge configure --enable-clear-key-extraction-in-software
      hsmbridge configure -a 127.0.0.1:2223 --hsm-ca-cert ca.crt \\
          --server-client-cert-file client.crt --server-client-key-file client.key
    """
    if values["ksp"] is not None:
        raise click.UsageError("sdk3-compatibility-mode is for the key storage provider of Windows only.")

    settings = {field: values.pop(name.replace("-", "_")) for name, field in _SETTINGS.items()}
    changes = cluster_changes(values)
    warn_of_wrong_files(values)
    logging = logging_changes(values)

    if pkcs11 and config:
        raise click.UsageError("--pkcs11 and --config each name a file: give one of them.")
    if pkcs11:
        config = c_config_path()

    in_hsm = any(value is not None for value in settings.values())
    in_file = bool(changes or logging or cluster_id)
    if context.invoked_subcommand is not None:
        if in_hsm or in_file:
            raise click.UsageError(f"Give options after {context.invoked_subcommand}.")
        context.obj = config
        return None

    if config is None and (values["certificate_storage"] is not None or values["aes_key_wrap_mapping"]):
        config = default_home() / C_FILE
    file = ConfigEditor(_path(config))
    if not in_hsm and not in_file:
        return _current_settings(file) | _file_json(file)

    if cluster_id is not None:
        find_addresses(file, cluster_id, changes, values)
    if settings["clear_extraction"] is not None and file.exists:
        # Where there is a file, Java programs read this setting from it too.
        extraction = {"enable_clear_key_extraction_in_software": settings["clear_extraction"]}
        changes["options"] = changes.get("options", {}) | extraction

    def change(edited: ConfigEditor) -> None:
        if changes or cluster_id:
            apply_changes(edited.cluster(cluster_id), changes)
        if logging:
            edited.content.setdefault("logging", {}).update(logging)

    # Refuse what either file cannot take before anything is saved, or a password is asked for.
    updates: list[_Update] = []
    if changes or in_file:
        change(file)
        updates.append((file, change))
    if cluster_id and config is None:
        updates += _c_config_updates(file, cluster_id)

    if not in_hsm:
        _save(updates)
        return _file_json(file)

    # The HSM changes last: a file that cannot be written must not leave it less protected.
    with login_session(Role.ADMIN, DEFAULT_HSM) as (session, _):
        _save(updates)
        changed = session.configure(**settings)
    return _settings_json(changed) | _file_json(file)


def _save(updates: list[_Update]) -> None:
    if not updates:
        return

    with warn_if_hsm_changes():
        for file, change in updates:
            file.update(change)


def _c_config_updates(file: ConfigEditor, identifier: str) -> list[_Update]:
    """Plan to copy a cluster's entry to the C programs' file, if it is the first entry or that file has the cluster."""
    own = ConfigEditor(default_home() / C_FILE)
    if file.first_identifier() != identifier and own.find(identifier) is None:
        return []
    own.cluster(identifier)  # it refuses a file whose clusters are all others

    def copy(edited: ConfigEditor) -> None:
        file.read()  # a parallel run may have saved a newer entry
        if entry := file.find(identifier):
            apply_changes(edited.cluster(identifier), {name: entry[name] for name in entry if name != "options"})

    return [(own, copy)]


@configure.command("add-cluster", epilog=_FILE_VARIABLES)
@click.pass_obj
@home_option
@_config_option
@click.option("--cluster-id", type=cluster_id, metavar="ID", required=True, help="The identifier that programs name.")
@cluster_options
@c_options
def add_cluster(group_config: Path | None, /, config: Path | None, cluster_id: str, **values: Any) -> dict[str, object]:
    """Add a cluster to the configuration file, for programs that use several.

    A program names the cluster in its CloudHsmProviderConfig. The file supplies the missing values.

    Example:
      hsmbridge configure add-cluster --cluster-id blue -a 127.0.0.1:2224
    """
    changes = cluster_changes(values)
    warn_of_wrong_files(values)

    file = ConfigEditor(_path(config or group_config))
    file.add_cluster(cluster_id)  # refuse a second entry before the look-up
    find_addresses(file, cluster_id, changes, values)

    _save([(file, lambda edited: apply_changes(edited.add_cluster(cluster_id), changes))])
    return _file_json(file)


@configure.command("remove-cluster", epilog=_FILE_VARIABLES)
@click.pass_obj
@home_option
@_config_option
@click.option("--cluster-id", type=cluster_id, metavar="ID", help="The cluster; by default the one without identifier.")
def remove_cluster(group_config: Path | None, /, config: Path | None, cluster_id: str | None) -> dict[str, object]:
    """Remove a cluster from the configuration file. Its HSM and its keys stay.

    When the file has no cluster left, programs use the HSM of HSMBRIDGE_HOME again. With --cluster-id, C programs do so
    too.

    Example:
      hsmbridge configure remove-cluster --cluster-id blue
      hsmbridge configure remove-cluster
    """
    file = ConfigEditor(_path(config or group_config))
    c_file = ConfigEditor(default_home() / C_FILE)
    files = [file]
    if cluster_id and not (config or group_config) and c_file.find(cluster_id):
        files.append(c_file)

    _save([(each, lambda edited: edited.remove_cluster(cluster_id)) for each in files])
    return _file_json(file)


def _current_settings(file: ConfigEditor) -> dict[str, object]:
    """Return the settings of the HSM; none if there is only a file, which names remote HSMs."""
    home = default_hsm().home
    try:
        require_home(home)
    except HsmError as error:
        if error.code is ReturnCode.TOKEN_NOT_PRESENT and file.exists:
            return {}
        raise

    with closing(Cluster(home, ask_passphrase)) as cluster:
        return _settings_json(cluster.settings)


def _settings_json(settings: Settings) -> dict[str, object]:
    switches = {name: getattr(settings, field) for name, field in _SETTINGS.items()}
    return {"mode": settings.mode.value, "hsm-type": settings.hsm_type.value, **switches}


def _file_json(file: ConfigEditor) -> dict[str, object]:
    file.check()
    content = file.content if file.exists else None
    return {"config-file": str(file.path), "config": content}


def _path(option: Path | None) -> Path:
    if option:
        return option.absolute()
    return config_path()
