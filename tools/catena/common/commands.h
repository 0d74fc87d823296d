/* The list of subcommands; each is defined in the file of its name (command_put.c ...). */
#ifndef CATENA_TOOLS_CATENA_COMMANDS_H
#define CATENA_TOOLS_CATENA_COMMANDS_H

#include "tools/catena/common/cli.h"

extern const struct cli_command command_server;
extern const struct cli_command command_health;
extern const struct cli_command command_up;
extern const struct cli_command command_down;
extern const struct cli_command command_mb;
extern const struct cli_command command_rb;
extern const struct cli_command command_ls;
extern const struct cli_command command_put;
extern const struct cli_command command_get;
extern const struct cli_command command_cat;
extern const struct cli_command command_stat;
extern const struct cli_command command_rm;
extern const struct cli_command command_cp;
extern const struct cli_command command_mv;
extern const struct cli_command command_sync;
extern const struct cli_command command_du;
extern const struct cli_command command_uploads;
extern const struct cli_command command_presign;
extern const struct cli_command command_status;
extern const struct cli_command command_locate;
extern const struct cli_command command_admin;
extern const struct cli_command command_version;
extern const struct cli_command command_cert;
extern const struct cli_command command_versioning;
extern const struct cli_command command_restore;
extern const struct cli_command command_retention;
extern const struct cli_command command_hold;
extern const struct cli_command command_lock;
extern const struct cli_command command_append;
extern const struct cli_command command_tail;
extern const struct cli_command command_watch;
extern const struct cli_command command_mirror;
extern const struct cli_command command_import;
extern const struct cli_command command_mount;
extern const struct cli_command command_snapshot;
extern const struct cli_command command_txn;
extern const struct cli_command command_salvage;

/* Prints this program's release: `catena --version`. */
void version_print_own(void);

#endif
