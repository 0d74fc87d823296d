/* The life of a coded chunk (R97 to R102).
 *
 * One chunk is coded, decoded again, coded once more and deleted, in any order. The head is replaced
 * at any moment, and its successor inherits or lacks the uncommitted entry. Fragments arrive late
 * and twice, holders lose what they have not synced, and the encoder can compute wrong bytes. With
 * RESTART an operator restarts the chain from an empty stale replica, and the lost one is set aside.
 * The operator discards that copy and orders the lost history's fragments deleted, in any order (R151).
 * With INCOMPLETE too, the replica that is used has kept the CODED record of an object that it lacks.
 * With STALE it is restarted from a head that died with an uncommitted CODED entry, and a chunk
 * repair can run at any moment (R101).
 * Holders do not change here; coding_groups.pml covers that.
 *
 * The claims: every holder has the right fragment for each stub that can be read, also in a
 * set-aside copy that the operator has not given up; and when nothing is left to do, no other
 * fragment or record exists.
 *
 * holds:
 * holds: -DRESTART
 * holds: -DRESTART -DINCOMPLETE
 * holds: -DSTALE
 * fails: -DBREAK=RELEASED_EARLY
 * fails: -DBREAK=NOT_VERIFIED
 * fails: -DBREAK=CLEANUP_GUESSES
 * fails: -DBREAK=NOT_SYNCED
 * fails: -DBREAK=SENT_BEFORE_BEGUN
 * fails: -DBREAK=BEGUN_MEANS_FAILED
 * fails: -DBREAK=UNCOMMITTED_DEAD
 * fails: -DBREAK=DEAD_BEFORE_DECODED
 * fails: -DBREAK=PURGE_DOES_NOT_WAIT
 * fails: -DBREAK=RESTART_IGNORED -DRESTART
 * fails: -DBREAK=ORDER_IGNORES_COPY -DRESTART
 * fails: -DBREAK=ORDER_COVERS_LATER -DRESTART
 * fails: -DBREAK=LONE_RECORD_KEPT -DRESTART -DINCOMPLETE
 * fails: -DBREAK=LONE_RECORD_IS_DEAD -DRESTART -DINCOMPLETE
 * fails: -DBREAK=REPLAY_WRITES_STUB -DSTALE
 * fails: -DBREAK=REPAIR_TRUSTS_RECORD -DSTALE
 */
#define RELEASED_EARLY 1      /* R98: the first holder's answer is enough (SeaweedFS 9490) */
#define NOT_VERIFIED 2        /* R98: wrong bytes get valid checksums (HDFS-14768) */
#define CLEANUP_GUESSES 3     /* R100: a fragment without a stub is garbage (MinIO 14053) */
#define NOT_SYNCED 4          /* R98 */
#define SENT_BEFORE_BEGUN 5   /* R98 */
#define BEGUN_MEANS_FAILED 6  /* R99: a new head overlooks the CODED record */
#define UNCOMMITTED_DEAD 7    /* R99 */
#define DEAD_BEFORE_DECODED 8 /* R102 */
#define PURGE_DOES_NOT_WAIT 9 /* R99 */
#define RESTART_IGNORED 10    /* R100 */
#define REPLAY_WRITES_STUB 11 /* R101 */
#define REPAIR_TRUSTS_RECORD 12 /* R101 */
#define ORDER_IGNORES_COPY 13 /* R151: it takes effect while a set-aside copy is undecided */
#define ORDER_COVERS_LATER 14 /* R151: it also covers a later restart */
#define LONE_RECORD_KEPT 15    /* R100 */
#define LONE_RECORD_IS_DEAD 16 /* R100 */
#ifndef BREAK
#define BREAK 0
#endif

#define ATTEMPTS 2
#define ALL 3   /* the set of both holders */
#define BYTES 3 /* a chunk record is 0 (absent), the attempt of its stub, or this */
#define IS_COMPLETE(a) (synced[a] == ALL && !is_wrong[a])
#define IS_STUB(record) (record != 0 && record != BYTES)
#define IS_QUIET (entry == 0)

