#include "base/daemon/args.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/daemon/quotes.h"
#include "base/system/release.h"
#include "base/system/typed_file.h"

enum { LINE_BYTES_MAX = 4094 };

struct args_string {
    struct args_string *next;
    char bytes[];
};

struct unit {
    const char *name;
    uint64_t factor;
};

static const struct unit duration_units[] = {
    {"us", 1},        {"ms", 1000},         {"s", 1000000},
    {"m", 60000000u}, {"h", 3600000000ull}, {"d", 86400000000ull},
    {"", 1000000},
};

static const struct unit size_units[] = {
    {"", 1},
    {"B", 1},
    {"KiB", 1024},
    {"MiB", 1048576},
    {"GiB", 1073741824},
    {"TiB", 1099511627776ull},
    {"K", 1024},
    {"M", 1048576},
    {"G", 1073741824},
    {"T", 1099511627776ull},
    {"Ki", 1024},
    {"Mi", 1048576},
    {"Gi", 1073741824},
    {"Ti", 1099511627776ull},
    {"KB", 1000},
    {"MB", 1000000},
    {"GB", 1000000000},
    {"TB", 1000000000000ull},
};

/* ---- single values ---- */

/* Decimal digits at the start of text; *ret_rest is what follows them. */
static bool parse_digits(const char *text, uint64_t *ret_value, const char **ret_rest)
{
    uint64_t value = 0;
    const char *at = text;
    for (; *at >= '0' && *at <= '9'; at++) {
        uint64_t digit = (uint64_t)(*at - '0');
        if (value > (UINT64_MAX - digit) / 10)
            return false;
        value = value * 10 + digit;
    }
    if (at == text)
        return false;
    *ret_value = value;
    *ret_rest = at;
    return true;
}

/* 0.DIGITS times factor, rounded down. From the last digit on, so that it cannot overflow. */
static uint64_t fraction_of(uint64_t factor, const char *digits, size_t count)
{
    uint64_t amount = 0;
    while (count-- > 0)
        amount = (amount + (uint64_t)(digits[count] - '0') * factor) / 10;
    return amount;
}

/* "64MiB", "1.5G", "1.5 G". */
static bool parse_with_unit(const char *text, const struct unit *units, size_t unit_count,
                            int (*compare)(const char *, const char *), uint64_t *ret_value)
{
    uint64_t value;
    const char *rest;
    if (!parse_digits(text, &value, &rest))
        return false;
    const char *decimals = rest + 1;
    size_t decimal_count = *rest == '.' ? strspn(decimals, "0123456789") : 0;
    if (decimal_count > 0)
        rest = decimals + decimal_count;
    if (rest[0] == ' ' && rest[1] != '\0')
        rest++;
    for (size_t i = 0; i < unit_count; i++) {
        if (compare(rest, units[i].name) != 0)
            continue;
        uint64_t fraction = fraction_of(units[i].factor, decimals, decimal_count);
        if (value > (UINT64_MAX - fraction) / units[i].factor)
            return false;
        /* "1.000" bytes may mean a thousand, and a value rounded to 0 would often mean no limit. */
        if (decimal_count > 0 && (units[i].factor == 1 || (value == 0 && fraction == 0)))
            return false;
        *ret_value = value * units[i].factor + fraction;
        return true;
    }
    return false;
}

bool args_parse_u64(const char *text, uint64_t *ret_value)
{
    uint64_t value;
    const char *rest;
    if (!parse_digits(text, &value, &rest) || *rest != '\0')
        return false;
    *ret_value = value;
    return true;
}

bool args_parse_duration(const char *text, uint64_t *ret_us)
{
    if (strcmp(text, "0") == 0) {
        *ret_us = 0;
        return true;
    }
    /* Case matters here: "1M" could be meant as a month. */
    return parse_with_unit(text, duration_units, ARRAY_COUNT(duration_units), strcmp, ret_us);
}

bool args_parse_size(const char *text, uint64_t *ret_bytes)
{
    return parse_with_unit(text, size_units, ARRAY_COUNT(size_units), strcasecmp, ret_bytes);
}

bool args_parse_bool(const char *text, bool *ret_value)
{
    static const char *const yes[] = {"true", "yes", "on", "1"};
    static const char *const no[] = {"false", "no", "off", "0"};
    for (size_t i = 0; i < ARRAY_COUNT(yes); i++) {
        if (strcasecmp(text, yes[i]) == 0 || strcasecmp(text, no[i]) == 0) {
            *ret_value = strcasecmp(text, yes[i]) == 0;
            return true;
        }
    }
    return false;
}

