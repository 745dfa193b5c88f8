"""What programs print for the wrong PINs of docs/troubleshooting.md."""

import pytest

from bridge.engine import Role
from bridge.jvm import find_jdk
from support.cli.command import ADMIN, Cli
from support.docs.messages import quoted
from support.jvm.tools import QUICK
from support.needs import needs
from support.pkcs11.module import Module
from support.server.daemon import admin_session
from support.users import PASSWORDS

pytestmark = pytest.mark.programs

ONLY_PASSWORD = PASSWORDS["alice"].decode()


def log_in(module: Module, pin: str, code: int) -> str:
    tool = ("env", "HSMBRIDGE_PKCS11_LOG=stderr", "pkcs11-tool", "--module", module.path)
    return module.run(*tool, "--login", "--pin", pin, "--list-objects", code=code)


@needs("pkcs11-tool")
def test_the_pin_lacks_the_user(module):
    output = log_in(module, ONLY_PASSWORD, code=1)

    quoted("C_Login failed: rv = CKR_PIN_INCORRECT").assert_in(output)
    quoted("The PIN is user:password").assert_in(output)


@needs("pkcs11-tool")
def test_the_pin_is_an_admins(module):
    output = log_in(module, f"admin:{PASSWORDS['admin'].decode()}", code=1)

    quoted("C_Login failed: rv = CKR_PIN_INCORRECT").assert_in(output)
    quoted("Wrong password, or no crypto-user 'admin'").assert_in(output)


@needs("pkcs11-tool")
def test_five_wrong_passwords_lock_the_user_until_it_gets_a_new_one(module):
    with admin_session(module.daemon.home) as admin:
        admin.create_user(Role.CRYPTO_USER, "hasty", b"of-this-hsm")
    cli = Cli(module.daemon.home, {**ADMIN, "HSM_USER": "hasty", "HSM_PASSWORD": "of-this-hsm"})

    first, *_ = [log_in(module, "hasty:of-another-hsm", code=1) for _ in range(5)]

    quoted("C_Login failed: rv = CKR_PIN_INCORRECT").assert_in(first)
    quoted("Wrong password, or no crypto-user").assert_in(first)
    assert f"This is the HSM in {module.daemon.home}.\n" in first
    quoted("CKR_PIN_LOCKED").assert_in(log_in(module, "hasty:of-this-hsm", code=1))
    quoted("is locked after 5 wrong passwords").assert_in(cli.run("keys").stderr)

    cli.ok("user change-password --username hasty --role crypto-user", HSMBRIDGE_NEW_PASSWORD="a-new-password")
    log_in(module, "hasty:a-new-password", code=0)


def test_keytool_shows_the_exception_of_sun_pkcs11_only_if_it_is_verbose(module, tmp_path):
    settings = tmp_path / "hsm.cfg"
    settings.write_text(f"name = hsm\nlibrary = {module.path}\n")
    keystore = ("-keystore", "NONE", "-storetype", "PKCS11", "-addprovider", "SunPKCS11", "-providerArg", settings)
    listing = (find_jdk() / "bin/keytool", *QUICK, "-list", *keystore, "-storepass", ONLY_PASSWORD)

    short = module.run(*listing, code=1)
    verbose = module.run(*listing, "-v", code=1)

    quoted("load failed").assert_in(short)
    assert "CKR_PIN_INCORRECT" not in short
    quoted("PKCS11Exception: CKR_PIN_INCORRECT").assert_in(verbose)
