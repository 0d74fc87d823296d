/* Runs a program of the system to its end. */
#ifndef CATENA_TOOLS_CHAOS_COMMAND_H
#define CATENA_TOOLS_CHAOS_COMMAND_H

#include <stdbool.h>

#include "base/text.h"

/* Unless it is a path, looked for in /bin and where administrators' programs are. `input` (may be
 * NULL) is its standard input. False: *why says what it said. */
bool command_run(const char *const *arguments, const char *input, struct text *why);
/* The program at the path arguments[0], with its standard output appended to *output and its errors
 * where ours go. Any thread. Its exit status; -1: it has none, or was not started. */
int command_capture(const char *const *arguments, struct slice input, struct text *output);
bool command_is_in(const char *dir, const char *name);

#endif
