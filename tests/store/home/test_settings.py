"""The stored settings of an HSM."""

import json

import pytest

from bridge.engine.model.profiles import Mode
from bridge.engine.model.settings import Settings, TrustAnchor
from bridge.store.formats import records as record_format
from bridge.store.formats.records import encode_settings
from support.tampering import execute, new_home, opened

SELECT = "SELECT readable, generation, sealed FROM records WHERE name = CAST('settings' AS BLOB)"


def test_mode_cannot_be_configured(hsm):
    with pytest.raises(TypeError, match="mode"):
        hsm.configure(mode=Mode.FIPS)


def test_unchanged_settings_are_not_written(hsm, home):
    before = execute(home, SELECT)
    hsm.configure(clear_extraction=False, implicit_import=True)
    assert execute(home, SELECT) == before


def test_other_processes_see_a_change_at_once_and_keep_it(open_hsm):
    first = open_hsm()
    second = open_hsm()
    for value in (True, False, True):
        first.configure(clear_extraction=value)
        assert second.settings.clear_extraction is value
        second.configure(implicit_import=not value)
        assert first.settings == second.settings == Settings(clear_extraction=value, implicit_import=not value)


def test_stored_format_and_defaults_are_stable(home):
    assert json.loads(execute(home, SELECT)[0][0]) == {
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
def test_ecdh_without_kdf_follows_the_old_rule_if_an_older_version_wrote_the_settings(tmp_path, mode):
    with opened(new_home(tmp_path, mode=mode)) as hsm:
        assert hsm.settings == Settings(mode)
        with pytest.MonkeyPatch.context() as older:
            older.setattr(record_format, "encode_settings", lambda settings: (encode_settings(settings)[0], b""))
            for value in (True, False, True):
                hsm.configure(clear_extraction=value)
                assert hsm.settings.ecdh_without_kdf is (value and mode is Mode.NON_FIPS)
        hsm.configure(ecdh_without_kdf=mode is Mode.FIPS)
    with opened(tmp_path) as hsm:
        assert hsm.settings == Settings(mode, clear_extraction=True, ecdh_without_kdf=mode is Mode.FIPS)


def test_private_key_in_an_old_trust_anchor_is_removed_from_disk(home):
    """Older versions stored the whole file of a CA."""
    certificate, key = (
        f"-----BEGIN {kind}-----\n{'QUJD' * 16}\n{text}\n-----END {kind}-----\n"
        for kind, text in (("CERTIFICATE", "REVG"), ("PRIVATE KEY", "R0hJ"))
    )
    with opened(home) as hsm, hsm.transaction() as transaction:
        transaction.put(Settings(trust_anchors=(TrustAnchor(1, key + certificate),)))
    assert b"PRIVATE KEY" in (home / "hsm.db").read_bytes()
    with opened(home) as hsm:
        assert not any(b"PRIVATE KEY" in path.read_bytes() for path in home.iterdir())
        assert hsm.open_session().trust_anchors() == [TrustAnchor(1, certificate)]
