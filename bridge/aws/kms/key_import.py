"""Imported key material. An RSA key that is generated for each import unwraps it inside the HSM."""

from __future__ import annotations

import base64
import hashlib
import json
import math
from collections.abc import Collection, Mapping
from functools import partial
from typing import Any, Final, TypedDict

from bridge.aws.core.errors import AwsError
from bridge.aws.core.records import Record
from bridge.aws.core.service import Call
from bridge.aws.kms.backing_hsms import public_key
from bridge.aws.kms.base import KmsBase
from bridge.aws.kms.errors import invalid_input, invalid_state, not_found, unsupported, wrong_origin
from bridge.aws.kms.key_records import DAY, backing_key, clear_expiration, import_info, is_replica, replicas
from bridge.aws.kms.key_specs import OAEP, SPECS, SYMMETRIC, BackingKey, generate_pair, key_class, usage_attributes
from bridge.aws.kms.key_state_checks import check_replica_ready, require_not_deleted
from bridge.aws.kms.model import IMPORTED, KmsKey, MaterialImport
from bridge.aws.kms.quotas import MAX_IMPORT_DAYS
from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode, Session
from bridge.engine.keys.attributes import Attributes
from bridge.engine.keys.material import Key, encode
from bridge.engine.mechanisms import mechanism
from bridge.engine.mechanisms.parameters import Parameter, RsaAesKeyWrap
from bridge.store.formats.sealer import SealBroken

_EXPIRES: Final = "KEY_MATERIAL_EXPIRES"
_NEW = "NEW_KEY_MATERIAL"
_ONLY_SYMMETRIC = {"ImportType", "KeyMaterialDescription", "KeyMaterialId"}

_UNWRAP_ERRORS = frozenset({ReturnCode.WRAPPED_KEY_INVALID, ReturnCode.WRAPPED_KEY_LEN_RANGE})
_KEY_ERRORS = frozenset({ReturnCode.TEMPLATE_INCONSISTENT, ReturnCode.KEY_SIZE_RANGE, ReturnCode.CURVE_NOT_SUPPORTED})

_ALGORITHMS: Mapping[str, tuple[MechanismType, Parameter]] = {
    "RSAES_OAEP_SHA_1": (MechanismType.RSA_PKCS_OAEP, OAEP["RSAES_OAEP_SHA_1"]),
    "RSAES_OAEP_SHA_256": (MechanismType.RSA_PKCS_OAEP, OAEP["RSAES_OAEP_SHA_256"]),
    "RSA_AES_KEY_WRAP_SHA_1": (
        MechanismType.RSA_AES_KEY_WRAP,
        RsaAesKeyWrap(256, MechanismType.SHA_1, MechanismType.SHA_1),
    ),
    "RSA_AES_KEY_WRAP_SHA_256": (
        MechanismType.RSA_AES_KEY_WRAP,
        RsaAesKeyWrap(256, MechanismType.SHA256, MechanismType.SHA256),
    ),
}

_incorrect_material = partial(AwsError, "IncorrectKeyMaterialException")


class _ImportToken(TypedDict):
    """The JSON that is sealed in an import token."""

    by: str  # the private key that unwraps the material: PKCS#8 DER in Base64
    algorithm: str
    until: float  # seconds since 1970


