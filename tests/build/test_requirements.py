"""The requirements of an installation."""

import tomllib
from importlib.metadata import distribution
from itertools import chain

import pytest
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

from support.paths import ROOT

PYPROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text())


def dependencies_of(name: str, extra: str = "") -> set[str]:
    """Return the names of a package's direct and indirect dependencies."""
    found: set[str] = set()
    pending = [(name, extra)]
    while pending:
        package, chosen = pending.pop()
        for requirement in map(Requirement, distribution(package).requires or []):
            required = canonicalize_name(requirement.name)
            if required not in found and (not requirement.marker or requirement.marker.evaluate({"extra": chosen})):
                found.add(required)
                pending += [(required, each) for each in ("", *requirement.extras)]
    return found


def was_compiled_locally(name: str) -> bool:
    """Return whether pip compiled a package. The package index does not accept wheels tagged plain Linux."""
    return "-linux_" in (distribution(name).read_text("WHEEL") or "")


def test_users_need_no_compiler():
    assert {"cryptography", "cffi", "jpype1"} <= dependencies_of("hsmbridge")
    assert [name for name in dependencies_of("hsmbridge") if was_compiled_locally(name)] == []
    # Only the extra with pyjks needs one.
    assert "twofish" in dependencies_of("hsmbridge", "jks") - dependencies_of("hsmbridge")


@pytest.mark.parametrize(
    ("system", "machine", "chosen"),
    [("darwin", "x86_64", "48.0.1"), ("darwin", "arm64", "51.0.1"), ("linux", "x86_64", "51.0.1")],
)
def test_only_intel_macs_get_the_last_cryptography_with_a_wheel_for_them(system, machine, chosen):
    """pip picks the newest allowed version, even if it must compile it."""
    versions = ["48.0.1", "49.0.0", "50.0.2", "51.0.1"]
    for each in map(Requirement, PYPROJECT["project"]["dependencies"]):
        applies = not each.marker or each.marker.evaluate({"sys_platform": system, "platform_machine": machine})
        if each.name == "cryptography" and applies:
            versions = list(each.specifier.filter(versions))
    assert versions[-1] == chosen


def requirements_for(lines: list[str], platform: dict[str, str]) -> list[Requirement]:
    requirements = (Requirement(line) for line in lines if not line.startswith(("#", "hsmbridge")))
    return [each for each in requirements if not each.marker or each.marker.evaluate(platform)]


@pytest.mark.parametrize(("system", "machine"), [("darwin", "x86_64"), ("darwin", "arm64"), ("linux", "x86_64")])
def test_the_constraints_have_an_allowed_version_of_each_requirement(system, machine):
    platform = {"sys_platform": system, "platform_machine": machine}
    pins = requirements_for((ROOT / "constraints.txt").read_text().splitlines(), platform)
    versions = {pin.name: str(pin.specifier).removeprefix("==") for pin in pins}
    lines = [
        *PYPROJECT["build-system"]["requires"],
        *PYPROJECT["dependency-groups"]["constraints"],
        *PYPROJECT["project"]["dependencies"],
        *chain(*PYPROJECT["project"]["optional-dependencies"].values()),
    ]

    required = requirements_for(lines, platform)
    unmet = [str(each) for each in required if versions.get(canonicalize_name(each.name), "0") not in each.specifier]

    assert unmet == [], "run `make update-locks`"