/* ---- one option ---- */

static const struct {
    const char *expected;   /* in errors */
    const char *value_name; /* in the usage */
} kinds[] = {
    [ARGS_STRING] = {"text", "TEXT"},
    [ARGS_U32] = {"a number", "N"},
    [ARGS_U64] = {"a number", "N"},
    [ARGS_DURATION] = {"a duration such as 100ms, 1s or 24h", "TIME"},
    [ARGS_SIZE] = {"a size such as 4096, 64KiB or 64MiB", "SIZE"},
    [ARGS_BOOL] = {"true or false", NULL},
};

static uint64_t option_maximum(const struct args_option *option)
{
    if (option->maximum != 0)
        return option->maximum;
    return option->kind == ARGS_U32 ? UINT32_MAX : UINT64_MAX;
}

static const char *keep_string(struct args *args, const char *text)
{
    size_t size = strlen(text) + 1;
    struct args_string *string = mem_alloc(sizeof *string + size);
    memcpy(string->bytes, text, size);
    string->next = args->strings;
    args->strings = string;
    return string->bytes;
}

static bool parse_number(const struct args_option *option, const char *text, uint64_t *ret_number)
{
    switch (option->kind) {
    case ARGS_STRING:
        *ret_number = strlen(text);
        return true;
    case ARGS_U32:
    case ARGS_U64:
        return args_parse_u64(text, ret_number);
    case ARGS_DURATION:
        return args_parse_duration(text, ret_number);
    case ARGS_SIZE:
        return args_parse_size(text, ret_number);
    case ARGS_BOOL:
        break;
    }
    IMPOSSIBLE("a bool is no number");
}

/* The range in the option's own unit, as a person would write it. */
static void append_amount(struct text *text, enum args_kind kind, uint64_t amount)
{
    const struct unit *units = kind == ARGS_DURATION ? duration_units : size_units;
    size_t count = kind == ARGS_DURATION ? 6 : (kind == ARGS_SIZE ? 6 : 0);
    for (size_t i = count; i-- > 0;) {
        if (units[i].factor <= amount && amount % units[i].factor == 0) {
            text_append(text, "%llu%s", (unsigned long long)(amount / units[i].factor),
                        units[i].name);
            return;
        }
    }
    text_append(text, "%llu", (unsigned long long)amount);
}

static void append_range(struct text *text, const struct args_option *option)
{
    text_append(text, "must be between ");
    append_amount(text, option->kind, option->minimum);
    text_append(text, " and ");
    append_amount(text, option->kind, option_maximum(option));
    if (option->kind == ARGS_STRING)
        text_append(text, " bytes long");
}

/* False with the reason appended to text. */
static bool option_set(struct args *args, const struct args_option *option, const char *value,
                       struct text *text)
{
    if (option->kind == ARGS_BOOL) {
        if (args_parse_bool(value, option->value))
            return true;
        text_append(text, "\"%s\" is not %s", value, kinds[option->kind].expected);
        return false;
    }
    uint64_t number;
    if (!parse_number(option, value, &number)) {
        text_append(text, "\"%s\" is not %s", value, kinds[option->kind].expected);
        return false;
    }
    if (number < option->minimum || number > option_maximum(option)) {
        append_range(text, option);
        text_append(text, ", not \"%s\"", value);
        return false;
    }
    if (option->kind == ARGS_STRING) {
        const char **target = option->value;
        *target = keep_string(args, value);
    } else if (option->kind == ARGS_U32) {
        uint32_t *target = option->value;
        *target = (uint32_t)number;
    } else {
        uint64_t *target = option->value;
        *target = number;
    }
    return true;
}

static size_t option_find(const struct args_spec *spec, const char *name, size_t length)
{
    for (size_t i = 0; i < spec->option_count; i++)
        if (strlen(spec->options[i].name) == length &&
            memcmp(spec->options[i].name, name, length) == 0)
            return i;
    return spec->option_count;
}

/* ---- file ---- */

static char *trim(char *text)
{
    struct slice trimmed = typed_trim(slice_of_text(text));
    text += trimmed.data - (const uint8_t *)text;
    text[trimmed.length] = '\0';
    return text;
}

/* If the value in this line is quoted, where it ends; otherwise the start of the line. */
static char *skip_quoted_value(char *line)
{
    char *value = line + strcspn(line, "=#");
    if (*value != '=')
        return line;
    value += 1 + strspn(value + 1, " \t");
    char *end = value + quotes_span(slice_of_text(value));
    char next = end[strspn(end, " \t")];
    return next == '\0' || next == '#' ? end : line;
}

