"""The options that select the HSM (``--home``, ``--cluster-id``, ``--endpoint``) and the strict mode.

In a tree's cloudhsm-cli only its configuration file selects the HSM, and ``--cluster-id`` a cluster of that file.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from pathlib import Path
from typing import Any, NamedTuple

import click

from bridge.cli.terminal.help import environment
from bridge.cli.terminal.options import Decorator, options
from bridge.client.tree import Component
from bridge.quoting import printable
from bridge.text import absolute_path, path_setting, setting

HOME = "HSMBRIDGE_HOME"
ENDPOINT = "HSMBRIDGE_ENDPOINT"

FOR_ONE_COMMAND = "cluster_id"
"""The only one of these options that a command takes inside interactive mode."""


class Connection(NamedTuple):
    """A daemon's endpoint (``unix:PATH`` or ``HOST:PORT``) with its TLS files, or else a cluster.

    The cluster is one of a tree's configuration file if ``config`` names that, or else on this machine.
    """

    endpoint: str | None = None
    ca: Path | None = None
    certificate: Path | None = None
    key: Path | None = None
    cluster: str | None = None
    config: Path | None = None


DEFAULT_HSM = Connection()

_TREE_CLI = ContextVar[Component | None]("tree_cli", default=None)


@contextmanager
def in_tree(component: Component) -> Iterator[None]:
    """Run the commands of a block as a tree's cloudhsm-cli."""
    token = _TREE_CLI.set(component)
    try:
        yield
    finally:
        _TREE_CLI.reset(token)


def tree_cli() -> Component | None:
    """Return the component that runs the command; None for ``hsmbridge``."""
    return _TREE_CLI.get()


def cluster_id(value: str) -> str:
    """Parse a cluster identifier.

    Raises:
        ValueError: if it is empty, because that would select another HSM.
    """
    if not value:
        raise ValueError("it is empty. Is it a variable that this shell does not have?")
    return value


def _store_option(context: click.Context, parameter: click.Parameter, value: Any) -> None:
    is_for_one_command = parameter.name == FOR_ONE_COMMAND
    is_interactive = context.find_root().obj is not None
    if value is not None and is_interactive and not is_for_one_command:
        program = "cloudhsm-cli" if tree_cli() else "hsmbridge"
        raise click.UsageError(
            f"{parameter.opts[0]} is given to `{program} interactive` itself; its session stays where it is."
        )

    if parameter.name == "home":
        _export_home(value)
    if value is not None:
        context.meta[f"{__name__}.{parameter.name}"] = value


def _export_home(option: str | None) -> None:
    """Put the absolute home in its variable: daemons, JVMs and their children read it too, some from other folders."""
    home = absolute_path(option) if option else path_setting(HOME)
    if home:
        os.environ[HOME] = str(home)


def _stored_option(name: str) -> Any:
    context = click.get_current_context(silent=True)
    if not context:
        return None
    return context.meta.get(f"{__name__}.{name}")


def _option(name: str, metavar: str, text: str, kind: Any = None) -> Decorator:
    return click.option(name, metavar=metavar, type=kind, expose_value=False, callback=_store_option, help=text)


home_option = _option(
    "--home",
    "DIR",
    f"The home: the folder with your HSMs. By default ${HOME}, or hsmbridge in your folder for user data.",
    click.Path(),
)
hsm_options = options(
    home_option,
    _option("--cluster-id", "ID", "Cluster of the HSM; `hsmbridge status` shows the default.", cluster_id),
)


def home_command(
    group: click.Group, name: str | None = None, *variables: str, where: Decorator = home_option
) -> Decorator:
    """Add a command to a group, with the options ``where``; its help lists the variables."""
    return lambda function: group.command(name, epilog=environment(HOME, *variables))(where(function))


STRICT_OPTIONS = {
    "--as-aws": "Refuse what AWS is known to refuse, as HSMBRIDGE_AS_AWS=true does.",
    "--aws-limits": "Apply AWS's rates and other limits too, as HSMBRIDGE_AS_AWS=limits does.",
}


def set_strict_mode(option: str) -> None:
    """Apply one of :data:`STRICT_OPTIONS` to the variable that sessions and child processes read."""
    from bridge.engine.findings.strict_mode import VARIABLE  # loads the engine, which the help does not need

    if setting(VARIABLE).lower() == "limits":
        return

    if option == "--aws-limits":
        os.environ[VARIABLE] = "limits"
    else:
        os.environ[VARIABLE] = "true"


def _strict_option(name: str) -> Decorator:
    def apply(context: click.Context, _parameter: click.Parameter, is_given: bool) -> None:
        if is_given:
            context.meta[f"{__name__}.strict"] = True
            set_strict_mode(name)

    return click.option(name, is_flag=True, expose_value=False, callback=apply, help=STRICT_OPTIONS[name])


strict_options = options(*map(_strict_option, STRICT_OPTIONS))


def has_strict_option() -> bool:
    """Return whether ``--as-aws`` or ``--aws-limits`` was given, and not only their variable."""
    return _stored_option("strict") is not None


def _state_strictness(context: click.Context, _parameter: click.Parameter, value: str | None) -> None:
    from bridge.engine.findings.strict_mode import VARIABLE, Strictness, strictness_of

    if value is None:
        return

    context.meta[f"{__name__}.strict"] = True
    if strictness_of(value) is Strictness.ON:
        set_strict_mode("--as-aws")
    else:
        os.environ[VARIABLE] = value


