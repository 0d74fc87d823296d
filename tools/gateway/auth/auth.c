/* Authorization: what the key that signed a request may do. */
#include "tools/gateway/auth/auth.h"

#include <stdlib.h>

#include "base/contract.h"
#include "base/system/clock.h"
#include "tools/gateway/auth/policy_context.h"
#include "tools/gateway/response/respond.h"
#include "tools/gateway/response/stored_meta.h"
#include "tools/gateway/response/version.h"
#include "tools/gateway/s3/append.h"
#include "tools/gateway/s3/policy/actions.h"
#include "tools/gateway/s3/policy/policy.h"
#include "tools/gateway/s3/tag_rules.h"
#include "tools/gateway/text/encode.h"

enum { DAY_MS = 86400000, DAYS_SIZE = 24 };

bool s3_may(const struct s3 *s3, const char *bucket, enum gw_right right)
{
    return s3->key != NULL && gw_key_right(s3->key, bucket) >= right;
}

/* Headers of the answer that the asker chooses: only for those who sign. */
static bool overrides_headers(const struct s3 *s3)
{
    for (size_t i = 0; i < s3->query.count; i++) {
        if (gw_starts_with(s3->query.parameters[i].name, "response-"))
            return true;
    }
    return false;
}

/* It would say so, whether such an ACL counts here or not. */
static bool has_public_acl(const struct s3 *s3)
{
    const char *acl = gw_header(s3->request, "x-amz-acl");
    return acl != NULL &&
           (gw_starts_with(acl, "public-read") || strcmp(acl, "authenticated-read") == 0);
}

/* It writes into an upload that is there; the action may also be the reading of a part's source. */
static bool goes_on(enum gw_operation operation, const char *action)
{
    return strcmp(action, "PutObject") == 0 &&
           (operation == GW_OPERATION_UPLOAD_PART || operation == GW_OPERATION_UPLOAD_PART_COPY ||
            operation == GW_OPERATION_COMPLETE_UPLOAD);
}

/* Those of that version, or of the object as it is, if it is there. */
static enum catena_status load_object_tags(const struct s3 *s3, const char *bucket,
                                           struct slice key, struct catena_version id,
                                           struct gw_tags *ret_tags)
{
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    struct catena_info info = {0};
    struct gw_meta meta;
    options.id = id;
    enum catena_status status =
        catena_stat(s3->gateway->client, bucket, key.data, key.length, &options, &info);
    if (status == CATENA_OK) {
        s3_decode_meta(&info, &meta);
        gw_tags_copy(&meta.tags, ret_tags);
        gw_meta_release(&meta);
    }
    catena_info_release(&info); /* also that of a delete marker */
    return status == CATENA_NO_KEY || status == CATENA_NO_BUCKET ? CATENA_OK : status;
}

/* The tags that the operation will store, from where it takes them: what it ignores does not count.
 * What cannot be read is refused by the operation. */
static void read_request_tags(const struct s3 *s3, struct gw_tags *ret_tags)
{
    enum gw_operation operation = s3->route.operation;
    const char *header = gw_header(s3->request, "x-amz-tagging");
    const char *field = gw_header(s3->request, "tagging");
    const char *ignored = NULL;
    if (s3->inherited_tags != NULL) {
        gw_tags_copy(s3->inherited_tags, ret_tags);
    } else if (operation == GW_OPERATION_PUT_TAGGING) {
        (void)gw_tags_from_xml(slice_of(s3->document.data, s3->document.length), GW_TAGS_OBJECT_MAX,
                               ret_tags, &ignored);
    } else if (operation == GW_OPERATION_POST_OBJECT) {
        if (field != NULL)
            (void)gw_tags_from_xml(slice_of_text(field), GW_TAGS_OBJECT_MAX, ret_tags, &ignored);
    } else if (header != NULL && gw_operation_has(operation, GW_MAKES_OBJECT)) {
        (void)gw_tags_from_header(header, GW_TAGS_OBJECT_MAX, ret_tags, &ignored);
    }
}

