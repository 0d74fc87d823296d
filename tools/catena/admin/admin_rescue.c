/* admin set-aside, recover and discard: the copies that nodes keep after chain-restart-from. */
#include "tools/catena/admin/admin_rescue.h"

#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>

#include "base/buf.h"
#include "base/generic/owning_map.h"
#include "base/generic/u64.h"
#include "tools/catena/admin/copies_view.h"
#include "tools/catena/admin/lost_fragments.h"
#include "tools/catena/common/name.h"
#include "tools/catena/common/pool.h"
#include "tools/catena/common/versions.h"
#include "tools/shared/cluster_view.h"

enum { LOOK_MS = 200, SPACE_LAG_MS = 5000, SUFFIX_MAX = 32 /* as in catena_admin_recover() */ };
/* What a recovery leaves free, for the node's reserve and for clients: 5 % of a disk, or 1 GiB. */
enum { MARGIN_PARTS = 20, MARGIN_BYTES_MAX = 1 << 30 };

static const char way_out[] =
    "Deleting objects frees no space that a set-aside copy keeps. Add space, or move or salvage "
    "the copies to another disk: see \"No space to recover\" in docs/guides/troubleshooting.md";

static const char no_match[] =
    "no set-aside copy matches; `catena admin set-aside` lists all of them";

static const char *nothing_found(const struct catena_copies *copies)
{
    return copies->silent_count > 0 ? "nothing is set aside on the nodes that answered"
                                    : "nothing is set aside";
}

/* Those that are ahead of a restart, and that the operands name. Returns whether the
 * operands leave some out. */
static bool get_chosen(struct cli *cli, struct catena_copies *ret_copies)
{
    const char *list = NULL;
    uint32_t node = 0;
    copies_operands(cli, &list, &node);
    cli_open(cli);
    copies_get(cli, ret_copies);
    size_t count = 0;
    bool has_others = false;
    for (size_t i = 0; i < ret_copies->count; i++) {
        struct catena_copy copy = ret_copies->items[i];
        if (copy.state < CATENA_COPY_WAITING)
            continue;
        if (chain_list_has(list, copy.chain) && (node == 0 || copy.node == node))
            ret_copies->items[count++] = copy;
        else
            has_others = true;
    }
    ret_copies->count = count;
    return has_others;
}

/* `lost` may be NULL. */
static void print_copies(const struct cli *cli, const struct catena_copies *copies, bool has_others,
                         const struct lost_fragments *lost)
{
    if (cli->is_json) {
        struct json json;
        json_begin(&json, stdout);
        json_array(&json, "copies");
        for (size_t i = 0; i < copies->count; i++)
            copies_json_copy(&json, &copies->items[i]);
        json_end(&json);
        if (lost != NULL)
            lost_fragments_json(&json, lost);
        copies_json_silent(&json, copies);
        json_finish(&json);
        return;
    }
    if (copies->count > 0)
        copies_print_head();
    else
        cli_note(cli, "%s", has_others ? no_match : nothing_found(copies));
    for (size_t i = 0; i < copies->count; i++)
        copies_print_line(&copies->items[i], false);
    (void)fflush(stdout);
    if (lost != NULL)
        lost_fragments_note(cli, lost);
    copies_note_silent(cli, copies);
}

void admin_set_aside_run(struct cli *cli)
{
    struct catena_copies copies;
    bool has_others = get_chosen(cli, &copies);
    struct lost_fragments lost;
    lost_fragments_get(cli, &lost);
    print_copies(cli, &copies, has_others, &lost);
    free(lost.items);
    catena_copies_release(&copies);
}

static bool is_ready(const struct catena_copy *copy)
{
    return (copy->state >= CATENA_COPY_SET_ASIDE && copy->is_counted) ||
           copy->state == CATENA_COPY_DISCARDING || copy->is_unreadable;
}

static bool is_any_under_way(const struct catena_copies *copies)
{
    for (size_t i = 0; i < copies->count; i++)
        if (!is_ready(&copies->items[i]) && !copies->items[i].lacks_space)
            return true;
    return false;
}

