#include "tools/catena/common/operation.h"

#include <string.h>

const struct cli_operation *operation_of(const struct cli *cli)
{
    for (size_t i = 0; i < cli->command->operation_count; i++) {
        const char *rest = cli->command->operations[i].name;
        for (int word = 0; word < cli->operand_count; word++) {
            size_t length = strcspn(rest, " ");
            if (!slice_equal(slice_of(rest, length), slice_of_text(cli->operands[word])))
                break;
            if (rest[length] == '\0')
                return &cli->command->operations[i];
            rest += length + 1;
        }
    }
    return NULL;
}

bool operation_takes(const struct cli_operation *operation, const struct cli_option *option)
{
    for (const char *at = operation->usage; (at = strstr(at, "--")) != NULL;) {
        at += strlen("--");
        if (slice_equal(slice_of(at, strcspn(at, " ]")), slice_of_text(option->name)))
            return true;
    }
    return false;
}

struct slice operation_option_help(const struct cli_operation *operation,
                                   const struct cli_option *option)
{
    for (const char *at = option->help; *at != '\0';) {
        size_t length = strcspn(at, ",:");
        const char *text = strstr(at, ": ");
        if (text != NULL && slice_equal(slice_of(at, length), slice_of_text(operation->name)))
            return slice_of(text + 2, strcspn(text + 2, "\n"));
        at += at[length] == ',' ? length : strcspn(at, "\n");
        at += strspn(at, ", \n");
    }
    return slice_of_text(option->help);
}
