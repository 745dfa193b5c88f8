/* Sixteen threads, each with a session of its own, and one that all of them share. */
#include "check.h"

#include <pthread.h>

enum { THREADS = 16, TIMES = 20 };

static CK_OBJECT_HANDLE public, private;
static CK_SESSION_HANDLE shared;

static void *work(void *number) {
    CK_SESSION_HANDLE own = session();
    CK_MECHANISM signing = {CKM_ECDSA_SHA256, NULL, 0};
    CK_BYTE data[8] = {(CK_BYTE)(size_t)number}, signature[64], random[8];
    for (int each = 0; each < TIMES; each++) {
        CK_ULONG length = sizeof signature;
        data[1] = (CK_BYTE)each;
        OK(f->C_SignInit(own, &signing, private));
        OK(f->C_Sign(own, data, sizeof data, signature, &length));
        OK(f->C_GenerateRandom(shared, random, sizeof random));
        OK(f->C_VerifyInit(own, &signing, public));
        OK(f->C_Verify(own, data, sizeof data, signature, length));
    }
    OK(f->C_CloseSession(own));
    return NULL;
}

int main(int count, char **words) {
    shared = begin(count, words);
    ec_pair(shared, &public, &private);
    pthread_t threads[THREADS];
    for (size_t each = 0; each < THREADS; each++) ASSERT(!pthread_create(&threads[each], NULL, work, (void *)each));
    for (size_t each = 0; each < THREADS; each++) ASSERT(!pthread_join(threads[each], NULL));
    return 0;
}
