#define _GNU_SOURCE /* dladdr */
#include "daemon.h"
#include "local.h"
#include "log.h"
#include "process.h"
#include "settings.h"

#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

enum { MAX_OUTPUT = 16 * 1024, MAX_FLAG = 8 };

extern char **environ;

static char *const LIST_SLOTS[] = {"hsmbridge", "pkcs11", "--slots", NULL};
static char *const SERVE[] = {"hsmbridge", "serve", "--on-demand", NULL};

/* build.py defines the RULE_ macros from bridge/locate/rules.properties. */
static const char *const PASSED_VARIABLES[] = {RULE_DAEMON_VARIABLES, "PATH=", "CLOUDHSM_CONFIG_FILENAME="};
#ifdef __APPLE__
#define USER_DATA RULE_HOME_DATA_ON_MAC
#else
#define USER_DATA RULE_HOME_DATA
#endif

bool find_home(char *path, size_t size) {
    const char *user = variable("HOME");
    const char *data = variable("XDG_DATA_HOME");

    if (path_setting("HSMBRIDGE_HOME", path, size)) {
        return true;
    }
    if (data && *data == '/') {
        return joined(path, size, data, "/" RULE_HOME_NAME);
    }
    return user && joined(path, size, user, "/" USER_DATA "/" RULE_HOME_NAME);
}

