/* The audit log: who did what, a JSON line for each request, in a file or in syslog.
 *
 * Lines go out whole and in order. What a full disk does not take waits here, up to
 * AUDIT_WAITING_MAX, and is written when there is room again; what is beyond that is counted, and a
 * line tells how many are missing. So no request waits for room, and nothing is lost silently. A
 * disk or a syslog daemon that hangs is waited for. Any thread.
 *
 * It never has a secret: no query, no header but the source of a copy, and names of access keys
 * only if there is such a key (somebody may have typed the secret there). */
#ifndef CATENA_TOOLS_GATEWAY_AUDIT_H
#define CATENA_TOOLS_GATEWAY_AUDIT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/text.h"
#include "tools/gateway/sts/session.h"

enum { AUDIT_WAITING_MAX = 16 << 20 };

#define AUDIT_SYSLOG "syslog" /* in place of a path */

struct gw_audit;

/* NULL strings are null. */
struct gw_audit_entry {
    const char *request_id;
    const char *access_key;           /* of whom; NULL: nobody's */
    const struct sts_claims *session; /* of temporary credentials; left out if NULL */
    const struct sts_claims *issued;  /* the session that the request created; likewise */
    const char *address;
    const char *operation;
    const char *bucket;
    struct slice key;   /* no bytes: null */
    const char *source; /* what was copied: BUCKET/KEY, as the client wrote it */
    unsigned status;    /* 0: the client left before an answer */
    const char *error;
    uint64_t received; /* bytes */
    uint64_t sent;
    uint64_t duration_us;
    /* These are left out where the request has none. */
    const char *snapshot;     /* of the bucket: the one that it reads, creates or deletes */
    const char *version;      /* the id that it names */
    const char *retention;    /* the mode that it asks for, */
    uint64_t retain_until_ms; /* and how long */
    const char *legal_hold;   /* "ON", "OFF" */
    bool is_bypassing;        /* governance mode did not bind it */
    const char *target;       /* admin API: the key, bucket, node or host */
    const char *parameters;   /* admin API: one line of JSON */
    bool is_intent;           /* a change is about to run; a second line has its outcome */
};

/* NULL: error says why. */
struct gw_audit *gw_audit_open(const char *path, struct text *error);
/* The file was moved away, perhaps: goes on in a new one. False: error says why, and it goes on in
 * the old one. */
bool gw_audit_reopen(struct gw_audit *audit, struct text *error);
/* Tries to write what waits. Once a second or so. */
void gw_audit_tend(struct gw_audit *audit);
/* NULL is allowed: nothing is kept. */
void gw_audit_write(struct gw_audit *audit, const struct gw_audit_entry *entry);
/* Why lines wait: an errno; 0: none does. NULL is allowed. */
int gw_audit_trouble(const struct gw_audit *audit);
/* For Prometheus. NULL is allowed. */
void gw_audit_print(struct gw_audit *audit, struct text *out);
/* Writes what waits, if it can. NULL is allowed. */
void gw_audit_close(struct gw_audit *audit);

#endif
