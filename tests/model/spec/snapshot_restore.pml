/* A restore takes over the chunks of a kept record (R177, R178). snapshot_kept.pml has the rest of
 * the life of kept records.
 *
 * One key is put, deleted, given new metadata (as by a re-wrap), appended to and restored, around
 * two cuts. A transaction's write is one of these, because its intent only makes a restore wait. A
 * record is named by the position that wrote it, and an upload by the position of its first record.
 * Snapshots are deleted, and their records collected. Meanwhile,
 *
 *   without WALK    the head's store lags behind its log;
 *   WALK=RESYNC     a joiner is filled;
 *   WALK=ONE_PASS   a split or a pass of erasure coding visits every owner of chunks;
 *   WALK=REPAIR     a kept record is lost, and fetched from a stale replica.
 *
 * The claims: every upload has one owner or is released; nothing that the key or a snapshot shows
 * is released or overwritten; no release is forgotten; a walk misses nothing.
 *
 * holds:
 * holds: -DWALK=RESYNC
 * holds: -DWALK=ONE_PASS
 * holds: -DWALK=REPAIR
 * fails: -DBREAK=OWNER_STAYS
 * fails: -DBREAK=BIRTH_FORGOTTEN
 * fails: -DBREAK=TAKEN_TWICE
 * fails: -DBREAK=GROWN_TAKEN
 * fails: -DBREAK=CUT_NOT_NEEDED
 * fails: -DBREAK=SUM_UNCHANGED -DWALK=REPAIR
 * fails: -DBREAK=RELEASE_STAYS -DWALK=RESYNC
 * fails: -DBREAK=PURGED_EARLY -DWALK=RESYNC
 * fails: -DBREAK=NOT_QUEUED -DWALK=ONE_PASS
 */
#define OWNER_STAYS 1     /* R177: the kept record goes on owning the chunks */
#define BIRTH_FORGOTTEN 2 /* R177 */
#define TAKEN_TWICE 3     /* R177: the head does not wait until its store shows the key's entries */
#define GROWN_TAKEN 4     /* R177: the owner has more chunks than the snapshot shows */
#define CUT_NOT_NEEDED 5  /* R177: a snapshot is restored while its records are collected */
#define SUM_UNCHANGED 6   /* R177: both states of a kept record fit the replica checksum */
#define RELEASE_STAYS 7   /* R178 */
#define PURGED_EARLY 8    /* R178 */
#define NOT_QUEUED 9      /* R178 */
#ifndef BREAK
#define BREAK 0
#endif
#define RESYNC 1
#define ONE_PASS 2
#define REPAIR 3
#ifndef WALK
#define WALK 0
#endif

#define LAST (WALK == RESYNC -> 5 : 6) /* position of the last write or cut */
#define SLOTS 12                       /* positions, with those of drops */
#define SOURCE 0
#define JOINER 1
#define KEPT(r, ended) kept[(r) * SLOTS + (ended)]
#define BIT(record) (upload[record] == 0 -> 0 : 1 << upload[record])
#define IS_GIVEN(r, ended) ((given[r] >> (ended)) & 1)
#define IS_LAST(record, ended) (upload[record] != upload[ended])
#define OWNS(r, ended) (KEPT(r, ended) != 0 && IS_LAST(KEPT(r, ended), ended) && !IS_GIVEN(r, ended))
#define HAS_CUT(from, to) ((cut[0] > from && cut[0] < to) || (cut[1] > from && cut[1] < to))
#define HAS_KEPT(r) (r == SOURCE || step > 1)

mtype = { WRITE, CUT, DROP };

/* The log. A WRITE without an upload is a deletion. */
byte last, last_write;
byte newest; /* the key's record after the last entry */
mtype kind[SLOTS];
byte upload[SLOTS], born[SLOTS], chunks[SLOTS];
byte stamp[SLOTS]; /* WRITE: the newest cut */
byte named[SLOTS]; /* the kept record that the entry drops or takes from */

/* Of each replica. `given` is a set of kept records, and `released` one of uploads. */
byte applied[2], current[2], kept[2 * SLOTS], released[2];
short given[2];

byte cut[2], shown[2];
byte cursor, wait; /* of the head's collection; 0: none is running */
byte step;         /* how many ranges a walk has passed: current, kept, then the orders to purge */
byte as_of, visited;
hidden byte i, found, owned;

