"""Imported key material: the owner of a KMS key makes the keys in the HSM elsewhere, and keeps copies.

An RSA key that is made for one import unwraps it in the HSM.
"""

from __future__ import annotations

import base64
import hashlib
import json
import math
from collections.abc import Collection, Mapping
from functools import partial
from typing import Any

from bridge.aws.errors import AwsError
from bridge.aws.kms.backing_hsms import public_key
from bridge.aws.kms.key_records import DAY, IMPORTED, imports, is_replica, replicas, without
from bridge.aws.kms.quotas import rely_on_replica
from bridge.aws.kms.key_lookup import Resources, backing_key, invalid, missing, require_kept, wrong_origin, wrong_state
from bridge.aws.kms.key_specs import OAEP, SPECS, SYMMETRIC, BackingKey, Spec, new_pair, uses_of
from bridge.aws.records import Record
from bridge.aws.service_interface import Call
from bridge.engine import Attribute, HsmError, MechanismType, ObjectClass, ReturnCode, Session
from bridge.engine.attributes import Attributes
from bridge.engine.key_material import encode
from bridge.engine.mechanisms import mechanism
from bridge.engine.parameters import Parameter, RsaAesKeyWrap
from bridge.store.seal import SealBroken

_LONGEST = 365 * DAY
_EXPIRES, _NEW = "KEY_MATERIAL_EXPIRES", "NEW_KEY_MATERIAL"
_ONLY_SYMMETRIC = {"ImportType", "KeyMaterialDescription", "KeyMaterialId"}

_NOT_UNWRAPPED = frozenset({ReturnCode.WRAPPED_KEY_INVALID, ReturnCode.WRAPPED_KEY_LEN_RANGE})
_WRONG_KEY = frozenset({ReturnCode.TEMPLATE_INCONSISTENT, ReturnCode.KEY_SIZE_RANGE, ReturnCode.CURVE_NOT_SUPPORTED})

_ALGORITHMS: Mapping[str, tuple[MechanismType, Parameter]] = {
    **{name: (MechanismType.RSA_PKCS_OAEP, oaep) for name, oaep in OAEP.items()},
    **{
        f"RSA_AES_KEY_WRAP_{name}": (MechanismType.RSA_AES_KEY_WRAP, RsaAesKeyWrap(256, digest, digest))
        for name, digest in (("SHA_1", MechanismType.SHA_1), ("SHA_256", MechanismType.SHA256))
    },
}
"""What unwraps for each wrapping algorithm."""


class Importing(Resources):
    """The operations on imported key material."""

    def _importable(self, call: Call) -> Record:
        key = self.find(call, call.params["KeyId"])
        if key["Origin"] != IMPORTED:
            raise wrong_origin(key)
        rely_on_replica(call, key)
        return key

    def get_parameters_for_import(self, call: Call) -> Record:
        """See GetParametersForImport; the token has the private key, so that nobody needs to remember it."""
        given, key = call.params, self._importable(call)
        require_kept(key)
        algorithm = given["WrappingAlgorithm"]
        if algorithm not in _ALGORITHMS:
            raise AwsError("UnsupportedOperationException", f"hsmbridge does not unwrap with {algorithm}.")
        if algorithm not in OAEP and not SPECS[key["KeySpec"]].is_pair:
            call.additions.use("rsa-aes-for-secrets", key["KeySpec"], "ValidationException")
        pair, until = new_pair(given["WrappingKeySpec"]), call.now + DAY
        content = {"by": base64.b64encode(encode(pair)).decode(), "algorithm": algorithm, "until": until}
        return {
            "KeyId": key["Arn"],
            "ImportToken": bytes.fromhex(self.hsms.seal(key["Arn"], json.dumps(content).encode())),
            "PublicKey": encode(pair.public_key()),
            "ParametersValidTo": until,
        }

    def import_key_material(self, call: Call) -> Record:
        given, key = call.params, self._importable(call)
        require_kept(key)
        if key["KeySpec"] != SYMMETRIC and (unusable := _ONLY_SYMMETRIC & given.keys()):
            raise invalid(f"{min(unusable)} is only usable with symmetric encryption keys.")
        if given.get("ImportType") == _NEW and "KeyMaterialId" in given:
            raise invalid(f"You cannot specify a KeyMaterialId with the ImportType {_NEW}.")
        new = _expiration(call)
        if description := given.get("KeyMaterialDescription"):
            new["KeyMaterialDescription"] = description
        by, algorithm = self._read_token(call, key)
        session = self.hsms.of_region(call.place.region).session
        with self.records.transaction():
            key = self.current(key)  # another import may have been first
            try:
                identifier = _take_in(session, key, given, by, algorithm)
            except HsmError as error:
                if error.code in _NOT_UNWRAPPED:
                    raise AwsError("InvalidCiphertextException", error.message) from None
                if error.code in _WRONG_KEY:
                    raise _incorrect(error.message) from None
                raise
            if self.state(key) == "PendingImport":
                key["KeyState"] = "Enabled"
            noted, first = imports(key), key["_materials"][0]
            noted[identifier] = without(noted.get(identifier, {})) | new
            first["id"] = first["id"] or identifier
            if identifier not in _known(key):
                key["_next"] = identifier
            self.save(key | {"_imports": noted})
        return {"KeyId": key["Arn"], "KeyMaterialId": identifier}

    def _read_token(self, call: Call, key: Record) -> tuple[bytes, str]:
        """Return the private key that unwraps the material, and the algorithm."""
        try:
            content = json.loads(self.hsms.unseal(key["Arn"], call.params["ImportToken"].hex()))
        except SealBroken:
            raise AwsError("InvalidImportTokenException", "") from None
        if call.now > content["until"]:
            raise AwsError("ExpiredImportTokenException", "")
        return base64.b64decode(content["by"]), content["algorithm"]

    def delete_imported_key_material(self, call: Call) -> Record:
        key = self._importable(call)
        wanted = call.params.get("KeyMaterialId") or key["_materials"][-1]["id"]
        if wanted not in _known(key):
            raise missing(f"{key['Arn']} has no key material {wanted}.")
        self._delete_materials(key, {wanted})
        return {"KeyId": key["Arn"], "KeyMaterialId": wanted}

    def let_expire(self, key: Record, now: float) -> None:
        """Delete the materials of a key whose time is over."""
        gone = [name for name, each in imports(key).items() if each.get("ValidTo", math.inf) <= now]
        self._delete_materials(key, gone)

    def _delete_materials(self, key: Record, gone: Collection[str]) -> None:
        """Delete materials of a key, which can be imported again; the key does not need one that is not used yet."""
        for replica in replicas(key) if key.get("_next") in gone else ():
            self._delete_materials(self.current(replica), {key["_next"]})
        for material in gone:
            self.backing(key).destroy(backing_key(key, material))
        with self.records.transaction():
            key = self.current(key)
            key["_imports"] = {name: without(each) if name in gone else each for name, each in imports(key).items()}
            if key.get("_next") in gone and not is_replica(key):
                del key["_next"]
            self.save(key)


