/* Implements daemon.h for the libraries of a tree: their HSMs are those of one file, behind a relay that speaks TLS.
 *
 * bridge/client/relay.py is the other side, and describes the requests. build.py defines COMPONENT and the RULE_
 * macros.
 */
#define _GNU_SOURCE /* dladdr */
#include "../daemon.h"
#include "../log.h"
#include "../process.h"
#include "../release.h"
#include "../settings.h"

#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    ANSWER_MILLISECONDS = 1000 * ANSWER_SECONDS,
    MAX_OUTPUT = 16 * 1024,
    MAX_START_OUTPUT = 1024,
    MAX_REQUEST_LINE = 32,
    MAX_OWN_OPTIONS = 64,
    MAX_RELEASE = 128,
    PASSED_VARIABLES = 2,
    RECEIPT = '?',
    LIBRARY_DEPTH = 2, /* a library is TREE/lib/NAME */
};

/* The relay outlasts C_Finalize, and forked children keep it: they may no longer be allowed to start one. */
static struct {
    pthread_mutex_t lock;
    int control;
    struct stat identity; /* of `control`: a child may close all descriptors, and get the number for another file */
    char file[PATH_MAX];  /* CLOUDHSM_CONFIG_FILENAME at its start */
} relay = {.lock = PTHREAD_MUTEX_INITIALIZER, .control = -1};

static char own_tree[PATH_MAX]; /* empty if the library lies in none */
static CK_VERSION sdk_version;

static bool is_tree(const char *folder) {
    char marker[PATH_MAX];
    return joined(marker, sizeof marker, folder, "/" RULE_TREE_MARKER) && access(marker, F_OK) == 0;
}

static void reset_lock(void) {
    pthread_mutex_init(&relay.lock, NULL);
}

/* Finds the tree around this library now: later, the program may have another folder or another user. */
__attribute__((constructor)) static void load(void) {
    Dl_info library;
    if (!dladdr(&relay, &library) || !realpath(library.dli_fname, own_tree)) {
        *own_tree = '\0';
    }
    for (int level = 0; level < LIBRARY_DEPTH; level++) {
        char *slash = strrchr(own_tree, '/');
        if (slash) {
            *slash = '\0';
        }
    }
    if (!is_tree(own_tree)) {
        *own_tree = '\0';
    }

    pthread_atfork(NULL, NULL, reset_lock);
}

static bool has_control(void) {
    struct stat now;
    return relay.control >= 0 && fstat(relay.control, &now) == 0 && now.st_dev == relay.identity.st_dev &&
           now.st_ino == relay.identity.st_ino;
}

__attribute__((destructor)) static void leave_relay(void) {
    if (has_control()) {
        close(relay.control);
    }
    relay.control = -1;
}

bool find_home(char *path, size_t size) {
    configure_log((char[]){"\t\t"}); /* standard error, until the relay has read the configuration */
    if (*own_tree) {
        return joined(path, size, own_tree, "");
    }
    /* A copy of the library uses the tree at AWS's place. */
    if (is_tree(RULE_TREE_PREFIX)) {
        return joined(path, size, RULE_TREE_PREFIX, "");
    }

    note_reason("This library is a part of hsmbridge's client, which is not in " RULE_TREE_PREFIX
                ". Load it from the folder that `hsmbridge install-client` has made.");
    return false;
}

/* Appends a variable of this process to a list that ends with NULL, if it is set and fits into `entry`. */
static void pass_on(char **variables, const char *name, char *entry, size_t size) {
    const char *value = variable(name);
    if (!value) {
        return;
    }

    int length = snprintf(entry, size, "%s=%s", name, value);
    while (*variables) {
        variables++;
    }
    if (length > 0 && (size_t)length < size) {
        *variables = entry;
    }
}

static bool start_relay(const char *tree) {
    char program[PATH_MAX];
    int ends[2];
    leave_relay();
    if (!joined(program, sizeof program, tree, "/" RULE_TREE_RELAY) || !make_socket_pair(ends)) {
        return false;
    }

    /* It gets no secret. A Python that is not the tree's own may need these two. */
    char home[PATH_MAX];
    char libraries[PATH_MAX];
    char *variables[PASSED_VARIABLES + 1] = {NULL};
    pass_on(variables, "HOME", home, sizeof home);
    pass_on(variables, "LD_LIBRARY_PATH", libraries, sizeof libraries);

    char *const arguments[] = {program, COMPONENT, relay.file, NULL};
    const Command command = {
        .program = program, .arguments = arguments, .variables = variables, .input = ends[1], .errors = WITH_OUTPUT};
    char output[MAX_START_OUTPUT];
    bool started = run_program(&command, output, sizeof output);
    close(ends[1]);

    if (!started) {
        close(ends[0]);
        for (char *end = strchr(output, '\n'); end; end = strchr(end, '\n')) {
            *end = ' ';
        }
        note_reason(
            "%s does not start: this user must be able to run it and its Python. "
            "Make the client anew with `hsmbridge install-client`. %s",
            program, output);
        return false;
    }

    prepare_socket(ends[0]);
    fstat(ends[0], &relay.identity);
    relay.control = ends[0];
    return true;
}

