"""keytool's archive of classes, in a cache whose path has a space and an umlaut."""

from bridge.jvm.class_archive import ARCHIVE, LISTED_RUNS
from platforms.plain_java import SOURCES
from platforms.programs import hsmbridge, jdk_tool, run, until

LOGIN = {"HSMBRIDGE_ADMIN_PASSWORD": "admin-password", "HSM_USER": "alice", "HSM_PASSWORD": "alice-password"}
STORE = ("-keystore", "keys.p12", "-storetype", "CloudHSM")


def list_keys() -> str:
    return hsmbridge("keytool", "-list", *STORE, "-providerclass", "Sharing", "-providerpath", "classes").stdout


def test_keytool_gets_an_archive_starts_from_it_and_works_without_a_damaged_one(folder, monkeypatch):
    for name, value in {**LOGIN, "HSMBRIDGE_CACHE": str(folder / "cache")}.items():
        monkeypatch.setenv(name, value)
    for name in ("JAVA_TOOL_OPTIONS", "_JAVA_OPTIONS"):
        monkeypatch.delenv(name, raising=False)
    hsmbridge("init", "--keep-login")
    run(jdk_tool("javac"), "-d", "classes", SOURCES / "Sharing.java")

    for number in range(LISTED_RUNS):
        hsmbridge("keytool", "-genkeypair", "-alias", f"key{number}", "-keyalg", "RSA", "-dname", "CN=key", *STORE)
    (made,) = folder.glob("cache/classes/keytool-*")
    until((made / ARCHIVE).exists, "the archive is made")

    content = (made / ARCHIVE).read_bytes()
    with_archive = list_keys()
    assert b"io/hsmbridge/spi/HsmKeyStoreSpi" in content
    assert f"Mapped: {ARCHIVE}" in with_archive

    (made / ARCHIVE).write_bytes(content[: len(content) // 2])
    assert list_keys() == with_archive.replace(ARCHIVE, "nothing")
