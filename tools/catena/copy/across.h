/* Copies inside the cluster: bytes and metadata of objects, through this process. */
#ifndef CATENA_TOOLS_CATENA_ACROSS_H
#define CATENA_TOOLS_CATENA_ACROSS_H

#include "tools/catena/copy/copy.h"

/* From BUCKET/KEY to BUCKET/KEY; with is_tree everything below the directory `from` goes below the
 * directory `to`. One inside the other is refused: the copy would meet its own objects.
 * is_move: each object is renamed, atomically if the cluster can. op: the condition for one object.
 * Connects. */
enum cli_exit across_run(struct cli *cli, const char *from, const char *to, bool is_tree,
                         const struct catena_op_options *op, bool is_move);

/* One object, or one tree, as a part of a copy. The second returns a refusal for copy_finish(). */
void across_object_within(struct copy *copy, const struct name *from, const struct name *to,
                          const struct catena_op_options *op);
enum cli_exit across_tree_within(struct copy *copy, const struct name *from, const struct name *to,
                                 bool is_move);

/* Stores the value of that version once more, as the newest one. Connected. */
enum cli_exit across_restore(struct cli *cli, const struct name *name, struct catena_version id);

#endif
