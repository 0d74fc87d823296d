/* The operations of `admin`, `snapshot` and `cert`: which one a command line names, and which
 * options it takes. Each command runs its operations by itself. */
#ifndef CATENA_TOOLS_CATENA_OPERATION_H
#define CATENA_TOOLS_CATENA_OPERATION_H

#include "base/slice.h"
#include "tools/catena/common/cli.h"

/* The first operation of the command's table that the operands name, or NULL. */
const struct cli_operation *operation_of(const struct cli *cli);
/* Whether its usage names this option. */
bool operation_takes(const struct cli_operation *operation, const struct cli_option *option);
/* What the option means for this operation: the line of its help that names it, or all of it. */
struct slice operation_option_help(const struct cli_operation *operation,
                                   const struct cli_option *option);

#endif
