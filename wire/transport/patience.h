/* Whom a connection and a dial wait for, and for how long. Pure: time is an argument.
 *
 * After an outage TCP keeps a connection silent for as long again, because it doubles the pauses
 * between its attempts. So nobody relies on TCP to find out: both ends promise in their hello to
 * say something at least every PATIENCE_QUIET_MS, repeat the hello when there is nothing else, and
 * hang up when a promise is broken three times over. Whoever dialed dials again, and a new
 * connection begins without TCP's pauses. What counts is the last byte that arrived, so a large
 * frame on a slow link is not silence. Peers of the first release promise nothing: zero is read,
 * they are not judged, and no hello is repeated to them.
 *
 * Times are those of the transport's own clock, which stands while this process does not run
 * (patience_lost_us): a peer is not blamed for what nobody here could have heard. */
#ifndef CATENA_WIRE_TRANSPORT_PATIENCE_H
#define CATENA_WIRE_TRANSPORT_PATIENCE_H

#include <stdbool.h>
#include <stdint.h>

enum {
    PATIENCE_LOOK_US = 250000,    /* how often connections are looked at */
    PATIENCE_QUIET_MS = 1000,     /* what we promise */
    PATIENCE_PROMISES = 3,        /* so many in a row may be missed */
    PATIENCE_HELLO_US = 5000000,  /* of an accepted connection */
    PATIENCE_STUCK_US = 30000000, /* not one byte taken, though the peer may well be heard */
    PATIENCE_LINGER_US = 1000000, /* to deliver what was queued before a close */
    PATIENCE_EAGER_US = 5000000,  /* how long after a connection was behind others stay eager */
    PATIENCE_NEXT_US = 250000,    /* then the next address of a name is tried as well */
};

/* ---- a connection ---- */

enum patience_phase { PATIENCE_HELLO, PATIENCE_OPEN, PATIENCE_LINGER };

struct patience {
    enum patience_phase phase;
    uint64_t since_us; /* HELLO, LINGER: from then on, */
    uint64_t limit_us; /* so long */
    bool is_listening; /* a receive is under way: silence is the peer's */
    bool is_sending;   /* a send is under way */
    bool is_eager;     /* speaks at every look: a full link loses packets, and with them time */
    uint64_t heard_us; /* when the last byte arrived, or we began to listen again */
    uint64_t spoke_us; /* when the last send began */
    uint32_t peer_quiet_ms; /* what the peer promised; 0: nothing */
};

enum patience_verdict {
    PATIENCE_WAITS,
    PATIENCE_SPEAKS,   /* it is time to say something */
    PATIENCE_NO_HELLO, /* from here on: it is over */
    PATIENCE_SILENT,
    PATIENCE_STUCK,
    PATIENCE_LINGERED,
};

/* Times noted before a pause was found out may lie ahead of now_us: they are set back to it. */
enum patience_verdict patience_judge(struct patience *patience, uint64_t now_us);

/* A look was due and comes late: of that, what this process did not live through, because it was
 * stopped or got no processor. The transport's clock goes back by so much. */
uint64_t patience_lost_us(uint64_t due_us, uint64_t now_us);

/* ---- a dial ---- */

/* A host name may have several addresses, some of them dead. They are tried in order; the next one
 * begins when those before have failed, or after a short time beside them. */
struct attempts {
    uint32_t count; /* addresses */
    uint32_t started;
    uint32_t failed;
    uint64_t started_us; /* the latest */
    uint64_t since_us;   /* the limit of all of them together: from then on, */
    uint64_t limit_us;   /* so long */
};

enum attempts_verdict { ATTEMPTS_WAIT, ATTEMPTS_START, ATTEMPTS_FAILED, ATTEMPTS_LATE };

/* WAIT: *ret_next_us is when to ask again if nothing happens before. */
enum attempts_verdict attempts_judge(struct attempts *attempts, uint64_t now_us,
                                     uint64_t *ret_next_us);

#endif
