/* Masters prove their history (R152, R153).
 *
 * Every entry of the masters' log changes the map, and has a serial number that only the checks see. Leaders come and
 * go, the masters are rolled back once to a copy of any age, with or without their memory, and an operator may restore
 * them. Two nodes send heartbeats at any time, so each may be down for any part of that.
 *
 * Claims: a node never takes a map from masters whose log lacks its own map, unless the term of that map is forgotten or
 * of an older generation. Masters are never declared rolled back unless they were, whatever a deposed leader or a lagging
 * follower sees. Once they are declared so, they commit nothing and send no map until they are restored.
 * A bucket is not created while both nodes know a part of the log that the masters have lost.
 * Assumed: Raft commits no proposal of a master that is not the leader; random ids differ; a leader whose memory was
 * rolled back notices that it hears no node before it commits.
 *
 * holds:
 * fails: -DBREAK=INDEX_ONLY
 * fails: -DBREAK=TERM_NUMBER
 * fails: -DBREAK=TERM_HAS_NO_END
 * fails: -DBREAK=ID_OUTLIVES_SILENCE
 * fails: -DBREAK=NO_GENERATION
 * fails: -DBREAK=FORGOTTEN_IS_UNKNOWN
 * fails: -DBREAK=ALARM_NOT_COMMITTED
 * fails: -DBREAK=NEW_LEADER_FORGETS
 * fails: -DBREAK=ANY_PEER_RELAYS
 * fails: -DBREAK=CREATES_AT_ONCE
 * fails: -DBREAK=CREATES_FROM_MEMORY    a limit: only a new leader waits for a node
 */
#define INDEX_ONLY 1           /* rolled-back masters go on and pass the node's index */
#define TERM_NUMBER 2          /* they count the same Raft terms again */
#define TERM_HAS_NO_END 3      /* the copy was taken in the middle of the node's term */
#define ID_OUTLIVES_SILENCE 4  /* the copy has the leader's memory, and its term goes on */
#define NO_GENERATION 5        /* a node that a restore has left out returns */
#define FORGOTTEN_IS_UNKNOWN 6 /* a node was down for more terms than are remembered */
#define ALARM_NOT_COMMITTED 7  /* a deposed leader or a follower believes what it sees */
#define NEW_LEADER_FORGETS 8
#define ANY_PEER_RELAYS 9
#define CREATES_AT_ONCE 10
#define CREATES_FROM_MEMORY 11 /* the copy has the memory of a leader that had admitted a node */
#ifndef BREAK
#define BREAK 0
#endif

#define ENTRIES 5    /* in all histories together */
#define ELECTIONS 3
#define REMEMBERED 2 /* terms */

/* The masters. Index 0 is the state that all begin with. */
byte last, generation, term = 1, id = 1, floor;
byte serial[ENTRIES + 1], id_at[ENTRIES + 1];
bit is_declared, has_admitted;

/* The copy. The log up to its end is the one above. */
bit has_copy, is_rolled_back, was_rolled_back, was_declared;
byte copy_last, copy_term, copy_id, copy_floor;

byte serials, ids = 1, elections;

typedef map { byte index, term_id, serial_number, of_generation }
map node[2];

hidden byte i, terms;
hidden byte is_found;

#define IS_OLDER(n) (node[n].of_generation < generation)
#define IS_LOST(n) (!IS_IN_LOG(n) && !IS_OLDER(n))
#define IS_IN_LOG(n) (node[n].index <= last && serial[node[n].index] == node[n].serial_number)

inline draw_id() {
  ids++;
  id = (BREAK == TERM_NUMBER -> term : ids)
}

inline elect() {
  elections++;
  term++;
  has_admitted = 0;
  draw_id();
  is_declared = (is_declared && BREAK != NEW_LEADER_FORGETS)
}

