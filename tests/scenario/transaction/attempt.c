#include "tests/scenario/transaction/attempt.h"

#include "base/hash.h"
#include "chainnode/core/types/spaces.h"
#include "placement/placement.h"

const char *home_key, *home_key_2, *other_key, *other_key_2;

const char *key_in(uint32_t chain, unsigned n)
{
    static char keys[1000][8];
    for (unsigned i = 0; i < ARRAY_COUNT(keys); i++) {
        text_format(keys[i], sizeof keys[i], "k%03u", i);
        if (pl_chain(WORLD_BUCKET, slice_of_text(keys[i]), 2, 4) == chain && n-- == 0)
            return keys[i];
    }
    IMPOSSIBLE("the test needs fewer keys");
}

void set_members(uint32_t chain, const char *members)
{
    world_row_push(world, chain, members, 0);
    world_run(world);
}

void attempts_set_up(void)
{
    snapshots_set_up();
    world->chains = 2;
    set_members(OTHER, "34");
    world_advance(world, 200000);
    for (uint32_t node = 1; node <= 4; node++)
        for (uint32_t peer = 1; peer <= 4; peer++)
            world_event(world, node, &(struct cn_event){.kind = CN_EVENT_NODE_UP, .node = peer});
    home_key = key_in(0, 0);
    other_key = key_in(1, 0);
    home_key_2 = key_in(2, 0);
    other_key_2 = key_in(3, 0);
    for (uint32_t chain = 0; chain < 4; chain++)
        expect(plain_put(key_in(chain, 0), "old"), ERR_OK);
}

struct attempt *attempt_new(void)
{
    static struct attempt attempts[16];
    static uint64_t count;
    struct attempt *attempt = &attempts[++count % ARRAY_COUNT(attempts)];
    *attempt = (struct attempt){
        .txn = {.id.low = count, .session = world->session, .begun_ms = world->now_us / 1000 - 1}};
    return attempt;
}

struct wire_txn_part *add(struct attempt *attempt, enum wire_txn_action action, const char *key,
                          const char *value)
{
    uint32_t at = attempt->count++;
    uint32_t chain = world_chain_of(world, key);
    struct slice bytes = slice_of_text(value == NULL ? "" : value);
    attempt->chains[at] = chain;
    attempt->epochs[at] = world->rows[chain].epoch;
    attempt->payloads[at] = bytes;
    if (attempt->seqs[chain] == 0)
        attempt->seqs[chain] = ++world->seq[chain];
    attempt->parts[at] = (struct wire_txn_part){.action = (uint8_t)action,
                                                .bucket = WORLD_BUCKET,
                                                .key = slice_of_text(key),
                                                .size = bytes.length,
                                                .checksum = checksum_bytes(bytes)};
    return &attempt->parts[at];
}

struct attempt *put_both(const char *value)
{
    struct attempt *attempt = attempt_new();
    add(attempt, WIRE_ACTION_PUT, home_key, value);
    add(attempt, WIRE_ACTION_PUT, other_key, value);
    return attempt;
}

static struct wire_txn_key key_at(const struct attempt *attempt, uint32_t at)
{
    return (struct wire_txn_key){attempt->parts[at].bucket, attempt->parts[at].key,
                                 attempt->epochs[at]};
}

static struct buf *payload_of(const struct attempt *attempt, uint32_t chain)
{
    size_t length = 0;
    for (uint32_t i = 0; i < attempt->count; i++)
        length += attempt->chains[i] == chain ? attempt->payloads[i].length : 0;
    struct buf *payload = buf_new(length);
    length = 0;
    for (uint32_t i = 0; i < attempt->count; i++) {
        if (attempt->chains[i] != chain || attempt->payloads[i].length == 0)
            continue;
        memcpy(payload->data + length, attempt->payloads[i].data, attempt->payloads[i].length);
        length += attempt->payloads[i].length;
    }
    return payload;
}

