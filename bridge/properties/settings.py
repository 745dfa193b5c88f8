"""The table of settings. A new one is a field of :class:`Properties`, and a function that parses its value."""

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import KW_ONLY, dataclass, field
from enum import StrEnum
from functools import partial
from pathlib import Path
from typing import Annotated, NamedTuple

from bridge.engine.limits import MAX_HSMS
from bridge.engine.model.passwords import require_password
from bridge.engine.model.profiles import HsmType, Mode
from bridge.production.declarations import Declarations, checked_reasons
from bridge.production.judge import FailOn
from bridge.properties import ambiguities
from bridge.properties.key_lines import CertificateLine, KeyLine, parse_certificate, parse_key
from bridge.properties.keystore_lines import KeystoreLine, parse_keystore
from bridge.properties.lines import Ambiguity, Line, Mistake, WrongStart, bare, shown, unescaped, unquoted, with_slashes
from bridge.properties.option_values import label, user_name
from bridge.properties.places import NamedPath, find_import, find_twin
from bridge.properties.switches import Options, parse_switches
from bridge.quoting import one_of
from bridge.spellings import member_of
from bridge.text import FALSE_WORDS, TRUE_WORDS, absolute_path

_NO_PATH = re.compile(r"(?i)[$=]|%\w+%|^(classpath|file):|/$|^(false|no|off)$")


class Entry(NamedTuple):
    """A line, split. ``name`` is the part of its key after the first dot, and ``written`` its value with escapes."""

    line: Line
    name: str
    written: str

    @property
    def value(self) -> str:
        """The whole value."""
        return unescaped(self.written)

    @property
    def word(self) -> str:
        """The value without a comment and quotes."""
        return bare(self.value)

    @property
    def path(self) -> str:
        """The same for a path, whose backslashes are separators."""
        return bare(unescaped(with_slashes(self.written)))


@dataclass(frozen=True)
class Setting:
    """A key of the file.

    Attributes:
        key: with ``.NAME``, ``.LABEL`` or ``.FILE`` if there is a line for each of several. Only a NAME ignores case,
            up to any ``@``.
        parse: returns the value of a line, or raises :class:`Mistake` or :class:`HsmError`.
        example: a line for errors.
        needs_files: whether a line asks for the machine's files, and so for an HSM before the first test. Java must
            know that before it starts this reader, so ``properties.late`` in rules.properties lists the other keys.
        parses_blank: whether a value counts even if it is empty, or looks like a comment.
        takes_comment: whether a blank and ``#`` end the value, as they do unless it is a password or a reason.
        ambiguities: returns what the text of a line may mean otherwise than it is read.
    """

    key: str
    parse: Callable[[Entry], object]
    example: str
    _: KW_ONLY
    needs_files: bool
    parses_blank: bool = False
    takes_comment: bool = True
    ambiguities: Callable[[Line], Iterable[Ambiguity]] = lambda _: ()

    @property
    def placeholder(self) -> str:
        """NAME, LABEL or FILE; empty if there is only one line."""
        return self.key.partition(".")[2]


@dataclass(frozen=True)
class Import:
    """A file with keys. ``passwords`` has the line's value, and that without quotes and comment."""

    line: Line
    path: Path
    passwords: Sequence[str] = field(repr=False)


class LabelLine(NamedTuple):
    """The label that a line gives an imported key."""

    line: Line
    label: str


def _member(members: Iterable[StrEnum], entry: Entry) -> StrEnum:
    member = member_of(members, entry.word)
    if member is None:
        raise Mistake(f"There is no {shown(entry.word)}: choose {one_of(members)}.")
    return member


def _hsms(entry: Entry) -> int:
    digits = entry.word.lstrip("+0")
    if digits not in map(str, range(1, MAX_HSMS + 1)):
        raise Mistake(f"A cluster has 1 to {MAX_HSMS} HSMs, not {shown(entry.word)}.")
    return int(digits)


def _twin(entry: Entry) -> list[NamedPath]:
    names = filter(None, (unquoted(name.strip()) for name in entry.path.split(",")))
    return [find_twin(entry.line, name) for name in names]


def _import(entry: Entry) -> Import:
    return Import(entry.line, find_import(entry.line, entry.name), _either_password(entry))


def _label(entry: Entry) -> LabelLine:
    if not entry.word or "=" in bare(entry.written.replace("\\=", "")):
        raise WrongStart("The value is the new label. If that has a `=`, put a backslash before it.")
    return LabelLine(entry.line, label(entry.word))


def _either_password(entry: Entry) -> Sequence[str]:
    """Return both readings of a password; its file shows which one is meant."""
    return (entry.value, entry.word)


def _key_password(entry: Entry) -> Sequence[str]:
    """Return all readings, also that of a label which goes up to ``=``; the key shows which one is meant."""
    _, written = entry.line.split_at_equals() or ("", entry.written)
    return tuple(dict.fromkeys([*_either_password(entry), *_either_password(entry._replace(written=written))]))


