/* Building and freeing a transaction. */
#include "client/io/transactions/transaction.h"

#include "base/bytes.h"
#include "base/contract.h"
#include "base/generic/array.h"
#include "base/hash.h"
#include "client/io/objects/discard.h"
#include "client/io/objects/stream.h"
#include "client/io/rights.h"
#include "client/io/status.h"

_Static_assert(CATENA_TRANSACTION_KEYS_MAX == BOUND_TRANSACTION_KEYS,
               "the header states the limit");

enum catena_status transaction_options_read(const struct catena_transaction_options *options,
                                            struct catena_transaction_options *ret_options)
{
    *ret_options = (struct catena_transaction_options)CATENA_TRANSACTION_OPTIONS_INIT;
    if (options == NULL)
        return CATENA_OK;
    if (options->struct_size != sizeof *options)
        return fail_text(CATENA_INVALID, "begin the options with CATENA_TRANSACTION_OPTIONS_INIT");
    *ret_options = *options;
    return CATENA_OK;
}

enum catena_status catena_transaction_begin(struct catena_client *client,
                                            struct catena_transaction **ret_transaction)
{
    if (client == NULL || ret_transaction == NULL)
        return fail_text(CATENA_INVALID, "the client or ret_transaction is NULL");
    if (client_is_inherited(client))
        return check_not_inherited(client);
    struct catena_transaction *transaction = mem_calloc(1, sizeof *transaction);
    transaction->client = client;
    transaction->home = NO_PART;
    transaction->failed_part = NO_PART;
    *ret_transaction = transaction;
    return succeed();
}

enum catena_status transaction_check_open(const struct catena_transaction *transaction)
{
    if (transaction == NULL)
        return fail_text(CATENA_INVALID, "the transaction is NULL");
    if (client_is_inherited(transaction->client))
        return check_not_inherited(transaction->client);
    if (transaction->state == TRANSACTION_BROKEN || transaction->state == TRANSACTION_UNSTAGED)
        return fail_as(transaction->status, &transaction->failure);
    if (transaction->state != TRANSACTION_OPEN)
        return fail_text(CATENA_INVALID, "the transaction %s committed already; begin another one",
                         transaction->state == TRANSACTION_IN_DOUBT ? "may have" : "has");
    return succeed();
}

bool transaction_is_unstaged(const struct catena_transaction *transaction)
{
    return transaction != NULL && transaction->state == TRANSACTION_UNSTAGED &&
           !client_is_inherited(transaction->client);
}

/* A caller who overlooks this failure must not commit the other parts alone. */
static enum catena_status break_at(struct catena_transaction *transaction, size_t part,
                                   enum catena_status status)
{
    transaction->state = may_hide_repeat(status) ? TRANSACTION_UNSTAGED : TRANSACTION_BROKEN;
    transaction->status = status;
    transaction->failed_part = part;
    failure_save(&transaction->failure);
    return status;
}

uint64_t digest_add(uint64_t digest, char operation, const struct catena_key *key,
                    struct catena_version id)
{
    uint8_t fixed[1 + 8 + 8] = {(uint8_t)operation};
    bytes_put_u64(fixed + 1, id.epoch);
    bytes_put_u64(fixed + 9, id.lsn);
    digest = hash_bytes(slice_of(fixed, sizeof fixed), digest);
    digest = hash_bytes(slice_of_text(key->bucket), digest);
    return hash_bytes(slice_of(key->key, key->key_length), digest) | 1U;
}

bool keys_equal(const struct catena_key *a, const struct catena_key *b)
{
    return slice_equal(slice_of(a->key, a->key_length), slice_of(b->key, b->key_length)) &&
           strcmp(a->bucket, b->bucket) == 0;
}

size_t transaction_find(const struct catena_transaction *transaction, const struct catena_key *key)
{
    for (size_t i = 0; i < transaction->count; i++) {
        const struct target *target = &transaction->parts[i].target;
        if (keys_equal(key, &(struct catena_key){target->bucket, target->key, target->key_length}))
            return i;
    }
    return NO_PART;
}

