"""The settings of the pytest plugin: its options, the ini file, the marker and ``hsmbridge.properties``."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

from bridge.system.path_checks import exists
from bridge.system.working_directory import in_folder, working_directory
from bridge.testing.fixture_options import FIXTURES, HELP, INI_TYPES, POLICY

if TYPE_CHECKING:
    from bridge.testing.plugin.fixture_hsm import TestHsm

# These would direct a test to the developer's own HSM.
OTHER_HSM = ("HSMBRIDGE_CONFIG", "HSMBRIDGE_CLUSTERS", "HSMBRIDGE_ENDPOINT", "CLOUDHSM_ROLE", "CLOUDHSM_PIN")

_NUMBERS = ("hsms", "rate")
_IN_TOML = {
    "as_aws": 'true, false or "limits"',
    **dict.fromkeys(_NUMBERS, "a number"),
    **dict.fromkeys(("twin", "classpath"), "a path, or a list of paths"),
    **dict.fromkeys(("accept", "expect"), 'a table such as { NAME = "REASON" }'),
}

_FOLDER = pytest.StashKey[str]()
_IN_FILE = pytest.StashKey[dict[str, Any]]()


def given(config: pytest.Config, name: str) -> Any:
    """Return an option of the command line, also before pytest has read conftest.py; None if there is none."""
    return getattr(config.option, name, None) or getattr(config.known_args_namespace, name, None)


def in_file(config: pytest.Config, name: str) -> Any:
    """Return a setting of pytest's own file as a text, or as a list if :data:`INI_TYPES` says so.

    Raises:
        pytest.UsageError: if its type in TOML makes no sense.
    """
    known = config.stash.setdefault(_IN_FILE, {})
    if name not in known:
        try:
            known[name] = config.getini(f"cloudhsm_{name}")
        except TypeError, pytest.UsageError:
            # pytest refuses every type of TOML but the declared one. Unions need pytest 9.2, and have no tables.
            if config.inipath is None or config.inipath.suffix != ".toml":
                raise
            known[name] = _from_toml(config.inipath, name)
    return known[name]


def _from_toml(file: Path, name: str) -> Any:
    import tomllib

    content = tomllib.loads(file.read_text(encoding="utf-8"))
    table = content.get("tool", {}).get("pytest", {}) | content.get("pytest", {})

    match INI_TYPES.get(name), table.get(f"cloudhsm_{name}"):
        case None, bool(value) if name == "as_aws":
            return str(value).lower()
        case None, int(number) | float(number) if name in _NUMBERS:
            return str(number)
        case "paths", str(path):
            return [file.parent / path]
        case "linelist", str(text):
            return [line.strip() for line in text.splitlines() if line.strip()]
        case "linelist", dict(reasons) if all(isinstance(reason, str) for reason in reasons.values()):
            return [f"{finding}={reason}" for finding, reason in reasons.items()]

    raise pytest.UsageError(f"hsmbridge: In {file}, cloudhsm_{name} takes {_IN_TOML.get(name, 'a text in quotes')}.")


def configured(config: pytest.Config, name: str) -> Any:
    """Return the value of an option, or else that of the ini file."""
    values = given(config, f"cloudhsm_{name}")
    if not values:
        return in_file(config, name)
    if INI_TYPES.get(name) == "paths":
        return values
    return values[-1]


def properties_file(config: pytest.Config) -> Path | None:
    """Return the file hsmbridge.properties of all tests. A path in the ini file begins at that file."""
    if named := given(config, "cloudhsm_properties"):
        return config.invocation_params.dir / os.path.expanduser(str(named[-1]))
    if named := in_file(config, "properties"):
        folder = config.inipath.parent if config.inipath else config.invocation_params.dir
        return folder / os.path.expanduser(str(named))
    return None


def class_path(config: pytest.Config) -> list[str]:
    """Return the project's jars and folders."""
    return [str(config.invocation_params.dir / path) for path in configured(config, "classpath")]


