"""No package or folder imports one above it, and no modules import each other in a circle."""

import ast
import re
from collections.abc import Iterator
from functools import cache
from graphlib import CycleError, TopologicalSorter
from pathlib import Path

import pytest

from support.paths import ROOT

SOURCES = ROOT / "java/src/main/java"
JAVA_PACKAGE = re.compile(r"\b((?:com\.amazonaws|io\.hsmbridge)(?:\.[a-z]\w*)+)\.[A-Z]")
JAVA_COMMENT = re.compile(r"/\*.*?\*/|//[^\n]*", re.DOTALL)
TREE = re.compile(r"^(bridge[\w/]*)/\n((?:  .*\n)+)", re.MULTILINE)
PACKAGES_WITH_FOLDERS = ["bridge", "bridge.aws", "bridge.cli", "bridge.engine", "bridge.store"]


def java_code(source: Path) -> str:
    return JAVA_COMMENT.sub("", source.read_text(encoding="utf-8"))


def java_imports() -> dict[str, set[str]]:
    """Return the packages that each Java package uses."""
    imports: dict[str, set[str]] = {}
    for source in SOURCES.rglob("*.java"):
        package = ".".join(source.parent.relative_to(SOURCES).parts)
        used = JAVA_PACKAGE.findall(java_code(source))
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


@cache
def floors() -> dict[str, dict[str, int]]:
    """Return the trees of architecture.md: for each package, the line of each folder and file in it."""
    page = (ROOT / "docs/development/architecture.md").read_text(encoding="utf-8")
    trees = {}
    for folder, tree in TREE.findall(page):
        lines = enumerate(tree.splitlines())
        trees[folder.replace("/", ".")] = {name: number for number, line in lines for name in names_in(line)}
    return trees


def names_in(line: str) -> list[str]:
    """Return the folders and files with which a line of a tree begins; two spaces end them."""
    names, _, _ = line.strip().partition("  ")
    return [name.removesuffix("/").removesuffix(".py") for name in names.split()]


def part_of(package: str, module: str) -> str | None:
    """Return the folder or file directly in a package that holds a module, if the package holds it."""
    if not module.startswith(f"{package}."):
        return None
    return module.removeprefix(f"{package}.").partition(".")[0]


@pytest.mark.parametrize("package", PACKAGES_WITH_FOLDERS)
def test_the_page_shows_every_part_of_a_package(package):
    parts = {part_of(package, module) for module in python_imports()}
    assert set(floors()[package]) == parts - {None}


@pytest.mark.parametrize("package", PACKAGES_WITH_FOLDERS)
def test_each_part_imports_only_from_lines_below_it(package):
    line_of = floors()[package]
    upwards = []
    for module, names in python_imports().items():
        importer = part_of(package, module)
        for name in names:
            imported = part_of(package, name)
            if importer and imported and importer != imported and line_of[imported] <= line_of[importer]:
                upwards.append(f"{module} imports {name}")

    assert upwards == []


def test_only_one_java_package_reads_the_stack():
    reading = re.compile(r"StackWalker|StackFrame|getAllStackTraces|(?<!original)\.getStackTrace\(")
    sources = [source for folder in ("src", "*/src") for source in ROOT.glob(f"java/{folder}/main/**/*.java")]

    assert {source.parent.name for source in sources if reading.search(java_code(source))} == {"caller"}


def test_only_the_class_that_chooses_the_environment_knows_the_fixtures():
    fixtures = {f"io.hsmbridge.{name}" for name in ("context", "run", "fixture", "testing")}
    knowing = [
        source.stem
        for source in SOURCES.rglob("*.java")
        if ".".join(source.parent.relative_to(SOURCES).parts) not in fixtures
        and fixtures & set(JAVA_PACKAGE.findall(java_code(source)))
    ]

    assert knowing == ["Environments"]


def test_code_that_may_share_a_process_with_tests_reads_only_the_real_clock():
    in_own_process = [ROOT / "bridge" / name for name in ("aws", "cli", "speed")]
    clock = re.compile(r"(?<![\w.])(time\.(time|monotonic|perf_counter|sleep)|datetime\.now|date\.today)")

    sources = [file for file in (ROOT / "bridge").rglob("*.py") if not any(map(file.is_relative_to, in_own_process))]
    readers = [file.name for file in sources if clock.search(file.read_text(encoding="utf-8"))]

    assert readers == []