def _switches(component: str, entry: Entry) -> Options:
    return parse_switches(component, entry.word)


def _user(entry: Entry) -> str:
    user_name(entry.name)
    if not entry.value:
        raise Mistake("The user has no password.")

    require_password(entry.name, entry.value.encode())
    return entry.value


def _reason(entry: Entry) -> str:
    checked_reasons({entry.name: entry.value})
    return entry.value


def _rejection(entry: Entry) -> str:
    if "@" in entry.name:
        raise Mistake("A finding is rejected everywhere, also where it has no class. Accept it where it does no harm.")
    if entry.value.lower() in ("", *FALSE_WORDS):
        raise Mistake("The value says why the finding matters. To stop rejecting the finding, delete this line.")
    return _reason(entry)


def _store_password(entry: Entry) -> str:
    if not (entry.value.isascii() and entry.value.isprintable()):
        raise Mistake("The password must have ASCII characters only, or JDK 17 cannot open the file.")
    return entry.value


def _chosen_path(entry: Entry) -> NamedPath | None:
    if entry.path.lower() in ("", *TRUE_WORDS):
        return None
    if _NO_PATH.search(entry.path) or not entry.path.isprintable():
        raise Mistake("This takes the path of a file, without placeholders or `=`. It begins in the working directory.")
    return NamedPath(entry.line, absolute_path(entry.path))


def _folder(entry: Entry) -> NamedPath:
    path = entry.path.rstrip("/")
    if _NO_PATH.search(path) or path.lower() in ("", *TRUE_WORDS) or not path.isprintable():
        raise Mistake(
            "This takes the path of a folder, without placeholders or `=`. It begins in the working directory."
        )
    return NamedPath(entry.line, absolute_path(path))


def _machine_file(key: str, path: str) -> Setting:
    return Setting(
        key, _chosen_path, f"{key.replace('NAME', 'tls')} = {path}", needs_files=True, ambiguities=ambiguities.in_paths
    )


def _password_of(key: str) -> Setting:
    return Setting(key, _store_password, f"{key} = changeit", needs_files=True, parses_blank=True, takes_comment=False)


