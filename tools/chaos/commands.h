/* Commands of catena-chaos that have files of their own, and what they share. */
#ifndef CATENA_TOOLS_CHAOS_COMMANDS_H
#define CATENA_TOOLS_CHAOS_COMMANDS_H

#include "base/daemon/args.h"

/* Prints what the options ask for or complain about. True: go on. Otherwise *ret_status is the exit
 * status. Release args in both cases. */
bool chaos_parse(const struct args_spec *spec, int argc, char *const *argv, struct args *args,
                 int *ret_status);

/* argv[0] is the command's name. Exit status: see run.h. */
int chaos_check(int argc, char *const *argv);
int chaos_s3(int argc, char *const *argv);

#endif
