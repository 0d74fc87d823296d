/* Commands of catena-chaos that have files of their own, and what they share. */
#ifndef CATENA_TOOLS_CHAOS_COMMANDS_H
#define CATENA_TOOLS_CHAOS_COMMANDS_H

#include "base/daemon/args.h"
#include "tools/chaos/host/place.h"
#include "tools/chaos/report/verdict.h"

/* Prints what the options ask for or complain about. True: go on. Otherwise *ret_status is the exit
 * status. Release args in both cases. */
bool chaos_parse(const struct args_spec *spec, int argc, char *const *argv, struct args *args,
                 int *ret_status);

/* A line on standard error. */
void chaos_say(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Replaces the contents of the book and the faults. False: it has said why not. */
bool chaos_read_history(const char *path, struct book *book, struct faults *faults);
/* Judges a run, prints the report, and writes it into the run's directory. `trouble` and `rows`:
 * see verdict.h. Exit status: see run.h. */
int chaos_conclude(const struct place *place, struct book *book, const struct faults *faults,
                   const char *trouble, uint64_t rows);
/* The seed that was asked for, or for 0 a random one that is short enough to type. */
uint64_t chaos_seed(uint64_t asked);

/* argv[0] is the command's name. Exit status: see run.h. */
int chaos_check(int argc, char *const *argv);
int chaos_s3(int argc, char *const *argv);

#endif
