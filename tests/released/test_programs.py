"""The released jar and Python client work with the current daemon, and the other way round."""

import subprocess
import sys
from collections.abc import Iterator
from contextlib import nullcontext
from functools import partial
from pathlib import Path

import pytest

from bridge import __version__
from bridge.store.database.schema import VERSION
from support.cli.command import ADMIN, ALICE, answer, clean_environment, process, refusal, run
from support.conformance import RUN
from support.server.daemon import Daemon, serving
from support.tampering import execute
from support.waiting import PATIENCE

pytestmark = pytest.mark.programs

COMMAND = "import sys; from bridge.cli import main; sys.argv[0] = 'hsmbridge'; sys.exit(main())"
CLIENT = """
import sys
import bridge
assert bridge.__file__.startswith(sys.argv[1]), bridge.__file__
from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode, Role
from bridge.server.client import connect

session = connect("unix:" + sys.argv[2])
session.login(Role.CRYPTO_USER, "alice", b"alice-password")
key = session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32, Attribute.LABEL: "x"})
session.set_attributes(key, {Attribute.LABEL: "y"})
print(session.info(key).owner, session.attributes(key)[Attribute.LABEL], len(session.find({})))
data = session.encrypt(key, MechanismType.AES_ECB, bytes(16))
assert session.decrypt(key, MechanismType.AES_ECB, data) == bytes(16)
session.destroy(key)
print([user.name for user in session.users()], session.timeouts().approved, session.tokens())
try:
    session.delete_user(Role.CRYPTO_USER, "bob")
except HsmError as error:
    print(error.code.name)
session.logout()
session.close()
"""


@pytest.fixture
def daemon(released: Path) -> Iterator[Daemon]:
    """A daemon of this version over the home of the released one."""
    (released / "home" / "cloudhsm-jce.cfg").unlink()  # names another server
    with serving(Daemon(released / "home", "--workers", "1")) as daemon:
        yield daemon


def test_the_jar_of_the_released_version_works(daemon, package, tmp_path):
    facts = ("EcdsaSignatureIsDer", "GcmIgnoresTheIv", "HmacOfTooMuch", "TwoKeysWithOneLabel")
    options = ("--yes", "--out", tmp_path / "facts.md", "--only", *facts)
    command = (sys.executable, RUN, "--jar", package.jar, *options)
    ran = subprocess.run(command, env=clean_environment(daemon.home, ALICE), stdout=subprocess.PIPE, text=True)
    assert ran.returncode == 0, ran.stdout

    report = answer(run(daemon.home, {}, "report", "--json", "--expect", "too-much-data=A check"))
    assert report["verdict"] == "may-fail"
    assert [each["row"] for each in report["not-recorded"]] == ["older-client"]
    assert "Programs have used hsmbridge-jce 0.1.0, older than this" in run(daemon.home, {}, "status").stdout


def hidden_by(home: Path) -> list[str]:
    """Return the report's reasons why it cannot judge a run."""
    report = answer(run(home, {}, "report", "--json"))
    rows = [each["row"] for each in report["not-recorded"]]
    assert (report["verdict"] == "may-fail") is bool(rows)
    return rows


@pytest.mark.parametrize("is_replaced", [False, True])
def test_the_report_cannot_judge_what_a_released_daemon_has_served(released, package, is_replaced):
    home = released / "home"
    with package.start(COMMAND, "serve", "--workers=1", HSMBRIDGE_HOME=str(home)) as old:
        assert old.wait(PATIENCE) == 0
    try:
        assert f"This command has version {__version__}" in run(home, {}, "status").stdout
        run(home, {}, "report", "--clear")
        assert hidden_by(home) == ["older-daemon"]
        run(home, {}, "report", "--clear")
    finally:
        assert process(home, {}, "serve", "--stop").returncode == 0

    with serving(Daemon(home, "--workers", "1")) if is_replaced else nullcontext():
        assert hidden_by(home) == ["older-daemon"]
        run(home, {}, "report", "--clear")
        assert hidden_by(home) == []


def test_the_client_in_python_of_the_released_version_works(daemon, package):
    with package.start(CLIENT, package.folder, daemon.socket) as process:
        assert process.communicate()[0].splitlines() == [
            "alice y 7",
            "['admin', 'app_user', 'alice', 'bob', 'carol', 'deputy'] 3600 []",
            "ACTION_PROHIBITED",
        ]


def test_current_daemon_replaces_a_released_one_that_started_on_demand(released, package):
    home = released / "home"
    with package.start(COMMAND, "serve", "--on-demand", HSMBRIDGE_HOME=str(home)) as old:
        assert old.wait(PATIENCE) == 0
    try:
        # Another program's start changes nothing; the user's takes its place.
        for option, version in (("--on-demand", 4), ("--workers=1", VERSION)):
            started = process(home, {}, "serve", option)
            assert started.returncode == 0, started.stderr
            assert execute(home, "SELECT version FROM schema_version") == [(version,)]
    finally:
        assert process(home, {}, "serve", "--stop").returncode == 0


def test_commands_work_with_a_daemon_of_the_released_version(released, package):
    """It lacks the methods for the coverage of keys and trust anchors, and shares no key while it unwraps."""
    home = released / "home"
    there = {**ADMIN, **ALICE, "HSMBRIDGE_ENDPOINT": f"unix:{home}/engine.sock"}
    command = partial(run, Path("/nonexistent"), there)
    with package.start(COMMAND, "serve", "--workers=1", HSMBRIDGE_HOME=str(home)) as old:
        assert old.wait(PATIENCE) == 0
    try:
        (anchor,) = answer(command("cluster", "mtls", "list-trust-anchors"))["trust_anchors"]
        assert anchor["cluster-coverage"] == "full"
        new = "key generate-symmetric aes --label kek --key-length-bytes 16 --attributes wrap=true unwrap=true"
        answer(command(*new.split(), "extractable=true"))
        wrap = "key wrap aes-no-pad --payload-filter attr.label=kek --wrapping-filter attr.label=kek"
        data = answer(command(*wrap.split()))["wrapped_key_data"]
        unwrap = f"key unwrap aes-no-pad --filter attr.label=kek --key-type-class aes --label back --data {data}"
        shared = (*unwrap.split(), "--share-crypto-users", "bob")
        assert "another number" in refusal(command(*shared, "--use-key-quorum-value", "2"))
        assert [user["username"] for user in answer(command(*shared))["key"]["key-info"]["shared-users"]] == ["bob"]
    finally:
        assert process(home, {}, "serve", "--stop").returncode == 0