inline find_owned(r) {
  owned = 0;
  for (i : 1 .. last) {
    assert(r == JOINER || !OWNS(r, i) || (owned & BIT(KEPT(r, i))) == 0);
    owned = owned | (OWNS(r, i) -> BIT(KEPT(r, i)) : 0)
  }
}

inline take_over(r, at) {
  released[r] = released[r] & ~(r == JOINER && BREAK != RELEASE_STAYS -> BIT(at) : 0);
  KEPT(r, named[at]) = (KEPT(r, named[at]) > stamp[at] && BREAK != OWNER_STAYS -> 0 : KEPT(r, named[at]));
  given[r] = given[r] | (HAS_KEPT(r) && KEPT(r, named[at]) != 0 && BREAK != OWNER_STAYS -> 1 << named[at] : 0);
  visited = visited | (WALK == ONE_PASS && step > 0 && BREAK != NOT_QUEUED -> BIT(at) : 0)
}

inline apply(r, at) {
  if
  :: kind[at] == WRITE && named[at] != 0 -> take_over(r, at)
  :: else
  fi;
  if
  :: kind[at] == WRITE && current[r] >= at -> /* the copied record is newer, and stays (R25) */
     find_owned(r);
     released[r] = released[r] | (HAS_KEPT(r) -> BIT(at) & ~owned & ~BIT(current[r]) : 0)
  :: kind[at] == WRITE && current[r] < at ->
     found = current[r];
     if
     :: found != 0 && (IS_LAST(found, at) -> born[found] : found) < stamp[at] ->
        KEPT(r, at) = (HAS_KEPT(r) -> found : 0)
     :: else -> released[r] = released[r] | (IS_LAST(found, at) -> BIT(found) : 0)
     fi;
     current[r] = (upload[at] == 0 -> 0 : at)
  :: kind[at] == DROP ->
     released[r] = released[r] | (OWNS(r, named[at]) -> BIT(KEPT(r, named[at])) : 0);
     KEPT(r, named[at]) = 0;
     given[r] = given[r] & ~(1 << named[at])
  :: else
  fi
}

inline store_next() { applied[SOURCE]++; apply(SOURCE, applied[SOURCE]) }

/* The caller has filled the slot behind the last entry. */
inline order(what) {
  last++; kind[last] = what;
  stamp[last] = (what != WRITE -> 0 : (cut[1] != 0 -> cut[1] : cut[0]));
  newest = (what != WRITE -> newest : (upload[last] == 0 -> 0 : last));
  if
  :: WALK != 0 -> store_next()
  :: else
  fi
}

inline write(its_upload, since, count) {
  upload[last + 1] = its_upload; born[last + 1] = since; chunks[last + 1] = count;
  last_write = last + 1;
  order(WRITE)
}

active [2] proctype snapshot() {
  byte s = _pid;
  bit is_taken;
end: do
  :: d_step { !is_taken && (s == 0 || cut[0] != 0) && newest != 0 && last < LAST ->
       order(CUT); cut[s] = last; shown[s] = newest; is_taken = 1 }
  :: d_step { cut[s] != 0 && cursor == 0 -> cut[s] = 0; cursor = 1; wait = last }
  :: d_step { cut[s] != 0 -> assert((released[SOURCE] & BIT(shown[s])) == 0) }
  :: d_step { (cut[s] != 0 || (is_taken && BREAK == CUT_NOT_NEEDED)) && last < LAST &&
              (last_write <= applied[SOURCE] || BREAK == TAKEN_TWICE) ->
       found = 0;
       for (i : 1 .. last) {
         found = (OWNS(SOURCE, i) && upload[KEPT(SOURCE, i)] == upload[shown[s]] -> i : found)
       }
       if
       :: found != 0 && (chunks[KEPT(SOURCE, found)] == chunks[shown[s]] || BREAK == GROWN_TAKEN) ->
          named[last + 1] = found;
          found = (BREAK == BIRTH_FORGOTTEN -> last + 1 : born[KEPT(SOURCE, found)]);
          write(upload[shown[s]], found, chunks[shown[s]])
       :: else
       fi }
  od
}

