"""What version 0.8.0 has written opens: a home, keystore files, a report file, and a container's volume.

The archive's hsmbridge.properties has each option for certificates. From it, 0.8.0 has made:

- ``home``, with ``init --properties``. It then got two more HSMs, lost its first, and served a program with the jars of
  0.8.0 and 0.1.0, which left clues and findings. ``keys.p12`` is from ``hsmbridge keytool -genkeypair``.
- ``hsm.json``, the report file of a run of pytest with the same two jars.
- ``volume``, with the container's command, and a KMS key.

``facts.json`` has that version's answers. In text files, /srv/hsmbridge stands for the installation.
"""

import base64
import json
from collections.abc import Iterator
from contextlib import closing
from datetime import timedelta
from pathlib import Path
from shutil import unpack_archive
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.serialization import pkcs12

from bridge.aws.iam.identities import FIRST_REGION
from bridge.cluster import Cluster, hsm_lifecycle
from bridge.properties.reading import read_properties
from support.aws.container import Container
from support.cli.command import answer, run
from support.cli.script import typed
from support.short_folder import short_folder

ORDERS = {"HSM_USER": "orders", "HSM_PASSWORD": "orders-password"}

UNUSED = "unused-key"


@pytest.fixture
def project(monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    with short_folder() as folder:
        unpack_archive(Path(__file__).with_name("project-0.8.0.tar.gz"), folder)
        monkeypatch.chdir(folder)
        yield folder


@pytest.fixture
def facts(project: Path) -> Any:
    return json.loads((project / "facts.json").read_text())


def keys_in(home: Path) -> list[Any]:
    return answer(run(home, ORDERS, "key", "list", "--verbose"))["matched_keys"]


def recorded(report: Any) -> dict[str, Any]:
    """Return what a report has from the stored counts, without the words that a later version may change."""
    return {
        "verdict": report["verdict"],
        "refused": [(each["row"], each["refusals"], each["places"]) for each in report["refused"]],
        # The clue about an unused key no longer exists.
        "clues": [(each["kind"], each["count"], each["place"]) for each in report["clues"] if each["kind"] != UNUSED],
        "operations": report["operations"],
    }


def certificates_in(keystore: Path) -> dict[str, x509.Certificate]:
    """Return the certificates of the declared pairs, by their subjects."""
    content = pkcs12.load_pkcs12(keystore.read_bytes(), b"keystore-password")
    found = {each.certificate.subject.rfc4514_string(): each.certificate for each in content.additional_certs}
    return {subject: certificate for subject, certificate in found.items() if "hsmbridge" not in subject}


def described(certificate: x509.Certificate) -> tuple[object, ...]:
    """Return what the options decide, but for the first day. The test CA is new in each home."""
    issuer = certificate.issuer.rfc4514_string()
    kinds = x509.BasicConstraints | x509.KeyUsage | x509.ExtendedKeyUsage | x509.SubjectAlternativeName
    extensions = [each for each in certificate.extensions if isinstance(each.value, kinds)]
    lifetime = certificate.not_valid_after_utc - certificate.not_valid_before_utc
    return "" if "hsmbridge" in issuer else issuer, extensions, round(lifetime / timedelta(days=1))


def test_the_keys_of_the_home_are_unchanged(project, facts):
    assert keys_in(project / "home") == facts["keys"]


def test_the_token_keeps_the_serial_number_of_its_removed_hsm(project, facts):
    with closing(Cluster(project / "home")) as cluster:
        serials = [member.serial.hex() for member in hsm_lifecycle.members(cluster)]

        assert len(serials) == 2
        assert facts["token_serial"] not in serials
        assert cluster.open_session().token_serial().hex() == facts["token_serial"]


def test_the_home_has_its_findings_and_clues(project, facts):
    report = answer(run(project / "home", {}, "report", "--json"))

    assert len(facts["report"]["clues"]) == 4
    assert recorded(report) == recorded(facts["report"])


def test_the_report_file_has_its_findings_and_clues(project, facts):
    report = answer(run(project / "no-home", {}, "report", "--json", "hsm.json"))

    assert len(facts["report_file"]["clues"]) == 2
    assert recorded(report) == recorded(facts["report_file"])


def test_the_retired_findings_in_the_properties_are_skipped(project):
    file = read_properties(project / "hsmbridge.properties")

    assert file.accepted == {"ecdsa-p1363": "Only the demo uses it"}
    assert file.expected == {}


@pytest.mark.programs
@pytest.mark.parametrize(
    ("keystore", "alias", "chain"),
    [
        ("home/keystore.p12", "receipts", ["CN=Receipts, O=Example", "CN=Issuing CA, O=Example"]),
        ("keys.p12 -storepass keys-password", "signer", ["CN=Signer"]),
    ],
)
def test_jarsigner_signs_with_the_chain_of_a_keystore_file(project, keystore, alias, chain):
    printed = typed(
        project / "home",
        f"""jar cf app.jar facts.json
        hsmbridge jarsigner -storetype CloudHSM -keystore {keystore} app.jar {alias}
        jarsigner -verify -certs -verbose app.jar""",
    )

    assert "jar verified." in printed
    assert [subject for subject in chain if f"X.509, {subject}" in printed] == chain


def test_the_options_for_certificates_mean_what_they_meant(project):
    new = project / "new"

    made = run(new, {"HSMBRIDGE_ADMIN_PASSWORD": "admin-password"}, "init", "--properties", "hsmbridge.properties")

    assert made.exit_code == 0, made.output
    before = certificates_in(project / "home/keystore.p12")
    now = certificates_in(new / "keystore.p12")
    assert len(before) == 5
    assert {name: described(each) for name, each in now.items()} == {
        name: described(each) for name, each in before.items()
    }
    assert now["CN=Device+UID=7"].not_valid_after_utc.isoformat() == "2021-12-31T12:00:00+00:00"


@pytest.mark.programs
def test_the_container_starts_with_the_volume_and_its_one_hsm(project, facts):
    volume = facts["volume"]
    home = project / "volume/hsmbridge"

    with Container(home, "--properties", str(project / "hsmbridge.properties")) as server:
        (cluster,) = server.client("cloudhsmv2", region=FIRST_REGION).describe_clusters()["Clusters"]
        kms = server.client("kms", region=FIRST_REGION)
        plaintext = kms.decrypt(CiphertextBlob=base64.b64decode(volume["ciphertext"]))["Plaintext"]
        keys = json.loads(server.elsewhere("hsmbridge key list --verbose"))["data"]["matched_keys"]

    assert cluster["ClusterId"] == volume["cluster"]
    assert [hsm["HsmId"] for hsm in cluster["Hsms"]] == volume["hsms"]
    assert len(volume["hsms"]) == 1
    assert plaintext == b"order-7"
    assert keys == volume["keys"]


@pytest.mark.programs
def test_the_volume_stays_lenient_without_options(project, facts):
    new_key = "hsmbridge key generate-symmetric aes --label new --key-length-bytes 32 --attributes token=true"

    with Container(project / "volume/hsmbridge") as server:
        assert json.loads(server.elsewhere(new_key))["error_code"] == 0
        assert server.run_here("strict") == f"{facts['volume']['cluster']}: off\nAWS's API: off\n"
