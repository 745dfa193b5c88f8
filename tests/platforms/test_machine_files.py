"""One hsmbridge.properties on every system: its keys and the machine's files, under pytest, Maven and ``init``."""

import shutil
import sys
from contextlib import closing
from pathlib import Path
from xml.etree import ElementTree

import pytest
from cryptography import x509

from bridge.engine import HsmError
from bridge.properties.reading import read_properties
from bridge.system.shells import SHELL
from bridge.testing.hsm import TemporaryHsm
from bridge.twin.chosen_paths import ChosenPaths
from platforms import delivery
from platforms.builds import build_command, has_passed, reported_cases, without_python
from platforms.plain_java import SOURCES
from platforms.programs import PYTEST, hsmbridge, run, until
from platforms.shared_file import CHOSEN_PATHS, KEYS, NO_LIBRARY, PKCS11_PATHS, STORAGE, write_file
from support.docs.first_test import write_project

HAS_LIBRARY = sys.platform != "win32"
KEYSTORE = Path("target/new/keys.p12")

# Each test leaves the keystore open, in one of Java's two ways. Another mode makes another keystore.
SIGNING_TESTS = """
import os

import pytest
from jpype import JClass

OPEN = []


@pytest.mark.parametrize("api", ["nio", "io"])
@pytest.mark.parametrize(
    "mode", [pytest.param(mode, marks=pytest.mark.cloudhsm(mode=mode)) for mode in ("fips", "non-fips")]
)
def test_signs(cloudhsm_provider, mode, api):
    file = JClass("java.io.File")(os.environ["HSMBRIDGE_KEYSTORE"])
    if api == "io":
        OPEN.append(JClass("java.io.FileInputStream")(file))
    else:
        OPEN.append(JClass("java.nio.file.Files").newInputStream(file.toPath()))
    keys = JClass("java.security.KeyStore").getInstance("CloudHSM")
    keys.load(OPEN[-1], list("changeit"))

    for alias in ("receipts", "legacy"):
        signer = JClass("java.security.Signature").getInstance("SHA256withECDSA", cloudhsm_provider)
        signer.initSign(keys.getKey(alias, None))
        signer.update(b"a receipt")
        verifier = JClass("java.security.Signature").getInstance("SHA256withECDSA", "SunEC")
        verifier.initVerify(keys.getCertificate(alias))
        verifier.update(b"a receipt")
        assert verifier.verify(signer.sign())
"""

SUNPKCS11_TESTS = """
import os

import pytest
from jpype import JClass

WAYS = {
    "variable": lambda: os.environ["HSMBRIDGE_SUNPKCS11_CONFIG"],
    "property": lambda: "--name = Own\\nlibrary = ${hsmbridge.pkcs11.library}",
    "chosen configuration": lambda: "target/pkcs11.cfg",
    "chosen library": lambda: "--name = Own\\nlibrary = ${user.dir}/target/library.so",
}


def test_needs_no_library(cloudhsm):
    assert os.path.isfile(os.environ["HSMBRIDGE_KEYSTORE"])


@pytest.mark.parametrize("way", WAYS)
def test_configures(cloudhsm_provider, way):
    JClass("java.security.Security").getProvider("SunPKCS11").configure(WAYS[way]())
"""

ADDRESS_TESTS = """
from contextlib import closing

import pytest

from bridge.engine import Role
from bridge.server.client import connect

FIRST = {}


@pytest.mark.parametrize("turn", range(3))
def test_connects(cloudhsm, turn):
    port = FIRST.setdefault("port", cloudhsm.port)
    with closing(connect(f"{cloudhsm.host}:{port}", ca=cloudhsm.ca_file)) as session:
        session.login(Role.ADMIN, cloudhsm.admin_user, cloudhsm.admin_password.encode())
    if turn == 1:
        cloudhsm.close()
"""


def run_pytest(folder: Path, lines: str, tests: str, *options: str, exit_code: int = 0) -> list[ElementTree.Element]:
    file = write_file(folder, lines)
    (folder / "test_it.py").write_text(tests)

    run(*PYTEST, f"--cloudhsm-properties={file}", "--junitxml=TEST-it.xml", *options, exit_code=exit_code)
    return reported_cases(folder)


def run_maven(project: Path, lines: str, tests: str) -> list[ElementTree.Element]:
    write_project(project, "pom.xml", delivery.FOLDER / "maven")
    shutil.rmtree(project / "src/test/java")
    (project / "src/test/java").mkdir()
    shutil.copyfile(SOURCES / "MachineTest.java", project / "src/test/java/MachineTest.java")
    write_file(project / "src/test/resources", lines)

    command = (*build_command("pom.xml"), f"-Dtest=MachineTest#{tests}", "-Dmaven.test.failure.ignore")
    built = run(*command, cwd=project, env=without_python())
    assert list(project.rglob("TEST-*.xml")), built.stdout
    return reported_cases(project)


def failures_in(cases: list[ElementTree.Element]) -> dict[str, str]:
    return {case.get("name"): "".join(case.itertext()) for case in cases if not has_passed(case)}


def place_keystore(file: Path, content: bytes) -> bytes:
    """Do with the chosen path what a test does, and return what that test would read there."""
    Path("own").write_bytes(content)
    with closing(ChosenPaths(read_properties(file))) as paths:
        return paths.place({"keystore": Path("own")})["keystore"].read_bytes()


