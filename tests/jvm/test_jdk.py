"""Which JDK is found."""

from pathlib import Path

import pytest

from bridge.jvm import find_jdk
from bridge.jvm.jdk import release


def shims(folder: Path, monkeypatch: pytest.MonkeyPatch, script: str) -> None:
    """Have nothing on the PATH but links to one script, as mise makes them."""
    (folder / "shims").mkdir()
    (folder / "manager").write_text(f"#!/bin/sh\n{script}\n")
    (folder / "manager").chmod(0o755)
    for tool in ("java", "javac"):
        (folder / "shims" / tool).symlink_to(folder / "manager")
    monkeypatch.setenv("PATH", str(folder / "shims"))
    monkeypatch.delenv("JAVA_HOME", raising=False)


def linked(folder: Path, *names: str) -> Path:
    """Make a folder with links to parts of a JDK."""
    folder.mkdir()
    for name in names:
        (folder / name).symlink_to(find_jdk() / name)
    return folder


def test_the_jdk_behind_a_shim_counts_more_than_installed_ones(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    real, chosen = find_jdk().resolve(), linked(tmp_path / "jörg's choice", "bin", "lib", "conf")
    shims(tmp_path, monkeypatch, f'exec "{real}/bin/${{0##*/}}" "-Djava.home={chosen}" "$@"')
    assert find_jdk() == chosen


def test_a_shim_without_a_choice_is_passed_over(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    real, glob = find_jdk().resolve(), Path.glob
    monkeypatch.setattr(Path, "glob", lambda path, names: [real] if path.name == "jvm" else glob(path, names))
    shims(tmp_path, monkeypatch, "echo 'No version is set' >&2; exit 126")
    assert find_jdk() == real


def test_a_jdk_without_a_release_file_is_asked(tmp_path: Path) -> None:
    assert release(linked(tmp_path / "jdk", "bin", "lib")) == release(find_jdk())
