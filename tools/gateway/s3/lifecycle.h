/* Lifecycle rules of a bucket (PUT ?lifecycle): which objects end when, and after how long an
 * upload that nobody completes is aborted. Pure. Transitions are refused. */
#ifndef CATENA_TOOLS_GATEWAY_S3_LIFECYCLE_H
#define CATENA_TOOLS_GATEWAY_S3_LIFECYCLE_H

#include "tools/gateway/s3/error.h"
#include "tools/gateway/s3/tagging.h"

enum { GW_LIFECYCLE_RULES_MAX = 1000, GW_LIFECYCLE_ID_MAX = 255, GW_LIFECYCLE_PREFIX_MAX = 1024 };
#define GW_LIFECYCLE_DAY_MS (24ull * 60 * 60 * 1000)

struct gw_lifecycle_rule {
    char *id;
    bool is_enabled;
    bool has_filter; /* written as <Filter>, not as the older <Prefix> */
    bool has_and;
    char *prefix; /* NULL: every key */
    struct gw_tags tags;
    bool has_size_over;
    bool has_size_under;
    uint64_t size_over;
    uint64_t size_under;
    uint64_t expire_days; /* 0: not by days */
    bool has_expire_date;
    uint64_t expire_date_ms;
    uint64_t abort_days;      /* 0: uploads stay */
    char *marker;             /* ExpiredObjectDeleteMarker as it was sent, or NULL */
    char *noncurrent;         /* actions on noncurrent versions, as XML, or NULL */
    uint64_t noncurrent_days; /* 0: those stay */
    uint64_t noncurrent_kept; /* the newest of them stay whatever their age */
    /* Why some action of the rule would do nothing; S3_OK: all work. */
    enum s3_error flaw;
    const char *flaw_detail;
};
struct gw_lifecycle {
    struct gw_lifecycle_rule *rules;
    size_t count;
};

/* <LifecycleConfiguration>. S3_MalformedXML, S3_InvalidRequest, S3_InvalidArgument,
 * S3_NotImplemented. Release in every case. */
enum s3_error gw_lifecycle_from_xml(struct slice document, struct gw_lifecycle *ret_lifecycle,
                                    const char **ret_detail);
/* For rules that are being put: the error of the first action that would do nothing. Stored rules
 * may have such actions, and their others still count. */
enum s3_error gw_lifecycle_check(const struct gw_lifecycle *lifecycle, const char **ret_detail);
void gw_lifecycle_to_xml(const struct gw_lifecycle *lifecycle, struct text *out);
void gw_lifecycle_release(struct gw_lifecycle *lifecycle);

struct gw_lifecycle_object {
    const char *key;
    size_t key_length;
    uint64_t size;
    uint64_t mtime_ms;
    const struct gw_tags *tags; /* NULL: none */
};
/* When the object ends by the first rule that ends it, in ms since 1970; UINT64_MAX: never.
 * day_ms: the length of a day. With true days the end is rounded up to midnight UTC, as S3 does.
 * *ret_rule (if not NULL): the rule. */
uint64_t gw_lifecycle_expiry(const struct gw_lifecycle *lifecycle,
                             const struct gw_lifecycle_object *object, uint64_t day_ms,
                             const struct gw_lifecycle_rule **ret_rule);
/* The same for an upload of that key. */
uint64_t gw_lifecycle_abortion(const struct gw_lifecycle *lifecycle, const char *key,
                               size_t key_length, uint64_t created_ms, uint64_t day_ms,
                               const struct gw_lifecycle_rule **ret_rule);
/* A version or a delete marker, in a bucket that keeps them. */
struct gw_lifecycle_version {
    struct gw_lifecycle_object object;
    bool is_marker;
    bool is_newest;
    bool is_alone;        /* the key has no other */
    uint64_t replaced_ms; /* when the next one took its place; not of the newest */
    uint64_t newer;       /* noncurrent ones of the key that are newer */
};
/* When it is removed for good. Of the newest this is told of a delete marker alone: other objects
 * end by gw_lifecycle_expiry(), which puts a marker above them. */
uint64_t gw_lifecycle_removal(const struct gw_lifecycle *lifecycle,
                              const struct gw_lifecycle_version *version, uint64_t day_ms,
                              const struct gw_lifecycle_rule **ret_rule);
/* Whether an enabled rule filters by tags or sizes; those of encrypted objects are in the metadata
 * too. */
bool gw_lifecycle_needs_tags(const struct gw_lifecycle *lifecycle);
/* The earliest time at which a rule can delete something because of a write at `written_ms` or
 * later. It does not cover an old version that becomes current again. */
uint64_t gw_lifecycle_earliest(const struct gw_lifecycle *lifecycle, uint64_t written_ms,
                               uint64_t day_ms);

/* Each needs a listing of its own. The numbers are stored. */
enum gw_lifecycle_action {
    GW_LIFECYCLE_EXPIRE, /* objects */
    GW_LIFECYCLE_REMOVE, /* noncurrent versions and delete markers */
    GW_LIFECYCLE_ABORT,  /* multipart uploads */
    GW_LIFECYCLE_ACTIONS,
};
/* The first prefix of an enabled rule with that action that may have keys after `done`, or with
 * is_prefix, after all keys that begin with `done`. False: there is none. The rules own it. */
bool gw_lifecycle_next_prefix(const struct gw_lifecycle *lifecycle, enum gw_lifecycle_action action,
                              struct slice done, bool is_prefix, struct slice *ret_prefix);

#endif