mtype = { BEGIN, CODE, END_BEGUN, DECODE, KILL, END_CODED, FORGET };

mtype entry; /* the one uncommitted entry */
byte entry_of;
bit begun[ATTEMPTS + 1], coded[ATTEMPTS + 1], dead[ATTEMPTS + 1]; /* committed records */
byte chunk = BYTES, set_aside;
bit is_released, has_purge_record, is_restarted; /* released: deleted, and past the grace period */
bit is_discarded, is_away; /* the operator's order; the lost replica is on a removed disk */
bit is_accepted;           /* the operator has given the order for this restart */
byte attempts, failovers;
bit has_stale_head; /* its log ends with the CODED entry of attempt 1 */
byte running, confirmed; /* in the head's memory */
byte sent[ATTEMPTS + 1], cached[ATTEMPTS + 1], synced[ATTEMPTS + 1]; /* sets of holders */
bit is_wrong[ATTEMPTS + 1], may_repeat = 1;

inline order(what, a) { entry = what; entry_of = a }
inline drop(a, holders) { cached[a] = cached[a] & ~holders; synced[a] = synced[a] & ~holders }

active [ATTEMPTS] proctype head() {
  byte a = _pid + 1;
end: do
  :: d_step { IS_QUIET && attempts == a - 1 && running == 0 && chunk == BYTES && !is_released && !coded[1] ->
       attempts = a; running = a; confirmed = 0; order(BEGIN, a) }
  :: atomic { running == a && (begun[a] || BREAK == SENT_BEFORE_BEGUN) && (sent[a] | cached[a] | confirmed) == 0 ->
       if
       :: sent[a] = ALL
       :: BREAK == NOT_VERIFIED -> is_wrong[a] = 1; sent[a] = ALL
       :: running = 0 /* the verification fails */
       fi }
  :: d_step { running == a -> running = 0 } /* a holder is full or silent */
  :: d_step { IS_QUIET && running == a && (confirmed == ALL || (BREAK == RELEASED_EARLY && confirmed != 0)) ->
       running = 0; order(CODE, a) }
  :: d_step { IS_QUIET && begun[a] && (coded[a] || dead[a]) -> order(END_BEGUN, a) }
  :: d_step { IS_QUIET && begun[a] && running != a && !dead[a] && (!coded[a] || BREAK == BEGUN_MEANS_FAILED) ->
       order(KILL, a) }
  :: d_step { IS_QUIET && coded[a] && chunk == a && !is_released -> order(DECODE, a) }
  :: d_step { IS_QUIET && coded[a] && !dead[a] && (chunk == BYTES || has_purge_record || BREAK == DEAD_BEFORE_DECODED) ->
       order(KILL, a) }
  :: d_step { IS_QUIET && coded[a] && dead[a] -> order(END_CODED, a) }
  :: d_step { IS_QUIET && coded[a] && is_restarted && chunk == 0 && !dead[a] && BREAK != LONE_RECORD_KEPT ->
       order((BREAK == LONE_RECORD_IS_DEAD -> KILL : END_CODED), a) }
  :: d_step { cached[a] != 0 && (dead[a] || (BREAK == UNCOMMITTED_DEAD && entry == DECODE && entry_of == a)) ->
       drop(a, ALL) }
  :: d_step { IS_QUIET && dead[a] && !begun[a] && !coded[a] && cached[a] == 0 -> order(FORGET, a) }
  od
}

#define IS_GIVEN_UP (is_discarded && (set_aside == 0 || is_away || BREAK == ORDER_IGNORES_COPY))
#define FATE_IS_DEAD(a) (chunk != a && (!is_restarted || IS_GIVEN_UP || BREAK == RESTART_IGNORED) && \
                         ((!begun[a] && !coded[a]) || BREAK == CLEANUP_GUESSES))

