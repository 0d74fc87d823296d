/* Whose upload goes on next, when more of them wait than the cluster can serve (D148).
 *
 * If all shared a slow link, all would end together, after their clients have given up. So an
 * upload needs a *place*, and there are only as many as the cluster serves at about 1 MiB/s each.
 * It keeps its place for GW_TURN_BYTES, unless its client is slow. The last mebibyte of a body
 * needs none, so short uploads do not wait behind long ones.
 *
 * Keys and addresses take turns: whoever was served longest ago is next, however many uploads
 * others have. Of one's own the oldest goes first, but one of an object that has a place goes last:
 * all parts of an object go to one chain, and the links of other chains may be idle.
 *
 * Clients and proxies give up after 30 or 60 s in which they could not send. So an upload that has
 * begun gets a place again after half of GW_TURN_PATIENCE_US at the latest. One that has not, and
 * whose client has more to send, is read at 32 KiB/s once it has waited for 35 s. An upload is
 * refused only when a later attempt of the same request arrives, or after GW_TURN_PATIENCE_US if
 * its client is known to want that (agents.h).
 *
 * Pure: time comes in as a number. */
#ifndef CATENA_TOOLS_GATEWAY_HTTP_TURNS_H
#define CATENA_TOOLS_GATEWAY_HTTP_TURNS_H

#include <stdbool.h>
#include <stdint.h>

enum {
    GW_TURN_BYTES = 8 << 20,
    GW_TURN_PATIENCE_US = 45 * 1000 * 1000,
    GW_IN_SOCKETS_BYTES = 16 << 20, /* A client may have sent this much that is not read yet. */
};

/* A piece of an upload's body. */
struct gw_turn {
    uint64_t address;     /* a hash */
    uint64_t key;         /* a hash of the access key; 0: none is known */
    uint64_t object;      /* a hash of the path */
    uint64_t call;        /* a hash that all attempts of one request share; 0: none is known */
    uint64_t begun_us;    /* when the upload came */
    uint64_t taken_bytes; /* of the body, before this piece */
    uint64_t left_bytes;  /* after it */
    uint32_t bytes;       /* of the piece */
    uint32_t retries;     /* earlier attempts of its client: each counts as a full wait */
    bool wants_refusal;   /* its client would give up soon after GW_TURN_PATIENCE_US, and repeats */
};

struct gw_turns;

struct gw_turns *gw_turns_new(void);
void gw_turns_free(struct gw_turns *turns); /* NULL is allowed */
/* `whose` is the caller's, not NULL, and the same for all pieces of an upload. */
void gw_turns_add(struct gw_turns *turns, const struct gw_turn *turn, void *whose, uint64_t now_us);
/* Takes the next one out. NULL: nobody waits, or may go on now; time alone can change that. */
void *gw_turns_take(struct gw_turns *turns, uint64_t now_us, bool *ret_is_refused);
/* A piece that was taken at taken_us is done. Its successor may have been added already. */
void gw_turns_end(struct gw_turns *turns, const void *whose, uint64_t taken_us, uint64_t now_us);

#endif
