/* A retired copy is deleted, or its node is removed and returns (R146 to R148).
 *
 * One node has a retired copy of a piece of data, and two successors have its role: replicas of a
 * chain, or holders of a coding group. A successor may be incomplete, or corrupt with or without
 * knowing it. Nodes go down, leaders change, a deposed leader keeps what it has heard, proposals
 * are lost, orders are late, the copy regains its role and loses it again, and its disk may be full.
 * With CODED the copy is a stale replica with the bytes of a chunk that has been coded since.
 * With RESTART the successors are intact, but a restart of the chain may lose objects of the copy (R62).
 *
 * Assumptions:
 *   - A successor that runs reports news at once to the leader that it has found.
 *   - Corruption is found within the grace period.
 *   - No new fault strikes while a valid order is on its way, or between the check and the commit
 *     of a removal. That is the risk which every cluster with its full margin has.
 *
 * The claims:
 *   - When the copy is deleted, a committed order names it, it has no role, and both successors are
 *     complete and know of no damage. They are intact, unless the disk was full.
 *   - When its node is removed, both successors are complete and know of no damage.
 *   - A removed disk is turned away only while no successor knows of damage, and is never deleted.
 *   - The copy is neither deleted nor removed while the stripe of that chunk cannot be decoded.
 *   - Its node is neither removed nor turned away with lost objects that no operator has discarded.
 *
 * holds:
 * holds: -DFULL
 * holds: -DCODED
 * holds: -DRESTART
 * fails: -DSILENCE_IS_PROOF
 * fails: -DSILENCE_PERMITS_REMOVAL
 * fails: -DDAMAGE_IGNORED
 * fails: -DINCOMPLETE_IGNORED
 * fails: -DNO_GRACE
 * fails: -DFULL -DFULL_SKIPS_ALL
 * fails: -DNOT_COMMITTED
 * fails: -DORDER_NOT_CHECKED_AGAIN
 * fails: -DDEPOSED_LEADER_ORDERS
 * fails: -DORDER_OUTLIVES_EPOCH
 * fails: -DDONOR_REFUSED
 * fails: -DSILENCE_REFUSES_DONOR
 * fails: -DDONOR_IS_EMPTIED
 * fails: -DCODED -DGROUP_IGNORED
 * fails: -DCODED -DSILENT_GROUP_IS_READABLE
 * fails: -DRESTART -DSET_ASIDE_IGNORED
 * fails: -DRESTART -DWAITING_IGNORED
 * fails: -DRESTART -DNO_REPORT_IS_PROOF
 * fails: -DRESTART -DOLD_REPORT_COUNTS
 * fails: -DRESTART -DAHEAD_IS_NO_DONOR
 */
#ifndef RESTART
#define LAST_EPOCH 3

mtype = { UNHEARD, INTACT, INCOMPLETE, ROTTING, DAMAGED, REGISTERED, REMOVED, DONOR };

mtype successor[2] = INTACT; /* ROTTING: corrupt, and it does not know yet */
mtype heard[2] = UNHEARD;    /* by the leader */
mtype node = REGISTERED;
mtype group = INTACT, group_heard = UNHEARD; /* DAMAGED: fewer than k slots have the stripe */
bit is_grace_over;
bit deposed_agrees; /* the predicate held for a former leader, which still runs */
bit has_copy = 1;

/* The copy has its role in the even epochs. An order is the epoch that it names; 0: none. */
byte epoch = 1;
byte node_epoch = 1;
byte proposed;
byte committed;
byte sent;
byte ever_committed; /* a bit for each epoch */

#define HAS_ROLE(e) ((e) % 2 == 0)
#define REPORT(s) (successor[s] == ROTTING -> INTACT : successor[s])
#define KNOWS_NO_FAULT(s) (REPORT(s) == INTACT)
#define IS_QUIET (sent < node_epoch)

#if defined(SILENCE_IS_PROOF)
#define IS_SOUND(s) (heard[s] == INTACT || heard[s] == UNHEARD)
#elif defined(DAMAGE_IGNORED)
#define IS_SOUND(s) (heard[s] == INTACT || heard[s] == DAMAGED)
#elif defined(INCOMPLETE_IGNORED)
#define IS_SOUND(s) (heard[s] == INTACT || heard[s] == INCOMPLETE)
#else
#define IS_SOUND(s) (heard[s] == INTACT)
#endif
#define IS_REPLACED (!HAS_ROLE(epoch) && IS_SOUND(0) && IS_SOUND(1))

