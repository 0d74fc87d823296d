/* Holders of a coding group (R104-R108): a slot is rebuilt or moved while a stripe is coded and
 * deleted.
 *
 * The group is 2+1. Nodes 2 and 3 keep their slots, and the masters move the third one back and
 * forth between nodes 0 and 1. Each node acts on the map that it has installed, and may skip maps.
 * Puts and reports arrive at any later time, also twice. Any fetch can fail, any decoder can return
 * wrong bytes, and one disk silently loses its fragment. The chain is one variable, `fate`.
 *
 * The claims: while the stripe is live, each holder that the masters count on has the right
 * fragment, unless its disk lost it. A fragment that is written after its deletion has a mark, so
 * its holder will ask the chain.
 *
 * holds:
 * fails: -DBREAK=OLD_PUT_ACCEPTED
 * fails: -DBREAK=PUT_WHILE_MOVING
 * fails: -DBREAK=LISTED_IN_OLD_EPOCH
 * fails: -DBREAK=ONE_LIST_IS_ENOUGH
 * fails: -DBREAK=PENDING_IS_SKIPPED
 * fails: -DBREAK=NOT_VERIFIED
 * fails: -DBREAK=OLD_REPORT_COUNTS
 * fails: -DBREAK=GARBAGE_IS_GUESSED
 * fails: -DBREAK=REBUILT_WITHOUT_MARK
 * fails: -DBREAK=DROPPED_EARLY
 * fails: -DBREAK=GIVEN_BACK_COMPLETE
 */
#define OLD_PUT_ACCEPTED 1     /* R104 */
#define PUT_WHILE_MOVING 2     /* R104: the outgoing holder misses a stripe, and is reinstated */
#define LISTED_IN_OLD_EPOCH 3  /* R105 */
#define ONE_LIST_IS_ENOUGH 4   /* R105 */
#define PENDING_IS_SKIPPED 5   /* R105 */
#define OLD_REPORT_COUNTS 6    /* R105 */
#define NOT_VERIFIED 7         /* R106 */
#define GARBAGE_IS_GUESSED 8   /* R107: a fragment that a sibling lacks is deleted */
#define REBUILT_WITHOUT_MARK 9 /* R107 */
#define DROPPED_EARLY 10       /* R108 */
#define GIVEN_BACK_COMPLETE 11 /* R111: a holder that returns has missed a stripe */
#ifndef BREAK
#define BREAK 0
#endif

#define LAST_EPOCH 3
#define NOBODY 4
#define HOLDER(e) ((e) % 2) /* of the moving slot in epoch e; the other node is the former one */
#define HOLDS(n, e) (n >= 2 || n == HOLDER(e))
#define IS_REBUILDING(n) (n == HOLDER(epoch_at[n]) && !is_whole_at[n] && reported[n] != epoch_at[n])
#define HAS_QUORUM(n) ((lists[n] & (lists[n] - 1)) != 0 || (BREAK == ONE_LIST_IS_ENOUGH && lists[n] != 0))
#define IS_RIGHT(n) (fragment[n] == RIGHT || loser == n)
#define COUNTED (is_whole -> HOLDER(epoch) : 1 - HOLDER(epoch))

mtype = { UNBORN, PENDING, LIVE, DEAD, ABSENT, RIGHT, WRONG };

byte epoch, epoch_at[4]; /* at the masters, and in each node's map */
bit is_whole = 1, is_whole_at[4] = 1;
mtype fate = UNBORN;
byte put_epoch, acks;
mtype fragment[4] = ABSENT;
bit has_mark[2], has_deleted[2];
byte loser = NOBODY;
byte lists[2], reported[2]; /* of a rebuild: who has answered; the epoch in which it ended */
bit is_listed[2];
mtype fetched[2] = ABSENT;

inline reset(n) { lists[n] = 0; is_listed[n] = 0; fetched[n] = ABSENT }

inline list(n, source) {
  IS_REBUILDING(n) && !HAS_QUORUM(n) && (epoch_at[source] == epoch_at[n] || BREAK == LISTED_IN_OLD_EPOCH) ->
  lists[n] = lists[n] | (1 << (source));
  is_listed[n] = is_listed[n] || fragment[source] != ABSENT
}