uint64_t send_step(struct attempt *attempt, enum wire_txn_step step, uint32_t chain)
{
    static struct wire_txn_part parts[BOUND_TRANSACTION_KEYS];
    static struct wire_txn_key others[BOUND_TRANSACTION_KEYS];
    struct wire_message message = {.type = WIRE_TXN, .u.txn = attempt->txn};
    struct wire_txn *txn = &message.u.txn;
    for (uint32_t i = 0; i < attempt->count; i++) {
        attempt->parts[i].payload_bytes = (uint32_t)attempt->payloads[i].length;
        if (attempt->chains[i] == chain)
            parts[txn->parts_count++] = attempt->parts[i];
        else if (step == WIRE_TXN_COMMIT || step == WIRE_TXN_ABORT)
            others[txn->others_count++] = key_at(attempt, i);
    }
    txn->request = ++world->next_request;
    txn->chain = world_chain_of(world, (const char *)parts[0].key.data);
    txn->epoch = world->rows[txn->chain].epoch;
    txn->map_version = world->version;
    txn->step = (uint8_t)step;
    txn->seq = attempt->seqs[chain];
    txn->commit_seq = attempt->seqs[attempt->chains[0]];
    txn->home = key_at(attempt, 0);
    txn->parts = parts;
    txn->others = others;
    if (step == WIRE_TXN_ABORT)
        txn->parts_count = 0;
    else
        message.payload = payload_of(attempt, chain);
    world_client(world, world_head(world, txn->chain), 1, &message);
    return world->next_request;
}

uint64_t prepare(struct attempt *attempt)
{
    return send_step(attempt, WIRE_TXN_PREPARE, attempt->chains[attempt->count - 1]);
}

uint64_t commit(struct attempt *attempt)
{
    return send_step(attempt, WIRE_TXN_COMMIT, attempt->chains[0]);
}

void run_attempt(struct attempt *attempt)
{
    expect(prepare(attempt), ERR_OK);
    expect(commit(attempt), ERR_OK);
}

static bool is_no_resolve(struct world *of, const struct world_message *message, void *context)
{
    (void)of;
    (void)context;
    return message->message.type != WIRE_RESOLVE;
}

void lose_resolves(void)
{
    world->filter = is_no_resolve;
}

uint64_t get(const char *key)
{
    return send_get(key, (struct wire_get){.want_absence = true});
}

uint64_t plain_put(const char *key, const char *value)
{
    return send_put(key, slice_of_text(value), (struct wire_put){0});
}

uint64_t list_chain(uint32_t chain, struct wire_list list)
{
    const struct wire_chain_at at = {chain, world->rows[chain].epoch};
    list.request = ++world->next_request;
    list.map_version = world->version;
    list.bucket = WORLD_BUCKET;
    list.chains = &at;
    list.chains_count = 1;
    list.chain_count = world->chains;
    world_client(world, world_tail(world, chain), 1,
                 &(struct wire_message){.type = WIRE_LIST, .u.list = list});
    world_run(world);
    return list.request;
}

void assert_shows(const char *key, const char *value)
{
    uint64_t request = get(key);
    world_run(world);
    if (value == NULL)
        assert_refused(world, request, ERR_NO_KEY);
    else
        assert_value(world, request, value);
}

void assert_both(const char *value)
{
    assert_shows(home_key, value);
    assert_shows(other_key, value);
}

size_t count_records(uint32_t node, uint32_t chain)
{
    struct cn_key from = cn_key_object(chain, CN_TXN_BUCKET, slice_of(NULL, 0));
    struct cn_key to = cn_key_object(chain, CN_TXN_BUCKET + 1, slice_of(NULL, 0));
    struct kv_scan records = kv_scan_begin(&world->nodes[node].kv, CN_FAMILY_OBJECTS,
                                           cn_key_slice(&from), cn_key_slice(&to));
    size_t count = 0;
    while (kv_scan_next(&records))
        count++;
    ck_assert_int_eq(kv_scan_end(&records), ERR_OK);
    return count;
}

struct cn_key record_key(const struct attempt *attempt, uint32_t chain)
{
    uint8_t id[CN_TXN_KEY_BYTES];
    id128_put(id, attempt->txn.id);
    return cn_key_object(chain, CN_TXN_BUCKET, slice_of(id, sizeof id));
}

void assert_finished(void)
{
    world->filter = NULL;
    world_advance(world, INTENT_US + SETTLE_US);
    for (uint32_t chain = 0; chain < world->chains; chain++)
        ck_assert_uint_eq(count_records(world_head(world, chain), chain), 0);
    if (!world->are_disks_broken)
        assert_whole();
}
