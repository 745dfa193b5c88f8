/* Shared by the PKCS#11 facts: `f` is the module's function list, and a user is logged in. */
#ifndef FACT_H
#define FACT_H

#include "../../pkcs11/programs/check.h"

/* The label for objects that a fact creates on the token. */
extern const char *label;

#endif
