#include "chainnode/io/turn.h"

#include "base/contract.h"

void turn_init(struct turn *turn)
{
    int failed = pthread_mutex_init(&turn->mutex, NULL);
    INVARIANT(failed == 0);
    atomic_init(&turn->has_work, false);
    atomic_init(&turn->is_wanted, false);
    turn->is_open = false;
}

void turn_release(struct turn *turn)
{
    (void)pthread_mutex_destroy(&turn->mutex);
}

void turn_take(struct turn *turn)
{
    atomic_store(&turn->is_wanted, true);
    (void)pthread_mutex_lock(&turn->mutex);
    /* Before anything is looked at: who saw that this thread waits has left its work to it. */
    atomic_store(&turn->is_wanted, false);
    atomic_store(&turn->has_work, false);
    turn->is_open = true;
}

bool turn_try(struct turn *turn)
{
    if (atomic_load(&turn->is_wanted))
        return false;
    /* Either this thread gets the turn, or who gives it back sees has_work. */
    atomic_store(&turn->has_work, true);
    atomic_thread_fence(memory_order_seq_cst);
    if (pthread_mutex_trylock(&turn->mutex) != 0)
        return false;
    if (!turn->is_open) {
        (void)pthread_mutex_unlock(&turn->mutex);
        return false;
    }
    atomic_store(&turn->has_work, false);
    return true;
}

bool turn_give_back(struct turn *turn)
{
    (void)pthread_mutex_unlock(&turn->mutex);
    atomic_thread_fence(memory_order_seq_cst);
    return atomic_load(&turn->has_work);
}

void turn_visit(struct turn *turn, const struct turn_guest *guest)
{
    bool has_more = true;
    for (bool is_first = true; has_more; is_first = false) {
        if (!is_first && guest->has_to_leave != NULL && guest->has_to_leave(guest->context)) {
            guest->wake(guest->context);
            return;
        }
        if (!turn_try(turn))
            return;
        bool wakes_own = guest->run(guest->context);
        has_more = turn_give_back(turn);
        if (wakes_own)
            guest->wake(guest->context);
    }
}

void turn_close(struct turn *turn)
{
    turn->is_open = false;
    (void)pthread_mutex_unlock(&turn->mutex);
}
