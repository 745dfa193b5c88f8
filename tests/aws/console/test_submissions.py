"""A form of the console acts once, however often a browser sends it."""

import re
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from unittest.mock import Mock

import pytest

from aws.console.visitor import text
from aws.kms.calls import new_key, state
from bridge.aws.console.submissions import Destination, Submissions
from bridge.aws.core.errors import AwsError
from support.aws.account import REGION
from support.waiting import PATIENCE

NEW_KEY = {"kind": "ENCRYPT_DECRYPT SYMMETRIC_DEFAULT"}
DONE = Destination("/", "Done.")


@pytest.fixture(autouse=True)
def _patient_second_click(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("bridge.aws.console.submissions._SECOND_CLICK_SECONDS", PATIENCE)


def test_second_click_ends_on_the_page_of_the_first(customer, visitor):
    fields = visitor.new_form("/kms/create", "create") | NEW_KEY

    first, second = (visitor.post("/kms/create", fields) for _ in range(2))

    (key,) = customer.client("kms").list_keys()["Keys"]
    assert first.url.path == second.url.path == f"/console/{REGION}/kms/{key['KeyId']}"
    assert "You created this key." in text(second)


def test_other_input_in_the_same_form_acts(customer, visitor):
    fields = visitor.new_form("/kms/create", "create") | NEW_KEY

    for description in ("orders", "ledger"):
        visitor.post("/kms/create", fields | {"description": description})

    assert len(customer.client("kms").list_keys()["Keys"]) == 2


def test_each_form_on_each_view_has_its_own_id(customer, visitor):
    page = f"/clusters/{customer.active_cluster()}"

    views = "".join(visitor.get(page).text for _ in range(2))

    assert len(set(re.findall(r'name="form" value="([^"]+)"', views))) == views.count('name="do"') > 8


def test_second_click_with_a_wrong_password_is_no_second_attempt(customer, visitor):
    cluster = customer.active_cluster()
    page = f"/clusters/{cluster}/users"
    fields = visitor.new_form(page, "log-in") | {"role": "admin", "name": "admin", "password": "wrong-password"}

    for _ in range(2):
        assert "Wrong password" in text(visitor.post(page, fields))

    assert visitor.read(f"/clusters/{cluster}/log").count("Refused") == 1


def test_old_form_does_not_claim_an_outcome_that_was_undone(customer, visitor):
    client = customer.client("kms")
    key = new_key(client)
    old = visitor.new_form(f"/kms/{key}", "disable")
    visitor.post(f"/kms/{key}", old)
    visitor.submit(f"/kms/{key}", "enable")

    answer = visitor.post(f"/kms/{key}", old)

    assert answer.status_code == 409
    assert "You have sent this form before, so nothing was done." in text(answer)
    assert state(client, key) == "Enabled"


def test_late_repetition_is_refused_after_a_success_and_tried_after_a_refusal():
    clock = Mock(return_value=0.0)
    submissions = Submissions(clock)
    act = partial(next, iter([AwsError("Busy", "Wait."), DONE]))

    outcomes = []
    for _ in range(3):
        outcomes.append(submissions.run_once("/", {}, act))
        clock.return_value += PATIENCE

    assert [each.status if isinstance(each, AwsError) else each for each in outcomes] == [400, DONE, 409]


def test_simultaneous_requests_act_once():
    submissions = Submissions(lambda: 0.0)
    both = threading.Barrier(2)
    acts = []

    def act() -> Destination:
        acts.append(DONE)
        with suppress(threading.BrokenBarrierError):
            both.wait(0.2)  # gives the other request the time to get here too
        return DONE

    with ThreadPoolExecutor() as pool:
        outcomes = list(pool.map(lambda _: submissions.run_once("/", {}, act), range(2)))

    assert outcomes == [DONE, DONE]
    assert len(acts) == 1
