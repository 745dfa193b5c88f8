"""Hashes of a plan, by which a volume knows the files of its first cluster. Volumes have them, so they never change."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterator

from bridge.engine.keys.material import encode
from bridge.properties.settings import Properties
from bridge.twin.keys import PlannedKey
from bridge.twin.plan import Plan


def digest_of_properties(plan: Plan) -> str:
    """Return a short hash of all that a plan and its properties declare."""
    return digest_of_twin(plan, *_declarations(plan)) or ""


def _declarations(plan: Plan) -> list[str]:
    """Return what the properties say beyond the entries of users and keys, but no password."""
    switches = json.dumps([plan.properties.jce, plan.properties.pkcs11], sort_keys=True)
    keys = [
        json.dumps([each.key.label, each.key.owner, sorted(each.key.shared_with), _names(each)]) for each in plan.keys
    ]
    trusted = [hashlib.sha256(each.der).hexdigest() for each in plan.trusted.values()]
    keystores = [json.dumps([name, sorted(each.labels)]) for name, each in plan.properties.keystores.items()]
    return [switches, str(plan.properties.wants_files), *keys, *trusted, *keystores, *_as_written(plan.properties)]


def _as_written(properties: Properties) -> Iterator[str]:
    """Yield the other options of certificates as they are written, because a date such as +30d moves."""
    for lines in (properties.keys, properties.certificates):
        for label, line in lines.items():
            for name in line.options.mended.keys() & {"purpose", "issuer", "not-before", "not-after"}:
                yield json.dumps([label, line.options.mended[name]])


def _names(key: PlannedKey) -> list[str]:
    if key.certificate is None:
        return []
    subject = key.certificate.subject
    return [subject.rfc4514_string() if subject else "", *(str(name.value) for name in key.certificate.names)]


def digest_of_twin(plan: Plan, *further: str) -> str | None:
    """Return a short hash of a twin's users and keys that does not depend on their order or layout."""
    parts = [user.name for user in plan.users] + [json.dumps(key.node, sort_keys=True) for key in plan.keys]
    parts += [json.dumps([key.arn, key.spec, key.state, sorted(key.aliases)]) for key in plan.kms_keys]

    values = [key.value for key in plan.keys if key.file and key.value]
    values += [key.given.value for key in plan.kms_keys if key.given]
    parts += [hashlib.sha256(encode(value)).hexdigest() for value in values]
    parts += further
    if not parts:
        return None

    digest = hashlib.sha256(" ".join(sorted(parts)).encode()).hexdigest()
    return f"of content {digest[:12]}"
