/* Tells the report how the program's calls end. */
#pragma once

#include "library.h"
#include "log.h"

/* Ends a function of Cryptoki, and returns its code. It logs an error, and reports one that has no finding. */
CK_RV end_function(const char *function, CK_RV code);
#define logged(code) end_function(__func__, code)

/* Reports that the module refuses a call by a rule of CloudHSM, and returns the code. */
CK_RV refuse_as_aws(CK_SLOT_ID slot, CK_RV code, const char *finding, const char *detail);
