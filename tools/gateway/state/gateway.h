/* What the files of the gateway share: the gateway itself, and one request in work (struct s3).
 * What can be done with them stands in the headers of those files. */
#ifndef CATENA_TOOLS_GATEWAY_GATEWAY_H
#define CATENA_TOOLS_GATEWAY_GATEWAY_H

#include <pthread.h>
#include <stdatomic.h>

#include "client/include/catena.h"
#include "tools/gateway/http/http.h"
#include "tools/gateway/md5/streams.h"
#include "tools/gateway/s3/aws_chunked.h"
#include "tools/gateway/s3/inputs.h"
#include "tools/gateway/s3/meta.h"
#include "tools/gateway/s3/policy/policy_budget.h"
#include "tools/gateway/s3/route.h"
#include "tools/gateway/s3/sigv2.h"
#include "tools/gateway/state/bucket_config.h"
#include "tools/gateway/state/keys.h"
#include "tools/gateway/state/metrics.h"
#include "tools/gateway/state/signing_keys.h"
#include "tools/shared/bucket_table.h"
#include "tools/shared/key_ring.h"

#define GW_OBJECT_BYTES_MAX (5ull << 30) /* of one PUT */
#define GW_HOST_ID "catena"              /* x-amz-id-2 */
#define GW_WARNING_HEADER "x-catena-warning"
#define GW_OWNER_HEADER "x-amz-expected-bucket-owner"

enum {
    GW_DOCUMENT_BYTES_MAX = 2 << 20, /* XML in a request */
    GW_SMALL_BYTES = 64 * 1024,      /* values up to this are put in one message */
    GW_UPLOAD_BYTES = 256 * 1024, /* for each large one: two chunks, a buffer, what is left free */
    GW_CONDITION_TRIES = 128,     /* a power of two */
    GW_URL_SIZE = 320,
    GW_PLACE_GROUPS = 1024, /* keys and addresses, by their hashes */
};

struct gw_config {
    const char *region;
    struct gw_hosts hosts;
    const char *website_domain;   /* BUCKET.domain names a website; NULL: none */
    const char *admin_hosts;      /* names under which the administrator's page is shown, too */
    char public_url[GW_URL_SIZE]; /* of the S3 listener, without a path; "": not set */
    bool is_region_strict;
    enum sigv2_mode sigv2;
    bool is_acl_rejected;
    bool is_public_allowed; /* owners may make a bucket public by its ACL */
    uint64_t keys_max_age_us;
    bool is_access_logged;
    bool is_audit_required; /* while the audit log cannot be written, nothing is done */
    bool is_tls;
    bool is_admin_tls;
    uint64_t queue_delay_max_us; /* beyond it, requests that need a worker are refused */
    uint64_t answer_after_us;    /* of a copy: then its answer begins */
};

/* Of requests of known senders that are worked on, and who has them. */
struct gw_places {
    uint32_t most;
    atomic_uint used;
    atomic_uint by_address[GW_PLACE_GROUPS];
    atomic_uint by_key[GW_PLACE_GROUPS];
};

/* The first one that knows a name decides. */
enum gw_key_source { GW_KEYS_OF_FILE, GW_KEYS_OF_MASTERS, GW_KEY_SOURCES };

/* Shared by the requests that use it: SIGHUP or a change in the masters replaces the table. */
struct gw_key_table {
    atomic_uint references;
    struct gw_keys *keys;
    struct gw_signing_keys *signing_keys; /* of its secrets */
};

struct compound;
struct gw_audit;
struct gw_lifecycle_worker;
struct gw_notifier;
struct gw_policy_shortlists;
struct gw_targets;
struct post;
struct s3;
struct slow;
struct sts_federation;
struct sts_session;
struct tls;
struct website_read;

