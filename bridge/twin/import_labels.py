"""Give imported keys the labels of the lines ``label.FILE``, or the alias that Java gives a key without a name."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from bridge.engine import HsmError
from bridge.engine.keys.material import describe
from bridge.importing.entries import Source, SourceKey
from bridge.properties.key_lines import KeyLine
from bridge.properties.lines import Line, escaped
from bridge.properties.settings import LabelLine, Properties
from bridge.quoting import some_labels
from bridge.twin.differences import Differences
from bridge.twin.key_files import GivenKey
from bridge.twin.keys import PlannedKey
from bridge.twin.material import kind_name, without_listed

_JAVA_ALIAS = "1"
"""The JDK's PKCS12 keystore numbers the keys that have no friendlyName."""


class _Place(NamedTuple):
    """Where an imported key is."""

    path: Path
    alias: str


def with_labels(sources: Mapping[Path, Source], properties: Properties) -> dict[Path, Source]:
    """Return the files' keys with the labels of the lines as their aliases.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` with a line that names no key, several, or the key of another line.
    """
    full_names: dict[_Place, str] = {}
    by_name = defaultdict[str, list[_Place]](list)
    for file, each in properties.imports.items():
        for key in sources[each.path].keys:
            place = _Place(each.path, key.alias)
            full_names[place] = f"{file}:{key.alias}"
            for name in set(map(str.lower, _names(file, each.path, key))):
                by_name[name].append(place)

    lines: dict[_Place, LabelLine] = {}
    for name, label in properties.labels.items():
        earlier = lines.setdefault(_only_place(by_name[name.lower()], full_names, label), label)
        if earlier is not label:
            raise label.line.error(f"Line {earlier.line.number} gives the same key a label. Keep one of them.")

    return {path: _relabelled(path, source, lines) for path, source in sources.items()}


def _names(file: str, path: Path, key: SourceKey) -> list[str]:
    files = [file, path.name]
    aliases = [key.alias, _JAVA_ALIAS] if key.is_nameless else [key.alias]
    return [*files, *aliases, *(f"{name}:{alias}" for name in files for alias in aliases)]


def _only_place(places: Sequence[_Place], full_names: Mapping[_Place, str], label: LabelLine) -> _Place:
    if len(set(places)) == 1:
        return places[0]
    if not full_names:
        raise label.line.error("No key is imported. Add a line for its file.", "import.test-keys.p12 = changeit")

    choices = [full_names[each] for each in places or full_names]
    cause = "Several imported keys have this name" if places else "No imported key has this name"
    raise label.line.error(f"{cause}. Choose among {some_labels(choices)}.")


def label_line(name: str, label: str) -> str:
    """Return the line that gives a label to the key with a name."""
    return f"label.{escaped(name)} = {label}"


def _relabelled(path: Path, source: Source, lines: Mapping[_Place, LabelLine]) -> Source:
    keys = []
    for key in source.keys:
        if line := lines.get(_Place(path, key.alias)):
            key = replace(key, alias=line.label, is_nameless=False)
        keys.append(key)
    return replace(source, keys=keys)


def with_java_alias(
    imported: Mapping[GivenKey, Line], planned: Sequence[PlannedKey], properties: Properties, differences: Differences
) -> Mapping[GivenKey, Line]:
    """Give a line ``key.1`` the only key of its kind that has no name, neither in its file nor in another line."""
    if not properties.takes_nameless_key:
        return imported

    line = properties.keys.get(_JAVA_ALIAS)
    nameless = [key for key in imported if key.is_nameless]
    if line is None or not nameless or any(key.names[0] == _JAVA_ALIAS for key in imported):
        return imported

    in_use = {label.lower() for label in (*(each.key.label for each in planned), *properties.certificates)}
    renamed = {key: replace(key, names=(_JAVA_ALIAS,)) for key in nameless if key.names[0].lower() not in in_use}
    unfit = without_listed(planned, list(renamed.values()))
    fitting = {key: new for key, new in renamed.items() if new not in unfit}
    if len(fitting) == 1:
        return {fitting.get(key, key): its_line for key, its_line in imported.items()}

    # Nobody takes a pair for a secret key, but people get a size or a curve wrong.
    if alike := [key for key in renamed if (key.secret_type is not None) == ("key-length-bytes" in line.attributes)]:
        differences.refusals.append(_refusal(line, list(fitting), alike))
    return imported


def _refusal(line: KeyLine, fitting: Sequence[GivenKey], alike: Sequence[GivenKey]) -> HsmError:
    labels = [key.names[0] for key in fitting or alike]
    if fitting:
        cause = f"Several imported keys without a name fit this line: {some_labels(labels)}. Add a line to choose one."
        example = label_line(labels[0], _JAVA_ALIAS)
    else:
        kind = kind_name(describe(alike[0].value, alike[0].secret_type))
        cause = f"The imported key {labels[0]!r} has no name, but is {kind}. To take it, give this line that kind."
        example = ""
    own_name = label_line(labels[-1], labels[-1])
    return line.line.error(f"{cause} For a new key, name each imported one, as in `{own_name}`.", example)
