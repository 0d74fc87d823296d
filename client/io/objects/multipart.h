/* Checks of the arguments that name a multipart upload or describe a part. */
#ifndef CATENA_CLIENT_IO_MULTIPART_H
#define CATENA_CLIENT_IO_MULTIPART_H

#include "client/include/catena.h"

enum catena_status multi_check(const char *bucket, struct catena_upload_id upload);
/* The options of a part, besides what target_check() checks. */
enum catena_status part_check(const char *bucket, const struct catena_op_options *options);

#endif