class KeyImport(KmsBase):
    """The operations on imported key material."""

    def _find_importable(self, call: Call) -> KmsKey:
        key = self.find(call, call.params["KeyId"])
        if key["Origin"] != IMPORTED:
            raise wrong_origin(key)
        check_replica_ready(call, key)
        return key

    def get_parameters_for_import(self, call: Call) -> Record:
        """The token contains the sealed private key, so nothing needs to be stored."""
        params = call.params
        key = self._find_importable(call)
        require_not_deleted(key)

        algorithm = params["WrappingAlgorithm"]
        if algorithm not in _ALGORITHMS:
            raise unsupported(f"hsmbridge does not support the wrapping algorithm {algorithm}.")
        if algorithm not in OAEP and not SPECS[key["KeySpec"]].is_pair:
            call.findings.use("rsa-aes-for-secrets", key["KeySpec"], "ValidationException")

        pair = generate_pair(params["WrappingKeySpec"])
        until = call.now + DAY
        content: _ImportToken = {"by": base64.b64encode(encode(pair)).decode(), "algorithm": algorithm, "until": until}
        token = self.hsms.seal(key["Arn"], json.dumps(content).encode())

        return {
            "KeyId": key["Arn"],
            "ImportToken": bytes.fromhex(token),
            "PublicKey": encode(pair.public_key()),
            "ParametersValidTo": until,
        }

    def import_key_material(self, call: Call) -> Record:
        key = self._find_importable(call)
        require_not_deleted(key)
        requested = _requested_import(call, key)
        wrapping_key, algorithm = self._read_token(call, key)

        session = self.hsms.region_hsm(call.place.region).session
        with self.records.transaction():
            key = self.reload(key)  # another import may have been first
            try:
                identifier = _unwrap_material(session, key, call.params, wrapping_key, algorithm)
            except HsmError as error:
                if error.code in _UNWRAP_ERRORS:
                    raise AwsError("InvalidCiphertextException", error.message) from None
                if error.code in _KEY_ERRORS:
                    raise _incorrect_material(error.message) from None
                raise
            self._save_import(key, identifier, requested)

        return {"KeyId": key["Arn"], "KeyMaterialId": identifier}

    def _save_import(self, key: KmsKey, identifier: str, requested: MaterialImport) -> None:
        """Note that the HSM has a material now. New material waits for a rotation, unless it is the key's first."""
        if self.state(key) == "PendingImport":
            key["KeyState"] = "Enabled"

        imports = import_info(key)
        entry = imports.setdefault(identifier, {})
        clear_expiration(entry)
        entry.update(requested)

        first = key["_materials"][0]
        if not first["id"]:
            first["id"] = identifier
        if identifier not in _material_ids(key):
            key["_next"] = identifier

        self.save(key | {"_imports": imports})

    def _read_token(self, call: Call, key: KmsKey) -> tuple[bytes, str]:
        """Return the private key that unwraps the material, and the algorithm."""
        try:
            content: _ImportToken = json.loads(self.hsms.unseal(key["Arn"], call.params["ImportToken"].hex()))
        except SealBroken:
            raise AwsError("InvalidImportTokenException", "") from None

        if call.now > content["until"]:
            raise AwsError("ExpiredImportTokenException", "")
        return base64.b64decode(content["by"]), content["algorithm"]

    def delete_imported_key_material(self, call: Call) -> Record:
        key = self._find_importable(call)
        wanted = call.params.get("KeyMaterialId") or key["_materials"][-1]["id"]
        if wanted not in _material_ids(key):
            raise not_found(f"{key['Arn']} has no key material {wanted}.")

        self._delete_materials(key, {wanted})
        return {"KeyId": key["Arn"], "KeyMaterialId": wanted}

    def delete_expired_material(self, key: KmsKey, now: float) -> None:
        expired = [name for name, each in import_info(key).items() if each.get("ValidTo", math.inf) <= now]
        self._delete_materials(key, expired)

    def _delete_materials(self, key: KmsKey, materials: Collection[str]) -> None:
        """Delete imported materials. Deleting one that is pending rotation also cancels that rotation."""
        if key.get("_next") in materials:
            for replica in replicas(key):
                self._delete_materials(self.load(replica["Arn"]), {key["_next"]})

        for material in materials:
            self.hsm_of(key).destroy(backing_key(key, material))

        with self.records.transaction():
            key = self.reload(key)
            key["_imports"] = import_info(key)
            for material, entry in key["_imports"].items():
                if material in materials:
                    clear_expiration(entry)

            if key.get("_next") in materials and not is_replica(key):
                del key["_next"]
            self.save(key)


def _material_ids(key: KmsKey) -> set[str]:
    """Return the IDs of a key's materials. The ID is empty before the first import."""
    identifiers = {material["id"] for material in key["_materials"]}
    identifiers.add(key.get("_next", ""))
    return identifiers


def _require_expected(key: KmsKey, params: Mapping[str, Any], identifier: str) -> None:
    """Reject material that the key cannot accept in its current state."""
    known = _material_ids(key) - {""}
    name = key["Arn"]
    wanted = params.get("KeyMaterialId")
    if "ImportType" in params:
        is_new = params["ImportType"] == _NEW
    else:
        is_new = not known and not wanted

    if is_new and not is_replica(key):
        if identifier in known:
            raise _incorrect_material(
                f"Key material (id: {identifier}) being imported as {_NEW} is already associated with KMS key {name}."
            )
        if "_next" in key:
            raise invalid_state(
                f"New key material (id: {identifier}) cannot be imported into KMS key {name}, "
                f"because another key material (id: {key['_next']}) is pending rotation."
            )
    elif identifier not in known or wanted not in (None, identifier):
        expected = wanted or key["_materials"][-1]["id"] or f"none yet: give the primary key {_NEW}"
        raise _incorrect_material(f"Imported key material does not have the expected identifier ({expected}).")


