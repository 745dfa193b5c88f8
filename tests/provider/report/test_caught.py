"""What is recorded about a program that catches all its exceptions."""

import os
import subprocess
from collections import Counter
from typing import NamedTuple

import pytest

from bridge.cluster.session import ClusterSession
from bridge.engine import HsmError, ReturnCode
from bridge.engine.findings.observations import FAILED, Observation
from bridge.jvm import jar_path
from bridge.jvm.jdk import release
from bridge.production.judge import judge
from bridge.store.home.stored_counts import read_uses
from provider.jca import INVALID_SIZE, instance, refused
from provider.strict import recording
from support.jdk_choice import jdks
from support.jvm.runner import environment_of
from support.server.daemon import Daemon, serving, short_home
from support.short_lived import QUICK_START

pytestmark = pytest.mark.programs


class Step(NamedTuple):
    """What a method of Logged.java causes."""

    failure: str = ""
    note: str = ""
    refusal: str = ""


STEPS = {
    "memberBeforeProvider": Step(note="extra-members"),
    "connect": Step(),
    "unregistered": Step(note="unregistered-provider"),
    "register": Step(),
    "login": Step("CloudHsmProvider.login: IllegalStateException", note="login-beside-credentials"),
    "logout": Step("CloudHsmProvider.logout: IllegalStateException", note="login-beside-credentials"),
    "certificates": Step(note="missing-service"),
    "badTag": Step("Cipher.doFinal: AEADBadTagException"),
    "closedStream": Step(),
    "convertedException": Step("Cipher.init: InvalidKeyException"),
    "destroyedKey": Step("Mac.init: InvalidKeyException"),
    "noPeer": Step("KeyAgreement.generateSecret: IllegalStateException"),
    "wrongSignature": Step(),
    "wrongTypeOfValue": Step("KeyAttributesMap.put: AddAttributeException"),
    "incompleteImport": Step("KeyFactory.generatePublic: InvalidKeySpecException", refusal="refused-attribute"),
    "incompleteGeneration": Step("KeyGenerator.generateKey: InvalidParameterException", refusal="refused-attribute"),
    "typeOfKey": Step("KeyStore.setKeyEntry: KeyStoreException", refusal="unsupported-key"),
    "emptyAlias": Step("KeyStore.setKeyEntry: KeyStoreException", note="provider-rule"),
    "sunJce": Step(refusal="key-in-other-provider"),
    "sunEc": Step(refusal="key-in-other-provider"),
    "parametersFirst": Step(refusal="key-in-other-provider"),
    "fileKeystore": Step(refusal="key-in-other-provider"),
    "chosenByKey": Step(),
    "neverStored": Step(note="keystore-never-stored"),
    "stored": Step(),
    "persistentEntry": Step(),
    "destroyedEntry": Step(),
    "getter": Step(note="extra-members"),
    "getterCalledByProvider": Step(),
    "searchGoesOn": Step(),
    "wrongPassword": Step("new CloudHsmProvider: FailedLoginException"),
}


class Run(NamedTuple):
    thrown: dict[str, str]
    observations: Counter[Observation]

    def at(self, step: str) -> dict[Observation, int]:
        return {each: n for each, n in self.observations.items() if (each.place.own or ())[:2] == ("Logged", step)}


@pytest.fixture(scope="module", params=jdks(), ids=lambda jdk: f"jdk{release(jdk)}")
def run(request, pristine_home, classes):
    jdk = request.param
    command = [jdk / "bin/java", *QUICK_START, "-cp", f"{jar_path()}{os.pathsep}{classes}", "Logged", *STEPS]
    with short_home(pristine_home) as home, serving(Daemon(home)):
        ran = subprocess.run(command, env=environment_of(home, jdk), capture_output=True, text=True, check=True)
        return Run(dict(map(str.split, ran.stdout.splitlines())), read_uses(home))


@pytest.mark.parametrize("step", STEPS)
def test_a_failed_call_is_recorded_once_at_its_place(run, step):
    failure = STEPS[step].failure
    recorded = {each.detail: count for each, count in run.at(step).items() if each.name == FAILED}

    assert recorded == ({failure: 1} if failure else {})


@pytest.mark.parametrize("step", STEPS)
def test_a_step_has_its_finding_and_no_other(run, step):
    expected = [("notes", STEPS[step].note), ("refused", STEPS[step].refusal)]
    found = [(each["section"], each["row"]) for each in judge(run.at(step)).findings]

    assert found == [(section, row) for section, row in expected if row]


def test_the_recorded_error_is_the_one_that_the_program_gets(run):
    errors = {name: step.failure.partition(": ")[2] for name, step in STEPS.items() if step.failure}

    assert errors.items() <= run.thrown.items()


def test_no_exception_goes_unrecorded(run):
    assert [name for name in run.thrown if STEPS[name] == Step()] == []


def test_a_failure_to_record_changes_neither_the_exception_nor_the_verdict(jvm, account, monkeypatch):
    def fail(*_):
        raise HsmError(ReturnCode.DEVICE_ERROR, "The disk has failed.")

    monkeypatch.setattr(ClusterSession, "record_failure", fail)
    with recording(jvm.home) as findings, refused(INVALID_SIZE, "multiple of 8"):
        instance("KeyGenerator", "AES", account.provider).init(7)

    assert findings == []
