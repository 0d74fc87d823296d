#include "tools/catena/commands/staying.h"

#include <inttypes.h>
#include <stdatomic.h>

#include "base/text.h"
#include "tools/catena/common/pool.h"
#include "tools/catena/common/protection.h"
#include "tools/catena/common/versions.h"

enum { IN_FLIGHT_MAX = 128 };

struct survey {
    struct cli *cli;
    const char *bucket;
    uint64_t time_ms; /* the committed one */
    struct pool pool;
    struct staying *staying; /* callbacks run one at a time, and have it to themselves */
    _Atomic enum catena_status failure;
};

static void add(struct staying *staying, struct catena_protection protection, uint64_t time_ms)
{
    bool is_retained = protection.mode != CATENA_RETENTION_NONE && protection.until_ms > time_ms;
    staying->versions += is_retained || protection.legal_hold;
    staying->held += protection.legal_hold;
    if (!is_retained)
        return;
    staying->governance += protection.mode == CATENA_RETENTION_GOVERNANCE;
    staying->compliance += protection.mode == CATENA_RETENTION_COMPLIANCE;
    if (protection.until_ms > staying->until_ms)
        staying->until_ms = protection.until_ms;
}

static void on_read(void *context, const struct catena_result *result)
{
    struct survey *survey = context;
    if (result->status == CATENA_OK)
        add(survey->staying, catena_info_protection(result->info), survey->time_ms);
    else if (result->status != CATENA_NO_KEY)
        survey->failure = result->status;
    pool_leave(&survey->pool, 0);
}

static bool look_at(void *context, const struct catena_version_item *item)
{
    struct survey *survey = context;
    struct catena_op_options op = CATENA_OP_OPTIONS_INIT;
    if (item->is_marker)
        return true;
    op.id = item->id;
    if (!pool_enter(&survey->pool, 0)) {
        survey->failure = CATENA_CANCELLED;
        return false;
    }
    enum catena_status status = catena_stat_async(survey->cli->client, survey->bucket, item->key,
                                                  item->key_length, &op, on_read, survey);
    if (status != CATENA_OK) {
        survey->failure = status;
        pool_leave(&survey->pool, 0);
    }
    return survey->failure == CATENA_OK;
}

enum catena_status staying_count(struct cli *cli, const struct name *name, bool is_tree,
                                 struct staying *staying)
{
    struct catena_object_lock lock;
    struct catena_cluster *cluster = NULL;
    enum catena_status status = protection_of_bucket(cli, name->bucket, &lock);
    if (status == CATENA_OK && lock.is_on)
        status = catena_cluster_get(cli->client, &cluster);
    if (status != CATENA_OK || !lock.is_on)
        return status;
    struct survey survey = {
        .cli = cli, .bucket = name->bucket, .time_ms = cluster->time_ms, .staying = staying};
    catena_cluster_free(cluster);
    pool_open(&survey.pool, &(struct pool_setup){.cli = cli, .count_max = IN_FLIGHT_MAX});
    status = versions_walk_tree(cli, name, is_tree, look_at, &survey);
    pool_close(&survey.pool);
    return status != CATENA_OK ? status : survey.failure;
}

static void append_count(struct text *text, uint64_t count, const char *what)
{
    if (count > 0)
        text_append(text, "%s%" PRIu64 " %s", text->length > 0 ? ", " : "", count, what);
}

char *staying_text(const struct staying *staying)
{
    char time[SHOW_SIZE];
    struct text why;
    text_init(&why);
    append_count(&why, staying->compliance, "in compliance mode");
    append_count(&why, staying->governance, "in governance mode");
    append_count(&why, staying->held, "under legal hold");
    if (staying->until_ms > 0)
        text_append(&why, "; the last retention ends %s", show_time(staying->until_ms, time));
    char *text =
        cli_format("%" PRIu64 " locked %s: %s", staying->versions,
                   staying->versions == 1 ? "version stays" : "versions stay", text_cstr(&why));
    text_release(&why);
    return text;
}
