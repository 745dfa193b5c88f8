"""The platform tag of the wheel."""

import shutil
from pathlib import Path
from typing import Any

import build_jar
import pytest

pytestmark = pytest.mark.programs


@pytest.fixture
def tree(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A source tree with a module of one empty C file, and without Java."""
    monkeypatch.setattr(build_jar, "build_all", lambda _root: None)
    package = tmp_path / "bridge/pkcs11"
    for folder in ("native", "include"):
        (package / folder).mkdir(parents=True)
    (package / "native/empty.c").write_text("extern int nothing;\n")
    shutil.copy(build_jar.ROOT / "bridge/pkcs11/build.py", package)
    shutil.copytree(build_jar.ROOT / "bridge/locate", tmp_path / "bridge/locate")
    shutil.copy(build_jar.ROOT / "bridge/__init__.py", tmp_path / "bridge")
    return tmp_path


def tag(tree: Path) -> object:
    """Return the tag that the build hook chooses for a wheel."""
    data: dict[str, Any] = {}
    hook: Any = build_jar.get_build_hook()
    hook(str(tree), {}, None, None, "", "wheel").initialize("standard", data)
    return data.get("tag")


def test_a_wheel_with_a_compiled_module_is_for_this_platform(tree, monkeypatch):
    assert str(tag(tree)).startswith(("py3-none-linux_", "py3-none-macosx_"))
    monkeypatch.setenv("CC", "/nonexistent/cc")  # the module compiled earlier goes into the wheel
    assert tag(tree) is not None


def test_a_wheel_without_one_is_for_all_platforms(tree, monkeypatch):
    monkeypatch.setenv("CC", "/nonexistent/cc")
    assert tag(tree) is None
