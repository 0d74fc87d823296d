/* Whose turn it is to run the node's loop: one thread at a time, and mostly the one that has
 * something for it.
 *
 * A thread of the network that has received, and the store's writer when it has written,
 * run a batch themselves instead of waking a thread that does: a change of threads costs as much as
 * serving a small request. Who finds the turn taken leaves: whoever has it looks once more after
 * giving it back. The loop's own thread waits for it, and goes first. */
#ifndef CATENA_CHAINNODE_IO_TURN_H
#define CATENA_CHAINNODE_IO_TURN_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>

struct turn {
    pthread_mutex_t mutex;
    atomic_bool has_work;  /* somebody found it taken */
    atomic_bool is_wanted; /* the loop's own thread waits */
    bool is_open;          /* with the turn: the loop has begun and not ended */
};

void turn_init(struct turn *turn);
void turn_release(struct turn *turn);
/* The loop's own thread: waits. From the first time on others may have it too. */
void turn_take(struct turn *turn);
/* Any other thread. False: what it has is seen to by another one, or nobody any more. */
bool turn_try(struct turn *turn);
/* True: something came in the meantime, for whoever tries next; nobody else will look at it. */
bool turn_give_back(struct turn *turn);
/* A thread that is not the loop's own, and what it does with the turn. */
struct turn_guest {
    void *context;
    bool (*run)(void *context); /* a batch. True: the loop's own thread is to be woken */
    void (*wake)(void *context);
    /* NULL: never. Otherwise only this thread can do what the loop waits for, once this is true. */
    bool (*has_to_leave)(void *context);
};
/* The guest has something for the loop: runs it once, and on while more comes. If the guest has to
 * leave before that ends, the loop's own thread is woken: nobody else would look. */
void turn_visit(struct turn *turn, const struct turn_guest *guest);
/* Instead: the loop has ended, and nobody gets the turn again. */
void turn_close(struct turn *turn);

#endif
