"""The log of calls, where there is no room for it."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest

from bridge.aws import cloudtrail
from bridge.aws.cloudtrail import TrailFile
from bridge.aws.errors import AwsError
from bridge.aws.state import Place


def refused(call: Callable[[], object]) -> bool:
    with pytest.raises(AwsError, match="log of calls cannot be written") as caught:
        call()
    return caught.value.code == "InternalFailure"


def test_a_change_that_could_not_be_recorded_is_refused(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    file = TrailFile(tmp_path / "cloudtrail.jsonl")
    file.require_room("CreateKey")
    monkeypatch.setattr(cloudtrail, "_ROOM", 2**80)
    assert refused(lambda: file.require_room("CreateKey"))
    file.require_room("Encrypt")
    file.close()


def test_what_happens_by_itself_needs_no_log(tmp_path: Path) -> None:
    file = TrailFile(tmp_path / "cloudtrail.jsonl")
    file.close()  # as if it could not be written
    file.note("kms.amazonaws.com", Place("1", "eu-west-1"), "DeleteKey", {})
