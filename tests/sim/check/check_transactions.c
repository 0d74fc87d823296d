#include "tests/sim/check/check_transactions.h"

#include <string.h>

#include "base/buf.h"
#include "base/hash.h"
#include "tests/sim/check/check_history.h"
#include "tests/sim/check/excuses.h"
#include "tests/sim/workload/workload.h"
#include "tools/chaos/history/check_serial.h"
#include "wire/version_id.h"

enum { VALUE_BYTES_MIN = 8 };

struct put {
    uint64_t checksum;           /* 0: the transaction does not put this key */
    struct origin first_version; /* as read before any restart of its chain */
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
    uint32_t keys; /* the set of those that it checks or writes */
    uint32_t home_key;
    struct put puts[TXN_KEYS];
};

/* The serial judge gets these in the end, when all restarts are known. */
struct access {
    struct access *next;
    const struct txn *txn;
    uint32_t id; /* of the transaction, or of one key of its listing */
    uint32_t key;
    bool is_write;
    struct txn_value value; /* of a write, only the version */
};

static struct {
    bool are_accounts_versioned;
    bool is_versioning_on;
    struct map by_id;
    struct access *accesses;
    struct access **accesses_end;
    struct serial_history *serial;
    struct history keys[TXN_KEYS];
} all;

void txn_history_begin(bool are_accounts_versioned)
{
    all.are_accounts_versioned = are_accounts_versioned;
    all.accesses_end = &all.accesses;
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

static struct place place_of_key(uint32_t key)
{
    return (struct place){txn_bucket(key), txn_key(key)};
}

/* Whether the chain of any of its keys was restarted between its call and that time. */
static bool is_restarted(const struct txn *txn, uint64_t until_us)
{
    for (uint32_t key = 0; key < TXN_KEYS; key++) {
        if ((txn->keys >> key & 1U) != 0 &&
            restarted_between(place_of_key(key), txn->call_at, until_us)) {
            return true;
        }
    }
    return false;
}

struct txn *txn_call(const char *kind)
{
    struct txn *txn = topic_alloc(sizeof *txn);
    txn->kind = kind;
    txn->call_at = world_stamp(topic_world());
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

void txn_note_key(struct txn *txn, uint32_t key)
{
    if (txn->keys == 0) {
        txn->home_key = key;
    }
    txn->keys |= 1U << key;
}

void txn_return(struct txn *txn, enum err outcome)
{
    txn->return_at = world_stamp(topic_world());
    txn->outcome = outcome;
}

static void record_access(struct access access)
{
    *all.accesses_end = topic_alloc(sizeof access);
    **all.accesses_end = access;
    all.accesses_end = &(*all.accesses_end)->next;
}

static void record_serial_read(const struct txn *txn, uint32_t id, uint32_t key,
                               struct txn_value value)
{
    record_access((struct access){.txn = txn, .id = id, .key = key, .value = value});
}

static void record_linear(const struct txn *txn, uint32_t key, struct linear_op op)
{
    op.tag = txn->id;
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
    } else if (part->action != TXN_CHECK &&
               (txn->outcome == ERR_OUTCOME_UNKNOWN || is_restarted(txn, txn->return_at))) {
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
        record_serial_read(txn, txn->id, part->key, part->read);
    }
    if (part->action != TXN_CHECK) {
        record_access((struct access){.txn = txn,
                                      .id = txn->id,
                                      .key = part->key,
                                      .is_write = true,
                                      .value.version = result->version});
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
        const struct txn *writer = map_get(&all.by_id, put->value.writer);
        if (!restarted_between(place_of_key(key), writer->call_at, txn->return_at)) {
            put->first_version = result->version;
        }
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
    record_serial_read(txn, txn->id, key, value);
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
        record_serial_read(txn, id, key, record_linear_read(txn, key, &listed));
    }
}

/* ---- verdicts ---- */

/* R86. A condition held for the commit, so it fails only after the commit, unless the key can
 * return to the state that was read. Only absence returns. */
void txn_check_twin(const struct txn *txn, const struct txn_part *parts, uint32_t count,
                    const struct cl_result *other)
{
    if (is_restarted(txn, UINT64_MAX)) {
        return;
    }
    if (other->err == ERR_OK && !other->is_repetition) {
        world_fail(topic_world(), "%s %u and its twin have both committed", txn->kind, txn->id);
    }
    for (uint32_t i = 0; i < count && other->members != NULL; i++) {
        enum err err = other->members[i].result.err;
        bool may_hold_again = parts[i].read.writer == 0 && parts[i].key < TXN_FIRST_LASTING;
        if ((err == ERR_CONDITION || err == ERR_NO_KEY) && !may_hold_again) {
            world_fail(topic_world(), "%s %u has committed, but its twin got %s for key %u",
                       txn->kind, txn->id, err_name(err), parts[i].key);
        }
    }
}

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
        if ((put->times_listed < least || put->times_listed > most) &&
            !is_restarted(txn, UINT64_MAX)) {
            world_fail(topic_world(), "%s %u (%s) left %u versions of key %u", txn->kind, txn->id,
                       err_name(txn->outcome), put->times_listed, key);
        }
    }
}

