/* One login for all sessions of the slot, and keys that end with the session that made them. */
#include "check.h"

static CK_STATE state(CK_SESSION_HANDLE of) {
    CK_SESSION_INFO info;
    OK(f->C_GetSessionInfo(of, &info));
    ASSERT(info.slotID == slot() && (info.flags & CKF_SERIAL_SESSION));
    return info.state;
}

int main(int count, char **words) {
    load(count, words);
    CK_SESSION_HANDLE first, second, reading;
    CK_C_INITIALIZE_ARGS locking = {.flags = CKF_OS_LOCKING_OK};
    OK(f->C_Initialize(&locking));
    EXPECT(CKR_CRYPTOKI_ALREADY_INITIALIZED, f->C_Initialize(NULL));

    EXPECT(CKR_SESSION_PARALLEL_NOT_SUPPORTED, f->C_OpenSession(slot(), CKF_RW_SESSION, NULL, NULL, &first));
    EXPECT(CKR_ARGUMENTS_BAD, f->C_OpenSession(slot(), CKF_SERIAL_SESSION, &first, NULL, &first));
    first = session();
    second = session();
    OK(f->C_OpenSession(slot(), CKF_SERIAL_SESSION, NULL, NULL, &reading));
    ASSERT(state(first) == CKS_RW_PUBLIC_SESSION && state(reading) == CKS_RO_PUBLIC_SESSION);

    EXPECT(CKR_USER_TYPE_INVALID, f->C_Login(first, CKU_SO, TEXT(pin)));
    EXPECT(CKR_PIN_INCORRECT, f->C_Login(first, CKU_USER, TEXT("no-user-name")));
    EXPECT(CKR_PIN_INCORRECT, f->C_Login(first, CKU_USER, TEXT("nobody:password")));
    EXPECT(CKR_USER_NOT_LOGGED_IN, f->C_Logout(first));
    OK(f->C_Login(first, CKU_USER, TEXT(pin)));
    EXPECT(CKR_USER_ANOTHER_ALREADY_LOGGED_IN, f->C_Login(second, CKU_SO, TEXT(pin)));
    ASSERT(state(second) == CKS_RW_USER_FUNCTIONS && state(reading) == CKS_RO_USER_FUNCTIONS);

    CK_OBJECT_HANDLE public, private;
    CK_MECHANISM signing = {CKM_ECDSA_SHA256, NULL, 0}, generation = {CKM_AES_KEY_GEN, NULL, 0};
    CK_ULONG key_length = 16;
    CK_ATTRIBUTE template[] = {FLAG(CKA_VALUE_LEN, key_length)};
    ec_pair(first, &public, &private);
    EXPECT(CKR_SESSION_READ_ONLY, f->C_GenerateKey(reading, &generation, template, COUNT(template), &public));
    CK_OBJECT_HANDLE lasting;
    CK_ATTRIBUTE of_lasting[] = {FLAG(CKA_VALUE_LEN, key_length), FLAG(CKA_TOKEN, yes)};
    OK(f->C_GenerateKey(first, &generation, of_lasting, COUNT(of_lasting), &lasting));
    EXPECT(CKR_SESSION_READ_ONLY, f->C_DestroyObject(reading, lasting));
    OK(f->C_DestroyObject(first, lasting));
    OK(f->C_CloseSession(first));
    EXPECT(CKR_KEY_HANDLE_INVALID, f->C_SignInit(second, &signing, private));
    CK_SESSION_HANDLE other = session(); /* whose handle is another one */
    EXPECT(CKR_SESSION_HANDLE_INVALID, f->C_SignInit(first, &signing, private));
    OK(f->C_CloseSession(other));
    ASSERT(state(second) == CKS_RW_USER_FUNCTIONS);

    OK(f->C_Logout(second));
    ASSERT(state(reading) == CKS_RO_PUBLIC_SESSION);
    OK(f->C_Login(second, CKU_USER, TEXT(pin)));
    OK(f->C_CloseAllSessions(slot()));
    ASSERT(state(session()) == CKS_RW_PUBLIC_SESSION);
    OK(f->C_CloseAllSessions(slot()));
    for (int each = 0; each < 1024; each++) session();
    EXPECT(CKR_SESSION_COUNT, f->C_OpenSession(slot(), CKF_SERIAL_SESSION, NULL, NULL, &first));
    OK(f->C_Finalize(NULL));
    OK(f->C_Initialize(&locking));
    OK(f->C_Finalize(NULL));
    return 0;
}
