"""The file that holds the master key."""

import base64
import json
import shutil
import stat
from contextlib import closing
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from bridge.engine import HsmError, ReturnCode
from bridge.store import open_home
from bridge.store.home import master_key
from support.engine.samples import expect_code, new_aes, refused
from support.tampering import assert_home_is_refused, flip_bit, new_home
from support.users import log_in


@pytest.fixture(autouse=True)
def no_passphrase(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("HSMBRIDGE_PASSPHRASE", raising=False)


@pytest.fixture
def sealed(tmp_path: Path) -> Path:
    return new_home(tmp_path / "sealed", passphrase="correct horse")


def test_home_and_its_files_are_private(home, sealed):
    for one in (home, sealed):
        with closing(open_home(one, lambda: "correct horse")) as hsm:
            new_aes(log_in(hsm, "alice"), TOKEN=True)
            assert stat.S_IMODE(one.stat().st_mode) == 0o700
            names = {path.name for path in one.iterdir()}
            assert {"hsm.db", "hsm.db-wal", "hsm.db-shm", "master.key", "generation", "logins"} == names
            for path in one.rglob("*"):
                assert stat.S_IMODE(path.stat().st_mode) == (0o700 if path.is_dir() else 0o600), path


@pytest.mark.parametrize(("first", "later"), [("", ""), ("", "\r\n"), ("\n", "")])
def test_passphrase_opens_the_home_with_or_without_a_line_break(tmp_path, monkeypatch, first, later):
    new_home(tmp_path, passphrase=f"correct horse{first}")
    with refused(ReturnCode.PIN_INCORRECT, "HSMBRIDGE_PASSPHRASE"):
        open_home(tmp_path)
    monkeypatch.setenv("HSMBRIDGE_PASSPHRASE", f"correct horse{later}")
    open_home(tmp_path).close()


def test_passphrase_is_asked_for_once_and_only_if_needed(home, sealed):
    ask = Mock(return_value="correct horse")
    for one in (home, sealed):
        open_home(one, ask).close()
    assert ask.call_count == 1


@pytest.mark.parametrize(
    "wrong", ["", "Correct horse", "correct horse ", "x" * 10_000, "\x00", "korrektes Roß", "\udcff"], ids=len
)
def test_wrong_passphrase_is_refused(sealed, wrong):
    with refused(ReturnCode.PIN_INCORRECT, "passphrase", str(sealed)) as refusal:
        open_home(sealed, lambda: wrong)
    assert not wrong or wrong not in refusal.message


@pytest.mark.parametrize("passphrase", ["", "\udcff"], ids=["empty", "no unicode"])
def test_empty_or_invalid_passphrase_cannot_be_set(tmp_path, passphrase):
    """Bytes that are not UTF-8 arrive as lone surrogates."""
    with refused(ReturnCode.PIN_INVALID):
        new_home(tmp_path / "home", passphrase=passphrase)
    assert list(tmp_path.iterdir()) == []


def variants(content: dict[str, Any]) -> list[bytes]:
    """Return the file with missing fields, wrong types, and invalid scrypt parameters."""
    found = [b"", b"{", b"[]", b"null", b'"text"', b"\xff", b"[" * 100_000, json.dumps({"format": "2"}).encode()]
    junk: list[object] = [None, 0, -1, "", "x", [], {}, True, 1.5, float("inf"), float("nan"), 2**70, "é", "AA"]
    for name in content:
        found.append(json.dumps({key: value for key, value in content.items() if key != name}).encode())
        found += [json.dumps({**content, name: value}).encode() for value in junk]
    for name in content.get("scrypt", {}):
        scrypt = content["scrypt"]
        found.append(json.dumps({**content, "scrypt": {k: v for k, v in scrypt.items() if k != name}}).encode())
        found += [json.dumps({**content, "scrypt": {**scrypt, name: value}}).encode() for value in junk]
    return found


def assert_refused_or_intact(home: Path) -> None:
    try:
        hsm = open_home(home, lambda: "correct horse")
    except HsmError as error:
        expect_code(error, ReturnCode.DEVICE_ERROR, ReturnCode.PIN_INCORRECT)
        assert str(home) in error.message  # noqa: PT017
    else:
        log_in(hsm, "alice")
        hsm.close()


@pytest.mark.parametrize("which", ["home", "sealed"])
def test_damaged_file_is_refused_unless_the_key_is_intact(request, which):
    home: Path = request.getfixturevalue(which)
    path = home / "master.key"
    original = path.read_bytes()
    for content in variants(json.loads(original)):
        path.write_bytes(content)
        assert_refused_or_intact(home)
    for at in range(0, len(original), 3):
        path.write_bytes(flip_bit(original, at))
        assert_refused_or_intact(home)
        path.write_bytes(original[:at])
        assert_refused_or_intact(home)
    path.write_bytes(original)
    open_home(home, lambda: "correct horse").close()


def test_key_of_another_home_is_reported(home, tmp_path):
    shutil.copy(new_home(tmp_path / "other") / "master.key", home / "master.key")
    assert_home_is_refused(home, "master.key belongs to another home")


def test_a_missing_key_is_not_replaced(home):
    (home / "master.key").unlink()
    with refused(ReturnCode.TOKEN_NOT_PRESENT, str(home)):
        open_home(home)
    assert not (home / "master.key").exists()


def test_sealed_file_does_not_hold_the_key(sealed):
    content = (sealed / "master.key").read_bytes()
    key = master_key.read(sealed / "master.key", "correct horse")
    assert len(key) == 32
    for form in (key, key.hex().encode(), base64.b64encode(key), b"correct horse"):
        assert form not in content
