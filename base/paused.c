#include "base/paused.h"

#include "base/bounds.h"
#include "base/sections.h"

enum { POLICY_BYTES = 512 };

/* The numbers are those of enum gw_section. */
static const struct {
    unsigned number;
    const char *name;
} sections[PAUSED_KINDS] = {
    [PAUSED_LIFECYCLE] = {4, "lifecycle"},
    [PAUSED_POLICY] = {11, "policy"},
    [PAUSED_PUBLIC] = {1, "public"},
    [PAUSED_ACLS] = {8, "acls"},
    [PAUSED_SCHEDULES] = {SECTION_SCHEDULES, "schedules"},
    [PAUSED_S3] = {41, "s3"}, /* exists only as a paused section, which holds the bucket's name */
};

static struct slice *paused_of(struct sections *parts, unsigned kind)
{
    return &parts->at[sections[kind].number + PAUSED_OFFSET];
}

static bool is_closed(struct sections *parts)
{
    return paused_of(parts, PAUSED_S3)->data != NULL;
}

/* What is in force while a section is paused; data is NULL for nothing. */
static struct slice stand_in(const char *bucket, unsigned kind, char room[POLICY_BYTES])
{
    if (kind != PAUSED_POLICY)
        return slice_of(NULL, 0);
    return slice_of_text(
        text_format(room, POLICY_BYTES,
                    "{\"Version\":\"2012-10-17\",\"Statement\":[{\"Sid\":\"PausedByRestore\","
                    "\"Effect\":\"Deny\",\"Principal\":\"*\",\"Action\":\"s3:*\","
                    "\"Resource\":[\"arn:aws:s3:::%s\",\"arn:aws:s3:::%s/*\"]}]}",
                    bucket, bucket));
}

static bool has_stand_in(const struct sections *parts, const char *bucket, unsigned kind)
{
    char room[POLICY_BYTES];
    struct slice expected = stand_in(bucket, kind, room);
    struct slice live = parts->at[sections[kind].number];
    return (live.data == NULL) == (expected.data == NULL) && slice_equal(live, expected);
}

const char *paused_name(enum paused_kind kind)
{
    return sections[kind].name;
}

unsigned paused_kinds(struct slice document)
{
    struct sections parts;
    unsigned kinds = 0;
    (void)sections_split(document, &parts);
    for (unsigned kind = 0; kind < PAUSED_KINDS; kind++)
        if (parts.at[sections[kind].number + PAUSED_OFFSET].data != NULL)
            kinds |= 1u << kind;
    return kinds;
}

struct slice paused_section(struct slice document, enum paused_kind kind)
{
    struct sections parts;
    (void)sections_split(document, &parts);
    return parts.at[sections[kind].number + PAUSED_OFFSET];
}

bool paused_is_replaced(struct slice document, const char *bucket, enum paused_kind kind)
{
    struct sections parts;
    (void)sections_split(document, &parts);
    return !has_stand_in(&parts, bucket, kind);
}

unsigned paused_place(struct slice document, unsigned number)
{
    char bucket[BOUND_BUCKET_NAME_MAX + 1];
    struct sections parts;
    unsigned kind = number == sections[PAUSED_POLICY].number ? PAUSED_POLICY : PAUSED_LIFECYCLE;
    if (number != sections[kind].number || !sections_split(document, &parts) || !is_closed(&parts))
        return number;
    struct slice name = *paused_of(&parts, PAUSED_S3);
    text_format(bucket, sizeof bucket, "%.*s", (int)name.length, (const char *)name.data);
    return has_stand_in(&parts, bucket, kind) ? number + PAUSED_OFFSET : number;
}

void paused_close(struct slice document, const char *bucket, struct text *out)
{
    struct sections parts;
    (void)sections_split(document, &parts);
    *paused_of(&parts, PAUSED_S3) = slice_of_text(bucket);
    sections_join(&parts, out);
}

bool paused_begin(struct slice document, const char *bucket, unsigned kinds, struct text *out)
{
    char room[POLICY_BYTES];
    struct sections parts;
    bool is_changed = false;
    (void)sections_split(document, &parts);
    for (unsigned kind = 0; kind < PAUSED_KINDS; kind++) {
        unsigned number = sections[kind].number;
        bool is_due = parts.at[number].data != NULL || is_closed(&parts);
        /* A backup that was made during a pause has stand-ins already. */
        if ((kinds & 1u << kind) == 0 || !is_due || has_stand_in(&parts, bucket, kind))
            continue;
        parts.at[number + PAUSED_OFFSET] = parts.at[number];
        parts.at[number] = stand_in(bucket, kind, room);
        is_changed = true;
    }
    if (is_changed)
        sections_join(&parts, out);
    return is_changed;
}

bool paused_end(struct slice document, const char *bucket, unsigned kinds, bool is_confirmed,
                struct text *out)
{
    char room[POLICY_BYTES];
    struct sections parts;
    bool is_changed = false;
    (void)sections_split(document, &parts);
    bool was_closed = is_closed(&parts);
    if (!is_confirmed)
        kinds &= ~(1u << PAUSED_S3);
    for (unsigned kind = 0; kind < PAUSED_KINDS; kind++) {
        unsigned number = sections[kind].number;
        struct slice *paused = &parts.at[number + PAUSED_OFFSET];
        if ((kinds & 1u << kind) == 0 || paused->data == NULL)
            continue;
        if (kind != PAUSED_S3 && has_stand_in(&parts, bucket, kind))
            parts.at[number] = is_confirmed ? *paused : slice_of(NULL, 0);
        *paused = slice_of(NULL, 0);
        is_changed = true;
    }
    /* Older gateways know only the denying policy, so it stays as long as the bucket is closed. */
    struct slice *policy = &parts.at[sections[PAUSED_POLICY].number];
    if (is_closed(&parts) && policy->data == NULL)
        *policy = stand_in(bucket, PAUSED_POLICY, room);
    else if (was_closed && !is_closed(&parts) && paused_of(&parts, PAUSED_POLICY)->data == NULL &&
             has_stand_in(&parts, bucket, PAUSED_POLICY))
        *policy = slice_of(NULL, 0);
    if (is_changed)
        sections_join(&parts, out);
    return is_changed;
}
