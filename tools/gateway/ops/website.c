/* Each object that a website shows or looks for is read by an ordinary anonymous GetObject or
 * HeadObject, so that policies, ACLs and encryption apply in one place. Such a read does not answer
 * its errors (struct website_read), and this file decides what follows. */
#include "tools/gateway/ops/website.h"

#include <stdlib.h>

#include "tools/gateway/auth/auth.h"
#include "tools/gateway/object/opened.h"
#include "tools/gateway/response/fields.h"
#include "tools/gateway/response/respond.h"
#include "tools/gateway/response/website_read.h"
#include "tools/gateway/s3/website.h"
#include "tools/gateway/s3/xml.h"
#include "tools/gateway/state/op.h"
#include "tools/gateway/text/encode.h"

/* The only headers that a read sees. Policies may look at the first three. */
static const char *const passed_headers[] = {
    "host",          "referer",           "user-agent",          "range", "if-range", "if-match",
    "if-none-match", "if-modified-since", "if-unmodified-since",
};
enum {
    PASSED_HEADERS = sizeof passed_headers / sizeof passed_headers[0],
    POLICY_HEADERS = 3,
};

enum s3_error website_route(struct s3 *s3, const char **ret_detail)
{
    const struct gw_config *config = &s3->gateway->config;
    const struct gw_request *request = s3->request;
    const char *host = gw_header(request, "host");
    struct gw_route *route = &s3->route;
    if (host == NULL || !gw_website_of_host(host, config->website_domain, &config->hosts,
                                            config->admin_hosts, route->bucket)) {
        *ret_detail = "The host name does not name a bucket. Use BUCKET.DOMAIN with the gateway's "
                      "--website-domain, or a host name that is the bucket's name.";
        return S3_NoSuchBucket;
    }
    if (strcmp(request->method, "GET") == 0)
        route->operation = GW_OPERATION_GET_OBJECT;
    else if (strcmp(request->method, "HEAD") == 0)
        route->operation = GW_OPERATION_HEAD_OBJECT;
    else if (strcmp(request->method, "OPTIONS") == 0 && gw_header(request, "origin") != NULL &&
             gw_header(request, "access-control-request-method") != NULL)
        route->operation = GW_OPERATION_PREFLIGHT;
    else
        return S3_MethodNotAllowed;
    if (http_has_body(s3->exchange)) {
        *ret_detail = "A request to a website must not have a body.";
        return S3_BadRequest;
    }
    return request->path[0] == '/' ? gw_route_take_key(slice_of_text(request->path + 1), route)
                                   : S3_InvalidURI;
}

/* ---- answers ---- */

void website_fail(struct s3 *s3, enum s3_error error, const char *detail)
{
    unsigned status = s3_error_status(error);
    struct text page;
    text_init(&page);
    text_append(&page, "<!DOCTYPE html>\n<title>%u %s</title>\n<h1>%u %s</h1>\n", status,
                s3_error_code(error), status, s3_error_code(error));
    gw_xml_element(&page, "p", detail != NULL ? detail : s3_message(s3, error));
    text_append(&page, "\n<p>Request ID: %s</p>\n", s3->request_id);
    s3->error = error;
    s3_add_common_headers(s3);
    http_add_header(s3->exchange, "Content-Type", "text/html; charset=utf-8");
    http_add_header(s3->exchange, "x-amz-error-code", s3_error_code(error));
    if (error == S3_MethodNotAllowed)
        http_add_header(s3->exchange, "Allow", "GET, HEAD");
    if (status == 503)
        http_add_header(s3->exchange, "Retry-After", "1");
    http_respond(s3->exchange, status, page.data, page.length);
    text_release(&page);
}

/* ---- reads ---- */

/* Judges the request's route anew, and runs its operation. */
static void judge_and_read(struct s3 *s3)
{
    const char *detail = NULL;
    s3->error = S3_OK;
    s3->named = NULL;
    s3->unjudged = CATENA_OK;
    s3->hides_absence = false;
    s3->must_have_acl = false;
    s3->has_judged_tags = false;
    enum s3_error error = s3_authorize(s3, &detail);
    if (error != S3_OK) {
        s3_fail(s3, error, detail);
        return;
    }
    s3_judge(s3);
    if (s3->error != S3_OK)
        return;
    if (s3->route.operation == GW_OPERATION_GET_OBJECT)
        op_get_object(s3);
    else
        op_head_object(s3);
}

/* Reads the object `prefix` + `suffix`. Unless the request is answered by that, nothing of the read
 * is left in it. Range and conditions apply only to the object that was asked for. */
