"""How java/gradle.py gets a Gradle, and a JDK for it."""

import hashlib
import io
import os
import subprocess
import sys
import tarfile
import zipfile
from compression import zstd
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import gradle
import pytest

SCRIPT = b"#!/bin/sh\n"


@pytest.fixture
def package(tmp_path: Path) -> gradle.Package:
    """A conda package in a file, with a command and nothing else."""
    member = tarfile.TarInfo("share/gradle-9.0/bin/gradle")
    member.size = len(SCRIPT)
    files = io.BytesIO()
    with tarfile.open(fileobj=files, mode="w") as archive:
        archive.addfile(member, io.BytesIO(SCRIPT))

    file = tmp_path / "gradle.conda"
    with zipfile.ZipFile(file, "w") as outer:
        outer.writestr("pkg-gradle.tar.zst", zstd.compress(files.getvalue()))
    return gradle.Package("9.0", file.as_uri(), hashlib.sha256(file.read_bytes()).hexdigest())


def test_several_at_once_fetch_it_once(package, tmp_path, capsys):
    with ThreadPoolExecutor(4) as pool:
        commands = list(pool.map(gradle.fetch, [package] * 4, [tmp_path / "cache"] * 4))

    assert {command.read_bytes() for command in commands} == {SCRIPT}
    assert capsys.readouterr().err.count("Fetching") == 1


def test_another_hash_is_refused_and_leaves_nothing(package, tmp_path):
    with pytest.raises(gradle.NoGradle, match=r"SHA-256 is \w+, and must be 00\. Try again, or put Gradle 9"):
        gradle.fetch(package._replace(sha256="00"), tmp_path / "cache")

    assert [file.name for file in (tmp_path / "cache").iterdir()] == ["lock"]


def test_a_mirror_takes_the_place_of_conda_forge(tmp_path):
    environment = {**os.environ, "CONDA_FORGE_MIRROR": f"{tmp_path.as_uri()}/"}
    command = [sys.executable, "-c", "import gradle; print(gradle.PINNED.url)"]

    url = subprocess.check_output(command, cwd=Path(gradle.__file__).parent, env=environment, text=True)

    assert url.startswith(f"{tmp_path.as_uri()}/noarch/gradle-")


def test_a_mirror_with_a_login_is_refused(package, tmp_path):
    with pytest.raises(gradle.NoGradle, match="must have no login"):
        gradle.fetch(package._replace(url="http://user:secret@127.0.0.1/gradle.conda"), tmp_path)


def test_what_a_killed_process_left_is_not_used(package, tmp_path):
    left = tmp_path / "cache/draft/share/gradle-9.0/half"
    left.mkdir(parents=True)

    home = gradle.fetch(package, tmp_path / "cache").parents[1]

    assert [file.name for file in home.iterdir()] == ["bin"]


@pytest.fixture
def machine(tmp_path, monkeypatch) -> Path:
    """A user's folder, on a machine that has no Gradle and no JDK."""
    (tmp_path / "bin").mkdir()
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("PATH", str(tmp_path / "bin"))
    monkeypatch.delenv("JAVA_HOME", raising=False)
    monkeypatch.setattr(gradle.jdk, "_LAYOUT", gradle.jdk._LAYOUT._replace(places=()))
    monkeypatch.setattr(gradle, "fetch", lambda package, cache: cache / "fetched")
    return tmp_path


def install_gradle(machine: Path, version: str) -> None:
    (machine / "bin/gradle").write_text(f"#!/bin/sh\necho; echo Gradle {version}\n")
    (machine / "bin/gradle").chmod(0o755)


def install_jdk(machine: Path, release: int) -> Path:
    home = machine / ".jdks" / str(release)
    (home / "bin").mkdir(parents=True)
    (home / "bin/javac").touch(0o755)
    (home / "release").write_text(f'JAVA_VERSION="{release}"\n')
    return home


@pytest.mark.parametrize(("version", "chosen"), [("4.4.1", "fetched"), ("9.0.0", "gradle"), ("10.1", "gradle")])
def test_the_gradle_on_the_path_is_taken_if_it_is_new_enough(machine, version, chosen):
    install_jdk(machine, 17)
    install_gradle(machine, version)

    assert gradle.find_gradle().command.name == chosen


@pytest.mark.parametrize(
    ("version", "release"), [("4.4.1", 25), ("9.0.0", 21), ("9.3.1", 25), ("9.7.1", 26), ("9.10", 27)]
)
def test_java_home_gives_way_to_the_newest_jdk_that_gradle_runs_on(machine, monkeypatch, version, release):
    homes = {each: install_jdk(machine, each) for each in (17, 21, 25, 26, 27)}
    monkeypatch.setenv("JAVA_HOME", str(homes[27]))
    install_gradle(machine, version)

    assert gradle.find_gradle().java_home == homes[release]


@pytest.mark.parametrize(("on_path", "chosen"), [(17, 17), (27, 21)])
def test_the_jdk_on_the_path_is_taken_unless_it_is_too_new(machine, on_path, chosen):
    homes = {each: install_jdk(machine, each) for each in (17, 21, 27)}
    (machine / "bin/javac").symlink_to(homes[on_path] / "bin/javac")

    assert gradle.find_gradle().java_home == homes[chosen]


def test_gradle_is_fetched_if_the_only_jdk_is_too_new_for_that_on_the_path(machine):
    install_jdk(machine, 25)
    install_gradle(machine, "9.0.0")

    assert gradle.find_gradle().command.name == "fetched"


@pytest.mark.parametrize(
    ("release", "ending"), [(27, "Or put Gradle 9.8 or newer on the PATH."), (99, "as in `gradle publish`.")]
)
def test_a_jdk_that_is_too_new_is_refused_with_a_remedy(machine, release, ending):
    home = install_jdk(machine, release)

    with pytest.raises(SystemExit) as refusal:
        gradle.main()

    assert refusal.value.code.startswith(f"JDK {release} in {home} is too new for Gradle 9.3.1. Install a JDK from 17")
    assert refusal.value.code.endswith(ending)


def test_a_missing_jdk_is_named(machine):
    with pytest.raises(SystemExit, match="No JDK 17 or newer was found"):
        gradle.main()


def test_the_formatter_gets_an_older_jdk_than_a_new_gradle(machine):
    older = install_jdk(machine, 21)
    newer = install_jdk(machine, 27)
    (machine / "bin/gradle").write_text('#!/bin/sh\necho Gradle 9.8.0; echo "$JAVA_HOME"; echo "$FORMATTER_JAVA"\n')
    (machine / "bin/gradle").chmod(0o755)
    (machine / "bin/javac").symlink_to(older / "bin/javac")

    variables = {**os.environ, "JAVA_HOME": str(newer)}
    ran = subprocess.run([sys.executable, gradle.__file__], env=variables, capture_output=True, text=True, check=True)

    assert ran.stdout.splitlines()[1:] == [str(newer), str(older / "bin/java")]