inline forget_terms() {
  terms = 1;
  i = last;
  do
  :: i > floor + 1 ->
     terms = terms + (id_at[i - 1] != id_at[i]);
     floor = (terms > REMEMBERED -> i - 1 : floor);
     i--
  :: else -> break
  od
}

/* Sets is_found: the map of node n passes with a master that has applied the log up to `applied`. */
inline check(n, applied) {
  if
  :: IS_OLDER(n) && BREAK != NO_GENERATION -> is_found = 1
  :: else ->
     if
     :: node[n].index > applied -> is_found = 0
     :: node[n].index <= applied && (node[n].index == 0 || BREAK == INDEX_ONLY) -> is_found = 1
     :: node[n].index <= floor && node[n].index != 0 && BREAK != INDEX_ONLY ->
        is_found = (BREAK != FORGOTTEN_IS_UNKNOWN)
     :: else ->
        is_found = (id_at[node[n].index] == node[n].term_id);
        for (i : 1 .. node[n].index) {
          is_found = (is_found || (BREAK == TERM_HAS_NO_END && id_at[i] == node[n].term_id))
        }
     fi
  fi;
  skip
}

inline declare() {
  assert(is_rolled_back);
  is_declared = 1;
  was_declared = 1
}

inline heartbeat(n) {
  d_step {
    !is_declared ->
    check(n, last);
    if
    :: is_found ->
       assert(!was_declared);
       assert(IS_IN_LOG(n) || IS_OLDER(n) || node[n].index <= floor);
       node[n].index = last;
       node[n].term_id = id_at[last];
       node[n].serial_number = serial[last];
       node[n].of_generation = generation;
       has_admitted = 1
    :: else -> declare()
    fi
  }
}

/* It is one entry behind, and its proposal is never committed. */
inline heartbeat_to_deposed(n) {
  d_step {
    last > 0 ->
    check(n, last - 1);
    if
    :: !is_found && BREAK == ALARM_NOT_COMMITTED -> declare()
    :: else
    fi
  }
}

/* Node n takes a chain configuration from its peer: their maps must not be on two sides of the fork. */
inline relay(n, peer) {
  d_step {
    generation == 0 && node[n].term_id != 0 && (node[n].term_id == node[peer].term_id || BREAK == ANY_PEER_RELAYS) ->
    assert(IS_IN_LOG(n) || !IS_IN_LOG(peer) || node[peer].index <= copy_last)
  }
}

active proctype world() {
end:
  do
  :: d_step {
       !is_declared && serials < ENTRIES ->
       assert(!was_declared);
       serials++;
       last++;
       serial[last] = serials;
       id_at[last] = id;
       forget_terms();
       skip
     }
  :: d_step { elections < ELECTIONS -> elect() }
  :: d_step {
       !has_copy -> has_copy = 1; copy_last = last; copy_term = term; copy_id = id; copy_floor = floor
     }
  :: atomic {
       has_copy && !was_rolled_back ->
       is_rolled_back = 1;
       was_rolled_back = 1;
       last = copy_last;
       term = copy_term;
       floor = copy_floor;
       if
       :: elect()
       :: BREAK != TERM_NUMBER && BREAK != TERM_HAS_NO_END -> /* with its memory; it hears no node for a while */
          has_admitted = (has_admitted && BREAK == CREATES_FROM_MEMORY);
          if
          :: BREAK == ID_OUTLIVES_SILENCE -> id = copy_id
          :: else -> draw_id()
          fi
       fi
     }
  :: d_step { /* a restore, which does not wait for the nodes */
       is_declared && generation == 0 ->
       generation++;
       is_rolled_back = 0;
       is_declared = 0;
       was_declared = 0;
       elect()
     }
  :: d_step { /* a bucket is created */
       !is_declared && (has_admitted || BREAK == CREATES_AT_ONCE) -> assert(!IS_LOST(0) || !IS_LOST(1))
     }
  :: heartbeat(0)
  :: heartbeat(1)
  :: heartbeat_to_deposed(0)
  :: relay(0, 1)
  od
}