/* The same as get_chosen(), but waits until the copies are set aside, for at most the time-out. */
static bool get_ready(struct cli *cli, struct catena_copies *ret_copies)
{
    uint32_t timeout_ms = cli->timeout_ms != 0 ? cli->timeout_ms : CLI_TIMEOUT_DEFAULT_MS;
    const char *suffix = cli_value(cli, "suffix");
    if (suffix != NULL &&
        (suffix[0] == '\0' || strlen(suffix) > SUFFIX_MAX || suffix[strlen(suffix) - 1] == '-' ||
         suffix[strspn(suffix, "abcdefghijklmnopqrstuvwxyz0123456789-")] != '\0'))
        cli_usage(
            cli, "--suffix takes 1 to %d of the characters a-z, 0-9 and -, and does not end with -",
            SUFFIX_MAX);
    bool has_others = get_chosen(cli, ret_copies);
    for (uint64_t ms = 0; ms < timeout_ms && is_any_under_way(ret_copies); ms += LOOK_MS) {
        (void)poll(NULL, 0, LOOK_MS);
        catena_copies_release(ret_copies);
        has_others = get_chosen(cli, ret_copies);
    }
    return has_others;
}

static enum cli_exit not_ready(const struct cli *cli, const struct catena_copy *copy)
{
    return cli_error(cli, copy->lacks_space ? CLI_NO_SPACE : CLI_UNREACHABLE,
                     "admin %s: node %" PRIu32 " has not set its copy of chain %" PRIu32
                     " aside yet; %s",
                     cli->operands[0], copy->node, copy->chain,
                     copy->lacks_space ? "free space on its disk"
                                       : "try again later, when the chain has a live replica");
}

static enum cli_exit copy_error(const struct cli *cli, const struct catena_copy *copy,
                                enum catena_status status)
{
    return cli_status_error(cli, status, NULL, "admin %s: chain %" PRIu32 " on node %" PRIu32,
                            cli->operands[0], copy->chain, copy->node);
}

/* ---- recover ---- */

struct recovery {
    struct cli *cli;
    struct pool *pool;
    bool is_dry_run;
    bool is_silent;  /* a dry run that only measures */
    bool may_repeat; /* corrupt objects are left to the chain's next copy, and looked for again */
    uint64_t newer_count;
    bool has_unreadable; /* a copy with records that cannot be read was walked */
    struct catena_recovery total;
    struct json json;
    const struct catena_copy *copy; /* that is being walked */
    struct map planned;             /* in a dry run: fingerprint -> struct planned */
};

/* The equal versions of one key. */
struct planned {
    const struct catena_copy *copy; /* the last one that had any */
    uint64_t in_copy;               /* how many that copy has shown so far */
    uint64_t listed;
};

/* A real run would find the object among those that it has written from an earlier copy. */
static bool is_planned_already(struct recovery *recovery, const struct catena_lost_object *object)
{
    struct planned *planned = map_get(&recovery->planned, object->fingerprint);
    if (planned == NULL) {
        planned = mem_calloc(1, sizeof *planned);
        (void)map_put(&recovery->planned, object->fingerprint, planned);
    }
    planned->in_copy = planned->copy == recovery->copy ? planned->in_copy + 1 : 1;
    planned->copy = recovery->copy;
    if (planned->in_copy <= planned->listed)
        return true;
    planned->listed++;
    return false;
}

static bool tell_object(void *context, const struct catena_lost_object *object)
{
    struct recovery *recovery = context;
    if (object->error == NULL && recovery->is_dry_run && is_planned_already(recovery, object)) {
        recovery->total.skipped++;
        return !interrupt_seen();
    }
    if (object->error == NULL) {
        recovery->total.recovered++;
        recovery->total.bytes += object->size;
        recovery->newer_count += object->has_newer;
    }
    if (recovery->is_silent || (object->error != NULL && recovery->may_repeat))
        return !interrupt_seen();
    if (recovery->cli->is_json) {
        struct json *json = &recovery->json;
        json_object(json, NULL);
        json_text(json, "bucket", object->bucket);
        json_bytes(json, "key", object->key, object->key_length);
        json_number(json, "size", object->size);
        json_bool(json, "delete_marker", object->is_marker);
        json_bool(json, "locked", object->is_locked);
        json_number(json, "mtime_ms", object->mtime_ms);
        json_bool(json, "newer_write", object->has_newer);
        json_text(json, "error", object->error);
        json_end(json);
    } else if (object->error != NULL || !recovery->cli->is_quiet) {
        char time[SHOW_SIZE];
        FILE *out = object->error != NULL ? stderr : stdout;
        (void)fprintf(out, "%s%s/", object->error != NULL ? "catena: " : "", object->bucket);
        name_print(out, object->key, object->key_length);
        (void)fprintf(out, "%s%s", object->is_marker ? " (delete marker)" : "",
                      object->is_locked ? " (locked)" : "");
        if (object->error != NULL)
            (void)fprintf(out, ": %s\n", object->error);
        else
            (void)fprintf(out, "  written %s%s\n",
                          object->mtime_ms != 0 ? show_time(object->mtime_ms, time)
                                                : "at an unknown time",
                          object->has_newer ? "  (the key has a newer write)" : "");
    }
    return !interrupt_seen();
}

