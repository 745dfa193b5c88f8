#include "message.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

enum { MAX_DEPTH = 8, FIRST_ROOM = 256 };

/* The first byte of a value, with the names of MessagePack's specification. A "fix" format adds its count to it. In the
 * other families, the count of each format has twice as many bytes as that of the one before. */
enum {
    LAST_FIXINT = 0x7f,
    FIXMAP = 0x80,
    LAST_FIXMAP = 0x8f,
    FIXARRAY = 0x90,
    LAST_FIXARRAY = 0x9f,
    FIXSTR = 0xa0,
    LAST_FIXSTR = 0xbf,
    NIL = 0xc0,
    BOOL_FALSE = 0xc2,
    BOOL_TRUE = 0xc3,
    BIN_8 = 0xc4,
    BIN_32 = 0xc6,
    UINT_8 = 0xcc,
    UINT_64 = 0xcf,
    STR_8 = 0xd9,
    STR_32 = 0xdb,
    ARRAY_16 = 0xdc,
    ARRAY_32 = 0xdd,
    MAP_16 = 0xde,
    MAP_32 = 0xdf,
};

void wipe(void *bytes, size_t length) {
    static void *(*const volatile set)(void *, int, size_t) = memset; /* so that the compiler does not leave it out */
    set(bytes, 0, length);
}

void discard(Writer *writer) {
    if (writer->bytes) {
        wipe(writer->bytes, writer->length);
    }
    free(writer->bytes);
    *writer = (Writer){0};
}

void write_raw(Writer *writer, const void *bytes, size_t length) {
    if (writer->failed) {
        return;
    }

    if (length > writer->room - writer->length) {
        size_t room = writer->room ? writer->room : FIRST_ROOM;
        while (room - writer->length < length) {
            room *= 2;
        }

        /* Not realloc, which leaves a copy behind. */
        uint8_t *larger = malloc(room);
        if (!larger) {
            writer->failed = true;
            return;
        }

        if (writer->length) {
            memcpy(larger, writer->bytes, writer->length);
        }
        size_t written = writer->length;
        discard(writer);
        *writer = (Writer){.bytes = larger, .length = written, .room = room};
    }

    if (length) {
        memcpy(writer->bytes + writer->length, bytes, length);
    }
    writer->length += length;
}

/* Writes a type byte, and a number in exactly `size` bytes, even if fewer would do. */
static void write_head(Writer *writer, uint8_t first, uint64_t number, size_t size) {
    uint8_t head[NUMBER_BYTES] = {first};
    for (size_t at = 0; at < size; at++) {
        head[1 + at] = (uint8_t)(number >> CHAR_BIT * (size - 1 - at));
    }
    write_raw(writer, head, 1 + size);
}

void write_array(Writer *writer, size_t elements) {
    write_head(writer, ARRAY_32, elements, sizeof(uint32_t));
}

void write_map(Writer *writer, size_t entries) {
    write_head(writer, MAP_32, entries, sizeof(uint32_t));
}

void write_text(Writer *writer, const char *text) {
    write_head(writer, STR_32, strlen(text), sizeof(uint32_t));
    write_raw(writer, text, strlen(text));
}

void write_bytes(Writer *writer, const void *bytes, size_t length) {
    write_head(writer, BIN_32, length, sizeof(uint32_t));
    write_raw(writer, bytes, length);
}

void write_number(Writer *writer, uint64_t number) {
    write_head(writer, UINT_64, number, sizeof(uint64_t));
}

void write_nothing(Writer *writer) {
    write_head(writer, NIL, 0, 0);
}

static bool has_bytes(Reader *reader, size_t length) {
    if (reader->failed || (size_t)(reader->end - reader->at) < length) {
        reader->failed = true;
    }
    return !reader->failed;
}

static uint64_t read_big_endian(Reader *reader, size_t size) {
    uint64_t number = 0;
    if (!has_bytes(reader, size)) {
        return 0;
    }
    while (size--) {
        number = number << CHAR_BIT | *reader->at++;
    }
    return number;
}

