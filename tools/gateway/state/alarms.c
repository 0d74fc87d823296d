#include "tools/gateway/state/alarms.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include "base/daemon/log.h"
#include "base/system/clock.h"
#include "base/tls/certificate.h"
#include "tools/gateway/state/audit.h"
#include "tools/gateway/state/gateway.h"
#include "tools/shared/cluster_view.h"

/* A short-lived certificate is renewed before the last fifth of its life. */
enum { URGENT_S = VIEW_CERTIFICATE_URGENT_DAYS * 86400, URGENT_PART = 5 };

static void print_certificate(struct gateway *gateway, struct text *text)
{
    char when[32];
    int64_t now_s = (int64_t)(clock_wall_ms() / 1000);
    int64_t end_s = atomic_load(&gateway->https_end_s);
    int64_t begin_s = atomic_load(&gateway->https_begin_s);
    bool is_urgent = end_s - now_s < URGENT_S && end_s - now_s <= (end_s - begin_s) / URGENT_PART;
    const char *verb = now_s < end_s ? "expires on" : "expired on";
    if (end_s != 0 && (is_urgent || now_s < begin_s))
        text_append(text,
                    "The HTTPS certificate of the gateway on %.64s %s %s: renew its --tls-cert. ",
                    gateway->config.hosts.machine, is_urgent ? verb : "is not valid before",
                    certificate_time_format(is_urgent ? end_s : begin_s, when));
}

void gw_alarms_note_certificate(struct gateway *gateway, const char *pem)
{
    int64_t begin_s = 0;
    int64_t end_s = INT64_MAX;
    BIO *bio = BIO_new_mem_buf(pem, -1);
    for (X509 *x509; bio != NULL && (x509 = PEM_read_bio_X509_AUX(bio, NULL, NULL, "")) != NULL;) {
        begin_s = certificate_begin_s(x509) > begin_s ? certificate_begin_s(x509) : begin_s;
        end_s = certificate_end_s(x509) < end_s ? certificate_end_s(x509) : end_s;
        X509_free(x509);
    }
    ERR_clear_error(); /* the end of the text */
    BIO_free(bio);
    atomic_store(&gateway->https_begin_s, begin_s);
    atomic_store(&gateway->https_end_s, end_s);
    struct text text = {0};
    print_certificate(gateway, &text);
    if (text.length > 0)
        log_warning("https_certificate", "text=\"%.*s\"", (int)text.length - 1, text.data);
    text_release(&text);
}

void gw_alarms_report(struct gateway *gateway)
{
    struct text text = {0};
    print_certificate(gateway, &text);
    if (gateway->config.is_audit_required && gw_audit_trouble(gateway->audit) != 0)
        text_append(&text,
                    "The gateway on %.64s refuses requests: free space for its --audit-log. ",
                    gateway->config.hosts.machine);
    if (text.length > 0)
        text.data[--text.length] = '\0';
    /* Masters of an older release refuse it. */
    if (text.length > 0 || gateway->has_alarms)
        (void)catena_admin_host_report(gateway->client, 0, text_cstr(&text), "");
    gateway->has_alarms = text.length > 0;
    text_release(&text);
}
