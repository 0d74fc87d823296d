/* Certificates of a cluster: who holds them, and whether a peer's is good.
 *
 * A cluster has an authority of its own. Each process has one file, in PEM form: its certificate,
 * its private key and the authority's certificate. The authority's file has its own certificate and
 * key. A certificate names the cluster, a role and a number, in a subject alternative name:
 * catena://CLUSTER/ROLE/NUMBER. Host names and addresses do not matter.
 *
 * While the authority is being replaced, a file has the certificates of both, its issuer's first.
 *
 * Only the peer's own dates count; an authority does not expire. */
#ifndef CATENA_BASE_TLS_CERTIFICATE_H
#define CATENA_BASE_TLS_CERTIFICATE_H

#include <openssl/types.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/id128.h"
#include "base/text.h"
#include "base/uuid.h"

/* In the order of their names in certificate.c. */
enum certificate_role {
    CERTIFICATE_AUTHORITY,
    CERTIFICATE_MASTER,
    CERTIFICATE_NODE,
    CERTIFICATE_GATEWAY,
    CERTIFICATE_OPERATOR,
    CERTIFICATE_CLIENT,
};
enum {
    CERTIFICATE_ROLES = CERTIFICATE_CLIENT + 1,
    CERTIFICATE_NAME_SIZE = 96,
    CERTIFICATE_HOLDER_SIZE = 32,
    CERTIFICATE_SERIAL_SIZE = 33,
};

struct certificate_name {
    struct uuid cluster;
    enum certificate_role role;
    uint32_t number;     /* masters and nodes: their id */
    struct id128 serial; /* of its certificate; none: it is still to be issued */
    struct id128 issuer; /* the serial number of the authority that has signed it */
};

const char *certificate_role_name(enum certificate_role role);
bool certificate_role_parse(const char *text, enum certificate_role *ret_role);
/* "node 3 of cluster ..."; out has CERTIFICATE_NAME_SIZE bytes. Returns out. */
char *certificate_name_format(const struct certificate_name *name, char *out);
/* "node 3", "operator"; out has CERTIFICATE_HOLDER_SIZE bytes. Returns out. */
char *certificate_holder_format(const struct certificate_name *name, char *out);
/* 32 hexadecimal digits, as OpenSSL shows them; out has CERTIFICATE_SERIAL_SIZE bytes. Returns out.
 */
char *certificate_serial_format(struct id128 serial, char *out);
/* Colons between the digits, and lower case, are taken too. */
bool certificate_serial_parse(const char *text, struct id128 *ret_serial);
/* The end of a serial number tells which authority has issued the certificate, and which other one
 * its file trusts (none: no other), so that operators can follow a replacement (D188). Never base
 * trust on it: an issuer can choose any serial number. */
struct id128 certificate_serial_mark(struct id128 serial, struct id128 issuer, struct id128 other);
bool certificate_serial_has_mark(struct id128 serial, struct id128 issuer, struct id128 other);

/* What a file holds. */
struct certificate {
    struct certificate_name name;
    int64_t begins_s; /* valid from, to; seconds since 1970 */
    int64_t ends_s;
    struct buf *grants; /* a client's (base/grants.h); NULL: it may what its role may */
    X509 *own;
    EVP_PKEY *key;
    X509_STORE *trusted;
    X509 **authorities; /* those in `trusted`, the issuer first; at least one */
    size_t authority_count;
};

/* NULL: `error` says why, in a sentence about the file. */
struct certificate *certificate_parse(const char *pem, struct text *error);
/* The same of a file. One that others than its owner may read, or that is no ordinary file, is
 * refused. */
struct certificate *certificate_read(const char *path, struct text *error);
void certificate_free(struct certificate *certificate);
/* Also trusts the issuer of `other`. So do the certificates that it issues from now on. */
void certificate_trust(struct certificate *certificate, const struct certificate *other);
/* The serial number of one of its authorities; none if it has fewer. */
struct id128 certificate_authority_serial(const struct certificate *certificate, size_t index);

/* A moment as "2031-05-04 10:00 UTC"; out has 32 bytes. Returns out. */
char *certificate_time_format(int64_t seconds, char *out);

/* What a peer shows: NULL if it shows none. True: the peer is who ret_name says. False: `why` says
 * what is wrong with its certificate and what to do. A server has to be a master or a node. What it
 * grants is read apart (limits.h). ret_name is also set if only the dates or the role are wrong. */
bool certificate_judge(const struct certificate *ours, X509 *theirs, bool is_server, int64_t now_s,
                       struct certificate_name *ret_name, char *why, size_t why_size);
/* When the certificate becomes valid, and when it expires, in seconds since 1970. */
int64_t certificate_begin_s(const X509 *x509);
int64_t certificate_end_s(const X509 *x509);
/* Writes the sentence for an expired certificate, with what to do, into `why`. Returns why. */
char *certificate_say_expired(const struct certificate_name *name, int64_t ends_s, char *why,
                              size_t why_size);

#endif
