/* Compares the versions of one key at two sites, and decides what a mirror does with each (D98).
 * Pure.
 *
 * Version ids differ between clusters, so versions are matched by their *origin*: the site where an
 * application wrote them, and their place there. A copy keeps the origin in its source id (R73),
 * so it is also recognized on its way back. */
#ifndef CATENA_TOOLS_CATENA_MIRROR_HISTORY_H
#define CATENA_TOOLS_CATENA_MIRROR_HISTORY_H

#include "base/slice.h"
#include "client/include/catena.h"

enum { MIRROR_SOURCE_ID_SIZE = 80 };

struct mirror_origin {
    uint64_t site;
    struct catena_version place;
};

enum mirror_action {
    MIRROR_ACTION_NONE,
    /* For versions of the source. */
    MIRROR_ACTION_COPY,
    MIRROR_ACTION_SKIP, /* the target lacks it, but has a later version that it would hide */
    /* For versions that only the target has. */
    MIRROR_ACTION_REMOVE,
    MIRROR_ACTION_KEEP, /* it did not come from this source, so it may be the only copy */
};

struct mirror_version {
    const struct catena_version_item *item;
    struct mirror_origin origin;
    uint64_t sender;                    /* the site that it was copied from; 0: it is an original */
    const struct mirror_version *match; /* the newest of the same origin at the other site */
    enum mirror_action action;
};

struct mirror_history {
    uint64_t site;
    struct mirror_version *versions; /* the newest first */
    size_t count;
};

struct mirror_rules {
    bool deletes;
    bool is_failback;
    uint64_t adopt_before_ms; /* older versions of the target count as copies from the source */
};

/* Identifies a key in a bucket of a cluster. Stored in source ids, so it must never change. A
 * bucket that is created again is another site, because it can repeat the places of the old one. */
uint64_t mirror_site(const char *cluster, const char *bucket, uint64_t created_ms,
                     struct slice key);
/* source_id: NULL, or the item's. One that no mirror wrote is ignored. */
struct mirror_version mirror_version_of(const struct catena_version_item *item,
                                        const char *source_id, uint64_t site);
/* For a copy of the version that `sender` holds. Returns `text`. */
const char *mirror_source_id(const struct mirror_version *version, uint64_t sender,
                             char text[MIRROR_SOURCE_ID_SIZE]);

/* Sets `match` on both sides. */
void mirror_history_match(struct mirror_history *source, struct mirror_history *target);
/* Cuts both matched histories below their newest common version whose place in the source is before
 * `changed`. False: they have none, and stay whole. */
bool mirror_history_trim(struct mirror_history *source, struct mirror_history *target,
                         struct catena_version changed);
/* Sets `action` in both matched histories. Returns NULL, or a version of the target that the source
 * has never had and that only a failback may hide: then nothing may be done. */
const struct mirror_version *mirror_history_plan(struct mirror_history *source,
                                                 struct mirror_history *target,
                                                 const struct mirror_rules *rules);

#endif
