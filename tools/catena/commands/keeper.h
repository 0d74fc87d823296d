/* Runs a command that must not outlive this process.
 *
 *   catena -- socket -- keeper -- command -- what that starts
 *
 * When the socket closes, also by kill -9, the keeper ends everything below itself. It adopts
 * orphans, so nothing gets away by forking twice. A process group would be simpler, but the command
 * has to stay in ours: else it loses the terminal, or takes it from the rest of a pipeline. */
#ifndef CATENA_TOOLS_CATENA_KEEPER_H
#define CATENA_TOOLS_CATENA_KEEPER_H

#include <sys/types.h>

#include "tools/catena/common/cli.h"

struct keeper {
    pid_t pid;
    int socket;
};

/* Forks, so it has to come before the first thread. grace_ms: from SIGTERM to SIGKILL. False:
 * errno. */
bool keeper_open(struct keeper *keeper, const struct cli *cli, char *const *command,
                 uint32_t grace_ms);
/* Starts the command with "NAME=VALUE" added to its environment. */
void keeper_start(const struct keeper *keeper, const char *variable);
/* To the command, after the start. */
void keeper_signal(const struct keeper *keeper, int number);
/* Waits so long, or until a signal comes. */
bool keeper_has_ended(const struct keeper *keeper, int wait_ms);
/* Ends the command and its descendants if it still runs, and waits for that. Returns its status as
 * a shell does: 128 and the number of a signal, 126 or 127 if it could not be started. */
int keeper_close(struct keeper *keeper);

#endif
