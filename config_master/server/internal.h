/* What the files of the joined master share. Private to config_master/server. */
#ifndef CATENA_CONFIG_MASTER_SERVER_INTERNAL_H
#define CATENA_CONFIG_MASTER_SERVER_INTERNAL_H

#include "base/contract.h"
#include "config_master/server/server.h"

enum {
    SERVER_PEERS_MAX = 16,      /* masters heard of: members, joiners, removed and foreign ones */
    SERVER_IDENTITIES_MAX = 64, /* recorded disks */
    SERVER_CHANGES_MAX = 16,    /* additions that wait for their FORGET */
    SERVER_REQUEST_BITS = 2,    /* see enum server_request */
    SERVER_ROUTED_MAX = 1000000 /* effects routed in one step: beyond, the cores chase each other */
};

/* First byte of every log command. */
enum server_command {
    SERVER_COMMAND_CLUSTER = 0, /* the rest is the cluster core's */
    SERVER_COMMAND_RECORD = 1,  /* master u32, disk 16 bytes: if none is recorded */
    SERVER_COMMAND_FORGET = 2,  /* master u32 */
};

/* Low bits of a Raft request id: whose request it is. The rest is that one's own number. */
enum server_request {
    SERVER_REQUEST_PROPOSE = 0, /* of the cluster core */
    SERVER_REQUEST_CHANGE = 1,  /* of the cluster core: membership or transfer */
    SERVER_REQUEST_RECORD = 2,  /* ours: number = master */
    SERVER_REQUEST_FORGET = 3,  /* ours: number = index in `changes` */
};

struct server_identity {
    uint32_t master;
    struct uuid disk;
};

/* The replicated part that is not the cluster core's. Ascending by master. */
struct server_identities {
    struct server_identity items[SERVER_IDENTITIES_MAX];
    uint32_t count;
};

/* What one hello of a master says about feature levels. */
struct server_levels {
    bool is_known;    /* There was such a hello. */
    uint32_t build;   /* The highest level that its build knows. */
    uint32_t allowed; /* The highest level that it lets the cluster enable. */
};

/* A master as the network shows it: not replicated. */
struct server_peer {
    uint32_t id; /* 0: free */
    bool is_linked;
    struct uuid link_disk; /* of the hello on our connection to it */
    uint32_t link_id;      /* the id in that hello */
    uint32_t link_pid;
    struct server_levels link_levels;
    uint64_t conn; /* its newest accepted connection, or 0 */
    struct uuid conn_disk;
    uint32_t conn_pid;
    struct server_levels conn_levels;
    uint8_t tls;                  /* WIRE_TLS_*, as it said last */
    uint64_t certificate_end_s;   /* as it says, while it follows us; 0: it has none */
    struct id128 certificate;     /* the serial number of that certificate */
    uint64_t wall_ms;             /* its clock, 0: not told, ... */
    uint64_t wall_heard_us;       /* ... as we heard then */
    struct cm_master_store store; /* as it said last */
    uint64_t log_term;    /* the newest term of ours in which it has acknowledged entries, or 0, */
    struct uuid log_disk; /* ... and the disk that it named on that connection */
    struct uuid admitted_disk; /* from which its last message was admitted, and so is answered */
    bool is_recording;         /* a RECORD of it is in the log and not answered */
    char claimed[BOUND_ADDRESS_BYTES + 1]; /* Its address, by its latest hello; "": none. */
};

/* Our link to a member or to the joiner (addresses.c). */
struct server_contact {
    uint32_t id;                          /* 0: free */
    char dialed[BOUND_ADDRESS_BYTES + 1]; /* "": other masters have all addresses that we know. */
    char proven[BOUND_ADDRESS_BYTES + 1]; /* Where it last answered; "": nowhere yet. */
    uint32_t source;                      /* Where `dialed` comes from. */
    bool is_up;
    bool is_stranger; /* It has answered with another disk (D11), so its link is of no use. */
    bool has_failed;  /* An attempt at `dialed` has failed. */
    bool starts_over; /* The link was lost, or there is a new claim. */
    uint64_t due_us;  /* Neither the next address nor a probe is tried before. */
};

/* An addition whose FORGET is not committed yet. */
struct server_change {
    bool is_used;
    uint64_t id; /* the cluster core's */
    struct raft_server server;
};

/* One effect of either core that waits to be routed. */
struct server_routed {
    bool is_raft;
    struct raft_effect raft;
    struct cm_effect cm;
};

