"""What keytool and jarsigner print after the mistakes of docs/troubleshooting.md."""

from bridge.jvm import jar_path
from support.docs.messages import quoted
from support.jvm.tools import NO_FILE, STORE
from tools.stock import PROVIDER


def test_the_jdks_keytool_does_not_know_the_provider(tools):
    quoted("CLOUDHSM not found").assert_in(tools.stock("keytool", "-list", *NO_FILE, code=1))


def test_the_providers_class_needs_its_jar(tools):
    listing = ("keytool", "-list", *NO_FILE, "-providerclass", PROVIDER)

    without_jar = tools.stock(*listing, code=1)
    with_jar = tools.stock(*listing, "-J-cp", f"-J{jar_path()}", code=1)

    quoted('Provider "com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider" not found').assert_in(without_jar)
    assert "No HSM can be reached" in with_jar  # the provider has started, and this test has no daemon


def test_the_variable_of_the_password_is_not_set(tools):
    output = tools.stock("keytool", "-list", "-storepass:env", "HSMBRIDGE_KEYSTORE_PASSWORD", code=1)

    quoted("Cannot find environment variable").assert_in(output)


def test_the_users_password_does_not_open_the_keystore_file(tools, authority):
    tools.make_signer(authority)

    output = tools.keytool("-list", *STORE[:4], "-storepass:env", "HSM_PASSWORD", code=1)

    quoted("keystore password was incorrect").assert_in(output)


def test_a_public_key_is_listed_without_a_type(tools, authority):
    tools.make_signer(authority)

    (line,) = (line for line in tools.keytool("-list", *STORE).splitlines() if line.startswith("signer:public,"))

    quoted("Unknown Entry Type").assert_in(line)


def test_the_jdk_warns_of_a_test_ca(tools, authority):
    tools.make_signer(authority)
    tools.jarsigner(*STORE, tools.make_jar(), "signer")

    quoted("PKIX path building failed").assert_in(tools.stock("jarsigner", "-verify", "app.jar"))
