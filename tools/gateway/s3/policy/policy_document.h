/* Policies of buckets, keys and sessions as documents: what is read here is known to have all
 * elements, in forms that policy.c judges by. Everything else is refused with its name, because a
 * statement that is ignored grants or denies something that nobody expects. Pure. */
#ifndef CATENA_TOOLS_GATEWAY_S3_POLICY_DOCUMENT_H
#define CATENA_TOOLS_GATEWAY_S3_POLICY_DOCUMENT_H

#include <cjson/cJSON.h>

#include "tools/gateway/s3/error.h"
#include "tools/gateway/text/request.h"

#define GW_ACCOUNT "catena" /* which all keys belong to: the owner in documents */
#define GW_ROLE_ARN "arn:aws:iam::" GW_ACCOUNT ":role/"

enum {
    GW_BUCKET_POLICY_BYTES_MAX = 20 * 1024,
    GW_POLICY_QUICK_BYTES_MAX = 4 * 1024,
    GW_POLICY_QUICK_SEARCHES_MAX = 16, /* parts between two stars, in all its resources */
    GW_POLICY_PROBLEM_SIZE = 384,
};

/* Never changes after it was read. */
struct gw_policy {
    cJSON *root;
    const cJSON *statements; /* one, or a list */
    bool has_object_tags;    /* conditions speak of the tags that an object has */
    bool has_request_tags;   /* of those that a request brings */
    bool has_lock_terms;     /* of the retention or legal hold that it asks for */
    bool is_slow; /* to judge by: it is long, searches keys often, or has patterns for headers */
    bool needs_level_6; /* gateways of older releases cannot read it, and so deny everything */
    bool needs_level_9; /* likewise, for a bucket policy that names an action on snapshots */
    bool is_identity;   /* of a key or a session: its statements have no principal */
    char *account;
    size_t bytes;    /* of memory, at most */
    size_t length;   /* of the document */
    uint64_t serial; /* no other policy of this process has it */
};

/* What a policy is refused for. */
struct gw_policy_problem {
    const char *element;               /* "Principal", "Action" and so on */
    char text[GW_POLICY_PROBLEM_SIZE]; /* ends with the line and column */
};

/* account: whose keys principals may name. S3_MalformedPolicy: it is none, or says nothing about
 * this bucket; S3_NotImplemented: it wants what the gateway cannot do. */
enum s3_error gw_policy_read(struct slice document, const char *bucket, const char *account,
                             struct gw_policy **ret_policy, struct gw_policy_problem *problem);
/* For a policy that is being put. It also refuses principals and accounts that no request can have,
 * which a stored policy may contain. */
enum s3_error gw_policy_read_new(struct slice document, const char *bucket, const char *account,
                                 struct gw_policy **ret_policy, struct gw_policy_problem *problem);
/* For the policy of an access key or a session. It has no principals and may name any bucket.
 * Actions and resources of some other AWS services are accepted, and match no S3 request. */
enum s3_error gw_policy_read_identity(struct slice document, const char *account,
                                      struct gw_policy **ret_policy,
                                      struct gw_policy_problem *problem);
/* The same without the slow search for misspelled actions, for a session policy, which is read on
 * every request. It is safe for any input: an unknown action matches nothing. */
enum s3_error gw_policy_reread_identity(struct slice document, const char *account,
                                        struct gw_policy **ret_policy,
                                        struct gw_policy_problem *problem);
void gw_policy_free(struct gw_policy *policy); /* NULL is fine */

/* ---- of a statement ---- */
struct gw_policy_element {
    const cJSON *values; /* NULL: the statement has neither form */
    bool is_negated;
};
/* An element that has two forms, by the name of the negated one: "NotAction" also finds Action. */
struct gw_policy_element gw_policy_element(const cJSON *statement, const char *negated_name);
bool gw_policy_denies(const cJSON *statement);
bool gw_policy_is_for_everybody(const struct gw_policy *policy, const cJSON *statement);
/* "GetObject" of "s3:GetObject", and "*" of "*". NULL: an action of something else. */
const char *gw_policy_action(const char *value);
/* Whether a value of Action covers `action`: "GetObject" of S3, or "sts:AssumeRole". */
bool gw_policy_action_matches(const char *value, const char *action);
/* "BUCKET/KEY" of "arn:aws:s3:::BUCKET/KEY", and "*" of "*". NULL: no resource of S3. */
const char *gw_policy_resource(const char *value);

#endif
