/* Every limit of Catena, in one place. Each is checked where the value enters and tested. */
#ifndef CATENA_BASE_BOUNDS_H
#define CATENA_BASE_BOUNDS_H

/* Objects and buckets. */
#define BOUND_KEY_BYTES 1024u
#define BOUND_BUCKET_NAME_MIN 3u
#define BOUND_BUCKET_NAME_MAX 63u
#define BOUND_BUCKETS 100000u
#define BOUND_SOURCE_ID_BYTES 1024u /* of an imported version (R73) */
#define BOUND_META_BYTES 8192u      /* client metadata with each object */
#define BOUND_INLINE_BYTES 65536u   /* larger values are chunked */
#define BOUND_CHUNK_BYTES 1048576u  /* one chunk */
#define BOUND_CHUNKS 16777216u      /* per object: 16 TiB at the full chunk size */
#define BOUND_RUN_CHUNKS 32u        /* that a node reads from its disk in one run */
#define BOUND_LIST_ITEMS 1000u      /* per list reply */
#define BOUND_PARTS 10000u          /* of a multipart upload; numbers 1 to this */
#define BOUND_PART_META_BYTES 64u   /* client metadata with each part */
#define BOUND_RETENTION_DAYS 36525u /* of a bucket's default retention: a hundred years */

/* Locks (R57). */
#define BOUND_LOCK_CLAIMS 256u    /* holders and waiters of one lock */
#define BOUND_NODE_CLAIMS 262144u /* of all locks of the chains that one node heads */
#define BOUND_LOCK_NOTE_BYTES 64u /* what a claim says of its owner */
#define BOUND_LOCK_TTL_MS_MIN 100u
#define BOUND_LOCK_TTL_MS_MAX 86400000u

/* The history of watched buckets, for each chain (R56). */
#define BOUND_HISTORY_MS 86400000u
#define BOUND_HISTORY_BYTES 1073741824u
#define BOUND_POLL_MS 60000u /* a node lets a request for changes or for a lock wait so long */

/* Transactions (R77-R84). */
#define BOUND_TRANSACTION_KEYS 100u
#define BOUND_CHAIN_TRANSACTIONS 1024u /* unfinished ones in one chain */
#define BOUND_INTENT_MS 1000u          /* a prepared transaction is aborted after this long */
#define BOUND_INTENT_WAIT_MS 500u /* a request waits this long for a key, and is then retried */
#define BOUND_RESERVATION_MS 250u /* a reader can delay a write by this much */

/* Snapshots of buckets. All of them are in the cluster map of every node, hence the total. */
#define BOUND_SNAPSHOT_NAME_BYTES 40u
#define BOUND_BUCKET_SNAPSHOTS 1024u
#define BOUND_SNAPSHOTS 65536u
#define BOUND_SNAPSHOT_HOLDS 16u /* buckets whose snapshots are being taken at the same time */
#define BOUND_SCHEDULE_NAME_BYTES 24u
#define BOUND_BUCKET_SCHEDULES 8u

/* Access keys and bucket configuration, kept by the masters: all of it is in memory and in each
 * snapshot, hence the totals. */
#define BOUND_ACCESS_KEYS 10000u
#define BOUND_ACCESS_KEY_ID_MIN 3u
#define BOUND_ACCESS_KEY_ID_MAX 128u
#define BOUND_SECRET_MIN 8u
#define BOUND_SECRET_MAX 128u
#define BOUND_GRANTS 100u            /* of one key */
#define BOUND_GRANT_BUCKET_BYTES 64u /* a bucket's name, or the beginning of one and "*" */
#define BOUND_KEY_POLICY_BYTES 20480u
#define BOUND_ACCESS_KEYS_BYTES 16777216u    /* of all keys' records (wire/access_key.h) */
#define BOUND_BUCKET_CONFIG_BYTES 458752u    /* of one bucket's document */
#define BOUND_BUCKET_CONFIG_OLD 65536u       /* the same below FEATURES_CONFIGS */
#define BOUND_BUCKET_CONFIGS_BYTES 33554432u /* of all documents */

