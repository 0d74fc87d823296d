/* More than m holders are away, and return later (R105, R108, R111 to R114).
 *
 * The group is 2+1, and slot s moves between nodes 2s and 2s + 1. The even nodes have a stripe that
 * is needed, though one may lose its fragment silently. The odd nodes have older copies of their
 * slots, without the stripe. Any node may be away in any step. Maps arrive at once here;
 * coding_groups.pml covers late ones. The flags add events:
 *
 *   RESTART  the stripe was coded in a history that its chain has lost, so rebuilds may skip it
 *   RECALL   the masters count a former holder as complete
 *   RESTORE  restored masters lack the group, and adopt it from whichever nodes report first
 *   DRAIN    a former holder is down and cannot hand back, counts as drained, and is wiped
 *
 * The claim: the disks always have k different fragments.
 *
 * holds: -DRECALL -DRESTORE
 * holds: -DRECALL -DRESTORE -DRESTART
 * holds: -DNO_HAND_BACK
 * fails: -DNO_HAND_BACK -DLOST_IS_FORGOTTEN
 * fails: -DNO_HAND_BACK -DRESTART
 * fails: -DNO_HAND_BACK -DRECALL
 * fails: -DNO_HAND_BACK -DRESTORE
 * fails: -DRESTART -DUNHELD_IS_DELETED
 * fails: -DRESTORE -DABSENT_IS_RETIRED
 * holds: -DDRAIN
 * fails: -DDRAIN -DDRAINED_WITHOUT_REPORTS
 * fails: -DDRAIN -DDRAINED_WHEN_REPLACED
 * fails: -DDRAIN -DRECALL    a limit, like the next two: so a removed disk must stay a donor
 * fails: -DDRAIN -DRESTORE
 * fails: -DDRAIN -DRESTART
 */
#define VACANT 6
#define FORMER(s) (holder[s] ^ 1)
#define HELD(s) has[holder[(s) % 3]]
#define IS_COMPLETE(s) is_complete[(s) % 3]
#define ANY_HELD (HELD(0) || HELD(1) || HELD(2))
#define VACANCIES ((holder[0] == VACANT) + (holder[1] == VACANT) + (holder[2] == VACANT))
#define IS_WHOLE (confirmed == 7)

#if defined(NO_HAND_BACK)
#define MAY_DELETE(s) true
#elif defined(UNHELD_IS_DELETED)
#define MAY_DELETE(s) (HELD(s) || !ANY_HELD)
#else
#define MAY_DELETE(s) HELD(s)
#endif

#if defined(DRAINED_WITHOUT_REPORTS)
#define IS_DRAINED(s) (IS_COMPLETE(0) && IS_COMPLETE(1) && IS_COMPLETE(2))
#elif defined(DRAINED_WHEN_REPLACED)
#define IS_DRAINED(s) ((confirmed >> s) & 1)
#else
#define IS_DRAINED(s) IS_WHOLE
#endif

#if defined(RESTART) || defined(LOST_IS_FORGOTTEN)
#define LACKS_NOTHING(s) (HELD(s) || !HELD(s + 1) || !HELD(s + 2))
#else
#define LACKS_NOTHING(s) (HELD(s) || !(ANY_HELD || is_wanted[holder[s]]))
#endif

byte has[7] = { 1, 0, 1, 0, 1, 0, 0 };
byte holder[3] = { 0, 2, 4 };
bit is_complete[3] = 1;
byte confirmed; /* a bit for each slot whose holder has reported in this epoch that it lacks nothing */
bit is_wanted[7]; /* the node knows of the stripe, so it reports it as lost while it lacks it */
bit has_lost;

inline assign(s, node, complete) { holder[s] = node; is_complete[s] = complete; confirmed = 0 }

active [3] proctype slot() {
  byte s = _pid;
end: do
  /* The holder is replaced, or the outgoing one is reinstated. */
  :: d_step { holder[s] != VACANT -> assign(s, FORMER(s), !is_complete[s]) }
  :: d_step { holder[s] != VACANT && ((HELD(s + 1) && HELD(s + 2)) || (!is_complete[s] && has[FORMER(s)])) ->
       HELD(s) = 1 }
  /* A rebuild ends with the stripe, or because it cannot be decoded. The outgoing disk is removed. */
  :: d_step { holder[s] != VACANT && IS_COMPLETE(s + 1) && IS_COMPLETE(s + 2) && (HELD(s) || !HELD(s + 1) || !HELD(s + 2)) ->
       is_complete[s] = 1;
       is_wanted[holder[s]] = is_wanted[holder[s]] || ANY_HELD }
  :: d_step { is_complete[s] && IS_COMPLETE(s + 1) && IS_COMPLETE(s + 2) && LACKS_NOTHING(s) ->
       confirmed = confirmed | (1 << s) }
#ifndef NO_HAND_BACK
  :: d_step { IS_WHOLE && has[FORMER(s)] -> HELD(s) = 1 }
#endif
  :: d_step { IS_WHOLE && MAY_DELETE(s) -> has[FORMER(s)] = 0 }
#ifdef DRAIN
  :: d_step { IS_DRAINED(s) -> has[FORMER(s)] = 0 }
#endif
#ifdef ABSENT_IS_RETIRED
  :: d_step { VACANCIES == 3 -> has[2 * s] = 0; has[2 * s + 1] = 0 }
#endif
#ifdef RECALL
  :: d_step { is_complete[s] -> assign(s, FORMER(s), 1) }
#endif
#ifdef RESTORE
  :: d_step { assign(0, VACANT, 0); assign(1, VACANT, 0); assign(2, VACANT, 0) }
  :: d_step { holder[s] == VACANT -> assign(s, 2 * s, 1) }
  :: d_step { holder[s] == VACANT -> assign(s, 2 * s + 1, 1) }
#endif
  :: d_step { !has_lost -> has_lost = 1; has[2 * s] = 0 }
  od
}

active proctype claim() {
end: atomic { (has[0] | has[1]) + (has[2] | has[3]) + (has[4] | has[5]) < 2 -> assert(false) }
}
