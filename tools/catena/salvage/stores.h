/* The stores of the sources, opened with the tolerant reader (base/store/recover/kv_recover.h). */
#ifndef CATENA_TOOLS_CATENA_SALVAGE_STORES_H
#define CATENA_TOOLS_CATENA_SALVAGE_STORES_H

#include "chainnode/io/families.h"
#include "chainnode/salvage/salvage.h"
#include "tools/catena/salvage/report.h"
#include "tools/catena/salvage/sources.h"

struct stores {
    struct families families;
    struct salvage_store *items; /* the context of each is its reader */
    size_t count;
    struct words unread; /* the reason of a gap for each store or directory that is left out */
    bool has_io_error;   /* one of them exists, and cannot be read */
};

/* The readers make their directories in `scratch`. Prints the error. Close the stores in any case.
 */
enum cli_exit stores_open(struct stores *stores, const struct sources *sources, const char *scratch,
                          struct report *report);
/* Takes from the newest backup of the masters what the stores do not say: the names of buckets and
 * the number of chains. */
void stores_add_backup(const struct sources *sources, struct salvage_cluster *cluster);
/* Names the members of chains that no store belongs to. */
void stores_note_absent(const struct cli *cli, const struct salvage_cluster *cluster);
/* Such a store may have had writes that no other has. */
void stores_report_unread(const struct stores *stores, struct report *report);
void stores_close(struct stores *stores);

#endif
