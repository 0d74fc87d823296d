/* Deletion records (R149, R150), and how holders pass on that an attempt is dead (R107).
 *
 * Two nodes have data of a snapshot in their replicas of one chain, and fragments of a coding group.
 * Both are deleted by one record. Maps and reports are late. The head changes, a replica becomes stale,
 * the chain is restarted from it, and the masters can lose what they knew, as a rollback makes them.
 * With RELAY three holders have the fragments of a dead attempt, and only one has a mark for it.
 * Messages are lost, and holders crash.
 *
 * The claims: nothing goes that nobody has deleted; and when nothing is left to do, nothing is left of
 * what was deleted, and the record is forgotten.
 *
 * holds:
 * holds: -DRELAY
 * fails: -DBREAK=ABSENT_IS_DELETED
 * fails: -DBREAK=FORGOTTEN_EARLY
 * fails: -DBREAK=OLD_REPORT_COUNTS
 * fails: -DBREAK=STALE_REPLICA_IGNORED
 * fails: -DBREAK=TOLD_ONCE -DRELAY
 * fails: -DBREAK=NOT_COMPARED_AT_START -DRELAY
 */
#define ABSENT_IS_DELETED 1     /* R149 */
#define FORGOTTEN_EARLY 2       /* R150: one node's report is enough */
#define OLD_REPORT_COUNTS 3     /* R150: a report from before a chain's last change */
#define STALE_REPLICA_IGNORED 4 /* R150 */
#define TOLD_ONCE 5             /* R107 */
#define NOT_COMPARED_AT_START 6 /* R107, R109 */
#ifndef BREAK
#define BREAK 0
#endif

#ifndef RELAY
mtype = { LISTED, RECORD, ABSENT };

#define MAY_DELETE(n) (seen[n] == RECORD || (seen[n] == ABSENT && BREAK == ABSENT_IS_DELETED))
#define IS_STALE(n) (cut[n] && !is_member[n])
#define HAS_OBEYED(n) (reported[n] != 0 && (reported[n] >= configured || BREAK == OLD_REPORT_COUNTS))

mtype state = LISTED, seen[2] = LISTED; /* at the masters, and in each node's map */
byte version = 1, configured, map[2];   /* `configured`: the version of the chain's last change */
bit is_deleted, head, is_member[2] = 1, cut[2] = 1, slot[2] = 1;
byte sent[2], reported[2]; /* the map under which a node has said that it needs the record no more */
byte changes;

inline configure() { changes++; version++; configured = version }

active proctype masters() {
end: do
  :: d_step { state == LISTED -> state = RECORD; is_deleted = 1; version++ }
  :: d_step { state == LISTED -> state = ABSENT; version++ }
  :: d_step { state == RECORD && HAS_OBEYED(0) && (HAS_OBEYED(1) || BREAK == FORGOTTEN_EARLY) ->
       state = ABSENT; version++ }
  :: d_step { changes < 3 && is_member[1 - head] -> head = 1 - head; configure() }
  :: d_step { changes < 3 && is_member[1 - head] -> is_member[1 - head] = 0; configure() }
  :: d_step { changes < 3 && IS_STALE(1 - head) -> /* chain-restart-from */
       is_member[head] = 0; head = 1 - head; is_member[head] = 1; configure() }
  od
}

active [2] proctype node() {
  byte n = _pid - 1;
end: do
  :: d_step { map[n] < version -> map[n] = version; seen[n] = state }
  :: d_step { slot[n] && MAY_DELETE(n) -> assert(is_deleted); slot[n] = 0 }
  :: d_step { cut[n] && head == n && map[n] >= configured && MAY_DELETE(n) -> assert(is_deleted);
       cut[n] = 0; cut[1 - n] = (is_member[1 - n] -> 0 : cut[1 - n]) }
  :: d_step { IS_STALE(n) -> cut[n] = 0 } /* the stale replica is deleted */
  :: d_step { seen[n] == RECORD && sent[n] < map[n] && !slot[n] &&
              (map[n] < configured || ((head != n || !cut[n]) && (!IS_STALE(n) || BREAK == STALE_REPLICA_IGNORED))) ->
       sent[n] = map[n] } /* under an old map it may believe anything about its role */
  :: d_step { reported[n] != sent[n] -> reported[n] = sent[n] }
  od
}

active proctype claims() {
  timeout -> assert(state == ABSENT && (!is_deleted || !(cut[0] | cut[1] | slot[0] | slot[1])))
}
#else
byte stored = 7, marked = 1, comparing; /* sets of holders */
byte awaited[3];                        /* in a holder's memory: who has not confirmed its hint */
byte faults;

active [3] proctype holder() {
  byte me = 1 << _pid, other;
end: do
  :: d_step { ((marked | comparing) & me) && awaited[_pid] == 0 -> /* it asks, and is told "dead" */
       awaited[_pid] = (!(marked & me) && stored == 0 -> 0 : 7 & ~me);
       stored = stored & ~me; marked = marked & ~me; comparing = comparing & ~me }
  :: atomic { awaited[_pid] != 0 ->
       if :: awaited[_pid] & 1 -> other = 1 :: awaited[_pid] & 2 -> other = 2 :: awaited[_pid] & 4 -> other = 4 fi;
       marked = marked | (stored & other); awaited[_pid] = awaited[_pid] & ~other; other = 0 }
  :: d_step { awaited[_pid] != 0 && faults < 3 -> faults++; /* the rest is not confirmed in time */
       awaited[_pid] = 0; marked = marked | (BREAK == TOLD_ONCE -> 0 : me) }
  :: d_step { faults < 3 -> faults++; /* a crash */
       awaited[_pid] = 0; comparing = comparing | (BREAK == NOT_COMPARED_AT_START -> 0 : me) }
  od
}

active proctype claims() {
  timeout -> assert(stored == 0 && marked == 0)
}
#endif
