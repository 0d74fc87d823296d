/* Whose upload goes on next, when more of them wait than are worked on.
 *
 * Keys and addresses take turns: whoever was served longest ago is next, however many uploads
 * others have. Of one's own the first that came goes first, so that uploads end one after the other
 * and not all at the end. Only a client that has got rid of next to nothing for GW_TURN_PATIENCE_US
 * goes before: many give up after 30 or 60 seconds in which they could not send.
 *
 * Pure: time comes in as a number. */
#ifndef CATENA_TOOLS_GATEWAY_HTTP_TURNS_H
#define CATENA_TOOLS_GATEWAY_HTTP_TURNS_H

#include <stdint.h>

enum {
    GW_TURN_PATIENCE_US = 15 * 1000 * 1000,
    GW_TURN_BYTES = 256 * 1024, /* so much taken from a client is progress to it */
};

struct gw_turn {
    uint64_t address;   /* a hash */
    uint64_t key;       /* a hash of the access key; 0: none is known */
    uint64_t begun_us;  /* when the upload came */
    uint64_t moved_us;  /* when it last made progress, or came */
    uint64_t queued_us; /* when this piece began to wait */
};

struct gw_turns;

struct gw_turns *gw_turns_new(void);
void gw_turns_free(struct gw_turns *turns); /* NULL is allowed */
/* `whose` is the caller's, not NULL. */
void gw_turns_add(struct gw_turns *turns, const struct gw_turn *turn, void *whose);
/* How long the pieces of this address or key have waited beyond GW_TURN_PATIENCE_US, at most. */
uint64_t gw_turns_delay_us(const struct gw_turns *turns, uint64_t address, uint64_t key,
                           uint64_t now_us);
/* Takes the next one out. NULL: nobody waits. */
void *gw_turns_take(struct gw_turns *turns, uint64_t now_us);

#endif
