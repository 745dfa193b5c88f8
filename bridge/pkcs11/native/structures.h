/* Marshals Cryptoki's structures, which hold pointers; an invalid one sets the call's code. */
#pragma once

#include "failures.h"
#include "library.h"

enum { MAX_ATTRIBUTES = 200 }; /* of one template */

void write_template(Call *call, const CK_ATTRIBUTE *attributes, CK_ULONG count);
void write_mechanism(Call *call, const CK_MECHANISM *mechanism);
void write_data(Call *call, const void *data, CK_ULONG length);
/* Writes the size of the caller's buffer, or nil if the caller asks for the length. */
void write_room(Call *call, const void *target, const CK_ULONG *room);

/* Copies the IV that the HSM generated, if any, into the caller's parameter. */
void return_iv(Call *call, const CK_MECHANISM *mechanism);
void read_handle(Call *call, CK_ULONG *handle);
/* Reads a result, or the size that it needs. */
void read_output(Call *call, void *target, CK_ULONG *room);
/* Reads the values of attributes into the caller's template. */
void read_values(Call *call, CK_ATTRIBUTE *attributes, CK_ULONG count);
