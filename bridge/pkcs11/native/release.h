/* Explains that another part of hsmbridge has another protocol number. build.py defines PROTOCOL and RELEASE. */
#pragma once

/* Notes the reason for a part, such as "the relay", whose release is NULL if it names none. */
void note_other_release(const char *part, const char *release, const char *remedy);

/* The same for the daemon behind a slot's socket, whose refusal of "hello" is the noted reason. */
void note_other_daemon(const char *own_home, const char *socket);
