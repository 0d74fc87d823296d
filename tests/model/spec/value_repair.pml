/* A corrupt value is repaired in place while its chain takes writes and fills a joiner (R201).
 *
 * One key on a head (0), a tail (1) and a joiner (2). A record is named by the position that wrote
 * it; 0 is absent. The tail applies an entry before the head. The value turns corrupt on either
 * replica, twice in all, but never on the last one that has it. A scan and a donor's answer arrive
 * at any later time. No replica is ever removed, so writes never wait.
 *
 * The claims: a read fails or returns the newest value, no replica goes back to an older one, and
 * nothing is called lost. Everything comes to rest with three intact and equal replicas.
 *
 * holds:
 * fails: -DBREAK=CORRUPT_IS_ABSENT    R42
 * fails: -DBREAK=ANY_VERSION          R60
 * fails: -DBREAK=SCAN_BELIEVED        R201
 * fails: -DBREAK=LAGGING_DONOR        R201
 * fails: -DBREAK=SOURCE_GOES_ON       R201
 * fails: -DBREAK=SOURCE_STOPS         R201
 */
#define CORRUPT_IS_ABSENT 1
#define ANY_VERSION 2
#define SCAN_BELIEVED 3
#define LAGGING_DONOR 4
#define SOURCE_GOES_ON 5
#define SOURCE_STOPS 6
#ifndef BREAK
#define BREAK 0
#endif

#define LAST 3
#define NOTHING 255
#define HEAD 0
#define TAIL 1

byte committed;
byte written[LAST + 1]; /* the record after each position */
byte applied[2], record[3];
bit is_corrupt[3];
byte faults;
bit is_copied, has_stopped;

/* The other replica has this very value, or will have it or a newer one without a repair. */
#define HAS_SPARE(r) (!is_corrupt[1 - r] || record[1 - r] < record[r])

inline apply(r) { applied[r]++; record[r] = written[applied[r]]; is_corrupt[r] = 0 }

active proctype chain() {
end: do
  :: d_step { committed < LAST -> committed++; written[committed] = committed }
  :: d_step { committed < LAST -> committed++; written[committed] = 0 }
  :: d_step { applied[TAIL] < committed -> apply(TAIL);
       if :: is_copied -> record[2] = record[TAIL]; is_corrupt[2] = 0 :: else fi }
  :: d_step { applied[HEAD] < applied[TAIL] -> apply(HEAD) }
  :: d_step { !is_copied && !has_stopped && (!is_corrupt[TAIL] || BREAK == SOURCE_GOES_ON) ->
       is_copied = 1; record[2] = record[TAIL]; is_corrupt[2] = is_corrupt[TAIL] }
  :: d_step { !is_copied && !has_stopped && is_corrupt[TAIL] && BREAK == SOURCE_STOPS -> has_stopped = 1 }
  od
}

active [2] proctype replica() {
  byte r = _pid - 1;
  byte scanned_at, offer, donor_at;
end: do
  :: d_step { faults < 2 && record[r] != 0 && !is_corrupt[r] && HAS_SPARE(r) -> faults++; is_corrupt[r] = 1 }
  :: d_step { is_corrupt[r] -> scanned_at = applied[r];
       assert(BREAK != CORRUPT_IS_ABSENT || written[applied[r]] == 0) }
     d_step { offer = (is_corrupt[1 - r] || record[1 - r] == 0 -> NOTHING : record[1 - r]); donor_at = applied[1 - r] }
     d_step {
       if
       :: offer != NOTHING && is_corrupt[r] && (offer == record[r] || BREAK == ANY_VERSION) ->
            record[r] = offer; is_corrupt[r] = 0
       :: else ->
            /* The round was in vain. The value is lost unless the scan or the donor was out of date. */
            assert(!((is_corrupt[r] && applied[r] == scanned_at || BREAK == SCAN_BELIEVED) &&
                     (donor_at >= scanned_at || BREAK == LAGGING_DONOR) && applied[r] >= donor_at))
       fi;
       assert(record[r] == written[applied[r]]);
       scanned_at = 0; offer = 0; donor_at = 0 }
  od
}

active proctype judge() {
  timeout -> assert(is_copied && !is_corrupt[0] && !is_corrupt[1] && !is_corrupt[2] &&
                    record[0] == written[committed] && record[1] == record[0] && record[2] == record[0])
}
