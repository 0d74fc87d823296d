/* CORS: the preflight request of a browser, and the headers of the answers to what it then sends.
 * The browser enforces; nothing here replaces a signature. */
#include "tools/gateway/ops/op_cors.h"

#include "tools/gateway/auth/snapshots.h"
#include "tools/gateway/response/fields.h"
#include "tools/gateway/response/respond.h"
#include "tools/gateway/s3/cors.h"
#include "tools/gateway/state/op.h"

/* False: the bucket has no rules (or is not there). *ret_status says if that is known. */
static bool load(struct s3 *s3, struct gw_cors *cors, enum catena_status *ret_status)
{
    struct gw_bucket_config *config = NULL;
    const char *detail = NULL;
    *cors = (struct gw_cors){0};
    *ret_status =
        gw_bucket_config_load(s3->gateway, s3->route.bucket, GW_BUCKET_CONFIG_AGE_US, &config);
    if (*ret_status != CATENA_OK)
        return false;
    struct slice bytes = gw_bucket_config_section(config, GW_SECTION_CORS);
    bool is_good = bytes.data != NULL && gw_cors_from_xml(bytes, cors, &detail) == S3_OK;
    gw_bucket_config_drop(config);
    return is_good;
}

static void add_joined(struct s3 *s3, const char *name, const struct gw_cors_values *values)
{
    struct text text;
    if (values->count == 0)
        return;
    text_init(&text);
    gw_cors_join(values, &text);
    http_add_header(s3->exchange, name, text_cstr(&text));
    text_release(&text);
}

static void add_headers(struct s3 *s3, const struct gw_cors_rule *rule, const char *origin,
                        bool is_any)
{
    http_add_header(s3->exchange, "Access-Control-Allow-Origin", is_any ? "*" : origin);
    if (!is_any)
        http_add_header(s3->exchange, "Access-Control-Allow-Credentials", "true");
    add_joined(s3, "Access-Control-Allow-Methods", &rule->methods);
    add_joined(s3, "Access-Control-Expose-Headers", &rule->exposed);
    if (rule->has_max_age)
        s3_add_u64(s3, "Access-Control-Max-Age", rule->max_age_seconds);
    http_add_header(s3->exchange, "Vary",
                    "Origin, Access-Control-Request-Headers, Access-Control-Request-Method");
}

/* Behind a proxy or a port mapping (--public-url), only --admin-host can tell where the page is. */
static bool is_own_page(const struct s3 *s3, const char *origin)
{
    const struct gw_config *config = &s3->gateway->config;
    const char *host = gw_header(http_request(s3->exchange), "host");
    const char *authority = strstr(origin, "://");
    if (config->public_url[0] != '\0' && authority != NULL &&
        gw_host_is_listed(authority + 3, config->admin_hosts))
        return true;
    return host != NULL && gw_cors_is_own_page(origin, host, atomic_load(&s3->gateway->admin_port),
                                               config->is_admin_tls);
}

static void add_own_headers(struct s3 *s3, const char *origin)
{
    const char *headers = gw_header(http_request(s3->exchange), "access-control-request-headers");
    http_add_header(s3->exchange, "Access-Control-Allow-Origin", origin);
    http_add_header(s3->exchange, "Access-Control-Allow-Methods", "GET, HEAD, PUT, POST, DELETE");
    if (headers != NULL)
        http_add_header(s3->exchange, "Access-Control-Allow-Headers", headers);
    http_add_header(s3->exchange, "Access-Control-Expose-Headers", "*");
    http_add_header(s3->exchange, "Access-Control-Max-Age", "600");
    http_add_header(s3->exchange, "Vary", "Origin, Access-Control-Request-Headers");
}

void s3_add_cors(struct s3 *s3)
{
    const struct gw_request *request = http_request(s3->exchange);
    const char *origin = gw_header(request, "origin");
    const char *method = gw_header(request, "access-control-request-method"); /* as S3 does */
    struct gw_cors cors;
    enum catena_status status;
    bool is_any = false;
    if (origin == NULL || s3->has_cors)
        return;
    if (is_own_page(s3, origin)) {
        s3->has_cors = true;
        add_own_headers(s3, origin);
        return;
    }
    if (s3->route.bucket[0] == '\0')
        return;
    s3->has_cors = true;
    if (!load(s3, &cors, &status))
        return;
    const struct gw_cors_rule *rule =
        gw_cors_find(&cors, origin, method == NULL ? request->method : method, NULL, &is_any);
    if (rule != NULL)
        add_headers(s3, rule, origin, is_any);
    gw_cors_release(&cors);
}

void op_preflight(struct s3 *s3)
{
    const char *origin = gw_header(s3->request, "origin");
    const char *method = gw_header(s3->request, "access-control-request-method");
    const char *headers = gw_header(s3->request, "access-control-request-headers");
    struct gw_cors cors;
    enum catena_status status;
    bool is_any = false;
    s3->has_cors = true;
    if (is_own_page(s3, origin)) {
        add_own_headers(s3, origin);
        s3_respond_empty(s3, 200);
        return;
    }
    if (s3->route.bucket[0] == '\0') {
        s3_fail(s3, S3_AccessForbidden, NULL);
        return;
    }
    (void)s3_resolve_aliases(s3);    /* a snapshot has the rules of its bucket */
    if (!load(s3, &cors, &status)) { /* strangers do not learn which buckets are there */
        if (status == CATENA_OK || status == CATENA_NO_BUCKET)
            s3_fail(s3, S3_AccessForbidden, "CORSResponse: CORS is not enabled for this bucket.");
        else
            s3_fail_status(s3, status);
        return;
    }
    const struct gw_cors_rule *rule =
        gw_cors_find(&cors, origin, method, headers == NULL ? "" : headers, &is_any);
    if (rule == NULL) {
        s3_fail(s3, S3_AccessForbidden,
                "CORSResponse: This CORS request is not allowed. No rule of the bucket allows this "
                "combination of Origin, Access-Control-Request-Method and "
                "Access-Control-Request-Headers.");
    } else {
        add_headers(s3, rule, origin, is_any);
        if (headers != NULL)
            http_add_header(s3->exchange, "Access-Control-Allow-Headers", headers);
        s3_respond_empty(s3, 200);
    }
    gw_cors_release(&cors);
}
