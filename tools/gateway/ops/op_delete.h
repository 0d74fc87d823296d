/* The steps of DeleteObject that transactions share. Workers only. */
#ifndef CATENA_TOOLS_GATEWAY_OPS_OP_DELETE_H
#define CATENA_TOOLS_GATEWAY_OPS_OP_DELETE_H

#include "tools/gateway/object/conditional.h"

/* Also decides whether the request bypasses governance mode (s3->is_bypassing). */
struct write_conditions op_delete_conditions(struct s3 *s3);
/* Checks If-Match and the guard against the version options->id, which may be a delete marker, and
 * makes the options conditional on what was read. */
enum s3_error op_delete_resolve_version(struct s3 *s3, const char *key, size_t key_length,
                                        const struct write_conditions *conditions,
                                        struct catena_op_options *options,
                                        enum catena_status *ret_status);
void op_delete_respond(struct s3 *s3, const struct catena_info *info);

#endif
