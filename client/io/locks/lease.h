/* The lease of a lock as its holder counts it (R57), and what keeps it alive: timers and renewals
 * that follow each other on the engine. There is no thread for a lock.
 *
 * The head counts from the arrival of a request. The holder counts from before its first copy was
 * sent, and 2 % less in case its clock is slow, so its own count ends first. The clock is
 * clock_boot_us(): a lease also runs out while this host sleeps. */
#ifndef CATENA_CLIENT_IO_LEASE_H
#define CATENA_CLIENT_IO_LEASE_H

#include "client/io/client.h"
#include "client/io/engine.h"

struct lease {
    struct catena_client *client;
    uint64_t ttl_us;
    struct cl_submit renewal;
    void (*lost)(void *context);
    void *context;
    pthread_mutex_t mutex; /* guards all below; taken before client->mutex */
    pthread_cond_t has_stopped;
    struct call call;
    uint64_t asked_us; /* when `call` began */
    uint64_t since_us; /* the same of the last request that was answered */
    bool is_over;
    bool is_kept; /* `call` is under way */
    bool is_stopping;
};

void lease_init(struct lease *lease, struct catena_client *client, uint32_t ttl_ms);
/* Not while it is kept. */
void lease_release(struct lease *lease);
/* Not while it is kept: a claim or renewal that began then (clock_boot_us) was answered. */
void lease_begin(struct lease *lease, uint64_t asked_us);
/* Not while it is kept: so much of it is used that it is time to renew it. */
bool lease_is_due(const struct lease *lease);
/* Renews it until it is stopped or over; then `lost` (may be NULL) is called on the engine. What
 * `renewal` points at stays valid meanwhile. */
void lease_keep(struct lease *lease, const struct cl_submit *renewal, void (*lost)(void *context),
                void *context);
/* Blocks for a moment; `lost` does not run afterwards. Legal at any time. */
void lease_stop(struct lease *lease);
/* A deadline for a call (engine_now_us) that comes before the lease ends. */
uint64_t lease_deadline_us(struct lease *lease);
/* Once false, it stays so until lease_begin(). */
bool lease_holds(struct lease *lease);

#endif
