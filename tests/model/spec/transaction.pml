/* Two transactions and plain clients are strictly serializable (R77-R81).
 *
 * A chain is one linearizable machine with one key here; transaction_faults.pml looks inside it. A
 * message that was sent can arrive at any time, any number of times or never, and a client can stop
 * at any step. Transaction 0 has home 0 and writes all three keys. Transaction 1 has home 2, writes
 * keys 0 and 2, and only checks key 1.
 *
 * The claim: every condition and every read agrees with `now`, which a commit changes all at once.
 *
 * holds:
 * holds: -DBLIND                         no conditions
 * fails: -DBREAK=CHECK_WITHOUT_INTENT    R77
 * fails: -DBREAK=PREPARED_TWICE -DBLIND  R77
 * fails: -DBREAK=COMMIT_UNPREPARED       R78
 * fails: -DBREAK=FORGOTTEN_EARLY         R79
 * fails: -DBREAK=OWN_TIMER_ABORTS        R80
 * fails: -DBREAK=NUMBER_NOT_SPENT        R80
 * fails: -DBREAK=READ_PASSES             R81
 * fails: -DBREAK=WRITE_PASSES            R81
 */
#define CHECK_WITHOUT_INTENT 1
#define PREPARED_TWICE 2
#define COMMIT_UNPREPARED 3
#define FORGOTTEN_EARLY 4
#define OWN_TIMER_ABORTS 5
#define NUMBER_NOT_SPENT 6
#define READ_PASSES 7
#define WRITE_PASSES 8
#ifndef BREAK
#define BREAK 0
#endif
#ifndef BLIND
#define BLIND 0
#endif

#define HOME(t) ((t) * 2)
#define WRITES(t, c) ((t) == 0 || (c) != 1)
#define AT(t, c) ((t) * 3 + (c))
#define MATCHES(t, c, values) (BLIND || values[c] == expected[AT(t, c)])
#define ALL_OTHERS(t, flags) (flags[AT(t, 1)] && flags[AT(t, 2 - HOME(t))])

byte value[3], now[3];
byte intent[3]; /* 0, or the transaction's number plus one */
byte expected[6];
bit prepared[6], resolved[6];
bit has_begun[2], told_committed[2], told_aborted[2];
bit is_spent[2], has_record[2]; /* at the home: the COMMIT's sequence number; the commit record */
bit has_written;

inline participate(t, c) {
  if
  :: d_step { has_begun[t] && (!prepared[AT(t, c)] || BREAK == PREPARED_TWICE) && intent[c] == 0 && MATCHES(t, c, value) ->
       prepared[AT(t, c)] = 1;
       intent[c] = (WRITES(t, c) || BREAK != CHECK_WITHOUT_INTENT -> t + 1 : 0) }
  :: d_step { intent[c] == t + 1 && told_committed[t] ->
       value[c] = (WRITES(t, c) -> t + 1 : value[c]); intent[c] = 0; resolved[AT(t, c)] = 1 }
  :: d_step { intent[c] == t + 1 && (told_aborted[t] || BREAK == OWN_TIMER_ABORTS) -> intent[c] = 0 }
  fi
}

inline take_effect(t, c) { assert(MATCHES(t, c, now)); now[c] = (WRITES(t, c) -> t + 1 : now[c]) }

active [2] proctype transaction() {
  byte t = _pid;
end:
  do
  :: d_step { !has_begun[t] ->
       has_begun[t] = 1; expected[AT(t, 0)] = value[0]; expected[AT(t, 1)] = value[1]; expected[AT(t, 2)] = value[2] }
  :: participate(t, 1)
  :: participate(t, 2 - HOME(t))
  :: d_step { has_begun[t] && (ALL_OTHERS(t, prepared) || BREAK == COMMIT_UNPREPARED) && !is_spent[t] &&
              intent[HOME(t)] == 0 && MATCHES(t, HOME(t), value) ->
       is_spent[t] = 1; has_record[t] = 1; told_committed[t] = 1; value[HOME(t)] = t + 1;
       take_effect(t, 0); take_effect(t, 1); take_effect(t, 2) }
  /* A failed COMMIT, an ABORT, or a participant's question. */
  :: d_step { has_begun[t] && !has_record[t] -> told_aborted[t] = 1; is_spent[t] = (is_spent[t] || BREAK != NUMBER_NOT_SPENT) }
  :: d_step { has_record[t] && (ALL_OTHERS(t, resolved) || BREAK == FORGOTTEN_EARLY) -> has_record[t] = 0 }
  od
}

active [3] proctype plain_client() {
  byte c = _pid - 2;
end:
  do
  :: d_step { intent[c] == 0 || !WRITES(intent[c] - 1, c) || BREAK == READ_PASSES -> assert(value[c] == now[c]) }
  :: d_step { !has_written && (intent[c] == 0 || BREAK == WRITE_PASSES) -> has_written = 1; value[c] = 3; now[c] = 3 }
  od
}
