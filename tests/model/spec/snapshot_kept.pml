/* What a chain keeps for its snapshots, and how it deletes that again (R89 to R92).
 *
 * One key is put, given new metadata (which shares its chunks, as an append does) and deleted,
 * around two cuts. A record is named by the position that wrote it, and an upload by the position at
 * which it was born. Snapshots are deleted, restored masters forget them, and heads are replaced.
 * DELETED stands for a deletion record; deletion.pml covers how long the masters keep it.
 * With COPY=RESYNC a joiner is filled meanwhile, and with COPY=SPLIT the child of a split.
 *
 * The claims: a snapshot that nobody has deleted shows its record and has its chunks; no record or
 * chunk outlives its snapshots; and a finished copy has what its source has.
 *
 * holds:
 * holds: -DCOPY=RESYNC
 * holds: -DCOPY=SPLIT
 * fails: -DBREAK=BIRTH_FORGOTTEN
 * fails: -DBREAK=KEPT_COPIED_FIRST -DCOPY=RESYNC
 * fails: -DBREAK=KEPT_COPIED_FIRST -DCOPY=SPLIT
 * fails: -DBREAK=JOINER_RELEASES_KEPT -DCOPY=RESYNC
 * fails: -DBREAK=ENDED_SHOWN
 * fails: -DBREAK=UNKNOWN_IS_DELETED
 * fails: -DBREAK=OWNER_DROPPED_EARLY
 * fails: -DBREAK=SHARER_RELEASES
 * fails: -DBREAK=GARBAGE_NOT_FLAGGED
 */
#define BIRTH_FORGOTTEN 1      /* R89: the owner of shared chunks is not kept */
#define KEPT_COPIED_FIRST 2    /* R89: kept records sort before current ones */
#define JOINER_RELEASES_KEPT 3 /* R89 */
#define ENDED_SHOWN 4          /* R90: the newest record before the cut is shown */
#define UNKNOWN_IS_DELETED 5   /* R91 */
#define OWNER_DROPPED_EARLY 6  /* R92 */
#define SHARER_RELEASES 7      /* R92 */
#define GARBAGE_NOT_FLAGGED 8  /* R92 */
#ifndef BREAK
#define BREAK 0
#endif
#define RESYNC 1
#define SPLIT 2
#ifndef COPY
#define COPY 0
#endif

#define LAST (COPY == 0 -> 7 : 5) /* position of the last write or cut */
#define SLOTS 14                  /* positions, with those of drops */
#define SOURCE 0
#define JOINER 1
#define KEPT(r, ended) kept[(r) * SLOTS + (ended)]
#define BIT(record) (upload[record] == 0 -> 0 : 1 << upload[record])
#define IS_OWNER(record, ended) (upload[record] != upload[ended])
#define FROM(record, ended, broken) (IS_OWNER(record, ended) && BREAK != broken -> upload[record] : record)
#define HAS_CUT(from, to) ((cut[0] > from && cut[0] < to) || (cut[1] > from && cut[1] < to))
#define CURRENT_STEP (BREAK == KEPT_COPIED_FIRST -> 1 : 0)
#define KEPT_STEP (1 - CURRENT_STEP)
#define HAS(r, range) (r == SOURCE || step > range)

mtype = { WRITE, CUT, DROP, READY, DELETED, UNKNOWN };

/* The log. A WRITE without an upload is a deletion. */
byte last;
mtype kind[SLOTS];
byte upload[SLOTS];
byte stamp[SLOTS]; /* WRITE: the newest cut; DROP: the kept record */

byte current[2], kept[2 * SLOTS], released[2]; /* of each replica; `released` is a set of uploads */
byte cut[2], shown[2];
mtype state[2];   /* as the masters know it */
bit has_garbage;  /* stored with the cuts */
byte cursor;      /* of the head's collection, in memory; 0: none is running */
byte step;        /* how many ranges are copied: current, kept, then the orders to purge */
byte as_of, applied;
byte child_chunks;
hidden byte i, found, owned;

inline find_owned(r) {
  owned = 0;
  for (i : 1 .. last) { owned = owned | (IS_OWNER(KEPT(r, i), i) -> BIT(KEPT(r, i)) : 0) }
}

inline apply(r, at) {
  if
  :: kind[at] == WRITE && current[r] >= at -> /* the copied record is newer, and stays (R25) */
     find_owned(r);
     owned = (BREAK == JOINER_RELEASES_KEPT -> 0 : (HAS(r, KEPT_STEP) -> owned : 255));
     released[r] = released[r] | (BIT(at) & ~owned & ~BIT(current[r]))
  :: kind[at] == WRITE && current[r] < at ->
     if
     :: current[r] != 0 && FROM(current[r], at, BIRTH_FORGOTTEN) < stamp[at] ->
        KEPT(r, at) = (HAS(r, KEPT_STEP) -> current[r] : 0)
     :: else -> released[r] = released[r] | (IS_OWNER(current[r], at) -> BIT(current[r]) : 0)
     fi;
     current[r] = (upload[at] == 0 -> 0 : at)
  :: kind[at] == DROP ->
     found = KEPT(r, stamp[at]);
     released[r] = released[r] | (IS_OWNER(found, stamp[at]) || BREAK == SHARER_RELEASES -> BIT(found) : 0);
     KEPT(r, stamp[at]) = 0
  :: else
  fi
}

