/* One object up or down. Main thread. */
#ifndef CATENA_TOOLS_CATENA_TRANSFER_H
#define CATENA_TOOLS_CATENA_TRANSFER_H

#include "tools/catena/common/name.h"
#include "tools/catena/common/pool.h"
#include "tools/catena/common/unseal.h"
#include "tools/catena/copy/keep.h"
#include "tools/catena/copy/upload.h"

struct transfer {
    struct cli *cli;
    const struct name *name;
    const char *path;                       /* the local side, for messages */
    struct pool *pool;                      /* counts the bytes and shows them; may be NULL */
    struct catena_transaction *transaction; /* up: the put is only added to this; may be NULL */
    bool expects_condition;                 /* up: CLI_CONDITION is returned without a message */
    bool is_append;                         /* up: as one record; of no bytes nothing is made */
    const struct catena_op_options *source; /* down: which version; NULL: the newest */
    const struct unseal *unseal;            /* for encrypted objects; NULL: they are refused */
    struct keep *keep; /* of a whole file that comes down; NULL: only its bytes count */
};

/* Stores what fd gives until its end; nothing is visible before all of it is there. Prints the
 * error. ret_info may be NULL; the caller releases it in every case. */
enum cli_exit transfer_up(const struct transfer *transfer, int fd,
                          const struct catena_op_options *op, struct catena_info *ret_info);
/* The same with the metadata of an upload that was described. A file that changes while it is read
 * is read again; if it goes on changing, nothing is stored. */
enum cli_exit transfer_up_file(const struct transfer *transfer, struct upload *upload,
                               const struct catena_op_options *op, struct catena_info *ret_info);
/* Writes [offset, offset + length) of the object to fd, cut at its end. An offset that is not 0 and
 * not inside the object is an error. */
enum cli_exit transfer_down_fd(const struct transfer *transfer, int fd, uint64_t offset,
                               uint64_t length, struct catena_info *ret_info);
/* The same to a file that appears when it is complete. */
enum cli_exit transfer_down_file(const struct transfer *transfer, const struct local_place *place,
                                 uint64_t offset, uint64_t length, struct catena_info *ret_info);
/* Writes the value that a multi-get has found to an open file. Closes the read's stream. */
enum cli_exit transfer_down_read(const struct transfer *transfer, struct catena_read *read,
                                 struct local_file *file);

#endif
