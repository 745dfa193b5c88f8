"""Imported key material."""

import hmac
import os
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, mldsa

from aws.kms.calls import decrypt, encrypt, metadata, new_key, refused, state
from aws.kms.key_material import FOREVER, import_material, import_parameters, import_random, wrap
from aws.strict import recording, refused_if
from bridge.engine import Attribute
from bridge.engine.findings.strict_mode import Strictness
from bridge.engine.keys.material import encode
from support.aws.account import DAY
from support.aws.customer import Customer
from support.engine.odd_encodings import P256, SHORT_EC


def test_a_key_works_once_it_is_imported_and_again_after_it_was_deleted(kms):
    key = new_key(kms, Origin="EXTERNAL")
    material = os.urandom(32)
    shown = metadata(kms, key)
    assert shown["KeyState"] == "PendingImport"
    assert shown["Enabled"] is False
    assert "ExpirationModel" not in shown
    given = import_parameters(kms, key)
    identifier = import_material(kms, given, material)
    shown = metadata(kms, key)
    assert shown["KeyState"] == "Enabled"
    assert shown["Enabled"] is True
    assert shown["CurrentKeyMaterialId"] == identifier
    blob = encrypt(kms, key)
    assert kms.delete_imported_key_material(KeyId=key)["KeyMaterialId"] == identifier
    assert state(kms, key) == "PendingImport"
    with refused("IncorrectKeyMaterialException", f"does not have the expected identifier ({identifier})."):
        import_material(kms, given, os.urandom(32))
    assert import_material(kms, given, material, KeyMaterialId=identifier) == identifier
    assert decrypt(kms, blob) == b"x"


def test_material_expires(region, kms):
    key = new_key(kms, Origin="EXTERNAL")
    material = os.urandom(32)
    given = import_parameters(kms, key)
    until = datetime.fromtimestamp(region.clock.now + DAY, UTC)
    with refused("ValidationException", "ValidTo"):
        kms.import_key_material(**wrap(given, material), ValidTo=until, **FOREVER)
    for days, why in ((0, "in the future"), (366, "at most 365 days")):
        with refused("ValidationException", f"ValidTo must be {why}"):
            kms.import_key_material(**wrap(given, material), ValidTo=until + timedelta(days=days - 1))
    import_material(kms, given, material, ExpirationModel="KEY_MATERIAL_EXPIRES", ValidTo=until)
    assert metadata(kms, key)["ValidTo"] == until
    region.clock.move(DAY - 1)
    assert state(kms, key) == "Enabled"
    region.clock.move(1)
    assert state(kms, key) == "PendingImport"
    import_material(kms, given, material)
    assert "ValidTo" not in metadata(kms, key)


def test_imported_material_is_rotated(region, kms):
    key = new_key(kms, Origin="EXTERNAL")
    first = os.urandom(32)
    second = os.urandom(32)
    given = import_parameters(kms, key)
    old = import_material(kms, given, first)
    blob = kms.encrypt(KeyId=key, Plaintext=b"old")["CiphertextBlob"]
    with refused("IncorrectKeyMaterialException", f"does not have the expected identifier ({old})."):
        import_material(kms, given, second)
    with refused("IncorrectKeyMaterialException", "being imported as NEW_KEY_MATERIAL is already associated with"):
        import_material(kms, given, first, ImportType="NEW_KEY_MATERIAL")
    until = datetime.fromtimestamp(region.clock.now + DAY, UTC)
    details = {"KeyMaterialDescription": "spring", "ExpirationModel": "KEY_MATERIAL_EXPIRES", "ValidTo": until}
    new = import_material(kms, given, second, ImportType="NEW_KEY_MATERIAL", **details)
    with refused("KMSInvalidStateException", f"because another key material (id: {new}) is pending rotation."):
        import_material(kms, given, os.urandom(32), ImportType="NEW_KEY_MATERIAL")
    assert metadata(kms, key)["CurrentKeyMaterialId"] == old
    assert material_states(kms, key) == {old: ("CURRENT", "IMPORTED"), new: ("PENDING_ROTATION", "IMPORTED")}
    kms.rotate_key_on_demand(KeyId=key)
    shown = metadata(kms, key)
    assert shown["CurrentKeyMaterialId"] == new
    assert shown["ValidTo"] == until
    (rotation,) = kms.list_key_rotations(KeyId=key)["Rotations"]
    assert rotation["RotationType"] == "ON_DEMAND"
    assert rotation["KeyMaterialDescription"] == "spring"
    opened = kms.decrypt(CiphertextBlob=blob)
    assert opened["Plaintext"] == b"old"
    assert opened["KeyMaterialId"] == old
    region.clock.move(DAY)
    assert state(kms, key) == "PendingImport"
    assert material_states(kms, key) == {old: ("NON_CURRENT", "IMPORTED"), new: ("CURRENT", "PENDING_IMPORT")}
    kms.delete_imported_key_material(KeyId=key, KeyMaterialId=old)
    import_material(kms, import_parameters(kms, key), second)
    assert state(kms, key) == "PendingImport"
    import_material(kms, import_parameters(kms, key), first)
    assert decrypt(kms, blob) == b"old"


