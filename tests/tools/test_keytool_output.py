"""Files that keytool writes: each is replaced as a whole, or stays as it was."""

import sys
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.serialization.pkcs12 import load_pkcs12

from support.jvm.authority import Authority, write_trust
from support.jvm.tools import EC_PAIR, QUICK, STORE, STOREPASS
from support.mounting import mount_namespace
from support.needs import needs

PASSWORDS = ("-deststorepass", STOREPASS, "-srcstorepass", STOREPASS)


def make_store(path: Path, authority: Authority, entries: int) -> bytes:
    certificate = x509.load_pem_x509_certificate(authority.certificate.read_bytes())
    write_trust(path, STOREPASS, **{str(number): certificate for number in range(entries)})
    return path.read_bytes()


FULL = """
mount -t tmpfs -o size=256k tmpfs disk && cp keys.p12 disk/ || exit 99
if [ "$1" = mounted ]; then mount --bind disk/keys.p12 disk/keys.p12 || exit 99; fi
cat /dev/zero >disk/filler 2>/dev/null
truncate -s "-$2" disk/filler
shift 2
"$@"
code=$?
cp disk/keys.p12 after.p12
rm disk/filler
ls -A disk
exit $code
"""


@needs("mount")
@pytest.mark.parametrize(("how", "room"), [("configured", "16K"), ("mounted", "16K"), ("mounted", "64K")])
def test_full_disk_leaves_the_keystore_unchanged(tools, authority, how, room):
    """A keystore that is itself a mount point can only be overwritten in place."""
    before = make_store(tools.folder / "keys.p12", authority, 3)
    make_store(tools.folder / "more.p12", authority, 60)
    (tools.folder / "disk").mkdir()

    (tools.folder / "options").write_text("keytool.all = -destkeystore disk/keys.p12\n")
    named = ("-conf", "options") if how == "configured" else ("-destkeystore", "disk/keys.p12")
    importing = ("-importkeystore", "-srckeystore", "more.p12", *named, *PASSWORDS)
    command = [sys.executable, "-m", "bridge.cli", "keytool", *QUICK, *importing, "-noprompt"]
    fits = room == "64K"
    output = tools.run([*mount_namespace(), "sh", "-c", FULL, "sh", how, room, *command], 0 if fits else 1, "")
    assert ("No space left" in output) is not fits
    assert output.splitlines()[-1] == "keys.p12", "and no draft"
    assert ((tools.folder / "after.p12").read_bytes() == before) is not fits


def test_keystore_keeps_its_link_mode_and_name(any_tools, authority):
    real = any_tools.folder / "real.p12"
    make_store(real, authority, 1)
    real.chmod(0o640)
    (any_tools.folder / "keys.p12").symlink_to(real.name)
    output = any_tools.keytool("-delete", "-v", "-alias", "0", "-keystore", "keys.p12", "-storepass", STOREPASS)
    assert "keys.p12" in output
    assert ".hsmbridge" not in output
    assert (any_tools.folder / "keys.p12").is_symlink()
    assert real.stat().st_mode & 0o777 == 0o640
    assert load_pkcs12(real.read_bytes(), STOREPASS.encode()).additional_certs == []
    assert sorted(path.name for path in any_tools.folder.iterdir()) == ["keys.p12", "real.p12"]


def test_device_and_default_keystore_are_written(tools, authority):
    tools.make_signer(authority)
    files = sorted(path.name for path in tools.folder.iterdir())
    tools.keytool("-exportcert", "-alias", "signer", *STORE, "-file", "/dev/null")
    home = f"-J-Duser.home={tools.folder}"
    tools.keytool(home, *EC_PAIR, "-alias", "other", "-storetype", "CloudHSM", "-storepass", STOREPASS)
    assert (tools.folder / ".keystore").stat().st_size > 100
    assert sorted(path.name for path in tools.folder.iterdir()) == [".keystore", *files]


def test_keytool_reports_wrong_arguments_itself(tools):
    (tools.folder / "loop").symlink_to("loop")
    for arguments, words in {
        ("-delete", "-storepass", STOREPASS, "-alias"): "-alias needs an argument",
        ("-delete", "-keystore", "loop", "-storepass", STOREPASS, "-alias", "0"): "loop",
        ("-importkeystore", "-srckeystore", "x" * 300, "-destkeystore", "y" * 300, *PASSWORDS): "xxx",
    }.items():
        output = tools.keytool(*arguments, code=1)
        assert words in output
        assert "Traceback" not in output
        assert ".hsmbridge" not in output
