// The value of a sensitive secret key cannot be read.
// Source: seen, the README of https://github.com/besu-eth/besu-hsm-plugin
// Prints: CKR_ATTRIBUTE_SENSITIVE
#include "fact.h"

CK_RV fact(CK_SESSION_HANDLE session) {
    CK_BYTE value[32];
    CK_ATTRIBUTE asked[] = {{CKA_VALUE, value, sizeof value}};
    return f->C_GetAttributeValue(session, aes_key(session), asked, 1);
}
