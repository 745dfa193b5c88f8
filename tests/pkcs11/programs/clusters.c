/* Two clusters are two slots, each with a login and keys of its own. */
#include "check.h"

int main(int count, char **words) {
    load(count, words);
    OK(f->C_Initialize(NULL));
    CK_SLOT_ID slots[3];
    CK_ULONG found = COUNT(slots);
    OK(f->C_GetSlotList(CK_TRUE, slots, &found));
    ASSERT(found == 2);
    CK_SESSION_HANDLE sessions[2];
    for (int each = 0; each < 2; each++) {
        OK(f->C_OpenSession(slots[each], CKF_SERIAL_SESSION | CKF_RW_SESSION, NULL, NULL, &sessions[each]));
        CK_SESSION_INFO info;
        OK(f->C_GetSessionInfo(sessions[each], &info));
        ASSERT(info.slotID == slots[each] && info.state == CKS_RW_PUBLIC_SESSION);
        OK(f->C_Login(sessions[each], CKU_USER, TEXT(pin)));
    }
    CK_ATTRIBUTE label = {CKA_LABEL, TEXT("of the first")};
    CK_ULONG length = 32;
    CK_ATTRIBUTE template[] = {label, FLAG(CKA_VALUE_LEN, length)};
    CK_MECHANISM generation = {CKM_AES_KEY_GEN, NULL, 0};
    CK_OBJECT_HANDLE key;
    OK(f->C_GenerateKey(sessions[0], &generation, template, COUNT(template), &key));
    for (int each = 0; each < 2; each++) {
        OK(f->C_FindObjectsInit(sessions[each], &label, 1));
        OK(f->C_FindObjects(sessions[each], &key, 1, &found));
        ASSERT(found == (each ? 0 : 1));
        OK(f->C_FindObjectsFinal(sessions[each]));
    }
    return 0;
}
