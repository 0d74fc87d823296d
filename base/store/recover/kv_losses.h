/* What a damaged store has lost. */
#ifndef CATENA_BASE_STORE_KV_LOSSES_H
#define CATENA_BASE_STORE_KV_LOSSES_H

#include "base/buf.h"

#include <stdbool.h>

enum { KV_LOSSES_TEXT_BYTES = 256 };

/* In [from, to) records may be missing, and older ones may show that they had replaced or deleted.
 * `to` is never empty. */
struct kv_lost_range {
    unsigned family;
    struct buf *from;
    struct buf *to;
    /* An SST file is lost here together with its filter, so nothing tells which keys it had. */
    bool is_blind;
};

struct kv_losses {
    struct kv_lost_range *ranges; /* sorted by family and key; they do not overlap */
    size_t range_count;
    /* Writes that were on stable storage may be lost, and their keys are not known: the WAL is
     * damaged. The intact writes before and behind them are applied. */
    bool has_lost_writes;
    /* The manifest is damaged, so the SST files are those that the directory has. A missing one
     * goes unnoticed, and one that a crash has left behind may bring deleted records back. */
    bool is_guess;
    /* A crash explains the guess: only the manifest's end is amiss, and no listed file is gone. */
    bool may_be_torn;
    /* Vital records (kv_store_family) may be lost, and their copy is of no use. Only a rebuild sets
     * this. Otherwise it has restored them, although they still lie in the ranges. */
    bool lacks_vital;
    /* The first damage that was found, also if it has cost nothing. Empty: the store is intact. */
    char text[KV_LOSSES_TEXT_BYTES];
};

/* Takes the range's references. */
void kv_losses_add(struct kv_losses *losses, struct kv_lost_range range);
/* Whether a lost range has a key of [from, to). */
bool kv_losses_meet(const struct kv_losses *losses, unsigned family, struct slice from,
                    struct slice to);
/* Sets the text, unless there is one. */
void kv_losses_note(struct kv_losses *losses, const char *file, const char *what);
void kv_losses_release(struct kv_losses *losses);

#endif
