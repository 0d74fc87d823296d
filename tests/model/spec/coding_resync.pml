/* How a replica gets the right form of a chunk: its bytes, or the current stub (R101).
 *
 * The source stages one chunk, codes it, decodes it, codes it again, and may release and purge it.
 * A joiner starts at any position with any outdated record. It stores and applies live entries
 * while the range with the chunk is on its way. The source may send a placeholder, and the joiner
 * then repairs the chunk, perhaps from a stale replica.
 *
 * The claims: a STAGE entry that is not applied yet has its bytes; and in the end the joiner has no
 * outdated stub, and no chunk that the source has purged. Bytes in place of a stub are always right.
 *
 * holds:
 * fails: -DBREAK=STUB_OVER_PENDING_CHUNK
 * fails: -DBREAK=DECODED_STORED_EARLY
 * fails: -DBREAK=ABSENT_CHUNK_WRITTEN
 * fails: -DBREAK=OWN_STUB_KEPT
 * fails: -DBREAK=STUB_FROM_DONOR
 */
#define STUB_OVER_PENDING_CHUNK 1 /* a range replaces the chunk of a STAGE that is not applied */
#define DECODED_STORED_EARLY 2    /* DECODED writes its chunk with the pending record, like STAGE */
#define ABSENT_CHUNK_WRITTEN 3    /* a late entry brings back what the source has purged */
#define OWN_STUB_KEPT 4           /* a placeholder spares a stub, as it spares bytes (R59) */
#define STUB_FROM_DONOR 5
#ifndef BREAK
#define BREAK 0
#endif

/* Log positions. A stub is named by the position that wrote it. */
#define STAGE 1
#define CODED 2
#define DECODED 3
#define CODED_AGAIN 4
#define BYTES 5
#define PLACEHOLDER 6
#define WRITES(at) (at == STAGE || at == DECODED -> BYTES : at)
#define IS_STUB(record) (record == CODED || record == CODED_AGAIN)

byte last, source, joiner;
byte base, stored, applied; /* positions of the joiner */
byte range, as_of;
bit is_purged, has_begun, is_read, is_written;

active proctype resync() {
  do
  :: d_step { last < CODED_AGAIN && !is_purged -> last++; source = WRITES(last) }
  /* A later release, or one of a chunk that the joiner sees staged, reaches the joiner itself. */
  :: d_step { has_begun && base > 0 && !is_read -> is_purged = 1; source = 0 }
  :: atomic { !has_begun -> has_begun = 1; base = last; stored = last; applied = last;
       if :: skip :: last >= STAGE -> joiner = BYTES :: last >= CODED -> joiner = CODED fi }
  :: atomic { has_begun && !is_read -> is_read = 1; as_of = last;
       if :: range = source :: source != 0 && base > 0 -> range = PLACEHOLDER fi }
  :: d_step { is_read && !is_written -> is_written = 1;
       if
       :: stored >= STAGE && applied < STAGE && !(IS_STUB(range) && BREAK == STUB_OVER_PENDING_CHUNK)
       :: range == PLACEHOLDER && (joiner == BYTES || (IS_STUB(joiner) && BREAK == OWN_STUB_KEPT))
       :: else -> joiner = range
       fi }
  :: d_step { has_begun && stored < last -> stored++;
       joiner = (stored == STAGE || (stored == DECODED && BREAK == DECODED_STORED_EARLY) -> BYTES : joiner) }
  :: d_step { applied < stored && (!is_read || is_written || applied < as_of) -> applied++;
       if
       :: applied == STAGE -> assert(joiner == BYTES)
       :: applied == DECODED && BREAK == DECODED_STORED_EARLY
       :: applied != STAGE && joiner == 0 && BREAK != ABSENT_CHUNK_WRITTEN
       :: else -> joiner = WRITES(applied)
       fi }
  :: atomic { is_written && applied == last && joiner == PLACEHOLDER ->
       if
       :: joiner = WRITES(applied) /* the stub of its own CODED record, or a donor's bytes */
       :: BREAK == STUB_FROM_DONOR && last >= CODED -> joiner = CODED
       fi }
  :: d_step { is_written && applied == last && joiner != PLACEHOLDER ->
       assert(joiner == source || (joiner == BYTES && source != 0 && range == PLACEHOLDER)) }
  od
}