/* Hands a socket to the relay. One byte goes with it, so that processes can share the control socket. */
static bool send_socket(int socket) {
    union {
        struct cmsghdr header;
        char bytes[CMSG_SPACE(sizeof socket)];
    } rights;
    memset(&rights, 0, sizeof rights);
    struct iovec byte = {.iov_base = &(char){RECEIPT}, .iov_len = 1};
    struct msghdr message = {
        .msg_iov = &byte, .msg_iovlen = 1, .msg_control = &rights, .msg_controllen = sizeof rights};
    rights.header.cmsg_len = CMSG_LEN(sizeof socket);
    rights.header.cmsg_level = SOL_SOCKET;
    rights.header.cmsg_type = SCM_RIGHTS;
    memcpy(CMSG_DATA(&rights.header), &socket, sizeof socket);

    ssize_t sent;
    do {
        sent = sendmsg(relay.control, &message, MSG_NOSIGNAL);
    } while (sent < 0 && errno == EINTR);
    return sent == 1;
}

/* Waits until the relay has the other end of a socket; returns false if it ends or hangs instead.
 *
 * Until then that end must stay open here. macOS takes a socket that only a message refers to for garbage, and shuts it
 * down (unp_gc in XNU's bsd/kern/uipc_usrreq.c). */
static bool await_receipt(int socket) {
    struct pollfd states[] = {{.fd = socket, .events = POLLIN}, {.fd = relay.control, .events = POLLIN}};
    int ready;
    do {
        ready = poll(states, sizeof states / sizeof *states, ANSWER_MILLISECONDS);
    } while (ready < 0 && errno == EINTR);

    uint8_t receipt;
    return ready > 0 && states[0].revents && receive_all(socket, &receipt, sizeof receipt);
}

/* Begins a request with its line, and returns its socket; -1 if no relay runs. The caller holds the lock. */
static int request(const char *word) {
    char line[MAX_REQUEST_LINE];
    int ends[2];
    if (!has_control() || !joined(line, sizeof line, word, "\n") || !make_socket_pair(ends)) {
        return -1;
    }

    prepare_socket(ends[0]);
    bool sent = send(ends[0], line, strlen(line), MSG_NOSIGNAL) > 0 && send_socket(ends[1]);
    bool has_arrived = sent && await_receipt(ends[0]);
    close(ends[1]);
    if (has_arrived) {
        return ends[0];
    }
    close(ends[0]);
    return -1;
}

/* Returns whether the relay has this library's protocol. A description begins with "release", the number and a name. */
static bool is_same_release(const char *description) {
    unsigned protocol = 0;
    char name[MAX_RELEASE];
    bool is_named = sscanf(description, "release\t%u\t%127[^\n]", &protocol, name) == 2;
    if (protocol == PROTOCOL) {
        return true;
    }

    note_other_release("the client that it uses", is_named ? name : NULL,
                       "Run `hsmbridge install-client` again, and replace each copy of its libraries");
    return false;
}

/* Has the relay read the configuration; starts it if necessary. The caller holds the lock. */
static bool describe(const char *tree, char *text, size_t size) {
    int socket = request("describe");
    if (socket < 0 && start_relay(tree)) {
        socket = request("describe");
    }
    if (socket < 0) {
        return false;
    }

    read_text(socket, text, size);
    close(socket);
    if (*text && !is_same_release(text)) {
        leave_relay(); /* the next call starts the relay anew, perhaps after an upgrade */
        return false;
    }
    return true;
}

static bool read_slot(char *fields, Place *place) {
    const char *name = strsep(&fields, "\t");
    const char *behavior = strsep(&fields, "\t");
    char own[MAX_OWN_OPTIONS] = "";
    setting("HSMBRIDGE_PKCS11", own, sizeof own);

    *place = (Place){0};
    return fields && joined(place->socket, sizeof place->socket, name, "") &&
           snprintf(place->options, sizeof place->options, "%s,%.128s", own, behavior) > 0 &&
           joined(place->more, sizeof place->more, fields, "");
}

/* Applies the lines of a description, and returns the number of its slots. */
static size_t read_description(char *text, Place *places, size_t capacity) {
    size_t count = 0;
    while (text) {
        char *fields = strsep(&text, "\n");
        const char *kind = strsep(&fields, "\t");
        if (!fields) {
            continue;
        }

        if (strcmp(kind, "slot") == 0 && count < capacity) {
            if (read_slot(fields, &places[count])) {
                count++;
            }
        } else if (strcmp(kind, "log") == 0) {
            configure_log(fields);
        } else if (strcmp(kind, "version") == 0) {
            sscanf(fields, "%hhu.%hhu", &sdk_version.major, &sdk_version.minor);
        } else if (strcmp(kind, "error") == 0) {
            note_reason("%s", fields);
        }
    }
    return count;
}

size_t find_places(const char *tree, Place *places, size_t capacity) {
    char file[PATH_MAX];
    if (!path_setting("CLOUDHSM_CONFIG_FILENAME", file, sizeof file)) {
        *file = '\0';
    }

    pthread_mutex_lock(&relay.lock);
    /* The relay may have more rights than this process, so it reads only the file that it was started for. */
    if (strcmp(file, relay.file) != 0) {
        leave_relay();
    }
    strcpy(relay.file, file);

    char text[MAX_OUTPUT];
    size_t count = 0;
    if (describe(tree, text, sizeof text)) {
        count = read_description(text, places, capacity);
    }
    pthread_mutex_unlock(&relay.lock);
    return count;
}

int connect_to_daemon(const char *tree, const char *slot, bool may_start) {
    char text[MAX_OUTPUT];
    pthread_mutex_lock(&relay.lock);
    int socket = request(slot);
    /* Somebody has ended the relay. A new one knows the slots once it has read the file. */
    if (socket < 0 && may_start && describe(tree, text, sizeof text)) {
        socket = request(slot);
    }
    pthread_mutex_unlock(&relay.lock);
    return socket;
}

bool find_command(const char *tree, char *program, size_t size) {
    (void)tree;
    (void)program;
    (void)size;
    return false;
}

CK_VERSION library_version(void) {
    return sdk_version;
}
