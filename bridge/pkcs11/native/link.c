#define _GNU_SOURCE /* program_invocation_short_name */
#include "link.h"

#include "log.h"
#include "process.h"
#include "release.h"
#include "settings.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum {
    REQUEST_HEAD_ELEMENTS = 2, /* number and method */
    ANSWER_ELEMENTS = 3,       /* number, code and result */
    FIXED_HELLO_OPTIONS = 7,
    ANSWER_MILLISECONDS = 1000 * ANSWER_SECONDS,
    MAX_PROGRAM_NAME = 96,
    MAX_STRICTNESS = 64,
    MAX_RUN_VARIABLES = 2048,
};

/* A connection's answers come in order, so the number of a request is free to name its thread, for the report. */
static uint64_t request_number(void) {
    return (uint64_t)(uintptr_t)pthread_self() % UINT32_MAX + 1;
}

static const long long NANOSECONDS_PER_SECOND = 1000000000;
static const CK_RV DEVICE_BUSY = 0x800000bb; /* the daemon's own code, not in PKCS#11 */

void disconnect(Link *link) {
    int socket = link->socket;
    link->socket = -1; /* first: a child forked in between could close a reused descriptor */
    if (socket >= 0) {
        close(socket);
    }
}

static void forget_pin(Slot *slot) {
    wipe(slot->pin, sizeof slot->pin);
    slot->pin_length = 0;
}

void keep_pin(Slot *slot, const CK_UTF8CHAR *pin, size_t length) {
    pthread_mutex_lock(&slot->joining);
    forget_pin(slot);
    if (pin && length <= sizeof slot->pin) {
        memcpy(slot->pin, pin, length);
        slot->pin_length = length;
    }
    pthread_mutex_unlock(&slot->joining);
}

void forget_daemon_session(Slot *slot) {
    pthread_mutex_lock(&slot->joining);
    wipe(slot->token, sizeof slot->token);
    slot->joined = false;
    forget_pin(slot);
    pthread_mutex_unlock(&slot->joining);
}

/* Reads an answer; returns its code, or CKR_DEVICE_REMOVED if the connection is unusable. */
static CK_RV read_answer(int socket, Call *call) {
    /* Wait in poll: Linux also wakes recv when the daemon reads the request, which costs the daemon a tenth. */
    struct pollfd state = {.fd = socket, .events = POLLIN};
    if (poll(&state, 1, ANSWER_MILLISECONDS) == 0) {
        return CKR_DEVICE_REMOVED;
    }

    uint8_t head[LENGTH_BYTES];
    if (!receive_all(socket, head, sizeof head)) {
        return CKR_DEVICE_REMOVED;
    }
    size_t length = 0;
    for (size_t at = 0; at < LENGTH_BYTES; at++) {
        length = length << CHAR_BIT | head[at];
    }
    if (length > MAX_MESSAGE) {
        return CKR_DEVICE_REMOVED;
    }

    discard(&call->answer);
    size_t allocated = length ? length : 1; /* malloc(0) may return NULL */
    call->answer = (Writer){.bytes = malloc(allocated), .length = length, .room = length};
    if (!call->answer.bytes || !receive_all(socket, call->answer.bytes, length)) {
        return CKR_DEVICE_REMOVED;
    }

    call->result = (Reader){.at = call->answer.bytes, .end = call->answer.bytes + length};
    size_t elements = read_array(&call->result);
    uint64_t number = read_number(&call->result);
    CK_RV code = (CK_RV)read_number(&call->result);
    if (call->result.failed || elements != ANSWER_ELEMENTS || number != request_number()) {
        return CKR_DEVICE_REMOVED;
    }

    if (code != CKR_OK) {
        if (next_kind(&call->result) == ARRAY) { /* the reason and the finding */
            read_array(&call->result);
            call->has_finding = true;
        }

        size_t reason_length;
        const uint8_t *reason = read_bytes(&call->result, &reason_length);
        /* After a deferred request has failed, its operation is not active: the first reason says why. */
        bool is_consequence = code == CKR_OPERATION_NOT_INITIALIZED && has_reason();
        if (reason && !is_consequence) {
            note_reason("%.*s", (int)reason_length, (const char *)reason);
        }
    }
    return code == DEVICE_BUSY ? CKR_FUNCTION_FAILED : code;
}

