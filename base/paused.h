/* What a restore of the masters takes from the backup without putting it in force, until an
 * operator confirms it (D56): the parts of a bucket's configuration that delete objects or grant
 * access, and access keys that may have been revoked since.
 *
 * A paused section lies in the same document (base/sections.h) under its number plus PAUSED_OFFSET.
 * Gateways of every release keep such a section and do not obey it. A policy may deny as well as
 * allow, so one that denies everything takes the place of a paused policy.
 *
 * A rebuild without a backup cannot know which buckets had a policy, so it closes them all (R155).
 * A closed bucket has the paused section PAUSED_S3, and that denying policy whether or not one is
 * paused. A policy or lifecycle rules that are set meanwhile are paused too. */
#ifndef CATENA_BASE_PAUSED_H
#define CATENA_BASE_PAUSED_H

#include "base/text.h"

/* While an access key of this id exists, the masters give no secrets to gateways. It has no grants
 * and a random secret. Revoking it ends the pause, with a log item that every release knows. */
#define PAUSED_KEYS_ID "_paused-by-restore"
/* While an access key of this id exists, gateways refuse the requests that no bucket's policy
 * covers: ListBuckets, CreateBucket and STS. Otherwise it is like the one above. */
#define PAUSED_S3_ID "_closed-by-rebuild"

#define PAUSED_S3_MESSAGE                                                                          \
    "S3 is closed, because the masters were rebuilt and policies may be missing. An operator has " \
    "to set them again, and then run `catena admin restore-confirm`."
/* What only the masters store. Keep it in step with docs/guides/backup.md. */
#define PAUSED_NOT_ON_NODES                                                                        \
    "access keys with their policies; quotas; and of each bucket its policy, default and blocked " \
    "encryption, public access block, public access and ACL settings, lifecycle rules, snapshot "  \
    "schedules, CORS, website, notifications, tags, region and owner"

enum { PAUSED_OFFSET = 128 };

enum paused_kind {
    PAUSED_LIFECYCLE,
    PAUSED_POLICY,
    PAUSED_PUBLIC,
    PAUSED_ACLS,
    PAUSED_SCHEDULES,
    PAUSED_S3, /* it cannot be discarded */
    PAUSED_KINDS
};
/* Sets of kinds have the bit 1u << kind for each. */
#define PAUSED_ALL ((1u << PAUSED_KINDS) - 1)

/* "lifecycle", "policy", "public", "acls", "schedules", "s3". */
const char *paused_name(enum paused_kind kind);

/* The set of kinds that are paused in the document; 0 also if it is not a list of sections. */
unsigned paused_kinds(struct slice document);
/* The paused section, within the document; data is NULL if there is none. */
struct slice paused_section(struct slice document, enum paused_kind kind);
/* True if the paused section was set again by a gateway that does not know of pauses. */
bool paused_is_replaced(struct slice document, const char *bucket, enum paused_kind kind);

/* The number under which a section that is set now goes: its own, unless it has to wait until the
 * bucket is opened. */
unsigned paused_place(struct slice document, unsigned number);

/* Appends the document, closed. paused_begin() then adds the denying policy. */
void paused_close(struct slice document, const char *bucket, struct text *out);
/* Both append the changed document to `out`, or return false if nothing changes. */
bool paused_begin(struct slice document, const char *bucket, unsigned kinds, struct text *out);
/* Confirmed sections come into force, unless they were replaced; others are discarded. */
bool paused_end(struct slice document, const char *bucket, unsigned kinds, bool is_confirmed,
                struct text *out);

#endif