active proctype head() {
end: do
  :: d_step { last < LAST ->
       found = last + 1; write(found, found, 1);
       visited = visited | (WALK == ONE_PASS && step > 0 -> BIT(last) : 0) }
  :: d_step { last < LAST && newest != 0 -> write(0, 0, 0) }
  :: d_step { last < LAST && newest != 0 ->
       write(upload[newest], born[newest], chunks[newest]) }
  :: d_step { last < LAST && newest != 0 && WALK == 0 -> /* a chunk is written only once (D3) */
       for (i : 1 .. last) { assert(upload[i] != upload[newest] || chunks[i] <= chunks[newest]) }
       found = chunks[newest] + 1; write(upload[newest], born[newest], found) }
  :: d_step { applied[SOURCE] < last -> store_next() }
  :: d_step { cursor != 0 && cursor <= last && wait <= applied[SOURCE] ->
       found = KEPT(SOURCE, cursor);
       if
       :: found != 0 && !HAS_CUT((OWNS(SOURCE, cursor) -> born[found] : found), cursor) ->
          named[last + 1] = cursor; order(DROP)
       :: else
       fi;
       cursor++ }
  :: d_step { cursor > last -> cursor = 0; wait = 0 }
  :: d_step { applied[SOURCE] == last ->
       find_owned(SOURCE);
       for (i : 1 .. last) { assert((BIT(i) & ~released[SOURCE] & ~owned & ~BIT(newest)) == 0) }
       assert((owned & BIT(newest)) == 0 && (released[SOURCE] & (owned | BIT(newest))) == 0) }
  od
}

#if WALK == RESYNC
/* An order to purge that the joiner has made itself outlasts the range of those orders. */
active proctype joiner() {
  byte copied;
end: do
  :: d_step { step == 0 -> applied[JOINER] = last } /* where the resync begins */
  :: d_step { step == 0 -> current[JOINER] = current[SOURCE]; as_of = last; step++ }
  :: d_step { step == 1 ->
       for (i : 1 .. last) { KEPT(JOINER, i) = KEPT(SOURCE, i) }
       given[JOINER] = given[SOURCE]; as_of = last; step++ }
  :: d_step { step == 2 ->
       released[JOINER] = released[JOINER] | released[SOURCE]; copied = last; as_of = SLOTS; step++ }
  :: d_step { applied[JOINER] < as_of && applied[JOINER] < last -> applied[JOINER]++; apply(JOINER, applied[JOINER]) }
  :: d_step { step == 3 && (copied <= applied[JOINER] || BREAK == PURGED_EARLY) -> /* it may purge */
       assert((released[JOINER] & ~released[SOURCE]) == 0) }
  :: d_step { step == 3 && applied[JOINER] == last ->
       for (i : 1 .. last) { assert(KEPT(JOINER, i) == KEPT(SOURCE, i)) }
       assert(current[JOINER] == current[SOURCE] && given[JOINER] == given[SOURCE]);
       assert(released[JOINER] == released[SOURCE]) }
  od
}
#elif WALK == ONE_PASS
/* New uploads reach it by their entries. Old ones come with their owner. */
active proctype pass() {
end: do
  :: d_step { step == 0 -> visited = visited | BIT(current[SOURCE]); step++ }
  :: d_step { step == 1 -> find_owned(SOURCE); visited = visited | owned; step++ }
  :: d_step { step == 2 -> find_owned(SOURCE); assert(((owned | BIT(current[SOURCE])) & ~visited) == 0) }
  od
}
#elif WALK == REPAIR
/* The second replica has stopped at some time. Its record is taken if it restores the sum (R60). */
active proctype repair() {
  d_step { for (i : 1 .. last) { KEPT(JOINER, i) = KEPT(SOURCE, i) }; given[JOINER] = given[SOURCE] }
  d_step {
    for (i : 1 .. last) {
      if
      :: KEPT(JOINER, i) == KEPT(SOURCE, i) && (IS_GIVEN(JOINER, i) == IS_GIVEN(SOURCE, i) || BREAK == SUM_UNCHANGED) ->
         given[SOURCE] = (given[SOURCE] & ~(1 << i)) | (given[JOINER] & (1 << i))
      :: else
      fi
    }
    skip
  }
}
#endif
