#include <string.h>

#include "tools/chaos/s3_run.h"
#include "tools/chaos/workload/value.h"
#include "tools/shared/escape.h"

enum { PROBE_BYTES = 64, ROUNDS_MAX = 1000, TRIES = 3 };

static const char probe_key[] = "probe-1";

static bool complain(const struct s3 *s3, enum http_outcome outcome, const char *what,
                     struct text *why)
{
    text_append(why, "%s: ", what);
    s3_describe(s3, outcome, why);
    return false;
}

static bool is_ok(const struct s3 *s3, enum http_outcome outcome)
{
    return outcome == HTTP_ANSWERED && s3->answer.status >= 200 && s3->answer.status < 300;
}

/* A listing of what is below the prefix. `before` and `after` are the rest of the query. */
static enum http_outcome list(struct s3 *s3, const char *before, const char *after)
{
    struct text query = {0};
    text_append(&query, "%sprefix=", before);
    gw_uri_encode(&query, slice_of_text(s3->target->prefix), false);
    text_append(&query, "%s", after);
    struct s3_request request = {.method = "GET", .query = text_cstr(&query)};
    enum http_outcome outcome = s3_do(s3, &request);
    text_release(&query);
    return outcome;
}

bool s3_bucket_make(struct s3 *s3, struct text *why)
{
    struct text body;
    struct s3_request request = {.method = "PUT"};
    text_init(&body);
    if (strcmp(s3->target->region, "us-east-1") != 0) {
        text_append(&body,
                    "<CreateBucketConfiguration><LocationConstraint>%s</LocationConstraint>"
                    "</CreateBucketConfiguration>",
                    s3->target->region);
        request.body = slice_of(body.data, body.length);
    }
    enum http_outcome outcome = s3_do(s3, &request);
    text_release(&body);
    return is_ok(s3, outcome) || complain(s3, outcome, "the bucket cannot be made", why);
}

bool s3_bucket_check(struct s3 *s3, struct text *why)
{
    enum http_outcome outcome = list(s3, "list-type=2&max-keys=1&", "");
    if (!is_ok(s3, outcome))
        return complain(s3, outcome, "the bucket cannot be listed", why);
    if (strstr(text_cstr(&s3->answer.body), "<Key>") == NULL)
        return true;
    text_append(why, "the bucket has keys below %s already", s3->target->prefix);
    return false;
}

/* ---- features ---- */

static enum http_outcome put(struct s3 *s3, uint32_t value, const char *condition, const char *etag)
{
    uint8_t bytes[PROBE_BYTES];
    value_fill(value, bytes, sizeof bytes);
    struct s3_request request = {.method = "PUT",
                                 .key = probe_key,
                                 .condition = condition,
                                 .etag = etag,
                                 .body = slice_of(bytes, sizeof bytes)};
    return s3_do(s3, &request);
}

/* The condition does not hold: 412 is the answer that says so. */
static bool refuses(struct s3 *s3, const char *condition, const char *etag, struct text *notes)
{
    enum http_outcome outcome = HTTP_LOST;
    for (int i = 0; i < TRIES && outcome != HTTP_ANSWERED; i++)
        outcome = put(s3, 2, condition, etag);
    if (outcome == HTTP_ANSWERED && s3->answer.status == 412)
        return true;
    text_append(notes, "This server %s %s on writes",
                is_ok(s3, outcome) ? "ignores" : "does not know", condition);
    if (!is_ok(s3, outcome)) {
        text_append(notes, " (");
        s3_describe(s3, outcome, notes);
        text_append(notes, ")");
    }
    text_append(notes, ".\n");
    return false;
}

static bool knows_if_match(struct s3 *s3, struct text *notes)
{
    char etag[HTTP_ETAG_SIZE];
    if (!refuses(s3, "If-Match", "\"00000000000000000000000000000000\"", notes))
        return false;
    struct s3_request get = {.method = "GET", .key = probe_key};
    (void)s3_do(s3, &get);
    memcpy(etag, s3->answer.etag, sizeof etag);
    enum http_outcome outcome = put(s3, 3, "If-Match", etag);
    if (is_ok(s3, outcome))
        return true;
    text_append(notes, "This server refuses If-Match with the ETag that it gave (");
    s3_describe(s3, outcome, notes);
    text_append(notes, ").\n");
    return false;
}