inline order(what, chunks) {
  upload[last + 1] = chunks; last++; kind[last] = what;
  stamp[last] = (what == DROP -> cursor : (cut[1] != 0 -> cut[1] : cut[0]));
  child_chunks = child_chunks | (COPY == SPLIT && step > 0 && upload[last] == last -> BIT(last) : 0);
  apply(SOURCE, last)
}

active [2] proctype snapshot() {
  byte s = _pid;
end: do
  :: d_step { state[s] == 0 && (s == 0 || state[0] != 0) && last < LAST ->
       order(CUT, 0); cut[s] = last; shown[s] = current[SOURCE]; state[s] = READY }
  :: d_step { state[s] == READY -> state[s] = DELETED }
  :: d_step { state[s] == READY && COPY == 0 -> state[s] = UNKNOWN } /* the masters are restored */
  :: d_step { state[s] == UNKNOWN -> state[s] = READY }              /* a node offers it */
  :: d_step { cut[s] != 0 && cursor == 0 && (state[s] == DELETED || (state[s] == UNKNOWN && BREAK == UNKNOWN_IS_DELETED)) ->
       cut[s] = 0; has_garbage = (BREAK != GARBAGE_NOT_FLAGGED); cursor = 1 }
  :: d_step { state[s] == READY ->
       found = 0;
       for (i : 1 .. last) {
         found = (KEPT(SOURCE, i) != 0 && KEPT(SOURCE, i) < cut[s] && (i > cut[s] || BREAK == ENDED_SHOWN) -> KEPT(SOURCE, i) : found)
       }
       found = (current[SOURCE] != 0 && current[SOURCE] < cut[s] -> current[SOURCE] : found);
       assert(found == shown[s] && (released[SOURCE] & BIT(found)) == 0) }
  od
}

active proctype head() {
end: do
  :: d_step { last < LAST -> order(WRITE, last + 1) }
  :: d_step { last < LAST && current[SOURCE] != 0 -> found = upload[current[SOURCE]]; order(WRITE, found) }
  :: d_step { last < LAST && current[SOURCE] != 0 -> order(WRITE, 0) }
  :: d_step { cursor = has_garbage } /* a new head */
  :: d_step { cursor != 0 && cursor <= last ->
       if
       :: KEPT(SOURCE, cursor) != 0 && !HAS_CUT(FROM(KEPT(SOURCE, cursor), cursor, OWNER_DROPPED_EARLY), cursor) ->
          order(DROP, 0)
       :: else
       fi;
       cursor++ }
  :: d_step { cursor > last -> cursor = 0; has_garbage = 0 }
  :: d_step { cut[0] == 0 && cut[1] == 0 && cursor == 0 ->
       for (i : 1 .. last) {
         assert(KEPT(SOURCE, i) == 0 && (BIT(i) & ~released[SOURCE] & ~BIT(current[SOURCE])) == 0)
       }
       assert((released[SOURCE] & BIT(current[SOURCE])) == 0) }
  od
}

#if COPY == RESYNC
active proctype joiner() {
end: do
  :: d_step { step == 0 -> applied = last } /* where the resync begins */
  :: d_step { step == CURRENT_STEP -> current[JOINER] = current[SOURCE]; as_of = last; step++ }
  :: d_step { step == KEPT_STEP -> for (i : 1 .. last) { KEPT(JOINER, i) = KEPT(SOURCE, i) }; as_of = last; step++ }
  :: d_step { step == 2 -> released[JOINER] = released[SOURCE]; as_of = SLOTS; step++ }
  :: d_step { applied < as_of && applied < last -> applied++; apply(JOINER, applied) }
  :: d_step { step == 3 && applied == last ->
       for (i : 1 .. last) { assert(KEPT(JOINER, i) == KEPT(SOURCE, i)) }
       assert(current[JOINER] == current[SOURCE] && released[JOINER] == released[SOURCE]) }
  od
}
#elif COPY == SPLIT
/* A child gets every later write of a record that it has. Old chunks come with their owner. */
active proctype child() {
end: do
  :: d_step { step == CURRENT_STEP -> child_chunks = child_chunks | BIT(current[SOURCE]); step++ }
  :: d_step { step == KEPT_STEP -> find_owned(SOURCE); child_chunks = child_chunks | owned; step++ }
  :: d_step { step == 2 -> find_owned(SOURCE); assert(((owned | BIT(current[SOURCE])) & ~child_chunks) == 0) }
  od
}
#endif