static struct gw_policy_question question_of(const struct s3 *s3,
                                             const struct gw_bucket_terms *terms,
                                             const char *bucket, const char *action,
                                             struct slice key)
{
    struct gw_policy_question question = s3_policy_context(s3);
    question.action = action;
    question.bucket = bucket;
    question.key = key;
    question.is_restricted = terms->is_restricted;
    question.is_begun = goes_on(s3->route.operation, action);
    return question;
}

/* Headers are read here, since the policy is asked before they are checked. A day that has begun
 * counts, or a limit of days could be passed by nearly one. */
static void add_lock_terms(const struct s3 *s3, struct gw_policy_question *question,
                           char days[DAYS_SIZE])
{
    struct gw_lock_request lock = s3->lock;
    const char *ignored = NULL;
    if (gw_operation_has(s3->route.operation, GW_MAKES_OBJECT))
        (void)gw_lock_from_headers(s3->request, &lock, &ignored);
    question->legal_hold = gw_lock_request_hold(&lock);
    question->lock_mode = gw_retention_name(lock.protection.mode);
    uint64_t now_ms = clock_wall_ms();
    uint64_t left_ms = lock.protection.until_ms > now_ms ? lock.protection.until_ms - now_ms : 0;
    if (question->lock_mode != NULL)
        question->lock_days = text_format(days, DAYS_SIZE, "%llu",
                                          (unsigned long long)((left_ms + DAY_MS - 1) / DAY_MS));
}

bool s3_may_see(const struct s3 *s3, const char *action, const struct gw_tags *tags)
{
    const struct gw_route *route = &s3->route;
    enum gw_verdict verdict = GW_VERDICT_NONE;
    if (s3->terms != NULL && s3->terms->policy != NULL) {
        struct gw_policy_question question = question_of(s3, s3->terms, route->bucket, action,
                                                         slice_of(route->key, route->key_length));
        question.object_tags = tags;
        verdict = gw_policy_judge(s3->terms->policy, &question);
        question.action = route->has_version ? gw_version_action(action) : NULL;
        if (question.action != NULL && verdict != GW_VERDICT_DENY)
            verdict = gw_policy_judge(s3->terms->policy, &question);
    }
    return verdict == GW_VERDICT_ALLOW ||
           (verdict == GW_VERDICT_NONE && s3_may(s3, route->bucket, GW_RIGHT_READ));
}

bool s3_has_slow_policy(const struct s3 *s3)
{
    return s3->terms != NULL && s3->terms->policy != NULL && s3->terms->policy->is_slow;
}

/* The request's own object, or one of those that its document names. */
static bool is_of_route(const struct s3 *s3, const struct s3_access *access)
{
    const struct gw_route *route = &s3->route;
    return strcmp(access->bucket, route->bucket) == 0 &&
           (route->key_length == 0 ||
            slice_equal(access->key, slice_of(route->key, route->key_length)));
}

/* Conditions such as s3:prefix are about parameters that only listings obey. Other requests could
 * carry any value. */
static bool is_listing(enum gw_operation operation)
{
    return operation == GW_OPERATION_LIST_V1 || operation == GW_OPERATION_LIST_V2 ||
           operation == GW_OPERATION_LIST_VERSIONS || operation == GW_OPERATION_LIST_UPLOADS;
}

/* What the bucket's policy says to one action. Blocks if it has to read the object's tags. */
static enum gw_verdict ask_policy(struct s3 *s3, const struct gw_bucket_terms *terms,
                                  const struct s3_access *access, const char *action)
{
    static const struct gw_query no_query = {0};
    if (terms == NULL || *action == '\0')
        return GW_VERDICT_NONE;
    if (terms->is_closed ||
        (terms->blocks_acls && gw_starts_with(action, "Put") && has_public_acl(s3)))
        return GW_VERDICT_DENY;
    if (terms->policy == NULL)
        return GW_VERDICT_NONE;
    struct gw_tags object_tags = {0};
    struct gw_tags request_tags = {0};
    enum catena_status status = CATENA_OK;
    if (access->key.length > 0 && gw_policy_reads_object_tags(terms->policy, action)) {
        s3->has_judged_tags = s3->has_judged_tags || is_of_route(s3, access);
        if (access->tags == NULL)
            status = load_object_tags(s3, access->bucket, access->key, access->id, &object_tags);
    }
    if (terms->policy->has_request_tags && gw_starts_with(action, "Put"))
        read_request_tags(s3, &request_tags);
    struct gw_policy_question question =
        question_of(s3, terms, access->bucket, action, access->key);
    char days[DAYS_SIZE];
    if (!is_listing(s3->route.operation))
        question.query = &no_query;
    question.object_tags = access->tags != NULL ? access->tags : &object_tags;
    question.request_tags = &request_tags;
    if (terms->policy->has_lock_terms)
        add_lock_terms(s3, &question, days);
    enum gw_verdict verdict = gw_policy_judge(terms->policy, &question);
    gw_tags_release(&object_tags);
    gw_tags_release(&request_tags);
    if (status == CATENA_OK)
        return verdict;
    s3->unjudged = status;
    return GW_VERDICT_DENY;
}

