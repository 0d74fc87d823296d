/* A bucket that keeps versions: who alone writes a key finds all its versions and delete markers,
 * in their order, and each has the bytes that were put. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/system/clock.h"
#include "base/text.h"
#include "tools/chaos/load.h"
#include "tools/chaos/value.h"

enum { WORKERS = 3, KEPT = 10, BYTES = 100, REST_US = 200000, WITHOUT_US = 10000000 };

static const char bucket[] = "chaos-versions";

struct kept {
    struct catena_version id;
    uint32_t value; /* 0: a delete marker */
};

static struct own {
    bool is_ready;       /* the bucket keeps versions */
    uint32_t generation; /* of the key: after an update without an answer there is a new one */
    struct kept kept[KEPT + 1]; /* the oldest first */
    size_t count;
} own[WORKERS];

static bool prepare(struct worker *worker)
{
    struct catena_client *client = worker->load->client;
    enum catena_status status = catena_bucket_create(client, bucket);
    if (status == CATENA_OK || status == CATENA_BUCKET_EXISTS)
        status = catena_bucket_versioning_set(client, bucket, CATENA_VERSIONING_ON);
    own[worker->index].is_ready = status == CATENA_OK;
    if (status != CATENA_OK) /* a cluster of an older release has none */
        worker_rest(worker, WITHOUT_US);
    return status == CATENA_OK;
}

static bool is_same(struct catena_version one, struct catena_version other)
{
    return one.epoch == other.epoch && one.lsn == other.lsn;
}

static void forget_unknown(struct own *mine)
{
    mine->generation++;
    mine->count = 0;
}

/* A new version, or a delete marker. */
static void add(struct worker *worker, struct own *mine, const char *key, bool is_marker)
{
    struct catena_info info = {0};
    uint8_t bytes[BYTES];
    struct kept kept = {.value = is_marker ? 0 : worker_next_value(worker)};
    enum catena_status status;
    if (is_marker) {
        status = catena_delete(worker->load->client, bucket, key, strlen(key), NULL, &info);
    } else {
        value_fill(kept.value, bytes, sizeof bytes);
        status = catena_put(worker->load->client, bucket, key, strlen(key), bytes, sizeof bytes,
                            NULL, &info);
    }
    if (status == CATENA_OK) {
        bool told_marker = false;
        kept.id = catena_info_id(&info, &told_marker);
        mine->kept[mine->count++] = kept;
        catena_info_release(&info);
    } else if (status == CATENA_OUTCOME_UNKNOWN) {
        forget_unknown(mine);
    }
}

/* One version goes for good. */
static void take_out(struct worker *worker, struct own *mine, const char *key)
{
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    struct catena_info info = {0};
    size_t at = prng_below(&worker->prng, mine->count);
    options.id = mine->kept[at].id;
    enum catena_status status =
        catena_delete(worker->load->client, bucket, key, strlen(key), &options, &info);
    if (status == CATENA_OK) {
        catena_info_release(&info);
        mine->count--;
        memmove(&mine->kept[at], &mine->kept[at + 1], (mine->count - at) * sizeof *mine->kept);
    } else if (status == CATENA_OUTCOME_UNKNOWN) {
        forget_unknown(mine);
    }
}

static void list(struct worker *worker, const struct own *mine, const char *key)
{
    struct catena_versions_options options = CATENA_VERSIONS_OPTIONS_INIT;
    struct catena_versions versions = {0};
    uint64_t call_us = clock_monotonic_us();
    options.prefix = key;
    options.prefix_length = strlen(key);
    enum catena_status status =
        catena_versions_list(worker->load->client, bucket, &options, &versions);
    bool is_right = status != CATENA_OK || versions.count == mine->count;
    for (size_t i = 0; status == CATENA_OK && is_right && i < versions.count; i++) {
        const struct catena_version_item *item = &versions.items[i];
        const struct kept *kept = &mine->kept[mine->count - 1 - i];
        is_right = is_same(item->id, kept->id) && item->is_marker == (kept->value == 0) &&
                   item->is_newest == (i == 0);
    }
    if (!is_right)
        (void)fprintf(stderr, "%s has %zu versions; %zu others were expected\n", key,
                      versions.count, mine->count);
    if (status == CATENA_OK)
        catena_versions_release(&versions);
    worker_judge(worker, key, call_us, status, is_right);
}

/* A version by its id; or, as who knows of no versions does, the newest: that is the one below when
 * the newest was taken out, and nothing if it is a delete marker. */
static void read_one(struct worker *worker, const struct own *mine, const char *key, bool is_newest)
{
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    const struct kept nothing = {.value = 0};
    const struct kept *kept = &nothing;
    void *bytes = NULL;
    size_t length = 0;
    if (mine->count > 0)
        kept = &mine->kept[is_newest ? mine->count - 1 : prng_below(&worker->prng, mine->count)];
    if (!is_newest && kept->value == 0)
        return;
    if (!is_newest)
        options.id = kept->id;
    uint64_t call_us = clock_monotonic_us();
    enum catena_status status =
        catena_get(worker->load->client, bucket, key, strlen(key), &options, &bytes, &length, NULL);
    bool is_right = status == CATENA_NO_KEY ? kept->value == 0
                    : status == CATENA_OK
                        ? kept->value != 0 && value_parse(bytes, length) == kept->value
                        : true;
    if (!is_right)
        (void)fprintf(stderr, "%s of %s is gone, or has other bytes\n",
                      is_newest ? "the newest version" : "a version", key);
    free(bytes);
    worker_judge(worker, key, call_us, status, is_right);
}

static void step(struct worker *worker)
{
    struct own *mine = &own[worker->index];
    char key[LOAD_KEY_BYTES];
    if (!mine->is_ready && !prepare(worker))
        return;
    uint64_t choice = prng_below(&worker->prng, 4);
    (void)text_format(key, sizeof key, "version-%u/%u", worker->number, mine->generation);
    if (mine->count == KEPT || (mine->count > 0 && choice == 0))
        take_out(worker, mine, key);
    else
        add(worker, mine, key, choice == 1);
    (void)text_format(key, sizeof key, "version-%u/%u", worker->number, mine->generation);
    list(worker, mine, key);
    read_one(worker, mine, key, false);
    read_one(worker, mine, key, true);
    worker_pause(worker, prng_below(&worker->prng, REST_US));
}

const struct workload work_versions = {
    .name = "version",
    .what = "a bucket with versions: all are there, in their order, with their bytes",
    .workers = WORKERS,
    .step = step,
};
