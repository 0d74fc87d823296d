/* What GetObject and HeadObject do differently when they read for a website (website.c). */
#ifndef CATENA_TOOLS_GATEWAY_WEBSITE_READ_H
#define CATENA_TOOLS_GATEWAY_WEBSITE_READ_H

#include "tools/gateway/s3/error.h"
#include "tools/gateway/s3/meta.h"

struct website_read {
    bool is_probe;   /* only find out whether the object can be read, and answer nothing */
    unsigned status; /* of the answer, for an error document; 0: as for any read */
    char *redirect;  /* result: where the object redirects to. The caller frees it */
};

/* In these, read is NULL for a request to the S3 API. */

/* Call once the visitor may see the object. True: the read ends without an answer. */
bool website_read_ends(struct website_read *read, const struct gw_meta *meta);
/* The status of the answer, given the one that the read has found. */
unsigned website_read_status(const struct website_read *read, unsigned status);
/* True if the website answers this error, and the read must not. */
bool website_read_keeps(const struct website_read *read, enum s3_error error);

#endif