/* Sends a request, after the deferred one if there is one, and returns the answer's code. */
static CK_RV round_trip(int socket, Call *call) {
    size_t length = call->request.length - call->start - LENGTH_BYTES;
    for (int at = 0; at < LENGTH_BYTES; at++) {
        call->request.bytes[call->start + (size_t)at] = (uint8_t)(length >> CHAR_BIT * (LENGTH_BYTES - 1 - at));
    }
    if (!send_all(socket, call->request.bytes, call->request.length)) {
        return CKR_DEVICE_REMOVED;
    }

    CK_RV first = CKR_OK;
    if (call->start) {
        first = read_answer(socket, call);
    }
    if (first == CKR_DEVICE_REMOVED) {
        return first;
    }

    CK_RV rv = read_answer(socket, call);
    /* A failure of the deferred request matters only to a request that continues its operation. */
    if (first != CKR_OK && rv == CKR_OPERATION_NOT_INITIALIZED) {
        return first;
    }
    return rv;
}

void write_request(Call *call, const char *method, size_t arguments) {
    call->method = method;
    write_raw(&call->request, (const uint8_t[LENGTH_BYTES]){0}, LENGTH_BYTES);
    write_array(&call->request, REQUEST_HEAD_ELEMENTS + arguments);
    write_number(&call->request, request_number());
    write_text(&call->request, method);
}

static void write_option(Writer *writer, const char *name, const char *value) {
    write_text(writer, name);
    write_text(writer, value);
}

/* The protocol's strings are UTF-8, and the name of a file or the value of a variable may not be. */
static void keep_ascii(char *text) {
    for (char *at = text; *at; at++) {
        if (*at < ' ' || *at > '~') {
            *at = '?';
        }
    }
}

/* Names this process for the report: "PID-TIME NAME". In containers, many short programs have the same id. */
static void name_program(char *text, size_t room) {
    static _Atomic long long first_call;
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    long long unset = 0;
    atomic_compare_exchange_strong(&first_call, &unset, now.tv_sec * NANOSECONDS_PER_SECOND + now.tv_nsec);

#ifdef __APPLE__
    const char *name = getprogname();
#else
    const char *name = program_invocation_short_name;
#endif
    snprintf(text, room, "%ld-%lld %s", (long)getpid(), (long long)first_call, name);
    keep_ascii(text);
}

/* Lists the variables that name the program's run; none if they do not fit, and then it counts for any run. */
static void list_run_variables(char *text, size_t room) {
    static const char *const NAMES[] = {RULE_RUN_VARIABLES};
    size_t used = 0;
    *text = '\0';
    for (size_t i = 0; i < sizeof NAMES / sizeof *NAMES; i++) {
        const char *value = variable(NAMES[i]);
        if (!value) {
            continue;
        }

        int length = snprintf(text + used, room - used, "%s=%s", NAMES[i], value);
        if (length < 0 || (size_t)length + 1 >= room - used) {
            *text = '\0';
            return;
        }
        keep_ascii(text + used);
        used += (size_t)length;
        text[used++] = '\n';
        text[used] = '\0';
    }
}

/* Writes the request "hello"; `strictness` is NULL unless it asks for the strict mode. */
static void write_hello(Call *call, const Slot *slot, bool join, const char *strictness) {
    const Place *place = &slot->place;
    char program[MAX_PROGRAM_NAME];
    name_program(program, sizeof program);
    char run_variables[MAX_RUN_VARIABLES];
    list_run_variables(run_variables, sizeof run_variables);

    size_t options = FIXED_HELLO_OPTIONS;
    if (strictness) {
        options++;
    }
    if (*place->cluster) {
        options++;
    }
    if (join) {
        options++;
    }

    write_request(call, "hello", 2);
    write_array(&call->request, 1);
    write_number(&call->request, PROTOCOL);

    write_map(&call->request, options);
    write_option(&call->request, "client", "hsmbridge-pkcs11");
    write_option(&call->request, "program", program);
    write_option(&call->request, "run_variables", run_variables);
    write_option(&call->request, "failures", "client");
    write_option(&call->request, "interface", "pkcs11");
    write_option(&call->request, "behavior", place->options);
    write_option(&call->request, "configuration", place->more);
    if (strictness) {
        write_option(&call->request, "as_aws", strictness);
    }
    if (*place->cluster) {
        write_option(&call->request, "cluster", place->cluster);
    }
    if (join) {
        write_text(&call->request, "session");
        write_bytes(&call->request, slot->token, sizeof slot->token);
    }
}

static bool is_text(const uint8_t *bytes, size_t length, const char *text) {
    return bytes && length == strlen(text) && memcmp(bytes, text, length) == 0;
}