static enum catena_status check_room(const struct catena_transaction *transaction,
                                     const struct target *target)
{
    const struct catena_key key = {target->bucket, target->key, target->key_length};
    if (transaction->count == CATENA_TRANSACTION_KEYS_MAX)
        return fail_text(CATENA_TOO_LARGE, "a transaction has at most %d keys; use several",
                         CATENA_TRANSACTION_KEYS_MAX);
    if (transaction_find(transaction, &key) != NO_PART)
        return fail_at(CATENA_INVALID, "transaction:", &key,
                       "the key is named twice; one part can have both a condition and a write");
    return CATENA_OK;
}

/* Takes the target over, which check_room() has passed. */
static struct part *append(struct catena_transaction *transaction, enum cl_op_kind kind,
                           struct target *target)
{
    const struct catena_key key = {target->bucket, target->key, target->key_length};
    transaction->digest =
        kind == CL_OP_DELETE
            ? digest_add(transaction->digest, DIGEST_DELETE, &key, target->options.id)
            : digest_add(transaction->digest, kind == CL_OP_PUT ? DIGEST_PUT : DIGEST_CHECK, &key,
                         (struct catena_version){0});
    size_t count = transaction->count;
    transaction->parts = array_grow_by_count(transaction->parts, count, sizeof *transaction->parts);
    transaction->parts[count] = (struct part){.target = *target, .submit.kind = kind};
    return &transaction->parts[transaction->count++];
}

struct part *transaction_add(struct catena_transaction *transaction, enum cl_op_kind kind,
                             const struct catena_key *key, const struct catena_op_options *options)
{
    struct target target = {0};
    if (!transaction_is_unstaged(transaction) && transaction_check_open(transaction) != CATENA_OK)
        return NULL;
    struct catena_client *client = transaction->client;
    enum catena_status status = check_granted(client, key->bucket, GRANT_WRITE);
    if (status == CATENA_OK)
        status = target_make(client, key->bucket, key->key, key->key_length, options, &target);
    if (status == CATENA_OK)
        status = check_room(transaction, &target);
    if (status == CATENA_OK)
        return append(transaction, kind, &target);
    target_release(&target);
    (void)break_at(transaction, transaction->count, status);
    return NULL;
}

static enum catena_status check_stream(const struct catena_transaction *transaction,
                                       struct catena_put_stream *stream)
{
    const struct target *target = put_stream_target(stream, transaction->client);
    if (target == NULL)
        return fail_text(CATENA_INVALID, "a transaction takes only streams that "
                                         "catena_put_stream_open made with the same client");
    return check_room(transaction, target);
}

static void add_stream(struct catena_transaction *transaction, struct catena_put_stream *stream)
{
    struct target target;
    struct cl_submit value = {.kind = CL_OP_PUT};
    enum catena_status status = check_stream(transaction, stream);
    if (status == CATENA_OK && transaction->state == TRANSACTION_OPEN)
        status = put_stream_detach(stream, &target, &value);
    if (status != CATENA_OK)
        (void)break_at(transaction, transaction->count, status);
    if (status == CATENA_OK && transaction->state == TRANSACTION_OPEN) {
        append(transaction, CL_OP_PUT, &target)->submit = value;
    } else if (transaction->state == TRANSACTION_UNSTAGED) {
        const struct target *named = put_stream_target(stream, transaction->client);
        const struct catena_key key = {named->bucket, named->key, named->key_length};
        (void)transaction_add(transaction, CL_OP_PUT, &key, NULL);
    }
}

enum catena_status catena_transaction_put_stream(struct catena_transaction *transaction,
                                                 struct catena_put_stream *stream)
{
    if (transaction_is_unstaged(transaction) || transaction_check_open(transaction) == CATENA_OK)
        add_stream(transaction, stream);
    catena_put_stream_abort(stream);
    return transaction_check_open(transaction);
}

static enum catena_status upload_value(struct catena_client *client, struct part *part,
                                       struct slice value)
{
    struct catena_put_stream *stream = NULL;
    const struct target *target = &part->target;
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    options.timeout_ms = target->options.timeout_ms;
    enum catena_status status = catena_put_stream_open(client, target->bucket, target->key,
                                                       target->key_length, &options, &stream);
    if (status == CATENA_OK)
        status = catena_put_stream_write(stream, value.data, value.length);
    if (status == CATENA_OK)
        status = put_stream_detach(stream, NULL, &part->submit);
    catena_put_stream_abort(stream);
    return status;
}