def leave_keystore(folder: Path) -> Path:
    """Leave a keystore at the chosen path, as an earlier process does, and return the file that chooses it."""
    file = write_file(folder, f"keystore = {KEYSTORE}")
    Path("own").write_bytes(b"an earlier keystore")
    with closing(ChosenPaths(read_properties(file))) as paths:
        paths.place({"keystore": Path("own")})
        paths.keep()
    return file


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "cp1252"])
def test_the_file_is_read_as_windows_saves_it(folder, encoding):
    file = write_file(folder, KEYS + CHOSEN_PATHS, encoding)

    with TemporaryHsm(properties=file) as hsm:
        assert (hsm.user, hsm.password) == ("orders", "test-password")
        assert hsm.files["keystore"] == folder / KEYSTORE
        assert x509.load_pem_x509_certificates(hsm.files["ca"].read_bytes())
        assert "Jörg".encode() in hsm.files["keystore"].read_bytes()

    assert list(KEYSTORE.parent.iterdir()) == []


@pytest.mark.parametrize("paths", ["", CHOSEN_PATHS], ids=["own paths", "chosen paths"])
def test_each_test_of_pytest_signs_although_earlier_ones_have_left_the_keystore_open(folder, paths):
    cases = run_pytest(folder, KEYS + paths, SIGNING_TESTS)

    assert len(cases) == 4


def test_a_keystore_that_is_still_open_gets_the_next_tests_content(folder):
    file = leave_keystore(folder)

    with KEYSTORE.open("rb"):
        assert place_keystore(file, b"shorter") == b"shorter"
        assert place_keystore(file, b"a much longer one than the first") == b"a much longer one than the first"

    assert place_keystore(file, b"the last") == b"the last"
    assert list(KEYSTORE.parent.iterdir()) == []


def test_a_keystore_that_a_test_has_changed_and_left_open_is_not_taken_for_the_teams(folder):
    file = leave_keystore(folder)

    with closing(ChosenPaths(read_properties(file))) as paths:
        paths.place({"keystore": Path("own")})
        stream = KEYSTORE.open("wb", buffering=0)
        stream.write(b"with a further key")

    with stream:
        assert place_keystore(file, b"new") == b"new"


@pytest.mark.windows
@pytest.mark.parametrize("sharing", [0, 1], ids=["nothing", "reading"])
def test_a_program_that_lets_nobody_write_the_keystore_is_named_as_the_cause(folder, sharing):
    import win32file

    file = leave_keystore(folder)
    handle = win32file.CreateFile(
        str(KEYSTORE), win32file.GENERIC_READ, sharing, None, win32file.OPEN_EXISTING, 0, None
    )

    try:
        with pytest.raises(HsmError, match=r"line 1: .* has it open.* Close it"):
            place_keystore(file, b"new")
    finally:
        handle.Close()

    assert place_keystore(file, b"new") == b"new"


@pytest.mark.windows
def test_under_pytest_a_line_for_sunpkcs11_fails_only_the_tests_that_use_it(folder):
    cases = run_pytest(folder, KEYS + STORAGE + PKCS11_PATHS, SUNPKCS11_TESTS, exit_code=1)

    failures = failures_in(cases)
    assert len(cases) == 5
    assert [name.partition("[")[0] for name in failures] == ["test_configures"] * 4
    assert [name for name, text in failures.items() if NO_LIBRARY not in text] == []


@pytest.mark.delivery
@pytest.mark.parametrize(
    ("paths", "tests", "count"),
    [("", "signs*+trusts*+sunPkcs11*Property", 4), (CHOSEN_PATHS + PKCS11_PATHS, "*", 7)],
    ids=["own paths", "chosen paths"],
)
def test_under_maven_only_sunpkcs11_depends_on_the_system(folder, paths, tests, count):
    project = folder / "orders"

    cases = run_maven(project, KEYS + STORAGE + paths, tests)

    failures = failures_in(cases)
    with_sunpkcs11 = {case.get("name") for case in cases if case.get("name").startswith("sunPkcs11")}
    assert len(cases) == count
    assert set(failures) == (set() if HAS_LIBRARY else with_sunpkcs11), failures
    assert [name for name, text in failures.items() if NO_LIBRARY not in text] == []
    until(lambda: not list(project.glob("target/new/*")), "the files at the chosen paths are removed")


def test_init_writes_the_files_that_the_system_has_and_names_the_others(folder, monkeypatch):
    monkeypatch.setenv("HSMBRIDGE_ADMIN_PASSWORD", "admin-password")
    file = write_file(folder, KEYS + STORAGE + CHOSEN_PATHS + PKCS11_PATHS)

    ended = hsmbridge("init", "--properties", file, "--keep-login")
    listed = hsmbridge("keytool", "-list", "-keystore", KEYSTORE, "-storetype", "CloudHSM").stdout

    assert "receipts" in listed
    assert "legacy" in listed
    assert Path("target/pkcs11.cfg").exists() == HAS_LIBRARY
    assert ("HSMBRIDGE_SUNPKCS11_CONFIG" in ended.stdout) == HAS_LIBRARY
    assert ("are left out" in ended.stderr) != HAS_LIBRARY
    assert "HSMBRIDGE_TRUSTSTORE" in SHELL.script(Path("home/env.sh")).read_text()


def test_pytest_serves_each_hsm_at_the_address_of_the_first(folder):
    cases = run_pytest(folder, KEYS, ADDRESS_TESTS)
    assert [has_passed(case) for case in cases] == [True] * 3
