/* The fixture of cm_health.c and cm_jobs.c: a cluster at the newest level, and what status says. */
#ifndef CATENA_TESTS_UNIT_CM_CORE_HEALTH_H
#define CATENA_TESTS_UNIT_CM_CORE_HEALTH_H

#include <check.h>
#include <string.h>

#include "base/buf.h"
#include "base/features.h"
#include "tests/unit/config_master/core/world.h"

enum { CHAINS = 6 };

static struct world world;

static inline enum err admin(enum wire_admin_op op, uint64_t a, uint64_t b, const char *name)
{
    static uint64_t nonce = 100;
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, op, a, b, name, nonce++);
    return world_reply_err(&world);
}

static inline void run_s(uint64_t seconds)
{
    world_run(&world, seconds * 1000000);
}

/* Whether resyncs finish. */
static inline void set_syncs(bool syncs)
{
    for (uint32_t i = 0; i < world.node_count; i++)
        world.nodes[i].syncs = syncs;
}

static inline void start(uint32_t nodes)
{
    const struct wire_master_info master = {
        .master = 1, .reachable = true, .features = FEATURES_KNOWN};
    world_init(&world);
    world.options.replace_after_us = 3600000000;
    world.options.readmit_max_us = 2000000;
    cm_core_free(world.core);
    world.core = cm_core_new(&world.options, 7, world.now_us);
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = &master, .masters_count = 1});
    world_start(&world, nodes, CHAINS);
    set_syncs(true);
}

static inline void lose(uint32_t node)
{
    world_kill(&world, node);
    world_obituary(&world, node);
    run_s(2);
}

static inline void take_over_from_a_snapshot(void)
{
    struct buf *snapshot = cm_state_snapshot(cm_core_state(world.core));
    world_take_over(&world);
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_RESTORE, .index = world.index, .data = snapshot});
    buf_unref(snapshot);
    ck_assert(!world.is_halted);
    world_become_leader(&world);
}

static inline uint32_t short_chains(void)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < CHAINS; i++)
        count += world_row(&world, i)->members_count < 3 ? 1 : 0;
    return count;
}

/* The first chain that has a joiner, or CHAINS. */
static inline uint32_t joining_chain(void)
{
    uint32_t chain = 0;
    while (chain < CHAINS && world_row(&world, chain)->joiner.node == 0)
        chain++;
    return chain;
}

static inline const struct wire_admin_reply *status(void)
{
    ck_assert_int_eq(admin(WIRE_ADMIN_STATUS, 0, 0, ""), ERR_OK);
    return &world.last_reply.u.admin_reply;
}

/* Valid until the next call. */
static inline const char *text_of(struct slice slice)
{
    static char text[1100];
    text_format(text, sizeof text, "%.*s", (int)slice.length,
                slice.length == 0 ? "" : (const char *)slice.data);
    return text;
}

static inline const char *alarms(void)
{
    return text_of(status()->text);
}

static inline const char *notices(void)
{
    return text_of(status()->notices);
}

static inline const char *advice(uint32_t trouble)
{
    const struct wire_admin_reply *reply = status();
    ck_assert_uint_gt(reply->troubles_count, trouble);
    return text_of(reply->troubles[trouble].advice);
}

static inline void expect(const char *text, const char *words)
{
    ck_assert_msg(strstr(text, words) != NULL, "\"%s\" is not in \"%s\"", words, text);
}

#endif
