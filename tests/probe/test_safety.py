"""The probe beside a cluster's programs: it asks, tries a password once, and leaves everything as it was."""

import random
import re
import signal
import subprocess
import sys
import threading
import time
from contextlib import closing, contextmanager

import pytest
from facts.fact import Door, facts_of

from bridge.engine import Attribute, MechanismType, Role
from bridge.server.client import connect
from probe.probing import command, probe
from support.cli.command import ADMIN, ALICE, answer, clean_environment, run
from support.cli.pseudo_terminal import in_terminal
from support.server.daemon import Daemon, serving, short_home
from support.users import PASSWORDS
from support.waiting import PATIENCE, until

pytestmark = pytest.mark.programs

BY_DEFAULT = [fact for fact in facts_of(Door.JAVA) if not fact.is_persistent]
ORDERS = "key generate-symmetric generic-secret --label orders --key-length-bytes 32 --attributes id=0x01 sign=true"

# Notes each key that the daemon finds or reads.
SPY = """
import functools
from bridge.engine.operations.context import Context
from bridge.engine.operations.search import KeySearch

def note(handles):
    with open({file!r}, "a") as file:
        print(*handles, file=file)

def noting_key(context, handle, viewer):
    note([handle])
    return key(context, handle, viewer)

def noting_find(*arguments, **options):
    found = find(*arguments, **options)
    note(found)
    return found

key = Context.key
find = KeySearch.find
Context.key = noting_key
KeySearch.find = functools.wraps(find)(noting_find)
"""


def create_orders(home):
    return int(answer(run(home, ALICE, *ORDERS.split()))["key"]["key-reference"], 16)


def state_of(home):
    return [answer(run(home, ALICE, *line.split())) for line in ("user list", "key list --verbose", "configure")]


def audit_log(home):
    return run(home, ADMIN, "audit", "show").stdout


def logins(home):
    """Return the response to each login of alice."""
    records = [record for record in audit_log(home).split("Time: ") if "CN_LOGIN" in record and "alice" in record]
    return [re.search(r"Response : (.*)", record)[1] for record in records]


def session_keys(home):
    return answer(run(home, {}, "status", "--json"))["session-keys"]


@contextmanager
def started(daemon, out, *options):
    environment = clean_environment(daemon.home, ALICE)
    streams = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    with subprocess.Popen(command(out, "--yes", *options), env=environment, **streams) as process:
        try:
            yield process
        finally:
            process.kill()


def read_until(process, text):
    assert any(text in line for line in process.stdout), f"the probe has ended before {text}"


@contextmanager
def signing(daemon):
    """Run a program that finds its key by label and by ID, and signs; yield its signatures and errors."""
    results = []
    ended = threading.Event()

    def sign():
        with closing(connect(f"unix:{daemon.socket}")) as session:
            session.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
            while not ended.wait(0.005):
                try:
                    (key,) = {*session.find({Attribute.LABEL: "orders"}), *session.find({Attribute.ID: b"\x01"})}
                    results.append(session.sign(key, MechanismType.SHA256_HMAC, b"an order"))
                except Exception as error:
                    results.append(repr(error))

    thread = threading.Thread(target=sign)
    thread.start()
    try:
        yield results
    finally:
        ended.set()
        thread.join()


def test_twenty_kills_beside_a_program_that_signs_change_nothing(daemon, out):
    create_orders(daemon.home)
    before = state_of(daemon.home)
    moments = random.Random(81)

    with signing(daemon) as results:
        for _ in range(20):
            # The last checks are left out, so that a quick machine does not finish before the kill.
            check = moments.randrange(len(BY_DEFAULT) - 10)
            with started(daemon, out) as process:
                read_until(process, f"[{check}/" if check else "meant to be refused")
                time.sleep(moments.uniform(0, 0.03))
                process.kill()
                assert process.wait() == -signal.SIGKILL
        assert probe(daemon.home, out).having("not-settled") == []

    assert len(results) > 20
    assert {type(each) for each in set(results)} == {bytes}, set(results)
    assert len(set(results)) == 1
    until(lambda: session_keys(daemon.home) == 0, "the session keys are gone")
    assert state_of(daemon.home) == before


def test_it_reads_no_key_that_it_did_not_make(pristine_home, out, tmp_path):
    with short_home(pristine_home) as home:
        orders = create_orders(home)
        daemon = Daemon(home)
        daemon.prelude = SPY.format(file=str(tmp_path / "handles"))
        with serving(daemon):
            probed = probe(home, out)
            by_probe = set(map(int, (tmp_path / "handles").read_text().split()))
            refused = probe(home, tmp_path / "other.json", "--persistent-keys")
            by_both = set(map(int, (tmp_path / "handles").read_text().split()))

    assert len(by_probe) > 100
    assert orders not in by_probe
    assert probed.having("not-settled") == []
    assert "4 more checks run with --persistent-keys" in probed.output

    assert by_both - by_probe == {orders}
    assert refused.code == 2
    assert "This user has keys, so nothing was run" in refused.output


def test_a_wrong_password_is_tried_once(daemon, out):
    out.write_text("the earlier result")

    probed = probe(daemon.home, out, HSM_PASSWORD="alice-passwort")

    assert probed.code == 2
    assert "The login was refused" in probed.output
    assert "alice-passwort" not in probed.output
    assert len(logins(daemon.home)) == 1
    assert out.read_text() == "the earlier result"


