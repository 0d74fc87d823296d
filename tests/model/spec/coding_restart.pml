/* A restart can bring back a stub whose fragments are gone (R101, R102).
 *
 * The chain codes one chunk, decodes it, codes it again, and may delete its object at any time. Two
 * replicas become stale at any positions. The last entry of either may be uncommitted, so that it
 * keeps the bytes if that is a CODED entry. The chain is restarted from one, and the other returns.
 * No fragment is deleted after the restart (R100; coding.pml covers that).
 *
 * The claims: if the returning replica can read the chunk and the chain cannot, it sets the object
 * aside. It sets nothing aside if it only has a stub that the chain had at the restart too.
 *
 * holds:
 * fails: -DBREAK=OLDER_HAS_NOTHING
 * fails: -DBREAK=DECODED_IGNORED
 * fails: -DBREAK=BYTES_OF_RUN_IGNORED
 * fails: -DBREAK=REPLAY_IGNORED
 * fails: -DBREAK=ALWAYS_SET_ASIDE
 */
#define OLDER_HAS_NOTHING 1    /* only a replica that is ahead of the restart sets anything aside */
#define DECODED_IGNORED 2      /* a run was decoded since, and its CODED record is gone */
#define BYTES_OF_RUN_IGNORED 3 /* a run is being decoded */
#define REPLAY_IGNORED 4       /* only a flagged CODED record counts as such a run */
#define ALWAYS_SET_ASIDE 5
#ifndef BREAK
#define BREAK 0
#endif

#define ATTEMPTS 2
#define BYTES 3 /* a chunk is 0 (deleted), the attempt of its stub, or this */
#define SOURCE 0
#define RETURNING 1
#define CHAIN 2

typedef replica {
  byte position, chunk;
  byte coded, begun; /* the attempt of the CODED record, and where it began */
  bit is_decoding;
  byte decoded; /* the position at which a run was last decoded to its end */
}
replica at[3];
bit is_stale[2], has_fragments[ATTEMPTS + 1];
bit has_just_coded;
byte attempts;

#define NOW at[CHAIN]
#define OWN at[RETURNING]
#define RESTART at[SOURCE].position
#define IS_READABLE(n) (at[n].chunk == BYTES || has_fragments[at[n].chunk])

#define IS_OLDER (OWN.position < RESTART && BREAK != OLDER_HAS_NOTHING)
#define HAS_DECODED (OWN.decoded > RESTART && BREAK != DECODED_IGNORED)
#define HAS_BYTES_OF_RUN (OWN.coded != 0 && OWN.begun <= RESTART && BREAK != BYTES_OF_RUN_IGNORED && \
                          (OWN.is_decoding || (OWN.chunk == BYTES && BREAK != REPLAY_IGNORED)))
#define SETS_ASIDE (IS_OLDER || HAS_DECODED || HAS_BYTES_OF_RUN || BREAK == ALWAYS_SET_ASIDE)

inline entry() { NOW.position++; has_just_coded = 0 }

inline go_stale(n) {
  is_stale[n] = 1;
  at[n].position = NOW.position; at[n].coded = NOW.coded; at[n].begun = NOW.begun;
  at[n].is_decoding = NOW.is_decoding; at[n].decoded = NOW.decoded;
  if
  :: at[n].chunk = NOW.chunk
  :: has_just_coded -> at[n].chunk = BYTES
  fi
}

active proctype world() {
  NOW.chunk = BYTES;
end: do
  :: d_step { NOW.chunk == BYTES && NOW.coded == 0 && !has_fragments[attempts] && attempts < ATTEMPTS ->
       entry(); attempts++; NOW.begun = NOW.position; has_fragments[attempts] = 1 }
  :: d_step { NOW.chunk == BYTES && NOW.coded == 0 && has_fragments[attempts] ->
       entry(); NOW.coded = attempts; NOW.chunk = attempts; has_just_coded = 1 }
  :: d_step { NOW.coded != 0 && NOW.chunk == NOW.coded && !NOW.is_decoding -> entry(); NOW.is_decoding = 1 }
  :: d_step { NOW.is_decoding && NOW.chunk == NOW.coded -> entry(); NOW.chunk = BYTES }
  :: d_step { NOW.is_decoding && NOW.chunk == BYTES && NOW.decoded < NOW.begun -> entry(); NOW.decoded = NOW.position }
  :: d_step { NOW.coded != 0 && (NOW.decoded > NOW.begun || NOW.chunk == 0) -> /* DEAD */
       entry(); has_fragments[NOW.coded] = 0; NOW.coded = 0; NOW.is_decoding = 0 }
  :: d_step { NOW.chunk != 0 -> entry(); NOW.chunk = 0 }
  :: atomic { !is_stale[SOURCE] && NOW.chunk != 0 -> go_stale(SOURCE) }
  :: atomic { !is_stale[RETURNING] && NOW.chunk != 0 -> go_stale(RETURNING) }
  :: d_step { is_stale[SOURCE] && is_stale[RETURNING] ->
       assert(SETS_ASIDE || IS_READABLE(SOURCE) || !IS_READABLE(RETURNING));
       assert(!SETS_ASIDE || OWN.position < RESTART || OWN.is_decoding || OWN.chunk == BYTES ||
              OWN.chunk != at[SOURCE].chunk) }
  od
}
