/* The part of the key log (R65) that concerns some gaps. It tells whether a record that another
 * node has in them is still current (R143). Pure. */
#ifndef CATENA_CHAINNODE_CORE_FORMAT_GAP_LOG_H
#define CATENA_CHAINNODE_CORE_FORMAT_GAP_LOG_H

#include "chainnode/core/types/soundness.h"

/* Forgets everything. The log then knows of all changes after this position. */
void cn_gap_log_begin(struct cn_gap_log *log, struct origin position);
/* Called for the entries after it, in order. */
void cn_gap_log_add_entry(struct cn_gap_log *log, struct origin position);
/* Copies the key. Call cn_gap_log_sort before the next question. */
void cn_gap_log_add_change(struct cn_gap_log *log, unsigned family, struct slice key, uint64_t lsn,
                           bool is_put);
/* Keeps the last change of each key. */
void cn_gap_log_sort(struct cn_gap_log *log);
void cn_gap_log_release(struct cn_gap_log *log);

/* Where the log begins; none if it is empty. */
struct origin cn_gap_log_start(const struct cn_gap_log *log);
/* Whether this position is in the history that the log follows, at or after its start. */
bool cn_gap_log_reaches(const struct cn_gap_log *log, struct origin position);
/* Whether an entry after this LSN has changed the record. */
bool cn_gap_log_has_change(const struct cn_gap_log *log, unsigned family, struct slice key,
                           uint64_t after_lsn);

#endif
