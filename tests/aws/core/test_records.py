"""The database of AWS's resources."""

import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from pathlib import Path

import pytest

from bridge.aws.core.records import Place, Records

PLACE = Place("111122223333", "eu-central-1")


@pytest.fixture
def records(tmp_path: Path) -> Iterator[Records]:
    with closing(Records(tmp_path / "records.db")) as opened:
        opened.put("key", PLACE, "one", {"state": "old"})
        yield opened


def test_refresh_shows_changes_of_another_process(records, tmp_path):
    assert records.get("key", PLACE, "one") == {"state": "old"}
    assert records.get("key", PLACE, "two") is None
    assert not list(records.due("key", 10))
    with closing(Records(tmp_path / "records.db")) as others:
        others.put("key", PLACE, "one", {"state": "new"})
        others.put("key", PLACE, "two", {"_due": 5})
    records.refresh()
    assert records.get("key", PLACE, "one") == {"state": "new"}
    assert records.get("key", PLACE, "two") == {"_due": 5}
    assert [name for _, name, _ in records.due("key", 10)] == ["two"]


def test_version_changes_only_after_the_cache_is_cleared(records, tmp_path):
    versions = list[int]()

    class Read(dict[tuple[str, Place, str], str]):
        def clear(self) -> None:
            versions.append(records._version)
            super().clear()

    records.refresh()
    records._cache = Read()
    with closing(Records(tmp_path / "records.db")) as others:
        others.put("key", PLACE, "one", {"state": "new"})
    records.refresh()
    assert versions
    assert records._version not in versions


def test_transaction_starts_with_changes_of_another_process(records, tmp_path):
    assert records.get("key", PLACE, "one") == {"state": "old"}
    with closing(Records(tmp_path / "records.db")) as others:
        others.put("key", PLACE, "one", {"state": "new"})
    with records.transaction():
        assert records.get("key", PLACE, "one") == {"state": "new"}


def test_failed_transaction_leaves_nothing_behind(records):
    with suppress(ZeroDivisionError), records.transaction():
        records.put("key", PLACE, "one", {"state": "new", "_due": 5})
        assert records.get("key", PLACE, "one") == {"state": "new", "_due": 5}
        assert list(records.due("key", 10))
        raise ZeroDivisionError
    assert records.get("key", PLACE, "one") == {"state": "old"}
    assert not list(records.due("key", 10))


def test_database_with_access_keys_is_made_private(records, tmp_path):
    (tmp_path / "records.db").chmod(0o644)
    Records(tmp_path / "records.db").close()
    assert (tmp_path / "records.db").stat().st_mode & 0o777 == 0o600


def test_changing_a_returned_record_does_not_change_the_stored_one(records):
    for _ in range(2):
        found = records.get("key", PLACE, "one")
        assert found == {"state": "old"}
        found["state"] = "changed"


def test_due_returns_the_earliest_record(records):
    records.put("key", PLACE, "later", {"_due": 8})
    assert not list(records.due("key", 5))
    records.put("key", PLACE, "sooner", {"_due": 4})
    assert [name for _, name, _ in records.due("key", 5)] == ["sooner"]
    records.delete("key", PLACE, "sooner")
    assert [name for _, name, _ in records.due("key", 9)] == ["later"]


def test_change_is_seen_while_other_threads_refresh(records, tmp_path):
    ended = threading.Event()

    def look() -> None:
        while not ended.is_set():
            records.refresh()

    with closing(Records(tmp_path / "records.db")) as others, ThreadPoolExecutor() as threads:
        others._database.execute("PRAGMA synchronous = OFF")
        looking = [threads.submit(look) for _ in range(4)]
        try:
            for number in range(200):
                others.put("key", PLACE, "one", {"number": number})
                records.refresh()
                assert records.get("key", PLACE, "one") == {"number": number}
        finally:
            ended.set()
    assert [each.exception() for each in looking] == [None] * 4
