/* Reads lines of `ec` or `rsa`, threads and seconds; prints the seconds per signature for each. */
#include "check.h"

#include <pthread.h>
#include <time.h>

enum { MOST_THREADS = 64 };

static CK_MECHANISM mechanism;
static CK_OBJECT_HANDLE key;
static double until;

static double now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}

static void *work(void *count) {
    CK_SESSION_HANDLE with = session();
    CK_BYTE data[32] = {1}, signature[256];
    for (*(long *)count = 0; !*(long *)count || now() < until; ++*(long *)count) {
        CK_ULONG length = sizeof signature;
        OK(f->C_SignInit(with, &mechanism, key));
        OK(f->C_Sign(with, data, sizeof data, signature, &length));
    }
    OK(f->C_CloseSession(with));
    return NULL;
}

int main(int count, char **words) {
    CK_SESSION_HANDLE with = begin(count, words);
    CK_OBJECT_HANDLE public, ec, rsa;
    ec_pair(with, &public, &ec);
    rsa_pair(with, &public, &rsa);
    char kind[4];
    int threads;
    for (double seconds; scanf("%3s %d %lf", kind, &threads, &seconds) == 3 && threads <= MOST_THREADS;) {
        mechanism.mechanism = *kind == 'e' ? CKM_ECDSA : CKM_RSA_PKCS;
        key = *kind == 'e' ? ec : rsa;
        double start = now();
        until = start + seconds;
        pthread_t thread[MOST_THREADS];
        long counts[MOST_THREADS], sum = 0;
        for (int each = 0; each < threads; each++) ASSERT(!pthread_create(&thread[each], NULL, work, &counts[each]));
        for (int each = 0; each < threads; each++) {
            pthread_join(thread[each], NULL);
            sum += counts[each];
        }
        printf("seconds %g\n", (now() - start) / (double)sum);
        fflush(stdout);
    }
    return 0;
}
