"""The limits of the HSM; each mechanism lists its own allowed parameters.

Names in quotes are pages of the AWS CloudHSM user guide.
"""

# HSMs in a cluster ("limits"). Their signatures per second are in cluster/rates.py.
MAX_HSMS = 28

# Users ("limits", "manage-hsm-users", "cloudhsm_cli-user-create"). Admins count too. Lengths are in characters.
MAX_USERS = 1_024
MAX_USERS_HSM1 = 250
MAX_USER_NAME_LENGTH = 31
MIN_PASSWORD_LENGTH = 8
MAX_PASSWORD_LENGTH = 32
MAX_FAILED_LOGINS = 5  # this many in a row lock the account

# Sessions.
MAX_CLIENTS = 900  # sessions of a daemon: AWS's client connections per cluster ("limits")
MAX_PKCS11_SESSIONS = 1024  # per program; pkcs11/native/library.h has the same number
MAX_UNUSED_IVS = 4096  # made in advance for AES-GCM; the oldest is dropped

# Number of keys ("limits"). Each half of a key pair counts as one key. Only AWS's limits refuse session keys.
MAX_KEYS = 16_666
MAX_ASYMMETRIC_KEYS = 3_333
MAX_KEYS_HSM1 = 3_300
MIN_KEY_COPIES = 2  # HSMs that must hold a key to pass the key availability check ("manage-key-sync")
MAX_KEY_SHARES = 7  # users that a key is shared with; only strict mode refuses more ("cloudhsm_cli-key-share")

# Attributes. The ID of a key has no limit of its own, and a template cannot contain another template.
MAX_LABEL_LENGTH = 127  # characters ("cloudhsm_cli-key-attributes")
MAX_ATTRIBUTE_NUMBER = 2**63 - 1  # fits CK_ULONG, SQLite and Java's long

# Key sizes. keys/curves.py lists the curves, keys/parameter_sets.py the sets of ML-DSA and ML-KEM.
AES_KEY_BITS = (128, 192, 256)
DES3_KEY_BYTES = 24
MAX_GENERIC_SECRET_BYTES = 800  # to generate, derive or use one; longer ones can be imported ("ki-all")
MAX_GENERIC_SECRET_BYTES_SDK3 = 3583  # to generate one with key_mgmt_util
MIN_GENERIC_SECRET_BYTES_FIPS = 14  # NIST SP 800-131A
MIN_RSA_BITS = 2048
MAX_RSA_BITS = 4096
RSA_BITS_STEP = 256
LEGACY_RSA_BITS = (1024, 1536)  # only imported private keys, in non-FIPS mode
MIN_RSA_EXPONENT = 65537  # of generated keys
MAX_RSA_EXPONENT_BITS = 64  # a longer exponent could keep the HSM busy for minutes
MAX_ENCODED_KEY_BYTES = 16 * 1024  # RSA-4096 needs 2.4 KiB; parsing huge numbers takes seconds

# Data of one operation ("pkcs11-mechanisms").
MAX_DATA_BYTES = 1024 * 1024 - 4096  # input or output, also of random bytes: fits one message of every door
MAX_GCM_BYTES = 16_000  # in JCE ("ki-jce-sdk")
MAX_GCM_BYTES_PKCS11 = 16_224
MAX_AES_BYTES_PKCS11 = 16_272
MAX_DES3_BYTES_PKCS11 = 16_280
MAX_HMAC_BYTES = {"sha1": 16_288, "sha224": 16_256, "sha256": 16_288, "sha384": 16_224, "sha512": 16_224}
MAX_ED25519_MESSAGE_BYTES = 16_000
MAX_ECDSA_DIGEST_BYTES = 64

# Quorum ("quorum-auth-chsm-cli"). AWS does not publish its limits for timeouts.
MIN_QUORUM = 2
MAX_QUORUM = 8
APPROVER_KEY_BITS = 2048
MAX_TOKENS = 1024  # that have not expired
MIN_TOKEN_SECONDS = 1
MAX_TOKEN_SECONDS = 86_400

# Mutual TLS ("cloudhsm_cli-cluster-mtls").
MAX_TRUST_ANCHORS = 2
MAX_TRUST_ANCHOR_BYTES = 6980  # in PEM
TRUST_ANCHOR_RSA_BITS = (2048, 3072, 4096)
TRUST_ANCHOR_CURVES = ("secp256r1", "secp384r1", "secp521r1")

# Certificate storage ("pkcs11-certificate-storage").
MAX_CERTIFICATES = 60
CERTIFICATE_RATES = {"read": 10, "write": 1}  # per second and HSM ("pkcs11-certificate-storage-limits")
MAX_CERTIFICATE_FIELD_BYTES = {"value": 32 * 1024, "public_key_info": 16 * 1024, "id": 128}