static bool is_between(uint8_t byte, uint8_t first, uint8_t last) {
    return byte >= first && byte <= last;
}

Kind next_kind(const Reader *reader) {
    if (reader->failed || reader->at == reader->end) {
        return OTHER;
    }

    uint8_t first = *reader->at;
    if (first == NIL) {
        return NOTHING;
    }
    if (first <= LAST_FIXINT || first == BOOL_FALSE || first == BOOL_TRUE || is_between(first, UINT_8, UINT_64)) {
        return NUMBER;
    }
    if (is_between(first, FIXSTR, LAST_FIXSTR) || is_between(first, BIN_8, BIN_32) ||
        is_between(first, STR_8, STR_32)) {
        return BYTES;
    }
    if (is_between(first, FIXARRAY, LAST_FIXARRAY) || first == ARRAY_16 || first == ARRAY_32) {
        return ARRAY;
    }
    if (is_between(first, FIXMAP, LAST_FIXMAP) || first == MAP_16 || first == MAP_32) {
        return MAP;
    }
    return OTHER;
}

static bool is_next(Reader *reader, Kind kind) {
    if (next_kind(reader) != kind) {
        reader->failed = true;
    }
    return !reader->failed;
}

uint64_t read_number(Reader *reader) {
    if (!is_next(reader, NUMBER)) {
        return 0;
    }

    uint8_t first = *reader->at++;
    if (first <= LAST_FIXINT) {
        return first;
    }
    if (first == BOOL_FALSE || first == BOOL_TRUE) {
        return first == BOOL_TRUE;
    }
    return read_big_endian(reader, sizeof(uint8_t) << (first - UINT_8));
}

/* Reads a number of elements, and checks that at least as many bytes remain. */
static size_t read_count(Reader *reader, uint8_t fix_format, uint8_t format_16) {
    uint8_t first = *reader->at++;
    size_t count;
    if (first < format_16) {
        count = (size_t)(first - fix_format);
    } else {
        count = read_big_endian(reader, sizeof(uint16_t) << (first - format_16));
    }
    return has_bytes(reader, count) ? count : 0;
}

size_t read_array(Reader *reader) {
    if (!is_next(reader, ARRAY)) {
        return 0;
    }
    return read_count(reader, FIXARRAY, ARRAY_16);
}

size_t read_map(Reader *reader) {
    if (!is_next(reader, MAP)) {
        return 0;
    }
    return read_count(reader, FIXMAP, MAP_16);
}

const uint8_t *read_bytes(Reader *reader, size_t *length) {
    *length = 0;
    if (!is_next(reader, BYTES)) {
        return NULL;
    }

    uint8_t first = *reader->at++;
    size_t count;
    if (first <= LAST_FIXSTR) {
        count = (size_t)(first - FIXSTR);
    } else if (first <= BIN_32) {
        count = read_big_endian(reader, sizeof(uint8_t) << (first - BIN_8));
    } else {
        count = read_big_endian(reader, sizeof(uint8_t) << (first - STR_8));
    }
    if (!has_bytes(reader, count)) {
        return NULL;
    }

    *length = count;
    reader->at += count;
    return reader->at - count;
}

static void skip_nested(Reader *reader, int depth) {
    size_t length;
    switch (next_kind(reader)) {
        case NOTHING:
            reader->at++;
            break;
        case NUMBER:
            read_number(reader);
            break;
        case BYTES:
            read_bytes(reader, &length);
            break;
        case ARRAY:
        case MAP:
            if (next_kind(reader) == MAP) {
                length = 2 * read_map(reader); /* keys and values */
            } else {
                length = read_array(reader);
            }
            if (depth == MAX_DEPTH) {
                reader->failed = true;
            }
            while (length-- && !reader->failed) {
                skip_nested(reader, depth + 1);
            }
            break;
        default:
            reader->failed = true;
    }
}

void skip(Reader *reader) {
    skip_nested(reader, 0);
}