/* Why not: the policy says so, or it could not be asked. */
static enum s3_error denial(const struct s3 *s3)
{
    return s3->unjudged == CATENA_OK ? S3_AccessDenied : s3_error_of_status(s3->unjudged);
}

static enum gw_verdict both(enum gw_verdict a, enum gw_verdict b)
{
    if (a == GW_VERDICT_DENY || b == GW_VERDICT_DENY)
        return GW_VERDICT_DENY;
    return a == b ? a : GW_VERDICT_NONE;
}

/* Versions have actions of their own. What a policy denies to do with an object it denies here for
 * them too: else `versionId=null` would be a way around it. */
static enum gw_verdict ask_policy_of_object(struct s3 *s3, const struct gw_bucket_terms *terms,
                                            const struct s3_access *access, bool has_version)
{
    enum gw_verdict verdict = ask_policy(s3, terms, access, access->action);
    const char *of_version = has_version ? gw_version_action(access->action) : NULL;
    return of_version == NULL || verdict == GW_VERDICT_DENY
               ? verdict
               : ask_policy(s3, terms, access, of_version);
}

/* tags: as in struct s3_access. */
static struct s3_access access_of_route(const struct s3 *s3, const char *action,
                                        const struct gw_tags *tags)
{
    const struct gw_route *route = &s3->route;
    return (struct s3_access){.bucket = route->bucket,
                              .key = slice_of(route->key, route->key_length),
                              .id = s3->version,
                              .action = action,
                              .tags = tags};
}

static enum gw_verdict ask_policy_of_route(struct s3 *s3, const struct gw_bucket_terms *terms,
                                           const struct gw_tags *tags)
{
    const char *beside[GW_ACTIONS_BESIDE + 1];
    const struct gw_route *route = &s3->route;
    /* Whoever may change the policy may always do so: nobody is locked out for good. */
    if (route->sub_resource != NULL && gw_starts_with(route->sub_resource, "policy") &&
        s3_may(s3, route->bucket, GW_RIGHT_OWNER))
        return GW_VERDICT_NONE;
    const struct gw_permission *permission = gw_permission_of(route);
    if (permission == NULL) /* no operation passes a policy for lack of a row */
        return route->operation == GW_OPERATION_NONE ? GW_VERDICT_NONE : GW_VERDICT_DENY;
    struct s3_access access = access_of_route(s3, permission->action, tags);
    enum gw_verdict verdict = ask_policy_of_object(s3, terms, &access, route->has_version);
    gw_actions_beside(route->operation, s3->request,
                      s3->inherited_tags != NULL && s3->inherited_tags->count > 0, beside);
    for (size_t i = 0; beside[i] != NULL; i++) {
        access.action = beside[i];
        verdict = both(verdict, ask_policy_of_object(s3, terms, &access, route->has_version));
    }
    return verdict;
}

static bool is_allowed(const struct s3 *s3, enum gw_verdict verdict, const char *bucket,
                       enum gw_right right)
{
    /* As in s3_authorize: else "s3:*" for everybody would let anybody free locked versions. */
    if (s3->key == NULL && right == GW_RIGHT_OWNER)
        return false;
    return verdict == GW_VERDICT_ALLOW || (verdict == GW_VERDICT_NONE && s3_may(s3, bucket, right));
}

