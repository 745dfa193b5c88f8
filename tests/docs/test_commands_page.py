"""The examples of docs/reference/commands.md, typed by a reader whose `hsmbridge init` has kept the login."""

import pytest

from support.docs.pages import block
from support.docs.reader import reader

pytestmark = pytest.mark.programs

INIT = "HSMBRIDGE_ADMIN_PASSWORD=admin-password HSM_USER=orders HSM_PASSWORD=test-password hsmbridge init --keep-login"
LOGIN = "~/.local/share/hsmbridge/env.sh"
LIST = "hsmbridge keytool -list -v -keystore keys.p12 -storetype CloudHSM"


@pytest.fixture
def user():
    with reader() as follower:
        follower.types(INIT)
        yield follower


def test_status_names_the_hsm(user):
    command = block("which-hsm").text.strip()

    output = user.types(f"{command} || test $? = 3")  # no daemon runs

    block("which-hsm-output").assert_shows(output)


def test_init_keeps_these_variables(user):
    block("kept-login-file").assert_part_of(user.types(f"cat {LOGIN}"))


def test_a_command_reads_the_kept_login(user):
    assert '"error_code": 0' in user.types(block("kept-login-unloaded").text)


def test_other_programs_get_the_loaded_login(user):
    assert user.types("printenv HSM_USER || true") == ""
    assert user.types(block("kept-login-loaded").text, "printenv HSM_USER") == "orders\n"


def test_another_homes_keystore_password_is_loaded_after_unset(user):
    user.types(f"{INIT} --home other-home")

    password = user.types(
        f". {LOGIN}", block("kept-login-of-another-home").text, 'printf %s "$HSMBRIDGE_KEYSTORE_PASSWORD"'
    )

    assert f"HSMBRIDGE_KEYSTORE_PASSWORD={password}\n" in (user.folder / "other-home/env.sh").read_text()


def test_keytool_works_in_a_loop_and_in_a_pipe(user):
    user.types(block("keytool-in-a-loop").text, block("keytool-in-a-pipe").text)

    listing = user.types(LIST)

    assert "Your keystore contains 3 entries" in listing
    assert "Owner: CN=orders\nIssuer: CN=ca\n" in listing


def test_a_new_keystore_file_gets_the_kept_password_with_dev_null(user):
    user.types(
        "hsmbridge keytool -genkeypair -alias ca -keyalg RSA -dname CN=ca"
        " -keystore keys.p12 -storetype CloudHSM </dev/null"
    )

    listing = user.types(f"{LIST} -storepass:env HSMBRIDGE_KEYSTORE_PASSWORD")

    assert "Your keystore contains 1 entry" in listing
