#include "tools/catena/peers/host_state.h"

#include <stdlib.h>

#include "base/contract.h"
#include "base/hash.h"

enum { HEADER_SIZE = sizeof "catena-host 1 0123456789abcdef\n" };
enum field_kind { FIELD_NUMBER, FIELD_UUID, FIELD_STRING };

struct field {
    const char *name;
    enum field_kind kind;
    size_t offset; /* in struct greeting */
    size_t size;
};

#define FIELD(name, kind, member)                                                                  \
    {                                                                                              \
        name, kind, offsetof(struct greeting, member), sizeof((struct greeting *)NULL)->member     \
    }

static const struct field fields[] = {
    FIELD("sequence", FIELD_NUMBER, state.sequence),
    FIELD("phase", FIELD_NUMBER, state.phase),
    FIELD("cluster", FIELD_UUID, state.cluster),
    FIELD("number", FIELD_NUMBER, state.number),
    FIELD("last-node", FIELD_NUMBER, state.last_node_id),
    FIELD("last-master", FIELD_NUMBER, state.last_master_id),
    FIELD("grown-to", FIELD_NUMBER, state.grown_to),
    FIELD("name", FIELD_STRING, state.name),
    FIELD("first-name", FIELD_STRING, state.first_name),
    FIELD("domain", FIELD_STRING, state.domain),
    FIELD("masters", FIELD_STRING, state.masters),
    FIELD("authority-generation", FIELD_NUMBER, state.progress.generation),
    FIELD("authority-step", FIELD_NUMBER, state.progress.step),
    FIELD("authority-made", FIELD_NUMBER, state.progress.made_s),
    FIELD("authority-secret", FIELD_NUMBER, state.progress.secret),
    FIELD("retired-secrets", FIELD_STRING, state.progress.retired),
    FIELD("retiring-secret", FIELD_NUMBER, state.retiring_secret),
    FIELD("ordered-on", FIELD_STRING, state.ordered_on),
    FIELD("process", FIELD_UUID, process),
    FIELD("master", FIELD_NUMBER, master_id),
    FIELD("disks", FIELD_NUMBER, disk_count),
    FIELD("peers", FIELD_STRING, peers),
    FIELD("dialed", FIELD_STRING, dialed),
};

static const char *header_of(struct slice body, char out[HEADER_SIZE])
{
    return text_format(out, HEADER_SIZE, "catena-host 1 %016llx\n",
                       (unsigned long long)checksum_bytes(body));
}

/* Zero and empty values are left out. */
static void encode_field(const struct field *field, const void *value, struct text *out)
{
    char uuid[UUID_TEXT_SIZE];
    if (field->kind == FIELD_NUMBER && *(const uint32_t *)value != 0)
        text_append(out, "%s=%u\n", field->name, *(const uint32_t *)value);
    else if (field->kind == FIELD_UUID && !uuid_is_zero(value))
        text_append(out, "%s=%s\n", field->name, uuid_format(value, uuid));
    else if (field->kind == FIELD_STRING && *(const char *)value != '\0')
        text_append(out, "%s=%s\n", field->name, (const char *)value);
}

void greeting_encode(const struct greeting *greeting, struct text *out)
{
    char header[HEADER_SIZE];
    struct text body;
    text_init(&body);
    for (size_t i = 0; i < ARRAY_COUNT(fields); i++)
        encode_field(&fields[i], (const char *)greeting + fields[i].offset, &body);
    text_append(&body, "\n%s", greeting->state.authority);
    text_clear(out);
    text_append(out, "%s%s", header_of(slice_of_text(body.data), header), body.data);
    text_release(&body);
}

static bool copy_string(char *to, size_t size, const char *from)
{
    text_format(to, size, "%s", from);
    return strlen(from) < size;
}

