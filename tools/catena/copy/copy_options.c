#include "tools/catena/copy/copy_options.h"

#include <string.h>

#include "tools/catena/common/deletions.h"

/* rsync and `aws s3` take /home/ada as a pattern for a copy of /home. Here it would mean
 * /home/home/ada and protect nothing. With several sources, paths do begin with a source's name. */
static enum cli_exit check_relative(const struct cli *cli, const struct cli_given *rule)
{
    for (int i = 0; i < cli->operand_count && cli->operand_count == 2; i++) {
        const char *top = cli->operands[i];
        size_t length = strlen(top);
        while (length > 0 &&
               (top[length - 1] == '/' || (length > 1 && strncmp(top + length - 2, "/.", 2) == 0)))
            length--;
        if (top[0] == '/' && length > 0 && strncmp(rule->value, top, length) == 0 &&
            rule->value[length] == '/' && rule->value[length + 1] != '\0')
            return cli_error(cli, CLI_USAGE,
                             "--%s \"%s\": patterns are relative to %s, so write \"%s\" (or "
                             "\".%s\" if that whole path is below it)",
                             rule->option->name, rule->value, top, rule->value + length,
                             rule->value);
    }
    return CLI_OK;
}

static enum cli_exit parse_rules(const struct cli *cli, struct filter *filter)
{
    for (size_t i = 0; i < cli->given_count; i++) {
        const struct cli_given *given = &cli->given[i];
        bool is_include = strcmp(given->option->name, "include") == 0;
        if (!is_include && strcmp(given->option->name, "exclude") != 0)
            continue;
        const char *problem = filter_add(filter, is_include, given->value);
        if (problem != NULL)
            return cli_error(cli, CLI_USAGE, "--%s \"%.200s\": %s", given->option->name,
                             given->value, problem);
        enum cli_exit exit = check_relative(cli, given);
        if (exit != CLI_OK)
            return exit;
    }
    return CLI_OK;
}

enum cli_exit copy_options_parse(const struct cli *cli, struct copy_options *ret_options)
{
    uint64_t removals_max = 0;
    *ret_options = (struct copy_options){
        .is_dry_run = cli_value(cli, "dry-run") != NULL,
        .is_sidecar = cli_value(cli, "sidecar") != NULL,
        .preserves = cli_value(cli, "preserve") != NULL,
        .deletes = cli_value(cli, "delete") != NULL,
    };
    for (int i = 0; i < cli->operand_count; i++)
        if (cli->operands[i][0] == '\0')
            return cli_error(
                cli, CLI_USAGE,
                "a name is empty (is a variable not set?); the current directory is \".\"");
    enum cli_exit exit = deletions_parse(cli, &removals_max);
    return exit != CLI_OK ? exit : parse_rules(cli, &ret_options->filter);
}

void copy_options_release(struct copy_options *options)
{
    filter_release(&options->filter);
}
