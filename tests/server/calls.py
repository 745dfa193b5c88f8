"""The argument types of every method of the protocol, and one valid call of each."""

import struct
from collections.abc import Mapping

from bridge.engine import KeyType, MechanismType, ObjectClass
from support.engine.samples import P256
from support.server.peer import Peer

M = MechanismType


def _by_method(methods: Mapping[str, str]) -> dict[str, list[str]]:
    return {name: types.split() for types, names in methods.items() for name in names.split()}


# The argument types are written down a second time on purpose. These are the methods that Java uses.
SIGNATURES = _by_method(
    {
        "": "info logout close revision strictness",
        "integer": "attributes destroy export random",
        "string": "labels publicLabels",
        "template": "checkImport importKey importForUse find locateRefusal",
        "string bytes": "login",
        "string optional": "generateToken tokenInfo",
        "string string template": "recordClue recordFailure recordFinding",
        "string string template approval": "recordRefusal",
        "string integer integer template": "noteRequest",
        "integer template": "generateKey checkGeneration setAttributes",
        "integer integer template": "newKey",
        "integer template template": "generateKeyPair",
        "integer integer parameter bytes": "sign encrypt decrypt",
        "integer integer parameter integer": "wrap",
        "integer integer parameter template": "derive deriveValue",
        "integer integer parameter bytes bytes": "verify",
        "integer integer parameter bytes template": "unwrap",
        "integer integer parameter bytes bytes signatures": "signApproved",
    }
)
MANAGEMENT = _by_method(
    {
        "": "mfaToken users quorumValues tokens timeouts hsmInfo hsms partialAnchors partialUsers unequalUsers "
        "settings trustAnchors mtlsEnforcement lineage certificates tokenSerial",
        "array": "importKeys partialKeys",
        "boolean": "deleteTokens",
        "bytes": "activate insertMasked",
        "integer": "keyInfo extractMasked deleteCertificate",
        "template": "configure putCertificate",
        "optional optional": "setTimeouts",
        "string string": "extractMaskedUser",
        "bytes bytes bytes": "registerApproverKey",
        "bytes approval": "registerTrustAnchor insertMaskedUser",
        "integer approval": "deregisterTrustAnchor",
        "string approval": "setMtlsEnforcement",
        "integer string approval": "share unshare",
        "string integer approval": "setQuorumValue",
        "string string approval": "deleteUser deregisterMfa",
        "string string bytes parameter": "loginAs",
        "string string bytes approval": "createUser changePassword",
        "string string bytes bytes bytes approval": "changeMfa",
    }
)
ALL = SIGNATURES | MANAGEMENT

CERTIFICATE = {
    **{"handle": 0, "label": "a", "value": b"value", "subject": b"subject", "id": b"", "issuer": b""},
    **{"serial_number": b"", "public_key_info": b"", "start_date": b"", "end_date": b""},
}
AES = {"VALUE_LEN": 32}
PAIR = {"EC_PARAMS": P256}
CLEAR = {"KEY_TYPE": int(KeyType.AES), "CLASS": int(ObjectClass.SECRET_KEY), "VALUE": bytes(32)}
UNWRAPPED = {"CLASS": int(ObjectClass.SECRET_KEY), "KEY_TYPE": int(KeyType.AES)}
DERIVED = {"KEY_TYPE": int(KeyType.AES), "VALUE_LEN": 32}


def parameter(*fields: int | bytes) -> bytes:
    """Encode the parameter of a mechanism."""
    parts = (
        struct.pack(">I", len(each)) + each if isinstance(each, bytes) else struct.pack(">I", each) for each in fields
    )
    return b"".join(parts)


HKDF = parameter(M.SHA256, b"salt", b"info")
IV = parameter(bytes(16))