static bool decode_field(const struct field *field, const char *text, void *ret_value)
{
    if (field->kind == FIELD_UUID)
        return uuid_parse(text, ret_value);
    if (field->kind == FIELD_STRING)
        return copy_string(ret_value, field->size, text);
    char *end = NULL;
    unsigned long long number = strtoull(text, &end, 10);
    *(uint32_t *)ret_value = (uint32_t)number;
    return end != text && *end == '\0' && number <= UINT32_MAX;
}

static bool decode_line(char *line, struct greeting *greeting)
{
    char *equals = strchr(line, '=');
    if (equals == NULL)
        return false;
    *equals = '\0';
    for (size_t i = 0; i < ARRAY_COUNT(fields); i++)
        if (strcmp(line, fields[i].name) == 0)
            return decode_field(&fields[i], equals + 1, (char *)greeting + fields[i].offset);
    return true;
}

static bool is_consistent(const struct host_state *state)
{
    return state->phase <= HOST_MEMBER && state->number <= HOST_NUMBER_MAX &&
           state->progress.step <= AUTHORITY_SWITCHING &&
           (state->phase == HOST_NEW ||
            (state->number != 0 && !uuid_is_zero(&state->cluster) && state->authority[0] != '\0'));
}

bool greeting_decode(struct slice bytes, struct greeting *ret_greeting)
{
    char header[HEADER_SIZE];
    char lines[HOST_TEXT_SIZE];
    if (bytes.length < HEADER_SIZE || bytes.length >= sizeof lines)
        return false;
    struct slice body = slice_of(bytes.data + HEADER_SIZE - 1, bytes.length - (HEADER_SIZE - 1));
    if (!slice_starts_with(bytes, slice_of_text(header_of(body, header))))
        return false;
    memcpy(lines, body.data, body.length);
    lines[body.length] = '\0';
    *ret_greeting = (struct greeting){0};
    char *line = lines;
    while (*line != '\n') {
        char *end = strchr(line, '\n');
        if (end == NULL)
            return false;
        *end = '\0';
        if (!decode_line(line, ret_greeting))
            return false;
        line = end + 1;
    }
    return copy_string(ret_greeting->state.authority, HOST_AUTHORITY_SIZE, line + 1) &&
           is_consistent(&ret_greeting->state);
}

void host_state_encode(const struct host_state *state, struct text *out)
{
    greeting_encode(&(struct greeting){.state = *state}, out);
}

bool host_state_decode(struct slice bytes, struct host_state *ret_state)
{
    struct greeting greeting;
    if (!greeting_decode(bytes, &greeting))
        return false;
    *ret_state = greeting.state;
    return true;
}

void host_state_rename(struct host_state *state, const char *name)
{
    if (state->first_name[0] == '\0' && strcmp(state->name, name) != 0)
        memcpy(state->first_name, state->name, sizeof state->first_name);
    text_format(state->name, sizeof state->name, "%s", name);
}

uint32_t host_next_id(uint32_t number, uint32_t last)
{
    bool has_next = last / HOST_IDS == number && (last + 1) % HOST_IDS != 0;
    return has_next ? last + 1 : number * HOST_IDS + 1;
}

/* Ids wrap around, so the later one is less than half a turn ahead. */
static uint32_t later_id(uint32_t ours, uint32_t theirs)
{
    if (ours == 0 || theirs / HOST_IDS != ours / HOST_IDS)
        return ours == 0 ? theirs : ours;
    return (theirs + HOST_IDS - ours) % HOST_IDS < HOST_IDS / 2 ? theirs : ours;
}

void host_state_merge_counters(struct host_state *state, const struct host_state *copy)
{
    state->last_node_id = later_id(state->last_node_id, copy->last_node_id);
    state->last_master_id = later_id(state->last_master_id, copy->last_master_id);
    if (copy->phase > state->phase)
        state->phase = copy->phase;
    if (copy->grown_to > state->grown_to)
        state->grown_to = copy->grown_to;
    if (copy->sequence > state->sequence) {
        state->sequence = copy->sequence;
        memcpy(state->masters, copy->masters, sizeof state->masters);
    }
}
