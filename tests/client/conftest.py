"""Clusters that the tests share, a new tree for each test, and programs that use it."""

import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from bridge.jvm import find_jdk, jar_path
from bridge.pkcs11 import build
from support.client_trees import Cluster, Tree, running_cluster
from support.once import make_once
from support.short_lived import QUICK_START, for_tool

_HERE = Path(__file__).parent


@pytest.fixture(scope="package")
def cluster() -> Iterator[Cluster]:
    with running_cluster() as running:
        yield running


@pytest.fixture(scope="package")
def strict() -> Iterator[Cluster]:
    """A cluster of one HSM in FIPS mode and in the strict mode, with a CA of its own."""
    with running_cluster("--as-aws", "--mode", "FIPS", "--hsms", "1") as running:
        yield running


@pytest.fixture
def new_tree(tmp_path: Path) -> Tree:
    """A tree without servers, at a path that a shell must quote."""
    build.build()
    return Tree(tmp_path / "cloud hsm")


@pytest.fixture
def tree(new_tree: Tree, cluster: Cluster) -> Tree:
    new_tree.use(cluster)
    return new_tree


@pytest.fixture(scope="package")
def classes(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The classes App and Server."""

    def compile_(folder: Path) -> None:
        javac = [find_jdk() / "bin/javac", *for_tool(*QUICK_START), "--release", "17"]
        subprocess.run([*javac, "-cp", jar_path(), "-d", folder, *_HERE.glob("java/*.java")], check=True)

    return make_once(tmp_path_factory, "client-classes", compile_)


@pytest.fixture(scope="package")
def programs(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The folder with C programs that load a module."""

    def compile_(folder: Path) -> None:
        shared = _HERE.parent / "pkcs11/programs"
        cc = [*build.compiler(), build.STANDARD, "-pthread", f"-I{build.HEADERS}", f"-I{shared}"]
        for source in (_HERE / "app.c", _HERE / "token_info.c", shared / "threads.c", shared / "forks.c"):
            subprocess.run([*cc, source, "-o", folder / source.stem, "-ldl"], check=True)

    return make_once(tmp_path_factory, "client-programs", compile_)