new_strictness_options = options(
    click.option(
        "--as-aws",
        is_flag=False,
        flag_value="true",
        metavar="[true|false]",
        expose_value=False,
        callback=_state_strictness,
        help="Refuse what AWS is known to refuse, as HSMBRIDGE_AS_AWS=true does and a new cluster does anyway; "
        "with false, as with HSMBRIDGE_AS_AWS=false, only report it.",
    ),
    _strict_option("--aws-limits"),
)
"""The options of the commands that give a home its strict mode. Only they can turn it off."""

connection_options = options(
    hsm_options,
    _option("--endpoint", "ADDRESS", f"Daemon that has the HSM: unix:PATH or HOST:PORT; by default ${ENDPOINT}."),
    _option("--hsm-ca-cert", "FILE", "CA of the daemon's certificate.", click.Path(path_type=Path)),
    _option("--client-cert", "FILE", "Certificate to show the daemon.", click.Path(path_type=Path)),
    _option("--client-key", "FILE", "Private key of that certificate.", click.Path(path_type=Path)),
    strict_options,
)
CONNECTION_OPTIONS = {option.name: option for option in click.command()(connection_options(lambda: None)).params}
"""The same as objects, for command classes."""

_tree_options = options(
    _option("--cluster-id", "ID", "The cluster, if the configuration file has several.", cluster_id),
    _option("--config", "FILE", "Another configuration file.", click.Path(path_type=Path)),
)
TREE_OPTIONS = click.command()(_tree_options(lambda: None)).params
"""The options that replace them in a tree's cloudhsm-cli."""


def named_cluster() -> str | None:
    """Return the value of ``--cluster-id``."""
    return _stored_option("cluster_id") or None


def has_home_option() -> bool:
    """Return whether ``--home`` was given."""
    return _stored_option("home") is not None


def hsm_home() -> Path:
    """Return the folder of the local HSM that the options select.

    Raises:
        HsmError: as :func:`bridge.cli.session.cluster_home.find_home`.
    """
    from bridge.cli.session.cluster_home import find_home

    return find_home(named_cluster())


def daemon_home() -> Path:
    """Return the folder of the daemon that serves the HSM of :func:`hsm_home`."""
    from bridge.locate.default_hsm import default_hsm

    if named_cluster() is None:
        return default_hsm().daemon_home
    return hsm_home()


def connection() -> Connection:
    """Return the HSM that options and variables select.

    Raises:
        click.UsageError: if they name both a daemon and a folder, or TLS files without a daemon.
    """
    if component := tree_cli():
        return Connection(cluster=named_cluster(), config=_stored_option("config") or component.config)

    cluster = _stored_option("cluster_id")
    endpoint = _stored_option("endpoint")
    in_folder = has_home_option() or cluster is not None
    if endpoint is None and not in_folder:
        endpoint = setting(ENDPOINT) or None
    if endpoint is not None and in_folder:
        raise click.UsageError("--endpoint names a daemon, --home and --cluster-id a home: give one of them.")

    ca = _stored_option("hsm_ca_cert")
    certificate = _stored_option("client_cert")
    key = _stored_option("client_key")
    if endpoint is None and (ca or certificate or key):
        raise click.UsageError(f"--hsm-ca-cert, --client-cert and --client-key go with --endpoint or {ENDPOINT}.")

    return Connection(endpoint, ca, certificate, key, cluster)


def home_of(where: Connection) -> Path | None:
    """Return the resolved home of a local HSM; None for one that a daemon serves."""
    from bridge.cli.session.cluster_home import find_home

    if where.endpoint is None and where.config is None:
        return Path(os.path.realpath(find_home(where.cluster)))  # resolve() raises for a loop of links
    return None


def require_local_hsm() -> None:
    """Check that the HSM is on this machine, for a tool that opens the folder of each HSM itself.

    Raises:
        click.UsageError: if ``HSMBRIDGE_ENDPOINT`` is set, and no option overrides it.
    """
    if os.environ.get(ENDPOINT) and not has_home_option() and named_cluster() is None:
        raise click.UsageError(
            f"{click.get_current_context().info_name} works with HSMs in a home on this machine, and not through the "
            f"daemon that {ENDPOINT} names: give --home or --cluster-id."
        )


def warn_of_other_endpoint(command: str) -> None:
    """Warn that a command works on the local home, although the variables send programs to another HSM."""
    if doubt := other_endpoint(command):
        click.echo(f"hsmbridge: {doubt}", err=True)


def other_endpoint(command: str) -> str:
    """Return that warning; empty if the variables and the options agree."""
    from bridge.store import default_home

    endpoint = setting(ENDPOINT)
    if not endpoint or has_home_option() or named_cluster() or _is_own_endpoint(default_home(), endpoint):
        return ""
    return (
        f"This command works on {printable(default_home())}, whatever {ENDPOINT} names. "
        f"For a container, run `docker exec CONTAINER hsmbridge {command}`."
    )


def _is_own_endpoint(home: Path, endpoint: str) -> bool:
    """Return whether an endpoint is one of a home. Containers share a port, so a named CA decides instead."""
    from bridge.server.endpoint import trusts_home
    from bridge.server.status import read_status
    from bridge.store.disk.errors import translate_errors

    with translate_errors(home):
        if endpoint.startswith("unix:"):
            return Path(endpoint.removeprefix("unix:")).resolve().is_relative_to(home.resolve())

        if setting("HSMBRIDGE_TLS_CA_DATA") or setting("HSMBRIDGE_TLS_CA"):
            return trusts_home(home)

        ports = {str(address).rpartition(":")[2] for address in read_status(home).facts.get("listen") or ()}
        return endpoint.rpartition(":")[2] in ports