/* A bucket that is missing has no terms; whoever needs it will say so. */
static enum s3_error load_terms(struct s3 *s3, const char *bucket,
                                struct gw_bucket_terms **ret_terms)
{
    *ret_terms = NULL;
    enum catena_status status = gw_bucket_terms_load(s3->gateway, bucket, ret_terms);
    return status == CATENA_NO_BUCKET ? S3_OK : s3_error_of_status(status);
}

enum s3_error s3_judge_access(struct s3 *s3, const struct s3_access *access)
{
    struct gw_bucket_terms *terms;
    enum s3_error error = load_terms(s3, access->bucket, &terms);
    if (error != S3_OK)
        return error;
    s3->unjudged = CATENA_OK;
    enum gw_verdict verdict = ask_policy_of_object(s3, terms, access, s3_has_version(access->id));
    gw_bucket_terms_drop(terms);
    return is_allowed(s3, verdict, access->bucket, access->right) ? S3_OK : denial(s3);
}

enum s3_error s3_judge_object(struct s3 *s3, const char *bucket, const char *action,
                              struct slice key, struct catena_version id, enum gw_right right)
{
    const struct s3_access access = {
        .bucket = bucket, .key = key, .id = id, .action = action, .right = right};
    return s3_judge_access(s3, &access);
}

/* A listing with this prefix, and with the delimiter "/" if is_folder. */
static bool may_list(const struct s3 *s3, const struct gw_bucket_terms *terms, const char *bucket,
                     struct slice prefix, bool is_folder)
{
    enum gw_verdict verdict = GW_VERDICT_NONE;
    if (terms != NULL && terms->policy != NULL) {
        char text[GW_KEY_BYTES_MAX + 1];
        char names[][sizeof "delimiter"] = {"prefix", "delimiter", "/"};
        struct gw_parameter parameters[] = {{names[0], text, true}, {names[1], names[2], true}};
        const struct gw_query query = {.parameters = parameters, .count = is_folder ? 2 : 1};
        struct gw_policy_question question =
            question_of(s3, terms, bucket, "ListBucket", slice_of(NULL, 0));
        memcpy(text, prefix.data, prefix.length);
        text[prefix.length] = '\0';
        question.query = &query;
        verdict = gw_policy_judge(terms->policy, &question);
    }
    return is_allowed(s3, verdict, bucket, GW_RIGHT_READ) ||
           (verdict == GW_VERDICT_NONE && terms != NULL && (terms->is_public || terms->is_listed));
}

/* By a listing of the key itself, or of the folder that it would be in. The request's own
 * parameters do not count: a GET could claim any prefix. */
static bool may_know_absence(const struct s3 *s3, const struct gw_bucket_terms *terms,
                             const char *bucket, struct slice key)
{
    PRE(key.length <= GW_KEY_BYTES_MAX);
    struct slice folder = key;
    while (folder.length > 0 && folder.data[folder.length - 1] != '/')
        folder.length--;
    return may_list(s3, terms, bucket, key, false) || may_list(s3, terms, bucket, folder, true);
}

bool s3_may_know_absence(struct s3 *s3, const char *bucket, struct slice key)
{
    struct gw_bucket_terms *terms;
    bool may = load_terms(s3, bucket, &terms) == S3_OK && may_know_absence(s3, terms, bucket, key);
    gw_bucket_terms_drop(terms);
    return may;
}

/* Of the operations that can answer NoSuchKey for the request's object. */
static bool must_hide_absence(const struct s3 *s3, const struct gw_bucket_terms *terms)
{
    const struct gw_route *route = &s3->route;
    return terms != NULL && route->key_length > 0 &&
           (gw_operation_has(route->operation, GW_HAS_VERSIONS) ||
            gw_header(s3->request, "if-match") != NULL ||
            gw_header(s3->request, GW_APPEND_HEADER) != NULL) &&
           !may_know_absence(s3, terms, route->bucket, slice_of(route->key, route->key_length));
}

/* By the flag of the bucket, or by ACLs. That of an object is seen when the object is. */
static bool is_open(struct s3 *s3, const struct gw_bucket_terms *terms)
{
    if (!gw_operation_has(s3->route.operation, GW_IS_PUBLIC))
        return false;
    /* The flag stands for s3:GetObject and s3:ListBucket. ACLs cover versions too, as in S3. */
    if (terms->is_public && !s3->route.has_version &&
        s3->route.operation != GW_OPERATION_LIST_VERSIONS)
        return true;
    if (s3->route.key_length == 0)
        return terms->is_listed;
    s3->must_have_acl = terms->has_acls;
    return terms->has_acls;
}

