#include "hsm.h"

#include "../log.h"
#include "../settings.h"

#include <limits.h>
#include <string.h>

enum {
    KNOWN_KEYS = 16,
    FOUND_KEYS = 64,
    MAX_PLACEHOLDER_BYTES = 128, /* that of an EC key is filled up to the size of its curve */
    PUBLIC_FLAGS = 2,            /* CKA_TOKEN and CKA_VERIFY */
    MAX_SIZES = 2,               /* the attributes that give the size of a new key */
};

static struct {
    pthread_mutex_t lock;
    CK_SESSION_HANDLE session;   /* stays open, because the login ends with the last session; 0 before the login */
    CK_RV refusal;               /* of the PIN: trying it with every TLS handshake would lock the account */
    Reference known[KNOWN_KEYS]; /* the references that were found in the HSM, by their handles */
} hsm = {.lock = PTHREAD_MUTEX_INITIALIZER};

static CK_BBOOL yes = CK_TRUE;

/* Cryptoki ends in a forked child, such as a worker of nginx, which logs in by itself. */
static void reset_in_child(void) {
    pthread_mutex_init(&hsm.lock, NULL);
    hsm.session = 0;
}

__attribute__((constructor)) static void load(void) {
    pthread_atfork(NULL, NULL, reset_in_child);
}

static void refuse(const char *operation, CK_RV code, const char *reason) {
    note_reason("%s", reason);
    end_function(operation, code);
}

void refuse_operation(const char *operation, CK_RV code, const char *finding, const char *reason) {
    if (log_in()) { /* the daemon drops what strangers report */
        refuse_as_aws(FIRST_SLOT, code, finding, operation);
    }
    refuse(operation, code, reason);
}

bool read_placeholder(const BIGNUM *private_value, Reference *reference) {
    CK_BYTE bytes[MAX_PLACEHOLDER_BYTES];
    size_t length = bytes_of(private_value, bytes, sizeof bytes);
    bool is_reference = length >= PLACEHOLDER_BYTES && memcmp(bytes, MARK, MARK_BYTES) == 0;

    reference->handle = 0;
    for (size_t at = MARK_BYTES; is_reference && at < PLACEHOLDER_BYTES; at++) {
        reference->handle = reference->handle << CHAR_BIT | bytes[at];
    }
    wipe(bytes, sizeof bytes); /* it may be a real key */
    return is_reference;
}

void write_placeholder(CK_OBJECT_HANDLE handle, CK_BYTE placeholder[PLACEHOLDER_BYTES]) {
    memcpy(placeholder, MARK, MARK_BYTES);
    for (size_t at = PLACEHOLDER_BYTES; at > MARK_BYTES; at--) {
        placeholder[at - 1] = (CK_BYTE)handle;
        handle >>= CHAR_BIT;
    }
}

static bool open_hsm_session(CK_SESSION_HANDLE *session) {
    return C_OpenSession(FIRST_SLOT, CKF_SERIAL_SESSION | CKF_RW_SESSION, NULL, NULL, session) == CKR_OK;
}

/* Opens the session that holds the login; the caller holds the lock. */
static void open_login(void) {
    if (require_open() != CKR_OK && C_Initialize(NULL) != CKR_OK) {
        return;
    }

    /* Each process reads the variable itself, so nginx needs its `env` line here as it does with AWS. */
    const char *pin = variable("CLOUDHSM_PIN");
    if (!pin) {
        pin = variable("n3fips_password");
    }
    if (!pin) {
        refuse("C_Login", CKR_USER_NOT_LOGGED_IN,
               "Set CLOUDHSM_PIN to user:password of a crypto user. nginx passes it on with `env CLOUDHSM_PIN;`.");
        return;
    }
    if (hsm.refusal != CKR_OK) {
        refuse("C_Login", hsm.refusal, "The HSM has refused CLOUDHSM_PIN. Correct it, and start the program again.");
        return;
    }

    CK_SESSION_HANDLE session;
    if (!open_hsm_session(&session)) {
        return;
    }
    CK_RV rv = C_Login(session, CKU_USER, (CK_UTF8CHAR_PTR)pin, strlen(pin));
    if (rv == CKR_PIN_INCORRECT || rv == CKR_PIN_LOCKED) {
        hsm.refusal = rv;
    }
    if (rv == CKR_OK) {
        hsm.session = session;
    } else {
        C_CloseSession(session);
    }
}

bool log_in(void) {
    pthread_mutex_lock(&hsm.lock);
    if (!hsm.session) {
        open_login();
    }
    bool is_logged_in = hsm.session != 0;
    pthread_mutex_unlock(&hsm.lock);
    return is_logged_in;
}

