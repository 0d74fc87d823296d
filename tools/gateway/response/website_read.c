#include "tools/gateway/response/website_read.h"

#include "tools/gateway/text/encode.h"

bool website_read_ends(struct website_read *read, const struct gw_meta *meta)
{
    if (read == NULL)
        return false;
    if (!read->is_probe && read->status == 0 && meta->redirect != NULL)
        read->redirect = gw_copy(meta->redirect);
    return read->is_probe || read->redirect != NULL;
}

unsigned website_read_status(const struct website_read *read, unsigned status)
{
    return read != NULL && read->status != 0 && status != 0 ? read->status : status;
}

/* The answers to conditions and ranges need the object's headers, and no error document. */
bool website_read_keeps(const struct website_read *read, enum s3_error error)
{
    return read != NULL && error != S3_NotModified && error != S3_PreconditionFailed &&
           error != S3_InvalidRange;
}