struct server {
    struct server_options options;
    struct raft *raft;
    struct cm_core *core;
    struct server_identities identities;
    struct server_peer peers[SERVER_PEERS_MAX];
    struct server_contact contacts[BOUND_MASTERS];
    bool is_recording_self;
    uint64_t forget_index; /* log index of the newest FORGET applied in this life */
    struct server_change changes[SERVER_CHANGES_MAX];
    struct raft_configuration connect;                  /* last told by CONFIGURATION */
    struct wire_master_info masters[BOUND_MASTERS + 1]; /* last told to the cluster core */
    struct raft_configuration masters_addresses;        /* owns their addresses */
    struct cm_master_store stores[BOUND_MASTERS];       /* last told, one for each of `masters` */
    uint32_t masters_count;
    bool masters_told;
    uint8_t tls;                    /* WIRE_TLS_* of this master */
    bool awaits_state;              /* Raft leads, the cluster core has not been told yet */
    uint64_t snapshot_wanted_index; /* > 0 while the cluster core is asked for a snapshot */
    uint64_t refused_disks;
    struct server_identity refused_told; /* each is traced once, not with every attempt */
    uint64_t refused_messages;
    uint64_t certificate_end_s;   /* of ours */
    struct id128 certificate;     /* the serial number of ours */
    struct cm_master_store store; /* of this master */
    uint32_t scrub_order;         /* the last one that a leader has sent us */
    uint64_t clock_jump_ms;       /* of the last append that we received or sent (R218) */
    uint64_t now_us;
    uint64_t wall_ms;
    bool halted;

    /* Of the step in progress. */
    struct server_effects *effects;
    struct raft_effects raft_effects;
    struct cm_effects cm_effects;
    struct server_routed *queue;
    uint32_t queue_start;
    uint32_t queue_count;
    uint32_t queue_capacity;
};

/* effects.c */
struct server_effect *server_emit(struct server *server, enum server_effect_kind kind);
void server_halt(struct server *server, const char *text);

/* cores.c: steps of the cores; their effects are queued. */
void server_step_raft(struct server *server, struct raft_event *event);
void server_step_cm(struct server *server, struct cm_event *event);
/* Proposes command + body under a request id. */
void server_propose(struct server *server, uint64_t id, enum server_command command,
                    struct slice body);
uint64_t server_request_id(enum server_request request, uint64_t number);

/* clocks.c */
struct cm_clocks server_clocks(struct server *server);

/* identity.c */
const struct server_identity *server_identity_find(const struct server_identities *identities,
                                                   uint32_t master);
void server_identity_apply(struct server *server, enum server_command command, uint64_t index,
                           struct slice body);
/* False: another disk is recorded for that master. */
bool server_identity_allows(const struct server *server, uint32_t master, const struct uuid *disk);
/* False while this master reads the log of before it was added: what that records may be over. */
bool server_identity_is_recorded(const struct server *server);
/* What a leader or candidate names to that master as `witness`; zero if it knows none. */
struct uuid server_identity_witness(const struct server *server, uint32_t to);
/* Whether that Raft message is taken from that disk. Reads the log beyond what is applied. */
bool server_identity_admits(const struct server *server, uint32_t master, const struct uuid *disk,
                            const struct wire_message *message);
/* The leader records the members that it has seen. */
void server_identity_record(struct server *server);
/* A Raft message of that master on a connection that named that disk. */
void server_identity_note(struct server *server, struct server_peer *peer, const struct uuid *disk,
                          const struct wire_message *message);
void server_identity_recorded(struct server *server, uint32_t master);
void server_identity_forget_then_add(struct server *server, uint64_t id,
                                     const struct raft_server *joiner);
void server_identity_forgotten(struct server *server, uint64_t number, enum err err);
/* Wraps the cluster core's snapshot; a new buffer. */
struct buf *server_snapshot_wrap(const struct server *server, const struct buf *inner);
/* Takes the identities out; a view of the rest, NULL when malformed. */
struct buf *server_snapshot_unwrap(struct buf *data, struct server_identities *ret_identities);

/* history.c */
/* For the options of this server's Raft core. */
struct raft_history server_history(struct server *server);
/* Names a command of the leader's history in an append that is about to be sent. */
void server_history_stamp(const struct server *server, struct wire_raft_append *append);

/* peers.c */
/* NULL: never heard of. */
struct server_peer *server_peer_find(struct server *server, uint32_t id);
struct server_peer *server_peer_of_conn(struct server *server, uint64_t conn);

/* addresses.c */
/* A hello of that master, on a connection in either direction. */
void server_address_claimed(struct server *server, struct server_peer *peer,
                            const struct wire_hello *hello);
/* Our link is up, or with hello NULL: it was lost, or an attempt has failed. */
void server_address_answered(struct server *server, uint32_t master,
                             const struct wire_hello *hello);
/* The address that nodes and clients are given for a member. Valid until the next step. */
const char *server_address_of(struct server *server, const struct raft_server *master);
/* Emits CONFIGURATION if it has changed, and the probes that are due. */
void server_addresses_update(struct server *server);

/* masters.c */
void server_master_connected(struct server *server, uint64_t conn, const struct wire_hello *hello);
/* hello NULL: the link is down. */
void server_master_link(struct server *server, uint32_t master, const struct wire_hello *hello);
bool server_is_raft_message(const struct wire_message *message);
void server_master_receive(struct server *server, struct server_peer *peer, bool on_link,
                           const struct wire_message *message);
void server_master_send(struct server *server, uint32_t to, struct wire_message *message);
void server_change_masters(struct server *server, uint64_t id, uint32_t target, bool add,
                           struct slice address);
/* Tells CONFIGURATION and the cluster core's MASTERS when they changed; always with `always`. */
void server_masters_update(struct server *server, bool always);

/* route.c: the queued effects are routed in order. */
void server_route(struct server *server);
/* After routing: the log of before this term may have been applied. */
void server_lead_with_state(struct server *server);

#endif
