/* Names of snapshots, and the references "BUCKET", "BUCKET@NAME" and "BUCKET@NAME~ID" (D112). */
#ifndef CATENA_BASE_SNAPSHOT_NAME_H
#define CATENA_BASE_SNAPSHOT_NAME_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bounds.h"
#include "base/slice.h"

/* For error messages: "a snapshot name has " SNAPSHOT_NAME_RULE. */
#define SNAPSHOT_NAME_RULE "1 to 40 characters: a-z, 0-9, and single hyphens between them"
#define SNAPSHOT_READ_ONLY                                                                         \
    "a snapshot is read-only, and has no uploads, locks or changes; use the bucket itself"

enum { SNAPSHOT_REF_BYTES = BOUND_BUCKET_NAME_MAX + 1 + BOUND_SNAPSHOT_NAME_BYTES + 1 + 20 };

struct snapshot_ref {
    struct slice bucket;
    struct slice name; /* empty: the bucket itself */
    uint64_t id;       /* 0: whichever snapshot has the name */
};

bool snapshot_name_is_valid(struct slice name);
/* What precedes the first '@', or the whole text. Nothing is validated. */
struct slice snapshot_ref_bucket(struct slice text);
/* Whether the text has an '@'. */
bool snapshot_is_named(struct slice text);
/* The slices point into the text. False if any part is malformed. */
bool snapshot_ref_parse(struct slice text, struct snapshot_ref *ret_ref);

#endif
