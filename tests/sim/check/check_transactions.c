#include "tests/sim/check/check_transactions.h"

#include <string.h>

#include "base/buf.h"
#include "base/hash.h"
#include "tests/sim/check/check_history.h"
#include "tests/sim/workload/workload.h"
#include "tools/chaos/history/check_serial.h"
#include "wire/version_id.h"

enum { VALUE_BYTES_MIN = 8 };

struct put {
    uint64_t checksum; /* 0: the transaction does not put this key */
    struct txn_value value;
    uint32_t times_listed;
};

struct txn {
    uint32_t id;
    const char *kind;
    uint64_t call_at;
    uint64_t return_at;
    enum err outcome;
    bool is_versioned;
    struct put puts[TXN_KEYS];
};

static struct {
    bool are_accounts_versioned;
    bool is_versioning_on;
    uint64_t clock;
    struct map by_id;
    struct serial_history *serial;
    struct history keys[TXN_KEYS];
} all;

void txn_history_begin(bool are_accounts_versioned)
{
    all.are_accounts_versioned = are_accounts_versioned;
    all.serial = serial_new(TXN_ACCOUNTS, 0);
    for (uint32_t key = 0; key < TXN_KEYS; key++) {
        text_format(all.keys[key].name, sizeof all.keys[key].name, "transaction key %u", key);
    }
}

struct slice txn_bucket(uint32_t key)
{
    bool is_versioned = (key < TXN_ACCOUNTS) == all.are_accounts_versioned;
    return slice_of_text(is_versioned ? TXN_VERSIONED_BUCKET : TOPIC_BUCKET);
}

struct slice txn_key(uint32_t key)
{
    return topic_key(key % TXN_ACCOUNTS);
}

void txn_note_versioning(void)
{
    all.is_versioning_on = true;
}

/* The time of the trace, but never the same twice. */
static uint64_t now(void)
{
    all.clock = all.clock < topic_world()->now_us ? topic_world()->now_us : all.clock + 1;
    return all.clock;
}

struct txn *txn_call(const char *kind)
{
    struct txn *txn = topic_alloc(sizeof *txn);
    txn->kind = kind;
    txn->call_at = now();
    txn->id = serial_call(all.serial, kind, txn->call_at);
    txn->is_versioned = all.is_versioning_on;
    (void)map_put(&all.by_id, txn->id, txn);
    return txn;
}

struct buf *txn_value_new(struct txn *txn, const struct txn_part *part)
{
    struct buf *bytes = buf_new(VALUE_BYTES_MIN + txn->id);
    memset(bytes->data, (int)part->key, bytes->length);
    txn->puts[part->key] = (struct put){.checksum = checksum_bytes(buf_slice(bytes)),
                                        .value = {.writer = txn->id, .balance = part->balance}};
    return bytes;
}

void txn_return(struct txn *txn, enum err outcome)
{
    txn->return_at = now();
    txn->outcome = outcome;
    if (outcome != ERR_OUTCOME_UNKNOWN) {
        serial_return(all.serial, txn->id, outcome == ERR_OK ? SERIAL_COMMITTED : SERIAL_ABORTED,
                      txn->return_at);
    }
}

/* The LSN alone orders the committed writes of a key, also across a split. */
static void record_serial_read(uint32_t id, uint32_t key, struct txn_value value)
{
    bool may_be_deleted = value.writer == 0 && key < TXN_FIRST_LASTING;
    serial_read(all.serial, id, key,
                (struct serial_value){may_be_deleted ? SERIAL_ANONYMOUS : value.writer,
                                      value.version.lsn, value.balance});
}

static void record_linear(const struct txn *txn, uint32_t key, struct linear_op op)
{
    op.call_at = txn->call_at;
    op.return_at = txn->return_at;
    history_record(&all.keys[key], &op);
}

/* ---- writes ---- */

static void record_linear_part(const struct txn *txn, const struct txn_part *part, enum err err)
{
    struct linear_op op = {.kind = part->action == TXN_PUT ? LINEAR_PUT : LINEAR_DELETE,
                           .value = part->action == TXN_PUT ? txn->id : 0,
                           .match = part->read.writer,
                           .current = LINEAR_ANY};
    if (part->is_conditional) {
        op.condition = part->read.writer == 0 ? WIRE_CONDITION_ABSENT : WIRE_CONDITION_MATCH;
    }
    if (txn->outcome == ERR_OK && part->action == TXN_CHECK) {
        op = (struct linear_op){.kind = LINEAR_READ, .value = part->read.writer};
    } else if (txn->outcome == ERR_OK) {
        op.outcome = part->action == TXN_PUT ? LINEAR_DONE : LINEAR_GONE;
    } else if (txn->outcome == ERR_OUTCOME_UNKNOWN && part->action != TXN_CHECK) {
        op.outcome = LINEAR_UNKNOWN;
    } else if (err == ERR_CONDITION) {
        op.outcome = LINEAR_REFUSED;
    } else if (err == ERR_NO_KEY) {
        op = (struct linear_op){.kind = LINEAR_READ};
    } else {
        return;
    }
    record_linear(txn, part->key, op);
}

