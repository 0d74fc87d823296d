#include "tools/catena/mirror/mirror_history.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/buf.h"
#include "base/hash.h"
#include "base/snapshot_name.h"
#include "base/text.h"
#include "tools/catena/common/versions.h"

/* A source id is this, then four numbers: the origin's site, epoch and LSN, and the sender. */
#define ID_PREFIX "catena"
#define ID_NUMBER ":%016" PRIx64
enum { ID_NUMBERS = 4, ID_DIGITS = 16 };

/* ---- origins ---- */

uint64_t mirror_site(const char *cluster, const char *bucket, uint64_t created_ms, struct slice key)
{
    struct text name = {0};
    /* A snapshot is the same site as its bucket, so that a mirror can continue from either. */
    int length = (int)snapshot_ref_bucket(slice_of_text(bucket)).length;
    text_append(&name, "%s/%.*s/%" PRIu64 "/", cluster, length, bucket, created_ms);
    text_append_bytes(&name, key);
    uint64_t site = checksum_bytes(slice_of(name.data, name.length));
    text_release(&name);
    return site;
}

static bool parse_source_id(const char *text, uint64_t numbers[ID_NUMBERS])
{
    if (text == NULL || strncmp(text, ID_PREFIX, strlen(ID_PREFIX)) != 0)
        return false;
    text += strlen(ID_PREFIX);
    for (size_t i = 0; i < ID_NUMBERS; i++, text += 1 + ID_DIGITS) {
        if (text[0] != ':' || strspn(text + 1, "0123456789abcdef") != ID_DIGITS)
            return false;
        numbers[i] = strtoull(text + 1, NULL, 16);
    }
    return text[0] == '\0';
}

struct mirror_version mirror_version_of(const struct catena_version_item *item,
                                        const char *source_id, uint64_t site)
{
    uint64_t numbers[ID_NUMBERS];
    if (!parse_source_id(source_id, numbers))
        return (struct mirror_version){.item = item, .origin = {site, item->place}};
    return (struct mirror_version){
        .item = item, .origin = {numbers[0], {numbers[1], numbers[2]}}, .sender = numbers[3]};
}

const char *mirror_source_id(const struct mirror_version *version, uint64_t sender,
                             char text[MIRROR_SOURCE_ID_SIZE])
{
    const struct mirror_origin *origin = &version->origin;
    return text_format(text, MIRROR_SOURCE_ID_SIZE,
                       ID_PREFIX ID_NUMBER ID_NUMBER ID_NUMBER ID_NUMBER, origin->site,
                       origin->place.epoch, origin->place.lsn, sender);
}

/* ---- matching ---- */

struct entry {
    struct mirror_origin origin;
    size_t index;
};

static int by_origin(const void *left, const void *right)
{
    const struct mirror_origin *a = &((const struct entry *)left)->origin;
    const struct mirror_origin *b = &((const struct entry *)right)->origin;
    if (a->site != b->site)
        return a->site < b->site ? -1 : 1;
    return versions_before(b->place, a->place) - versions_before(a->place, b->place);
}

static void find_matches(struct mirror_history *own, const struct mirror_history *other)
{
    struct entry *entries = mem_calloc(other->count + 1, sizeof *entries);
    size_t count = 0;
    for (size_t i = 0; i < other->count; i++)
        entries[i] = (struct entry){other->versions[i].origin, i};
    qsort(entries, other->count, sizeof *entries, by_origin);
    for (size_t i = 0; i < other->count; i++) {
        if (count == 0 || by_origin(&entries[count - 1], &entries[i]) != 0)
            entries[count++] = entries[i];
        else if (entries[i].index < entries[count - 1].index)
            entries[count - 1] = entries[i];
    }
    for (size_t i = 0; i < own->count; i++) {
        const struct entry wanted = {.origin = own->versions[i].origin};
        const struct entry *found = bsearch(&wanted, entries, count, sizeof *entries, by_origin);
        own->versions[i].match = found == NULL ? NULL : &other->versions[found->index];
    }
    mem_free(entries);
}

void mirror_history_match(struct mirror_history *source, struct mirror_history *target)
{
    find_matches(source, target);
    find_matches(target, source);
}

bool mirror_history_trim(struct mirror_history *source, struct mirror_history *target,
                         struct catena_version changed)
{
    for (size_t i = 0; i < source->count; i++) {
        const struct mirror_version *version = &source->versions[i];
        if (version->match == NULL || !versions_before(version->item->place, changed))
            continue;
        source->count = i + 1;
        target->count = (size_t)(version->match - target->versions) + 1;
        return true;
    }
    return false;
}

/* ---- the plan ---- */

/* Returns the newest version to keep that lies above all common ones, or NULL. */
static const struct mirror_version *plan_target(struct mirror_history *target, uint64_t source_site,
                                                const struct mirror_rules *rules)
{
    const struct mirror_version *unsent = NULL;
    for (size_t i = target->count; i-- > 0;) {
        struct mirror_version *version = &target->versions[i];
        version->action = MIRROR_ACTION_NONE;
        if (version->match != NULL) {
            unsent = NULL;
        } else if (version->sender != source_site &&
                   version->item->mtime_ms >= rules->adopt_before_ms) {
            version->action = MIRROR_ACTION_KEEP;
            unsent = version;
        } else if (rules->deletes) {
            version->action = MIRROR_ACTION_REMOVE;
        }
    }
    return unsent;
}

/* The target's site replaced this version with one that it never sent, and then dropped it. */
static bool is_superseded(const struct mirror_version *version, const struct mirror_version *unsent)
{
    return unsent != NULL && version->origin.site == unsent->origin.site &&
           versions_before(version->origin.place, unsent->origin.place);
}

/* A version that the source has removed may remain the target's newest. */
static bool shows_removed_version(const struct mirror_history *target,
                                  const struct mirror_version *newest)
{
    for (size_t i = 0; i < target->count; i++) {
        const struct mirror_version *version = &target->versions[i];
        if (version->action != MIRROR_ACTION_REMOVE)
            return version->action != MIRROR_ACTION_KEEP && version->match != newest;
    }
    return false;
}

const struct mirror_version *mirror_history_plan(struct mirror_history *source,
                                                 struct mirror_history *target,
                                                 const struct mirror_rules *rules)
{
    const struct mirror_version *unsent = plan_target(target, source->site, rules);
    if (unsent != NULL && !rules->is_failback)
        return unsent;
    bool is_below_match = false;
    for (size_t i = 0; i < source->count; i++) {
        struct mirror_version *version = &source->versions[i];
        if (version->match != NULL) {
            is_below_match = true;
            bool is_hidden = i == 0 && shows_removed_version(target, version);
            version->action = is_hidden ? MIRROR_ACTION_COPY : MIRROR_ACTION_NONE;
        } else {
            bool is_late = is_below_match || is_superseded(version, unsent);
            version->action = is_late ? MIRROR_ACTION_SKIP : MIRROR_ACTION_COPY;
        }
    }
    return NULL;
}
