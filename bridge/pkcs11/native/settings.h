/* Reads variables of the environment as people set them; `bridge/text.py` has the same rules for Python. */
#ifndef HSMBRIDGE_SETTINGS_H
#define HSMBRIDGE_SETTINGS_H

#include <stddef.h>

enum { MAX_PATH_BYTES = 4096 };

/* Returns a variable; NULL if it is empty or not set, and in a setuid program, whose caller may have set it. */
const char *variable(const char *name);

/* Joins two texts; returns false if the result is too long. */
bool joined(char *text, size_t size, const char *first, const char *second);

/* Copies a variable without a line break at its end; returns false if it is empty, not set or too long. */
bool setting(const char *name, char *value, size_t size);

/* Copies the absolute path that a variable names, as `setting` does; a leading `~` is the user's home folder. */
bool path_setting(const char *name, char *path, size_t size);

#endif