void txn_record_part(struct txn *txn, const struct txn_part *part, const struct cl_result *result)
{
    static const char *const actions[] = {"checks", "puts", "deletes"};
    world_trace(topic_world(), "%s %u %s key %u %s %u -> %s", txn->kind, txn->id,
                actions[part->action], part->key,
                part->is_conditional ? "if from" : "whether or not from", part->read.writer,
                err_name(txn->outcome));
    record_linear_part(txn, part, result->err);
    if (part->is_conditional) {
        record_serial_read(txn->id, part->key, part->read);
    }
    if (part->action != TXN_CHECK) {
        serial_write(all.serial, txn->id, part->key,
                     txn->outcome == ERR_OK ? result->version.lsn : 0);
    }
}

/* ---- reads ---- */

/* NULL, and the world fails, if nobody wrote such a value. */
static struct put *find_put(uint32_t key, uint64_t size, uint64_t checksum)
{
    struct txn *writer = map_get(&all.by_id, size - VALUE_BYTES_MIN);
    if (writer == NULL || writer->puts[key].checksum != checksum) {
        world_fail(topic_world(), "%s has a value that nobody wrote", all.keys[key].name);
        return NULL;
    }
    return &writer->puts[key];
}

static struct txn_value record_linear_read(const struct txn *txn, uint32_t key,
                                           const struct cl_result *result)
{
    struct txn_value value = {0};
    struct put *put = result->err == ERR_OK ? find_put(key, result->size, result->checksum) : NULL;
    if (put != NULL) {
        put->value.version = result->version;
        value = put->value;
    }
    world_trace(topic_world(), "%s %u reads key %u from %u", txn->kind, txn->id, key, value.writer);
    record_linear(txn, key, (struct linear_op){.kind = LINEAR_READ, .value = value.writer});
    return value;
}

struct txn_value txn_record_read(struct txn *txn, uint32_t key, const struct cl_result *result)
{
    struct txn_value value = record_linear_read(txn, key, result);
    record_serial_read(txn->id, key, value);
    return value;
}

static struct cl_result find_listed(uint32_t key, const struct wire_list_item *items,
                                    uint32_t count)
{
    for (const struct wire_list_item *item = items; count-- > 0; item++) {
        if (slice_equal(item->key, txn_key(key))) {
            return (struct cl_result){
                .version = item->version, .size = item->size, .checksum = item->checksum};
        }
    }
    return (struct cl_result){.err = ERR_NO_KEY};
}

void txn_record_listing(struct txn *txn, struct slice bucket, const struct wire_list_item *items,
                        uint32_t count, bool is_snapshot)
{
    for (uint32_t key = 0; key < TXN_KEYS; key++) {
        if (!slice_equal(bucket, txn_bucket(key))) {
            continue;
        }
        uint32_t id = txn->id;
        if (!is_snapshot) {
            id = serial_call(all.serial, txn->kind, txn->call_at);
            serial_return(all.serial, id, SERIAL_COMMITTED, txn->return_at);
        }
        const struct cl_result listed = find_listed(key, items, count);
        record_serial_read(id, key, record_linear_read(txn, key, &listed));
    }
}

/* ---- verdicts ---- */

void txn_check_versions(uint32_t key, const struct wire_list_item *items, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        bool is_marker = (items[i].version_kind & WIRE_VERSION_MARKER) != 0;
        struct put *put = is_marker ? NULL : find_put(key, items[i].size, items[i].checksum);
        if (put != NULL) {
            put->times_listed++;
        }
    }
    size_t cursor = 0;
    const struct txn *txn;
    while ((txn = map_next(&all.by_id, &cursor, NULL)) != NULL) {
        const struct put *put = &txn->puts[key];
        uint32_t least = put->checksum != 0 && txn->outcome == ERR_OK && txn->is_versioned;
        uint32_t most = txn->outcome == ERR_OK || txn->outcome == ERR_OUTCOME_UNKNOWN;
        if (put->times_listed < least || put->times_listed > most) {
            judge_fail(topic_world(), "%s %u (%s) left %u versions of key %u", txn->kind, txn->id,
                       err_name(txn->outcome), put->times_listed, key);
        }
    }
}

static struct origin version_of(const void *key, uint32_t writer)
{
    const struct txn *txn = map_get(&all.by_id, writer);
    return txn->puts[*(const uint32_t *)key].value.version;
}

void txn_history_check(void)
{
    struct world *world = topic_world();
    struct text why;
    text_init(&why);
    if (serial_judge(all.serial, &why) != SERIAL_GOOD) {
        world_fail(world, "%s", text_cstr(&why));
    }
    text_release(&why);
    for (uint32_t key = 0; key < TXN_KEYS && !world->failed; key++) {
        history_check(world, &all.keys[key], version_of, &key);
    }
}

void txn_history_release(void)
{
    for (uint32_t key = 0; key < TXN_KEYS; key++) {
        history_release(&all.keys[key]);
    }
    serial_free(all.serial);
    map_release(&all.by_id);
    memset(&all, 0, sizeof all);
}
