/* Taking a snapshot (R87, R88). snapshot_kept.pml has what happens afterwards.
 *
 * The bucket has two chains with one key each. A chain is a log with a committed and an accepted
 * state. Its head acts on the map that it has installed, which can be any older one. Heads and the
 * leader can be replaced at any step, and the masters can call the snapshot off. Each key gets one
 * plain write, and one transaction, whose home is in another bucket, writes both.
 *
 * The claim: a snapshot that is ready shows what the bucket was at one instant of its hold.
 *
 * holds:
 * fails: -DBREAK=RELEASE_AT_OWN_CUT
 * fails: -DBREAK=OLD_MAP_ADMITS
 * fails: -DBREAK=PREPARE_WHILE_HELD
 * fails: -DBREAK=CUT_WITH_INTENT
 * fails: -DBREAK=REPORT_UNCOMMITTED
 * fails: -DBREAK=READY_AFTER_CALL_OFF
 */
#define RELEASE_AT_OWN_CUT 1   /* R87: a head ends the hold by itself */
#define OLD_MAP_ADMITS 2       /* R87: a new head admits writes before it has the map */
#define PREPARE_WHILE_HELD 3   /* R87 */
#define CUT_WITH_INTENT 4      /* R88 */
#define REPORT_UNCOMMITTED 5   /* R88 */
#define READY_AFTER_CALL_OFF 6 /* R88: late reports revive the snapshot */
#ifndef BREAK
#define BREAK 0
#endif

#define FAILOVERS (BREAK == 0 -> 2 : 1)
#define NO_CUT 3
#define PAIR(a) (1 << (a[0] * 3 + a[1]))
#define IS_CURRENT(c) (map[c] >= configured[c] || BREAK == OLD_MAP_ADMITS)
#define SEES_HOLD(c) (held_from != 0 && map[c] >= held_from && (held_to == 0 || map[c] < held_to))
#define IS_HELD(c) (SEES_HOLD(c) && !(BREAK == RELEASE_AT_OWN_CUT && cut[c] != NO_CUT))

byte version, held_from, held_to; /* of the masters' map */
byte configured[2], map[2];       /* versions of a chain's configuration and of its head's map */
byte value[2], accepted_value[2];
byte cut[2] = NO_CUT, accepted_cut[2] = NO_CUT; /* the value at the cut */
bit has_written[2], intent[2], has_prepared[2], has_committed, has_aborted;
bit is_reported[2], is_ready;
byte failovers;
byte now[2];    /* what an observer sees; a transaction changes it all at once */
short instants; /* the pairs in `now` since the hold began */

inline commit(c) {
  now[c] = (accepted_value[c] != value[c] -> accepted_value[c] : now[c]);
  value[c] = accepted_value[c];
  cut[c] = accepted_cut[c];
  instants = instants | PAIR(now)
}

active [2] proctype chain() {
  byte c = _pid;
end: do
  :: d_step { map[c] < version -> map[c]++ }
  :: d_step { IS_CURRENT(c) && !IS_HELD(c) && !intent[c] && !has_written[c] ->
       has_written[c] = 1; accepted_value[c] = 1 }
  :: d_step { commit(c) }
  :: d_step { IS_CURRENT(c) && (!IS_HELD(c) || BREAK == PREPARE_WHILE_HELD) && !has_prepared[c] ->
       commit(c); has_prepared[c] = 1; intent[c] = 1 }
  :: d_step { intent[c] && (has_committed || has_aborted) ->
       intent[c] = 0; value[c] = (has_committed -> 2 : value[c]); accepted_value[c] = value[c] }
  :: d_step { IS_CURRENT(c) && SEES_HOLD(c) && accepted_cut[c] == NO_CUT && (!intent[c] || BREAK == CUT_WITH_INTENT) ->
       accepted_cut[c] = accepted_value[c] }
  :: d_step { SEES_HOLD(c) && (cut[c] != NO_CUT || (BREAK == REPORT_UNCOMMITTED && accepted_cut[c] != NO_CUT)) ->
       is_reported[c] = 1 }
  :: atomic { failovers < FAILOVERS ->
       failovers++; version++; configured[c] = version; map[c] = 0;
       if /* the new head has some prefix of the log */
       :: skip
       :: accepted_cut[c] = cut[c]
       :: accepted_cut[c] = cut[c]; accepted_value[c] = value[c]
       fi }
  od
}

active proctype home() {
end: if
  :: d_step { intent[0] && intent[1] -> has_committed = 1; now[0] = 2; now[1] = 2; instants = instants | PAIR(now) }
  :: has_aborted = 1
  fi
}

active proctype masters() {
  d_step { version++; held_from = version; instants = PAIR(now) };
end: do
  :: d_step { is_reported[0] = 0; is_reported[1] = 0 } /* a new leader */
  :: d_step { held_to == 0 -> version++; held_to = version }
  :: d_step { is_reported[0] && is_reported[1] && !is_ready && (held_to == 0 || BREAK == READY_AFTER_CALL_OFF) ->
       is_ready = 1; version++; held_to = version;
       assert(accepted_cut[0] != NO_CUT && accepted_cut[1] != NO_CUT && (instants & PAIR(accepted_cut))) }
  od
}