static bool is_passed_on(const char *variable) {
    const char *value = strchr(variable, '=');
    const char *password = strstr(variable, "PASSWORD");
    bool is_home = strncmp(variable, "HSMBRIDGE_HOME=", strlen("HSMBRIDGE_HOME=")) == 0;
    if (!value || (password && password < value) || is_home) {
        return false;
    }

    for (size_t each = 0; each < sizeof PASSED_VARIABLES / sizeof *PASSED_VARIABLES; each++) {
        if (strncmp(variable, PASSED_VARIABLES[each], strlen(PASSED_VARIABLES[each])) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns the environment for a daemon, beginning with its home; the caller frees the array. */
static char **environment_with(char *home) {
    size_t count = 0;
    while (environ && environ[count]) {
        count++;
    }
    char **variables = calloc(count + 2, sizeof *variables); /* with the home and the final NULL */
    if (!variables) {
        return NULL;
    }

    variables[0] = home;
    size_t used = 1;
    for (size_t each = 0; each < count; each++) {
        if (is_passed_on(environ[each])) {
            variables[used++] = environ[each];
        }
    }
    return variables;
}

/* Runs a program for a home, reads its output, and returns whether it succeeded. */
static bool run(const char *program, const char *home, char *const *arguments, char *text, size_t size) {
    char named[sizeof "HSMBRIDGE_HOME=" + MAX_PATH_BYTES];
    if (!joined(named, sizeof named, "HSMBRIDGE_HOME=", home)) {
        return false;
    }
    char **variables = environment_with(named);
    if (!variables) {
        return false;
    }

    int log = open_log();
    int errors = log < 0 ? NO_STREAM : log;
    const Command command = {
        .program = program, .arguments = arguments, .variables = variables, .input = NO_STREAM, .errors = errors};
    bool has_succeeded = run_program(&command, text, size);
    close_log(log);
    free(variables);
    return has_succeeded;
}

/* Finds a program in the absolute folders of the PATH; others depend on where the host program was started. */
static bool find_on_path(const char *name, char *program, size_t size) {
    const char *folder = variable("PATH");
    while (folder) {
        const char *end = strchr(folder, ':');
        int length = (int)strcspn(folder, ":");
        int written = snprintf(program, size, "%.*s/%s", length, folder, name);
        if (*folder == '/' && written > 0 && (size_t)written < size && access(program, X_OK) == 0) {
            return true;
        }
        folder = end ? end + 1 : NULL;
    }
    return false;
}

/* Finds the command of the installation, or of the checkout, that has this module. */
static bool find_near_module(char *program, size_t size) {
    static const char *const PLACES[] = {RULE_DAEMON_COMMAND_FOLDERS};
    Dl_info module;
    char folder[MAX_PATH_BYTES];
    if (!dladdr(PLACES, &module) || *module.dli_fname != '/' || !joined(folder, sizeof folder, module.dli_fname, "")) {
        return false;
    }

    for (char *end = strrchr(folder, '/'); end; end = strrchr(folder, '/')) {
        *end = '\0';
        for (size_t each = 0; each < sizeof PLACES / sizeof *PLACES; each++) {
            int length = snprintf(program, size, "%s/%s/hsmbridge", folder, PLACES[each]);
            if (length > 0 && (size_t)length < size && access(program, X_OK) == 0) {
                return belongs_to_us(program);
            }
        }
    }
    return false;
}

/* Reads the path of the program that created a home. */
static bool read_command(const char *home, char *program, size_t size) {
    char file[MAX_PATH_BYTES];
    if (!joined(file, sizeof file, home, "/" RULE_FILE_COMMAND) || !belongs_to_us(file)) {
        return false;
    }

    FILE *stream = fopen(file, "re");
    if (!stream) {
        return false;
    }
    bool whole = fgets(program, (int)size, stream) != NULL;
    fclose(stream);
    if (!whole) {
        return false;
    }

    program[strcspn(program, "\r\n")] = '\0';
    return *program == '/' && belongs_to_us(program);
}

bool find_command(const char *home, char *program, size_t size) {
    char named[MAX_PATH_BYTES];
    if (!setting("HSMBRIDGE_COMMAND", named, sizeof named)) {
        return find_on_path("hsmbridge", program, size) || find_near_module(program, size) ||
               read_command(home, program, size);
    }
    if (strchr(named, '/')) {
        return path_setting("HSMBRIDGE_COMMAND", program, size);
    }
    return find_on_path(named, program, size);
}

static bool run_command(const char *home, char *const *arguments, char *text, size_t size) {
    char program[MAX_PATH_BYTES];
    return find_command(home, program, sizeof program) && run(program, home, arguments, text, size);
}

static bool has_file(const char *home, const char *name) {
    char file[MAX_PATH_BYTES];
    return joined(file, sizeof file, home, name) && access(file, F_OK) == 0;
}

/* Returns whether a file or a cluster may select the HSM. Only then is the command asked, because that is slow. */
static bool is_configured(const char *home) {
    if (variable("CLOUDHSM_CONFIG_FILENAME") || has_file(home, "/" RULE_FILE_C_CONFIG)) {
        return true;
    }
    if (!has_file(home, "/" RULE_FILE_CLUSTERS)) {
        return false;
    }
    return variable("HSMBRIDGE_CONFIG") || has_file(home, "/" RULE_FILE_JAVA_CONFIG) ||
           !has_file(home, "/" RULE_FILE_DATABASE);
}

/* Parses the output of `hsmbridge pkcs11 --slots`: for each slot the fields of a Place, separated by tabs. After an
 * empty line comes the log. */
static size_t read_slots(char *text, Place *places, size_t capacity) {
    size_t count = 0;
    char *rest = text;
    for (; count < capacity; count++) {
        char *line = strsep(&rest, "\n");
        if (!line || !*line) {
            break;
        }

        const char *socket = strsep(&line, "\t");
        const char *cluster = strsep(&line, "\t");
        const char *options = strsep(&line, "\t");
        const char *more = line ? line : "";
        Place *place = &places[count];
        if (!options || !joined(place->socket, sizeof place->socket, socket, "") ||
            !joined(place->cluster, sizeof place->cluster, cluster, "") ||
            !joined(place->options, sizeof place->options, options, "") ||
            !joined(place->more, sizeof place->more, more, "")) {
            return 0;
        }
    }

    if (rest) {
        configure_log(strsep(&rest, "\n"));
    }
    return count;
}

static size_t ask_for_slots(const char *home, Place *places, size_t capacity) {
    size_t size = capacity * sizeof *places + MAX_OUTPUT;
    char *text = malloc(size);
    size_t count = 0;
    if (text && run_command(home, LIST_SLOTS, text, size)) {
        count = read_slots(text, places, capacity);
    }
    free(text);
    return count;
}

size_t find_places(const char *home, Place *places, size_t capacity) {
    configure_log(NULL);
    if (is_configured(home)) {
        return ask_for_slots(home, places, capacity);
    }

    *places = (Place){.more = "no-address"};
    setting("HSMBRIDGE_PKCS11", places->options, sizeof places->options);
    return joined(places->socket, sizeof places->socket, home, "/" RULE_FILE_SOCKET);
}

static bool start_daemon(const char *home) {
    if (!belongs_to_us(home)) {
        return false;
    }
    char wanted[MAX_FLAG];
    if (setting("HSMBRIDGE_AUTOSTART", wanted, sizeof wanted) && strcasecmp(wanted, "false") == 0) {
        return false;
    }

    /* With a configuration, `pkcs11 --slots` starts the daemons and relays that it requires. */
    char *const *arguments = is_configured(home) ? LIST_SLOTS : SERVE;
    char text[MAX_OUTPUT];
    return run_command(home, arguments, text, sizeof text);
}

/* Notes the remedy for a daemon that cannot be reached. */
static void note_remedy(const char *home, const char *socket) {
    bool is_empty = !has_file(home, "/" RULE_FILE_DATABASE) && errno == ENOENT && !is_configured(home);
    char endpoint[MAX_OUTPUT];
    if (is_empty && setting("HSMBRIDGE_ENDPOINT", endpoint, sizeof endpoint)) {
        note_reason(
            "This module does not read HSMBRIDGE_ENDPOINT, and there is no HSM in %s. "
            "For a container, use the module of its client: /opt/cloudhsm/lib/libcloudhsm_pkcs11.so.",
            home);
    } else if (is_empty) {
        note_reason("Run `hsmbridge init`: there is no HSM in %s yet.", home);
    } else {
        note_reason("No daemon answers at %s: `hsmbridge serve` starts one.", socket);
    }
}

int connect_to_daemon(const char *home, const char *socket, bool may_start) {
    int connection = connect_locally(socket);
    if (connection < 0 && may_start && (errno == ENOENT || errno == ECONNREFUSED) && start_daemon(home)) {
        connection = connect_locally(socket);
    }
    if (connection < 0) {
        note_remedy(home, socket);
    }
    return connection;
}

CK_VERSION library_version(void) {
    return (CK_VERSION){.major = 5, .minor = 18};
}
