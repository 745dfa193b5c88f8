"""The places that name the version. These tests are quick, so that `make test` names them before a release."""

import re

import pytest

from bridge import __version__
from support.docs.pages import PAGES, text_of
from support.paths import ROOT


def test_all_pages_name_this_version():
    named = {version for page in PAGES for version in re.findall(r"io\.hsmbridge:[\w-]+:([\d.]+)", text_of(page))}

    assert named == {__version__}


@pytest.mark.parametrize(
    "file",
    [
        "docs/testing/builds.md",
        "docs/testing/junit.md",
        "examples/first-test/build.gradle",
        "examples/first-test/pom.xml",
        "examples/gradle/build.gradle",
        "examples/local-service/build.gradle",
        "examples/local-service/pom.xml",
        "examples/maven/pom.xml",
        "examples/micronaut/pom.xml",
        "examples/modules/test-support/pom.xml",
        "examples/quarkus/pom.xml",
        "examples/spring-boot/pom.xml",
        "examples/spring-https/pom.xml",
        "examples/sunpkcs11/pom.xml",
        "examples/testcontainers-spring/pom.xml",
        "examples/testcontainers/pom.xml",
        "tests/examples/suites/build.gradle.kts",
    ],
)
def test_the_file_names_this_version(file):
    version = r"(?:<hsmbridge.version>|hsmbridge[-:]\w+:|hsmbridge-junit</artifactId>\s*<version>)([\d.]+)"
    assert set(re.findall(version, (ROOT / file).read_text())) == {__version__}


def test_the_newest_release_in_the_changelog_is_this_version():
    listed = re.findall(r"^## \[([\d.]+)\]", (ROOT / "CHANGELOG.md").read_text(), re.MULTILINE)
    assert listed[0] == __version__
