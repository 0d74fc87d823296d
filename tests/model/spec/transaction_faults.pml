/* One transaction stays atomic while its chains fail (R78-R81, R83).
 *
 * It writes key A at the home, and keys A and B at one participant. A chain is three states of its
 * log: what the head has accepted, what its successor has, and what is committed. A head can be
 * replaced at any step, any number of times. Messages are late, repeated or lost. EVENT adds one
 * more kind of trouble.
 *
 * The claims: a read shows a write exactly if the commit record was committed, and nothing is written
 * twice. NEVER_FINISHES shows that the model does reach the end of a transaction.
 *
 * holds:
 * fails: -DBREAK=NEVER_FINISHES
 * fails: -DBREAK=TOLD_BEFORE_COMMIT                     R78
 * fails: -DBREAK=HOME_WITHOUT_INTENT                    R78
 * fails: -DBREAK=WRITTEN_TWICE                          R79
 * fails: -DBREAK=DONE_AT_ONCE                           R79
 * fails: -DBREAK=ANSWERED_AT_ONCE                       R80
 * holds: -DEVENT=REPLICA_READS
 * fails: -DEVENT=REPLICA_READS -DBREAK=ONLY_KNOWN_INTENTS R81
 * holds: -DEVENT=SESSIONS                               expiry, other owners, restored masters
 * fails: -DEVENT=SESSIONS -DBREAK=COMMIT_RENUMBERED     R77
 * fails: -DEVENT=SESSIONS -DBREAK=FOREIGN_NUMBER_SPENT  R80
 * fails: -DEVENT=SESSIONS -DBREAK=SESSION_ID_REUSED     R61
 * holds: -DEVENT=PARTICIPANT_SPLITS
 * fails: -DEVENT=PARTICIPANT_SPLITS -DBREAK=CHILD_FORGOTTEN R83
 * fails: -DEVENT=PARTICIPANT_SPLITS -DBREAK=SEPARATED_KEYS_PREPARED R83
 * holds: -DEVENT=HOME_SPLITS
 * fails: -DEVENT=HOME_SPLITS -DBREAK=OTHER_HALF_ANSWERS R83
 * holds: -DEVENT=CORRUPTION
 * fails: -DEVENT=CORRUPTION -DBREAK=LOSS_UNNOTICED      R83
 * holds: -DEVENT=RESTART                                chain-restart-from before the COMMIT
 * fails: -DEVENT=RESTART -DBREAK=RESTART_IGNORED        R83
 * fails: -DEVENT=RESTART -DBREAK=RESTART_AFTER_COMMIT   a limit: that can lose any acknowledged write
 */
#define NEVER_FINISHES 1
#define TOLD_BEFORE_COMMIT 2
#define HOME_WITHOUT_INTENT 3
#define WRITTEN_TWICE 4
#define DONE_AT_ONCE 5
#define ANSWERED_AT_ONCE 6
#define ONLY_KNOWN_INTENTS 7
#define COMMIT_RENUMBERED 8
#define FOREIGN_NUMBER_SPENT 9
#define SESSION_ID_REUSED 10
#define CHILD_FORGOTTEN 11
#define SEPARATED_KEYS_PREPARED 12
#define OTHER_HALF_ANSWERS 13
#define LOSS_UNNOTICED 14
#define RESTART_IGNORED 15
#define RESTART_AFTER_COMMIT 16
#ifndef BREAK
#define BREAK 0
#endif
#define REPLICA_READS 1
#define SESSIONS 2
#define PARTICIPANT_SPLITS 3
#define HOME_SPLITS 4
#define CORRUPTION 5
#define RESTART 6
#ifndef EVENT
#define EVENT 0
#endif

