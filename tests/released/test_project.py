"""A project of version 0.7.0 goes on working: its hsmbridge.properties, and the home that ``init`` has made of it.

The archive has that file with every key, the files that it names, and what this command of 0.7.0 wrote:

    hsmbridge init --properties hsmbridge.properties --keep-login

``facts.json`` has that version's answers about the home. In text files, /srv/project stands for the project's folder,
and /srv/hsmbridge for the installation. The two PKCS#11 files in target/ are left out: their marks hash that path.
"""

import json
import sys
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from shutil import unpack_archive
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.serialization import pkcs12

from bridge.cluster import Cluster
from bridge.engine import Attribute, MechanismType, Role
from bridge.properties.reading import read_properties
from bridge.testing.hsm import TemporaryHsm
from support.cli.command import answer, run
from support.cli.script import typed
from support.paths import ROOT
from support.short_folder import short_folder
from support.short_lived import compile_java_once
from support.waiting import until

HERE = Path(__file__).parent
ORDERS = {"HSM_USER": "orders", "HSM_PASSWORD": "orders-password"}
SIGNED = "CN=Receipts, O=Example true\n"

RANDOM = ("check-value", "ec-point", "modulus", "key-length-bytes")
"""The attributes that may differ between two keys of one type and size."""


@pytest.fixture
def project(monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """The working directory, after an upgrade of hsmbridge in its place."""
    with short_folder() as folder:
        unpack_archive(HERE / "project-0.7.0.tar.gz", folder)
        # env.sh has no quotes around these paths, and the checkout's may need them.
        installation = folder.with_name("installation")
        (installation / ".venv").mkdir(parents=True)
        (installation / ".venv/bin").symlink_to(Path(sys.executable).parent)
        (installation / "bridge").symlink_to(ROOT / "bridge")
        for file in (folder / "home" / name for name in ("env.sh", "command", "sunpkcs11.cfg")):
            text = file.read_text().replace("/srv/hsmbridge", str(installation))
            file.write_text(text.replace("/srv/project", str(folder)))

        monkeypatch.chdir(folder)
        yield folder


@pytest.fixture
def facts(project: Path) -> Any:
    return json.loads((project / "facts.json").read_text())


@pytest.fixture(scope="module")
def classes(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return compile_java_once(HERE / "java", tmp_path_factory)


def after_env_sh(project: Path, script: str) -> str:
    return typed(project / "no-home", f". home/env.sh; trap 'hsmbridge serve --stop >&2' EXIT\n{script}")


def keys_in(home: Path) -> list[Any]:
    return answer(run(home, ORDERS, "key", "list", "--verbose"))["matched_keys"]


def without_random_values(keys: list[Any]) -> dict[str, Any]:
    """Return keys by label. The imported pair keeps all its attributes."""
    described = {}
    for key in keys:
        label = key["attributes"]["label"]
        left_out = () if label.startswith("signer") else RANDOM
        attributes = {name: value for name, value in key["attributes"].items() if name not in left_out}
        described[label] = (key["key-info"], attributes)
    return described


def names_in(keystore: Path) -> set[tuple[str, ...]]:
    """Return the subject and the other names of each certificate but the test CA's, which is new in each run."""
    found = set()
    for each in pkcs12.load_pkcs12(keystore.read_bytes(), b"keystore-password").additional_certs:
        extensions = (extension.value for extension in each.certificate.extensions)
        others = [name for value in extensions if isinstance(value, x509.SubjectAlternativeName) for name in value]
        found.add((each.certificate.subject.rfc4514_string(), *(str(name.value) for name in others)))
    return {names for names in found if "hsmbridge" not in names[0]}


def test_the_keys_and_users_of_the_home_are_unchanged(project, facts):
    assert keys_in(project / "home") == facts["keys"]
    assert answer(run(project / "home", ORDERS, "user", "list"))["users"] == facts["users"]


def test_each_hsm_of_the_home_encrypts_as_before(project, facts):
    results = []
    with closing(Cluster(project / "home")) as cluster:
        for hsm in cluster.all():
            session = hsm.open_session()
            session.login(Role.CRYPTO_USER, "batch", b"batch-password")
            (key,) = session.find({Attribute.LABEL: "data"})
            results.append(session.encrypt(key, MechanismType.AES_ECB, bytes(16)).hex())

    assert results == [facts["ecb"]] * 3


@pytest.mark.programs
@pytest.mark.parametrize("alias", ["receipts", "signer", "legacy"])
def test_jarsigner_takes_the_login_and_the_keystore_password_from_the_home(project, alias):
    printed = typed(
        project / "home",
        f"""jar cf app.jar production
        hsmbridge jarsigner -storetype CloudHSM -keystore home/keystore.p12 app.jar {alias}
        jarsigner -verify -certs -verbose -keystore home/truststore.p12 -storepass truststore-password app.jar""",
    )

    assert "jar verified." in printed
    assert f"X.509, CN={alias.title()}" in printed
    assert "[trusted certificate]" in printed


@pytest.mark.programs
def test_plain_java_signs_after_env_sh(project, classes):
    command = f'java -cp "$(hsmbridge jar):{classes}" Sign "$HSMBRIDGE_KEYSTORE" "$HSMBRIDGE_KEYSTORE_PASSWORD"'

    assert after_env_sh(project, command) == SIGNED


@pytest.mark.programs
def test_sunpkcs11_finds_the_certificates_after_env_sh(project):
    printed = after_env_sh(
        project,
        """keytool -addprovider SunPKCS11 -providerArg "$HSMBRIDGE_SUNPKCS11_CONFIG" -keystore NONE -storetype PKCS11 \
            -storepass "$HSM_USER:$HSM_PASSWORD" -list""",
    )

    assert "receipts, PrivateKeyEntry" in printed


def test_the_keys_of_the_file_that_no_cluster_shows_mean_what_they_meant(project):
    file = read_properties(project / "hsmbridge.properties")

    assert file.hsm_type == "hsm2m.medium"
    assert file.default_user == "orders"
    assert file.accepted == {"ecdsa-p1363": "Only the demo uses it"}
    assert file.expected == {"hkdf": "The library probes for it"}
    assert file.fail_on == "fails"


def test_init_makes_the_same_cluster_of_the_file(project, facts):
    home = project / "new"

    made = run(home, {"HSMBRIDGE_ADMIN_PASSWORD": "admin-password"}, "init", "--properties", "hsmbridge.properties")

    assert "Created 3 HSMs in FIPS mode" in made.stdout
    assert without_random_values(keys_in(home)) == without_random_values(facts["keys"])
    assert answer(run(home, ORDERS, "user", "list"))["users"] == facts["users"]
    for name in ("cloudhsm-jce.cfg", "cloudhsm-pkcs11.cfg"):
        assert json.loads((home / name).read_text()) == json.loads((project / "home" / name).read_text())

    subjects = names_in(project / "home/keystore.p12")
    assert len(subjects) == 3
    assert names_in(home / "keystore.p12") == subjects


@pytest.mark.programs
def test_the_hsm_of_a_test_replaces_the_files_that_init_has_left(project, facts):
    old_ca = Path("target/ca.pem").read_bytes()

    with TemporaryHsm(properties=project / "hsmbridge.properties") as hsm:
        assert {str(path.relative_to(project)) for name, path in hsm.files.items() if name != "pkcs11_library"} == {
            "target/keys.p12",
            "target/trust.p12",
            "target/ca.pem",
            "target/pkcs11.cfg",
        }
        assert Path("target/libcloudhsm_pkcs11.so").is_file()
        assert Path("target/ca.pem").read_bytes() != old_ca
        assert without_random_values(keys_in(hsm.home)) == without_random_values(facts["keys"])


@pytest.mark.programs
def test_a_jvm_with_the_file_on_its_class_path_gets_its_hsm(project, classes):
    command = f'java -cp "$(hsmbridge jar):{classes}:." Sign target/keys.p12 keystore-password'

    assert typed(project / "no-home", command) == SIGNED
    # The command outlives the JVM by a moment, and must not clean up while the fixture does.
    until(lambda: not any(project.glob("hsm-*")), "the command has removed its HSM")
