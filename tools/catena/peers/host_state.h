/* What a host stores about itself, and the greeting in which it tells other hosts. Pure.
 *
 * Both are text: a line with the format and a checksum, NAME=VALUE lines, an empty line, and the
 * certificate authorities in PEM form. Readers skip names that they do not know. */
#ifndef CATENA_TOOLS_CATENA_HOST_STATE_H
#define CATENA_TOOLS_CATENA_HOST_STATE_H

#include "base/bounds.h"
#include "base/uuid.h"
#include "tools/catena/peers/peer_list.h"

enum {
    /* The nodes and masters of host N have the ids N * HOST_IDS + 1 to N * HOST_IDS + 99. */
    HOST_IDS = 100,
    HOST_NUMBER_FOUNDER = 1,
    HOST_NUMBER_MAX = 9999,
    HOST_AUTHORITY_SIZE = 2560,
    HOST_RETIRED_MAX = 16,
    HOST_RETIRED_SIZE = HOST_RETIRED_MAX * 9 + 1, /* eight hexadecimal digits and a comma each */
    HOST_MASTERS_SIZE = BOUND_MASTERS * PEER_ADDRESS_SIZE,
    HOST_TEXT_SIZE = 16384,
};

enum host_phase {
    HOST_NEW,      /* it has no certificate authority */
    HOST_FOUNDING, /* it is creating a cluster, which no other host has joined */
    HOST_MEMBER,
};

enum authority_step {
    AUTHORITY_SETTLED,   /* there is one authority */
    AUTHORITY_TRUSTING,  /* both are trusted, and servers show certificates of the old one */
    AUTHORITY_SWITCHING, /* both are trusted, and servers show certificates of the new one */
};

/* How far the latest replacement of the authority has come (R169). Hosts copy it from each other,
 * together with the authorities. Secrets are named by their fingerprints. */
struct authority_progress {
    uint32_t generation;             /* the number of replacements that have begun */
    uint32_t step;                   /* enum authority_step */
    uint32_t made_s;                 /* when the newest authority was made, since 1970 */
    uint32_t secret;                 /* the cluster secret under which it was made */
    char retired[HOST_RETIRED_SIZE]; /* the secrets that must not get it, the latest first */
};

struct host_state {
    uint32_t sequence;         /* of the copies in the directories, the highest is current */
    uint32_t phase;            /* enum host_phase */
    struct uuid cluster;       /* a HOST_NEW host has one if only its state files were lost */
    uint32_t number;           /* unique in the cluster; 0: none yet */
    uint32_t last_node_id;     /* the id most recently given to a disk */
    uint32_t last_master_id;   /* the id most recently given to a master */
    uint32_t grown_to;         /* the highest replication factor that the founder has chosen */
    char name[PEER_NAME_SIZE]; /* by which other hosts reach it; "": not known */
    char first_name[PEER_NAME_SIZE]; /* the name with which it joined; "": it never had another */
    char domain[PEER_ADDRESS_SIZE];  /* the failure domain of its nodes */
    char masters[HOST_MASTERS_SIZE]; /* their last known addresses */
    char authority[HOST_AUTHORITY_SIZE]; /* with its private key; during a replacement, the old one
                                            follows */
    struct authority_progress progress;
    uint32_t retiring_secret; /* a replacement was ordered here, under this secret; 0: none */
    char ordered_on[PEER_NAME_SIZE]; /* another host that has such an order; "": none is known */
};

struct greeting {
    struct host_state state;
    struct uuid process; /* random at each start: a host recognizes itself by it */
    uint32_t master_id;  /* of the master that it runs; 0: none */
    uint32_t disk_count;
    char peers[PEER_LIST_TEXT_SIZE];
    char dialed[PEER_NAME_SIZE]; /* the name by which the sender reached the receiver */
};

/* The encoders replace the contents of `out`. The decoders reject anything that is damaged. */
void host_state_encode(const struct host_state *state, struct text *out);
bool host_state_decode(struct slice bytes, struct host_state *ret_state);
void greeting_encode(const struct greeting *greeting, struct text *out);
bool greeting_decode(struct slice bytes, struct greeting *ret_greeting);

/* Sets the name, and remembers the first one. */
void host_state_rename(struct host_state *state, const char *name);
/* The id of this host that follows `last`, or its first one. They wrap around. */
uint32_t host_next_id(uint32_t number, uint32_t last);
/* The part of authority_merge_state() that does not concern the authority. */
void host_state_merge_counters(struct host_state *state, const struct host_state *copy);

#endif
