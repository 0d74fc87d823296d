/* Reading one chain, for a proof or for the scrub. */
#include "chainnode/io/verifier/state.h"

enum { STEP_ROWS_MAX = 512 };

bool verifier_walk_open(struct verifier *verifier, struct walk *walk, bool has_values)
{
    *walk = (struct walk){0};
    /* R39: any walk can make this replica the verified one, for which others are removed. */
    if (verifier->options.drop_cache != NULL)
        verifier->options.drop_cache(verifier->options.context);
    walk->view = verifier->options.open(verifier->options.context, has_values, &walk->kv);
    return walk->view != NULL;
}

void verifier_walk_begin(struct verifier *verifier, struct walk *walk, uint32_t chain,
                         enum cn_depth depth)
{
    walk->verifier = cn_verifier_new(&walk->kv, &verifier->options.cluster, chain, depth);
}

/* Row by row: a chunk may follow after thousands of small ones. */
uint64_t verifier_walk_step(struct walk *walk, enum err *ret_err, bool *ret_done)
{
    uint64_t rows = 0;
    uint64_t before = 0;
    uint64_t bytes = 0;
    cn_verifier_progress(walk->verifier, &rows, &before);
    *ret_err = ERR_OK;
    *ret_done = false;
    for (unsigned i = 0; i < STEP_ROWS_MAX && *ret_err == ERR_OK && !*ret_done; i++) {
        *ret_err = cn_verifier_step(walk->verifier, 1, ret_done);
        cn_verifier_progress(walk->verifier, &rows, &bytes);
        if (bytes - before >= STEP_BYTES)
            break;
    }
    return bytes - before;
}

void verifier_walk_close(struct verifier *verifier, struct walk *walk)
{
    if (walk->view != NULL)
        verifier->options.close(verifier->options.context, walk->view);
    walk->view = NULL;
}

void verifier_walk_drop(struct verifier *verifier, struct walk *walk)
{
    cn_verifier_free(walk->verifier);
    walk->verifier = NULL;
    verifier_walk_close(verifier, walk);
}
