/* Numbers of administrative requests (the ADMIN message) and of what their answers tell. They never
 * change; a master refuses what it does not know. */
#ifndef CATENA_WIRE_ADMIN_H
#define CATENA_WIRE_ADMIN_H

enum wire_admin_op {
    WIRE_ADMIN_INIT_CHAINS = 1,      /* a = chains, b = replicas */
    WIRE_ADMIN_SESSION_OPEN = 2,     /* -> value = session id */
    WIRE_ADMIN_BUCKET_CREATE = 3,    /* name -> value = bucket id */
    WIRE_ADMIN_BUCKET_DELETE = 4,    /* name; b = 1: who asks looks at versions too (D47); replies
                                        when gone or reverted */
    WIRE_ADMIN_BUCKET_GET = 5,       /* name -> value = bucket id; linearizable */
    WIRE_ADMIN_BUCKET_LIST = 6,      /* name = start after -> buckets; linearizable */
    WIRE_ADMIN_STATUS = 7,           /* -> status fields */
    WIRE_ADMIN_MASTER_ADD = 8,       /* a = id, text = address */
    WIRE_ADMIN_MASTER_REMOVE = 9,    /* a = id, b = uuid_tag of its disk in STATUS; 0: any */
    WIRE_ADMIN_TRANSFER_LEADER = 10, /* a = id, 0 = any */
    WIRE_ADMIN_NODE_REMOVE = 11,     /* a = id: decommission, only when it is down or drained */
    WIRE_ADMIN_CHAIN_FORGET =
        12, /* a = chain, b = node: the operator declares the last serving set lost
               and restarts from what this node holds; says what may be lost */
    WIRE_ADMIN_SETTING_SET = 13, /* name, a = value */
    /* Access keys; payloads as in wire/access_key.h, so that no secret is in a field (fields are
     * printed). Changes -> value = version of the table. */
    WIRE_ADMIN_KEY_CREATE = 14, /* name = id; payload = a record: secret, grants */
    WIRE_ADMIN_KEY_ROTATE = 15, /* name = id, a = keep the old secret; payload = a record: secret */
    WIRE_ADMIN_KEY_GRANT = 16,  /* name = id; payload = a record: grants to set, NONE removes */
    WIRE_ADMIN_KEY_REVOKE = 17, /* name = id */
    WIRE_ADMIN_KEY_LIST = 18,   /* name = start after, a = with secrets, b = version that the caller
                                   has -> value = version; payload = records, none if it is b;
                                   linearizable. text = WIRE_KEY_LIST_ATTRIBUTES, or see R76 */
    /* A bucket's configuration: bytes that mean nothing to the masters. */
    WIRE_ADMIN_BUCKET_CONFIG_GET = 19, /* name -> value = version, 0 = none; payload = document;
                                          linearizable */
    WIRE_ADMIN_BUCKET_CONFIG_PUT = 20, /* name, a = version that it replaces; payload = document ->
                                          value = version; CONDITION: another one is there */
    WIRE_ADMIN_SCRUB = 21, /* a = node, 0 = all; b = bytes per second, 0 = the node's choice; name =
                              "stop" ends a pass. Replies when they have it */
    WIRE_ADMIN_NODE_DRAIN =
        22, /* a = node, b = enum wire_drain_order -> value = chains to move, moves */
    /* What only masters know, of one moment. a = offset of the piece that is wanted; b = a number
     * that the caller chose: with offset 0 a backup is made under it, linearizable -> value = bytes
     * of all; payload = the piece (base/backup.h). CONDITION: there is none of that number. */
    WIRE_ADMIN_BACKUP = 23,
    WIRE_ADMIN_NODE_MAINTENANCE = 24, /* a = node, b = seconds from now, 0 = it is over */
    WIRE_ADMIN_CHAINS_SPLIT = 25, /* doubles the chains (R50) -> value = how many there will be */
    /* Quotas (R51). name; text = "bucket" or "key"; a = bytes, b = objects: 0 = any number,
     * WIRE_QUOTA_KEEP = as it is. Replies when all nodes have heard of it */
    WIRE_ADMIN_QUOTA_SET = 26,
    WIRE_ADMIN_QUOTA_LIST = 27, /* name = start after, text = "bucket" or "key" -> quotas */
    /* name, a = enum wire_versioning; replies when the heads of all chains know it (D47) */
    WIRE_ADMIN_BUCKET_VERSIONING = 28,
    /* D42. name = the serial number, 16 bytes; text = its holder, a = when it ends, if known */
    WIRE_ADMIN_CERTIFICATE_REVOKE = 30,
    WIRE_ADMIN_CERTIFICATE_LIST = 31, /* -> revocations; linearizable */
    /* R54. name; switches object lock on, for good. a = mode of the default retention
       (WIRE_PROTECT_*, 0: none), b = its period, text = "days" or "years". CONDITION: versioning is
       not on. Replies when the heads of all chains know it */
    WIRE_ADMIN_BUCKET_OBJECT_LOCK = 32,
    /* R56. name, a = 1: its history is kept, 0: no more -> value = bucket id, buckets = the bucket.
       Replies when the heads of all chains know it, also if nothing was changed */
    WIRE_ADMIN_BUCKET_HISTORY = 33,
    WIRE_ADMIN_NODE_WEIGHT = 34, /* a = node, b = weight; 0 = the node's own again */
    /* name = id, a = enum wire_key_update; payload = a record: grants to set, attributes */
    WIRE_ADMIN_KEY_UPDATE = 35,
    WIRE_ADMIN_KEY_USED = 36, /* payload = records: id, created_ms, last_used_ms */
    /* R93, R94. name = "BUCKET@NAME" (base/snapshot_name.h), a = locked until, or 0 -> value = its
     * id. They reply when the replicas have stored the change. BUCKET_GET takes such a name too,
     * and adds the snapshot to its reply. */
    WIRE_ADMIN_SNAPSHOT_CREATE = 37, /* -> snapshots. CONDITION: it was called off */
    WIRE_ADMIN_SNAPSHOT_DELETE = 38,
    WIRE_ADMIN_SNAPSHOT_LOCK = 39,
    WIRE_ADMIN_SNAPSHOT_LIST = 40,   /* name = bucket -> snapshots, schedules; linearizable */
    WIRE_ADMIN_SCHEDULE_SET = 41,    /* name = bucket, text = one line of base/schedule.h */
    WIRE_ADMIN_SCHEDULE_DELETE = 42, /* name = bucket, text = the schedule's name */
    /* R110. name; text = "K+M" or "off"; a = minimum age in seconds, b = minimum size, each or
     * WIRE_CODING_KEEP -> codings. CONDITION: it does not fit, and the text says what would */
    WIRE_ADMIN_BUCKET_CODING_SET = 43,
    /* The same without changing anything; text may be empty for the present policy; linearizable */
    WIRE_ADMIN_BUCKET_CODING_GET = 44,
    /* name = start after -> codings of the buckets that have had a policy, truncated */
    WIRE_ADMIN_BUCKET_CODING_LIST = 45,
    /* R129. a, b = change_index and change_stamp of an earlier reply -> what has changed since,
     * truncated; linearizable. If that position is unknown: is_listing, and the entries after name.
     * value = version of the keys; payload = records, of which that of a revoked key has no secret
     */
    WIRE_ADMIN_KEY_CHANGES = 46,
    /* The same -> buckets, deleted ones as GONE; payload = for each of them u64 version, u32
     * length, configuration */
    WIRE_ADMIN_BUCKET_CHANGES = 47,
    /* R151. a = chain, b = the epoch of its newest restart. CONDITION: that is another one */
    WIRE_ADMIN_HISTORY_DISCARD = 48,
    /* D182. a = host number, or 0 for the sending gateway; payload = b bytes of alarms, then
     * notices. Not replicated */
    WIRE_ADMIN_HOST_REPORT = 49,
    /* R175. payload = ids of encryption keys: the first a to block, the others to allow. Answered
     * when all heads know */
    WIRE_ADMIN_KEYS_BLOCK = 50,
};

