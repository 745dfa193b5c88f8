"""Create a home, prompting for names and passwords that are not in the environment."""

from __future__ import annotations

import os
import secrets
import sys
from contextlib import closing
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import click

from bridge.cli.session.login_file import PASSPHRASE, write_command, write_login
from bridge.cli.session.prompts import ask, ask_secret, encode_password, password_rule
from bridge.cli.session.selection import HOME
from bridge.cli.terminal.options import AnySpelling, file_option, options
from bridge.cli.terminal.progress import exit_on_signals, progress_line
from bridge.client.machine_files import LIBRARY, Files, certificate_files, library_files, variables_of, write_options
from bridge.cluster import Cluster
from bridge.engine import HsmError, ReturnCode
from bridge.engine.findings.strict_mode import Strictness, default_size, new_cluster_strictness, record_finding
from bridge.engine.limits import MAX_HSMS
from bridge.engine.model.profiles import HsmType, Mode
from bridge.engine.model.users import FIRST_ADMIN, require_name
from bridge.installation import command_to_add, has_extra_aws
from bridge.production.home_declarations import declare
from bridge.properties.settings import NO_PROPERTIES
from bridge.properties.switches import client_switches
from bridge.store import create_unactivated_home, default_home, require_no_home
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import (
    C_FILE,
    KEYSTORE_PASSWORD,
    LOGIN,
    has_hsm,
    not_empty_error,
    option_for_home,
    set_strictness,
)
from bridge.store.home.creation import staged_home
from bridge.store.home.stored_counts import StoredCounts
from bridge.system import IS_UNIX
from bridge.system.path_checks import exists
from bridge.system.streams import has_typed_input, is_terminal
from bridge.text import setting
from bridge.twin.chosen_paths import ChosenPaths
from bridge.twin.creation import grow, staged_cluster
from bridge.twin.key_files import PASSWORD_VARIABLES
from bridge.twin.plan import Plan, plan_of

_KEYSTORE_PASSWORD_BYTES = 16


@dataclass(frozen=True)
class NewHome:
    """A new home. ``user`` is None if it is not activated; ``login`` is the file with the saved passwords, if any."""

    home: Path
    plan: Plan
    user: str | None
    passphrase: str | None = field(repr=False)
    login: Path | None = None
    keeps_passphrase: bool = False
    files: Files = field(default_factory=dict)


passphrase_option = click.option(
    "--passphrase", "sealed", is_flag=True, help="Protect the master key with a passphrase."
)

new_home_options = options(
    click.option(
        "--mode",
        type=AnySpelling(Mode),
        help="Mode of the HSM; cannot be changed later. fips enforces FIPS 140-3. By default "
        "non-fips; an hsm1.medium is always fips.",
    ),
    click.option(
        "--hsm-type",
        type=AnySpelling(HsmType),
        help="Type of the HSM; cannot be changed later. It limits the number of keys and users, and which key "
        "attributes can change. By default hsm2m.medium.",
    ),
    click.option(
        "--hsms",
        type=click.IntRange(1, MAX_HSMS),
        metavar="N",
        help="Number of HSMs; by default 2, or 1 for `init --as-aws=false`.",
    ),
    file_option(
        "--twin",
        "files",
        multiple=True,
        text="Copy users, keys, type, mode and HSM count from the output of `cloudhsm-cli user list`, "
        "`key list --verbose` and `aws cloudhsmv2 describe-clusters`, KMS keys from `aws kms describe-key` and "
        "`list-aliases`, and the keys' values from the files that `import` reads. A file or a folder; may be repeated.",
    ),
    passphrase_option,
    click.option(
        "--keep-login/--no-keep-login",
        default=None,
        help="Save the passwords to env.sh in the home, where the hsmbridge command finds them. The one for "
        "keystore files is HSMBRIDGE_KEYSTORE_PASSWORD, or else random. By default init asks.",
    ),
    click.option("--unactivated", is_flag=True, help="Set no admin password until `cluster activate`, as AWS does."),
)

NEW_HOME = (
    "HSMBRIDGE_HOME",
    "HSMBRIDGE_ADMIN_PASSWORD",
    "HSM_USER",
    "HSM_PASSWORD",
    "HSMBRIDGE_PASSPHRASE",
    "HSMBRIDGE_KEYSTORE_PASSWORD",
    "HSMBRIDGE_AS_AWS",
    *PASSWORD_VARIABLES,
)
"""The variables that :func:`make_home` reads."""


