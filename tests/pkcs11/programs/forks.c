/* A forked child must initialize the module again, and does not disturb its parent. */
#include "check.h"

#include <sys/wait.h>
#include <unistd.h>

static void sign(CK_SESSION_HANDLE with, CK_OBJECT_HANDLE key) {
    CK_MECHANISM signing = {CKM_ECDSA_SHA256, NULL, 0};
    CK_BYTE signature[64];
    CK_ULONG length = sizeof signature;
    OK(f->C_SignInit(with, &signing, key));
    OK(f->C_Sign(with, TEXT("data"), signature, &length));
}

int main(int count, char **words) {
    CK_SESSION_HANDLE with = begin(count, words);
    CK_OBJECT_HANDLE public, private;
    ec_pair(with, &public, &private);
    for (int child = 0; child < 4; child++) {
        if (fork()) continue;
        EXPECT(CKR_CRYPTOKI_NOT_INITIALIZED, f->C_SignInit(with, &(CK_MECHANISM){CKM_ECDSA, NULL, 0}, private));
        if (child % 2) return 0;
        OK(f->C_Initialize(NULL));
        CK_SESSION_HANDLE own = session();
        OK(f->C_Login(own, CKU_USER, TEXT(pin)));
        ec_pair(own, &public, &private);
        sign(own, private);
        OK(f->C_Finalize(NULL));
        return 0;
    }
    int status;
    for (int child = 0; child < 4; child++) {
        sign(with, private);
        ASSERT(wait(&status) > 0 && status == 0);
    }
    sign(with, private);
    return 0;
}
