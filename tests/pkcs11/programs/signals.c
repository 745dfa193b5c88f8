/* Signals interrupt the module at any moment, as those of a profiler do, and nothing is lost by that. */
#include "check.h"

#include <signal.h>
#include <sys/time.h>

static volatile sig_atomic_t came;

static void count_signal(int number) {
    came += number == SIGALRM;
}

int main(int count, char **words) {
    CK_SESSION_HANDLE with = begin(count, words);
    CK_OBJECT_HANDLE key = aes_key(with);
    CK_MECHANISM ecb = {CKM_AES_ECB, NULL, 0};
    CK_BYTE data[16] = {0}, result[16];
    struct sigaction action = {.sa_handler = count_signal};
    struct itimerval often = {.it_interval = {.tv_usec = 50}, .it_value = {.tv_usec = 50}};
    ASSERT(!sigaction(SIGALRM, &action, NULL) && !setitimer(ITIMER_REAL, &often, NULL));
    while (came < 3000) {
        CK_ULONG length = sizeof result;
        OK(f->C_EncryptInit(with, &ecb, key));
        OK(f->C_Encrypt(with, data, sizeof data, result, &length));
    }
    return 0;
}
