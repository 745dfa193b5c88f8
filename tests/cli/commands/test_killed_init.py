"""A killed ``init`` leaves a complete home, or a folder in which a second one succeeds."""

import itertools
import json
from pathlib import Path

import pytest

from bridge.cli.session.login_file import read_login
from bridge.store.disk.layout import C_FILE, UNFINISHED, has_hsm
from support.cli.command import ADMIN, ALICE, Cli
from support.cli.killing import is_killed

pytestmark = pytest.mark.programs

EVERY_STEP = ""
RENAMES = r"^os\.rename (?!.*unfinished-[0-9a-f]{16})|^os\.rmdir .*unfinished-[0-9a-f]{16}$"
"""Before a home or a declared file appears, and directly after the home has."""
IN_A_USED_FOLDER = r"^(os\.rename|shutil\.rmtree) .*/\d+/home/"
"""Before each file gets to its place, and directly after the master key has."""

PROPERTIES = f"""
user.alice = {ALICE["HSM_PASSWORD"]}
key.signer = ec secp256r1
keystore = target/keys.p12
keystore-password = changeit
configure-jce = --enable-ecdh-without-kdf
"""

KMS_KEY = "1234abcd-12ab-34cd-56ef-1234567890ab"
DESCRIBED_KEY = {
    "KeyId": KMS_KEY,
    "Arn": f"arn:aws:kms:eu-west-1:444455556666:key/{KMS_KEY}",
    "KeySpec": "SYMMETRIC_DEFAULT",
    "KeyState": "Enabled",
}


@pytest.fixture
def new_project(tmp_path, monkeypatch):
    """Enters a new folder with the files for ``init``, and returns a terminal for its home."""
    numbers = itertools.count()

    def enter(*, is_used: bool) -> Cli:
        folder = tmp_path / str(next(numbers))
        folder.mkdir()
        monkeypatch.chdir(folder)
        Path("hsmbridge.properties").write_text(PROPERTIES)
        Path("kms.json").write_text(json.dumps({"KeyMetadata": DESCRIBED_KEY}))
        if is_used:  # such a folder cannot be replaced in one step, nor can a mount point
            Path("home").mkdir()
            Path("home/history").write_text("key list\n")
        return Cli(folder / "home", ALICE | ADMIN)

    return enter


def files_in(folder: Path) -> dict[str, bytes]:
    return {str(file.relative_to(folder)): file.read_bytes() for file in folder.rglob("*") if file.is_file()}


def assert_complete(cli: Cli, command: str) -> None:
    assert (cli.home / "as-aws").exists() == ("--as-aws=false" not in command)
    assert len(list(cli.home.rglob("hsms/*/hsm.db"))) == ("--as-aws=false" not in command)
    if "--unactivated" in command:
        assert "was not activated yet" in cli.run("keys").stderr
        return

    terminal = Cli(cli.home, {}) if "--keep-login" in command else cli
    assert terminal.run("keys").exit_code == 0
    if "--properties" in command:
        assert Path("target/keys.p12").read_bytes() == (cli.home / "keystore.p12").read_bytes()
        assert {path.name for path in Path("target").iterdir()} == {"keys.p12", ".keys.p12.hsmbridge"}
    if "--properties" in command and "--keep-login" in command:
        assert read_login(cli.home / "env.sh")["HSMBRIDGE_KEYSTORE"] == str(cli.home / "keystore.p12")
    if "--twin" in command:
        assert any(KMS_KEY.encode() in content for content in files_in(cli.home / "aws").values())


WITH_PROPERTIES = "init --keep-login --properties hsmbridge.properties"


@pytest.mark.parametrize(
    ("command", "is_used", "pattern"),
    [
        pytest.param("init --as-aws=false", False, RENAMES, id="lenient"),
        pytest.param("init --unactivated", False, RENAMES, id="unactivated"),
        pytest.param(WITH_PROPERTIES, False, RENAMES, id="properties"),
        pytest.param("init --keep-login", True, IN_A_USED_FOLDER, id="used-folder"),
        pytest.param("init --properties hsmbridge.properties", False, EVERY_STEP, marks=pytest.mark.soak),
        pytest.param(WITH_PROPERTIES, True, EVERY_STEP, marks=pytest.mark.soak),
        pytest.param("init --keep-login --twin kms.json", False, EVERY_STEP, marks=pytest.mark.soak),
    ],
)
def test_after_a_kill_the_home_is_complete_or_a_second_init_succeeds(new_project, command, is_used, pattern):
    outcomes = set()
    for steps in itertools.count():
        cli = new_project(is_used=is_used)
        if not is_killed(cli, command, pattern, steps):
            break

        cli.run("status")  # people look before they try again
        was_complete = has_hsm(cli.home)
        before = files_in(cli.home)
        again = cli.run(command)
        assert again.exit_code == int(was_complete), (steps, again.output)
        if was_complete:
            assert files_in(cli.home) == before
        else:
            assert not (cli.home / UNFINISHED).exists()

        assert_complete(cli, command)
        assert (cli.home / "history").exists() == is_used
        assert [files_in(draft) for draft in Path().glob(".hsmbridge-*")] in ([], [{}])
        outcomes.add(was_complete)

    assert outcomes == {False, True}


@pytest.mark.parametrize(
    ("command", "file"), [(WITH_PROPERTIES, "cloudhsm-jce.cfg"), ("init --twin kms.json", "master.key")]
)
def test_a_file_that_was_still_empty_does_not_stop_a_second_init(new_project, command, file):
    cli = new_project(is_used=True)
    assert is_killed(cli, command, rf"^open .*/\d+/home/.*{file}", steps=1)

    assert cli.run(command).exit_code == 0
    assert_complete(cli, command)


def test_a_second_init_removes_nothing_that_the_first_has_not_made(new_project):
    cli = new_project(is_used=True)
    assert is_killed(cli, "init", r"^os\.rename .*/\d+/home/master\.key")
    (cli.home / "notes.txt").write_text("mine")
    before = files_in(cli.home)

    assert "is not empty" in cli.run("init").stderr
    assert files_in(cli.home) == before


def test_a_home_that_was_complete_stays_even_without_its_master_key(new_project):
    cli = new_project(is_used=True)
    assert is_killed(cli, "init", f"^shutil.rmtree .*/{UNFINISHED}")
    (cli.home / "master.key").rename("elsewhere.key")
    before = files_in(cli.home)

    assert "is not empty" in cli.run("init").stderr
    assert files_in(cli.home) == before


def test_the_options_of_the_properties_replace_an_earlier_configuration_of_the_module(new_project):
    cli = new_project(is_used=True)
    (cli.home / C_FILE).write_text("{}")

    assert cli.run("init --properties hsmbridge.properties").exit_code == 0
    assert "enable_ecdh_without_kdf" in (cli.home / C_FILE).read_text()