static bool is_known(const Reference *key) {
    pthread_mutex_lock(&hsm.lock);
    const Reference *known = &hsm.known[key->handle % KNOWN_KEYS];
    bool is_same = known->handle == key->handle && known->length == key->length &&
                   memcmp(known->value, key->value, key->length) == 0;
    pthread_mutex_unlock(&hsm.lock);
    return is_same;
}

/* Searches the HSM for a reference's key, once. The search is where the availability check applies; and a file of
 * another cluster may have the handle of an unrelated key, whose signatures would be wrong. */
static bool require_key(CK_SESSION_HANDLE session, const Reference *key) {
    if (key->length && is_known(key)) {
        return true;
    }

    CK_OBJECT_CLASS private_key = CKO_PRIVATE_KEY;
    CK_ATTRIBUTE wanted[] = {
        {CKA_CLASS, &private_key, sizeof private_key},
        {key->attribute, (CK_VOID_PTR)key->value, key->length},
    };
    CK_OBJECT_HANDLE found[FOUND_KEYS];
    CK_ULONG count;
    if (C_FindObjectsInit(session, wanted, sizeof wanted / sizeof *wanted) != CKR_OK ||
        C_FindObjects(session, found, FOUND_KEYS, &count) != CKR_OK || C_FindObjectsFinal(session) != CKR_OK) {
        return false;
    }

    while (count && found[count - 1] != key->handle) {
        count--;
    }
    if (!count) {
        note_reason(
            "The key file refers to the key 0x%016lx, which this user does not have in this cluster. "
            "Write the file anew with `cloudhsm-cli key generate-file --encoding reference-pem`.",
            key->handle);
        end_function("C_FindObjects", CKR_KEY_HANDLE_INVALID);
        return false;
    }

    pthread_mutex_lock(&hsm.lock);
    hsm.known[key->handle % KNOWN_KEYS] = *key;
    pthread_mutex_unlock(&hsm.lock);
    return true;
}

/* Runs an operation in a session of its own, so that threads do not wait for each other. */
static bool use_key(CK_C_SignInit begin, CK_C_Sign run, const Reference *key, CK_MECHANISM_TYPE type,
                    const CK_BYTE *data, size_t data_length, CK_BYTE *result, CK_ULONG *length) {
    CK_SESSION_HANDLE session;
    if (!log_in() || !open_hsm_session(&session)) {
        return false;
    }

    CK_MECHANISM mechanism = {type, NULL, 0};
    bool is_done = require_key(session, key) && begin(session, &mechanism, key->handle) == CKR_OK &&
                   run(session, (CK_BYTE_PTR)data, data_length, result, length) == CKR_OK;
    C_CloseSession(session);
    return is_done;
}

bool sign_in_hsm(const Reference *key, CK_MECHANISM_TYPE mechanism, const CK_BYTE *data, size_t data_length,
                 CK_BYTE *result, CK_ULONG *length) {
    return use_key(C_SignInit, C_Sign, key, mechanism, data, data_length, result, length);
}

bool decrypt_in_hsm(const Reference *key, CK_MECHANISM_TYPE mechanism, const CK_BYTE *data, size_t data_length,
                    CK_BYTE *result, CK_ULONG *length) {
    return use_key(C_DecryptInit, C_Decrypt, key, mechanism, data, data_length, result, length);
}

bool generate_in_hsm(CK_MECHANISM_TYPE type, const CK_ATTRIBUTE *sizes, size_t count, Reference *key) {
    CK_SESSION_HANDLE session;
    if (!log_in() || !open_hsm_session(&session)) {
        return false;
    }

    CK_ATTRIBUTE public[PUBLIC_FLAGS + MAX_SIZES] = {{CKA_TOKEN, &yes, sizeof yes}, {CKA_VERIFY, &yes, sizeof yes}};
    memcpy(&public[PUBLIC_FLAGS], sizes, count * sizeof *sizes);

    CK_ATTRIBUTE private[] = {
        {CKA_TOKEN, &yes, sizeof yes}, {CKA_SIGN, &yes, sizeof yes}, {CKA_DECRYPT, &yes, sizeof yes}};
    CK_ULONG private_count = sizeof private / sizeof *private;
    if (type == CKM_EC_KEY_PAIR_GEN) {
        private_count--; /* without CKA_DECRYPT */
    }

    CK_MECHANISM mechanism = {type, NULL, 0};
    CK_OBJECT_HANDLE public_key;
    CK_ATTRIBUTE value = {key->attribute, key->value, sizeof key->value};
    CK_RV rv = C_GenerateKeyPair(session, &mechanism, public, PUBLIC_FLAGS + count, private, private_count, &public_key,
                                 &key->handle);
    if (rv == CKR_OK) {
        rv = C_GetAttributeValue(session, public_key, &value, 1);
    }
    key->length = value.ulValueLen;
    C_CloseSession(session);
    return rv == CKR_OK;
}
