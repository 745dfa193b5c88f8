/* Runs functions that call a PKCS#11 module: each gets one line with its output and return code.
 * Takes the module, a prefix for labels, and the names of the functions; CLOUDHSM_PIN logs in. */
#include "fact.h"

const char *label;

#include "facts.h" /* FACTS and CODES, which doors.py writes */

static void print_code(CK_RV code) {
    for (size_t each = 0; each < COUNT(CODES); each++) {
        if (CODES[each].code == code) {
            puts(CODES[each].name);
            return;
        }
    }
    printf("0x%08lx\n", code);
}

static void remove_objects(CK_SESSION_HANDLE session) {
    CK_ATTRIBUTE ours[] = {{CKA_LABEL, (void *)label, strlen(label)}};
    CK_OBJECT_HANDLE found[16];
    CK_ULONG count;
    if (f->C_FindObjectsInit(session, ours, 1)) return;
    CK_RV searched = f->C_FindObjects(session, found, COUNT(found), &count);
    f->C_FindObjectsFinal(session);
    while (!searched && count) f->C_DestroyObject(session, found[--count]);
}

int main(int count, char **words) {
    if (count < 3 || !(pin = getenv("CLOUDHSM_PIN"))) FAIL("CLOUDHSM_PIN, a module and a prefix are needed");
    load(3, (char *[]){words[0], "--library", words[1]});
    OK(f->C_Initialize(&(CK_C_INITIALIZE_ARGS){.flags = CKF_OS_LOCKING_OK}));
    CK_SESSION_HANDLE first = session();
    OK(f->C_Login(first, CKU_USER, TEXT(pin)));
    puts("ready");
    for (int each = 3; each < count; each++) {
        for (size_t fact = 0; fact < COUNT(FACTS); fact++) {
            if (strcmp(FACTS[fact].name, words[each])) continue;
            char name[128];
            snprintf(name, sizeof name, "%s%s", words[2], words[each]);
            label = name;
            CK_SESSION_HANDLE own = session();
            printf("%s\t", words[each]);
            CK_RV code = FACTS[fact].run(own);
            remove_objects(own);
            f->C_CloseSession(own);
            print_code(code);
            fflush(stdout);
        }
    }
    return 0;
}
