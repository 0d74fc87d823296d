/* The core finds the versions that the keys had at one instant. Chunks are immutable, so large
 * values are downloaded afterwards, like those of a plain get. */
#include "client/io/transactions/multi_get.h"

#include <stdlib.h>

#include "client/io/info.h"
#include "client/io/objects/stream.h"
#include "client/io/status.h"
#include "client/io/transactions/transaction.h"

struct reading {
    const struct multi_get *get;
    struct catena_read *reads;
};

enum catena_status multi_get_init(struct multi_get *get, struct catena_client *client,
                                  const struct catena_key *keys, size_t count,
                                  const struct catena_transaction_options *options)
{
    *get = (struct multi_get){
        .client = client, .keys = keys, .count = count, .begun_ms = engine_wall_ms()};
    if (client == NULL || keys == NULL)
        return fail_text(CATENA_INVALID, "multi-get: the client or the keys are NULL");
    if (count == 0 || count > CATENA_TRANSACTION_KEYS_MAX)
        return fail_text(count == 0 ? CATENA_INVALID : CATENA_TOO_LARGE,
                         "multi-get: %zu keys; it must have 1 to %d", count,
                         CATENA_TRANSACTION_KEYS_MAX);
    enum catena_status status = transaction_options_read(options, &get->options);
    for (size_t i = 0; status == CATENA_OK && i < count; i++)
        status = target_check(keys[i].bucket, keys[i].key, keys[i].key_length, NULL);
    get->deadline_us = deadline_after(client, get->options.timeout_ms);
    return status == CATENA_OK ? check_may_block(client) : status;
}

static void run_in_core(const struct multi_get *get, struct wait *wait)
{
    struct cl_submit *members = mem_calloc(get->count, sizeof *members);
    struct cl_submit *submit = &wait->call.submit;
    for (size_t i = 0; i < get->count; i++) {
        members[i].kind = get->mode == CATENA_READ_INFOS ? CL_OP_STAT : CL_OP_GET;
        members[i].bucket = slice_of_text(get->keys[i].bucket);
        members[i].key = slice_of(get->keys[i].key, get->keys[i].key_length);
    }
    submit->kind = CL_OP_MULTI_GET;
    submit->members = members;
    submit->members_count = (uint32_t)get->count;
    submit->wall_ms = get->begun_ms;
    submit->owner = get->reservation;
    submit->deadline_us = get->deadline_us;
    (void)wait_run(wait);
    mem_free(members);
}

static void take_reads(struct wait *wait, const struct call_end *end)
{
    const struct reading *reading = wait->context;
    const struct multi_get *get = reading->get;
    for (size_t i = 0; end->result->err == ERR_OK && i < get->count; i++) {
        const struct cl_member_result *member = &end->result->members[i];
        struct catena_read *read = &reading->reads[i];
        read->exists = member->result.err == ERR_OK;
        if (read->exists)
            info_fill(&read->info, &member->result);
        if (read->exists && get->mode != CATENA_READ_INFOS)
            read->stream = get_stream_new(get->client, &get->keys[i], get->options.timeout_ms,
                                          &member->result, member->payload);
    }
}

static enum catena_status find_versions(const struct multi_get *get, struct catena_read *reads)
{
    struct reading reading = {get, reads};
    struct wait wait;
    if (!slot_take(get->client, true, get->deadline_us))
        return fail_text(CATENA_BUSY,
                         "multi-get: %u operations are in flight already; try again later",
                         get->client->requests_max);
    wait_init(&wait, get->client);
    wait.take = take_reads;
    wait.context = &reading;
    run_in_core(get, &wait);
    enum catena_status status = wait_status(&wait);
    wait_release(&wait);
    slot_give(get->client);
    return status;
}

static enum catena_status load_value(struct catena_read *read)
{
    size_t size = read->info.size;
    uint8_t *value = mem_alloc(size + 1);
    enum catena_status status = CATENA_OK;
    read->value = value;
    value[size] = '\0';
    for (size_t filled = 0, got = 0; status == CATENA_OK && filled < size; filled += got)
        status = catena_get_stream_read(read->stream, value + filled, size - filled, &got);
    catena_get_stream_close(read->stream);
    read->stream = NULL;
    return status;
}

static enum catena_status load_values(struct catena_read *reads, size_t count)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < count; i++)
        bytes += reads[i].info.size;
    if (bytes > CLIENT_VALUE_MAX)
        return fail_text(CATENA_TOO_LARGE,
                         "multi-get: the values have %llu bytes; over %d use CATENA_READ_STREAMS",
                         (unsigned long long)bytes, CLIENT_VALUE_MAX);
    enum catena_status status = CATENA_OK;
    for (size_t i = 0; status == CATENA_OK && i < count; i++)
        if (reads[i].exists)
            status = load_value(&reads[i]);
    return status;
}

enum catena_status multi_get_run(const struct multi_get *get, struct catena_read *ret_reads)
{
    memset(ret_reads, 0, get->count * sizeof *ret_reads);
    do {
        enum catena_status status = find_versions(get, ret_reads);
        if (status == CATENA_OK && get->mode == CATENA_READ_VALUES)
            status = load_values(ret_reads, get->count);
        if (status != CATENA_OK)
            catena_reads_release(ret_reads, get->count);
        if (status != CATENA_NO_KEY) /* the chunks of a replaced value were gone */
            return status;
    } while (engine_now_us() < get->deadline_us);
    return fail_text(CATENA_BUSY, "multi-get: values were replaced faster than they could be "
                                  "downloaded; read them from a snapshot");
}

void multi_get_unreserve(const struct multi_get *get)
{
    struct wait wait;
    wait_init(&wait, get->client);
    wait.call.submit.txn_step = WIRE_TXN_UNRESERVE;
    run_in_core(get, &wait);
    wait_release(&wait);
}

enum catena_status catena_multi_get(struct catena_client *client, const struct catena_key *keys,
                                    size_t count, enum catena_read_mode mode,
                                    const struct catena_transaction_options *options,
                                    struct catena_read *ret_reads)
{
    struct multi_get get;
    if (ret_reads == NULL || (unsigned)mode > CATENA_READ_INFOS)
        return fail_text(CATENA_INVALID, "multi-get: ret_reads is NULL, or the mode is unknown");
    enum catena_status status = multi_get_init(&get, client, keys, count, options);
    get.mode = mode;
    return status == CATENA_OK ? multi_get_run(&get, ret_reads) : status;
}

void catena_reads_release(struct catena_read *reads, size_t count)
{
    for (size_t i = 0; reads != NULL && i < count; i++) {
        catena_info_release(&reads[i].info);
        catena_get_stream_close(reads[i].stream);
        free(reads[i].value);
        reads[i] = (struct catena_read){0};
    }
}
