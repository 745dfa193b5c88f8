"""The format of masked objects; tests/engine/operations/test_masking.py has the rules for using them."""

from contextlib import closing

import pytest
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDFExpand
from hypothesis import given

from bridge.engine import Attribute, HsmError, KeyType, ObjectClass, ReturnCode, Role, User
from bridge.engine.model.objects import HsmObject
from bridge.engine.model.passwords import PasswordHash
from bridge.store import open_home
from bridge.store.formats.masked_objects import MaskingKey
from bridge.store.formats.sealer import Sealer
from bridge.store.home import master_key
from store.formats.strategies import OBJECTS, USERS
from support.engine.samples import refused

MASTER = bytes(range(32))
HERE = MaskingKey.of_home(Sealer(MASTER, b"home of the test"))
OTHER = MaskingKey.of_home(Sealer(bytes(32), b"home of the test"))  # the same home, another master key

KEY = HsmObject(
    7,
    "alice",
    {Attribute.CLASS: ObjectClass.SECRET_KEY, Attribute.KEY_TYPE: KeyType.AES, Attribute.LABEL: "unmistakable"},
    b"\x5a" * 32,
    frozenset({"bob"}),
)
USER = User(Role.CRYPTO_USER, "carol", PasswordHash(b"salt" * 4, 8, 1, b"\xa5" * 32), 0, 9, b"approver's key", True)


@given(OBJECTS | USERS)
def test_masked_object_round_trips(item):
    blob = HERE.mask(item)
    assert HERE.unmask(blob) == item
    assert HERE.mask(item) != blob


@pytest.mark.parametrize("item", [KEY, USER], ids=["key", "user"])
def test_every_byte_is_protected(item):
    blob = HERE.mask(item)
    for at, byte in enumerate(blob):
        # The header's bytes are checked one by one, so try every value there.
        for other in range(256) if at < 22 else (byte ^ 1, byte ^ 0xFF):
            if other != byte:
                with pytest.raises(HsmError) as caught:
                    HERE.unmask(blob[:at] + bytes([other]) + blob[at + 1 :])
                foreign = 6 <= at < 22
                code = ReturnCode.ACTION_PROHIBITED if foreign else ReturnCode.ENCRYPTED_DATA_INVALID
                assert caught.value.code is code, at


def test_truncated_or_extended_object_is_refused():
    blob = HERE.mask(KEY)
    for each in [*(blob[:length] for length in range(len(blob))), blob + b"\0", b"\0" + blob]:
        with refused(ReturnCode.ENCRYPTED_DATA_INVALID, "no masked object"):
            HERE.unmask(each)


def test_another_master_key_gives_another_lineage():
    assert HERE.lineage != OTHER.lineage
    with refused(ReturnCode.ACTION_PROHIBITED, "no clone of this one", "backup"):
        OTHER.unmask(HERE.mask(KEY))
    forged = bytearray(HERE.mask(KEY))
    forged[6:22] = OTHER.lineage
    with refused(ReturnCode.ENCRYPTED_DATA_INVALID):
        OTHER.unmask(bytes(forged))


def test_content_of_a_newer_version_is_refused():
    header = HERE.mask(KEY)[:22]
    unknown = b'{"attributes":{"NO_SUCH_ATTRIBUTE":true},"owner":"alice","shared_with":[]}'
    for content in (b"", b"\0" * 12, bytes(8) + len(unknown).to_bytes(4, "big") + unknown + b"value"):
        with refused(ReturnCode.ENCRYPTED_DATA_INVALID, "newer hsmbridge"):
            HERE.unmask(header + bytes(12) + AESGCM(HERE.key).encrypt(bytes(12), content, header))


def test_format_is_stable():
    """Users keep masked objects in files: a change needs a new version."""
    key = HKDFExpand(SHA256(), 32, b"hsmbridge masking key").derive(MASTER)
    lineage = HKDFExpand(SHA256(), 32, b"hsmbridge lineage").derive(MASTER)[:16]
    blob = HERE.mask(KEY)
    header = blob[:22]
    nonce = blob[22:34]
    sealed = blob[34:]
    assert header == b"HSMM\x01\x01" + lineage
    content = AESGCM(key).decrypt(nonce, sealed, header)
    readable = b'{"attributes":{"CLASS":4,"KEY_TYPE":31,"LABEL":"unmistakable"},"owner":"alice","shared_with":["bob"]}'
    assert content == bytes(7) + b"\x07" + len(readable).to_bytes(4, "big") + readable + KEY.material
    assert HERE.unmask(header + bytes(12) + AESGCM(key).encrypt(bytes(12), content, header)) == KEY


def test_masking_key_does_not_depend_on_the_passphrase(home, clone_home):
    file = home / "master.key"
    key = master_key.read(file, None)
    identity = bytes.fromhex(master_key.home_of(file))
    file.unlink()
    master_key.write(file, key, identity, "passphrase")
    with closing(open_home(home, lambda: "passphrase")) as sealed, closing(open_home(clone_home)) as plain:
        assert sealed.masker.unmask(plain.masker.mask(KEY)) == KEY