active [2 * ATTEMPTS] proctype fragment() {
  byte a = (_pid - ATTEMPTS) / 2 + 1, me = 1 << (_pid % 2);
end: do
  :: d_step { sent[a] & me -> cached[a] = cached[a] | me; sent[a] = sent[a] & ~me;
       confirmed = confirmed | (BREAK == NOT_SYNCED && running == a -> me : 0) }
  :: d_step { (cached[a] & me) && may_repeat -> may_repeat = 0; sent[a] = sent[a] | me }
  :: d_step { cached[a] & ~synced[a] & me -> synced[a] = synced[a] | me;
       confirmed = confirmed | (running == a -> me : 0) }
  :: d_step { cached[a] & ~synced[a] & me -> drop(a, me) } /* power loss */
  :: d_step { (cached[a] & me) && FATE_IS_DEAD(a) -> drop(a, me) }
  od
}

#ifdef INCOMPLETE
#define KEEPS_RECORD(a) (set_aside == a)
#else
#define KEEPS_RECORD(a) 0
#endif

active proctype chain() {
end: do
  :: d_step { !IS_QUIET ->
       if
       :: entry == BEGIN -> begun[entry_of] = 1; running = (is_released -> 0 : running)
       :: entry == CODE -> coded[entry_of] = 1; chunk = entry_of
       :: entry == END_BEGUN -> begun[entry_of] = 0
       :: entry == DECODE -> chunk = BYTES
       :: entry == KILL -> dead[entry_of] = 1
       :: entry == END_CODED -> coded[entry_of] = 0
       :: entry == FORGET -> dead[entry_of] = 0
       fi;
       order(0, 0) }
  :: atomic { failovers < 2 -> failovers++; running = 0; if :: order(0, 0) :: skip fi }
  :: d_step { !is_released -> is_released = 1; has_purge_record = (chunk != 0) }
  :: d_step { has_purge_record && (!(begun[1] | begun[2] | coded[1] | coded[2]) || BREAK == PURGE_DOES_NOT_WAIT) ->
       has_purge_record = 0; chunk = 0 }
#ifdef RESTART
  :: d_step { !is_restarted && !is_released -> is_restarted = 1; set_aside = chunk; chunk = 0; running = 0;
       order(0, 0); begun[1] = 0; begun[2] = 0; dead[1] = 0; dead[2] = 0;
       coded[1] = KEEPS_RECORD(1); coded[2] = KEEPS_RECORD(2) }
  :: d_step { set_aside != 0 && !is_away -> set_aside = 0 }
  :: d_step { set_aside != 0 && !is_away -> is_away = 1 }
  :: d_step { is_restarted && !is_discarded -> is_discarded = 1; is_accepted = 1 }
  :: d_step { BREAK == ORDER_COVERS_LATER && !is_restarted && !is_discarded -> is_discarded = 1 }
#endif
#ifdef STALE
  :: atomic { entry == CODE && entry_of == 1 && !has_stale_head && !is_released ->
       has_stale_head = 1; if :: order(0, 0) :: skip fi }
  :: d_step { has_stale_head && !is_restarted -> is_restarted = 1; is_released = 0; has_purge_record = 0;
       running = 0; order(0, 0); begun[1] = 1; begun[2] = 0; coded[1] = 1; coded[2] = 0; dead[1] = 0; dead[2] = 0;
       chunk = (BREAK == REPLAY_WRITES_STUB -> 1 : BYTES) }
  /* A repair. Taking the bytes, or the stub that the other replicas have, changes nothing here. */
  :: d_step { BREAK == REPAIR_TRUSTS_RECORD && is_restarted && coded[1] && !dead[1] && IS_QUIET && chunk == BYTES ->
       chunk = 1 }
#endif
  od
}

active proctype claims() {
  if
  :: atomic { IS_STUB(chunk) && !is_released && !IS_COMPLETE(chunk) -> assert(false) }
  :: atomic { IS_STUB(set_aside) && !IS_COMPLETE(set_aside) && !(is_away && is_accepted) -> assert(false) }
  :: atomic { timeout -> assert(chunk == 0 && !(begun[1] | begun[2] | coded[1] | coded[2] | dead[1] | dead[2]));
       assert((is_restarted && !is_discarded) || (cached[1] | cached[2]) == 0) }
  fi
}