def make_home(
    home: Path,
    default_hsms: int | None = None,
    *,
    sealed: bool,
    keep_login: bool | None,
    unactivated: bool,
    **options: Any,
) -> NewHome:
    """Create a home from the values of :data:`new_home_options`.

    The home appears last, with all its files. So a process that is killed leaves a complete home, or none.

    Args:
        default_hsms: the number of HSMs, unless an option or a twin sets it; by default what the strict mode needs.
        sealed: protect the master key with a passphrase.
        keep_login: whether to save the passwords in the home. None asks the user, if there is a terminal.
        unactivated: set no password, and create no crypto user.

    Raises:
        click.UsageError: if options contradict each other, or a prompt is needed and there is no terminal.
        HsmError: ``ACTION_PROHIBITED`` as :func:`require_no_home`; other codes for an unfit name, password or twin,
            and if the disk fails.
    """
    if options.get("properties", NO_PROPERTIES).lines and has_hsm(home):
        command = f"hsmbridge update{option_for_home(home)} --properties FILE"
        raise HsmError(ReturnCode.ACTION_PROHIBITED, f"{not_empty_error(home).message} `{command}` adds what it lacks.")

    require_no_home(home)
    plan = plan_of(**options)
    if plan.kms_keys:
        plan = with_possible_kms_keys(plan)

    strictness = new_cluster_strictness()
    plan = replace(plan, hsms=plan.hsms or default_hsms or default_size(strictness))

    if not unactivated:
        return _make_activated(home, plan, strictness, sealed=sealed, keep_login=keep_login)
    if keep_login:
        raise click.UsageError("--keep-login has nothing to keep with --unactivated: nobody has a password yet.")
    return _make_unactivated(home, plan, strictness, sealed=sealed)


def _make_unactivated(home: Path, plan: Plan, strictness: Strictness, *, sealed: bool) -> NewHome:
    if plan.properties.lines:
        raise click.UsageError("--properties describes an active cluster: leave out --unactivated.")
    if plan.users or plan.keys:
        raise click.UsageError("An HSM has no users and keys with --unactivated: leave it out for this twin.")

    passphrase = new_passphrase(sealed)
    with exit_on_signals(), staged_home(home) as staged:
        create_unactivated_home(staged, passphrase=passphrase, mode=plan.mode, hsm_type=plan.hsm_type)
        with closing(Cluster(staged, lambda: passphrase)) as cluster:
            grow(cluster, plan)

        _finish(staged, plan, strictness)
        _add_kms_keys(home, plan, passphrase)
    return NewHome(home, plan, None, passphrase)


def _make_activated(
    home: Path, plan: Plan, strictness: Strictness, *, sealed: bool, keep_login: bool | None
) -> NewHome:
    admin_password = ask_secret(
        "HSMBRIDGE_ADMIN_PASSWORD", "New password for admin", new=True, check=password_rule(FIRST_ADMIN)
    )
    user, password = _first_user(plan)
    passphrase = new_passphrase(sealed)

    login = {"HSMBRIDGE_ADMIN_PASSWORD": admin_password, "HSM_USER": user, "HSM_PASSWORD": password}
    variables = _login_to_save(home, login, passphrase, keep_login)

    with exit_on_signals(), closing(ChosenPaths(plan.properties)) as paths, progress_line() as progress:
        shown = progress if is_terminal(sys.stderr) else None
        with staged_cluster(
            home,
            plan,
            progress=shown,
            user=user,
            passphrase=passphrase,
            admin_password=encode_password(admin_password),
            password=encode_password(password),
        ) as staged:
            _finish(staged, plan, strictness)
            staged_files = _machine_files(staged, plan, passphrase)
            files = {name: _moved(file, staged, home) for name, file in staged_files.items()}
            if variables:
                write_login(staged / LOGIN, variables | variables_of(files), _login_defaults(variables, plan))

            # A home may have the module's configuration before it has an HSM. The options then replace that file.
            replaces_options = LIBRARY in files and plan.properties.pkcs11 is None and exists(home / C_FILE)
            if replaces_options:
                (staged / C_FILE).unlink()

            paths.place(staged_files)
            _add_kms_keys(home, plan, passphrase)
            paths.keep()

        if replaces_options:
            with translate_errors(home):
                write_options(home / C_FILE, plan.properties.library_options)

    if not variables:
        return NewHome(home, plan, user, passphrase, files=files)
    keeps_passphrase = PASSPHRASE in variables
    return NewHome(home, plan, user, passphrase, login=home / LOGIN, keeps_passphrase=keeps_passphrase, files=files)