static void start_task(void *context, void (*task)(void *argument), void *argument)
{
    struct pool *pool = ((struct recovery *)context)->pool;
    if (pool_enter(pool, 0))
        pool_run(pool, 0, task, argument);
    else
        task(argument);
}

static void await_tasks(void *context)
{
    pool_drain(((struct recovery *)context)->pool);
}

/* Some copy of the same history that goes at least as far has been recovered completely. A copy
 * from before the restart has only chunks to offer, for which no other copy stands (R102). */
static bool is_superseded(const struct catena_copies *copies, const struct catena_copy *copy)
{
    if (!versions_before(copy->restart_position, copy->position))
        return false;
    for (size_t i = 0; i < copies->count && !copy->is_incomplete; i++) {
        const struct catena_copy *other = &copies->items[i];
        if (other->chain == copy->chain && other->state == CATENA_COPY_RECOVERED &&
            !other->is_incomplete && other->restart_epoch == copy->restart_epoch &&
            !versions_before(copy->restart_position, other->restart_position) &&
            !versions_before(other->position, copy->position))
            return true;
    }
    return false;
}

static enum cli_exit recover_copy(struct recovery *recovery, const struct catena_copies *copies,
                                  struct catena_copy *copy)
{
    struct cli *cli = recovery->cli;
    struct catena_recover_options options = CATENA_RECOVER_OPTIONS_INIT;
    struct catena_recovery result;
    if (!is_ready(copy))
        return recovery->is_silent ? CLI_OK : not_ready(cli, copy);
    options.suffix = cli_value(cli, "suffix");
    options.is_dry_run = recovery->is_dry_run;
    options.is_superseded = copy->state != CATENA_COPY_RECOVERED && is_superseded(copies, copy);
    options.on_object = tell_object;
    options.context = recovery;
    options.start_task = start_task;
    options.await_tasks = await_tasks;
    recovery->copy = copy;
    enum catena_status status = catena_admin_recover(cli->client, copy, &options, &result);
    if (status == CATENA_CORRUPT && recovery->may_repeat)
        return CLI_CORRUPT;
    if (recovery->is_silent && (status != CATENA_OK || copy->is_unreadable))
        return CLI_OK; /* the real run reports it */
    recovery->total.skipped += result.skipped;
    recovery->total.failed += result.failed;
    recovery->has_unreadable = recovery->has_unreadable || copy->is_unreadable;
    if (status != CATENA_OK)
        return copy_error(cli, copy, status);
    if (copy->is_unreadable) /* a dry run: the node refuses only the final order of a real one */
        return cli_error(cli, CLI_CORRUPT,
                         "admin recover: chain %" PRIu32 " on node %" PRIu32
                         ": some records of the copy cannot be read",
                         copy->chain, copy->node);
    copy->state = CATENA_COPY_RECOVERED;
    return CLI_OK;
}

