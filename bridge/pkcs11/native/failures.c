#include "failures.h"

#include <string.h>

/* Whether the module itself has refused this thread's current function, with a finding. */
static thread_local bool is_refused;

/* Returns whether a code answers a question, or says that the work is done already. Correct programs get these. */
static bool is_answer(const char *function, CK_RV code) {
    switch (code) {
        case CKR_BUFFER_TOO_SMALL:
        case CKR_CRYPTOKI_ALREADY_INITIALIZED:
        case CKR_SIGNATURE_INVALID:
        case CKR_SIGNATURE_LEN_RANGE:
        case CKR_USER_ALREADY_LOGGED_IN:
            return true;
        case CKR_ATTRIBUTE_SENSITIVE:
        case CKR_ATTRIBUTE_TYPE_INVALID:
            return strcmp(function, "C_GetAttributeValue") == 0;
        case CKR_MECHANISM_INVALID:
            return strcmp(function, "C_GetMechanismInfo") == 0;
        case CKR_USER_NOT_LOGGED_IN:
            /* OpenSSL's provider and NSS ask for random bytes before their login, and do without them. */
            return strcmp(function, "C_Logout") == 0 || strcmp(function, "C_GenerateRandom") == 0;
        default:
            return false;
    }
}

static void report_failure(const char *function, CK_RV code, FailedRequests failed) {
    Call call = begin_slot_call(FIRST_SLOT + failed.slot, "failed", 2);
    call.link = failed.link;
    call.is_optional = true;
    write_text(&call.request, function);
    write_number(&call.request, code);
    (void)send_call(call);
    /* This request is none of the program's, even if it fails. */
    forget_reason();
    (void)take_failed_requests();
}

CK_RV end_function(const char *function, CK_RV code) {
    log_result(function, code);
    if (code == CKR_OK) {
        return code;
    }

    FailedRequests failed = take_failed_requests();
    if (!is_refused && !failed.has_finding && !is_answer(function, code)) {
        report_failure(function, code, failed);
    }
    is_refused = false;
    return code;
}

CK_RV refuse_as_aws(CK_SLOT_ID slot, CK_RV code, const char *finding, const char *detail) {
    Call call = begin_slot_call(slot, "refused", 2);
    write_text(&call.request, finding);
    write_text(&call.request, detail);
    (void)send_call(call);

    is_refused = true;
    return code;
}
