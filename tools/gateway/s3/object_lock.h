/* Object lock as S3 writes it: the headers of a new object, and three documents. Whether a version
 * may go or change is not decided here but by its chain (R54). Pure. */
#ifndef CATENA_TOOLS_GATEWAY_S3_OBJECT_LOCK_H
#define CATENA_TOOLS_GATEWAY_S3_OBJECT_LOCK_H

#include "client/include/catena.h"
#include "tools/gateway/s3/error.h"
#include "tools/gateway/text/request.h"

#define GW_LOCK_MODE_HEADER "x-amz-object-lock-mode"
#define GW_LOCK_DATE_HEADER "x-amz-object-lock-retain-until-date"
#define GW_LOCK_HOLD_HEADER "x-amz-object-lock-legal-hold"
#define GW_LOCK_BUCKET_HEADER "x-amz-bucket-object-lock-enabled"

/* What a request asks for. */
struct gw_lock_request {
    struct catena_protection protection;
    bool names_hold; /* it says ON or OFF */
};

/* "GOVERNANCE", "COMPLIANCE"; NULL for none. */
const char *gw_retention_name(enum catena_retention mode);
/* "ON", "OFF"; NULL if the request says neither. */
const char *gw_lock_request_hold(const struct gw_lock_request *lock);
bool gw_protection_is_set(const struct catena_protection *protection);

/* S3_InvalidArgument. A date in the past is read like any other, here and below. */
enum s3_error gw_lock_from_headers(const struct gw_request *request,
                                   struct gw_lock_request *ret_lock, const char **ret_detail);
/* S3_MalformedXML. An empty <Retention/> has no mode: it takes the retention away. */
enum s3_error gw_retention_from_xml(struct slice document, struct gw_lock_request *ret_lock);
enum s3_error gw_legal_hold_from_xml(struct slice document, struct gw_lock_request *ret_lock);
/* S3_MalformedXML, S3_InvalidRetentionPeriod. */
enum s3_error gw_object_lock_from_xml(struct slice document, struct catena_object_lock *ret_lock,
                                      const char **ret_detail);

/* The protection has a mode. */
void gw_retention_to_xml(const struct catena_protection *protection, struct text *out);
void gw_legal_hold_to_xml(bool is_on, struct text *out);
void gw_object_lock_to_xml(const struct catena_object_lock *lock, struct text *out);

#endif
