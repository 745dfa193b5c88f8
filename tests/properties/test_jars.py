"""hsmbridge.properties in a jar, with the keystores and twins beside it."""

import subprocess
import sys
import zipfile
from contextlib import closing
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import BestAvailableEncryption, pkcs12

from bridge.cluster import Cluster
from bridge.engine import HsmError
from bridge.jars import paths_in
from bridge.testing.hsm import TemporaryHsm
from bridge.text import MAX_FILE_BYTES
from support.machine import TWIN

IMPORT = "import.keys.p12 = changeit"


@pytest.fixture(autouse=True)
def in_a_project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def keystore(alias: str) -> bytes:
    key = ec.generate_private_key(ec.SECP256R1())
    return pkcs12.serialize_key_and_certificates(alias.encode(), key, None, None, BestAvailableEncryption(b"changeit"))


def pack(lines, entries=None, jar="support.jar", method=zipfile.ZIP_DEFLATED) -> Path:
    """Write a jar that lists no folders, and return the path of its hsmbridge.properties."""
    Path(jar).parent.mkdir(exist_ok=True)
    with zipfile.ZipFile(jar, "w", method) as archive:
        archive.writestr("hsmbridge.properties", lines, zipfile.ZIP_STORED)
        for name, content in (entries or {}).items():
            archive.writestr(name, content)
    return Path(f"{jar}!", "hsmbridge.properties").absolute()


def labels_of(file, **options) -> set[str]:
    with TemporaryHsm(properties=file, **options) as hsm, closing(Cluster(hsm.home)) as cluster:
        return {each.label.removesuffix(":Public") for each in cluster.first().all()}


def refusal(file) -> str:
    with pytest.raises(HsmError) as caught:
        TemporaryHsm(properties=file)
    return caught.value.message


@pytest.mark.parametrize(
    ("written", "entry"),
    [
        ("keys.p12", "keys.p12"),
        ("classpath:keys.p12", "keys.p12"),
        ("classpath:/hsm/keys.p12", "hsm/keys.p12"),
        ("hsm\\test\\keys.p12", "hsm/test/keys.p12"),
        ("./hsm/../keys.p12", "keys.p12"),
        ("Grüße/my keys.p12", "Grüße/my keys.p12"),
    ],
)
def test_a_keystore_is_imported_from_the_jar(written, entry):
    file = pack(f"import.{written} = changeit", {entry: keystore("partner")})

    assert labels_of(file) == {"partner"}


def test_a_name_is_utf8_even_if_the_jar_does_not_say_so():
    file = pack("import.ü.p12 = changeit", {"uu.p12": keystore("partner")})
    jar = Path("support.jar")
    jar.write_bytes(jar.read_bytes().replace(b"uu.p12", "ü.p12".encode()))

    assert labels_of(file) == {"partner"}


def test_a_folder_whose_name_ends_like_a_jar_stays_a_folder(tmp_path):
    pack(IMPORT, {"keys.p12": keystore("outer")}, jar="odd")
    file = pack(IMPORT, {"keys.p12": keystore("partner")}, jar="odd!/support.jar")

    assert labels_of(file) == {"partner"}


def test_the_working_directory_comes_before_the_jar_as_in_version_0_7():
    Path("keys.p12").write_bytes(keystore("outside"))

    assert labels_of(pack(IMPORT, {"keys.p12": keystore("inside")})) == {"outside"}


def test_the_file_of_a_twin_is_read_from_the_jar():
    file = pack("twin = production/keys.json", {"production/keys.json": TWIN})

    assert labels_of(file) == {"data"}


@pytest.mark.parametrize("folders", [{}, {"production/": "", "production/old/": ""}], ids=["unlisted", "listed"])
def test_the_folder_of_a_twin_is_read_as_on_disk(folders):
    left_out = {"production/.hidden.json": "{", "production/old/keys.json": "{", "production.json": "{"}
    file = pack("twin = production", {**folders, **left_out, "production/keys.json": TWIN})

    assert labels_of(file) == {"data"}