/* Cluster. */
#define BOUND_CHAINS 65536u
#define BOUND_CHAIN_MEMBERS 8u
#define BOUND_NODES 1024u
#define BOUND_MASTERS 7u
#define BOUND_ADDRESS_BYTES 255u
#define BOUND_DIRECT_PATH_BYTES 1024u /* of a file that a gateway reads directly */
#define BOUND_NAME_BYTES 255u         /* zones, labels */
#define BOUND_DAMAGES 4u /* the newest that a node tells of in status: all nodes' fit a frame */
#define BOUND_DAMAGE_BYTES 160u
#define BOUND_DAMAGED_ITEMS 256u  /* in one page of the list of damaged objects */
#define BOUND_LOGGED_NAMES 4096u  /* keys of lost ranges that a node takes from its value log */
#define BOUND_DAMAGED_RANGES 128u /* ranges of corrupt records that one replica lists */
#define BOUND_BAD_CHUNKS_PER_CHAIN 4096u    /* corrupt chunks that a node keeps track of */
#define BOUND_BAD_CHUNKS_PER_NODE 65536u    /* the same, in all its chains */
#define BOUND_REPAIR_RECORD_BYTES 67108864u /* of the records that one repair may restore */
#define BOUND_REVOCATIONS 1024u             /* certificates that count no more before they end */
#define BOUND_HOLDER_BYTES 31u              /* "client 7" */
#define BOUND_TROUBLES 64u                  /* chains that status explains */

/* Coding groups. */
#define BOUND_DATA_FRAGMENTS 16u  /* k of a shape */
#define BOUND_PARITY_FRAGMENTS 4u /* m of a shape */
#define BOUND_FRAGMENTS 20u
#define BOUND_CODING_GROUPS 4096u
#define BOUND_CODING_SHAPES 8u /* in use at one time */

/* Wire. A frame is a header of CBOR and a raw payload. */
#define BOUND_RESTARTS 4u /* remembered of one chain; older ones are merged (R62) */
#define BOUND_FRAME_HEADER_BYTES 1048576u
#define BOUND_FRAME_PAYLOAD_BYTES (BOUND_CHUNK_BYTES + 65536u)
#define BOUND_ROWS_PER_MESSAGE 1024u
#define BOUND_PEERS_HEARD 32u /* in one heartbeat (R117) */
#define BOUND_VACANCIES 1000u /* in one heartbeat (R54) */
#define BOUND_USAGES 1000u    /* usages, rooms and quotas in one message (R51) */

/* Chain protocol windows. */
#define BOUND_CHAIN_PENDING_ENTRIES 512u    /* per chain: admitted at the head, not committed */
#define BOUND_CHAIN_PENDING_BYTES 16777216u /* per chain, payload bytes of the same */
#define BOUND_NODE_PENDING_BYTES 134217728u /* per node, over all its chains */
#define BOUND_WRITE_WAIT_MS 5000u /* if commits take longer, a head admits fewer bytes (R119) */
#define BOUND_WRITE_WINDOW_MIN 4194304u /* it always admits this many */
#define BOUND_LISTINGS 1024u            /* per node; a connection gets at most half */
#define BOUND_SCANS 16u                 /* that run for them; likewise */
#define BOUND_SCAN_WAIT_MS 1000u        /* a listing waits this long for its scan to begin */
#define BOUND_PARKED_READS 4096u        /* per node */
#define BOUND_SESSIONS_PER_CHAIN 1024u
#define BOUND_SESSIONS_AHEAD 1024u /* ids accepted beyond the last one known to be issued (R63) */
#define BOUND_SESSION_WINDOW 256u  /* outcomes kept per session and chain */

_Static_assert(BOUND_INLINE_BYTES <= BOUND_CHUNK_BYTES, "an inline value is at most one chunk");
_Static_assert(BOUND_FRAME_PAYLOAD_BYTES >= BOUND_CHUNK_BYTES, "a chunk fits a frame");
_Static_assert(BOUND_CHAIN_PENDING_BYTES >= 4 * BOUND_CHUNK_BYTES, "a chain pipelines chunks");

#endif
