/* Feature levels: what a build knows, and what a cluster has switched on.
 *
 * A process of an older release closes a link on a message that it does not know, halts on a log
 * item that it does not know, and opens no store with a family that it does not list. So nothing
 * new of that kind is used towards a peer or on disk before the cluster's level allows it, and the
 * level rises only after every master and every registered node has shown that it knows it. Until
 * then each process can go back to the release before.
 *
 * Levels are ordered: who knows one knows all below. HELLO and HEARTBEAT tell what the sender's
 * build knows, BEAT_REPLY the level that the cluster has switched on. */
#ifndef CATENA_BASE_FEATURES_H
#define CATENA_BASE_FEATURES_H

/* The first release: the field is absent from its messages and read as zero. */
#define FEATURES_NONE 0u
/* Content sums are asked of every copy. */
#define FEATURES_SUMS 1u

/* Nodes are drained, and chains move to where there is room (D31). */
#define FEATURES_MOVES 2u

/* A cluster can be stopped as a whole (R49). */
#define FEATURES_STOPS 3u

/* Nodes keep the number of objects of each bucket (R46). */
#define FEATURES_COUNTS 3u
/* Chains wait for members that are away, and longer for those in maintenance (D35). */
#define FEATURES_PATIENCE 3u
/* Nodes show encrypted objects only to readers that know them (base/sealed.h). */
#define FEATURES_SEALED 3u
/* A bucket's configuration may be long: older masters cannot read such an item (D20). */
#define FEATURES_CONFIGS 3u
/* Nodes obey the masters that were founded last (R47): so a restored cluster has this level. */
#define FEATURES_RESTORE 3u
/* Chains are split (R50). */
#define FEATURES_SPLITS 3u
/* Buckets and access keys have quotas (R51). */
#define FEATURES_QUOTAS 4u

/* A node's disk says which chains have no row left of the keys that a split gave away (R50). */
#define FEATURES_PRUNED 4u
/* Buckets keep versions of their objects (D47). */
#define FEATURES_VERSIONS 4u

/* Members above the tail read too (R17). */
#define FEATURES_ANY_REPLICA 4u
/* Single certificates are revoked, and the whole cluster can refuse plain connections (D42). */
#define FEATURES_TRUST 4u

/* Stores of nodes have a journal (base/store/journal); builds before refuse such a store. */
#define FEATURES_JOURNAL 4u

/* Versions are protected by retention and legal holds, and the masters keep a time (R54, R55). */
#define FEATURES_OBJECT_LOCK 5u
/* Chains keep the history of buckets that are watched (R56). */
#define FEATURES_HISTORY 5u
/* Locks with leases and fencing tokens (R57). */
#define FEATURES_LOCKS 5u
/* Records are appended to objects (R58). */
#define FEATURES_APPEND 5u

/* Corrupt pieces are repaired in place from other nodes. */
#define FEATURES_REPAIR 6u

/* The masters record the former disks of each node, and when it registered (D59). */
#define FEATURES_NODE_HISTORY 6u
/* A node that knows this level reports the progress of its background jobs (D59). */
#define FEATURES_JOB_REPORTS 6u

/* A session belongs to the client that used it first (R63). */
#define FEATURES_SESSION_OWNERS 6u
/* Fencing tokens keep growing when a bucket is deleted and created again (R57). */
#define FEATURES_MAP_TOKENS 6u

/* After chain-restart-from, replicas that return are set aside (R62). */
#define FEATURES_RESCUE 6u

/* A change in a bucket's history records its cause and the ETag of its version (R56). */
#define FEATURES_CHANGE_DETAILS 6u

/* Bucket policies may have negated elements, variables, dates and more condition keys (D63). */
#define FEATURES_POLICY_LANGUAGE 6u

/* Buckets have websites, and can block types of encryption (D64). */
#define FEATURES_WEBSITES 6u
#define FEATURES_BLOCKED_ENCRYPTION 6u

/* Gateways store the progress of lifecycle scans in the bucket's configuration (D85). */
#define FEATURES_LIFECYCLE_SCANS 7u

/* Nodes store the live bytes of each segment of the value log (kv_store_upgrade). */
#define FEATURES_STORE_UPGRADE 7u

/* Resyncs can be throttled with the setting `repair-rate` (D84). */
#define FEATURES_REPAIR_RATE 7u

/* The values of small objects lie in the value log (D79). */
#define FEATURES_SMALL_VALUES 7u

/* Chunks carry checksums of their blocks (R67). */
#define FEATURES_BLOCK_CHECKSUMS 7u

