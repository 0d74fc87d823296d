/* A multi-get returns the state of one instant (R84).
 *
 * Each read is linearizable, also among transactions (transaction.pml). Writers put and delete two
 * keys, alone or together, and a new tail begins to count deletions from zero.
 *
 * holds:
 * fails: -DBREAK=ONE_ROUND
 * fails: -DBREAK=DELETION_NOT_COUNTED
 * fails: -DBREAK=EPOCH_NOT_COMPARED
 */
#define ONE_ROUND 1
#define DELETION_NOT_COUNTED 2
#define EPOCH_NOT_COMPARED 3
#ifndef BREAK
#define BREAK 0
#endif

#define WRITES 4
#define PAIR(a, b) ((a) * (WRITES + 1) + (b))
#define ABSENCE(k) (deletions[k] + (BREAK == EPOCH_NOT_COMPARED -> 0 : 8 * epoch[k]))

byte version[2]; /* 0: absent */
byte deletions[2], epoch[2], writes;
bit has_been[25]; /* the pairs of versions so far */

inline change(k) {
  if
  :: version[k] = writes
  :: version[k] != 0 -> version[k] = 0; deletions[k] = deletions[k] + (BREAK != DELETION_NOT_COUNTED)
  :: skip
  fi
}

inline replace_tail(k) { d_step { epoch[k] == 0 -> epoch[k] = 1; deletions[k] = 0 } }

active proctype writer() {
end:
  do
  :: atomic { writes < WRITES -> writes++; change(0); change(1); has_been[PAIR(version[0], version[1])] = 1 }
  :: replace_tail(0)
  :: replace_tail(1)
  od
}

inline read(k) { d_step { seen[k] = version[k]; absence[k] = ABSENCE(k) } }

inline confirm(k) {
  agrees = (agrees && (BREAK == ONE_ROUND || (version[k] == seen[k] && (seen[k] != 0 || ABSENCE(k) == absence[k]))))
}

active proctype reader() {
  byte seen[2], absence[2];
  bit agrees = 1;
  writes > 0;
  read(0);
  read(1);
  if
  :: confirm(0); confirm(1)
  :: confirm(1); confirm(0)
  fi;
  assert(!agrees || has_been[PAIR(seen[0], seen[1])])
}
