"""The manual's first test and ``@CloudHsmTest``, with only a JDK, a build tool and hsmbridge's Maven repository."""

import json
import locale
import shutil
import sys

import pytest

from bridge.runtime import MARKER
from platforms import delivery
from platforms.builds import build_command, has_passed, reported_cases, without_python
from platforms.plain_java import SOURCES, write_twin
from platforms.programs import run
from support.docs.first_test import REFUSED_ALGORITHM, write_project
from support.docs.pages import block

pytestmark = pytest.mark.delivery


@pytest.mark.parametrize("build_file", ["pom.xml", "build.gradle"])
def test_the_build_fails_with_its_finding_and_passes_after_the_remedy(folder, build_file):
    project = folder / "orders"
    write_project(project, build_file, delivery.FOLDER / "maven")
    if sys.platform == "win32":
        # Gradle's defect with umlauts: see docs/troubleshooting.md.
        (project / "gradle.properties").write_text(f"org.gradle.jvmargs=-Dfile.encoding={locale.getencoding()}\n")
    command = build_command(build_file)

    failed = run(*command, cwd=project, env=without_python(), exit_code=1)

    assert "ecdsa-p1363" in failed.stdout, failed.stdout + failed.stderr
    (case,) = reported_cases(project)
    block("first-test-failure").assert_part_of(case.findtext("failure"))

    signer = project / "src/test/java/Signer.java"
    signer.write_text(signer.read_text().replace(REFUSED_ALGORITHM, "SHA256withECDSA"))
    run(*command, cwd=project, env=without_python())

    (case,) = reported_cases(project)
    assert has_passed(case)
    (marker,) = folder.rglob(MARKER)
    assert "python" in json.loads(marker.read_text())["packages"]


def test_the_annotation_gives_a_twin_undoes_changes_runs_a_drill_and_fails_for_a_finding(folder):
    project = folder / "orders"
    write_project(project, "pom.xml", delivery.FOLDER / "maven")
    shutil.rmtree(project / "src/test")
    (project / "src/test/java").mkdir(parents=True)
    shutil.copyfile(SOURCES / "AnnotatedTest.java", project / "src/test/java/AnnotatedTest.java")
    write_twin(project)

    built = run(*build_command("pom.xml"), cwd=project, env=without_python(), exit_code=1)

    cases = reported_cases(project)
    failed = [case for case in cases if not has_passed(case)]
    assert len(cases) == 4, built.stdout
    assert [case.get("name") for case in failed] == ["asksForAnAlgorithmThatAwsLacks(Provider)"], built.stdout
    assert "ecdsa-p1363 (AWS refuses)" in failed[0].findtext("failure")