def test_without_a_terminal_it_does_not_begin(daemon, out):
    environment = clean_environment(daemon.home, ALICE)

    ran = subprocess.run(command(out), env=environment, input="y\n", capture_output=True, text=True)

    assert ran.returncode == 2
    assert f"run {len(BY_DEFAULT)} checks" in ran.stdout
    assert ran.stderr == "Nothing was run. --yes runs the checks without asking.\n"
    assert logins(daemon.home) == []


@pytest.mark.parametrize(("consent", "exit_code", "login_count"), [("", 2, 0), ("no", 2, 0), ("Y", 0, 1)])
def test_at_a_terminal_it_asks_for_consent_and_the_login(daemon, out, consent, exit_code, login_count):
    java = command(out, "--only", "HmacWithAesKey")
    answers = [("Go on? [y/N]", consent)]
    if consent == "Y":
        answers += [("Crypto user:", "alice"), ("Password of alice:", ALICE["HSM_PASSWORD"])]
    program = ["-c", f"import os; os.execv({java[0]!r}, {java!r})"]

    code, shown = in_terminal(program, clean_environment(daemon.home, {"TERM": "dumb"}), answers)

    assert code == exit_code, shown
    assert len(logins(daemon.home)) == login_count
    assert ALICE["HSM_PASSWORD"] not in shown


def test_it_names_what_it_could_not_remove_and_makes_no_more(daemon, out):
    answer(run(daemon.home, {}, "fault", "--fail", "destroy", "--code", "FUNCTION_FAILED"))

    probed = probe(daemon.home, out, "--persistent-keys", "--only", "TwoKeysWithOneId", "WrapWithTrusted")

    left = [key["attributes"]["label"] for key in answer(run(daemon.home, ALICE, "key", "list"))["matched_keys"]]
    assert probed.code == 1
    assert left
    assert sorted(re.findall(r"Not removed: .* --filter attr.label=(\S+)", probed.output)) == sorted(left)
    assert probed.check("WrapWithTrusted")["seen"] == "not run, because a key could not be removed"


def test_it_leaves_a_busy_cluster_alone(daemon, out):
    answer(run(daemon.home, {}, "fault", "--fail", "generate", "--code", "DEVICE_BUSY"))

    probed = probe(daemon.home, out, "--only", "HmacWithAesKey", "Md5Signature")

    assert probed.having("not-settled") == ["HmacWithAesKey", "Md5Signature"]
    assert probed.check("Md5Signature")["seen"] == "not run, because the cluster is busy"


def test_a_lost_cluster_stops_it_and_the_earlier_result_stays(daemon, out):
    out.write_text("the earlier result")

    with started(daemon, out, "--pause", "1") as process:
        read_until(process, "[1/")
        answer(run(daemon.home, {}, "fault", "--unreachable"))
        output = process.communicate(timeout=PATIENCE)[0]

    assert process.returncode == 1
    assert re.search("The probe has stopped, because (the connection is lost|a key could not be removed)", output)
    assert out.read_text() == "the earlier result"


def test_a_signal_in_the_pause_starts_no_further_check(daemon, out):
    with started(daemon, out, "--pause", "99", "--only", "HmacWithAesKey") as process:
        read_until(process, "[1/")
        process.terminate()
        output = process.communicate(timeout=PATIENCE)[0]

    assert output.startswith("Stopping.")
    assert "CN_GENERATE_KEY" not in audit_log(daemon.home)


def test_a_signal_lets_the_check_remove_its_persistent_keys(daemon, out):
    answer(run(daemon.home, {}, "fault", "--slow", "150"))

    with started(daemon, out, "--persistent-keys", "--only", "TwoKeysWithOneId", "WrapWithTrusted") as process:
        until(lambda: answer(run(daemon.home, ALICE, "key", "list"))["matched_keys"], "the check has a key")
        process.terminate()
        output = process.communicate(timeout=PATIENCE)[0]

    assert answer(run(daemon.home, ALICE, "key", "list"))["matched_keys"] == []
    assert "Not removed" not in output
    assert not out.exists()


@pytest.mark.parametrize("options", [["--classes-only"], ["--only", "Md5Signature"]])
def test_a_part_of_the_checks_does_not_replace_a_result_unasked(tmp_path, options):
    (tmp_path / "hsmbridge-probe.json").write_text("the whole result")

    probed = probe(tmp_path / "no-home", tmp_path, *options)

    assert probed.code == 2
    assert "has an earlier result" in probed.output
    assert (tmp_path / "hsmbridge-probe.json").read_text() == "the whole result"


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (["--only", "Nothing"], "There is no check Nothing"),
        (["--only", "TwoKeysWithOneId"], "runs only with --persistent-keys"),
        (["--only"], "--only needs a value"),
        (["--pause", "-1"], "--pause takes seconds"),
        (["--mode", "strict"], "--mode takes fips or non-fips"),
        (["--password=very-secret"], "no option --password."),
        (["very-secret"], "no such argument"),
        (["--out", "/nonexistent/result.json"], "/nonexistent is no folder that you can write to"),
        (["--jar", sys.executable], "cannot be read as a jar"),
    ],
)
def test_a_wrong_command_line_stops_it_before_the_login(tmp_path, out, options, message):
    probed = probe(tmp_path / "no-home", out, *options)

    assert probed.code == 2
    assert message in probed.output
    assert len(probed.output.splitlines()) == 1
    assert "very-secret" not in probed.output