_incorrect = partial(AwsError, "IncorrectKeyMaterialException")


def _known(key: Record) -> set[str]:
    """Return the identifiers of a key's materials; that of a key that never had any is empty."""
    return {*(each["id"] for each in key["_materials"]), key.get("_next", "")}


def _require_expected(key: Record, given: Mapping[str, Any], identifier: str) -> None:
    """Refuse a material that a key cannot have: ``IncorrectKeyMaterialException``, ``KMSInvalidStateException``."""
    known, name, wanted = _known(key) - {""}, key["Arn"], given.get("KeyMaterialId")
    usual = "" if known or wanted else _NEW
    if given.get("ImportType", usual) == _NEW and not is_replica(key):
        if identifier in known:
            raise _incorrect(f"{name} has the key material {identifier} already.")
        if "_next" in key:
            raise wrong_state(
                f"New key material (id: {identifier}) cannot be imported into KMS key {name}, because another key "
                f"material (id: {key['_next']}) is pending rotation."
            )
    elif identifier not in known or wanted not in (None, identifier):
        expected = wanted or key["_materials"][-1]["id"] or f"none yet: give the primary key {_NEW}"
        raise _incorrect(f"Imported key material does not have the expected identifier ({expected}).")


def _expiration(call: Call) -> Record:
    """Return the members of a key that say when its material expires."""
    model, until = call.params.get("ExpirationModel") or _EXPIRES, call.params.get("ValidTo")
    if model == _EXPIRES and until is None:
        raise invalid(f"A validTo date must be set if the ExpirationModel is {_EXPIRES}")
    if model != _EXPIRES and until is not None:
        raise invalid(f"ValidTo goes with the ExpirationModel {_EXPIRES}, and with no other.")
    if until is None:
        return {"ExpirationModel": model}
    if not call.now < until.timestamp() <= call.now + _LONGEST:
        late = until.timestamp() > call.now
        raise invalid(f"ValidTo must be {'at most 365 days from the request date' if late else 'in the future'}")
    return {"ExpirationModel": model, "ValidTo": until.timestamp()}


def _take_in(session: Session, key: Record, given: Mapping[str, Any], by: bytes, algorithm: str) -> str:
    """Unwrap the key in an import's input into the HSM, where it stays; return its identifier.

    ``by`` is the private key that unwraps, in PKCS#8 DER. The identifier follows from the KMS key's name and the key,
    so the same key is known again. Raises ``TEMPLATE_INCONSISTENT`` for a key of another spec, and as
    :func:`_require_expected` and :meth:`bridge.engine.Session.unwrap`.
    """
    spec, label = SPECS[key["KeySpec"]], key["Arn"]
    (key_type,) = mechanism(spec.generation).key_types
    kind = ObjectClass.PRIVATE_KEY if spec.is_pair else ObjectClass.SECRET_KEY
    public, private = uses_of(key["KeyUsage"])
    uses: Attributes = private if spec.is_pair else {**public, **private}
    number, parameter = _ALGORITHMS[algorithm]
    unwrapping = session.import_key({Attribute.PRIVATE_KEY_INFO: by, Attribute.UNWRAP: True})
    try:
        template = {Attribute.CLASS: kind, Attribute.KEY_TYPE: key_type, **uses, **spec.template}
        new = session.unwrap(unwrapping, number, given["EncryptedKeyMaterial"], template, parameter)
    finally:
        session.destroy(unwrapping)
    identifier = _identifier(session, new, spec, key["KeyId"] if key["MultiRegion"] else label)
    names = BackingKey(label, identifier).names()
    try:
        _require_expected(key, given, identifier)
    except AwsError:
        session.destroy(new)
        raise
    if session.find({**names, Attribute.CLASS: kind}):
        session.destroy(new)
    else:
        if spec.is_pair:
            session.import_key({Attribute.PUBLIC_KEY_INFO: public_key(session, new), **names, **public})
        session.set_attributes(new, names)
    return identifier


def _identifier(session: Session, handle: int, spec: Spec, name: str) -> str:
    """Return what tells nothing of a key but whether it is the same."""
    about = hashlib.sha256(name.encode()).digest()
    if spec.is_pair:
        found = about + public_key(session, handle)
    elif spec.generation is MechanismType.AES_KEY_GEN:
        found = bytes(session.encrypt(handle, MechanismType.AES_ECB, about))
    else:
        found = session.sign(handle, MechanismType.SHA256_HMAC, about)
    return hashlib.sha256(found).hexdigest()