static void print_total(struct recovery *recovery, const struct catena_copies *copies,
                        enum cli_exit exit)
{
    const struct catena_recovery *total = &recovery->total;
    char size[SHOW_SIZE];
    if (recovery->cli->is_json) {
        struct json *json = &recovery->json;
        json_end(json);
        json_text(json, "result",
                  exit != CLI_OK         ? "incomplete"
                  : recovery->is_dry_run ? "planned"
                                         : "done");
        json_number(json, "recovered", total->recovered);
        json_number(json, "bytes", total->bytes);
        json_number(json, "skipped", total->skipped);
        json_number(json, "failed", total->failed);
        json_number(json, "newer_writes", recovery->newer_count);
        copies_json_silent(json, copies);
        json_finish(json);
    } else if (copies->count == 0) {
        cli_note(recovery->cli, "%s", nothing_found(copies));
    } else if (!recovery->cli->is_quiet) {
        (void)printf("%s %" PRIu64 " objects, %s; %" PRIu64 " more were duplicates or not lost\n",
                     recovery->is_dry_run ? "would recover" : "recovered", total->recovered,
                     show_bytes(total->bytes, size), total->skipped);
    }
    (void)fflush(stdout);
    if (total->recovered > 0 && !recovery->cli->is_json)
        cli_note(
            recovery->cli,
            "catena cp -r --recovered copies them back, except to keys with a newer write (%" PRIu64
            " so far). "
            "If a transaction wrote one of these keys, its writes in other "
            "chains may have stayed: check those first",
            recovery->newer_count);
    copies_note_silent(recovery->cli, copies);
}

/* Older values have to be written first, unless the newer copy makes them needless. */
static bool goes_before(const struct catena_copy *copy, const struct catena_copy *other)
{
    bool is_one_history = !copy->is_incomplete && !other->is_incomplete &&
                          copy->restart_epoch == other->restart_epoch;
    return copy->chain == other->chain && !is_one_history &&
           versions_before(copy->position, other->position);
}

/* The list has the newest copy of a chain first. */
static void sort_for_recovery(struct catena_copies *copies)
{
    for (size_t i = 1; i < copies->count; i++) {
        struct catena_copy copy = copies->items[i];
        size_t at = i;
        for (; at > 0 && goes_before(&copy, &copies->items[at - 1]); at--)
            copies->items[at] = copies->items[at - 1];
        copies->items[at] = copy;
    }
}

/* A copy that was recovered is walked again only if the operands name it: otherwise what was
 * deleted from the new bucket would come back. */
static bool is_due(const struct cli *cli, const struct catena_copy *copy)
{
    return copy->state != CATENA_COPY_DISCARDING &&
           (copy->state != CATENA_COPY_RECOVERED || cli->operand_count > 2);
}

/* The second round repeats the copies whose corrupt objects a later copy may have supplied. */
static enum cli_exit recover_copies(struct recovery *recovery, struct catena_copies *copies)
{
    enum cli_exit exit = CLI_OK;
    bool *is_repeated = mem_calloc(copies->count + 1, sizeof *is_repeated);
    map_init(&recovery->planned);
    for (size_t step = 0; step < 2 * copies->count && pool_goes_on(recovery->pool); step++) {
        size_t i = step % copies->count;
        struct catena_copy *copy = &copies->items[i];
        if (step == i ? !is_due(recovery->cli, copy) : !is_repeated[i])
            continue;
        recovery->may_repeat = step + 1 < copies->count && copy[1].chain == copy->chain &&
                               !recovery->is_dry_run && !copy->is_unreadable;
        enum cli_exit one = recover_copy(recovery, copies, copy);
        is_repeated[i] = one == CLI_CORRUPT && recovery->may_repeat;
        if (exit == CLI_OK && !is_repeated[i])
            exit = one;
        if (one == CLI_NO_SPACE && !recovery->cli->is_json)
            cli_note(recovery->cli, "%s", way_out);
        if (one == CLI_USAGE || (one == CLI_NO_SPACE && is_ready(copy)))
            break;
    }
    map_free_values(&recovery->planned);
    mem_free(is_repeated);
    return exit;
}

/* NULL if objects of that size fit (D248); free it. Their new bucket spreads them over all chains.
 */