enum catena_status catena_transaction_put(struct catena_transaction *transaction,
                                          const char *bucket, const void *key, size_t key_length,
                                          const void *value, size_t value_length,
                                          const struct catena_op_options *options)
{
    const struct catena_key name = {bucket, key, key_length};
    struct part *part = transaction_add(transaction, CL_OP_PUT, &name, options);
    enum catena_status status = CATENA_OK;
    if (part == NULL || transaction->state == TRANSACTION_UNSTAGED)
        return transaction_check_open(transaction);
    if (value == NULL && value_length > 0) {
        status = fail_at(CATENA_INVALID, "transaction: put", &name, "the value is NULL");
    } else if (value_length > BOUND_INLINE_BYTES) {
        status = upload_value(transaction->client, part, slice_of(value, value_length));
    } else {
        part->submit.payload = buf_copy(slice_of(value, value_length));
        part->submit.size = value_length;
        part->submit.checksum = checksum_bytes(buf_slice(part->submit.payload));
    }
    return status == CATENA_OK ? succeed() : break_at(transaction, transaction->count - 1, status);
}

enum catena_status catena_transaction_delete(struct catena_transaction *transaction,
                                             const char *bucket, const void *key, size_t key_length,
                                             const struct catena_op_options *options)
{
    const struct catena_key name = {bucket, key, key_length};
    (void)transaction_add(transaction, CL_OP_DELETE, &name, options);
    return transaction_check_open(transaction);
}

enum catena_status catena_transaction_check(struct catena_transaction *transaction,
                                            const char *bucket, const void *key, size_t key_length,
                                            const struct catena_op_options *options)
{
    const struct catena_key name = {bucket, key, key_length};
    (void)transaction_add(transaction, CL_OP_STAT, &name, options);
    return transaction_check_open(transaction);
}

enum catena_status catena_transaction_set_options(struct catena_transaction *transaction,
                                                  size_t part,
                                                  const struct catena_op_options *options)
{
    enum catena_status status = transaction_check_open(transaction);
    if (status != CATENA_OK)
        return status;
    if (part >= transaction->count)
        return break_at(transaction, NO_PART,
                        fail_text(CATENA_INVALID, "the transaction has no part %zu", part));
    struct target *target = &transaction->parts[part].target;
    status = target_check(target->bucket, target->key, target->key_length, options);
    if (status != CATENA_OK)
        return break_at(transaction, part, status);
    target_set_options(target, options);
    return succeed();
}

bool catena_transaction_failed_part(const struct catena_transaction *transaction, size_t *ret_part)
{
    if (transaction == NULL || transaction->failed_part == NO_PART)
        return false;
    if (ret_part != NULL)
        *ret_part = transaction->failed_part;
    return true;
}

const struct catena_info *catena_transaction_info(const struct catena_transaction *transaction,
                                                  size_t part)
{
    return transaction != NULL && part < transaction->count ? &transaction->parts[part].info : NULL;
}

/* The key's chain orders the abort of a multipart upload before or after a commit that is in doubt,
 * and either is safe. After a commit only its anchor is left. */
static void discard_uploads(const struct catena_transaction *transaction)
{
    struct discard *discards[CATENA_TRANSACTION_KEYS_MAX] = {0};
    bool is_committed = transaction->state == TRANSACTION_COMMITTED;
    bool is_unused = !is_committed && transaction->state != TRANSACTION_IN_DOUBT;
    for (size_t i = 0; i < transaction->count; i++) {
        const struct part *part = &transaction->parts[i];
        if (!id128_is_none(part->submit.multi))
            discards[i] = discard_start(transaction->client, &part->target, part->submit.multi,
                                        !is_committed);
        else if (is_unused && !id128_is_none(part->submit.upload))
            discards[i] =
                discard_start(transaction->client, &part->target, part->submit.upload, false);
    }
    for (size_t i = 0; i < transaction->count; i++)
        (void)discard_join(discards[i]);
}

void catena_transaction_free(struct catena_transaction *transaction)
{
    if (transaction == NULL || client_is_inherited(transaction->client))
        return;
    discard_uploads(transaction);
    for (size_t i = 0; i < transaction->count; i++) {
        target_release(&transaction->parts[i].target);
        buf_unref(transaction->parts[i].submit.payload);
        catena_info_release(&transaction->parts[i].info);
    }
    mem_free(transaction->parts);
    mem_free(transaction);
}