/* Stores the token from the answer to "hello". */
static void read_hello(Reader *result, Slot *slot) {
    size_t entries = read_map(result);
    while (entries-- && !result->failed) {
        size_t length;
        const uint8_t *name = read_bytes(result, &length);
        if (is_text(name, length, "session")) {
            size_t token_length;
            const uint8_t *token = read_bytes(result, &token_length);
            if (token && token_length == sizeof slot->token) {
                memcpy(slot->token, token, sizeof slot->token);
            }
        } else {
            skip(result);
        }
    }
}

/* Opens a session of the daemon, or with `join` enters that of the slot's other connections. */
static CK_RV send_hello(const char *home, int socket, Slot *slot, bool join) {
    char value[MAX_STRICTNESS];
    bool is_strict = !join && setting("HSMBRIDGE_AS_AWS", value, sizeof value) && strcasecmp(value, "false") != 0 &&
                     strcmp(value, "0") != 0;
    const char *strictness = is_strict ? value : NULL;

    Call call = {0};
    write_hello(&call, slot, join, strictness);
    call.rv = call.request.failed ? CKR_HOST_MEMORY : round_trip(socket, &call);
    if (call.rv == CKR_OK) {
        read_hello(&call.result, slot);
    } else if (call.rv == CKR_FUNCTION_FAILED) { /* no other refusal of "hello" has this code */
        note_other_daemon(home, slot->place.socket);
    }
    return end_call(&call);
}

/* Logs in again, in a session that the daemon has just opened. */
static CK_RV log_in_again(int socket, const Slot *slot) {
    Call call = {0};
    write_request(&call, "login", 3);
    write_number(&call.request, NO_SESSION);
    write_number(&call.request, CKU_USER);
    write_bytes(&call.request, slot->pin, slot->pin_length);

    call.rv = call.request.failed ? CKR_HOST_MEMORY : round_trip(socket, &call);
    return end_call(&call);
}

/* Opens a connection that shares the login of the others. */
static CK_RV join(const char *home, Slot *slot, Link *link, const char *method) {
    /* Do not start a daemon just to close a session. */
    bool ends = strcmp(method, "closeSession") == 0 || strcmp(method, "leave") == 0;
    int connection = connect_to_daemon(home, slot->place.socket, !ends);
    if (connection < 0) {
        return CKR_DEVICE_REMOVED;
    }

    pthread_mutex_lock(&slot->joining);
    CK_RV rv = CKR_SESSION_HANDLE_INVALID;
    if (slot->joined) {
        rv = send_hello(home, connection, slot, true);
    }
    if (rv == CKR_SESSION_HANDLE_INVALID) {
        rv = send_hello(home, connection, slot, false);
        slot->joined = rv == CKR_OK;
        if (rv == CKR_OK && slot->pin_length) {
            rv = log_in_again(connection, slot);
        }
        if (rv == CKR_PIN_INCORRECT || rv == CKR_PIN_LOCKED) {
            /* The password was changed. Retrying the old one with every call would lock the account. */
            forget_pin(slot);
            rv = CKR_OK;
        }
    }
    pthread_mutex_unlock(&slot->joining);

    if (rv == CKR_OK) {
        link->socket = connection;
    } else {
        close(connection);
    }
    return rv;
}

/* Returns whether the daemon has closed a connection; it sends nothing else between calls. */
static bool has_ended(int socket) {
    struct pollfd state = {.fd = socket, .events = POLLIN};
    return poll(&state, 1, 0) > 0; /* a signal may interrupt it */
}

void call_daemon(const char *home, Slot *slot, Link *link, Call *call) {
    if (link->socket >= 0 && has_ended(link->socket)) {
        disconnect(link);
    }
    if (link->socket < 0) {
        call->rv = call->is_optional ? CKR_DEVICE_REMOVED : join(home, slot, link, call->method);
    }
    if (call->rv == CKR_OK) {
        call->rv = round_trip(link->socket, call);
    }
    if (call->rv != CKR_DEVICE_REMOVED) {
        return;
    }

    disconnect(link);
    if (!has_reason()) {
        note_reason("The connection with the HSM was lost, so the outcome is not known. Try again.");
    }
}

CK_RV end_call(Call *call) {
    if (call->rv == CKR_OK && call->result.failed) {
        call->rv = CKR_DEVICE_ERROR;
    }
    discard(&call->request);
    discard(&call->answer);
    return call->rv;
}