/* Of one that the key has no right to. */
static bool is_granted(struct s3 *s3, const struct gw_bucket_terms *terms, enum gw_verdict verdict)
{
    if (terms == NULL || verdict == GW_VERDICT_DENY)
        return false;
    if (verdict == GW_VERDICT_NONE && s3->route.operation == GW_OPERATION_DELETE_OBJECTS)
        return terms->policy != NULL; /* each object is judged by itself */
    if (verdict == GW_VERDICT_NONE)
        return is_open(s3, terms);
    s3->must_be_public = false; /* so objects that are private in a public bucket are not */
    /* A body needs memory, of which all that have no key get the share of one. */
    s3->is_known = s3->key != NULL || http_has_body(s3->exchange);
    return true;
}

/* The policy speaks of what the request's document says, or of tags that a copy may inherit: the
 * operation asks when it has read them. */
static bool needs_document(const struct s3 *s3, const struct gw_bucket_terms *terms)
{
    enum gw_operation operation = s3->route.operation;
    if (terms == NULL || terms->policy == NULL)
        return false;
    if (operation == GW_OPERATION_PUT_RETENTION || operation == GW_OPERATION_PUT_LEGAL_HOLD)
        return terms->policy->has_lock_terms;
    return (operation == GW_OPERATION_PUT_TAGGING || operation == GW_OPERATION_COPY_OBJECT) &&
           terms->policy->has_request_tags;
}

static void keep_terms(struct s3 *s3, struct gw_bucket_terms *terms)
{
    gw_bucket_terms_drop(s3->terms);
    s3->terms = terms;
}

void s3_judge(struct s3 *s3)
{
    struct gw_bucket_terms *terms = NULL;
    enum catena_status status = gw_bucket_terms_load(s3->gateway, s3->route.bucket, &terms);
    if (status != CATENA_OK) {
        s3_fail_status(s3, status);
        return;
    }
    s3->must_judge_document = needs_document(s3, terms);
    enum gw_verdict verdict =
        s3->must_judge_document ? GW_VERDICT_ALLOW : ask_policy_of_route(s3, terms, NULL);
    s3->hides_absence = must_hide_absence(s3, terms);
    if (s3->must_be_public ? !is_granted(s3, terms, verdict) : verdict == GW_VERDICT_DENY)
        s3_fail(s3, denial(s3), NULL);
    keep_terms(s3, terms);
}

/* What a key needs for the request, as far as that is read. */
static enum gw_right right_of(const struct s3 *s3)
{
    static const enum gw_right rights[] = {
#define X(constant, name, right, run, traits) [GW_OPERATION_##constant] = GW_RIGHT_##right,
        GW_OPERATIONS(X)
#undef X
    };
    enum gw_operation operation = s3->route.operation;
    if (operation == GW_OPERATION_PUT_ACL && s3->route.key_length == 0)
        return GW_RIGHT_OWNER; /* it may make the bucket public */
    if (operation == GW_OPERATION_PUT_LEGAL_HOLD && s3->document.length > 0 &&
        !s3->lock.protection.legal_hold)
        return GW_RIGHT_OWNER; /* a hold that any writer could lift would not stop a stolen key */
    return operation == GW_OPERATION_POST_OBJECT ? GW_RIGHT_WRITE : rights[operation];
}

enum s3_error s3_judge_complete(struct s3 *s3)
{
    struct gw_bucket_terms *terms;
    enum s3_error error = load_terms(s3, s3->route.bucket, &terms);
    if (error != S3_OK)
        return error;
    keep_terms(s3, terms);
    s3->unjudged = CATENA_OK;
    s3->hides_absence = s3->hides_absence || must_hide_absence(s3, terms);
    return is_allowed(s3, ask_policy_of_route(s3, terms, NULL), s3->route.bucket, right_of(s3))
               ? S3_OK
               : denial(s3);
}

static bool may_bypass(struct s3 *s3, const struct gw_tags *tags)
{
    struct s3_access access = access_of_route(s3, "BypassGovernanceRetention", tags);
    return is_allowed(s3, ask_policy(s3, s3->terms, &access, access.action), access.bucket,
                      GW_RIGHT_OWNER);
}