/* The chains. A split of the home moves A to the child, and one of the participant moves B. */
#define HOME 0
#define PARTICIPANT 1
#define CHILD 2
/* The bits of a state. */
#define A 1
#define B 2
#define INTENTS 4
#define RECORD 8   /* the commit record */
#define SPENT 16   /* the sequence number of the PREPARE or COMMIT */
#define NOTED 32   /* the entry that "aborted" or "done" waits for */
#define EXPIRED 64 /* the session is below the session floor */

#define IS_AT_HOME(c) (c == HOME || (c == CHILD && EVENT == HOME_SPLITS))
#define HAS_HOME_KEY(c) (IS_AT_HOME(c) && keys[c] != 0)
#define IS_SOUND(c) (hidden_bits[c] == 0 || BREAK == LOSS_UNNOTICED)
#define FINDS(c, log, bits) ((log[c] & ~hidden_bits[c] & (bits)) != 0)
#define MAY_RUN(c) (!(accepted[c] & (SPENT | EXPIRED)))
#define IS_COMMITTED(c) (IS_AT_HOME(c) || told_committed)

byte accepted[3], forwarded[3], committed[3];
byte known;          /* what the participant's head knows to be committed */
byte keys[3];        /* which a chain has */
byte hidden_bits[3]; /* lost by corruption, until the repair */
bit exists[3];
bit is_prepared, told_committed, told_aborted;
byte told_done; /* the keys of the chains that have reported */
bit has_happened, was_restarted, is_renumbered;
bit has_asked; /* a participant or the client has asked the home to abort */

inline read(c, state) { assert((state & keys[c]) == (has_happened -> keys[c] : 0)) }

inline write(c, key) {
  d_step { FINDS(c, accepted, INTENTS) && IS_COMMITTED(c) && (keys[c] & key) &&
           (!(accepted[c] & key) || BREAK == WRITTEN_TWICE) ->
    assert(!(accepted[c] & key)); accepted[c] = accepted[c] | key }
}

inline replicate(c) {
  if
  :: d_step { forwarded[c] != accepted[c] -> forwarded[c] = accepted[c] }
  :: d_step { forwarded[c] != accepted[c] -> accepted[c] = forwarded[c] } /* a new head */
  :: d_step { committed[c] != forwarded[c] ->
       committed[c] = forwarded[c]; has_happened = (has_happened || (committed[c] & RECORD)) }
  fi
}

inline at_home(c) {
  if
  :: d_step { HAS_HOME_KEY(c) && is_prepared && (MAY_RUN(c) || is_renumbered) &&
              (!was_restarted || BREAK == RESTART_IGNORED) ->
       is_renumbered = 0; accepted[c] = accepted[c] | SPENT | RECORD | INTENTS }
  :: d_step { FINDS(c, committed, RECORD) || (FINDS(c, accepted, RECORD) && BREAK == TOLD_BEFORE_COMMIT) ->
       told_committed = 1 }
  :: d_step { (HAS_HOME_KEY(c) || (IS_AT_HOME(c) && BREAK == OTHER_HALF_ANSWERS)) && IS_SOUND(c) &&
              !FINDS(c, accepted, RECORD) ->
       has_asked = 1; accepted[c] = accepted[c] | NOTED | (MAY_RUN(c) -> SPENT : 0) }
  :: d_step { IS_AT_HOME(c) && ((BREAK == ANSWERED_AT_ONCE -> accepted[c] : committed[c]) & NOTED) -> told_aborted = 1 }
  :: d_step { FINDS(c, committed, RECORD) && !(accepted[c] & INTENTS) &&
              (keys[c] == 0 || told_done == A + B || (told_done == A && BREAK == CHILD_FORGOTTEN)) ->
       assert(BREAK != NEVER_FINISHES); accepted[c] = accepted[c] & ~RECORD }
  fi
}