/* Releases before 0.4.0 took `dir = "data"` literally, and stored data under a name with quotes. If
 * that name exists it stays in use: the server would otherwise start on an empty directory. */
static const char *unquoted(char *value)
{
    bool is_literal = quotes_span(slice_of_text(value)) == 0 || access(value, F_OK) == 0;
    return is_literal ? value : quotes_strip_in_place(value);
}

/* Text that is copied from a web page has them. Nobody sees one, and it would make `dir` another
 * directory. As with quotes, a path that exists stays in use. */
static bool has_no_break_space(const char *value)
{
    return strstr(value, "\xc2\xa0") != NULL && access(value, F_OK) != 0;
}

static void cut_comment(char *line)
{
    for (char *at = skip_quoted_value(line); *at != '\0'; at++) {
        if (*at == '#' && (at == line || at[-1] == ' ' || at[-1] == '\t')) {
            *at = '\0';
            return;
        }
    }
}

/* One line of the file. False with the reason in text. */
static bool file_line(const struct args_spec *spec, struct args *args, char *line, uint8_t *seen,
                      struct text *text)
{
    if (strlen(line) > LINE_BYTES_MAX) {
        text_append(text, "the line is longer than %d bytes", LINE_BYTES_MAX);
        return false;
    }
    cut_comment(line);
    char *key = trim(line);
    if (*key == '\0')
        return true;
    char *equals = strchr(key, '=');
    if (equals == NULL) {
        text_append(text, "expected \"key = value\", found \"%s\"", key);
        return false;
    }
    *equals = '\0';
    const char *value = unquoted(trim(equals + 1));
    key = trim(key);
    size_t index = option_find(spec, key, strlen(key));
    if (index == spec->option_count) {
        text_append(text, "unknown key \"%s\"", key);
        return false;
    }
    if (seen[index] != 0) {
        text_append(text, "the key \"%s\" appears twice", key);
        return false;
    }
    if (has_no_break_space(value)) {
        text_append(text, "%s: the value has a no-break space (U+00A0); type it again", key);
        return false;
    }
    seen[index] = 1;
    size_t before = text->length;
    text_append(text, "%s: ", key);
    if (!option_set(args, &spec->options[index], value, text))
        return false;
    text->length = before;
    text->data[before] = '\0';
    return true;
}

static bool file_read(const struct args_spec *spec, struct args *args, const char *path,
                      uint8_t *seen, struct text *text)
{
    size_t before = text->length;
    text_append(text, "%s: the configuration file ", spec->program);
    struct buf *file = typed_file_read(path, TYPED_FILE_ANY, text);
    if (file == NULL)
        return false;
    bool good = true;
    char *rest = (char *)file->data;
    for (unsigned number = 1; good && rest != NULL; number++) {
        text->length = before;
        text_append(text, "%s: %s:%u: ", spec->program, path, number);
        good = file_line(spec, args, strsep(&rest, "\n"), seen, text);
    }
    if (good) {
        text->length = before;
        text->data[before] = '\0';
    }
    buf_unref(file);
    return good;
}

/* ---- flags ---- */

struct flag {
    const char *name; /* after the dashes, not terminated */
    size_t name_length;
    const char *value; /* after '=', or NULL */
};

static struct flag flag_split(const char *argument)
{
    struct flag flag = {.name = argument + 2};
    const char *equals = strchr(flag.name, '=');
    flag.name_length = equals == NULL ? strlen(flag.name) : (size_t)(equals - flag.name);
    flag.value = equals == NULL ? NULL : equals + 1;
    return flag;
}

static bool flag_is(const struct flag *flag, const char *name)
{
    return flag->name_length == strlen(name) && memcmp(flag->name, name, flag->name_length) == 0;
}

enum pass { PASS_CONFIG, PASS_VALUES };

struct flags {
    const struct args_spec *spec;
    struct args *args;
    uint8_t *seen;
    struct text *text;
    int argc;
    char *const *argv;
    bool wants_check;
};

static enum args_outcome flags_bad(const struct flags *flags, const char *format,
                                   const struct flag *flag)
{
    text_append(flags->text, "%s: ", flags->spec->program);
    text_append_bytes(flags->text, slice_of_text(format));
    text_append(flags->text, " --%.*s; see %s --help", (int)flag->name_length, flag->name,
                flags->spec->program);
    return ARGS_BAD;
}