#if !defined(CODED) || defined(GROUP_IGNORED)
#define IS_READABLE true
#elif defined(SILENT_GROUP_IS_READABLE)
#define IS_READABLE (group_heard != DAMAGED)
#else
#define IS_READABLE (group_heard == INTACT)
#endif

#if defined(FULL_SKIPS_ALL)
#define MAY_GO (!HAS_ROLE(epoch))
#elif defined(FULL) || defined(NO_GRACE)
#define MAY_GO (IS_REPLACED && IS_READABLE)
#else
#define MAY_GO (IS_REPLACED && IS_READABLE && is_grace_over)
#endif

#ifdef SILENCE_PERMITS_REMOVAL
#define MAY_REMOVE (!HAS_ROLE(epoch) && heard[0] != DAMAGED && heard[1] != DAMAGED)
#else
#define MAY_REMOVE (IS_REPLACED && IS_READABLE)
#endif

#ifdef SILENCE_REFUSES_DONOR
#define NEEDS_NO_DONOR(s) (heard[s] != DAMAGED)
#else
#define NEEDS_NO_DONOR(s) (heard[s] != DAMAGED && heard[s] != UNHEARD)
#endif

#ifdef DONOR_IS_EMPTIED
#define TAKES_ORDERS (node != REMOVED)
#else
#define TAKES_ORDERS (node == REGISTERED)
#endif

inline change(s, state) {
  successor[s] = state;
  if
  :: heard[s] != UNHEARD -> heard[s] = REPORT(s)
  :: else
  fi;
  is_grace_over = 0
}

inline hear_nothing() { heard[0] = UNHEARD; heard[1] = UNHEARD; group_heard = UNHEARD; is_grace_over = 0 }

active [2] proctype successors() {
  byte s = _pid;
end: do
  :: d_step { heard[s] == UNHEARD -> heard[s] = REPORT(s) }
  :: d_step { heard[s] = UNHEARD; is_grace_over = 0 } /* it goes down */
  :: d_step { IS_QUIET && successor[s] == INTACT -> change(s, DAMAGED) }
  :: d_step { IS_QUIET && successor[s] == INTACT -> change(s, INCOMPLETE) }
  :: d_step { IS_QUIET && successor[s] == ROTTING -> change(s, DAMAGED) }
  /* A resync may bring corruption with it that nobody has noticed. */
  :: d_step { IS_QUIET && successor[s] == INCOMPLETE -> change(s, ROTTING) }
  :: d_step { successor[s] != INTACT && successor[s] != ROTTING -> change(s, INTACT) }
  od
}

#ifdef CODED
active proctype holders() {
end: do
  :: group_heard = group
  :: group_heard = UNHEARD
  :: d_step { IS_QUIET || group == DAMAGED ->
       group = (group == INTACT -> DAMAGED : INTACT);
       group_heard = (group_heard == UNHEARD -> UNHEARD : group) }
  od
}
#endif

