"""Bring a home up to ``hsmbridge.properties``, prompting for passwords that neither variables nor the home have."""

from __future__ import annotations

import os
from collections.abc import Iterable, Mapping
from contextlib import closing
from functools import cache
from pathlib import Path
from typing import NamedTuple

from bridge.cli.commands.aws.volume import adopt_plan
from bridge.cli.session.login import own_credentials
from bridge.cli.session.login_file import PASSWORD, USER, add_to_login, default_in_login, kept_login
from bridge.cli.session.new_home import with_possible_kms_keys
from bridge.cli.session.prompts import ask, ask_passphrase, ask_secret, encode_password, password_rule
from bridge.cli.terminal.progress import exit_on_signals, progress_line
from bridge.client.machine_files import (
    LIBRARY,
    SUNPKCS11,
    SUNPKCS11_FILE,
    Files,
    certificate_files,
    library_files,
    variables_of,
    write_options,
)
from bridge.cluster import Cluster
from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.engine import HsmError, Role, SessionRules
from bridge.engine.model.users import require_name
from bridge.properties.settings import Properties
from bridge.store import default_home
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import C_FILE, KEYSTORE_PASSWORD, LOGIN
from bridge.system import IS_UNIX
from bridge.system.locks import SideLock
from bridge.system.path_checks import exists
from bridge.text import setting
from bridge.twin.chosen_paths import ChosenPaths
from bridge.twin.plan import Plan, plan_of
from bridge.update.changes import Changes
from bridge.update.contents import Access, add_contents
from bridge.update.settings import Shape, add_declarations, compare_shape, compare_switches, count_hsms


class UpdatedHome(NamedTuple):
    """``variables`` name the files of a home that has got something, and has no kept login to name them."""

    plan: Plan
    changes: Changes
    variables: Mapping[str, str]


def update_home(home: Path, properties: Properties, twin: Iterable[Path], options: Shape) -> UpdatedHome:
    """Add what a home lacks. The ``options`` override the properties.

    Raises:
        click.UsageError: if a prompt is needed, and there is no terminal.
        HsmError: for a mistake in a file or a wrong password, and as :func:`add_contents`.
    """
    passphrase = None  # stays so unless the home has one

    def remember_passphrase() -> str:
        nonlocal passphrase
        passphrase = ask_passphrase(home)
        return passphrase

    changes = Changes()
    with closing(Cluster(home, remember_passphrase)) as cluster:
        settings = cluster.settings
        plan = plan_of(twin, hsm_type=settings.hsm_type, mode=settings.mode, hsms=options.hsms, properties=properties)
        if plan.kms_keys:
            plan = with_possible_kms_keys(plan)
        access = _log_in(cluster, plan)

        # keytool and `import` take this lock to write a keystore file of the home.
        with exit_on_signals(), InterProcessLock(home, SideLock), progress_line() as progress:
            add_contents(cluster, plan, access, progress, changes)
            if plan.kms_keys:
                from bridge.cli.session.twin_kms import add_kms_keys

                changes.add("KMS keys", add_kms_keys(default_home(), plan, passphrase))

            # The container ignores chosen paths, and gives out the files and follows the findings at each start.
            variables = (
                {} if adopt_plan(home, plan, count_hsms(cluster)) else _update_machine(home, properties, changes)
            )

        compare_shape(cluster, options.over(plan), changes)
        compare_switches(cluster, properties, changes)
    return UpdatedHome(plan, changes, variables)


def _log_in(cluster: Cluster, plan: Plan) -> Access:
    """Log in as admin. Like ``init``, this is no part of what the report judges."""
    admin = own_credentials(Role.ADMIN, cluster.home)
    session = cluster.open_session(SessionRules(internal=True))
    admin.log_in(session)

    kept = kept_login(cluster.home)
    user = plan.properties.default_user or setting(USER) or kept.get(USER) or plan.user or ""
    if not user and plan.keys:
        user = ask(USER, "Crypto user for the new keys", require_name)

    @cache
    def password_of(role: Role) -> bytes:
        if role is Role.ADMIN:
            return admin.password
        known = plan.passwords.get(user) or kept.get(PASSWORD)
        prompt = "Password for the twin's new crypto users"
        return encode_password(known or ask_secret(PASSWORD, prompt, new=True, check=password_rule(user)))

    store_passwords = [os.environ.get(KEYSTORE_PASSWORD, ""), kept.get(KEYSTORE_PASSWORD, "")]
    return Access(session, user.lower(), password_of, store_passwords)


def _update_machine(home: Path, properties: Properties, changes: Changes) -> Mapping[str, str]:
    """Follow the lines that are about this machine. Return the variables of :class:`UpdatedHome`."""
    add_declarations(home, properties.declarations, changes)
    with translate_errors(home):
        files = _machine_files(home, properties, changes)
        _place(files, properties, changes)
        if not exists(home / LOGIN):
            return variables_of(files) if changes.added else {}
        changes.add(LOGIN, add_to_login(home / LOGIN, variables_of(files)))

    _compare_login(home, properties, changes)
    return {}


def _compare_login(home: Path, properties: Properties, changes: Changes) -> None:
    user = properties.environment_login
    if user and (kept := kept_login(home).get(USER, user).lower()) != user:
        changes.differs(f"{LOGIN} logs in as {kept!r}, not as {user!r}.", f"Change {USER} and {PASSWORD} in that file.")

    # `init` has chosen this one. Any other is the user's own, for other keystore files too.
    password = properties.keystore_password
    if password and default_in_login(home / LOGIN, KEYSTORE_PASSWORD) not in (None, password):
        remedy = f"Give {KEYSTORE_PASSWORD} the value of keystore-password in that file."
        changes.differs(f"{LOGIN} has another password for keystore files.", remedy)


def _machine_files(home: Path, properties: Properties, changes: Changes) -> Files:
    """Return the files that the properties ask for, after writing those of the PKCS#11 module that are missing."""
    if not properties.wants_files:
        return {}

    from bridge.pkcs11.build import MODULE

    files = certificate_files(home)
    if IS_UNIX and exists(MODULE):
        if not exists(home / C_FILE):
            write_options(home / C_FILE, properties.library_options)
        if not exists(home / SUNPKCS11_FILE):
            library_files(home, MODULE)
            changes.add("files", [SUNPKCS11_FILE])
        files |= {LIBRARY: MODULE, SUNPKCS11: home / SUNPKCS11_FILE}
    return files


def _place(files: Files, properties: Properties, changes: Changes) -> None:
    """Renew the copies at the chosen paths, as ``init`` has left them."""
    try:
        with closing(ChosenPaths(properties)) as paths:
            changes.add("chosen paths", map(str, paths.renew(files)))
    except HsmError as error:
        remedy = "If you have changed the copy, move it away, and update again. Add your entries to the home's file."
        changes.differs(error.message, remedy)
