/* When a node reads all of its data again, how fast, and what came of it: a machine without clock,
 * disk or threads. verifier.c does what it says.
 *
 * A pass sweeps the value log (D83), then goes through the chains by number. It begins by itself
 * some time after the last one, or when an operator wants it. Single chains are read ahead of it:
 * where a reader met damage, and where a damaged copy was replaced. The pass survives a restart
 * (scrub_encode); the segment or chain under way is read again.
 *
 * Pace: a budget of bytes per second. What clients read and write at the same time is taken from
 * it, down to a quarter: so the scrub takes the place of an idle disk, not that of its users.
 * Unless an operator has set the rate, it never falls below what ends the pass in its period. */
#ifndef CATENA_CHAINNODE_IO_SCRUB_H
#define CATENA_CHAINNODE_IO_SCRUB_H

#include <stdbool.h>
#include <stdint.h>

#include "base/store/value_log/value_sweep.h"
#include "base/text.h"
#include "wire/messages.h"

enum { SCRUB_DAMAGES = 64, SCRUB_ASKED = 64 };

struct scrub_options {
    uint64_t rate;       /* bytes per second of a pass that begins by itself; 0: none does */
    uint64_t asked_rate; /* of what somebody waits for */
    uint64_t every_ms;   /* from one pass's beginning to the next */
    bool is_paced;       /* the rates are raised as far as a pass needs to end within every_ms */
};

struct scrub_damage {
    uint32_t chain; /* or the number of a set-aside copy; `repair` is WIRE_REPAIR_SET_ASIDE then */
    uint32_t copy_of; /* the chain that such a copy was set aside from */
    uint64_t found_ms;
    uint64_t seen_ms;     /* when the chain was read last */
    uint64_t repaired_ms; /* 0: not yet */
    bool is_out;          /* the node does not serve in the chain since: a copy will come */
    bool is_gone;         /* nor is it copied to */
    bool is_known;        /* the core knows of it too, and so can tell when it is repaired */
    uint8_t repair;       /* enum wire_repair */
    bool is_table;        /* no copy mends it: see rebuild.h */
    char text[BOUND_DAMAGE_BYTES + 1];
};

struct scrub {
    struct scrub_options options;
    bool is_running;
    uint32_t pass;         /* its number since the start */
    bool is_full;          /* no pass while the disk is: what a view keeps is space */
    bool has_corrupt_copy; /* a copy that is being set aside has records that cannot be read */
    uint64_t begun_ms;     /* the newest pass; before the first one, the first start */
    uint64_t order;        /* the operator's wish that was obeyed last */
    uint64_t rate;         /* of the pass */
    uint32_t next;         /* first chain that it has not read */
    uint32_t chains;       /* on the disk when it began */
    uint32_t done;         /* of them */
    uint64_t bytes;        /* read by it */
    uint64_t bytes_whole;  /* of them, in segments and chains that it has read whole */
    uint64_t bytes_swept;  /* of those, in segments */
    uint64_t stored_bytes; /* the size of the store when the pass began or resumed; 0: unknown */
    bool has_fixed_rate;   /* an operator has set the rate of this pass */
    struct value_sweep_state sweep;
    uint64_t last_begun_ms;
    uint64_t last_ended_ms;
    uint64_t last_bytes;
    uint32_t asked[SCRUB_ASKED]; /* chains to read ahead of it */
    uint32_t asked_count;
    struct scrub_damage damages[SCRUB_DAMAGES]; /* oldest first */
    uint32_t damage_count;
    /* pace */
    uint64_t pace_us;    /* time of the credit */
    int64_t credit;      /* bytes that may be read now; below 0: wait */
    uint64_t foreground; /* bytes of clients, as told last */
    uint64_t sample_us;  /* since when the two that follow are counted */
    uint64_t sample_foreground;
    uint64_t sample_bytes;
    uint64_t users_rate; /* bytes per second, measured */
    uint64_t own_rate;
    /* forecast */
    uint64_t left_ms;      /* of the period, at the last scrub_next */
    uint64_t window_us;    /* when the current measurement began; 0: none has */
    uint64_t window_bytes; /* `bytes` at that time */
    uint64_t lasting_rate; /* moving average of the measurements; 0: there was none yet */
};

