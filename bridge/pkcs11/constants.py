"""PKCS#11's numbers under the standard's names: ``Ckm.AES_GCM`` is ``CKM_AES_GCM``.

Only those that this package uses are here. The engine has the attributes of keys, key types and return codes.
"""

from enum import IntEnum

VENDOR_DEFINED = 0x8000_0000
CK_FALSE = b"\0"
CK_TRUE = b"\1"
CK_UNAVAILABLE_INFORMATION = 2**64 - 1
CK_CERTIFICATE_CATEGORY_UNSPECIFIED = 0
CKC_X_509 = 0
CKO_CERTIFICATE = 1
SP800_108_DKM_LENGTH_SUM_OF_KEYS = 1


class Cka(IntEnum):
    """The attributes of certificates, and those of keys that the engine does not have."""

    CLASS = 0x0000
    TOKEN = 0x0001
    PRIVATE = 0x0002
    LABEL = 0x0003
    VALUE = 0x0011
    CERTIFICATE_TYPE = 0x0080
    ISSUER = 0x0081
    SERIAL_NUMBER = 0x0082
    TRUSTED = 0x0086
    CERTIFICATE_CATEGORY = 0x0087
    CHECK_VALUE = 0x0090
    SUBJECT = 0x0101
    ID = 0x0102
    SIGN_RECOVER = 0x0109
    VERIFY_RECOVER = 0x010B
    START_DATE = 0x0110
    END_DATE = 0x0111
    PRIVATE_EXPONENT = 0x0123
    PRIME_1 = 0x0124
    PRIME_2 = 0x0125
    EXPONENT_1 = 0x0126
    EXPONENT_2 = 0x0127
    COEFFICIENT = 0x0128
    PUBLIC_KEY_INFO = 0x0129
    MODIFIABLE = 0x0170
    COPYABLE = 0x0171
    DESTROYABLE = 0x0172
    CLOUDHSM_PARAMETER_SET = 0x8000_061D


class Ckd(IntEnum):
    """The key derivation functions of ECDH."""

    SHA1_KDF = 2
    SHA224_KDF = 5
    SHA256_KDF = 6
    SHA384_KDF = 7
    SHA512_KDF = 8


class CkfMechanism(IntEnum):
    """The flags of ``CK_MECHANISM_INFO``."""

    HW = 0x0001
    ENCRYPT = 0x0100
    DECRYPT = 0x0200
    DIGEST = 0x0400
    SIGN = 0x0800
    VERIFY = 0x2000
    GENERATE = 0x8000
    GENERATE_KEY_PAIR = 0x1_0000
    WRAP = 0x2_0000
    UNWRAP = 0x4_0000
    DERIVE = 0x8_0000


class CkfToken(IntEnum):
    """The flags of ``CK_TOKEN_INFO``."""

    RNG = 0x0001
    LOGIN_REQUIRED = 0x0004
    USER_PIN_INITIALIZED = 0x0008
    TOKEN_INITIALIZED = 0x0400


class Ckg(IntEnum):
    """Mask generation functions."""

    MGF1_SHA1 = 1
    MGF1_SHA256 = 2
    MGF1_SHA384 = 3
    MGF1_SHA512 = 4
    MGF1_SHA224 = 5