static char *find_lack(const struct cli *cli, uint64_t bytes)
{
    struct catena_cluster *cluster = NULL;
    char sizes[2][SHOW_SIZE];
    char *lack = NULL;
    if (bytes == 0 || catena_cluster_get(cli->client, &cluster) != CATENA_OK)
        return NULL;
    for (size_t i = 0; i < cluster->node_count && lack == NULL; i++) {
        const struct catena_node *node = &cluster->nodes[i];
        uint64_t margin = u64_min(node->space_total / MARGIN_PARTS, MARGIN_BYTES_MAX);
        uint64_t room =
            cluster->placements[i].used_percent < 100 ? u64_excess(node->space_free, margin) : 0;
        uint64_t share = 0;
        for (size_t k = 0; k < cluster->chain_count; k++)
            for (size_t m = 0; m < cluster->chains[k].member_count; m++)
                if (cluster->chains[k].members[m].node == node->node)
                    share += (bytes / cluster->chain_count) + 1;
        if (view_node_is_alive(node) && node->space_total != 0 && share > room)
            lack = cli_format("node %" PRIu32 " would get about %s, but has room for %s. %s",
                              node->node, show_bytes(share, sizes[0]), show_bytes(room, sizes[1]),
                              way_out);
    }
    catena_cluster_free(cluster);
    return lack;
}

/* The copies' sizes include what the chains still have, and what several copies share. So only a
 * dry run can show that the objects do not fit. */
static void require_space(struct cli *cli, struct pool *pool, const struct catena_copies *copies)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < copies->count; i++)
        if (is_due(cli, &copies->items[i]))
            bytes += copies->items[i].is_counted ? copies->items[i].bytes : UINT64_C(1) << 40;
    char *lack = find_lack(cli, bytes);
    if (lack == NULL)
        return;
    free(lack);
    struct recovery plan = {.cli = cli, .pool = pool, .is_dry_run = true, .is_silent = true};
    struct catena_copies own = {.count = copies->count};
    size_t size = own.count * sizeof *own.items;
    own.items = memcpy(cli_alloc(size), copies->items, size);
    (void)recover_copies(&plan, &own);
    free(own.items);
    /* The masters hear late of space that was just freed. */
    for (unsigned ms = 0; (lack = find_lack(cli, plan.total.bytes)) != NULL; ms += LOOK_MS) {
        if (ms >= SPACE_LAG_MS)
            cli_fatal(cli, CLI_NO_SPACE, "admin recover: nothing was written: %s", lack);
        free(lack);
        (void)poll(NULL, 0, LOOK_MS);
    }
}

void admin_recover_run(struct cli *cli)
{
    struct pool pool;
    struct recovery recovery = {
        .cli = cli, .pool = &pool, .is_dry_run = cli_value(cli, "dry-run") != NULL};
    struct catena_copies copies;
    bool has_others = get_ready(cli, &copies);
    if (copies.count == 0 && has_others) {
        copies_note_silent(cli, &copies);
        cli_fatal(cli, CLI_NOT_FOUND, "admin recover: %s", no_match);
    }
    sort_for_recovery(&copies);
    interrupt_catch();
    pool_open(&pool, &(struct pool_setup){
                         .cli = cli, .threads = POOL_THREADS, .count_max = 2 * POOL_THREADS});
    if (!recovery.is_dry_run && cli_value(cli, "force") == NULL)
        require_space(cli, &pool, &copies);
    if (cli->is_json) {
        json_begin(&recovery.json, stdout);
        json_text(&recovery.json, "operation", "recover");
        json_array(&recovery.json, "objects");
    }
    enum cli_exit exit = recover_copies(&recovery, &copies);
    pool_close(&pool);
    if (copies.count == 0 && copies.silent_count > 0)
        exit = cli_error(cli, CLI_UNREACHABLE,
                         "admin recover: node %" PRIu32 " cannot be asked, and may have set-aside "
                         "copies; start it, or remove it if its disk is lost",
                         copies.silent_nodes[0]);
    exit = interrupt_seen() ? CLI_INTERRUPTED : exit;
    print_total(&recovery, &copies, exit);
    if (exit == CLI_CORRUPT && recovery.has_unreadable && !recovery.is_dry_run && !cli->is_json)
        cli_note(cli, "a copy has unreadable records. Restarting the node tries the reads again. "
                      "When all that can be read is recovered, give up the rest: catena admin "
                      "discard CHAIN --yes --force");
    char *lack = recovery.is_dry_run ? find_lack(cli, recovery.total.bytes) : NULL;
    if (lack != NULL)
        cli_warn(cli, "%s", lack);
    free(lack);
    catena_copies_release(&copies);
    cli_check(cli, exit);
}

/* ---- discard ---- */

static bool count_locked(void *context, const struct catena_lost_object *object)
{
    *(uint64_t *)context += object->is_locked;
    return true;
}

