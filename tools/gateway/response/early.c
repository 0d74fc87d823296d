/* What the client library said to requests that wait for it on the engine's thread. */
#include "tools/gateway/response/early.h"

#include "tools/gateway/response/respond.h"

void s3_end_early(struct s3 *s3, const struct catena_result *result)
{
    struct early *early = &s3->early;
    early->status = result->status;
    early->outage = s3_name_outage(result->error_text);
    if (result->status == CATENA_OK || result->status == CATENA_NO_KEY) /* of a delete marker */
        catena_info_copy(result->info, &early->info);
    early->has_ended = true;
    http_continue(s3->exchange); /* gateway_round_ended follows */
}

void gateway_round_ended(void *context)
{
    (void)context;
    http_wake_continued();
}
