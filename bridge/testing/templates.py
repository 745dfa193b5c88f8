"""Make the HSMs of each shape once in a process, and give each test a copy."""

from __future__ import annotations

import hashlib
import secrets
from collections.abc import Hashable, Mapping
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from bridge.cluster.identifiers import new_identifier, with_identifier
from bridge.engine import HsmError, ReturnCode, Role
from bridge.engine.findings.strict_mode import Strictness, default_size, new_cluster_strictness
from bridge.engine.model.passwords import PasswordHash, hash_password
from bridge.engine.model.users import Actor, User, new_user
from bridge.engine.state.membership import Membership
from bridge.jars import is_file, is_folder
from bridge.properties.reading import read_properties
from bridge.store.disk.layout import set_strictness
from bridge.store.home.image import HomeImage
from bridge.system.files import remove_folder
from bridge.testing.checkpoints import Checkpoints, first_checkpoint
from bridge.testing.fixture_options import HELP, Shape
from bridge.text import MAX_FILE_BYTES, file_bytes
from bridge.twin.creation import create
from bridge.twin.files import files_in
from bridge.twin.plan import Plan, plan_of
from bridge.twin.summary import log_summary, summary_text

_MAX_TEMPLATES = 16
_MAX_BYTES = 128 * 1024 * 1024
"""Of all templates together. The one that was used last is kept, however large it is."""


class _Template(NamedTuple):
    image: HomeImage
    user: str
    twin_summary: str


class FilledHome(NamedTuple):
    """A test's cluster. ``user`` is its default crypto user; ``twin_summary`` is empty unless it is a twin."""

    user: str
    twin_summary: str
    checkpoints: Checkpoints


# The one that was used last comes last. Threads may make a template twice, which does no harm.
_templates: dict[Hashable, _Template] = {}


def strictness_of_shape(shape: Shape) -> Strictness:
    """Return the strictness of a new cluster of a shape.

    Raises:
        HsmError: as :func:`new_cluster_strictness`.
    """
    option = shape.get("as_aws")
    return new_cluster_strictness(None if option is None else str(option))


def parse_shape(shape: Shape) -> tuple[Plan, Strictness]:
    """Validate a shape. A strict cluster defaults to the HSMs that AWS's client needs.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for an unknown option or a wrong value.
    """
    if unknown := shape.keys() - HELP.keys():
        name = unknown.pop()
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"Unknown option {name!r}: use {', '.join(HELP)}.")

    strictness = strictness_of_shape(shape)
    hsms = str(shape.get("hsms", "")).strip()
    if hsms and not hsms.isdecimal():
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"The number of HSMs must be a whole number, not {hsms!r}.")

    number = int(hsms) if hsms else None
    properties = read_properties(shape.get("properties"))
    plan = plan_of(
        _twin_paths(shape), hsm_type=shape.get("hsm_type"), mode=shape.get("mode"), hsms=number, properties=properties
    )
    if not plan.hsms:
        plan = replace(plan, hsms=default_size(strictness))
    return plan, strictness


def fill_home(home: Path, shape: Shape, admin_password: str, password: str, users: Mapping[str, str]) -> FilledHome:
    """Write a cluster of a shape into a folder.

    The passwords get a fast hash, so each must be random, or no secret.

    Args:
        password: of the crypto users that ``users`` does not name.
        users: crypto users with their passwords. The first one becomes the default user.

    Raises:
        HsmError: as :func:`parse_shape`, :func:`new_user` and :meth:`HomeImage.write`.
    """
    named = [new_user(Role.CRYPTO_USER, name, users[name].encode(), random=True) for name in users]
    by_name = {user.name: user.password for user in named}
    by_role = {
        Role.ADMIN: hash_password(admin_password.encode(), random=True),
        Role.CRYPTO_USER: hash_password(password.encode(), random=True),
    }

    def password_of(user: User) -> PasswordHash | None:
        if user.role is Role.CRYPTO_USER and user.name in by_name:
            return by_name[user.name]
        return by_role.get(user.role)

    template = _template_of(shape, tuple(by_name), home / "template")
    hsms = template.image.write(home, password_of, _with_new_identifier)

    first = first_checkpoint(home, hsms)
    checkpoints = Checkpoints(home, first=first)
    return FilledHome(template.user, template.twin_summary, checkpoints)


def _template_of(shape: Shape, users: tuple[str, ...], scratch: Path) -> _Template:
    kind = kind_of(shape)
    key = kind, read_properties(shape.get("properties")), users
    template = _templates.pop(key, None)
    if template is None:
        template = _new_template(shape, users, scratch)
        # A file may have changed while it was read.
        if kind is None or kind != kind_of(shape):
            return template

    _templates[key] = template
    _drop_oldest_templates()
    return template


def _drop_oldest_templates() -> None:
    kept = list(_templates.items())
    while len(kept) > 1:
        size = sum(template.image.size for _, template in kept)
        if len(kept) <= _MAX_TEMPLATES and size <= _MAX_BYTES:
            return

        oldest, _ = kept.pop(0)
        _templates.pop(oldest, None)


def _new_template(shape: Shape, users: tuple[str, ...], scratch: Path) -> _Template:
    plan, strictness = parse_shape(shape)
    if users:
        actors = dict.fromkeys([*plan.users, *(Actor(Role.CRYPTO_USER, name) for name in users)])
        # Each copy gets its passwords, with a fast hash.
        plan = replace(plan, user=users[0], users=tuple(actors), passwords={})

    user = plan.user or "alice"
    unused = secrets.token_hex(12).encode()
    create(scratch, plan, admin_password=unused, user=user, password=unused, random_passwords=True)
    set_strictness(scratch, strictness)
    Checkpoints(scratch).close()

    image = HomeImage(scratch)
    remove_folder(scratch)
    log_summary(plan, user)
    return _Template(image, user, summary_text(plan, user))


def kind_of(shape: Shape) -> Hashable:
    """Return a value that is equal for shapes with equal clusters; None if a file cannot be read, or only once.

    Raises:
        HsmError: for a mistake in hsmbridge.properties, and as :func:`strictness_of_shape`.
    """
    options = frozenset((name, str(value)) for name, value in shape.items() if name != "as_aws")
    properties = read_properties(shape.get("properties"))
    twin = _twin_paths(shape) or [each.path for each in properties.twin]
    try:
        files = _files_in(twin) + [each.path for each in properties.imports.values()]
        files += {line.file for line in properties.lines.values()}
        if not all(map(is_file, files)):
            return None
        contents = tuple(hashlib.sha256(file_bytes(file, MAX_FILE_BYTES)).digest() for file in files)
    except OSError, ValueError:
        return None
    return options, strictness_of_shape(shape), contents


def _files_in(paths: list[Path]) -> list[Path]:
    files: list[Path] = []
    for path in paths:
        if is_folder(path):
            files += files_in(path)
        else:
            files.append(path)
    return files


def _twin_paths(shape: Shape) -> list[Path]:
    twin = shape.get("twin", ())
    if isinstance(twin, str | Path):
        return [Path(twin)]
    return [Path(each) for each in twin]


def _with_new_identifier(membership: Membership, serial: bytes) -> Membership:
    # The first HSM is named after its serial number, as its cluster is.
    identifier = ""
    if membership.number:
        identifier = new_identifier()
    return with_identifier(replace(membership, identifier=identifier), serial)