inline at_participant(c) {
  if
  :: d_step { c == PARTICIPANT && MAY_RUN(c) && (keys[c] == A + B || BREAK == SEPARATED_KEYS_PREPARED) ->
       accepted[c] = accepted[c] | SPENT | INTENTS }
  :: d_step { c == PARTICIPANT && (committed[c] & SPENT) -> is_prepared = 1 }
  :: d_step { !IS_AT_HOME(c) && FINDS(c, accepted, INTENTS) && told_aborted -> accepted[c] = accepted[c] & ~INTENTS }
  :: d_step { !IS_AT_HOME(c) && told_committed && IS_SOUND(c) && !FINDS(c, accepted, INTENTS) ->
       accepted[c] = accepted[c] | NOTED }
  :: d_step { !IS_AT_HOME(c) && ((BREAK == DONE_AT_ONCE -> accepted[c] : committed[c]) & NOTED) ->
       told_done = told_done | keys[c] }
  fi
}

inline suffer(c) {
  if
  /* A replica that lags, as does a new tail, sees intents among its uncommitted entries. */
  :: d_step { EVENT == REPLICA_READS && c == PARTICIPANT -> known = committed[c] }
  :: d_step { EVENT == REPLICA_READS && c == PARTICIPANT && !((known ^ accepted[c]) & (A + B)) && !(known & INTENTS) &&
              (!(accepted[c] & INTENTS) || BREAK == ONLY_KNOWN_INTENTS) -> read(c, known) }
  :: d_step { EVENT == SESSIONS -> accepted[c] = (accepted[c] | EXPIRED) & ~SPENT }
  :: d_step { c == HOME && (accepted[c] & EXPIRED) && BREAK == COMMIT_RENUMBERED -> is_renumbered = 1 }
  /* Restored masters that issued the id again would make the head lower its floor (R63). */
  :: d_step { (accepted[c] & EXPIRED) && BREAK == SESSION_ID_REUSED -> accepted[c] = accepted[c] & ~EXPIRED }
  /* The intent of another client names the same session and number. */
  :: d_step { EVENT == SESSIONS && c == HOME && MAY_RUN(c) ->
       accepted[c] = accepted[c] | (BREAK == FOREIGN_NUMBER_SPENT -> SPENT : 0); assert(MAY_RUN(c) || has_asked) }
  :: d_step { EVENT == (c == HOME -> HOME_SPLITS : PARTICIPANT_SPLITS) && !exists[CHILD] &&
              accepted[c] == committed[c] && forwarded[c] == committed[c] ->
       accepted[CHILD] = committed[c]; forwarded[CHILD] = committed[c]; committed[CHILD] = committed[c];
       keys[CHILD] = (c == HOME -> A : B); keys[c] = keys[c] - keys[CHILD]; exists[CHILD] = 1 }
  :: d_step { EVENT == CORRUPTION -> hidden_bits[c] = (hidden_bits[c] == 0 -> committed[c] & (INTENTS | RECORD) : 0) }
  /* The home is taken to learn of a participant's restart at once. */
  :: d_step { EVENT == RESTART && (!(has_happened || (accepted[HOME] & RECORD)) || BREAK == RESTART_AFTER_COMMIT) ->
       was_restarted = 1; accepted[c] = 0; forwarded[c] = 0; committed[c] = 0 }
  fi
}

active [3] proctype chain() {
  byte c = _pid;
end_absent:
  exists[c];
end:
  do
  :: replicate(c)
  :: at_home(c)
  :: at_participant(c)
  :: write(c, A)
  :: write(c, B)
  :: d_step { FINDS(c, accepted, INTENTS) && IS_COMMITTED(c) && (accepted[c] & keys[c]) == keys[c] ->
       accepted[c] = accepted[c] & ~INTENTS }
  :: d_step { IS_SOUND(c) && (!FINDS(c, committed, INTENTS) || (c == HOME && BREAK == HOME_WITHOUT_INTENT)) ->
       read(c, committed[c]) }
  :: suffer(c)
  od
}

init { d_step { keys[HOME] = A; keys[PARTICIPANT] = A + B; exists[HOME] = 1; exists[PARTICIPANT] = 1 } }