struct gateway {
    struct gw_config config;
    struct catena_client *client;
    struct gw_metrics *metrics;
    struct md5_pool *md5_pool;
    struct gw_audit *audit; /* NULL: none */
    struct tls *identity;   /* its certificate in the cluster, for metrics; NULL: none */
    pthread_mutex_t keys_mutex;
    struct gw_key_table *keys[GW_KEY_SOURCES];
    struct gw_key_uses *key_uses;
    struct key_ring *ring; /* to encrypt with; NULL: none. With keys_mutex */
    atomic_bool may_seal;  /* the cluster keeps encrypted objects from programs of before */
    atomic_bool is_closed; /* the masters have the key PAUSED_S3_ID (R155) */
    atomic_uint_fast64_t keys_asked_us; /* when the masters last said that they are current */
    struct gw_bucket_table *buckets;
    struct gw_bucket_configs *bucket_configs;
    struct gw_bucket_usage *usage;
    struct gw_readiness *readiness;
    struct gw_lifecycle_worker *lifecycle;
    struct gw_targets *targets;   /* of notifications */
    struct gw_notifier *notifier; /* NULL without a file of targets */
    struct gw_overview *overview; /* for the administrator's page */
    struct gw_capacity *capacity; /* NULL without an admin port */
    struct api_operator *api;     /* NULL: the admin API is off */
    const char *address;          /* of the S3 listener, as bound */
    uint32_t port;                /* of the service */
    atomic_uint admin_port;       /* of that page; 0: there is none */
    _Atomic int64_t
        https_begin_s;           /* since 1970: the whole chain of --tls-cert is valid from then */
    _Atomic int64_t https_end_s; /* and until then; 0: there is none */
    bool has_alarms;             /* as last reported (alarms.h) */
    atomic_bool is_draining;
    atomic_bool is_drained;  /* the drain has ended, and no S3 request may start */
    atomic_uint api_changes; /* in flight; a graceful shutdown waits for their responses */
    struct gw_places requests;
    struct gw_places uploads;     /* the large ones among them: each needs memory */
    atomic_uint strangers;        /* requests of others, until their bodies are whole */
    atomic_size_t compound_bytes; /* of memory that transactions and multi-gets hold */
    uint64_t id_base;             /* of request ids */
    atomic_uint_fast64_t id_next;
    struct sts_federation *federation; /* NULL without --sts-roles */
};

/* A value on its way in: hashed, checked, staged; visible only after sink_commit. */
struct sink {
    struct catena_put_stream *stream; /* NULL while the value is small */
    bool was_staged;                  /* so it is not in `small` */
    bool is_record;                   /* it is appended to its object */
    bool is_repeat;                   /* its request has committed before, so nothing is kept */
    uint32_t part_number;             /* not 0: a part of `upload` */
    struct catena_upload_id upload;
    uint8_t *small;
    size_t small_length;
    size_t small_capacity;
    uint64_t length;
    struct md5_stream *md5;
    struct gw_checksum *checksum;
    enum gw_checksum_kind checksum_kind;
    uint8_t md5_value[MD5_BYTES];
    uint8_t sha256[MD5_SHA256_BYTES];
    char md5_hex[33];
    struct sealing *sealing; /* NULL: it is stored as it comes */
};

/* What the request says about its body. */
struct body_rules {
    bool is_aws_chunked;
    struct aws_chunked decoder;
    bool has_ended;          /* the decoder's end was seen */
    uint64_t decoded_length; /* UINT64_MAX: not said */
    bool has_md5;
    uint8_t md5[16];
    bool has_sha256;
    uint8_t sha256[32];
    enum gw_checksum_kind checksum_kind;
    bool is_checksum_in_trailer;
    char checksum[GW_CHECKSUM_TEXT_SIZE]; /* base64, "" if in the trailer */
    /* Takes the decoded bytes as they arrive, instead of the document. Mostly NULL. */
    enum s3_error (*consume)(struct s3 *s3, struct slice bytes);
};

/* What the client library said to a request that waits for it without a worker. */
struct early {
    bool has_ended;
    bool was_checked; /* a stat has shown that the conditions of this get hold */
    enum catena_status status;
    struct catena_info info; /* with its metadata */
    struct catena_reason reason;
};

/* Whose keys a request uses: encryption.h. */
enum { ENCRYPTION_MD5_SIZE = 25 };
struct encryption {
    enum sealed_by by; /* what it stores */
    bool is_settled;   /* the bucket's default has been looked at */
    bool has_key;      /* a customer's came with the request */
    bool has_source_key;
    uint8_t key[SEAL_KEY_BYTES];
    uint8_t source_key[SEAL_KEY_BYTES]; /* of what is copied */
    char md5[ENCRYPTION_MD5_SIZE];      /* of the first, base64 */
};

/* Which of the places for requests one has. */
enum place { PLACE_NONE, PLACE_STRANGER, PLACE_KNOWN };

