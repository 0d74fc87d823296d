#include "tools/chaos/workload/crew.h"

#include <time.h>

#include "base/contract.h"
#include "base/system/clock.h"

enum { SLICE_US = 200000, SEASON_US = 30000000, NOT_YET_US = 1 };

static struct progress_call *call_of(const struct crew *crew, uint32_t worker)
{
    return &crew->progress->calls[worker % PROGRESS_WORKERS];
}

static atomic_uint_fast64_t *answered_us(const struct crew *crew, uint32_t worker)
{
    return &crew->progress->answered_us[worker % PROGRESS_WORKERS];
}

void crew_inherit(struct crew *crew)
{
    for (uint32_t i = 0; i < PROGRESS_WORKERS; i++) {
        struct progress_call *call = call_of(crew, i);
        atomic_store(answered_us(crew, i), 0);
        atomic_store(&crew->progress->is_parked[i], false);
        if (!atomic_load(&call->is_open))
            continue;
        call->record.outcome = RECORD_UNKNOWN;
        crew_return(crew, call->key, &call->record);
    }
}

uint32_t crew_hire(struct crew *crew)
{
    PRE(crew->workers < PROGRESS_WORKERS);
    atomic_store(answered_us(crew, crew->workers), NOT_YET_US);
    return crew->number * PROGRESS_WORKERS + crew->workers++;
}

uint32_t crew_next_value(struct crew *crew)
{
    return (atomic_fetch_add(&crew->progress->values, 1) + 1) * CREW_CLIENTS_MAX + crew->number;
}

void crew_call(struct crew *crew, uint32_t worker, const char *key, struct record *record)
{
    struct progress_call *call = call_of(crew, worker);
    record->worker = worker;
    record->call_us = clock_monotonic_us();
    if (record->kind == LINEAR_READ)
        return;
    call->record = *record;
    (void)text_format(call->key, sizeof call->key, "%s", key);
    atomic_store(&call->is_open, true);
}

void crew_forget(struct crew *crew, uint32_t worker)
{
    atomic_store(&call_of(crew, worker)->is_open, false);
}

/* Killed after the line and before the call is forgotten, the update is there twice, once without
 * an answer: that accuses nobody. The other order would lose it. */
void crew_return(struct crew *crew, const char *key, struct record *record)
{
    if (record->return_us == 0)
        record->return_us = clock_monotonic_us();
    history_write(&crew->history, key, record);
    crew_forget(crew, record->worker);
    if (record->outcome != RECORD_FAILED && record->outcome != RECORD_UNKNOWN)
        atomic_store(answered_us(crew, record->worker), record->return_us);
}

void crew_list(struct crew *crew, struct history_list *list)
{
    list->return_us = clock_monotonic_us();
    history_write_list(&crew->history, list);
    atomic_store(answered_us(crew, list->worker), list->return_us);
}

/* Sleeps a part of the way. False: that was all. */
static bool doze(const struct crew *crew, uint64_t until_us)
{
    uint64_t now_us = clock_monotonic_us();
    if (now_us >= until_us || atomic_load(&crew->is_stopping))
        return false;
    uint64_t us = until_us - now_us < SLICE_US ? until_us - now_us : SLICE_US;
    struct timespec slice = {.tv_nsec = (long)us * 1000};
    (void)nanosleep(&slice, NULL);
    return true;
}

static void rest_until(const struct crew *crew, uint64_t until_us)
{
    while (doze(crew, until_us))
        ;
}

static void idle_until(const struct crew *crew, uint32_t worker, uint64_t until_us)
{
    while (atomic_load(answered_us(crew, worker)) > atomic_load(&crew->progress->asked_us) &&
           !atomic_load(&crew->progress->is_held) && doze(crew, until_us))
        ;
}

void crew_park(const struct crew *crew, uint32_t worker)
{
    atomic_bool *is_parked = &crew->progress->is_parked[worker % PROGRESS_WORKERS];
    while (atomic_load(&crew->progress->is_held) && !atomic_load(&crew->is_stopping)) {
        atomic_store(is_parked, true);
        (void)doze(crew, UINT64_MAX);
        atomic_store(is_parked, false);
    }
}

void crew_rest(const struct crew *crew, uint64_t us)
{
    rest_until(crew, clock_monotonic_us() + us);
}

void crew_pause(const struct crew *crew, uint32_t worker, uint64_t us)
{
    uint64_t now_us = clock_monotonic_us();
    rest_until(crew, now_us + (us < SLICE_US ? us : SLICE_US));
    idle_until(crew, worker, now_us + us * 100 / crew->pace);
}

uint64_t crew_beat(const struct crew *crew, uint32_t worker, uint64_t beat_us)
{
    uint64_t bar_us = beat_us * (100 / crew->pace);
    idle_until(crew, worker, (clock_monotonic_us() / bar_us + 1) * bar_us - beat_us);
    uint64_t beat = clock_monotonic_us() / beat_us + 1;
    rest_until(crew, beat * beat_us);
    return beat;
}

unsigned crew_season(void)
{
    return (unsigned)(clock_monotonic_us() / SEASON_US);
}