struct scrub_next {
    bool is_due;   /* read a chain */
    bool is_asked; /* that one, ahead of the pass; else the first one from there */
    uint32_t chain;
    uint32_t pass;    /* of the pass: what was begun for another one is void */
    uint64_t wait_ms; /* not due: look again then at the latest */
};

void scrub_init(struct scrub *scrub, const struct scrub_options *options, uint64_t wall_ms);

/* What to read next. Begins a pass that is due: scrub_count follows when is_running and chains is
 * 0. */
struct scrub_next scrub_next(struct scrub *scrub, uint64_t wall_ms);
void scrub_count(struct scrub *scrub, uint32_t chains);
/* The sweep that was begun for `from` has finished a segment. */
void scrub_swept(struct scrub *scrub, const struct scrub_next *from,
                 const struct value_sweep_state *state);
/* Whether the chain has damage that is not repaired. */
bool scrub_is_damaged(struct scrub *scrub, uint32_t chain);
/* There is no chain for `from`: its pass is complete. False: another one goes on. */
bool scrub_end(struct scrub *scrub, const struct scrub_next *from, uint64_t wall_ms);

/* Bytes were read, for the pass or ahead of it. */
void scrub_read(struct scrub *scrub, uint64_t bytes, bool is_asked);
/* Microseconds until the next bytes may be read, 0: now. foreground: bytes that clients have read
 * and written, ever growing. */
uint64_t scrub_pace(struct scrub *scrub, uint64_t now_us, uint64_t foreground, bool is_asked);

/* The chain that was read for `from` is done, or cannot be read now: the next one. */
void scrub_passed(struct scrub *scrub, const struct scrub_next *from, uint32_t chain,
                  uint64_t wall_ms);
/* What came of it: what was found, or NULL: it is whole. */
void scrub_judged(struct scrub *scrub, uint32_t chain, const char *damage, bool is_table,
                  uint64_t wall_ms);
/* The same for the set-aside copy `number` of `chain`; "": it is intact. */
void scrub_copy_judged(struct scrub *scrub, uint32_t number, uint32_t chain, const char *damage,
                       uint64_t wall_ms);
/* Records damage that the core knows of, unless the chain has some already. */
void scrub_damage_known(struct scrub *scrub, uint32_t chain, const char *damage, uint64_t wall_ms);
/* An operator has given up the records of the chain's unrepaired damage: marks its text. */
void scrub_damage_given_up(struct scrub *scrub, uint32_t chain);

/* Read that chain soon. */
void scrub_ask(struct scrub *scrub, uint32_t chain);

/* What the core says of its replica of a chain with damage. */
struct scrub_replica {
    bool is_serving;
    bool is_joining;
    bool is_whole;  /* the core knows of no corruption in it; of a set-aside copy: it is gone */
    uint8_t repair; /* enum wire_repair */
};
/* A replica that serves again after a pause may be a new one, and is read. */
void scrub_replica(struct scrub *scrub, uint32_t chain, const struct scrub_replica *replica,
                   uint64_t wall_ms);
/* An operator's wish; the same one twice is one. rate 0: options.asked_rate. */
void scrub_order(struct scrub *scrub, uint64_t order, uint64_t rate, bool is_stop,
                 uint64_t wall_ms);

/* For the heartbeat; the texts point into scrub. */
void scrub_tell(const struct scrub *scrub, struct wire_scrub *ret_told,
                struct wire_damage damages[BOUND_DAMAGES]);

/* As lines of text, and back. False: they are not such, and nothing is changed. */
void scrub_encode(const struct scrub *scrub, struct text *text);
bool scrub_decode(struct scrub *scrub, struct slice text);

#endif