class Ckm(IntEnum):
    """The mechanisms as C programs name them; some numbers differ from the engine's ``MechanismType``."""

    RSA_PKCS_KEY_PAIR_GEN = 0x0000
    RSA_PKCS = 0x0001
    RSA_X_509 = 0x0003
    SHA1_RSA_PKCS = 0x0006
    RSA_PKCS_OAEP = 0x0009
    RSA_X9_31_KEY_PAIR_GEN = 0x000A
    RSA_PKCS_PSS = 0x000D
    SHA1_RSA_PKCS_PSS = 0x000E
    ML_DSA_KEY_PAIR_GEN = 0x001C
    ML_DSA = 0x001D
    SHA256_RSA_PKCS = 0x0040
    SHA384_RSA_PKCS = 0x0041
    SHA512_RSA_PKCS = 0x0042
    SHA256_RSA_PKCS_PSS = 0x0043
    SHA384_RSA_PKCS_PSS = 0x0044
    SHA512_RSA_PKCS_PSS = 0x0045
    SHA224_RSA_PKCS = 0x0046
    SHA224_RSA_PKCS_PSS = 0x0047
    DES3_KEY_GEN = 0x0131
    DES3_ECB = 0x0132
    DES3_CBC = 0x0133
    DES3_CBC_PAD = 0x0136
    SHA_1 = 0x0220
    SHA_1_HMAC = 0x0221
    SHA256 = 0x0250
    SHA256_HMAC = 0x0251
    SHA224 = 0x0255
    SHA224_HMAC = 0x0256
    SHA384 = 0x0260
    SHA384_HMAC = 0x0261
    SHA512 = 0x0270
    SHA512_HMAC = 0x0271
    GENERIC_SECRET_KEY_GEN = 0x0350
    EC_KEY_PAIR_GEN = 0x1040
    ECDSA = 0x1041
    ECDSA_SHA1 = 0x1042
    ECDSA_SHA224 = 0x1043
    ECDSA_SHA256 = 0x1044
    ECDSA_SHA384 = 0x1045
    ECDSA_SHA512 = 0x1046
    ECDH1_DERIVE = 0x1050
    RSA_AES_KEY_WRAP = 0x1054
    EC_EDWARDS_KEY_PAIR_GEN = 0x1055
    EDDSA = 0x1057
    AES_KEY_GEN = 0x1080
    AES_ECB = 0x1081
    AES_CBC = 0x1082
    AES_CBC_PAD = 0x1085
    AES_CTR = 0x1086
    AES_GCM = 0x1087
    AES_CMAC = 0x108A
    AES_KEY_WRAP = 0x2109
    AES_KEY_WRAP_PAD = 0x210A
    AES_KEY_WRAP_KWP = 0x210B
    AES_KEY_WRAP_PKCS7 = 0x210C
    CLOUDHSM_SP800_108_COUNTER_KDF = 0x8000_0001
    CLOUDHSM_ML_DSA_KEY_PAIR_GEN = 0x8000_001C
    CLOUDHSM_ML_DSA = 0x8000_001D
    CLOUDHSM_EXT_MU_ML_DSA = 0x8000_001E
    CLOUDHSM_EDDSA = 0x8000_1057
    CLOUDHSM_AES_GCM = 0x8000_1087
    CLOUDHSM_AES_KEY_WRAP_NO_PAD = 0x8000_2109
    CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD = 0x8000_210A
    CLOUDHSM_AES_KEY_WRAP_ZERO_PAD = 0x8000_216F


class Ckr(IntEnum):
    """The failures that only the native module has."""

    HOST_MEMORY = 0x02
    SLOT_ID_INVALID = 0x03
    CANT_LOCK = 0x0A
    FUNCTION_NOT_PARALLEL = 0x51
    SESSION_PARALLEL_NOT_SUPPORTED = 0xB4


class Cks(IntEnum):
    """The states of a session."""

    RO_PUBLIC_SESSION = 0
    RO_USER_FUNCTIONS = 1
    RW_PUBLIC_SESSION = 2
    RW_USER_FUNCTIONS = 3


class Cku(IntEnum):
    """The types of user."""

    SO = 0
    USER = 1


class KdfData(IntEnum):
    """The types of data in ``CK_SP800_108_KDF_PARAMS``; in CloudHSM's header they begin with ``SP800_108_``."""

    COUNTER_FORMAT = 4
    PRF_LABEL = 5
    PRF_CONTEXT = 6
    DKM_FORMAT = 7
    BYTE_ARRAY = 8