enum s3_error s3_judge_found(struct s3 *s3, const struct gw_meta *meta)
{
    if (s3->has_judged_tags) {
        enum gw_verdict verdict = ask_policy_of_route(s3, s3->terms, &meta->tags);
        if (verdict == GW_VERDICT_DENY || (s3->is_bypassing && !may_bypass(s3, &meta->tags)))
            return S3_AccessDenied;
        s3->must_be_public = !is_allowed(s3, verdict, s3->route.bucket, right_of(s3));
    }
    if (s3->must_be_public && (s3->terms == NULL || !is_open(s3, s3->terms) ||
                               (s3->must_have_acl ? !meta->is_public : meta->is_private)))
        return S3_AccessDenied;
    s3->must_have_acl = false;
    return S3_OK;
}

enum s3_error s3_judge_info(struct s3 *s3, const struct catena_info *info)
{
    struct gw_meta meta;
    s3_decode_meta(info, &meta);
    enum s3_error error = s3_judge_found(s3, &meta);
    gw_meta_release(&meta);
    return error;
}

enum s3_error s3_check_owner(struct s3 *s3, const char *bucket, const char *name,
                             const char **ret_detail)
{
    const char *expected = gw_header(s3->request, name);
    struct gw_bucket_config *config = NULL;
    if (expected == NULL || strcmp(expected, GW_ACCOUNT) == 0)
        return S3_OK;
    enum catena_status status = gw_bucket_config_load(s3->gateway, bucket, 0, &config);
    if (status != CATENA_OK)
        return s3_error_of_status(status);
    struct slice owner = gw_bucket_config_section(config, GW_SECTION_OWNER);
    bool is_good = owner.data == NULL || slice_equal(owner, slice_of_text(expected));
    gw_bucket_config_drop(config);
    if (is_good)
        return S3_OK;
    *ret_detail = "The bucket does not belong to the owner that the request expects.";
    return S3_AccessDenied;
}

/* Of one that the key has the right to. Where the terms are known, as they are for buckets in use,
 * no worker is needed, unless the policy would keep all other requests of this thread waiting. */
static enum s3_error judge_early(struct s3 *s3)
{
    struct gw_bucket_terms *terms = NULL;
    if (!gw_bucket_terms_recall(s3->gateway, s3->route.bucket, &terms)) {
        s3->must_be_judged = true;
        return S3_OK;
    }
    s3->must_be_judged = terms != NULL && terms->policy != NULL &&
                         (terms->policy->has_object_tags || terms->policy->has_request_tags ||
                          terms->policy->is_slow || needs_document(s3, terms));
    bool is_denied = terms != NULL && !s3->must_be_judged &&
                     ask_policy_of_route(s3, terms, NULL) == GW_VERDICT_DENY;
    s3->hides_absence = !s3->must_be_judged && must_hide_absence(s3, terms);
    keep_terms(s3, terms);
    return is_denied ? S3_AccessDenied : S3_OK;
}

enum s3_error s3_authorize(struct s3 *s3, const char **ret_detail)
{
    enum gw_operation operation = s3->route.operation;
    enum gw_right right = right_of(s3);
    if (gw_operation_has(operation, GW_SIGNED_ELSEWHERE))
        return S3_OK;
    bool may = s3_may(s3, s3->route.bucket, right);
    if (may && gw_operation_has(operation, GW_NEEDS_NO_BUCKET))
        return S3_OK;
    if (may)
        return judge_early(s3);
    /* Without a key nobody configures or copies, whatever a policy says. */
    if (operation == GW_OPERATION_NONE || gw_operation_has(operation, GW_NEEDS_NO_BUCKET) ||
        (s3->key == NULL && (right == GW_RIGHT_OWNER || gw_operation_has(operation, GW_COPIES))))
        return S3_AccessDenied;
    if (s3->key == NULL && overrides_headers(s3)) {
        *ret_detail =
            "Request specific response headers cannot be used for anonymous GET requests.";
        return S3_InvalidRequest;
    }
    s3->must_be_public = true;
    s3->must_be_judged = true;
    return S3_OK;
}