/* One request in work. */
struct s3 {
    struct gateway *gateway;
    bool is_known;          /* by its key, which may do this */
    enum place place;       /* among the requests that are under way */
    uint32_t upload_places; /* that it has, with PLACE_KNOWN */
    uint32_t address_group;
    uint32_t key_group;
    struct http_exchange *exchange;
    const struct gw_request *request;
    struct gw_query query;
    struct gw_route route;
    struct gw_snapshot *source_snapshot; /* that x-amz-copy-source names; mostly NULL */
    struct catena_version version; /* of the object, asked for by its id; {0, 0}: the newest */
    char request_id[17];
    struct gw_key_table *keys;
    const struct gw_key *key; /* NULL: anonymous */
    const char *secret;       /* the one of the key's that the request was signed with */
    bool is_audit_stuck;      /* refused for that */
    bool must_be_public;      /* no right of a key allows it: the bucket has to */
    bool hides_absence;       /* who may not list is not told what is missing */
    bool must_have_acl;       /* the object, one that lets everybody read it; until it was seen */
    bool must_be_missing;     /* the caller may learn that, but may not read the object */
    bool must_be_judged;      /* by a worker, who knows what the bucket allows */
    bool must_resolve_alias;  /* nothing is authorized until a worker knows which bucket is meant */
    bool must_judge_document; /* the operation asks the policy, which speaks of what that says */
    struct gw_bucket_terms *terms; /* by which it was judged; NULL: none */
    enum catena_status unjudged;   /* why the policy could not be asked; CATENA_OK: it was */
    bool has_judged_tags;          /* a decision rests on its object's tags: see s3_judge_found() */
    struct gw_policy_budget budget;          /* for policies; a nested request uses its parent's */
    struct gw_policy_shortlists *shortlists; /* of DeleteObjects and ListBuckets; else NULL */
    const struct gw_tags *inherited_tags;    /* that a copy takes from its source; NULL: none */
    const struct gw_meta *kept; /* of the object that is renamed or appended to; NULL: none */
    const char *const *implied; /* as in struct gw_policy_question; mostly NULL */
    bool has_public_acl; /* it asks that everybody may read the new object, and that counts */
    /* With temporary credentials, `key` is their parent. */
    struct sts_session *session;      /* NULL: a permanent key, or anonymous */
    struct gw_policy *session_policy; /* must allow every action too; NULL: none */
    struct sts_session *issued;       /* by this request, for the audit log; mostly NULL */
    struct sigv4 sigv4;
    bool is_sigv4;
    bool counts_as_secure;          /* asks on the admin port about S3, which has HTTPS */
    struct gw_request presigned;    /* with the headers that came as parameters */
    enum s3_error error;            /* of what was answered, for the log */
    const struct gw_route *subject; /* of an error, while it is answered; NULL: route */
    const char *named; /* an element that errors have besides, such as Condition; NULL: none */
    char named_value[128];
    enum s3_error deferred; /* to be answered by a worker */
    const char *detail;     /* of an error that comes from the body, or was deferred; may be NULL */
    bool has_cors;          /* the headers were added, or are not wanted */
    struct post *post;      /* a form upload; NULL otherwise */
    struct compound *compound; /* a transaction or multi-get; NULL otherwise */
    struct s3 *parent; /* of a nested request (atomic/nested.h), which borrows its credentials */
    size_t index;      /* of a nested request among those of its parent */
    /* Of a transaction: whether it has committed before. It blocks. NULL for other requests. */
    bool (*is_repeat)(struct s3 *s3);
    /* Of a transaction that lacks a bucket: true if that must not be its answer. It blocks. */
    bool (*outlives_bucket)(struct s3 *s3);
    struct body_rules body;
    bool wants_document; /* the body is XML for the operation, kept whole */
    struct text document;
    struct sink sink;
    bool has_sink;
    struct catena_upload_id upload; /* of an operation on a multipart upload */
    uint32_t part_number;
    bool is_append;
    uint64_t append_offset; /* 0 for other requests */
    bool is_admitted;       /* to the queues of the workers */
    bool is_body_taken;     /* by start */
    struct early early;
    struct encryption encryption;
    struct gw_lock_request lock;
    bool is_bypassing; /* retention in governance mode: it asks to, and may */
    struct slow *slow; /* work that may outlast the client's patience; mostly NULL */
    struct website_read *website_read; /* set while a website reads an object; mostly NULL */
    struct catena_get_stream *download;
    struct opened *opened; /* of an encrypted object; NULL: the stream has its bytes */
    uint8_t *value;        /* that came with the answer */
    size_t value_length;
    const uint8_t *first; /* of a download, lent: read before the answer begins */
    size_t first_length;
    uint64_t download_rest; /* not counting `first` */
};

/* The header, if the request has it and its operation obeys it. A form has none until its fields
 * have taken the place of its headers. */
static inline const char *s3_input(const struct s3 *s3, enum gw_input input)
{
    if (s3->post != NULL && s3->request == http_request(s3->exchange))
        return NULL;
    return gw_input_header(input, s3->route.operation, s3->request);
}

#endif