static bool knows_lists(struct s3 *s3, struct text *notes)
{
    enum http_outcome outcome = list(s3, "list-type=2&max-keys=10&", "");
    bool is_known = is_ok(s3, outcome) && strstr(text_cstr(&s3->answer.body), "<Key>") != NULL;
    if (!is_known)
        text_append(notes, "This server does not list what was just written.\n");
    return is_known;
}

static bool knows_uploads(struct s3 *s3, struct text *notes)
{
    struct s3_request request = {.method = "POST", .key = probe_key, .query = "uploads="};
    enum http_outcome outcome = s3_do(s3, &request);
    if (is_ok(s3, outcome) && strstr(text_cstr(&s3->answer.body), "<UploadId>") != NULL)
        return true; /* s3_bucket_clean() aborts it */
    text_append(notes, "This server does not know multipart uploads (");
    s3_describe(s3, outcome, notes);
    text_append(notes, ").\n");
    return false;
}

bool s3_bucket_probe(struct s3 *s3, unsigned *ret_features, struct text *notes, struct text *why)
{
    struct s3_request get = {.method = "GET", .key = probe_key};
    struct s3_request remove = {.method = "DELETE", .key = probe_key};
    *ret_features = 0;
    enum http_outcome outcome = put(s3, 1, NULL, NULL);
    if (!is_ok(s3, outcome))
        return complain(s3, outcome, "an object cannot be written", why);
    outcome = s3_do(s3, &get);
    if (!is_ok(s3, outcome))
        return complain(s3, outcome, "what was just written cannot be read", why);
    if (refuses(s3, "If-None-Match", "*", notes))
        *ret_features |= S3_IF_NONE_MATCH;
    if (knows_if_match(s3, notes))
        *ret_features |= S3_IF_MATCH;
    if (knows_lists(s3, notes))
        *ret_features |= S3_LIST;
    if (knows_uploads(s3, notes))
        *ret_features |= S3_MULTIPART;
    outcome = s3_do(s3, &remove);
    return is_ok(s3, outcome) || complain(s3, outcome, "an object cannot be deleted", why);
}

/* ---- the end ---- */

/* Those below the prefix. Returns how many there were; -1: not known. */
static int abort_uploads(struct s3 *s3)
{
    struct text query;
    struct text key;
    struct text id;
    int count = 0;
    text_init(&query);
    text_init(&key);
    text_init(&id);
    if (!is_ok(s3, list(s3, "", "&uploads=")))
        count = -1;
    struct text answer = s3->answer.body; /* the next requests need a new one */
    text_init(&s3->answer.body);
    const char *at = text_cstr(&answer);
    size_t skipped = strlen(s3->target->prefix);
    while (count >= 0 && s3_xml_next(&at, "Key", &key) && s3_xml_next(&at, "UploadId", &id)) {
        if (strncmp(text_cstr(&key), s3->target->prefix, skipped) != 0)
            continue;
        text_clear(&query);
        text_append(&query, "uploadId=");
        gw_uri_encode(&query, slice_of(id.data, id.length), false);
        struct s3_request abort = {
            .method = "DELETE", .key = key.data + skipped, .query = text_cstr(&query)};
        (void)s3_do(s3, &abort);
        count++;
    }
    text_release(&answer);
    text_release(&id);
    text_release(&key);
    text_release(&query);
    return count;
}

bool s3_bucket_clean(struct s3 *s3, const struct book *book, bool is_ours, struct text *why)
{
    uint32_t left = 0;
    enum http_outcome outcome = HTTP_ANSWERED;
    for (uint32_t i = 0; i < book->count; i++) {
        struct s3_request request = {.method = "DELETE", .key = book->pages[i]->name};
        outcome = s3_do(s3, &request);
        left += !is_ok(s3, outcome) && s3->answer.status != 404;
    }
    for (int round = 0; round < ROUNDS_MAX && abort_uploads(s3) > 0; round++)
        ;
    if (left > 0) {
        text_append(why, "%u keys below %s were not deleted", left, s3->target->prefix);
        return false;
    }
    if (!is_ours)
        return true;
    struct s3_request request = {.method = "DELETE"};
    outcome = s3_do(s3, &request);
    return is_ok(s3, outcome) || complain(s3, outcome, "the bucket cannot be removed", why);
}
