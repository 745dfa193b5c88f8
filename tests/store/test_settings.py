"""The settings of an HSM: what they are by default, who sees them change, and that nobody changes them unseen."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path

import pytest
from conftest import PASSWORDS, log_in
from engine.keys import new_aes, refused

from bridge.engine import Attribute, Hsm, ReturnCode
from bridge.engine.settings import HsmType, Mode, Settings, TrustAnchor
from bridge.store import codec, create_home
from bridge.store.codec import SETTINGS_NAME, decode_settings, encode_settings
from bridge.store.schema import VERSION
from store.processes import Process, processes
from store.tampering import assert_every_byte_counts, assert_home_is_refused, execute, opened

SETTINGS = f"WHERE name = x'{SETTINGS_NAME.hex()}'"


def test_a_new_hsm_has_the_defaults(hsm: Hsm) -> None:
    assert hsm.settings == Settings(Mode.NON_FIPS, clear_extraction=False, implicit_import=True)


@pytest.mark.parametrize("mode", Mode)
def test_the_mode_is_chosen_once(tmp_path: Path, mode: Mode) -> None:
    home = tmp_path / "home"
    create_home(home, admin_password=PASSWORDS["admin"], user="alice", password=PASSWORDS["alice"], mode=mode)
    with opened(home) as hsm:
        assert hsm.settings == Settings(mode)
        hsm.configure(clear_extraction=True, implicit_import=False)
        other = Mode.FIPS if mode is Mode.NON_FIPS else Mode.NON_FIPS
        with refused(ReturnCode.ACTION_PROHIBITED):
            hsm.initialize(PASSWORDS["admin"], "alice", PASSWORDS["alice"], other)
        with pytest.raises(TypeError, match="mode"):
            hsm.configure(mode=other)  # type: ignore[arg-type]
    with opened(home) as hsm:
        assert hsm.settings == Settings(mode, clear_extraction=True, implicit_import=False)


def test_setting_what_is_set_writes_nothing(home: Path) -> None:
    with opened(home) as hsm:
        hsm.configure(clear_extraction=True)
    before = execute(home, f"SELECT generation, readable, sealed FROM records {SETTINGS}")
    with opened(home) as hsm:
        hsm.configure(clear_extraction=True, implicit_import=True)
    assert execute(home, f"SELECT generation, readable, sealed FROM records {SETTINGS}") == before


def test_who_has_the_hsm_open_sees_a_change_at_once(open_hsm: Callable[[], Hsm]) -> None:
    first, second = open_hsm(), open_hsm()
    for value in (True, False, True):
        first.configure(clear_extraction=value)
        assert first.settings.clear_extraction is second.settings.clear_extraction is value
        second.configure(implicit_import=not value)
        assert first.settings == second.settings == Settings(clear_extraction=value, implicit_import=not value)


def test_another_process_sees_a_change_and_its_own_changes_nothing_else(home: Path) -> None:
    with processes(home, 2) as (first, second):
        first("configure", {"clear_extraction": True})
        assert second("settings") == ["non-fips", True, True]
        second("configure", {"implicit_import": False})
        assert first("settings") == second("settings") == ["non-fips", True, False]


@pytest.mark.parametrize("when", ["between announcement and commit", "between commit and return"])
def test_a_process_killed_around_its_commit_leaves_one_or_the_other(
    home: Path, open_hsm: Callable[[], Hsm], when: str
) -> None:
    witness = open_hsm()
    victim = Process(home)
    try:
        victim("die", when)
        with pytest.raises(EOFError):
            victim("configure", {"clear_extraction": True, "implicit_import": False})
    finally:
        victim.stop()
    after = Settings(clear_extraction=True, implicit_import=False)
    expected = after if when == "between commit and return" else Settings()
    assert witness.settings == open_hsm().settings == expected
    assert witness.configure(clear_extraction=True).clear_extraction


def readable(home: Path) -> bytes:
    ((content,),) = execute(home, f"SELECT readable FROM records {SETTINGS}")
    assert isinstance(content, bytes)
    return content


def test_the_format_is_this_one(home: Path) -> None:
    """Homes in the field have it, and an older hsmbridge refuses what it does not know: newer settings are sealed."""
    assert json.loads(readable(home)) == {
        "audit_crypto": False,
        "clear_extraction": False,
        "hsm_type": "hsm2m.medium",
        "implicit_import": True,
        "mode": "non-fips",
        "mtls_enforcement": "none",
        "quorum_values": {"cluster": 1, "quorum": 1, "user": 1},
        "timeouts": {"approved": 600, "generated": 600},
        "trust_anchors": [],
    }


@pytest.mark.parametrize("mode", Mode)
def test_where_ecdh_without_a_kdf_could_not_be_switched_it_is_as_it_was(tmp_path: Path, mode: Mode) -> None:
    """A hsmbridge of before seals nothing with the settings; it may also write them after this one."""
    home = tmp_path / "home"
    create_home(home, admin_password=PASSWORDS["admin"], user="alice", password=PASSWORDS["alice"], mode=mode)
    with opened(home) as hsm:
        assert not hsm.settings.ecdh_without_kdf
        with pytest.MonkeyPatch.context() as before:
            before.setattr(codec, "encode_settings", lambda settings: (encode_settings(settings)[0], b""))
            hsm.configure(clear_extraction=True)
            assert hsm.settings.ecdh_without_kdf is (mode is Mode.NON_FIPS)
            hsm.configure(clear_extraction=False)
            assert not hsm.settings.ecdh_without_kdf
            hsm.configure(clear_extraction=True)
        hsm.configure(ecdh_without_kdf=mode is Mode.FIPS)
    with opened(home) as hsm:
        assert hsm.settings == Settings(mode, clear_extraction=True, ecdh_without_kdf=mode is Mode.FIPS)


def test_a_record_that_is_older_than_the_type_is_of_the_usual_one() -> None:
    record = b'{"clear_extraction":true,"implicit_import":false,"mode":"fips"}'
    assert decode_settings(record) == Settings(
        Mode.FIPS, clear_extraction=True, implicit_import=False, hsm_type=HsmType.HSM2M_MEDIUM
    )


@pytest.mark.parametrize("column", ["readable", "sealed"])
def test_every_byte_of_the_settings_counts(home: Path, column: str) -> None:
    assert_every_byte_counts(home, "records", column, SETTINGS, "settings")


@pytest.mark.parametrize(
    "statement",
    [
        f"DELETE FROM records {SETTINGS}",
        f"INSERT INTO records SELECT x'00', generation, readable, sealed FROM records {SETTINGS}",
        f"UPDATE records SET generation = generation + 1 {SETTINGS}",
        "UPDATE schema_version SET version = 1",
        "UPDATE schema_version SET version = 4",
    ],
)
def test_the_settings_do_not_vanish_or_double(home: Path, statement: str) -> None:
    execute(home, statement)
    assert_home_is_refused(home)


def test_a_home_of_schema_version_1_opens_with_its_keys_and_the_defaults_of_then(old_home: Path) -> None:
    with opened(old_home) as hsm:
        assert hsm.settings == Settings()
        session = log_in(hsm, "alice")
        labels = {handle: session.attributes(handle)[Attribute.LABEL] for handle in session.find({})}
        assert labels == {0x40000: "ec", 0x40001: "ec", 0x40002: "rsa", 0x40003: "rsa", 0x40004: "aes"}
        assert session.attributes(0x40001)[Attribute.EXTRACTABLE] is False
        assert execute(old_home, "SELECT version FROM schema_version") == [(VERSION,)]
        assert execute(old_home, f"SELECT * FROM records {SETTINGS}") == []


def test_a_home_of_schema_version_1_is_configured_like_any_other(old_home: Path) -> None:
    with opened(old_home) as hsm:
        hsm.configure(clear_extraction=True)
        made = new_aes(log_in(hsm, "alice"), TOKEN=True)
    with opened(old_home) as hsm:
        assert hsm.settings == Settings(clear_extraction=True)
        assert made in log_in(hsm, "alice").find({})
    execute(old_home, f"DELETE FROM records {SETTINGS}")
    assert_home_is_refused(old_home, "a record was removed")


def test_a_home_of_schema_version_1_gets_no_settings_from_outside(old_home: Path, home: Path) -> None:
    with opened(old_home):
        pass
    row = execute(home, f"SELECT generation, readable, sealed FROM records {SETTINGS}")[0]
    execute(old_home, "INSERT INTO records VALUES (?, ?, ?, ?)", [SETTINGS_NAME, *row])
    assert_home_is_refused(old_home, "settings")


def test_a_private_key_in_an_old_trust_anchor_goes_from_sight_and_disk(home: Path) -> None:
    """Homes have such anchors whose admin registered a CA's file with its private key in it."""
    certificate, key = (
        f"-----BEGIN {kind}-----\n{'QUJD' * 16}\n{text}\n-----END {kind}-----\n"
        for kind, text in (("CERTIFICATE", "REVG"), ("PRIVATE KEY", "R0hJ"))
    )
    with opened(home) as hsm, hsm.transaction() as transaction:
        transaction.put(Settings(trust_anchors=(TrustAnchor(1, key + certificate),)))
    assert b"PRIVATE KEY" in (home / "hsm.db").read_bytes()
    with opened(home) as hsm:
        for path in home.iterdir():
            assert b"PRIVATE KEY" not in path.read_bytes()
        assert hsm.settings == Settings(trust_anchors=(TrustAnchor(1, certificate),))
    written = readable(home)
    with opened(home) as hsm:
        assert hsm.open_session().trust_anchors() == [TrustAnchor(1, certificate)]
    assert readable(home) == written
