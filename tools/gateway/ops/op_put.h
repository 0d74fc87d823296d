/* Puts, as other operations and the service need them. */
#ifndef CATENA_TOOLS_GATEWAY_OP_PUT_H
#define CATENA_TOOLS_GATEWAY_OP_PUT_H

#include "tools/gateway/object/conditional.h"

/* Publishes what is in the sink, with its MD5 as ETag. False: the request is answered. */
bool s3_commit(struct s3 *s3, const struct write_conditions *conditions, struct gw_meta *meta,
               struct catena_info *ret_info);
/* The metadata of the new object, once its body has ended. blob: GW_META_BYTES_MAX bytes. False:
 * the request is answered. Release *ret_meta in every case. */
bool op_put_encode_meta(struct s3 *s3, struct gw_meta *ret_meta, uint8_t *blob, size_t *ret_length);
void op_put_respond(struct s3 *s3, const struct gw_meta *meta, const struct catena_info *info);
/* As op_get_start and op_get_resume. */
bool op_put_start(struct s3 *s3);
bool op_put_resume(struct s3 *s3);

#endif
