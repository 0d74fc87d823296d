/* A lost range is filled from a stale replica, or given up (R60, R143, R144).
 *
 * The range has two keys, and the chain is one machine. A value is named by the position that wrote
 * it, and has one chunk. A replica leaves at any position, perhaps with an entry that the chain then
 * drops, and can be asked at any later time. The key log can be dropped until the range is lost.
 * Equal checksums mean equal records.
 *
 * The claims: a read fails, or returns the newest value with its chunk. The stale replica is not
 * overwritten while it has a record that the chain lacks and can confirm. NEVER_FILLED shows that
 * the model does close a loss without an operator.
 *
 * holds:
 * fails: -DBREAK=NEVER_FILLED
 * fails: -DBREAK=SUM_NOT_COMPARED    R60
 * fails: -DBREAK=LOG_IGNORED         R143
 * fails: -DBREAK=LOG_TOO_SHORT       R143
 * fails: -DBREAK=OTHER_HISTORY       R143
 * fails: -DBREAK=LOST_IS_ABSENT      R144
 * fails: -DBREAK=WRITTEN_INSIDE      R144
 * fails: -DBREAK=CHUNKS_COLLECTED    R144
 * fails: -DBREAK=DONOR_OVERWRITTEN   R144
 */
#define NEVER_FILLED 1
#define SUM_NOT_COMPARED 2
#define LOG_IGNORED 3
#define LOG_TOO_SHORT 4
#define OTHER_HISTORY 5
#define LOST_IS_ABSENT 6
#define WRITTEN_INSIDE 7
#define CHUNKS_COLLECTED 8
#define DONOR_OVERWRITTEN 9
#ifndef BREAK
#define BREAK 0
#endif

#define LAST 4
#define DROPPED (LAST + 1) /* the value of the entry that only the stale replica has */
#define MAY_WRITE (position < LAST && (!is_open || BREAK == WRITTEN_INSIDE))
#define IS_OFFERED(k) (is_open && has_donor && donor[k] != 0 && record[k] == 0)
#define LOG_REACHES ((donor_at >= log_start || BREAK == LOG_TOO_SHORT) && (!is_forked || BREAK == OTHER_HISTORY))
#define IS_CURRENT(k) (IS_OFFERED(k) && LOG_REACHES && (changed[k] <= donor_at || BREAK == LOG_IGNORED))
#define FITS(k) (missing[k] == 0 || missing[k] == donor[k] || BREAK == SUM_NOT_COMPARED)
#define SUM_MATCHES (is_open && has_donor && FITS(0) && FITS(1))

byte position;
byte newest[2]; /* what clients were told; 0: absent */
byte record[2], missing[2]; /* `missing` is what the replica checksum still counts */
bit has_chunk[DROPPED + 1];
byte log_start, changed[2];
byte donor[2], donor_at;
bit has_left, has_donor, is_forked;
bit was_lost, is_open;

inline write(k, is_put) {
  position++;
  has_chunk[position] = is_put;
  newest[k] = (is_put -> position : 0);
  record[k] = newest[k];
  changed[k] = position
}

inline restore(k) { record[k] = (record[k] == 0 -> donor[k] : record[k]); missing[k] = 0 }

active [2] proctype key() {
  byte k = _pid;
end: do
  :: d_step { MAY_WRITE -> write(k, 1) }
  :: d_step { MAY_WRITE -> write(k, 0) }
  :: d_step { record[k] != 0 || !is_open || BREAK == LOST_IS_ABSENT ->
       assert(record[k] == newest[k] && (record[k] == 0 || has_chunk[record[k]])) }
  :: d_step { IS_CURRENT(k) -> restore(k) }
  :: d_step { SUM_MATCHES && missing[k] != 0 -> restore(k) }
  /* The replica has just left, and its last entry gets the position of another one. */
  :: d_step { has_donor && !is_forked && donor_at == position && !was_lost ->
       is_forked = 1; donor[k] = DROPPED; donor_at++ }
  od
}

active proctype chain() {
  byte value;
end: do
  :: d_step { !has_left && !was_lost ->
       has_left = 1; has_donor = 1; donor_at = position; donor[0] = record[0]; donor[1] = record[1] }
  :: d_step { !was_lost -> log_start = position; changed[0] = 0; changed[1] = 0 }
  :: d_step { !was_lost ->
       was_lost = 1; is_open = 1; missing[0] = record[0]; missing[1] = record[1]; record[0] = 0; record[1] = 0 }
  :: d_step { !is_open || BREAK == CHUNKS_COLLECTED ->
       for (value : 1 .. LAST) { has_chunk[value] = has_chunk[value] && (record[0] == value || record[1] == value) }
       value = 0 }
  :: d_step { is_open && missing[0] == 0 && missing[1] == 0 ->
       is_open = 0; assert(BREAK != NEVER_FILLED || record[0] == 0) }
  /* The operator gives the loss up. */
  :: d_step { is_open -> is_open = 0; newest[0] = record[0]; newest[1] = record[1]; missing[0] = 0; missing[1] = 0 }
  /* The stale replica rejoins or is deleted, once the head has found nothing in it. */
  :: d_step { has_donor && (!(IS_CURRENT(0) || IS_CURRENT(1) || SUM_MATCHES) || BREAK == DONOR_OVERWRITTEN) ->
       assert(!is_open || missing[0] == 0 || missing[0] != donor[0] || is_forked || donor_at < log_start);
       has_donor = 0 }
  od
}
