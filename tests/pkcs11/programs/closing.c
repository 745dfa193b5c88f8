/* The library is closed and opened again while other threads call it: they get codes, and nothing crashes. */
#include "check.h"

#include <pthread.h>
#include <stdatomic.h>
#include <time.h>

enum { THREADS = 4, TIMES = 10 };

static atomic_bool over;

static void *work(void *number) {
    CK_SLOT_ID found = *(CK_SLOT_ID *)number;
    CK_MECHANISM sha = {CKM_SHA256, NULL, 0};
    CK_SESSION_HANDLE own;
    CK_BYTE digest[32];
    while (!over) {
        CK_ULONG length = sizeof digest;
        if (f->C_OpenSession(found, CKF_SERIAL_SESSION, NULL, NULL, &own) != CKR_OK) continue;
        f->C_Login(own, CKU_USER, TEXT(pin));
        if (f->C_DigestInit(own, &sha) == CKR_OK) f->C_Digest(own, TEXT("data"), digest, &length);
        f->C_CloseSession(own);
    }
    return NULL;
}

int main(int count, char **words) {
    pthread_t threads[THREADS];
    load(count, words);
    OK(f->C_Initialize(NULL));
    CK_SLOT_ID found = slot();
    for (size_t each = 0; each < THREADS; each++) ASSERT(!pthread_create(&threads[each], NULL, work, &found));
    for (int each = 0; each < TIMES; each++) {
        nanosleep(&(struct timespec){.tv_nsec = 10000000}, NULL);
        OK(f->C_Finalize(NULL));
        OK(f->C_Initialize(NULL));
    }
    over = true;
    for (size_t each = 0; each < THREADS; each++) ASSERT(!pthread_join(threads[each], NULL));
    ASSERT(session());
    return 0;
}
