/* The thread that writes the core's batches to the store, in order, with group commit.
 *
 * Batches are taken first in, first out. While one write is at the disk the next ones queue up;
 * they are then written as one, with one fsync if any of them asks for it. A write may also
 * take batches that arrive while it runs (store_writer_grow). Each batch is reported done exactly
 * once and in order (the core's driver contract).
 *
 * A failed write is never retried: what the disk holds after it is not known (the kernel may have
 * dropped the dirty pages and report the next fsync as good). The error is latched: that batch and
 * every later one is reported with it and nothing more is written, so what survives is always a
 * prefix of what was submitted. ERR_NO_SPACE and ERR_SHORTAGE are reported as such, everything else
 * as ERR_DISK_LOST; the process has to stop after each.
 *
 * While nothing is queued the store may put itself in order: `idle`, in steps that are small enough
 * for a batch to wait for. Where something is always queued, it waits for one now and then: what is
 * never idle would never be put in order.
 *
 * Threads: submit and take belong to the loop thread; `write`, `idle` and `wake` are called on the
 * writer's own thread. */
#ifndef CATENA_BASE_STORE_STORE_WRITER_H
#define CATENA_BASE_STORE_STORE_WRITER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/kv.h"
#include "base/text.h"

struct store_writer;

struct store_writer_options {
    /* Applies the batches in order, as one atomic write. */
    enum err (*write)(void *context, const struct kv_batch *const *batches, size_t count,
                      bool sync);
    /* Nothing was queued for idle_us, or ten times as long has passed without a step: one step of
     * whatever the store has to do. *ret_more: call again after the same time, else not before the
     * next write. An error counts as a failed write. NULL: nothing to do ever. */
    enum err (*idle)(void *context, bool *ret_more);
    uint64_t idle_us;
    /* Something was reported done: make the loop call store_writer_take. */
    void (*wake)(void *context);
    void *context;
    size_t group_bytes_max; /* a group stops growing at this size */
    uint32_t group_batches_max;
};

struct store_done {
    uint64_t token;
    enum err err;
};

struct store_writer_stats {
    uint64_t batches;
    uint64_t writes; /* groups */
    uint64_t syncs;
    uint64_t bytes;
};

struct store_writer *store_writer_new(const struct store_writer_options *options);
/* Writes what is queued, joins the thread. Reports not taken are dropped. NULL is allowed. */
void store_writer_free(struct store_writer *writer);
/* Takes the batch. */
void store_writer_submit(struct store_writer *writer, uint64_t token, struct kv_batch *batch,
                         bool sync);
/* The same in two steps. A thread that is woken often takes the processor of who woke it, so a
 * caller with something more urgent to do does that in between. */
void store_writer_queue(struct store_writer *writer, uint64_t token, struct kv_batch *batch,
                        bool sync);
void store_writer_wake(struct store_writer *writer);
/* Has the writer's thread call this after the batches so far, and before any later one. `err` is
 * the latched error, or ERR_OK. */
typedef void store_writer_call_fn(void *argument, enum err err);
void store_writer_call(struct store_writer *writer, store_writer_call_fn *call, void *argument);
/* For `write`, in a write with `sync`: adds the queued batches to its array, after waiting at most
 * `wait_us` for one. Returns how many the array has then. */
size_t store_writer_grow(struct store_writer *writer, uint64_t wait_us);
/* Has `idle` called again although nothing was written: the store may have found work. */
void store_writer_ask_idle(struct store_writer *writer);
/* Moves up to max reports into done, oldest first; returns how many. */
uint32_t store_writer_take(struct store_writer *writer, struct store_done *done, uint32_t max);
struct store_writer_stats store_writer_stats(struct store_writer *writer);
/* How long the oldest batch has waited that is not reported stored yet; 0: there is none. Any
 * thread. */
uint64_t store_writer_waited_us(struct store_writer *writer);
/* Figures for Prometheus (base/daemon/metrics.h): how long batches wait to be written, how long
 * writing takes until all is on stable storage, and how much was written. Their names begin with
 * `prefix`. Any thread. */
void store_writer_print(struct store_writer *writer, const char *prefix, struct text *out);

#endif