def _requested_import(call: Call, key: KmsKey) -> MaterialImport:
    """Validate an ImportKeyMaterial request, and return its expiration and description."""
    params = call.params
    symmetric_only = _ONLY_SYMMETRIC & params.keys()
    if symmetric_only and key["KeySpec"] != SYMMETRIC:
        raise invalid_input(f"{min(symmetric_only)} is only usable with symmetric encryption keys.")
    if params.get("ImportType") == _NEW and "KeyMaterialId" in params:
        raise invalid_input(f"You cannot specify a KeyMaterialId with the ImportType {_NEW}.")

    requested = _requested_expiration(call)
    if description := params.get("KeyMaterialDescription"):
        requested["KeyMaterialDescription"] = description
    return requested


def _requested_expiration(call: Call) -> MaterialImport:
    model = call.params.get("ExpirationModel") or _EXPIRES
    until = call.params.get("ValidTo")
    if model == _EXPIRES and until is None:
        raise invalid_input(f"A validTo date must be set if the ExpirationModel is {_EXPIRES}")
    if model != _EXPIRES and until is not None:
        raise invalid_input(f"ValidTo requires the ExpirationModel {_EXPIRES}.")
    if until is None:
        return {"ExpirationModel": "KEY_MATERIAL_DOES_NOT_EXPIRE"}

    valid_to = until.timestamp()
    if valid_to <= call.now:
        raise invalid_input("ValidTo must be in the future")
    if valid_to > call.now + MAX_IMPORT_DAYS * DAY:
        raise invalid_input(f"ValidTo must be at most {MAX_IMPORT_DAYS} days from the request date")
    return {"ExpirationModel": _EXPIRES, "ValidTo": valid_to}


def _unwrap_material(
    session: Session, key: KmsKey, params: Mapping[str, Any], wrapping_key: bytes, algorithm: str
) -> str:
    """Unwrap the material of an import into the HSM, and return its ID. ``wrapping_key`` is in PKCS#8 DER."""
    number, parameter = _ALGORITHMS[algorithm]
    unwrapping = session.import_key({Attribute.PRIVATE_KEY_INFO: wrapping_key, Attribute.UNWRAP: True})
    try:
        new = session.unwrap(unwrapping, number, params["EncryptedKeyMaterial"], _template(key), parameter)
    finally:
        session.destroy(unwrapping)

    identifier = _fingerprint(session, new, key)
    try:
        _require_expected(key, params, identifier)
    except AwsError:
        session.destroy(new)
        raise
    _keep(session, new, key, identifier)
    return identifier


def store_material(session: Session, key: KmsKey, value: Key) -> str:
    """Import a secret or private key of a KMS key's spec into the HSM. Return the ID, which is the same each time."""
    form = Attribute.VALUE if isinstance(value, bytes) else Attribute.PRIVATE_KEY_INFO
    new = session.import_key({**_template(key), form: encode(value)})
    identifier = _fingerprint(session, new, key)
    _keep(session, new, key, identifier)
    return identifier


def _template(key: KmsKey) -> Attributes:
    """Return the attributes of a KMS key's secret or private key in the HSM, while it is a session key."""
    spec = SPECS[key["KeySpec"]]
    (key_type,) = mechanism(spec.generation).key_types
    public, private = usage_attributes(key["KeyUsage"])
    uses = private
    if not spec.is_pair:
        uses = {**public, **private}

    return {Attribute.CLASS: key_class(key["KeySpec"]), Attribute.KEY_TYPE: key_type, **uses, **spec.template}


def _keep(session: Session, new: int, key: KmsKey, identifier: str) -> None:
    """Make a session key the material with this ID, unless the HSM has that already."""
    names = BackingKey(key["Arn"], identifier).names()
    if session.find({**names, Attribute.CLASS: key_class(key["KeySpec"])}):
        session.destroy(new)
        return

    if SPECS[key["KeySpec"]].is_pair:
        public, _ = usage_attributes(key["KeyUsage"])
        session.import_key({Attribute.PUBLIC_KEY_INFO: public_key(session, new), **names, **public})
    session.set_attributes(new, names)


def _fingerprint(session: Session, handle: int, key: KmsKey) -> str:
    """Return a fingerprint of a key, so that the same material is recognized when it is imported again."""
    spec = SPECS[key["KeySpec"]]
    name = key["KeyId"] if key["MultiRegion"] else key["Arn"]
    salt = hashlib.sha256(name.encode()).digest()

    if spec.is_pair:
        found = salt + public_key(session, handle)
    elif spec.generation is MechanismType.AES_KEY_GEN:
        found = bytes(session.encrypt(handle, MechanismType.AES_ECB, salt))
    else:
        found = session.sign(handle, MechanismType.SHA256_HMAC, salt)
    return hashlib.sha256(found).hexdigest()
