"""Read and check a file."""

from __future__ import annotations

import difflib
import re
from dataclasses import replace
from functools import lru_cache
from pathlib import Path
from typing import Any

from bridge.engine.errors import HsmError
from bridge.engine.model.profiles import mode_of
from bridge.manual import link
from bridge.production.declarations import REJECTED, VERBS, checked_reasons
from bridge.properties.ambiguities import in_encoding
from bridge.properties.key_lines import certificate_line
from bridge.properties.limits import require_within_limits
from bridge.properties.lines import Line, Mistake, WrongStart, bare, lines_of, unescaped, unquoted, with_slashes
from bridge.properties.option_ambiguities import ambiguities_of
from bridge.properties.places import content_of
from bridge.properties.settings import NO_PROPERTIES, SETTINGS, Entry, Properties, Setting
from bridge.spellings import nearest, plain
from bridge.system.working_directory import working_directory
from bridge.text import absolute_path, strip_bom_and_newline

_MAX_KEY_LENGTH = 64  # of a misspelt key
_WHERE_A_LABEL_ENDS = "If the label has a colon or a blank, write ` = ` after it."


def _stem(key: str) -> str:
    """Return what all spellings of a key share, up to its first dot and with it."""
    kind, dot, _ = key.partition(".")
    return plain(kind) + dot


_FIELDS = {_stem(setting.key): name for name, setting in SETTINGS.items()}


def read_properties(file: Path | str | None) -> Properties:
    """Return what a file says; nothing for None. It is parsed once for a working directory, unless it changes.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if it cannot be read, or with the line of its first mistake.
    """
    if not file:
        return NO_PROPERTIES

    path = absolute_path(strip_bom_and_newline(str(file)))
    return _parse(path, content_of(path), working_directory())


@lru_cache(maxsize=16)
def _parse(file: Path, content: bytes, _folder: str) -> Properties:
    """The paths of its lines begin in the working directory, so the cache must know that too."""
    return parse_properties(file, content)


def parse_properties(file: Path, content: bytes) -> Properties:
    """Return what the content of a file says.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` with the line of its first mistake.
    """
    lines = [(_field_of(line), line) for line in lines_of(file, content)]
    require_within_limits(lines)

    values: dict[str, Any] = {"lines": {}, "ambiguous": []}
    seen: dict[tuple[str, str], Line] = {}
    for field, line in lines:
        setting = SETTINGS[field]
        if field in VERBS:
            line = _with_scope_in_key(line)

        ambiguities = [*in_encoding(line, takes_comment=setting.takes_comment), *setting.ambiguities(line)]
        values["ambiguous"] += ambiguities
        try:
            entry = _add_line(values, field, line)
        except HsmError:
            if ambiguities:  # the likelier cause
                raise ambiguities[0].error() from None
            raise

        earlier = seen.setdefault((field, entry.name), line)
        if earlier is not line:
            cause = f"Line {earlier.number} has the same key. Keep one of them."
            if len(_readings(line, setting)) > 1:
                cause += f" {_WHERE_A_LABEL_ENDS}"
            raise line.error(cause)

    for field in values.keys() & VERBS.keys():
        values[field] = checked_reasons(values[field])  # without retired findings

    properties = _with_ambiguous_options(Properties(**values))
    _require_consistent(properties)
    if name := next((each for each in properties.rejected if each in properties.accepted), None):
        raise seen[REJECTED, name].error(f"Another line accepts {name} everywhere. Give that a scope, or delete one.")
    return properties


def _with_ambiguous_options(properties: Properties) -> Properties:
    """Only the whole file tells whether a word of a subject is a user or a label."""
    known = {name.lower() for name in (*properties.users, *properties.keys, *properties.certificates)}
    found = list(properties.ambiguous)
    for key in properties.keys.values():
        found += key.ambiguities(known)
    for label, each in properties.certificates.items():
        found += ambiguities_of(each.line, certificate_line(label), each.options, known)
    return replace(properties, ambiguous=sorted(found, key=lambda each: each.line.number))


def _with_scope_in_key(line: Line) -> Line:
    """Java's format ends a key at a blank or a colon. The rest of a scope would then be a part of the reason."""
    text = re.sub(r"^([^\s=:@]+)\s*@\s*", r"\1@", line.text)
    if re.match(r"[^\s=:@]+@", text) and not re.match(r"[^\s=:]+\s*(=|:\s)", text):
        raise line.error(
            "After the @ comes one package or class, without a line number, and then `=`.", SETTINGS["accepted"].example
        )
    return replace(line, text=text)