/* The value of a flag: after '=', or the next argument (which *at then skips). */
static const char *flag_value(const struct flags *flags, const struct flag *flag, int *at)
{
    if (flag->value != NULL)
        return flag->value;
    if (*at + 1 >= flags->argc)
        return NULL;
    *at += 1;
    return flags->argv[*at];
}

static enum args_outcome flag_apply(struct flags *flags, const struct flag *flag, int *at,
                                    enum pass pass)
{
    const struct args_spec *spec = flags->spec;
    if (spec->has_config && flag_is(flag, "config")) {
        const char *path = flag_value(flags, flag, at);
        if (path == NULL)
            return flags_bad(flags, "a file name is missing after", flag);
        flags->args->config = path;
        return ARGS_RUN;
    }
    size_t index = option_find(spec, flag->name, flag->name_length);
    if (index == spec->option_count)
        return flags_bad(flags, "unknown option", flag);
    const struct args_option *option = &spec->options[index];
    const char *value = option->kind == ARGS_BOOL ? (flag->value == NULL ? "true" : flag->value)
                                                  : flag_value(flags, flag, at);
    if (value == NULL)
        return flags_bad(flags, "a value is missing after", flag);
    if (pass == PASS_CONFIG)
        return ARGS_RUN;
    size_t before = flags->text->length;
    text_append(flags->text, "%s: --%s: ", spec->program, option->name);
    if (!option_set(flags->args, option, value, flags->text))
        return ARGS_BAD;
    flags->text->length = before;
    flags->seen[index] = 1;
    return ARGS_RUN;
}

static enum args_outcome operand_add(struct flags *flags, const char *operand, enum pass pass)
{
    if (pass == PASS_CONFIG)
        return ARGS_RUN;
    if (flags->args->operand_count == flags->spec->operands_max) {
        text_append(flags->text, "%s: unexpected argument \"%s\"; see %s --help",
                    flags->spec->program, operand, flags->spec->program);
        return ARGS_BAD;
    }
    flags->args->operands[flags->args->operand_count++] = operand;
    return ARGS_RUN;
}

/* The flags are walked twice: the first time only for --help, --version and --config, so that the
 * file is read before the flags that win over it. */
static enum args_outcome flags_walk(struct flags *flags, enum pass pass)
{
    bool only_operands = false;
    for (int at = 1; at < flags->argc; at++) {
        const char *argument = flags->argv[at];
        enum args_outcome outcome;
        if (only_operands || argument[0] != '-' || strcmp(argument, "-") == 0) {
            outcome = operand_add(flags, argument, pass);
        } else if (strcmp(argument, "--") == 0) {
            only_operands = true;
            continue;
        } else if (strcmp(argument, "-h") == 0 || strcmp(argument, "--help") == 0) {
            args_print_usage(flags->spec, flags->text);
            return ARGS_HELP;
        } else if (strcmp(argument, "--version") == 0) {
            args_print_version(flags->spec->program, flags->text);
            return ARGS_HELP;
        } else if (flags->spec->has_config && strcmp(argument, "--check-options") == 0) {
            flags->wants_check = true;
            continue;
        } else if (strncmp(argument, "--", 2) != 0) {
            text_append(flags->text, "%s: unknown option %s; see %s --help", flags->spec->program,
                        argument, flags->spec->program);
            return ARGS_BAD;
        } else {
            struct flag flag = flag_split(argument);
            outcome = flag_apply(flags, &flag, &at, pass);
        }
        if (outcome != ARGS_RUN)
            return outcome;
    }
    return ARGS_RUN;
}

/* ---- all ---- */

static void defaults_set(const struct args_spec *spec, struct args *args, struct text *text)
{
    for (size_t i = 0; i < spec->option_count; i++) {
        const struct args_option *option = &spec->options[i];
        if (option->initial == NULL)
            continue;
        bool good = option_set(args, option, option->initial, text);
        PRE(good); /* a default that its own option refuses */
    }
}

static enum args_outcome required_check(const struct args_spec *spec, const uint8_t *seen,
                                        struct text *text)
{
    for (size_t i = 0; i < spec->option_count; i++) {
        if (!spec->options[i].is_required || seen[i] != 0)
            continue;
        text_append(text, "%s: --%s is required; see %s --help", spec->program,
                    spec->options[i].name, spec->program);
        return ARGS_BAD;
    }
    return ARGS_RUN;
}

