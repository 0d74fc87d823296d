#include "tools/catena/history/history.h"

#include <stdlib.h>

#include "base/buf.h"
#include "tools/catena/common/versions.h"

/* ---- matching ---- */

struct entry {
    struct slice name;
    size_t index;
};

static int by_name(const void *left, const void *right)
{
    return slice_compare(((const struct entry *)left)->name, ((const struct entry *)right)->name);
}

/* Returns whether all names of `other` differ. */
static bool find_matches(struct history *own, const struct history *other)
{
    struct entry *entries = mem_calloc(other->count + 1, sizeof *entries);
    size_t count = 0;
    for (size_t i = 0; i < other->count; i++)
        entries[i] = (struct entry){other->versions[i].name, i};
    qsort(entries, other->count, sizeof *entries, by_name);
    for (size_t i = 0; i < other->count; i++) {
        if (count == 0 || by_name(&entries[count - 1], &entries[i]) != 0)
            entries[count++] = entries[i];
        else if (entries[i].index < entries[count - 1].index)
            entries[count - 1] = entries[i];
    }
    for (size_t i = 0; i < own->count; i++) {
        const struct entry wanted = {.name = own->versions[i].name};
        const struct entry *found = bsearch(&wanted, entries, count, sizeof *entries, by_name);
        own->versions[i].match = found == NULL ? NULL : &other->versions[found->index];
    }
    mem_free(entries);
    return count == other->count;
}

bool history_match(struct history *source, struct history *target)
{
    (void)find_matches(source, target);
    return find_matches(target, source);
}

bool history_trim(struct history *source, struct history *target, struct catena_version changed)
{
    for (size_t i = 0; i < source->count; i++) {
        const struct history_version *version = &source->versions[i];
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
static const struct history_version *plan_target(struct history *target, uint64_t source_site,
                                                 const struct history_rules *rules)
{
    const struct history_version *unsent = NULL;
    for (size_t i = target->count; i-- > 0;) {
        struct history_version *version = &target->versions[i];
        version->action = HISTORY_NONE;
        if (version->match != NULL) {
            unsent = NULL;
        } else if (version->sender != source_site &&
                   version->item->mtime_ms >= rules->adopt_before_ms) {
            version->action = HISTORY_KEEP;
            unsent = version;
        } else if (rules->deletes) {
            version->action = HISTORY_REMOVE;
        }
    }
    return unsent;
}

/* The target's site replaced this version with one that it never sent, and then dropped it. */
static bool is_superseded(const struct history_version *version,
                          const struct history_version *unsent)
{
    return unsent != NULL && version->origin.site == unsent->origin.site &&
           versions_before(version->origin.place, unsent->origin.place);
}

/* A version that the source has removed may remain the target's newest. */
static bool shows_removed_version(const struct history *target,
                                  const struct history_version *newest)
{
    for (size_t i = 0; i < target->count; i++) {
        const struct history_version *version = &target->versions[i];
        if (version->action != HISTORY_REMOVE)
            return version->action != HISTORY_KEEP && version->match != newest;
    }
    return false;
}

const struct history_version *history_plan(struct history *source, struct history *target,
                                           const struct history_rules *rules)
{
    const struct history_version *unsent = plan_target(target, source->site, rules);
    if (unsent != NULL && !rules->is_failback)
        return unsent;
    bool is_below_match = false;
    for (size_t i = 0; i < source->count; i++) {
        struct history_version *version = &source->versions[i];
        if (version->match != NULL) {
            is_below_match = true;
            bool is_hidden = i == 0 && shows_removed_version(target, version);
            version->action = is_hidden ? HISTORY_COPY : HISTORY_NONE;
        } else {
            bool is_late = is_below_match || is_superseded(version, unsent);
            version->action = is_late ? HISTORY_SKIP : HISTORY_COPY;
        }
    }
    return NULL;
}