def require_class_path(config: pytest.Config) -> None:
    """Fail the test for a missing jar or folder, because the JVM would ignore it."""
    for entry in class_path(config):
        if not os.path.exists(entry.removesuffix("*")):
            pytest.fail(
                f"cloudhsm_classpath names {entry}, which does not exist. "
                "Build your Java code first, and name each folder or jar separately.",
                pytrace=False,
            )


def uses_hsm(item: pytest.Item) -> bool:
    """Return whether a test has the marker, or names a fixture of this plugin."""
    return not FIXTURES.isdisjoint(getattr(item, "fixturenames", ())) or bool(markers_of(item))


def markers_of(item: pytest.Item | None) -> list[pytest.Mark]:
    """Return a test's markers ``cloudhsm``, the nearest last."""
    return list(item.iter_markers("cloudhsm"))[::-1] if item else []


def shape_of(config: pytest.Config, item: pytest.Item | None) -> Any:
    """Return the options of a test's HSM. The nearest marker has the highest priority, and the ini file the lowest."""
    shape = {name: configured(config, name) for name in HELP}
    shape["properties"] = properties_file(config)
    for marker in markers_of(item):
        if marker.args:
            pytest.fail('The marker cloudhsm takes named arguments, such as mode="fips".', pytrace=False)
        shape |= marker.kwargs

    shape = {name: value for name, value in shape.items() if name not in POLICY and value not in (None, "", [])}

    if "properties" in shape:
        shape["properties"] = _found(config, shape["properties"])
    if "twin" in shape:
        twins = [shape["twin"]] if isinstance(shape["twin"], str | os.PathLike) else shape["twin"]
        shape["twin"] = [_found(config, twin) for twin in twins]
    return shape


def _found(config: pytest.Config, name: str | os.PathLike[str]) -> Path:
    """Return a path from the test's working directory if it exists there, or else from where pytest was started."""
    path = Path(os.path.expanduser(name))
    return path.absolute() if exists(path) else config.invocation_params.dir / path


def _has_own_file(item: pytest.Item | None) -> bool:
    return any("properties" in marker.kwargs for marker in markers_of(item))


def has_file(config: pytest.Config, item: pytest.Item | None) -> bool:
    """Return whether a setting or a test's marker names hsmbridge.properties."""
    return bool(configured(config, "properties")) or _has_own_file(item)


def reading_files(config: pytest.Config, item: pytest.Item | None) -> AbstractContextManager[None]:
    """Keep a test's working directory from the paths of hsmbridge.properties, unless its marker names the file."""
    if not configured(config, "properties") or _has_own_file(item):
        return nullcontext()
    return in_folder(config.stash.get(_FOLDER, config.invocation_params.dir))


def note_working_directory(config: pytest.Config) -> None:
    """Note where the paths of hsmbridge.properties begin; conftest.py may have left the folder of pytest's start."""
    config.stash[_FOLDER] = working_directory()


@contextmanager
def without_traceback() -> Iterator[None]:
    """Fail a test for a mistake in its HSM's options. In a traceback, pytest would show the passwords."""
    from bridge.engine.errors import HsmError

    try:
        yield
    except (HsmError, OSError, RuntimeError) as error:
        raise pytest.fail.Exception(str(error), pytrace=False) from None


def machine_variables(config: pytest.Config, hsm: TestHsm) -> dict[str, str]:
    """Make the machine's files, and return their variables.

    Raises:
        HsmError: for a chosen path that cannot be used, or that the workers of pytest-xdist would share.
    """
    from bridge.client.machine_files import variables_of
    from bridge.twin.chosen_paths import chosen_paths, shared_path_error

    chosen = chosen_paths(hsm.paths)
    if chosen and getattr(config, "workerinput", {}).get("workercount", 1) > 1:
        raise shared_path_error(*chosen.popitem())
    return variables_of(hsm.files)