enum args_outcome args_parse(const struct args_spec *spec, int argc, char *const *argv,
                             struct args *ret_args, struct text *text)
{
    PRE(argc >= 0);
    *ret_args = (struct args){0};
    ret_args->operands = mem_calloc((size_t)argc + 1, sizeof *ret_args->operands);
    uint8_t *seen = mem_calloc(spec->option_count + 1, 1);
    uint8_t *seen_in_file = mem_calloc(spec->option_count + 1, 1);
    struct flags flags = {spec, ret_args, seen, text, argc, argv, false};
    defaults_set(spec, ret_args, text);
    enum args_outcome outcome = flags_walk(&flags, PASS_CONFIG);
    if (outcome == ARGS_RUN && ret_args->config != NULL &&
        !file_read(spec, ret_args, ret_args->config, seen_in_file, text))
        outcome = ARGS_BAD;
    if (outcome == ARGS_RUN)
        outcome = flags_walk(&flags, PASS_VALUES);
    for (size_t i = 0; i < spec->option_count; i++)
        seen[i] |= seen_in_file[i];
    ret_args->is_checked = outcome == ARGS_RUN && flags.wants_check;
    if (outcome == ARGS_RUN && !flags.wants_check)
        outcome = required_check(spec, seen, text);
    if (outcome == ARGS_RUN)
        text_clear(text);
    mem_free(seen);
    mem_free(seen_in_file);
    return ret_args->is_checked ? ARGS_HELP : outcome;
}

void args_release(struct args *args)
{
    while (args->strings != NULL) {
        struct args_string *next = args->strings->next;
        mem_free(args->strings);
        args->strings = next;
    }
    mem_free(args->operands);
    *args = (struct args){0};
}

static void usage_option(struct text *text, const char *name, const char *value_name,
                         const char *help, const char *initial, bool is_required)
{
    PRE(help != NULL); /* what the option is for */
    size_t start = text->length;
    text_append(text, "  --%s", name);
    if (value_name != NULL)
        text_append(text, " %s", value_name);
    if (text->length - start > 27)
        text_append(text, "\n%30s", "");
    else
        text_append(text, "%*s", (int)(30 - (text->length - start)), "");
    for (const char *at = help; *at != '\0'; at++) {
        text_append_bytes(text, slice_of(at, 1));
        if (*at == '\n')
            text_append(text, "%30s", "");
    }
    if (initial != NULL && *initial != '\0')
        text_append(text, " (default %s)", initial);
    text_append(text, "%s\n", is_required ? " (required)" : "");
}

void args_print_usage(const struct args_spec *spec, struct text *text)
{
    text_append(text, "%s: %s\n\nusage: %s [OPTION]...%s%s\n\noptions:\n", spec->program,
                spec->summary, spec->program, spec->operands == NULL ? "" : " ",
                spec->operands == NULL ? "" : spec->operands);
    for (size_t i = 0; i < spec->option_count; i++) {
        const struct args_option *option = &spec->options[i];
        const char *value_name = option->kind == ARGS_BOOL    ? NULL
                                 : option->value_name == NULL ? kinds[option->kind].value_name
                                                              : option->value_name;
        /* A switch is off unless the usage says otherwise. */
        bool is_off = option->kind == ARGS_BOOL && option->initial != NULL &&
                      strcmp(option->initial, "false") == 0;
        usage_option(text, option->name, value_name, option->help, is_off ? NULL : option->initial,
                     option->is_required);
    }
    if (spec->has_config) {
        usage_option(text, "config", "FILE",
                     "read options from `name = value` lines in this file;\n"
                     "command-line flags override it",
                     NULL, false);
        usage_option(text, "check-options", NULL, "check each given option and exit", NULL, false);
    }
    usage_option(text, "help", NULL, "print this help and exit", NULL, false);
    usage_option(text, "version", NULL, "print the version and exit", NULL, false);
    if (spec->footer != NULL)
        text_append(text, "\n%s\n", spec->footer);
}

bool args_is_same(const struct args_option *one, const struct args_option *other)
{
    switch (one->kind) {
    case ARGS_STRING:
        return strcmp(*(const char *const *)one->value, *(const char *const *)other->value) == 0;
    case ARGS_U32:
        return *(const uint32_t *)one->value == *(const uint32_t *)other->value;
    case ARGS_U64:
    case ARGS_DURATION:
    case ARGS_SIZE:
        return *(const uint64_t *)one->value == *(const uint64_t *)other->value;
    case ARGS_BOOL:
        return *(const bool *)one->value == *(const bool *)other->value;
    }
    IMPOSSIBLE("every kind is listed above");
}

void args_print_version(const char *program, struct text *text)
{
    text_append(text, "%s %s\n", program, release_version);
}
