#include "tools/chaos/workload/transaction_line.h"

#include <cjson/cJSON.h>
#include <inttypes.h>
#include <string.h>

#include "base/buf.h"

#define EXACT_MAX (INT64_C(1) << 53) /* the largest integer that a JSON number keeps */

enum { WORDS = 3 };

/* In the order of their enums. A missing field means the first. */
static const char *const kinds[WORDS] = {"write", "read", "snapshot"};
static const char *const outcomes[WORDS] = {"unknown", "done", "failed"};

static void format_accesses(const struct transaction_entry *entry, bool is_write, struct text *out)
{
    const char *opening = is_write ? ",\"writes\":[" : ",\"reads\":[";
    bool is_open = false;
    for (uint32_t i = 0; i < entry->count; i++) {
        const struct transaction_access *access = &entry->accesses[i];
        if (access->is_write != is_write) {
            continue;
        }
        text_append(out, "%s[%u,%" PRIu64, is_open ? "," : opening, access->key,
                    access->value.position);
        if (!is_write) {
            text_append(out, ",%u,%" PRId64, access->value.writer, access->value.balance);
        }
        text_append(out, "]");
        is_open = true;
    }
    text_append(out, "%s", is_open ? "]" : "");
}

void transaction_line_format(const char *group, uint32_t accounts,
                             const struct transaction_entry *entry, struct text *out)
{
    text_append(out, "{\"transaction\":%u,\"group\":\"%s\"", entry->id, group);
    if (entry->call_us != 0) {
        text_append(out, ",\"accounts\":%u,\"kind\":\"%s\",\"call_us\":%" PRIu64, accounts,
                    kinds[entry->kind], entry->call_us);
    }
    if (entry->return_us != 0) {
        text_append(out, ",\"return_us\":%" PRIu64, entry->return_us);
    }
    if (entry->outcome != SERIAL_UNKNOWN) {
        text_append(out, ",\"outcome\":\"%s\"", outcomes[entry->outcome]);
    }
    format_accesses(entry, false, out);
    format_accesses(entry, true, out);
    text_append(out, "}\n");
}

struct parser {
    const cJSON *line;
    bool is_malformed;
};

static const cJSON *field(const struct parser *parser, const char *name)
{
    return cJSON_GetObjectItemCaseSensitive(parser->line, name);
}

/* A missing item counts as 0. */
static int64_t parse_number(struct parser *parser, const cJSON *item, int64_t least, int64_t most)
{
    double number = item == NULL ? 0 : cJSON_GetNumberValue(item); /* NaN for other types */
    if (number >= (double)least && number <= (double)most) {
        return (int64_t)number;
    }
    parser->is_malformed = true;
    return 0;
}

static unsigned parse_word(struct parser *parser, const char *name, const char *const words[WORDS])
{
    const cJSON *item = field(parser, name);
    const char *word = item == NULL ? words[0] : cJSON_GetStringValue(item);
    for (unsigned i = 0; word != NULL && i < WORDS; i++) {
        if (strcmp(word, words[i]) == 0) {
            return i;
        }
    }
    parser->is_malformed = true;
    return 0;
}

static struct transaction_access parse_access(struct parser *parser, const cJSON *item,
                                              bool is_write)
{
    struct transaction_access access = {.is_write = is_write};
    struct serial_value *value = &access.value;
    parser->is_malformed |= !cJSON_IsArray(item) || cJSON_GetArraySize(item) != (is_write ? 2 : 4);
    access.key = (uint32_t)parse_number(parser, cJSON_GetArrayItem(item, 0), 0, UINT32_MAX);
    value->position = (uint64_t)parse_number(parser, cJSON_GetArrayItem(item, 1), 0, EXACT_MAX);
    value->writer = (uint32_t)parse_number(parser, cJSON_GetArrayItem(item, 2), 0, UINT32_MAX);
    value->balance = parse_number(parser, cJSON_GetArrayItem(item, 3), INT32_MIN, INT32_MAX);
    return access;
}

static void parse_accesses(struct parser *parser, bool is_write, struct transaction_entry *entry)
{
    const cJSON *array = field(parser, is_write ? "writes" : "reads");
    const cJSON *item = NULL;
    size_t capacity = entry->count + (size_t)cJSON_GetArraySize(array) + 1;
    parser->is_malformed |= array != NULL && !cJSON_IsArray(array);
    entry->accesses = mem_realloc(entry->accesses, capacity * sizeof *entry->accesses);
    cJSON_ArrayForEach(item, array)
    {
        entry->accesses[entry->count++] = parse_access(parser, item, is_write);
    }
}

bool transaction_line_read(const cJSON *line, struct book *book)
{
    struct parser parser = {.line = line};
    struct transaction_entry entry = {0};
    const char *group = cJSON_GetStringValue(field(&parser, "group"));
    uint32_t accounts = (uint32_t)parse_number(&parser, field(&parser, "accounts"), 0, INT32_MAX);
    entry.id = (uint32_t)parse_number(&parser, field(&parser, "transaction"), 1, UINT32_MAX);
    entry.kind = (enum transaction_kind)parse_word(&parser, "kind", kinds);
    entry.outcome = (enum serial_outcome)parse_word(&parser, "outcome", outcomes);
    entry.call_us = (uint64_t)parse_number(&parser, field(&parser, "call_us"), 0, EXACT_MAX);
    entry.return_us = (uint64_t)parse_number(&parser, field(&parser, "return_us"), 0, EXACT_MAX);
    parse_accesses(&parser, false, &entry);
    parse_accesses(&parser, true, &entry);
    bool is_added = !parser.is_malformed && group != NULL &&
                    strlen(group) < TRANSACTION_GROUP_BYTES &&
                    transaction_log_add(book_transaction_log(book, group, accounts), &entry);
    mem_free(entry.accesses);
    return is_added;
}
