/* Messages of the daemon: MessagePack, as far as the protocol uses it. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* The writer always uses the widest format, so these sizes are fixed. */
enum {
    NUMBER_BYTES = 1 + sizeof(uint64_t),
    COUNT_HEAD_BYTES = 1 + sizeof(uint32_t), /* in front of an array, a map, a text or bytes */
};

/* A growing buffer. If memory runs out, `failed` is set and the content is unusable. */
typedef struct {
    uint8_t *bytes;
    size_t length;
    size_t room;
    bool failed;
} Writer;

void write_array(Writer *writer, size_t elements);
void write_map(Writer *writer, size_t entries);
void write_number(Writer *writer, uint64_t number);
void write_bytes(Writer *writer, const void *bytes, size_t length);
void write_text(Writer *writer, const char *text);
void write_nothing(Writer *writer);
void write_raw(Writer *writer, const void *bytes, size_t length);

/* Wipes the buffer, which may hold a password or plaintext, and frees it. */
void discard(Writer *writer);
void wipe(void *bytes, size_t length);

/* Received bytes. After a read of the wrong type, `failed` stays set and every read returns 0. */
typedef struct {
    const uint8_t *at;
    const uint8_t *end;
    bool failed;
} Reader;

typedef enum { NOTHING, NUMBER, BYTES, ARRAY, MAP, OTHER } Kind;

/* Returns the kind of the next value without reading it; a flag counts as a number, a text as bytes. */
Kind next_kind(const Reader *reader);
size_t read_array(Reader *reader);
size_t read_map(Reader *reader);
uint64_t read_number(Reader *reader);
const uint8_t *read_bytes(Reader *reader, size_t *length);
void skip(Reader *reader);