active [4] proctype node() {
  byte n = _pid;
end: do
  :: d_step { epoch_at[n] != epoch || is_whole_at[n] != is_whole ->
       epoch_at[n] = epoch; is_whole_at[n] = is_whole;
       if :: n < 2 -> reset(n) :: else fi }
  :: d_step { fate != UNBORN && HOLDS(n, put_epoch) &&
       ((epoch_at[n] == put_epoch && (is_whole_at[n] || BREAK == PUT_WHILE_MOVING)) || BREAK == OLD_PUT_ACCEPTED) ->
       fragment[n] = RIGHT;
       acks = (fate == PENDING -> acks | (1 << n) : 0);
       if :: n < 2 -> has_mark[n] = 1 :: else fi }
  :: d_step { fate == DEAD ->
       fragment[n] = ABSENT;
       if :: n < 2 -> has_deleted[n] = 1; has_mark[n] = 0 :: else fi }
  :: d_step { loser == NOBODY && n != 3 && fate != DEAD && fragment[n] != ABSENT -> loser = n; fragment[n] = ABSENT }
  :: d_step { BREAK == GARBAGE_IS_GUESSED && fragment[2] == ABSENT -> fragment[n] = ABSENT }
  :: d_step { !HOLDS(n, epoch_at[n]) && (is_whole_at[n] || BREAK == DROPPED_EARLY) ->
       fragment[n] = ABSENT; has_mark[n] = 0 }
  od
}

active [2] proctype rebuild() {
  byte n = _pid - 4;
end: do
  :: d_step { list(n, 1 - n) }
  :: d_step { list(n, 2) }
  :: d_step { list(n, 3) }
  :: d_step { HAS_QUORUM(n) && is_listed[n] && (fragment[1 - n] == RIGHT || (fragment[2] == RIGHT && fragment[3] == RIGHT)) ->
       fetched[n] = RIGHT }
  :: d_step { BREAK == NOT_VERIFIED && is_listed[n] -> fetched[n] = WRONG }
  :: d_step { fetched[n] != ABSENT ->
       fragment[n] = fetched[n]; fetched[n] = ABSENT; has_mark[n] = BREAK != REBUILT_WITHOUT_MARK }
  :: d_step { HAS_QUORUM(n) && fetched[n] == ABSENT &&
       (!is_listed[n] || fragment[n] != ABSENT || fate == DEAD || (BREAK == PENDING_IS_SKIPPED && fate == PENDING)) ->
       reported[n] = epoch_at[n]; reset(n) }
  :: d_step { fate == LIVE -> has_mark[n] = 0 }
  od
}

active proctype chain() {
end: do
  :: d_step { fate == UNBORN && (is_whole || BREAK == PUT_WHILE_MOVING) -> fate = PENDING; put_epoch = epoch }
  :: d_step { fate == PENDING && acks == (12 | (1 << HOLDER(put_epoch))) -> fate = LIVE; acks = 0 }
  :: d_step { fate == PENDING || fate == LIVE -> fate = DEAD; acks = 0; loser = NOBODY }
  od
}

active proctype masters() {
end: do
  /* A move begins, also back to a holder that has returned with its old slot. Or it is called off,
   * even while the outgoing holder is away: then that one is complete again. */
  :: d_step { epoch < LAST_EPOCH -> epoch++; is_whole = !is_whole }
  :: d_step { BREAK == GIVEN_BACK_COMPLETE && is_whole && epoch == 1 -> epoch++ }
  :: d_step { !is_whole && (reported[HOLDER(epoch)] == epoch || (BREAK == OLD_REPORT_COUNTS && reported[HOLDER(epoch)] != 0)) ->
       is_whole = 1 }
  od
}

active proctype claims() {
end: if
  :: atomic { fate == LIVE && !(IS_RIGHT(COUNTED) && IS_RIGHT(2) && IS_RIGHT(3)) -> assert(false) }
  :: atomic { has_deleted[0] && fragment[0] != ABSENT && !has_mark[0] -> assert(false) }
  :: atomic { has_deleted[1] && fragment[1] != ABSENT && !has_mark[1] -> assert(false) }
  fi
}
