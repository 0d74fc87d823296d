#include "tools/catena/server/gateway_probe.h"

#include <openssl/ssl.h>

#include "base/system/clock.h"
#include "base/system/condition.h"
#include "tools/catena/common/progress.h"
#include "tools/catena/server/server.h"
#include "tools/shared/s3_http.h"

enum {
    ANSWER_MS = 6000,  /* longer than the gateway waits for the chains */
    SERVING_MS = 3000, /* three of the gateway's lines */
    PASSED_PAUSE_US = 1000000,
    FAILED_PAUSE_US = 100000,
};

static enum http_outcome exchange(const struct http_server *target, struct http_answer *answer)
{
    static const char head[] =
        "GET /_catena/health/ready HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n";
    struct http http;
    http_init(&http, target);
    enum http_outcome outcome = http_send(&http, slice_of_text(head), slice_of(NULL, 0));
    if (outcome != HTTP_NOT_SENT)
        outcome = http_receive(&http, true, answer);
    http_release(&http);
    return outcome;
}

/* The gateway announces where it listens: "... address=[::]:8333 scheme=https ...". */
static void find_target(const char *announcement, struct http_server *target)
{
    static const char field[] = " address=";
    const char *address = strstr(announcement, field);
    text_format(target->host, sizeof target->host, "%s",
                address == NULL ? ":" : address + strlen(field));
    target->host[strcspn(target->host, " ")] = '\0';
    const char *colon = strrchr(target->host, ':');
    int length = colon == NULL ? 0 : (int)(colon - target->host);
    int brackets = target->host[0] == '[' && length >= 2;
    text_format(target->port, sizeof target->port, "%s", colon == NULL ? "" : colon + 1);
    text_format(target->name, sizeof target->name, "%.*s", length - 2 * brackets,
                target->host + brackets);
    text_format(target->host, sizeof target->host, "%s", target->name);
}

/* Leaves `why` empty if the gateway is ready. Its certificate is not verified: that is for the
 * names which clients use, and the request holds no secret. False: there was no answer. */
static bool ask(const char *announcement, char why[HEALTH_TEXT_SIZE])
{
    struct http_server target = {.timeout_ms = ANSWER_MS};
    struct http_answer answer;
    http_answer_init(&answer);
    find_target(announcement, &target);
    if (strstr(announcement, " scheme=https") != NULL)
        target.tls = SSL_CTX_new(TLS_client_method());
    enum http_outcome outcome = exchange(&target, &answer); /* a wildcard means loopback */
    if (outcome == HTTP_NOT_SENT && strcmp(target.host, "::") == 0) { /* there may be no ::1 */
        text_format(target.host, sizeof target.host, "127.0.0.1");
        outcome = exchange(&target, &answer);
    }
    const char *body = text_cstr(&answer.body);
    why[0] = '\0';
    if (outcome != HTTP_ANSWERED)
        text_format(why, HEALTH_TEXT_SIZE, "the gateway to answer on port %s", target.port);
    else if (answer.status != 200)
        text_format(why, HEALTH_TEXT_SIZE,
                    "requests through the gateway to work: %.*s (see catena status, and the log)",
                    (int)strcspn(body, "\n"), body);
    http_answer_release(&answer);
    http_server_release(&target);
    return outcome == HTTP_ANSWERED;
}

static void publish(struct server *server, const char *why)
{
    if (strcmp(server->gateway_waits_for, why) == 0)
        return;
    text_format(server->gateway_waits_for, sizeof server->gateway_waits_for, "%s", why);
    server_wake_control(server);
}

void *gateway_probe_run(void *context)
{
    struct server *server = context;
    struct child *gateway = &server->children[SERVER_GATEWAY];
    uint64_t due_us = 0;
    server_lock(server);
    while (server->stop_deadline_ms == 0) {
        if (!gateway->is_ready) {
            publish(server, "the gateway to serve");
            due_us = 0;
        }
        if (!gateway->is_ready || clock_monotonic_us() < due_us) {
            (void)condition_wait_until(&server->changed, &server->mutex,
                                       gateway->is_ready ? due_us : UINT64_MAX);
            continue;
        }
        char announcement[sizeof gateway->announcement];
        char why[HEALTH_TEXT_SIZE];
        memcpy(announcement, gateway->announcement, sizeof announcement);
        server_unlock(server);
        bool is_answered = ask(announcement, why);
        server_lock(server);
        child_note_probe(gateway, is_answered, clock_ms());
        if (!is_answered)
            server_wake_supervisor(server);
        if (!is_answered && gateway->serving_ms != 0 &&
            clock_ms() < gateway->serving_ms + SERVING_MS)
            why[0] = '\0'; /* its connections are all in use */
        publish(server, why);
        due_us = clock_deadline_us(why[0] == '\0' ? PASSED_PAUSE_US : FAILED_PAUSE_US);
    }
    server_unlock(server);
    return NULL;
}
