/* libcatena: which objects are corrupt. Part of catena.h. */
#ifndef CATENA_CATENA_DAMAGE_H
#define CATENA_CATENA_DAMAGE_H

#include "catena.h"

#ifdef __cplusplus
extern "C" {
#endif

enum catena_damaged_kind {
    CATENA_DAMAGED_UNNAMED, /* chunks whose object the node has not looked up yet: ask again */
    CATENA_DAMAGED_OBJECT,  /* an object, or one of its versions */
    CATENA_DAMAGED_UPLOAD,  /* chunks of an upload that is not complete */
    CATENA_DAMAGED_RECORDS, /* records that cannot be read, between `key` and `end_key` */
};

enum { CATENA_DAMAGED_NODES_MAX = 8 };

struct catena_damaged {
    enum catena_damaged_kind kind;
    uint32_t chain;
    char *bucket; /* empty if it is not known; "BUCKET@*" if only snapshots show the object */
    char *key;    /* key_length bytes, then a NUL */
    size_t key_length;
    struct catena_version version; /* as catena_info.version */
    struct catena_version id;      /* of the version; {0, 0} in a bucket without versions */
    uint64_t pieces;               /* corrupt chunks on all nodes, or records; 0: not known */
    bool is_lost;  /* no running node supplies it (see `awaited`); false: in repair */
    bool is_coded; /* too few of its fragments are left; `nodes` has the head of its chain */
    uint32_t nodes[CATENA_DAMAGED_NODES_MAX]; /* those whose replica is corrupt */
    size_t node_count;
    char *end_bucket; /* of records: where reading goes on; empty if it is not known */
    char *end_key;    /* end_key_length bytes, then a NUL; it may be the beginning of a key */
    size_t end_key_length;
};

/* The snapshots of an item's bucket that need its damaged chunks, oldest first. They show the same
 * key, perhaps as it was before an append. Empty if there is none, or the node cannot tell. */
struct catena_damaged_snapshots {
    const struct catena_snapshot *items;
    size_t count;
};

/* A key that a range of lost records is known to have had. Others may be lost too. */
struct catena_lost_key {
    uint32_t chain;
    char *bucket; /* "BUCKET@*" if only snapshots showed the object */
    char *key;    /* key_length bytes, then a NUL */
    size_t key_length;
    bool may_be_deleted; /* it existed once, but may have been deleted before the loss */
};

struct catena_damaged_list {
    struct catena_damaged *items; /* sorted by bucket and key */
    size_t count;
    bool is_complete;
    char incomplete_text[256]; /* why the list may lack something; empty if it is complete */
    struct catena_damaged_snapshots *snapshots; /* [count] one for each item */
    struct catena_lost_key *lost_keys;          /* sorted by bucket and key */
    size_t lost_key_count;
    bool is_searching; /* a node is still looking for lost keys: ask again */
    /* [count] For an item with is_lost: a node that is down or could not be asked, and may have
     * what is missing. Only with 0 has every node of the cluster been asked. */
    uint32_t *awaited;
};

/* Asks every running node which corruption it knows of in the chains that it serves, and which
 * erasure-coded objects have too few fragments on running nodes. Corruption that no read and no
 * scrub has met is not listed. A node that does not answer makes the list incomplete, not the call
 * fail. Needs feature level 6 (CATENA_UNSUPPORTED); with TLS, the certificate of an operator. */
CATENA_API enum catena_status catena_damaged_get(struct catena_client *client,
                                                 struct catena_damaged_list **ret_list);
CATENA_API void catena_damaged_free(struct catena_damaged_list *list); /* NULL is allowed */

#ifdef __cplusplus
}
#endif

#endif