active proctype masters() {
end: do
  :: d_step { IS_REPLACED && successor[0] != ROTTING && successor[1] != ROTTING -> is_grace_over = 1 }
  :: d_step { deposed_agrees = MAY_GO && committed == epoch; proposed = 0; hear_nothing() }
  :: d_step { epoch < LAST_EPOCH && node == REGISTERED && (!HAS_ROLE(epoch) || node_epoch == epoch) ->
       epoch++; hear_nothing() }

  :: d_step { MAY_GO && TAKES_ORDERS -> proposed = epoch }
  :: d_step { proposed != 0 ->
       if
       :: proposed == epoch -> committed = epoch; ever_committed = ever_committed | (1 << epoch)
       :: else
       fi;
       proposed = 0 }
#if defined(NOT_COMMITTED)
  :: d_step { MAY_GO && TAKES_ORDERS && proposed == epoch -> sent = epoch }
#elif defined(ORDER_NOT_CHECKED_AGAIN)
  :: d_step { TAKES_ORDERS && committed == epoch -> sent = epoch }
#else
  :: d_step { MAY_GO && TAKES_ORDERS && committed == epoch -> sent = epoch }
#endif
#ifdef DEPOSED_LEADER_ORDERS
  :: d_step { deposed_agrees && TAKES_ORDERS -> sent = committed }
#endif

  /* The process ends with its removal, and takes no order any more. */
  :: d_step { node != REMOVED && MAY_REMOVE ->
       assert(KNOWS_NO_FAULT(0) && KNOWS_NO_FAULT(1) && group == INTACT);
       node = REMOVED; sent = 0 }
#if defined(DONOR_REFUSED)
  :: d_step { node == REMOVED -> assert(successor[0] != DAMAGED && successor[1] != DAMAGED) }
#else
  :: d_step { node == REMOVED && (heard[0] == DAMAGED || heard[1] == DAMAGED) -> node = DONOR }
  :: d_step { node == REMOVED && NEEDS_NO_DONOR(0) && NEEDS_NO_DONOR(1) ->
       assert(successor[0] != DAMAGED && successor[1] != DAMAGED) }
#endif
  od
}

active proctype retired() {
end: do
  :: d_step { node_epoch < epoch -> node_epoch = epoch }
  :: d_step { sent = 0 } /* the order is lost, or the lease that came with it ends */
#ifdef ORDER_OUTLIVES_EPOCH
  :: d_step { has_copy && sent != 0 ->
#else
  :: d_step { has_copy && sent == node_epoch ->
#endif
       assert(node == REGISTERED && !HAS_ROLE(node_epoch));
       assert(ever_committed & (1 << sent));
       assert(KNOWS_NO_FAULT(0) && KNOWS_NO_FAULT(1) && group == INTACT);
#ifndef FULL
       assert(successor[0] == INTACT && successor[1] == INTACT);
#endif
       has_copy = 0 }
  od
}
#else
mtype = { NOTHING, WAITING, SET_ASIDE };

mtype lost = NOTHING;     /* WAITING: the stale replica still has the objects */
mtype reported = NOTHING; /* to this leader */
byte restarts, known;     /* at the masters, and in the node's map */
byte reported_under;      /* the restarts in the map of that report */
bit is_reported, has_replica = 1, is_removed;

#if defined(SET_ASIDE_IGNORED)
#define SHOWS_NOTHING (reported != WAITING)
#elif defined(WAITING_IGNORED)
#define SHOWS_NOTHING (reported != SET_ASIDE)
#else
#define SHOWS_NOTHING (reported == NOTHING)
#endif

#if defined(NO_REPORT_IS_PROOF)
#define IS_CURRENT (!is_reported || reported_under == restarts)
#elif defined(OLD_REPORT_COUNTS)
#define IS_CURRENT (is_reported || restarts == 0)
#else
#define IS_CURRENT (reported_under == restarts)
#endif

/* A removed disk gets no map, so the masters compare its position with the restarts. */
#ifdef AHEAD_IS_NO_DONOR
#define IS_INVITED (lost == SET_ASIDE)
#else
#define IS_INVITED (lost != NOTHING)
#endif

active proctype world() {
end: do
  :: atomic { restarts < 2 -> restarts++; if :: has_replica -> lost = WAITING :: skip fi }
  :: d_step { is_reported = 0; reported = NOTHING; reported_under = 0 } /* a new leader */
  :: d_step { !is_removed -> known = restarts }
  :: d_step { !is_removed ->
       is_reported = 1; reported_under = known;
       reported = (lost == WAITING && known == 0 -> NOTHING : lost) }
  :: d_step { !is_removed && lost == WAITING && known == restarts -> lost = SET_ASIDE }
  :: d_step { !is_removed && lost == SET_ASIDE -> lost = NOTHING } /* an operator discards it */
  :: d_step { !is_removed && lost != WAITING -> has_replica = 0 }
  :: d_step { !is_removed && SHOWS_NOTHING && IS_CURRENT -> assert(lost == NOTHING); is_removed = 1 }
  :: d_step { is_removed && IS_INVITED -> is_removed = 0 }
  :: d_step { is_removed && !IS_INVITED -> assert(lost == NOTHING) }
  od
}
#endif
