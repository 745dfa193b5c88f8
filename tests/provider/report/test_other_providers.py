"""The verdict on a program that lets another provider get a key of the HSM. The steps are in OtherProviders.java."""

import os
import subprocess

import pytest

from bridge.jvm import jar_path
from bridge.jvm.jdk import release
from bridge.production.judge import judge
from bridge.store.home.stored_counts import clear_uses, read_uses
from support.jdk_choice import jdks
from support.jvm.runner import environment_of
from support.server.daemon import Daemon, serving, short_home
from support.short_lived import QUICK_START

pytestmark = pytest.mark.programs


@pytest.fixture(scope="module", params=jdks(), ids=lambda jdk: f"jdk{release(jdk)}")
def judged(request, pristine_home, classes):
    """Runs a step, and returns the verdict, and the section and name of each finding that is no note or need."""
    jdk = request.param
    command = [jdk / "bin/java", *QUICK_START, "-cp", f"{jar_path()}{os.pathsep}{classes}", "OtherProviders"]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    with (
        short_home(pristine_home) as home,
        serving(Daemon(home)),
        subprocess.Popen(command, env=environment_of(home, jdk), **pipes) as program,
    ):

        def run(step):
            clear_uses(home)
            print(step, file=program.stdin, flush=True)
            assert program.stdout.readline() == "done\n"

            verdict, findings, _ = judge(read_uses(home))
            found = [(each["section"], each["row"]) for each in findings if each["section"] not in ("notes", "needs")]
            return verdict, found

        yield run


@pytest.mark.parametrize(
    "step",
    [
        "signsWithAnotherKey",
        "signsBefore",
        "onlyInitialises",
        "signsInsteadOfAgreeing",
        "authenticatesInsteadOfEncrypting",
        "neverAuthenticates",
        "neverWraps",
    ],
)
def test_a_caught_failure_counts(judged, step):
    assert judged(step) == ("fails", [("refused", "key-in-other-provider")])


@pytest.mark.parametrize("work", ["signs", "agrees", "encrypts", "authenticates", "wraps", "stores"])
def test_the_same_work_of_the_same_key_in_the_hsm_handles_it(judged, work):
    assert judged(f"{work}Afterwards") == ("passes", [("handled", "key-in-other-provider")])


@pytest.mark.parametrize("step", ["signsWithEc", "agreesWithEc"])
def test_an_ec_key_that_the_jdk_offers_to_sun_ec_may_fail(judged, step):
    assert judged(step) == ("may-fail", [("may-be-refused", "provider-by-key-ec")])


@pytest.mark.parametrize("step", ["letsTheJdkSearch", "usesEcBeforeSunEc", "isDestroyedBeforeSunEc"])
def test_any_other_search_of_the_jdk_is_no_finding(judged, step):
    assert judged(step) == ("passes", [])


def test_a_refusal_of_cloudhsm_is_not_blamed_on_sun_ec(judged):
    assert judged("mayNotSignBeforeSunEc") == ("fails", [("refused", "key-usage")])
