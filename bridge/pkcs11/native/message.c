#include "message.h"

#include <stdlib.h>
#include <string.h>

enum { MAX_DEPTH = 8 };

void wipe(void *bytes, size_t length) {
    volatile uint8_t *at = bytes; /* so that the compiler does not leave it out */
    while (length--) *at++ = 0;
}

void discard(Writer *writer) {
    if (writer->bytes) wipe(writer->bytes, writer->length);
    free(writer->bytes);
    *writer = (Writer){0};
}

void write_raw(Writer *writer, const void *bytes, size_t length) {
    if (writer->failed) return;
    if (length > writer->room - writer->length) {
        size_t room = writer->room ? writer->room : 256;
        while (room - writer->length < length) room *= 2;
        /* Not realloc, which leaves a copy behind. */
        uint8_t *larger = malloc(room);
        if (!larger) {
            writer->failed = true;
            return;
        }
        if (writer->length) memcpy(larger, writer->bytes, writer->length);
        size_t written = writer->length;
        discard(writer);
        *writer = (Writer){.bytes = larger, .length = written, .room = room};
    }
    if (length) memcpy(writer->bytes + writer->length, bytes, length);
    writer->length += length;
}

/* Writes a type byte, and a number in exactly `size` bytes, even if fewer would do. */
static void write_head(Writer *writer, uint8_t first, uint64_t number, int size) {
    uint8_t head[9] = {first};
    for (int at = 0; at < size; at++) head[1 + at] = (uint8_t)(number >> 8 * (size - 1 - at));
    write_raw(writer, head, 1 + (size_t)size);
}

void write_array(Writer *writer, size_t elements) {
    write_head(writer, 0xdd, elements, 4);
}

void write_map(Writer *writer, size_t entries) {
    write_head(writer, 0xdf, entries, 4);
}

void write_text(Writer *writer, const char *text) {
    write_head(writer, 0xdb, strlen(text), 4);
    write_raw(writer, text, strlen(text));
}

void write_bytes(Writer *writer, const void *bytes, size_t length) {
    write_head(writer, 0xc6, length, 4);
    write_raw(writer, bytes, length);
}

void write_number(Writer *writer, uint64_t number) {
    write_head(writer, 0xcf, number, 8);
}

void write_nothing(Writer *writer) {
    write_head(writer, 0xc0, 0, 0);
}

static bool has_bytes(Reader *reader, size_t length) {
    if (reader->failed || (size_t)(reader->end - reader->at) < length) reader->failed = true;
    return !reader->failed;
}

static uint64_t read_big_endian(Reader *reader, size_t size) {
    uint64_t number = 0;
    if (!has_bytes(reader, size)) return 0;
    while (size--) number = number << 8 | *reader->at++;
    return number;
}

Kind next_kind(const Reader *reader) {
    if (reader->failed || reader->at == reader->end) return OTHER;
    uint8_t first = *reader->at;
    if (first == 0xc0) return NOTHING;
    if (first < 0x80 || first == 0xc2 || first == 0xc3 || (first >= 0xcc && first <= 0xcf)) return NUMBER;
    if ((first & 0xe0) == 0xa0 || (first >= 0xc4 && first <= 0xc6) || (first >= 0xd9 && first <= 0xdb)) return BYTES;
    if ((first & 0xf0) == 0x90 || first == 0xdc || first == 0xdd) return ARRAY;
    if ((first & 0xf0) == 0x80 || first == 0xde || first == 0xdf) return MAP;
    return OTHER;
}

static bool is_next(Reader *reader, Kind kind) {
    if (next_kind(reader) != kind) reader->failed = true;
    return !reader->failed;
}

uint64_t read_number(Reader *reader) {
    if (!is_next(reader, NUMBER)) return 0;
    uint8_t first = *reader->at++;
    if (first < 0x80) return first;
    if (first < 0xcc) return first == 0xc3;
    return read_big_endian(reader, (size_t)1 << (first - 0xcc));
}

/* Reads a number of elements, and checks that at least as many bytes remain. */
static size_t read_count(Reader *reader, uint8_t first, uint8_t narrow) {
    size_t count = first < 0xc0 ? first & 0x0fu : read_big_endian(reader, first == narrow ? 2 : 4);
    return has_bytes(reader, count) ? count : 0;
}

size_t read_array(Reader *reader) {
    return is_next(reader, ARRAY) ? read_count(reader, *reader->at++, 0xdc) : 0;
}

size_t read_map(Reader *reader) {
    return is_next(reader, MAP) ? read_count(reader, *reader->at++, 0xde) : 0;
}

const uint8_t *read_bytes(Reader *reader, size_t *length) {
    *length = 0;
    if (!is_next(reader, BYTES)) return NULL;
    uint8_t first = *reader->at++;
    size_t count =
        first < 0xc0 ? first & 0x1fu : read_big_endian(reader, (size_t)1 << (first - (first < 0xd9 ? 0xc4 : 0xd9)));
    if (!has_bytes(reader, count)) return NULL;
    *length = count;
    reader->at += count;
    return reader->at - count;
}

static void skip_nested(Reader *reader, int depth) {
    size_t length;
    switch (next_kind(reader)) {
        case NOTHING: reader->at++; break;
        case NUMBER: read_number(reader); break;
        case BYTES: read_bytes(reader, &length); break;
        case ARRAY:
        case MAP:
            length = next_kind(reader) == MAP ? 2 * read_map(reader) : read_array(reader);
            if (depth == MAX_DEPTH) reader->failed = true;
            while (length-- && !reader->failed) skip_nested(reader, depth + 1);
            break;
        default: reader->failed = true;
    }
}

void skip(Reader *reader) {
    skip_nested(reader, 0);
}