def material_states(kms: Any, key: str) -> dict[str, tuple[str, str]]:
    found = kms.list_key_rotations(KeyId=key, IncludeKeyMaterial="ALL_KEY_MATERIAL")["Rotations"]
    return {each["KeyMaterialId"]: (each["KeyMaterialState"], each["ImportState"]) for each in found}


def test_material_that_waits_for_a_rotation_can_be_deleted(kms):
    key = new_key(kms, Origin="EXTERNAL")
    old = import_random(kms, key)
    new = import_random(kms, key, ImportType="NEW_KEY_MATERIAL")
    kms.delete_imported_key_material(KeyId=key, KeyMaterialId=new)
    assert state(kms, key) == "Enabled"
    assert material_states(kms, key) == {old: ("CURRENT", "IMPORTED")}
    with refused("NotFoundException", f"has no key material {new}"):
        kms.delete_imported_key_material(KeyId=key, KeyMaterialId=new)


def hsm_key_count(region: Customer, key: str) -> int:
    label = f"arn:aws:kms:eu-central-1:111122223333:key/{key}"
    return len(region.service.hsms.region_hsm("eu-central-1").session.find({Attribute.LABEL: label}))


def test_material_that_waits_for_a_rotation_is_deleted_with_its_key(region, kms):
    key = new_key(kms, Origin="EXTERNAL")
    for _ in range(2):
        import_random(kms, key, ImportType="NEW_KEY_MATERIAL")
    assert hsm_key_count(region, key) == 2
    kms.schedule_key_deletion(KeyId=key, PendingWindowInDays=7)
    region.clock.move(7 * DAY)
    with refused("NotFoundException"):
        kms.describe_key(KeyId=key)
    assert hsm_key_count(region, key) == 0


def test_one_of_two_first_imports_fails(region, kms, monkeypatch):
    key = new_key(kms, Origin="EXTERNAL")
    read_token = region.service._read_token

    def late(*given: Any) -> tuple[bytes, str]:
        monkeypatch.undo()
        import_random(kms, key)
        return read_token(*given)

    monkeypatch.setattr(region.service, "_read_token", late)
    with refused("IncorrectKeyMaterialException"):
        import_random(kms, key)
    assert len(material_states(kms, key)) == 1
    assert hsm_key_count(region, key) == 1


def test_one_of_two_concurrent_rotations_fails(region, kms, monkeypatch):
    """A second rotation would need material that does not exist, and make the key unusable."""
    key = new_key(kms, Origin="EXTERNAL")
    rotate = region.service.rotate
    for _ in range(2):
        import_random(kms, key, ImportType="NEW_KEY_MATERIAL")

    def late(*given: Any) -> None:
        monkeypatch.undo()
        kms.rotate_key_on_demand(KeyId=key)
        rotate(*given)

    monkeypatch.setattr(region.service, "rotate", late)
    with refused("KMSInvalidStateException", "No available key material"):
        kms.rotate_key_on_demand(KeyId=key)
    assert encrypt(kms, key)


def test_an_imported_key_from_before_0_2_0_expires_and_rotates(region, kms):
    """It stored the expiration in the key, not with the material."""
    key = new_key(kms, Origin="EXTERNAL")
    until = region.clock.now + DAY
    given = import_parameters(kms, key)
    material = os.urandom(32)
    old = import_material(kms, given, material)
    place, _, record = next(found for found in region.records.scan("kms-key") if found[1] == key)
    del record["_imports"]
    known = {"_materials": [{"id": old, "date": region.clock.now}], "_due": until}
    expires = {"ExpirationModel": "KEY_MATERIAL_EXPIRES", "ValidTo": until}
    region.records.put("kms-key", place, key, record | known | expires)
    new = import_material(kms, given, os.urandom(32), ImportType="NEW_KEY_MATERIAL")
    kms.rotate_key_on_demand(KeyId=key)
    assert metadata(kms, key)["ValidTo"].timestamp() == until
    region.clock.move(DAY)
    assert material_states(kms, key) == {old: ("NON_CURRENT", "PENDING_IMPORT"), new: ("CURRENT", "IMPORTED")}
    assert state(kms, key) == "PendingImport"