/* As b of KEY_LIST or QUOTA_LIST: one entry is enough. Older masters send a page. */
#define WIRE_LIST_ONE UINT64_MAX
#define WIRE_BUCKET_CHANGE_HEAD_BYTES 12u
#define WIRE_QUOTA_KEEP UINT64_MAX
#define WIRE_HOST_TEXT_BYTES 480u /* of the alarms in a HOST_REPORT, and of its notices */
#define WIRE_WEIGHT_DEFAULT 100u
#define WIRE_WEIGHT_MAX 1000000u

/* What the replicas of a chain have in common (R71). */
enum wire_exposure {
    WIRE_EXPOSURE_NONE,
    WIRE_EXPOSURE_SHARED_HOST, /* some of them are on one host */
    WIRE_EXPOSURE_ZONE,        /* all are in one of several zones */
    WIRE_EXPOSURE_HOST,        /* all are on one host */
};

enum {
    WIRE_USAGE_FOREIGN = 1u,   /* an upper bound: it may include what a split gave away (R50) */
    WIRE_USAGE_UNCOUNTED = 2u, /* no figure: it is counting its objects (R46) */
};

enum {
    WIRE_ROOM_KNOWN = 1u, /* else nothing is known yet: what was told before holds */
    WIRE_ROOM_OBJECTS = 2u,
    WIRE_ROOM_BYTES = 4u,
    WIRE_ROOM_OBJECTS_OF_KEY = 8u, /* the quota of the bucket's owner is nearer than its own */
    WIRE_ROOM_BYTES_OF_KEY = 16u,
    WIRE_ROOM_NEAR = 32u, /* changes are told at once */
};

