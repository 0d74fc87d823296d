/* Which bucket the Host header names. Clients that are given http://localhost:8333 ask
 * BUCKET.localhost by default; read as path style, such a request would mean another bucket. Pure.
 */
#ifndef CATENA_TOOLS_GATEWAY_S3_HOST_H
#define CATENA_TOOLS_GATEWAY_S3_HOST_H

#include <stdbool.h>

enum { GW_BUCKET_SIZE = 64 }; /* of a name with its NUL */

/* "localhost" besides. */
struct gw_hosts {
    const char *domain;  /* "s3.example.com", or NULL */
    const char *machine; /* this machine's own name, or NULL */
};

/* bucket: GW_BUCKET_SIZE bytes. False: the host names none, the path does. Below the domain
 * whatever stands there is taken for a bucket's name, in small letters; below the other names only
 * what can be one. */
bool gw_bucket_of_host(const char *host, const struct gw_hosts *hosts, char *bucket);

/* Whether a page may be asked for under that name. Who owns a name can lead it to any address, and
 * the browser of whoever looks at his page then takes ours for his (DNS rebinding). So it has to be
 * an address, localhost, a name without a dot (nobody can register one), this machine's, or one of
 * `names`: "gw.example.com,..." or "*". host NULL: no browser asks. */
bool gw_host_is_ours(const char *host, const struct gw_hosts *hosts, const char *names);

/* True if `names` lists this host by name, whatever its port. */
bool gw_host_is_listed(const char *host, const char *names);

/* The bucket whose website the Host header names: BUCKET.domain, BUCKET.localhost, or else the
 * whole name (as with a CNAME). False: none. No bucket gets a name of the admin page: an address,
 * this machine's name, or one of admin_names. domain may be NULL. bucket: GW_BUCKET_SIZE bytes. */
bool gw_website_of_host(const char *host, const char *domain, const struct gw_hosts *hosts,
                        const char *admin_names, char *bucket);

#endif