def right_calls(peer: Peer) -> dict[str, tuple[object, ...]]:
    """Create keys in a logged-in session, and return arguments with which each of Java's methods succeeds once."""
    aes, doomed = (peer.call("generateKey", M.AES_KEY_GEN, AES) for _ in range(2))
    deriving = peer.call(
        "generateKey", M.GENERIC_SECRET_KEY_GEN, {"VALUE_LEN": 32, "DERIVE": True, "SIGN": True, "VERIFY": True}
    )
    public, private = peer.call("generateKeyPair", M.EC_KEY_PAIR_GEN, PAIR, {})
    digest = bytes(range(32))
    signature = peer.call("sign", private, M.ECDSA, None, digest)
    encrypted = peer.call("encrypt", aes, M.AES_CBC_PAD, IV, b"plaintext")
    peer.call("generateToken", "registration", None)
    wrapped = peer.call("wrap", aes, M.CLOUDHSM_AES_KEY_WRAP_NO_PAD, None, aes)
    return {name: () for name, types in SIGNATURES.items() if not types} | {
        "recordFinding": ("ecdsa-p1363", "NONEwithECDSAinP1363Format", {"program": "keytool"}),
        "locateRefusal": ({},),
        "recordClue": ("message", "C_Sign: The key is gone.", {}),
        "recordFailure": ("C_Sign", "CKR_DATA_INVALID", {}),
        "recordRefusal": ("key-usage", "", {}, {"operation": "sign", "key": 1, "data": 0}),
        "noteRequest": ("search", 1, 1, {"program": "keytool"}),
        "login": ("alice", b"alice-password"),
        "generateKey": (M.AES_KEY_GEN, AES),
        "generateKeyPair": (M.EC_KEY_PAIR_GEN, PAIR, {"LABEL": "private"}),
        "checkGeneration": (M.AES_KEY_GEN, AES),
        "checkImport": (CLEAR,),
        "newKey": (aes, 1, {"program": "keytool"}),
        "importKey": (CLEAR,),
        "importForUse": (CLEAR,),
        "find": ({"CLASS": int(ObjectClass.SECRET_KEY)},),
        "labels": ("",),
        "publicLabels": ("",),
        "attributes": (aes,),
        "setAttributes": (aes, {"LABEL": "new label"}),
        "destroy": (doomed,),
        "export": (aes,),
        "random": (16,),
        "sign": (private, M.ECDSA, None, digest),
        "generateToken": ("registration", None),
        "tokenInfo": ("registration", None),
        "signApproved": (private, M.ECDSA, None, digest, bytes(80), [["bob", "crypto-user", b"not needed"]]),
        "verify": (public, M.ECDSA, None, digest, signature),
        "encrypt": (aes, M.AES_CBC_PAD, IV, b"plaintext"),
        "decrypt": (aes, M.AES_CBC_PAD, IV, encrypted),
        "wrap": (aes, M.CLOUDHSM_AES_KEY_WRAP_NO_PAD, None, aes),
        "unwrap": (aes, M.CLOUDHSM_AES_KEY_WRAP_NO_PAD, None, wrapped, UNWRAPPED),
        "derive": (deriving, M.HKDF_DERIVE, HKDF, DERIVED),
        "deriveValue": (deriving, M.HKDF_DERIVE, HKDF, DERIVED),
    }


def management_calls(peer: Peer) -> dict[str, tuple[object, ...]]:
    """Create a key in a crypto user's session, and return well-formed arguments for each method of MANAGEMENT."""
    key = peer.call("generateKey", M.AES_KEY_GEN, {**AES, "TOKEN": True, "LABEL": "managed"})
    return {name: () for name, types in MANAGEMENT.items() if not types} | {
        "importKeys": ([CLEAR, CLEAR],),
        "keyInfo": (key,),
        "share": (key, "bob", None),
        "unshare": (key, "bob", None),
        "loginAs": ("crypto-user", "alice", b"alice-password", None),
        "activate": (b"admin-password",),
        "createUser": ("crypto-user", "carol", b"carols-password", None),
        "deleteUser": ("crypto-user", "carol", None),
        "changePassword": ("crypto-user", "alice", b"alice-password", None),
        "changeMfa": ("crypto-user", "alice", b"alice-password", b"no key", bytes(256), None),
        "deregisterMfa": ("crypto-user", "alice", None),
        "registerApproverKey": (b"no key", bytes(80), bytes(256)),
        "setQuorumValue": ("quorum", 2, None),
        "deleteTokens": (False,),
        "setTimeouts": (600, None),
        "partialKeys": ([key],),
        "configure": ({"implicit_import": True},),
        "registerTrustAnchor": (b"no certificate", None),
        "deregisterTrustAnchor": (1, None),
        "setMtlsEnforcement": ("none", None),
        "extractMasked": (key,),
        "insertMasked": (b"no object",),
        "extractMaskedUser": ("crypto-user", "bob"),
        "insertMaskedUser": (b"no object", None),
        "putCertificate": (CERTIFICATE,),
        "deleteCertificate": (1,),
    }


def all_calls(peer: Peer) -> dict[str, tuple[object, ...]]:
    return {**right_calls(peer), **management_calls(peer)}
