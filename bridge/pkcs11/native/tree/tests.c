/* Lets the tests of one process use a loaded library in turn. bridge/testing/plugin/libraries.py calls this. */
#include "../library.h"

CK_DECLARE_FUNCTION(int, hsmbridge_has_sessions)(void) {
    for (CK_SLOT_ID slot = FIRST_SLOT; require_slot(slot) == CKR_OK; slot++) {
        if (next_session(slot, 0)) {
            return true;
        }
    }
    return false;
}

CK_DECLARE_FUNCTION(void, hsmbridge_start_over)(void) {
    start_over();
}

CK_DECLARE_FUNCTION(int, hsmbridge_disconnect)(void) {
    return disconnect_all();
}
