"""docs/reference/test-api.md lists every public member of the objects that tests use, and no other."""

import dataclasses
import inspect
import re

import pytest

from bridge.testing.api import Key, TestHsm
from bridge.testing.aws import ActiveCluster, AwsEndpoint
from bridge.testing.fault_drills import Outcome
from support.docs.pages import text_of
from support.paths import ROOT

PAGE = "docs/reference/test-api.md"
JAVA = ROOT / "java/src/main/java/io/hsmbridge/testing"

PYTHON_TYPES = {
    "cloudhsm": TestHsm,
    "Key": Key,
    "aws_endpoint": AwsEndpoint,
    "The result of active_cluster": ActiveCluster,
    "The outcome of a drill": Outcome,
}


def listed_under(heading: str) -> set[str]:
    """Return the names in the first column of a section's table."""
    (section,) = re.findall(rf"(?ms)^### {heading}\n(.*?)(?=^#|\Z)", text_of(PAGE))
    first_cells = re.findall(r"(?m)^\| (`.*?`) \|", section)
    return set(re.findall(r"`(?:new |\w+\.)?(\w+)[^`]*`", " ".join(first_cells)))


def java_members(file: str, nested_record: str = "") -> set[str]:
    """Return the public methods, constructors and fields of a type. The formatter's indentation shows their owner."""
    source = re.sub(r"(?s)/\*.*?\*/", "", (JAVA / f"{file}.java").read_text())
    name = nested_record or file
    indent = "    " if nested_record else "  "
    start = r"(?!private )(?=\w)" if f"interface {name} " in source else "public (?!record )"
    members = re.findall(rf"(?m)^{indent}{start}[^(=;]*?(\w+)(?:\(| =|;)", source)

    components = "".join(re.findall(rf"record {name}\(([^)]*)\)", source))
    return {*members, *re.findall(r"(\w+)(?:,|$)", components)}


def python_members(type_: type) -> set[str]:
    """Return the public names of a class, with the attributes that its instances get."""
    names = set(dir(type_))
    if dataclasses.is_dataclass(type_):
        names |= {field.name for field in dataclasses.fields(type_)}

    for base in type_.__mro__:
        if base.__module__.startswith("bridge."):
            names |= set(re.findall(r"\bself\.(\w+)(?::[^=\n]+)? = ", inspect.getsource(base)))
    return {name for name in names if not name.startswith("_")}


@pytest.mark.parametrize("name", ["TestHsm", "AwsEndpoint", "Outcome"])
def test_the_members_of_a_java_type(name):
    assert listed_under(name) == java_members(name)


def test_the_members_that_a_temporary_hsm_adds():
    assert listed_under("TemporaryHsm") == java_members("TemporaryHsm") - java_members("TestHsm")


def test_the_members_of_an_active_cluster():
    assert listed_under("ActiveCluster") == java_members("AwsEndpoint", nested_record="ActiveCluster")


@pytest.mark.parametrize("heading", PYTHON_TYPES)
def test_the_members_of_a_python_type(heading):
    assert listed_under(heading) == python_members(PYTHON_TYPES[heading])


def test_each_java_type_has_a_section():
    """The constants of ``Drill`` are in drills.md."""
    types = {file.stem for file in JAVA.glob("[A-Z]*.java")} - {"Drill"}

    assert [name for name in types if f"\n### {name}\n" not in text_of(PAGE)] == []