static enum s3_error read_object(struct s3 *s3, const char *prefix, const char *suffix,
                                 struct website_read *read)
{
    size_t length = strlen(prefix) + strlen(suffix);
    if (length > GW_KEY_BYTES_MAX)
        return S3_KeyTooLongError;
    const struct gw_request *sent = s3->request;
    struct gw_route asked = s3->route;
    struct gw_header headers[PASSED_HEADERS];
    struct gw_request request = {
        .method = sent->method, .path = sent->path, .query = "", .headers = headers};
    bool is_asked_for = !read->is_probe && read->status == 0;
    for (size_t i = 0; i < (is_asked_for ? PASSED_HEADERS : POLICY_HEADERS); i++) {
        const char *value = gw_header(sent, passed_headers[i]);
        if (value != NULL)
            headers[request.header_count++] = (struct gw_header){passed_headers[i], value};
    }
    (void)text_format(s3->route.key, sizeof s3->route.key, "%s%s", prefix, suffix);
    s3->route.key_length = length;
    if (read->is_probe)
        s3->route.operation = GW_OPERATION_HEAD_OBJECT;
    s3->request = &request;
    s3->website_read = read;
    judge_and_read(s3);
    s3->website_read = NULL;
    s3->request = sent;
    if (!http_has_responded(s3->exchange)) {
        s3->route = asked;
        http_clear_headers(s3->exchange);
        opened_free(s3->opened);
        s3->opened = NULL;
        catena_get_stream_close(s3->download);
        s3->download = NULL;
    } else if (s3->download != NULL && s3->download_rest > 0) {
        http_be_bulk(s3->exchange);
    }
    return s3->error;
}

/* ---- one visit ---- */

struct visit {
    struct s3 *s3;
    struct gw_website website;
    struct gw_website_request request;
    char key[GW_KEY_BYTES_MAX + 1]; /* as the path has it */
    struct text location;
};

static void redirect(struct visit *visit, unsigned status)
{
    visit->s3->error = S3_OK;
    http_add_header(visit->s3->exchange, "Location", text_cstr(&visit->location));
    s3_respond_empty(visit->s3, status);
}

/* True: a rule applies, and the request is answered. */
static bool follow_rules(struct visit *visit, unsigned error_status)
{
    unsigned status =
        gw_website_redirect(&visit->website, &visit->request, error_status, &visit->location);
    if (status != 0)
        redirect(visit, status);
    return status != 0;
}

static bool ends_as_folder(const char *key)
{
    return key[0] == '\0' || key[strlen(key) - 1] == '/';
}

/* True if the key names a folder whose index document the visitor may read. */
static bool has_index_below(struct visit *visit)
{
    char folder[sizeof visit->key + 1];
    struct website_read probe = {.is_probe = true};
    (void)text_format(folder, sizeof folder, "%s/", visit->key);
    return read_object(visit->s3, folder, visit->website.index_suffix, &probe) == S3_OK;
}

/* If the error document cannot be read either, the visitor gets the first error. */
static void answer_error(struct visit *visit, enum s3_error error)
{
    struct s3 *s3 = visit->s3;
    struct website_read read = {.status = s3_error_status(error)};
    if (follow_rules(visit, read.status))
        return;
    if (read.status < 500 && visit->website.error_key != NULL)
        (void)read_object(s3, visit->website.error_key, "", &read);
    if (!http_has_responded(s3->exchange)) {
        website_fail(s3, error, NULL);
        return;
    }
    s3->error = error;
    http_add_header(s3->exchange, "x-amz-error-code", s3_error_code(error));
}

static void answer_visit(struct visit *visit)
{
    if (follow_rules(visit, 0))
        return;
    bool is_folder = ends_as_folder(visit->key);
    struct website_read read = {0};
    enum s3_error error =
        read_object(visit->s3, visit->key, is_folder ? visit->website.index_suffix : "", &read);
    if (http_has_responded(visit->s3->exchange))
        return;
    if (read.redirect != NULL) {
        gw_website_append_url(&visit->location, read.redirect);
        free(read.redirect);
        redirect(visit, 301);
    } else if (!is_folder && (error == S3_NoSuchKey || error == S3_AccessDenied) &&
               has_index_below(visit)) {
        gw_website_folder_location(&visit->request, &visit->location);
        redirect(visit, 302);
    } else {
        answer_error(visit, error);
    }
}

/* Release *ret_website in every case. */
static enum s3_error load_website(struct s3 *s3, struct gw_website *ret_website)
{
    struct gw_bucket_config *config = NULL;
    struct text ignored;
    *ret_website = (struct gw_website){0};
    enum catena_status status =
        gw_bucket_config_load_recent(s3->gateway, s3->route.bucket, &config);
    if (status != CATENA_OK)
        return s3_error_of_status(status);
    struct slice stored = gw_bucket_config_section(config, GW_SECTION_WEBSITE);
    enum s3_error error = S3_OK;
    text_init(&ignored);
    if (stored.data == NULL)
        error = S3_NoSuchWebsiteConfiguration;
    else if (gw_website_from_xml(stored, ret_website, &ignored) != S3_OK)
        error = S3_InternalError;
    text_release(&ignored);
    gw_bucket_config_drop(config);
    return error;
}

void website_serve(struct s3 *s3)
{
    if (s3->route.operation == GW_OPERATION_PREFLIGHT) {
        op_preflight(s3);
        return;
    }
    struct visit visit = {.s3 = s3};
    memcpy(visit.key, s3->route.key, s3->route.key_length);
    visit.request = (struct gw_website_request){.host = gw_header(s3->request, "host"),
                                                .key = visit.key,
                                                .query = s3->request->query,
                                                .is_secure = http_is_secure(s3->exchange)};
    text_init(&visit.location);
    enum s3_error error = load_website(s3, &visit.website);
    if (error != S3_OK)
        website_fail(s3, error, NULL);
    else
        answer_visit(&visit);
    gw_website_release(&visit.website);
    text_release(&visit.location);
}
