/* Feeds invalid answers to the module's readers, and made-up values to its writers; built with AddressSanitizer.
 *
 * libFuzzer calls LLVMFuzzerTestOneInput; without it, main does so with as many seeded inputs as it is told.
 */
#include "library.h"
#include "structures.h"

#include <stdlib.h>
#include <string.h>

/* Writes a request with an attribute of any type, and a parameter without pointers; both are small numbers, which are
 * no pointers either. */
static void write_made_up(const uint8_t *data, size_t size) {
    Call call = {0};
    CK_ULONG *numbers = calloc(size ? size : 1, sizeof *numbers);
    for (size_t each = 0; each < size; each++) numbers[each] = data[each];
    CK_ATTRIBUTE attribute = {0, numbers, size * sizeof *numbers};
    memcpy(&attribute.type, data, size < sizeof attribute.type ? size : sizeof attribute.type);
    write_template(&call, &attribute, 1);
    write_mechanism(&call, &(CK_MECHANISM){CKM_RSA_PKCS_PSS, numbers, size * sizeof *numbers});
    end_call(&call);
    free(numbers);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static CK_BYTE iv[12], first[16], second[300];
    CK_GCM_PARAMS parameter = {iv, sizeof iv, 0, NULL, 0, 128};
    CK_MECHANISM mechanism = {CKM_AES_GCM, &parameter, sizeof parameter};
    CK_ATTRIBUTE inner[3] = {{0, first, 4}, {0, NULL, 0}, {0, second, 8}};
    CK_ATTRIBUTE attributes[] = {{CKA_LABEL, first, sizeof first},
                                 {CKA_VALUE_LEN, NULL, 0},
                                 {CKA_WRAP_TEMPLATE, inner, sizeof inner},
                                 {CKA_ID, second, sizeof second}};
    CK_ULONG room = sizeof second;
    /* A copy of its own, so that reading behind it is seen. */
    uint8_t *copy = malloc(size ? size : 1);
    memcpy(copy, data, size);
    Reader whole = {.at = copy, .end = copy + size};
    write_made_up(copy, size);
    for (int reader = 0; reader < 4; reader++) {
        Call call = {.result = whole};
        if (reader == 0) read_values(&call, attributes, 4);
        if (reader == 1) read_output(&call, second, &room);
        if (reader == 2) return_iv(&call, &mechanism);
        if (reader == 3) skip(&call.result);
        if (call.result.at > whole.end) abort();
    }
    free(copy);
    return 0;
}

#ifndef LIBFUZZER
int main(int count, char **words) {
    /* A valid answer, from which the others are derived. */
    static const uint8_t right[] = {0x94, 0xc4, 3,   'a', 'b',  'c', 0x11, 0x92, 0x92, 1, 0xc4, 1, 1, 0x92, 3,
                                    0xc4, 2,    'x', 'y', 0xc4, 8,   1,    2,    3,    4, 5,    6, 7, 8};
    uint8_t input[64];
    if (count < 2) return 2;
    srandom(1);
    for (long left = atol(words[1]); left > 0; left--) {
        size_t size = (size_t)random() % (sizeof input + 1);
        for (size_t each = 0; each < size; each++) {
            input[each] = each < sizeof right && random() % 8 ? right[each] : (uint8_t)random();
        }
        LLVMFuzzerTestOneInput(input, size);
    }
    return 0;
}
#endif