/* A returning replica gets only what it missed, and a comparison reads no values (R65, R66). */
#define FEATURES_CATCH_UP 7u

/* Placement knows the host and the capacity of each node. */
#define FEATURES_HOSTS 8u

/* A bucket's owner can write a version with its original time and the id it had at its source. */
#define FEATURES_IMPORT 9u

/* Access keys have policies, expiry dates, a time of last use and the admin right. */
#define FEATURES_KEY_POLICIES 9u

/* The data key of a stored version can be wrapped again under another encryption key. */
#define FEATURES_REWRAP 9u

/* Several keys, in any chains, change together. */
#define FEATURES_TRANSACTIONS 9u

/* Buckets have snapshots. */
#define FEATURES_SNAPSHOTS 9u

/* The chunks of large objects are erasure coded. */
#define FEATURES_CODING 9u

/* A bucket policy can name snapshots, and a key's policy can allow actions that do not exist here
 * (D193). */
#define FEATURES_POLICY_NAMES 10u

/* A node that knows this level takes small messages on the connection that it dialed (D133). */
#define FEATURES_RETURN_PATH 10u

/* The setting `default-write-floor` (R130). */
#define FEATURES_DEFAULT_FLOOR 10u
/* The masters' log and snapshots record writes that were acknowledged on a single disk (R130). */
#define FEATURES_SINGLE_WRITES 10u

/* The masters record which absent nodes they expect back (R156). */
#define FEATURES_EXPECTED_NODES 10u

/* Heads ask for the committed time when they need it, so the masters store it rarely (R128). */
#define FEATURES_TIME_ON_DEMAND 10u

/* A master says which access keys and buckets have changed (R129). Its build counts, not the
 * cluster's level. */
#define FEATURES_TABLE_CHANGES 10u

/* An append sends and logs only the end of its manifest (R127, D143). */
#define FEATURES_SHARED_PREFIX 10u
/* A chain records its lost ranges, and is replicated in spite of them (R144). A resync sends a
 * placeholder for a lost value (R145). The key log marks the records that an entry puts (R143). */
#define FEATURES_LOSSES 10u
/* The cursors of a change feed name an epoch, so that a chain restart is noticed (R158). */
#define FEATURES_CURSOR_EPOCHS 10u
/* A replica stores the time of its last write beside its checksum (R160). */
#define FEATURES_WRITE_TIME 10u
/* A transaction's record and its RESOLVE messages have the restart epochs of its chains (R160). */
#define FEATURES_TXN_RESTARTS 10u
/* A node stores the keys of lost ranges that it has found in its value log (D164). */
#define FEATURES_LOGGED_NAMES 10u
/* A CLOSE entry can name parts whose chunks stay (R163). */
#define FEATURES_ORPHAN_PARTS 10u

/* A host can order a planned stop that ends by itself (R166). */
#define FEATURES_HOST_STOPS 10u

/* The state and the greeting of a host can hold two certificate authorities (R169). */
#define FEATURES_AUTHORITIES 10u

/* Leader terms have random ids, which the masters' log and the nodes' maps record (R152). */
#define FEATURES_TERM_IDS 10u

/* Buckets, snapshots, coding groups and lost histories are deleted by a record (R149). */
#define FEATURES_DELETION_RECORDS 10u

/* The masters list retired copies and commit their deletion, and admit removed disks (R146-R148).
 */
#define FEATURES_RETIRED 10u

/* A transaction's record has the digest of its request (R86). */
#define FEATURES_REQUEST_DIGESTS 10u
/* The home of a transaction asks the participants what they add to a quota (R171). */
#define FEATURES_WEIGHTS 10u

/* Schedules of snapshots have names and room reserved (R174). */
#define FEATURES_SCHEDULE_RESERVES 10u
/* Heads refuse data keys that are wrapped by blocked encryption keys alone (R175). */
#define FEATURES_BLOCKED_KEYS 10u

/* A restore takes over the value of a kept record, and kept records have marks (R177, R179). */
#define FEATURES_TAKEOVER 10u

/* The leader's status has the time by the masters' clocks, and lifecycle rules need it. */
#define FEATURES_MASTERS_CLOCK 10u

/* A snapshot begins again under a new id if a chain's head changes during its hold (R93). */
#define FEATURES_RENEWED_HOLDS 10u

/* A replica stores that objects may be missing from the coding queue (R97). */
#define FEATURES_UNQUEUED 10u

/* What this build can do. */
#define FEATURES_KNOWN 10u

#endif
