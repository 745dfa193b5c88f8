"""The probe compares the public classes of AWS's jar with ours."""

import subprocess
import zipfile
from pathlib import Path

import pytest

from bridge.jvm import find_jdk, jar_path
from probe.probing import probe
from probe.stand_ins import BOXES_A_PARAMETER, RETURNS_ANOTHER_TYPE, stand_in
from support.conformance import run

pytestmark = pytest.mark.programs

PACKAGE = "com.amazonaws.cloudhsm.jce.provider"
SOURCES = {
    "Novel": "public class Novel { static { System.exit(7); } public static class Inner {} }",
    "Hidden": "class Hidden { public void inherited(byte[] data) throws java.io.IOException {} }",
    "Absent": "public class Absent {}",
    "NeedsAnother": "public class NeedsAnother extends Absent {}",
    "CloudHsmProvider": """
        public class CloudHsmProvider extends Hidden {
          public static final String PROVIDER_NAME = "CloudHSM";
          public static final int NEW_FIELD = 1;
          public CloudHsmProvider(int number) {}
          private void secret() {}
          @Override public int hashCode() { return 0; }
        }""",
}


@pytest.fixture(scope="module")
def small_jar(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A jar with the classes of SOURCES, except Absent."""
    folder = tmp_path_factory.mktemp("jar")
    for name, text in SOURCES.items():
        (folder / f"{name}.java").write_text(f"package {PACKAGE};\n{text}\n")
    subprocess.run([find_jdk() / "bin/javac", "-d", folder, *folder.glob("*.java")], check=True)

    with zipfile.ZipFile(folder / "small.jar", "w") as jar:
        for file in folder.rglob("*.class"):
            if file.stem != "Absent":
                jar.write(file, file.relative_to(folder))
    return folder / "small.jar"


def compared(jar: Path, out: Path) -> dict[str, list[str]]:
    """Compare the classes on a machine without a cluster and without a login."""
    return probe(out.parent / "no-home", out, "--classes-only", jar=jar, HSM_USER="", HSM_PASSWORD="").result["classes"]


def test_differences_are_found_in_both_directions(small_jar: Path, out: Path) -> None:
    found = compared(small_jar, out)

    assert found["only-aws"] == [
        f"{PACKAGE}.CloudHsmProvider: new(int)",
        f"{PACKAGE}.CloudHsmProvider: static int NEW_FIELD",
        f"{PACKAGE}.CloudHsmProvider: void inherited(byte[]) throws java.io.IOException",
        f"{PACKAGE}.Novel",
        f"{PACKAGE}.Novel$Inner",
    ]
    assert found["unreadable"] == [f"{PACKAGE}.NeedsAnother"]
    assert f"{PACKAGE}.KeyStoreWithAttributes" in found["only-hsmbridge"]
    assert f"{PACKAGE}.CloudHsmProvider: is a java.security.AuthProvider" in found["only-hsmbridge"]
    assert f"{PACKAGE}.CloudHsmProvider: static String CLOUDHSM_KEYSTORE_TYPE" in found["only-hsmbridge"]
    assert [line for line in found["only-hsmbridge"] if "PROVIDER_NAME" in line or "io.hsmbridge" in line] == []


def test_our_jar_does_not_differ_from_itself(out: Path) -> None:
    assert not any(compared(jar_path(), out).values())


def test_other_signatures_are_named_and_do_not_stop_the_checks(daemon, out: Path, tmp_path: Path) -> None:
    jar = stand_in(tmp_path / "jar", BOXES_A_PARAMETER, RETURNS_ANOTHER_TYPE)
    attributes = f"{PACKAGE}.attributes.KeyAttributesMap"

    assert compared(jar, out)["do-not-link"] == [
        f"{PACKAGE}.AesCmacKdfFixedInputData: new(Integer, byte[], byte[]); hsmbridge has new(int, byte[], byte[])",
        f"{PACKAGE}.KeyStoreWithAttributes: java.util.Collection getKeys({attributes}); "
        f"hsmbridge has java.util.List getKeys({attributes})",
    ]
    assert probe(daemon.home, out, "--only", "CmacKdf", "DefaultAttributes", jar=jar).code == 0


def test_report_has_the_classes_even_if_no_fact_runs(small_jar: Path, tmp_path: Path) -> None:
    login = {"HSM_USER": "carol", "HSM_PASSWORD": "correct-horse"}
    report = run(tmp_path, "--jar", small_jar, "--only", "LoginTwice", "--yes", code=2, **login)

    only_aws, only_ours = report.split("### Only AWS's jar has")[1].split("### Only hsmbridge's jar has")
    assert f"- `{PACKAGE}.Novel`" in only_aws
    assert f"- `{PACKAGE}.KeyStoreWithAttributes`" in only_ours
    assert str(small_jar.parent) not in report


def test_classes_alone_need_no_login(small_jar: Path, tmp_path: Path) -> None:
    assert "--classes-only needs --jar." in run(tmp_path, "--classes-only", code=2)

    report = run(tmp_path, "--jar", small_jar, "--classes-only", code=1)
    assert "5 only in AWS's jar" in report
    assert "| interface |" not in report


def test_file_that_is_no_jar_is_reported(tmp_path: Path) -> None:
    (tmp_path / "text.jar").write_text("no archive")
    report = run(tmp_path, "--jar", tmp_path / "text.jar", "--classes-only", code=2)
    assert "text.jar cannot be read as a jar." in report