def test_a_twin_changes_with_its_folder_in_the_jar():
    for label in ("old", "rebuilt"):
        file = pack("twin = production", {"production/keys.json": TWIN.replace("data", label)})

        assert labels_of(file) == {label}


def test_a_rebuilt_jar_gives_its_new_keys():
    assert labels_of(pack(IMPORT, {"keys.p12": keystore("old")})) == {"old"}
    assert labels_of(pack(IMPORT, {"keys.p12": keystore("rebuilt")})) == {"rebuilt"}


def test_the_tests_of_one_process_get_the_same_declared_key():
    file = pack(f"{IMPORT}\ntwin = keys.json\nkey.own = ec secp256r1", {"keys.p12": keystore("a"), "keys.json": TWIN})

    with TemporaryHsm(properties=file) as first, TemporaryHsm(properties=file) as second:
        certificates = [[each.value for each in hsm.session.certificates()] for hsm in (first, second)]

    assert certificates[0] != []
    assert certificates[0] == certificates[1]


@pytest.mark.parametrize(
    ("line", "entry", "cause"),
    [
        ("import.keys.p12 = mistyped", "keys.p12", "Wrong password for {}"),
        ("import.empty.pem =", "empty.pem", "{} cannot be imported: it is empty"),
        ("twin = cut.json", "cut.json", "{}, line 1"),
    ],
)
def test_an_error_names_the_jar_and_the_entry(line, entry, cause):
    file = pack(line, {"keys.p12": keystore("partner"), "empty.pem": "", "cut.json": TWIN[:40]})

    assert cause.format(file.with_name(entry)) in refusal(file)


@pytest.mark.parametrize("line", [IMPORT, "import.folder =", "import.../keys.p12 = changeit", "twin = fold"])
def test_a_file_that_is_not_in_the_jar_gets_the_places_that_were_searched(line):
    file = pack(line, {"folder/keys.p12": keystore("partner")}, jar="target/support.jar")
    Path("target/keys.p12").write_bytes(keystore("beside the jar"))

    message = refusal(file)

    assert message.startswith(f"{file}, line 1: ")
    assert "The rest of the class path is not searched." in message


def test_a_file_is_not_expanded_beyond_the_limit():
    file = pack(IMPORT, {"keys.p12": bytes(MAX_FILE_BYTES + 1)})

    assert "it is larger than 64 MiB" in refusal(file)


def test_a_compression_that_java_lacks_is_refused():
    file = pack(IMPORT, {"keys.p12": keystore("partner")}, method=zipfile.ZIP_BZIP2)

    assert "compressed in a way that jars do not allow" in refusal(file)


@pytest.mark.parametrize(
    ("old", "new", "cause"),
    [
        (b"some bytes", b"sOme bytes", "keys.p12 cannot be imported: it is damaged or encrypted in the jar"),
        (b"PK\x05\x06", b"....", "hsmbridge.properties cannot be read: support.jar is damaged, or is no jar"),
    ],
)
def test_a_damaged_jar_is_named(old, new, cause):
    file = pack(IMPORT, {"keys.p12": "some bytes"}, method=zipfile.ZIP_STORED)
    jar = Path("support.jar")
    jar.write_bytes(jar.read_bytes().replace(old, new))

    assert cause in refusal(file)


def test_the_entries_of_a_folder_stay_in_it():
    file = pack("", dict.fromkeys(["a/", "a/one", "a/b/two", "a/../up", "a//etc/passwd", "ab/three"], ""))
    folder = file.with_name("a")

    assert paths_in(folder) == [folder / "b", folder / "one"]


def test_a_file_in_a_folder_does_not_load_the_module_for_jars():
    Path("hsmbridge.properties").write_text(IMPORT)
    Path("keys.p12").touch()
    program = (
        "import sys; from bridge.properties.reading import read_properties;"
        "sys.modules['zipfile'] = None; print(*read_properties('hsmbridge.properties').imports)"
    )

    ran = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True)

    assert ran.stdout == "keys.p12\n", ran.stderr
