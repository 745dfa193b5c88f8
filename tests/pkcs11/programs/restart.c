/* Signs with a token key until standard input ends, while the daemon comes and goes; the session stays good. */
#include "check.h"

#include <poll.h>
#include <time.h>

int main(int count, char **words) {
    CK_SESSION_HANDLE with = begin(count, words);
    CK_ATTRIBUTE template[] = {{CKA_LABEL, "lasting", 7}, FLAG(CKA_SIGN, yes)};
    CK_OBJECT_HANDLE key;
    CK_ULONG number;
    OK(f->C_FindObjectsInit(with, template, COUNT(template)));
    OK(f->C_FindObjects(with, &key, 1, &number));
    OK(f->C_FindObjectsFinal(with));
    ASSERT(number == 1);
    CK_MECHANISM signing = {CKM_ECDSA_SHA256, NULL, 0};
    CK_BYTE signature[64];
    CK_RV rv = CKR_OK;
    unsigned good = 0, bad = 0;
    struct pollfd input = {.fd = 0, .events = POLLIN};
    puts("ready");
    fflush(stdout);
    while (!poll(&input, 1, 0) || rv != CKR_OK) {
        CK_ULONG length = sizeof signature;
        rv = f->C_SignInit(with, &signing, key);
        if (rv == CKR_OK) rv = f->C_Sign(with, TEXT("data"), signature, &length);
        if (rv != CKR_OK && rv != CKR_DEVICE_REMOVED && rv != CKR_OPERATION_NOT_INITIALIZED)
            FAIL("signing returned 0x%lx", rv);
        rv == CKR_OK ? good++ : bad++;
        nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
    }
    printf("%u %u\n", good, bad);
    return 0;
}