static enum catena_status find_object_lock(struct cli *cli, bool *ret_is_on)
{
    struct catena_bucket *buckets = NULL;
    struct catena_object_lock lock = {0};
    size_t count = 0;
    enum catena_status status = catena_bucket_list_all(cli->client, &buckets, &count);
    for (size_t i = 0; status == CATENA_OK && i < count && !lock.is_on; i++)
        status = catena_bucket_object_lock_get(cli->client, buckets[i].name, &lock);
    free(buckets);
    *ret_is_on = lock.is_on;
    return status;
}

/* What catena_admin_discard() and the node would refuse, in their order. */
static enum cli_exit predict_discard(struct cli *cli, const struct catena_copy *copy)
{
    struct catena_recover_options options = CATENA_RECOVER_OPTIONS_INIT;
    struct catena_recovery unused;
    uint64_t locked = 0;
    options.suffix = cli_value(cli, "suffix");
    options.is_dry_run = options.is_superseded = true; /* it looks only for locked versions */
    options.on_object = count_locked;
    options.context = &locked;
    enum catena_status status = CATENA_OK;
    if (copy->locked > 0 || copy->is_unreadable)
        status = catena_admin_recover(cli->client, copy, &options, &unused);
    bool has_folder = status != CATENA_NO_KEY;
    bool may_hide_locks = false;
    if (!has_folder || status == CATENA_CORRUPT || status == CATENA_BUCKET_EXISTS)
        status = CATENA_OK;
    if (status == CATENA_OK && copy->is_unreadable && has_folder)
        status = find_object_lock(cli, &may_hide_locks);
    if (status != CATENA_OK)
        return copy_error(cli, copy, status);
    const char *why = NULL;
    if (locked > 0)
        why = "it has locked versions that were not recovered; run catena admin recover first";
    else if (copy->state != CATENA_COPY_RECOVERED && cli_value(cli, "force") == NULL)
        why = "it was not recovered completely; run catena admin recover first, or add --force";
    else if (may_hide_locks)
        why = "some of its records cannot be read, and they may be locked versions; see \"A copy "
              "is corrupt\" in the troubleshooting guide";
    if (why == NULL)
        return CLI_OK;
    return cli_status_error(cli, CATENA_PROTECTED, why,
                            "admin discard: chain %" PRIu32 " on node %" PRIu32 " would be kept",
                            copy->chain, copy->node);
}

static enum cli_exit discard_copy(struct cli *cli, struct catena_copy *copy, bool is_dry_run)
{
    if (!is_ready(copy))
        return not_ready(cli, copy);
    bool is_wanted = copy->state != CATENA_COPY_DISCARDING;
    if (is_dry_run)
        return is_wanted ? predict_discard(cli, copy) : CLI_OK;
    enum catena_status status = CATENA_OK;
    if (is_wanted)
        status = catena_admin_discard(cli->client, copy, cli_value(cli, "suffix"),
                                      cli_value(cli, "force") != NULL);
    if (status != CATENA_OK)
        return copy_error(cli, copy, status);
    copy->state = CATENA_COPY_DISCARDING;
    cli_done(cli, "set-aside copies were discarded");
    return CLI_OK;
}

void admin_discard_run(struct cli *cli)
{
    struct catena_copies copies;
    if (cli->operand_count < 2)
        cli_usage(cli, "admin discard: name a chain, several (0,4,17), or all");
    if (cli_value(cli, "fragments") != NULL) {
        lost_fragments_discard_run(cli);
        return;
    }
    bool is_dry_run = cli_value(cli, "dry-run") != NULL;
    bool is_meant = cli_value(cli, "yes") != NULL || is_dry_run;
    bool has_others = is_meant ? get_ready(cli, &copies) : get_chosen(cli, &copies);
    enum cli_exit exit = CLI_OK;
    copies_check_operands(cli, &copies);
    for (size_t i = 0; is_meant && i < copies.count; i++) {
        enum cli_exit one = discard_copy(cli, &copies.items[i], is_dry_run);
        exit = exit == CLI_OK ? one : exit;
    }
    if (!cli->is_quiet)
        print_copies(cli, &copies, has_others, NULL);
    if (!is_meant)
        cli_usage(cli, "admin discard deletes these copies permanently; add --yes");
    catena_copies_release(&copies);
    cli_check(cli, exit);
}
