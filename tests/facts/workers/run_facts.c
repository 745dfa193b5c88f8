/* Runs functions that call a PKCS#11 module: each gets one line with its output and return code.
 * Takes the module, a prefix for labels, and the names of the functions; CLOUDHSM_PIN logs in. worker.py has the other
 * variables. */
#define _POSIX_C_SOURCE 200809L

#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <time.h>

#include "own_names.h"

const char *label;

#include "facts.h" /* FACTS and CODES, which doors.py writes */

static jmp_buf *after_control; /* NULL outside a fact */

static void fail(const char *format, ...) {
    FILE *stream = after_control ? stdout : stderr;
    va_list arguments;
    va_start(arguments, format);
    fputs(after_control ? "not settled: " : "", stream);
    vfprintf(stream, format, arguments);
    fputc('\n', stream);
    va_end(arguments);

    if (after_control) longjmp(*after_control, 1);
    exit(1);
}

static const char *name_of(CK_RV code) {
    for (size_t each = 0; each < COUNT(CODES); each++) {
        if (CODES[each].code == code) return CODES[each].name;
    }
    static char number[32];
    snprintf(number, sizeof number, "0x%08lx", code);
    return number;
}

/* `call` is source code, such as "f->C_Sign(session, …)". */
static void require_ok(CK_RV code, const char *call) {
    const char *function = strstr(call, "C_") ? strstr(call, "C_") : call;
    if (code) FAIL("%.*s: %s", (int)strcspn(function, "("), function, name_of(code));
}

/* Returns whether a code is about the connection or the HSM's state, and so says nothing about a rule. */
static bool is_of_set_up(CK_RV code) {
    return !strncmp(name_of(code), "CKR_DEVICE_", strlen("CKR_DEVICE_")) || code == CKR_GENERAL_ERROR ||
           code == CKR_SESSION_CLOSED || code == CKR_TOKEN_NOT_PRESENT || code == CKR_USER_NOT_LOGGED_IN;
}

/* Finds up to `*count` objects with an attribute. */
static CK_RV find(CK_SESSION_HANDLE session, CK_ATTRIBUTE wanted, CK_OBJECT_HANDLE *found, CK_ULONG *count) {
    CK_RV code = f->C_FindObjectsInit(session, &wanted, 1);
    if (code) return code;
    code = f->C_FindObjects(session, found, *count, count);
    f->C_FindObjectsFinal(session);
    return code;
}

/* Public keys are visible to all users. */
static void require_user_without_keys(CK_SESSION_HANDLE session, const char *refusal) {
    CK_OBJECT_CLASS classes[] = {CKO_SECRET_KEY, CKO_PRIVATE_KEY};
    for (size_t each = 0; each < COUNT(classes); each++) {
        CK_OBJECT_HANDLE found;
        CK_ULONG count = 1;
        OK(find(session, (CK_ATTRIBUTE)FLAG(CKA_CLASS, classes[each]), &found, &count));
        if (count) FAIL("%s", refusal);
    }
}

static bool remove_objects(CK_SESSION_HANDLE session) {
    CK_OBJECT_HANDLE found[32];
    CK_ULONG count = COUNT(found);
    CK_RV code = find(session, (CK_ATTRIBUTE){CKA_LABEL, TEXT(label)}, found, &count);
    while (!code && count) code = f->C_DestroyObject(session, found[--count]);
    return !code;
}

/* The control of all facts is that the cluster creates keys, before and after. A fact's own output may come before
 * "not settled". */
static void run(CK_RV (*fact)(CK_SESSION_HANDLE), CK_SESSION_HANDLE session) {
    jmp_buf here;
    if (!setjmp(here)) {
        after_control = &here;
        aes_key(session);
        CK_RV code = fact(session);
        if (is_of_set_up(code)) FAIL("%s", name_of(code));
        aes_key(session);
        puts(name_of(code));
    }
    after_control = NULL;
}

static void wait_a_moment(void) {
    const char *text = getenv("FACTS_PAUSE");
    double seconds = text ? atof(text) : 0;
    nanosleep(&(struct timespec){(time_t)seconds, (long)((seconds - (time_t)seconds) * 1e9)}, NULL);
}

int main(int count, char **words) {
    if (count < 3 || !(pin = getenv("CLOUDHSM_PIN"))) FAIL("CLOUDHSM_PIN, a module and a prefix are needed");
    load(3, (char *[]){words[0], "--library", words[1]});
    use_own_names();
    OK(f->C_Initialize(&(CK_C_INITIALIZE_ARGS){.flags = CKF_OS_LOCKING_OK}));
    CK_SESSION_HANDLE first = session();
    CK_RV refused = f->C_Login(first, CKU_USER, TEXT(pin));
    if (refused == CKR_PIN_INCORRECT) FAIL("The login was refused. Check it first: five wrong passwords lock a user.");
    require_ok(refused, "C_Login");

    const char *refusal = getenv("FACTS_PERSISTENT");
    if (refusal && *refusal) require_user_without_keys(first, refusal);
    CK_INFO info;
    OK(f->C_GetInfo(&info));
    printf("ready %d.%d\n", info.libraryVersion.major, info.libraryVersion.minor);
    fflush(stdout);

    for (int each = 3; each < count; each++) {
        for (size_t fact = 0; fact < COUNT(FACTS); fact++) {
            if (strcmp(FACTS[fact].name, words[each])) continue;
            wait_a_moment();
            char own_label[96];
            snprintf(own_label, sizeof own_label, "%s%s", words[2], words[each]);
            label = own_label;

            CK_SESSION_HANDLE own = session();
            printf("%s\t", words[each]);
            run(FACTS[fact].run, own);
            /* Closing the session destroys its keys. */
            bool is_removed = !FACTS[fact].is_persistent || remove_objects(first);
            if (f->C_CloseSession(own) || !is_removed) FAIL("Not removed: objects with the label %s", label);
            fflush(stdout);
        }
    }
    return 0;
}