@dataclass(frozen=True, eq=False, repr=False)
class Properties:
    """What a file says. None, or an empty value, stands for a missing line."""

    lines: Mapping[str, Line] = field(default_factory=dict)
    """The first line of each setting that the file has, by the name of its field."""

    ambiguous: Sequence[Ambiguity] = ()
    """What its lines may mean otherwise than they are read, in their order."""

    takes_nameless_key: bool = True
    """Whether a line ``key.1`` takes an imported key without a name. Version 0.7.0 gave that line a random key."""

    hsm_type: Annotated[
        HsmType | None, Setting("hsm-type", partial(_member, HsmType), "hsm-type = hsm2m.medium", needs_files=False)
    ] = None
    mode: Annotated[Mode | None, Setting("mode", partial(_member, Mode), "mode = fips", needs_files=False)] = None
    hsms: Annotated[int | None, Setting("hsms", _hsms, "hsms = 3", needs_files=False)] = None
    twin: Annotated[
        Sequence[NamedPath],
        Setting("twin", _twin, "twin = production", needs_files=False, ambiguities=ambiguities.in_paths),
    ] = ()
    users: Annotated[
        Mapping[str, str],
        Setting("user.NAME", _user, "user.orders = test-password", needs_files=False, takes_comment=False),
    ] = field(default_factory=dict)
    environment_login: Annotated[
        str,
        Setting("environment-login", lambda entry: entry.word.lower(), "environment-login = orders", needs_files=False),
    ] = ""
    keys: Annotated[
        Mapping[str, KeyLine],
        Setting(
            "key.LABEL",
            lambda entry: parse_key(entry.line, entry.name, entry.value),
            "key.receipts = ec secp256r1",
            needs_files=True,
            ambiguities=ambiguities.in_key_line,
        ),
    ] = field(default_factory=dict)
    imports: Annotated[
        Mapping[str, Import],
        Setting(
            "import.FILE",
            _import,
            "import.test-keys.p12 = changeit",
            needs_files=True,
            takes_comment=False,
            ambiguities=ambiguities.in_file_name,
        ),
    ] = field(default_factory=dict)
    labels: Annotated[
        Mapping[str, LabelLine],
        Setting(
            "label.FILE", _label, "label.test-keys.p12 = signer", needs_files=True, ambiguities=ambiguities.in_labels
        ),
    ] = field(default_factory=dict)
    key_passwords: Annotated[
        Mapping[str, Sequence[str]],
        Setting(
            "key-password.LABEL", _key_password, "key-password.signer = changeit", needs_files=True, takes_comment=False
        ),
    ] = field(default_factory=dict)
    certificates: Annotated[
        Mapping[str, CertificateLine],
        Setting(
            "certificate.LABEL",
            lambda entry: parse_certificate(entry.line, entry.name, entry.value),
            'certificate.receipts = subject="CN=Receipts"',
            needs_files=True,
            ambiguities=ambiguities.in_key_line,
        ),
    ] = field(default_factory=dict)
    keystores: Annotated[
        Mapping[str, KeystoreLine],
        Setting(
            "keystore.NAME",
            lambda entry: parse_keystore(entry.line, entry.name, entry.value),
            "keystore.tls = receipts",
            needs_files=True,
            ambiguities=ambiguities.in_labels,
        ),
    ] = field(default_factory=dict)
    keystore_paths: Annotated[Mapping[str, NamedPath | None], _machine_file("keystore-path.NAME", "target/tls.p12")] = (
        field(default_factory=dict)
    )
    jce: Annotated[
        Options,
        Setting(
            "configure-jce", partial(_switches, "jce"), "configure-jce = --enable-ecdh-without-kdf", needs_files=False
        ),
    ] = field(default_factory=dict)
    pkcs11: Annotated[
        Options | None,
        Setting(
            "configure-pkcs11",
            partial(_switches, "pkcs11"),
            "configure-pkcs11 = --enable-certificate-storage",
            needs_files=True,
            parses_blank=True,
        ),
    ] = None
    keystore_password: Annotated[str, _password_of("keystore-password")] = ""
    truststore_password: Annotated[str, _password_of("truststore-password")] = ""
    keystore: Annotated[NamedPath | None, _machine_file("keystore", "target/keys.p12")] = None
    truststore: Annotated[NamedPath | None, _machine_file("truststore", "target/trust.p12")] = None
    ca: Annotated[NamedPath | None, _machine_file("ca", "target/ca.pem")] = None
    pkcs11_library: Annotated[NamedPath | None, _machine_file("pkcs11-library", "target/libcloudhsm_pkcs11.so")] = None
    sunpkcs11_config: Annotated[NamedPath | None, _machine_file("sunpkcs11-config", "target/pkcs11.cfg")] = None
    accepted: Annotated[
        Mapping[str, str],
        Setting(
            "accept.NAME",
            _reason,
            "accept.ecdsa-p1363@com.example.Demo = Only a demo",
            needs_files=False,
            takes_comment=False,
        ),
    ] = field(default_factory=dict)
    expected: Annotated[
        Mapping[str, str],
        Setting(
            "expect.NAME", _reason, "expect.hkdf = The library probes for it", needs_files=False, takes_comment=False
        ),
    ] = field(default_factory=dict)
    rejected: Annotated[
        Mapping[str, str],
        Setting(
            "reject.NAME",
            _rejection,
            "reject.label-in-use = We find keys by their label",
            needs_files=False,
            takes_comment=False,
        ),
    ] = field(default_factory=dict)
    report_folder: Annotated[
        NamedPath | None,
        Setting(
            "report-folder",
            _folder,
            "report-folder = target/hsmbridge",
            needs_files=False,
            ambiguities=ambiguities.in_paths,
        ),
    ] = None
    fail_on: Annotated[FailOn, Setting("fail-on", partial(_member, FailOn), "fail-on = fails", needs_files=False)] = (
        FailOn.MAY_FAIL
    )

    def require_one_meaning(self) -> None:
        """Raise the refusal of the first line that may be meant otherwise."""
        if self.ambiguous:
            raise self.ambiguous[0].error()

    @property
    def default_user(self) -> str | None:
        """The user of the environment, or else the first one."""
        return self.environment_login or next(iter(self.users), None)

    @property
    def declarations(self) -> Declarations:
        """The findings that are accepted, expected and rejected."""
        return Declarations.of_file(self.accepted, self.expected, self.rejected)

    @property
    def logins(self) -> dict[str, str]:
        """The users with their passwords, the default user first."""
        return {name: self.users[name] for name in [self.default_user, *self.users] if name}

    @property
    def wants_files(self) -> bool:
        """Whether the application needs the machine's files, and so an HSM before it starts."""
        return any(SETTINGS[name].needs_files for name in self.lines)

    @property
    def names_pkcs11(self) -> bool:
        """Whether a line is about the PKCS#11 library."""
        return any("pkcs11" in name for name in self.lines)

    @property
    def library_options(self) -> Options:
        """The options of the PKCS#11 library."""
        return self.jce if self.pkcs11 is None else self.pkcs11


NO_PROPERTIES = Properties()

SETTINGS: Mapping[str, Setting] = {
    name: hint.__metadata__[0] for name, hint in Properties.__annotations__.items() if hasattr(hint, "__metadata__")
}
"""By the name of the field."""
