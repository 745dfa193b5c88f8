/* Logs in, prints the library's version, and then runs the step that each line of its input names. */
#define _DEFAULT_SOURCE
#include "check.h"

#include <unistd.h>

static CK_RV sign(CK_SESSION_HANDLE with, CK_MECHANISM_TYPE type) {
    CK_OBJECT_HANDLE public, private;
    ec_pair(with, &public, &private);
    CK_BYTE signature[64];
    CK_ULONG length = sizeof signature;
    CK_RV rv = f->C_SignInit(with, &(CK_MECHANISM){type, NULL, 0}, private);
    return rv == CKR_OK ? f->C_Sign(with, TEXT("data"), signature, &length) : rv;
}

static CK_RV make_token_key(CK_SESSION_HANDLE with) {
    CK_ULONG length = 32;
    CK_ATTRIBUTE template[] = {FLAG(CKA_VALUE_LEN, length), FLAG(CKA_TOKEN, yes)};
    CK_OBJECT_HANDLE key;
    return f->C_GenerateKey(with, &(CK_MECHANISM){CKM_AES_KEY_GEN, NULL, 0}, template, COUNT(template), &key);
}

/* Begins anew, as a daemon does after it has closed all descriptors and opened others. */
static CK_SESSION_HANDLE start_again(int count, char **words) {
    OK(f->C_Finalize(NULL));
    for (int descriptor = 3; descriptor < 64; descriptor++) dup2(STDOUT_FILENO, descriptor);
    return begin(count, words);
}

int main(int count, char **words) {
    CK_SESSION_HANDLE with = begin(count, words);
    CK_INFO info;
    OK(f->C_GetInfo(&info));
    printf("%d.%d\n", info.libraryVersion.major, info.libraryVersion.minor);

    CK_BYTE bytes[8];
    for (char step[16]; fflush(stdout) == 0 && scanf("%15s", step) == 1;) {
        CK_RV rv = CKR_OK;
        if (!strcmp(step, "sign")) rv = sign(with, CKM_ECDSA_SHA256);
        if (!strcmp(step, "weak")) rv = sign(with, CKM_ECDSA_SHA1);
        if (!strcmp(step, "token")) rv = make_token_key(with);
        if (!strcmp(step, "random")) rv = f->C_GenerateRandom(with, bytes, sizeof bytes);
        if (!strcmp(step, "no-key")) rv = f->C_SignInit(with, &(CK_MECHANISM){CKM_ECDSA, NULL, 0}, 4711);
        if (!strcmp(step, "no-session")) rv = f->C_FindObjectsFinal(4711);
        if (!strcmp(step, "copy")) rv = f->C_CopyObject(with, 1, NULL, 0, NULL);
        if (!strcmp(step, "again")) with = start_again(count, words);
        printf("0x%lx\n", rv);
    }
    return 0;
}
