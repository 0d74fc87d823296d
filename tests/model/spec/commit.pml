/* The commit of an upload is sent without waiting for its chunks (R181).
 *
 * Two chunks and their commit. Whatever was sent may reach the head at any time, in any order and any number of times,
 * or never. A failover keeps any prefix of the log that includes the committed entries.
 *
 * Claims: the client is told success only when both chunks are committed, and it is never told failure.
 * Assumed: nobody aborts the upload, and the session does not expire.
 *
 * holds:
 * fails: -DBREAK=NOT_COUNTED
 * fails: -DBREAK=NOT_LOGGED
 * fails: -DBREAK=NUMBER_KEPT
 * fails: -DBREAK=EARLY_AGAIN
 */
#define NOT_COUNTED 1 /* the head publishes any open upload */
#define NOT_LOGGED 2  /* it refuses an early commit without an entry, so a late copy publishes before the second try */
#define NUMBER_KEPT 3 /* the second try gets the outcome of the first */
#define EARLY_AGAIN 4 /* the second try does not wait for the chunks */
#ifndef BREAK
#define BREAK 0
#endif

/* The position of each entry in the log; 0: it has none. */
byte chunk[2], commit[2], length, committed;
bit publishes[2];
byte number, tries = 1;
bit is_done;

#define IS_COMMITTED(at) (at != 0 && at <= committed)
#define IS_PUBLISHED (publishes[0] || publishes[1])
#define MAY_PUBLISH (!IS_PUBLISHED && chunk[0] != 0 && (chunk[1] != 0 || BREAK == NOT_COUNTED))
#define MAY_SEND (tries == 1 || IS_COMMITTED(chunk[1]) || BREAK == EARLY_AGAIN)

bit is_sent[2];

inline order(entry) {
  length++;
  entry = length
}

inline receive(n) {
  publishes[n] = MAY_PUBLISH;
  order(commit[n])
}

inline lose(entry) {
  entry = (entry == length -> 0 : entry)
}

inline try_again() {
  assert(tries == 1);
  tries = 2;
  number = (BREAK == NUMBER_KEPT -> 0 : 1)
}

init {
end:
  do
  :: d_step { MAY_SEND -> is_sent[number] = 1 }
  :: d_step { chunk[0] == 0 -> order(chunk[0]) }
  :: d_step { chunk[0] != 0 && chunk[1] == 0 && !IS_PUBLISHED -> order(chunk[1]) }
  :: d_step { is_sent[0] && commit[0] == 0 && (MAY_PUBLISH || BREAK != NOT_LOGGED) -> receive(0) }
  :: d_step { is_sent[1] && commit[1] == 0 -> receive(1) }
  :: d_step { committed < length -> committed++ }
  :: d_step { committed < length ->
       lose(chunk[0]); lose(chunk[1]); lose(commit[0]); lose(commit[1]); length--;
       publishes[0] = (publishes[0] && commit[0] != 0); publishes[1] = (publishes[1] && commit[1] != 0) }
  :: atomic { !is_done && IS_COMMITTED(commit[number]) && publishes[number] ->
       assert(IS_COMMITTED(chunk[0]) && IS_COMMITTED(chunk[1])); is_done = 1 }
  :: atomic { IS_COMMITTED(commit[number]) && !publishes[number] -> try_again() }
  :: atomic { BREAK == NOT_LOGGED && tries == 1 && is_sent[0] && commit[0] == 0 && !MAY_PUBLISH -> try_again() }
  od
}