def _add_line(values: dict[str, Any], field: str, line: Line) -> Entry:
    """Add the first reading of a line that has no mistake, and return it."""
    setting = SETTINGS[field]
    mistakes = []
    wrong_starts = []
    for key, value in _readings(line, setting):
        try:
            entry = _entry(line, setting, key, value)
            _add(values, field, entry)
            return entry
        except WrongStart as mistake:
            wrong_starts.append(mistake)
        except Mistake as mistake:
            mistakes.append(mistake)
        except HsmError as error:
            mistakes.append(Mistake(error.message))

    likeliest = [*mistakes, *wrong_starts][0]
    if not mistakes and line.split_at_equals() != line.split(has_free_name=True):
        # An example could be for another label than the user means.
        raise line.error(f"{likeliest.message} {_WHERE_A_LABEL_ENDS}")
    raise line.error(likeliest.message, likeliest.example or setting.example)


def _readings(line: Line, setting: Setting) -> list[tuple[str, str]]:
    """Return key and value. Java's format ends a label at a colon or a blank, but people mean it to go up to ``=``."""
    if setting.placeholder not in ("LABEL", "FILE"):
        return [line.split()]

    usual = line.split(has_free_name=True)
    longer = line.split_at_equals()
    if longer is None or longer[0] == usual[0]:
        return [usual]
    return [usual, longer]


def _add(values: dict[str, Any], field: str, entry: Entry) -> None:
    setting = SETTINGS[field]
    values["lines"].setdefault(field, entry.line)
    if entry.name:
        values.setdefault(field, {})[entry.name] = setting.parse(entry)
    elif setting.parses_blank or bare(entry.written):
        values[field] = setting.parse(entry)


def _field_of(line: Line) -> str:
    written, value = line.split()
    key = unescaped(with_slashes(written))
    field = _FIELDS.get(_stem(key))
    # The second spelling is that of the system properties, in which keystore.password is no further file.
    if field in (None, "keystores"):
        field = _FIELDS.get(plain(key.replace(".", ""))) or field
    if field is None:
        raise _unknown_key(line, key, has_value=bool(value.strip("= \t")))
    return field


def _unknown_key(line: Line, key: str, *, has_value: bool) -> HsmError:
    stem = _stem(key.removeprefix("hsmbridge."))[:_MAX_KEY_LENGTH]
    meant = nearest(stem, _FIELDS)
    setting = SETTINGS[_FIELDS[meant]]

    # Any other text may be a password that has slipped into a line of its own.
    is_misspelt = has_value and (meant.endswith(stem) or difflib.SequenceMatcher(None, stem, meant).ratio() > 0.5)
    cause = f'There is no key "{key[:_MAX_KEY_LENGTH]}".' if is_misspelt else "There is no such key."
    advice = f"The nearest is {setting.key}, and {link('docs/reference/settings.md#all-settings')} lists all."
    return line.error(f"{cause} {advice}", setting.example)


def _entry(line: Line, setting: Setting, key: str, value: str) -> Entry:
    placeholder = setting.placeholder
    if not placeholder:
        return Entry(line, "", value)

    if placeholder == "FILE":
        key = with_slashes(key)
    name = unquoted(unescaped(key).partition(".")[2].strip())
    if not name:
        raise Mistake(f"The key lacks its {placeholder.lower()} after the dot.")
    if placeholder == "NAME":
        own, at, scope = name.partition("@")
        name = own.lower() + at + scope
    return Entry(line, name, value)


def _require_consistent(properties: Properties) -> None:
    if properties.environment_login and properties.environment_login not in properties.users:
        example = f"environment-login = {next(iter(properties.users))}" if properties.users else ""
        raise properties.lines["environment_login"].error(
            "environment-login is the name of a user, but no line user.NAME has it. Add one, or correct the name.",
            example or SETTINGS["users"].example,
        )

    for name, chosen in properties.keystore_paths.items():
        if chosen and name not in properties.keystores:
            raise chosen.line.error("No line declares a keystore file of this name.", f"keystore.{name} = ITS_LABELS")

    if properties.hsm_type and properties.mode:
        try:
            mode_of(properties.hsm_type, properties.mode)
        except HsmError as error:
            raise properties.lines["mode"].error(error.message, SETTINGS["mode"].example) from None
