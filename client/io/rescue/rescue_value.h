/* The value of one object of a set-aside copy (R62): read from its node, verified against its
 * writer's checksums (S12), and written or compared. CATENA_CORRUPT: it is corrupt in that copy,
 * or too few of its fragments are available. */
#ifndef CATENA_CLIENT_IO_RESCUE_VALUE_H
#define CATENA_CLIENT_IO_RESCUE_VALUE_H

#include "client/io/rescue/rescue_link.h"

struct rescue_value {
    struct rescue_link *link;
    const struct wire_lost_object *object;
    struct slice payload; /* the inline value or the manifest */
    const char *bucket;   /* that it is recovered to */
};

/* As a new version, with its metadata and in the same parts. An object that was appended to becomes
 * an ordinary one. Release *ret_info in any case. */
enum catena_status rescue_value_write(const struct rescue_value *value,
                                      struct catena_op_options options,
                                      struct catena_info *ret_info);
/* Whether the version of the bucket with that id, checksum and number of parts has the same bytes.
 * The caller has compared the sizes. */
enum catena_status rescue_value_equals(const struct rescue_value *value, struct catena_version id,
                                       uint64_t checksum, uint32_t part_count, bool *ret_equal);

#endif
