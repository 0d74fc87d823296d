/* The scrub's state as lines of text: a name and a number, or "damage" with four numbers and a
 * text; then a checksum and "end". Names that are not known belong to a later version and are
 * passed over. */
#include <inttypes.h>
#include <string.h>

#include "base/contract.h"
#include "base/daemon/args.h"
#include "base/daemon/small_file.h"
#include "chainnode/io/scrub.h"

enum { LINE_BYTES_MAX = BOUND_DAMAGE_BYTES + 128, NUMBERS = 17 };

struct number {
    const char *name;
    uint64_t value;
};

static void numbers_of(const struct scrub *scrub, struct number numbers[NUMBERS])
{
    const struct number all[NUMBERS] = {
        {"running", scrub->is_running},
        {"begun-ms", scrub->begun_ms},
        {"order", scrub->order},
        {"rate", scrub->rate},
        {"next", scrub->next},
        {"chains", scrub->chains},
        {"done", scrub->done},
        {"bytes", scrub->bytes_whole}, /* the chain under way is read again */
        {"last-begun-ms", scrub->last_begun_ms},
        {"last-ended-ms", scrub->last_ended_ms},
        {"last-bytes", scrub->last_bytes},
        {"fixed-rate", scrub->has_fixed_rate},
        {"sweep-next", scrub->sweep.next},
        {"sweep-end", scrub->sweep.end},
        {"sweep-bytes", scrub->bytes_swept},
        {"files-checked", scrub->has_checked_files},
        {"unverified-ms", scrub_has_unverified(scrub) ? scrub->unverified.since_ms : 0},
    };
    memcpy(numbers, all, sizeof all);
}

void scrub_encode(const struct scrub *scrub, struct text *text)
{
    struct number numbers[NUMBERS];
    numbers_of(scrub, numbers);
    for (unsigned i = 0; i < NUMBERS; i++)
        text_append(text, "%s %" PRIu64 "\n", numbers[i].name, numbers[i].value);
    for (uint32_t i = 0; i < scrub->damage_count; i++) {
        const struct scrub_damage *damage = &scrub->damages[i];
        if (damage->repair == WIRE_REPAIR_SET_ASIDE)
            text_append(text, "set-aside %" PRIu32 " %" PRIu32, damage->chain, damage->copy_of);
        else if (damage->chain == WIRE_DAMAGE_NO_CHAIN)
            text_append(text, "files 0");
        else
            text_append(text, "damage %" PRIu32, damage->chain);
        text_append(text, " %" PRIu64 " %" PRIu64 " %d %s\n", damage->found_ms, damage->repaired_ms,
                    damage->is_table, damage->text);
    }
    for (uint32_t i = 0; i < scrub->sweep.suspect_count; i++)
        text_append(text, "suspect %" PRIu64 " %" PRIu64 "\n", scrub->sweep.suspects[i].segment,
                    scrub->sweep.suspects[i].offset);
    small_file_add_checksum(text);
    text_append(text, "end\n");
}

/* Cuts the next word off; NULL: there is none. */
static char *next_word(char **cursor)
{
    char *word = *cursor;
    if (word == NULL || word[0] == '\0')
        return NULL;
    char *blank = strchr(word, ' ');
    if (blank != NULL)
        *blank++ = '\0';
    *cursor = blank;
    return word;
}

static bool next_number(char **cursor, uint64_t most, uint64_t *ret_number)
{
    const char *word = next_word(cursor);
    return word != NULL && args_parse_u64(word, ret_number) && *ret_number <= most;
}

static bool decode_damage(struct scrub *scrub, char *rest)
{
    uint64_t chain = 0;
    uint64_t is_table = 0;
    struct scrub_damage damage = {0};
    if (scrub->damage_count == SCRUB_DAMAGES || !next_number(&rest, BOUND_CHAINS, &chain) ||
        !next_number(&rest, UINT64_MAX, &damage.found_ms) ||
        !next_number(&rest, UINT64_MAX, &damage.repaired_ms) || !next_number(&rest, 1, &is_table))
        return false;
    damage.chain = (uint32_t)chain;
    damage.is_table = is_table != 0;
    damage.seen_ms = damage.found_ms;
    text_format(damage.text, sizeof damage.text, "%s", rest == NULL ? "" : rest);
    scrub->damages[scrub->damage_count++] = damage;
    return true;
}

