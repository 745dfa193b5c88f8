"""What differs between the platforms, and what Python, Java and Gradle must agree on."""

import re
from importlib.metadata import Distribution, PathDistribution
from pathlib import Path

import pytest

from bridge import __version__
from runtime_builder.archive import write_jar
from runtime_builder.contents import OLDEST_GLIBC, BuildError
from runtime_builder.platforms import BY_CLASSIFIER, PLATFORMS, platform_of
from runtime_builder.wheels import check_requirements
from support.paths import ROOT

JAVA_SOURCES = ROOT / "java/src/main/java/io/hsmbridge/runtime"


def distribution(folder: Path, name: str, *requirements: str) -> Distribution:
    (folder / name).mkdir()
    lines = [f"Name: {name}", "Version: 1.0", *(f"Requires-Dist: {each}" for each in requirements)]
    (folder / name / "METADATA").write_text("\n".join(lines))
    return PathDistribution(folder / name)


def test_java_has_the_version_of_the_package():
    assert f'VERSION = "{__version__}";' in (JAVA_SOURCES / "../engine/Release.java").read_text()


def test_the_manual_has_the_version_of_the_package():
    assert set(re.findall(r"io\.hsmbridge:[\w-]+:([\d.]+)", (ROOT / "docs/reference/platforms.md").read_text())) == {
        __version__
    }


def test_java_has_the_oldest_glibc():
    assert f"OLDEST_GLIBC_MINOR = {OLDEST_GLIBC[1]};" in (JAVA_SOURCES / "Platform.java").read_text()


@pytest.mark.parametrize(
    "file", [JAVA_SOURCES / "Platform.java", ROOT / "java/runtime/build.gradle"], ids=["Java", "Gradle"]
)
def test_all_have_the_same_platforms(file):
    assert set(re.findall(r"\b(?:linux|macos|windows)-\w+", file.read_text())) == BY_CLASSIFIER.keys()


@pytest.mark.parametrize("platform", PLATFORMS, ids=BY_CLASSIFIER)
def test_the_name_of_a_wheel_gives_the_platform(platform):
    assert platform_of(Path(f"hsmbridge-1.0-py3-none-{platform.wheel}.whl")) == platform


@pytest.mark.parametrize("tag", ["any", "musllinux_1_2_x86_64", "manylinux_2_28_x86_64", "win32", "win_arm64"])
def test_other_wheels_are_refused(tag):
    with pytest.raises(BuildError, match="is for no platform with a runtime"):
        platform_of(Path(f"hsmbridge-1.0-py3-none-{tag}.whl"))


@pytest.mark.parametrize("wanted", ["absent", "present>1"])
def test_a_requirement_that_only_the_target_has_is_noticed(tmp_path, wanted):
    installed = [distribution(tmp_path, "a", f"{wanted}; sys_platform == 'darwin'"), distribution(tmp_path, "present")]
    check_requirements(installed, BY_CLASSIFIER["linux-x86_64"])
    with pytest.raises(BuildError, match=f"a needs {wanted} on macos-aarch64"):
        check_requirements(installed, BY_CLASSIFIER["macos-aarch64"])


@pytest.mark.parametrize(
    ("name", "fault"),
    [
        ("\xfc", "is not plain ASCII"),
        ("readme", "only in case"),
        ("a:b", "Windows does not allow"),
        ("a" * 121, "too long for Windows"),
    ],
)
def test_a_name_that_cannot_be_unpacked_everywhere_is_refused(tmp_path, name, fault):
    (tmp_path / "README").touch()
    (tmp_path / name).touch()
    with pytest.raises(BuildError, match=fault):
        write_jar(tmp_path, "linux-x86_64", tmp_path / "a.jar")


def test_a_link_is_refused(tmp_path):
    (tmp_path / "python").symlink_to("python3")
    with pytest.raises(BuildError, match="python is a link"):
        write_jar(tmp_path, "linux-x86_64", tmp_path / "a.jar")