def test_material_can_be_deleted_while_the_key_is_pending_deletion(kms):
    key = new_key(kms, Origin="EXTERNAL")
    import_random(kms, key)
    kms.schedule_key_deletion(KeyId=key)
    kms.delete_imported_key_material(KeyId=key)
    assert state(kms, key) == "PendingDeletion"
    kms.cancel_key_deletion(KeyId=key)
    assert state(kms, key) == "PendingImport"


@pytest.mark.parametrize("algorithm", ["RSAES_OAEP_SHA_1", "RSA_AES_KEY_WRAP_SHA_1", "RSA_AES_KEY_WRAP_SHA_256"])
def test_a_key_pair_can_be_imported(kms, algorithm):
    key = new_key(kms, "ECC_NIST_P256", "SIGN_VERIFY", Origin="EXTERNAL")
    pair = ec.generate_private_key(ec.SECP256R1())
    kms.import_key_material(**wrap(import_parameters(kms, key, algorithm), encode(pair), algorithm), **FOREVER)
    assert kms.get_public_key(KeyId=key)["PublicKey"] == encode(pair.public_key())
    given = {"KeyId": key, "Message": b"x", "SigningAlgorithm": "ECDSA_SHA_256"}
    signature = kms.sign(**given)["Signature"]
    pair.public_key().verify(signature, b"x", ec.ECDSA(hashes.SHA256()))
    assert kms.verify(Signature=signature, **given)["SignatureValid"] is True


def test_an_ec_key_may_lack_leading_zeros(kms):
    key = new_key(kms, "ECC_NIST_P256", "SIGN_VERIFY", Origin="EXTERNAL")
    import_material(kms, import_parameters(kms, key), SHORT_EC)
    assert kms.get_public_key(KeyId=key)["PublicKey"] == encode(P256.public_key())


def test_an_hmac_key_can_be_imported(kms):
    key = new_key(kms, "HMAC_256", "GENERATE_VERIFY_MAC", Origin="EXTERNAL")
    material = os.urandom(32)
    import_material(kms, import_parameters(kms, key), material)
    code = hmac.digest(material, b"x", "sha256")
    assert kms.generate_mac(KeyId=key, Message=b"x", MacAlgorithm="HMAC_SHA_256")["Mac"] == code


@pytest.mark.parametrize("strictness", [Strictness.OFF, Strictness.ON])
def test_aws_unwraps_only_key_pairs_with_rsa_and_aes(region, kms, strictness):
    secret = new_key(kms, Origin="EXTERNAL")
    pair = new_key(kms, "ECC_NIST_P256", "SIGN_VERIFY", Origin="EXTERNAL")
    with recording(region, strictness) as rows:
        import_parameters(kms, secret)
        import_parameters(kms, pair, "RSA_AES_KEY_WRAP_SHA_256")
        with refused_if(strictness is Strictness.ON, "ValidationException", "rsa-aes-for-secrets"):
            import_parameters(kms, secret, "RSA_AES_KEY_WRAP_SHA_256")
        assert [use for use in rows() if use[0] != "kms-rate"] == [("rsa-aes-for-secrets", "SYMMETRIC_DEFAULT")]


def test_wrong_material_and_wrong_tokens_are_refused(region, kms):
    key = new_key(kms, Origin="EXTERNAL")
    other = new_key(kms, Origin="EXTERNAL")
    made = import_parameters(kms, key)
    given = wrap(made, os.urandom(32))
    with refused("IncorrectKeyMaterialException"):
        import_material(kms, made, os.urandom(16))
    with refused("InvalidCiphertextException"):
        kms.import_key_material(**given | {"EncryptedKeyMaterial": bytes(256)}, **FOREVER)
    for wrong in ({"KeyId": other}, {"ImportToken": b"x"}):
        with refused("InvalidImportTokenException"):
            kms.import_key_material(**given | wrong, **FOREVER)
    region.clock.move(DAY + 1)
    with refused("ExpiredImportTokenException"):
        kms.import_key_material(**given, **FOREVER)


def test_an_ml_dsa_key_of_an_earlier_version_still_accepts_material(region, kms):
    """CreateKey used to allow such keys."""
    key = new_key(kms, "ECC_NIST_P256", "SIGN_VERIFY", Origin="EXTERNAL")
    private = mldsa.MLDSA44PrivateKey.generate()
    old = {"KeySpec": "ML_DSA_44", "CustomerMasterKeySpec": "ML_DSA_44", "SigningAlgorithms": ["ML_DSA_SHAKE_256"]}
    with region.records.transaction():
        region.service.save(region.service.reload(metadata(kms, key)) | old)
    import_material(kms, import_parameters(kms, key), encode(private))
    signature = kms.sign(KeyId=key, Message=b"x", SigningAlgorithm="ML_DSA_SHAKE_256")["Signature"]
    private.public_key().verify(signature, b"x")
