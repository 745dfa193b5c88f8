"""No package imports one above it, and no modules import each other in a circle."""

import ast
import re
from collections.abc import Iterator
from functools import cache
from graphlib import CycleError, TopologicalSorter
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
SOURCES = ROOT / "java/src/main/java"
JAVA_PACKAGE = re.compile(r"\b((?:com\.amazonaws|io\.hsmbridge)(?:\.[a-z]\w*)+)\.[A-Z]")
JAVA_COMMENT = re.compile(r"/\*.*?\*/|//[^\n]*", re.DOTALL)


def java_imports() -> dict[str, set[str]]:
    """Return the packages that each Java package uses."""
    imports: dict[str, set[str]] = {}
    for source in SOURCES.rglob("*.java"):
        package = ".".join(source.parent.relative_to(SOURCES).parts)
        used = JAVA_PACKAGE.findall(JAVA_COMMENT.sub("", source.read_text(encoding="utf-8")))
        imports.setdefault(package, set()).update(set(used) - {package})
    return imports


def statements(parent: ast.AST) -> Iterator[ast.AST]:
    """Yield the statements below a node, also those in functions and under TYPE_CHECKING."""
    for node in ast.iter_child_nodes(parent):
        if not isinstance(node, ast.expr):
            yield node
            yield from statements(node)


@cache
def python_imports() -> dict[str, set[str]]:
    """Return the modules of ``bridge`` that each of its modules imports."""
    sources = {
        ".".join(source.relative_to(ROOT).with_suffix("").parts).removesuffix(".__init__"): source
        for source in (ROOT / "bridge").rglob("*.py")
    }
    imports = {module: set[str]() for module in sources}
    for module, source in sources.items():
        for node in statements(ast.parse(source.read_text(encoding="utf-8"))):
            if isinstance(node, ast.Import):
                imports[module].update(alias.name for alias in node.names)
            elif isinstance(node, ast.ImportFrom):
                assert not node.level, f"{source}: write the whole name"
                names = (f"{node.module}.{alias.name}" for alias in node.names)
                imports[module].update(name if name in sources else node.module for name in names)
    return {module: names & sources.keys() for module, names in imports.items()}


@pytest.mark.parametrize("imports", [java_imports, python_imports])
def test_there_is_no_circle_of_imports(imports):
    graph = imports()
    assert len(graph) > 10
    try:
        TopologicalSorter(graph).prepare()
    except CycleError as error:
        raise AssertionError(f"a circle: {' <- '.join(error.args[1])}") from None


def test_no_python_package_imports_one_above_it():
    page = (ROOT / "docs/architecture.md").read_text(encoding="utf-8")
    listed = re.findall(r"^bridge/(\w+)(?:/|\.py) ", page, re.MULTILINE)
    folders = {path.parent.name for path in (ROOT / "bridge").glob("*/__init__.py")}
    assert folders <= set(listed), "give each package its place in docs/architecture.md"
    upwards = []
    for module, names in python_imports().items():
        package = module.removeprefix("bridge.").partition(".")[0]
        # Single modules that the page does not name stand below all packages.
        above = listed[: listed.index(package)] if package in listed else folders
        upwards += [f"{module} imports {name}" for name in names if f"{name}.".split(".")[1] in above]
    assert upwards == []