static struct origin version_of(const void *key, uint32_t writer)
{
    const struct txn *txn = map_get(&all.by_id, writer);
    return txn->puts[*(const uint32_t *)key].first_version;
}

/* R83: a restart of its home may lose a commit before a participant has heard of it. Any later
 * answer about the key shows that it has. */
static bool is_in_doubt(const struct txn *txn, uint32_t key)
{
    if (!is_restarted(txn, UINT64_MAX)) {
        return false;
    }
    for (uint32_t i = 0; i < all.keys[key].count; i++) {
        const struct linear_op *op = &all.keys[key].ops[i];
        if (op->call_at > txn->return_at && op->outcome != LINEAR_UNKNOWN &&
            !is_restarted(txn, op->return_at)) {
            return false;
        }
    }
    return excused(EXCUSE_RESTART_TRANSACTION,
                   txn->outcome == ERR_OK || is_restarted(txn, txn->return_at));
}

bool txn_may_lose_share(const struct txn *txn, uint32_t key)
{
    return restarted_since(place_of_key(txn->home_key), txn->call_at) &&
           (excused(EXCUSE_RESTART_TRANSACTION, txn->outcome == ERR_OUTCOME_UNKNOWN) ||
            is_in_doubt(txn, key));
}

static bool has_outcome(const struct txn *txn)
{
    for (uint32_t key = 0; key < TXN_KEYS; key++) {
        if ((txn->keys >> key & 1U) != 0 && is_in_doubt(txn, key)) {
            return false;
        }
    }
    return txn->return_at != 0 && txn->outcome != ERR_OUTCOME_UNKNOWN;
}

/* After each restart of its chain, a key counts as another one. */
static uint32_t serial_key(const struct access *access)
{
    uint32_t key = access->key;
    uint32_t cursor = 0;
    for (const struct restart *restart;
         (restart = restarts_next(place_of_key(access->key), &cursor)) != NULL;) {
        key += restart->from_us <= access->txn->call_at ? TXN_KEYS : 0;
    }
    return key;
}

/* The LSN alone orders the committed writes of a key, also across a split. */
static void add_serial_access(const struct access *access)
{
    const struct txn *txn = access->txn;
    struct txn_value value = access->value;
    if (access->is_write && txn_may_lose_share(txn, access->key)) {
        serial_write_in_doubt(all.serial, access->id, serial_key(access));
        return;
    }
    if (access->is_write) {
        bool is_placed = txn->outcome == ERR_OK && !is_in_doubt(txn, access->key);
        serial_write(all.serial, access->id, serial_key(access), is_placed ? value.version.lsn : 0);
        return;
    }
    struct place place = place_of_key(access->key);
    if (restarted_between(place, txn->call_at, txn->return_at)) {
        return;
    }
    const struct txn *writer = value.writer == 0 ? NULL : map_get(&all.by_id, value.writer);
    bool is_anonymous = writer == NULL ? access->key < TXN_FIRST_LASTING
                                       : restarted_between(place, writer->call_at, txn->return_at);
    serial_read(all.serial, access->id, serial_key(access),
                (struct serial_value){is_anonymous ? SERIAL_ANONYMOUS : value.writer,
                                      value.version.lsn, value.balance});
}

static void complete_serial_history(void)
{
    size_t cursor = 0;
    for (const struct txn *txn; (txn = map_next(&all.by_id, &cursor, NULL)) != NULL;) {
        if (has_outcome(txn)) {
            serial_return(all.serial, txn->id,
                          txn->outcome == ERR_OK ? SERIAL_COMMITTED : SERIAL_ABORTED,
                          txn->return_at);
        }
    }
    for (const struct access *access = all.accesses; access != NULL; access = access->next) {
        add_serial_access(access);
    }
}

static void check_key(uint32_t key)
{
    struct history history = {0};
    memcpy(history.name, all.keys[key].name, sizeof history.name);
    for (uint32_t i = 0; i < all.keys[key].count; i++) {
        struct linear_op op = all.keys[key].ops[i];
        if (op.kind != LINEAR_READ && is_in_doubt(map_get(&all.by_id, op.tag), key)) {
            op.outcome = LINEAR_UNKNOWN;
        }
        history_record(&history, &op);
    }
    history_check(topic_world(), place_of_key(key), &history, version_of, &key);
    history_release(&history);
}

void txn_history_check(void)
{
    struct world *world = topic_world();
    struct text why;
    text_init(&why);
    complete_serial_history();
    if (serial_judge(all.serial, &why) != SERIAL_GOOD) {
        world_fail(world, "%s", text_cstr(&why));
    }
    text_release(&why);
    for (uint32_t key = 0; key < TXN_KEYS && !world->failed; key++) {
        check_key(key);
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
