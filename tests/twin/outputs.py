"""Outputs of cloudhsm-cli and the AWS CLI for the tests of twins, and ways to look at a twin."""

import json
from pathlib import Path
from typing import Any

from bridge.twin.creation import create
from bridge.twin.plan import Plan, plan_of
from support.cli.command import answer, run

PASSWORD = "a-password"
ENVIRONMENT = {"HSMBRIDGE_ADMIN_PASSWORD": "admin-password", "HSM_PASSWORD": PASSWORD}
QUICK = {"admin_password": b"admin-password", "user": "alice", "password": PASSWORD.encode(), "random_passwords": True}
AES = {"key-type": "aes", "key-length-bytes": 32}
EC = {"key-type": "ec", "curve": "secp256r1"}
PUBLIC_EC = EC | {"class": "public-key"}
FIPS_CLUSTER = {
    "ClusterId": "cluster-abcdefghijk",
    "HsmType": "hsm2m.medium",
    "Mode": "FIPS",
    "State": "ACTIVE",
    "Hsms": [{"HsmId": "hsm-a", "State": "ACTIVE"}, {"HsmId": "hsm-b", "State": "ACTIVE"}],
}


def key(label: str, kind: Any = AES, owner: str = "", reference: int = 0, **more: Any) -> dict[str, Any]:
    attributes = {"label": label, **kind}
    attributes |= {name.replace("_", "-"): value for name, value in more.items()}
    entry: dict[str, Any] = {"attributes": attributes}
    if owner:
        entry["key-info"] = {"key-owners": [{"username": owner}]}
    if reference:
        entry["key-reference"] = f"0x{reference:016x}"
    return entry


def page(*keys: Any, **more: Any) -> dict[str, Any]:
    return {"error_code": 0, "data": {"matched_keys": list(keys), **more}}


def save_files(folder: Path, *contents: Any) -> list[Path]:
    files = [folder / f"{number}.json" for number in range(len(contents))]
    for file, content in zip(files, contents, strict=True):
        file.write_text(content if isinstance(content, str) else json.dumps(content, indent=2))
    return files


def plan_from(folder: Path, *contents: Any, **options: Any) -> Plan:
    return plan_of(save_files(folder, *contents), **options)


def twin_from(folder: Path, *contents: Any) -> Path:
    """Return the home of a twin, whose keys without an owner are those of alice."""
    create(folder / "home", plan_from(folder, *contents), **QUICK)
    return folder / "home"


def as_user(home: Path, user: str, command: str) -> Any:
    return run(home, {**ENVIRONMENT, "HSM_USER": user}, *command.split())


def keys_of(home: Path, user: str) -> list[Any]:
    return list(answer(as_user(home, user, "key list --verbose --max-items 100"))["matched_keys"])


def attributes_by_label(home: Path, user: str = "alice") -> dict[str, Any]:
    return {each["attributes"]["label"]: each["attributes"] for each in keys_of(home, user)}