enum wire_drain_order {
    WIRE_DRAIN_BEGIN,
    WIRE_DRAIN_END, /* the node holds data again */
    WIRE_DRAIN_ASK, /* what it would take; nothing is changed */
};

/* How far a planned stop of the cluster is (R49): the setting "stop", and in STATUS. */
enum wire_stop {
    WIRE_STOP_NONE,
    WIRE_STOP_DRAINING, /* chains are being frozen and drained; failures are treated as ever */
    WIRE_STOP_DONE,     /* frozen chains have ended: nobody is taken out of them */
    WIRE_STOP_LEAVING,  /* the same, and they go on with who is there */
};

/* The values with which a client sets "stop". */
enum wire_stop_order {
    WIRE_ORDER_START,
    WIRE_ORDER_STOP,
    WIRE_ORDER_HOST_STOP, /* it ends by itself when a quorum is back (R166) */
};

/* What a master or node says of its connections: flags. */
enum {
    WIRE_TLS_HAS_CERTIFICATE = 1,
    WIRE_TLS_DIALS = 2,   /* it connects to others with TLS */
    WIRE_TLS_IS_OPEN = 4, /* it takes plain connections from other hosts */
    WIRE_TLS_IS_TOLD = 8, /* older releases say nothing */
};

/* What a master says of its own directory (R139): flags. */
enum {
    WIRE_STORE_SCRUBBED = 1, /* it has scrubbed it since its start; older releases never do */
    WIRE_STORE_DAMAGED = 2,  /* its last scrub could not verify or repair something */
    WIRE_STORE_REPAIRED = 4, /* it has repaired something within the last day */
    WIRE_STORE_REPLACED = 8, /* it has replaced a corrupt master within the last day */
};

/* The kinds of servers that have a certificate. */
enum wire_server { WIRE_SERVER_MASTER, WIRE_SERVER_NODE, WIRE_SERVER_GATEWAY };

/* The background jobs that a node reports, besides its scrub. */
enum wire_job_kind {
    WIRE_JOB_RESYNC = 1, /* as source or joiner, also for a move */
    WIRE_JOB_SPLIT,      /* copying records to the child chain */
    WIRE_JOB_PURGE,      /* deleting chunks that no object refers to */
    WIRE_JOB_CLEANUP,    /* deleting the replica of a chain that the node has left */
    WIRE_JOB_RESCUE, /* splitting or setting aside stale replicas, which resyncs to the node wait
                        for */
    WIRE_JOB_TRANSACTION, /* finishing the oldest transaction of the chains that the node heads */
};

/* What the scrub of a node does. */
enum wire_scrub_state {
    WIRE_SCRUB_UNKNOWN, /* software without one */
    WIRE_SCRUB_IDLE,
    WIRE_SCRUB_RUNNING,
    WIRE_SCRUB_WAITING, /* older nodes: a pass stands still, for the disk is full */
};

#endif