static bool decode_set_aside(struct scrub *scrub, char *rest)
{
    uint64_t number = 0;
    if (!next_number(&rest, UINT32_MAX, &number) || !decode_damage(scrub, rest))
        return false;
    struct scrub_damage *damage = &scrub->damages[scrub->damage_count - 1];
    damage->copy_of = damage->chain;
    damage->chain = (uint32_t)number;
    damage->repair = WIRE_REPAIR_SET_ASIDE;
    return true;
}

static bool decode_files(struct scrub *scrub, char *rest)
{
    if (!decode_damage(scrub, rest))
        return false;
    struct scrub_damage *damage = &scrub->damages[scrub->damage_count - 1];
    damage->chain = WIRE_DAMAGE_NO_CHAIN;
    damage->repair = WIRE_REPAIR_IN_PLACE; /* until they are checked again */
    return true;
}

static bool decode_suspect(struct value_sweep_state *sweep, char *rest)
{
    if (sweep->suspect_count == VALUE_SWEEP_SUSPECTS)
        return false;
    struct value_sweep_suspect *suspect = &sweep->suspects[sweep->suspect_count++];
    return next_number(&rest, UINT64_MAX, &suspect->segment) &&
           next_number(&rest, UINT64_MAX, &suspect->offset);
}

static bool decode_line(struct scrub *scrub, struct number numbers[NUMBERS], char *line)
{
    const char *name = next_word(&line);
    if (name == NULL)
        return false;
    if (strcmp(name, "damage") == 0)
        return decode_damage(scrub, line);
    if (strcmp(name, "files") == 0)
        return decode_files(scrub, line);
    if (strcmp(name, "suspect") == 0)
        return decode_suspect(&scrub->sweep, line);
    if (strcmp(name, "set-aside") == 0)
        return decode_set_aside(scrub, line);
    for (unsigned i = 0; i < NUMBERS; i++)
        if (strcmp(name, numbers[i].name) == 0)
            return next_number(&line, UINT64_MAX, &numbers[i].value);
    return true;
}

static bool fails_checksum(struct slice text)
{
    if (text.length <= strlen("end\n"))
        return false;
    text.length -= strlen("end\n");
    return small_file_check(&text) == ERR_CORRUPT;
}

bool scrub_decode(struct scrub *scrub, struct slice text)
{
    if (fails_checksum(text))
        return false;
    struct scrub read = *scrub;
    struct number numbers[NUMBERS];
    numbers_of(scrub, numbers);
    read.damage_count = 0;
    read.sweep.suspect_count = 0;
    bool is_whole = false;
    while (text.length > 0 && !is_whole) {
        char line[LINE_BYTES_MAX];
        const uint8_t *end = memchr(text.data, '\n', text.length);
        size_t length = end == NULL ? text.length : (size_t)(end - text.data);
        if (end == NULL || length >= sizeof line)
            return false;
        memcpy(line, text.data, length);
        line[length] = '\0';
        text = slice_of(text.data + length + 1, text.length - length - 1);
        is_whole = strcmp(line, "end") == 0;
        if (!is_whole && !decode_line(&read, numbers, line))
            return false;
    }
    if (!is_whole || numbers[4].value > UINT32_MAX || numbers[5].value > UINT32_MAX ||
        numbers[6].value > UINT32_MAX || numbers[14].value > numbers[7].value)
        return false;
    read.is_running = numbers[0].value != 0;
    read.begun_ms = numbers[1].value;
    read.order = numbers[2].value;
    read.rate = numbers[3].value;
    read.next = (uint32_t)numbers[4].value;
    read.chains = (uint32_t)numbers[5].value;
    read.done = (uint32_t)numbers[6].value;
    read.bytes = read.bytes_whole = numbers[7].value;
    read.last_begun_ms = numbers[8].value;
    read.last_ended_ms = numbers[9].value;
    read.last_bytes = numbers[10].value;
    read.has_fixed_rate = numbers[11].value != 0;
    read.sweep.next = numbers[12].value;
    read.sweep.end = numbers[13].value;
    read.bytes_swept = numbers[14].value;
    read.has_checked_files = numbers[15].value != 0;
    read.unverified.since_ms = numbers[16].value;
    read.unverified.needs_pass = numbers[16].value != 0;
    *scrub = read;
    return true;
}