def _moved(file: Path, staged: Path, home: Path) -> Path:
    """Return the path that a file has once the staged home is in its place."""
    if file.is_relative_to(staged):
        return home / file.relative_to(staged)
    return file


def _login_defaults(variables: dict[str, str], plan: Plan) -> dict[str, str]:
    if KEYSTORE_PASSWORD in variables:
        return {}
    return {KEYSTORE_PASSWORD: plan.properties.keystore_password or secrets.token_hex(_KEYSTORE_PASSWORD_BYTES)}


def _first_user(plan: Plan) -> tuple[str, str]:
    """Return the name and the password of the first crypto user. The properties override the variables."""
    if plan.user and plan.passwords:
        return plan.user, plan.passwords[plan.user]

    if not setting("HSM_USER") and plan.user:
        user = plan.user
    else:
        user = ask("HSM_USER", "Name of the first crypto user", require_name)
    return user, ask_secret("HSM_PASSWORD", f"New password for crypto user {user}", new=True, check=password_rule(user))


def _machine_files(home: Path, plan: Plan, passphrase: str | None) -> Files:
    """Configure the PKCS#11 module, and return the files that the properties ask for."""
    properties = plan.properties
    if not properties.wants_files:
        return {}

    from bridge.pkcs11.build import MODULE

    # Outside a tree, the module has the HSM's switches, as Java has.
    switches = client_switches(properties.jce, properties.library_options)
    with closing(Cluster(home, lambda: passphrase)) as cluster:
        for hsm in cluster.all():
            hsm.configure(**switches._asdict())

    files = certificate_files(home)
    if IS_UNIX and exists(MODULE):
        with translate_errors(home):
            write_options(home / C_FILE, properties.library_options)
            files |= library_files(home, MODULE)
    return files


def with_possible_kms_keys(plan: Plan) -> Plan:
    """Check the KMS keys of a twin; without the packages for AWS's API, leave them out."""
    if not has_extra_aws():
        note = f"In the twin, KMS keys are left out: they need the packages that `{command_to_add('aws')}` installs."
        return replace(plan, kms_keys=(), notes=(*plan.notes, note))

    from bridge.aws.kms.twin_keys import require_fitting_files

    require_fitting_files(plan.kms_keys)
    return plan


def _add_kms_keys(home: Path, plan: Plan, passphrase: str | None) -> None:
    """Add the keys to the state of AWS's API, which may precede a home's HSM. A second attempt adds the rest."""
    if plan.kms_keys:
        from bridge.cli.session.twin_kms import add_kms_keys

        require_no_home(home)  # another process may have been quicker
        add_kms_keys(default_home(), plan, passphrase)


def _finish(home: Path, plan: Plan, strictness: Strictness) -> None:
    write_command(home)
    set_strictness(home, strictness)
    declare(home, plan.properties.declarations)

    # A twin copies an existing cluster, so it does not count as a new hsm1.medium.
    if plan.hsm_type is HsmType.HSM1_MEDIUM and not plan.is_twin:
        with translate_errors(home), closing(StoredCounts(home)) as observations:
            record_finding(observations, strictness, "hsm1-new")


def new_passphrase(sealed: bool) -> str | None:
    """Return the passphrase for a new home; None unless ``sealed`` asks for one, or the variable has one."""
    if sealed or os.environ.get(PASSPHRASE):
        return ask_secret(PASSPHRASE, "New passphrase for the master key", new=True)
    return None


def _login_to_save(home: Path, login: dict[str, str], passphrase: str | None, keep: bool | None) -> dict[str, str]:
    if keep is None and _can_ask():
        question = f"Keep the login in {home / LOGIN}, for other terminals? Only you can read that file."
        keep = click.confirm(question, default=passphrase is None, err=True)
    if not keep:
        return {}

    variables = {HOME: str(home), **login}
    if keystore_password := os.environ.get(KEYSTORE_PASSWORD):
        variables[KEYSTORE_PASSWORD] = keystore_password

    if passphrase is not None and _can_ask():
        question = "Keep the passphrase there too? Anybody who gets the home can then use the keys."
        if click.confirm(question, default=False, err=True):
            variables[PASSPHRASE] = passphrase
    return variables


def _can_ask() -> bool:
    """Return whether a person can answer. Input that is already waiting is pasted commands, not answers."""
    return is_terminal(sys.stdin) and not has_typed_input()
