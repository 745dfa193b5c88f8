"""The report file, and mistakes in its settings."""

import json
import os
from concurrent.futures import ThreadPoolExecutor

import pytest

from bridge.locate.runs import RUN_VARIABLES
from bridge.production.place_words import describe_place
from bridge.production.report_file import observations_from_json as counted
from bridge.testing.run_report import RunReport, of_test
from support.run_files import publish

SIGNED = [("sign", "EC secp256r1", "", 2)]


def test_only_findings_without_a_place_get_the_name_of_the_test():
    rows = [*SIGNED, ("hkdf", "", "", 1), ("hkdf", "", "Keys.java:7", 1)]
    assert [describe_place(each.place) for each in of_test("test_keys", counted(rows))] == [
        "",
        "test_keys",
        "Keys.java:7",
    ]


def test_processes_add_to_the_file(tmp_path, monkeypatch):
    for names in RUN_VARIABLES:
        monkeypatch.delenv(names[0], raising=False)
    file = tmp_path / "new folder" / "report.json"
    monkeypatch.setenv("HSMBRIDGE_REPORT", str(file))
    monkeypatch.setenv("HSMBRIDGE_RATE", "4000")
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda n: RunReport().publish(counted([*SIGNED, ("hkdf", "", f"{n}", 1)])), range(8)))
    report = json.loads(file.read_text())
    assert report["may-be-refused"][0]["places"] == list("01234567")
    assert report["operations"][0]["count"] == 16
    assert report["hsms"] == 3
    publish(SIGNED, str(file))
    assert json.loads(file.read_text())["verdict"] == "may-fail"


@pytest.mark.parametrize("content", ["<project/>", "[]", "{}", '{"uses": [1]}'])
def test_another_file_is_left_as_it_is(tmp_path, monkeypatch, content):
    file = tmp_path / "other"
    file.write_text(content)
    monkeypatch.setenv("HSMBRIDGE_REPORT", str(file))
    assert f"The report is not added to {file}" in RunReport().publish(counted(SIGNED))
    assert file.read_text() == content


@pytest.mark.parametrize("rate", ["fast", "0", "-1"])
def test_a_wrong_rate_and_a_wrong_file_still_print_the_report(tmp_path, rate):
    text = publish(SIGNED, str(tmp_path), rate)
    assert "EC secp256r1" in text
    assert f"The rate {rate!r} is left out" in text
    assert f"The report cannot be written to {tmp_path}: " in text


def test_a_pipe_is_not_replaced_by_the_report(tmp_path):
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    assert "name a regular file" in publish(SIGNED, str(pipe))
    assert pipe.is_fifo()
