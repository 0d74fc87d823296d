#include "tests/sim/workload/work_prepare.h"

#include "tests/sim/workload/workload.h"

static void prepare_again(struct world *world, void *subject, uint64_t number)
{
    (void)world;
    (void)number;
    preparation_begin(subject);
}

static void prepared(void *context, const struct cl_effect *effect)
{
    struct preparation *preparation = context;
    struct world *world = preparation->world;
    enum err err = effect->result.err;
    workload_count(world, &preparation->submit, effect->result.chain, preparation->called_us);
    world_trace(world, "prepare %d: %s %s", preparation->has_chains, err_name(err),
                effect->result.text);
    if (err == ERR_OK || err == ERR_EXISTS || err == ERR_BUCKET_EXISTS) {
        preparation->has_bucket = preparation->has_chains;
        preparation->has_chains = true;
    }
    if (!preparation->has_bucket)
        world_plan(world, 100000, prepare_again, preparation, 0);
}

void preparation_begin(struct preparation *preparation)
{
    struct world *world = preparation->world;
    struct cl_submit *submit = &preparation->submit;
    if (preparation->has_chains)
        *submit = (struct cl_submit){.kind = CL_OP_BUCKET_CREATE, .wall_ms = 1};
    else
        *submit = (struct cl_submit){.kind = CL_OP_ADMIN,
                                     .admin_op = WIRE_ADMIN_INIT_CHAINS,
                                     .a = world->options.chains,
                                     .b = world->options.replicas};
    submit->bucket = slice_of_text("sim");
    submit->deadline_us = preparation->deadline_us;
    preparation->called_us = world->now_us;
    sim_client_submit(process_find(world, SIM_CLIENT, 1), submit, prepared, preparation);
}
