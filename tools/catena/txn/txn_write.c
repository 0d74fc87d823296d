/* The transaction of `catena txn`: uploads the values, commits, and reports the outcome. */
#include <errno.h>
#include <stdlib.h>

#include "base/bounds.h"
#include "base/hash.h"
#include "tools/catena/common/update.h"
#include "tools/catena/common/versions.h"
#include "tools/catena/copy/transfer.h"
#include "tools/catena/txn/txn.h"
#include "tools/shared/json.h"

static enum cli_exit add_file(struct cli *cli, const struct txn_operation *operation,
                              struct catena_transaction *transaction)
{
    const char *path = operation->argument;
    const struct transfer transfer = {
        .cli = cli, .name = &operation->name, .path = path, .transaction = transaction};
    struct upload upload;
    char *error = NULL;
    enum cli_exit exit;
    int why = upload_open(&upload, path, operation->name.key);
    if (why != 0)
        exit = cli_error(cli, why == ENOENT ? CLI_NOT_FOUND : CLI_FAILED,
                         "cannot read %s: %s; nothing was stored", path, strerror(why));
    else if (!upload_describe(&upload, cli, NULL, &error))
        exit = cli_error(cli, CLI_FAILED, "%s", error);
    else
        exit = transfer_up_file(&transfer, &upload, &operation->op, NULL);
    free(error);
    upload_close(&upload);
    return exit;
}

/* In an outline, all values are empty. */
static enum cli_exit add_operation(struct cli *cli, const struct txn_operation *operation,
                                   bool is_outline, struct catena_transaction *transaction)
{
    const struct name *name = &operation->name;
    if (operation->kind == TXN_PUT && !is_outline)
        return add_file(cli, operation, transaction);
    struct catena_op_options op =
        update_options(cli, name->bucket, slice_of(name->key, name->key_length), &operation->op);
    enum catena_status status;
    if (operation->kind == TXN_SET || operation->kind == TXN_PUT) {
        status = catena_transaction_put(transaction, name->bucket, name->key, name->key_length,
                                        operation->argument,
                                        is_outline ? 0 : strlen(operation->argument), &op);
    } else {
        op.protection = NULL;
        status = (operation->kind == TXN_RM ? catena_transaction_delete : catena_transaction_check)(
            transaction, name->bucket, name->key, name->key_length, &op);
    }
    if (status != CATENA_OK)
        return cli_status_error(cli, status, NULL, "nothing was written: cannot %s %s/%s",
                                operation->verb, name->bucket, name->key);
    return CLI_OK;
}

/* NULL: the key is absent, or the cluster did not report its version. */
static const char *version_of(const struct catena_transaction *transaction, size_t index,
                              char text[CATENA_VERSION_TEXT_SIZE])
{
    const struct catena_info *info = catena_transaction_info(transaction, index);
    return info == NULL || versions_equal(info->version, (struct catena_version){0})
               ? NULL
               : catena_version_format(info->version, text);
}

static void json_operation(struct json *json, const struct txn_operation *operation)
{
    json_text(json, "operation", operation->verb);
    json_text(json, "bucket", operation->name.bucket);
    json_bytes(json, "key", operation->name.key, operation->name.key_length);
}

/* The count of operations if none stores a value. */
static size_t first_value(const struct txn *txn)
{
    size_t i = 0;
    while (i < txn->count && txn->operations[i].kind != TXN_PUT &&
           txn->operations[i].kind != TXN_SET)
        i++;
    return i;
}

/* After a commit has succeeded. That of a repeat describes no value; without one, nothing tells. */
static bool was_repeat(const struct txn *txn, const struct catena_transaction *transaction)
{
    const struct catena_info *info = catena_transaction_info(transaction, first_value(txn));
    return info != NULL && info->size == 0 && info->checksum == 0;
}

static void report_commit(const struct txn *txn, const struct catena_transaction *transaction,
                          bool is_repeat)
{
    struct json json;
    cli_done(txn->cli, "the transaction was committed");
    if (!txn->cli->is_json) {
        if (is_repeat)
            cli_note(txn->cli,
                     "nothing was written now: this is a repeat of a transaction that was "
                     "committed with this idempotency key. To write other values, use a new key");
        if (!txn->cli->is_quiet)
            (void)printf("committed %zu operation%s\n", txn->count, txn->count == 1 ? "" : "s");
        return;
    }
    json_begin(&json, stdout);
    json_bool(&json, "committed", true);
    json_bool(&json, "is_repeat", is_repeat);
    json_array(&json, "items");
    for (size_t i = 0; i < txn->count; i++) {
        const struct txn_operation *operation = &txn->operations[i];
        char version[CATENA_VERSION_TEXT_SIZE];
        json_object(&json, NULL);
        json_operation(&json, operation);
        if (operation->kind == TXN_PUT || operation->kind == TXN_SET)
            json_text(&json, "version", version_of(transaction, i, version));
        json_end(&json);
    }
    json_finish(&json);
}

static enum cli_exit report_refusal(const struct txn *txn,
                                    const struct catena_transaction *transaction,
                                    enum catena_status status, size_t index)
{
    const struct txn_operation *operation = &txn->operations[index];
    char version[CATENA_VERSION_TEXT_SIZE];
    const char *found = version_of(transaction, index, version);
    bool is_condition = status == CATENA_CONDITION_FAILED && operation->condition != NULL;
    if (txn->cli->is_json) {
        struct json json;
        json_begin(&json, stdout);
        json_bool(&json, "committed", false);
        json_object(&json, "failed");
        json_number(&json, "index", index);
        json_operation(&json, operation);
        if (is_condition) {
            json_text(&json, "condition", operation->condition);
            json_text(&json, "found", found != NULL ? found : "absent");
        }
        json_finish(&json);
    }
    char *why =
        is_condition
            ? cli_format("\"if %s\" does not hold: the key %s%s", operation->condition,
                         found != NULL ? "has version " : "is absent", found != NULL ? found : "")
            : NULL;
    enum cli_exit exit =
        cli_status_error(txn->cli, status, why, "nothing was written: cannot %s %s/%s",
                         operation->verb, operation->name.bucket, operation->name.key);
    free(why);
    return exit;
}

/* Of a failure that no single operation has caused. */
static enum cli_exit report_failure(const struct txn *txn, enum catena_status status)
{
    const char *outcome = "nothing was written";
    if (status == CATENA_OUTCOME_UNKNOWN)
        outcome = "either all or nothing was written";
    else if (cli_value(txn->cli, "idempotency-key") != NULL && status != CATENA_INVALID &&
             status != CATENA_NO_BUCKET)
        outcome = "nothing was written now, but an earlier run may have committed";
    return cli_status_error(txn->cli, status, NULL, "%s", outcome);
}

static enum cli_exit commit(const struct txn *txn, struct catena_transaction *transaction,
                            const struct catena_transaction_options *options)
{
    size_t index = 0;
    if (interrupt_seen())
        return cli_error(txn->cli, CLI_INTERRUPTED, "interrupted: nothing was written");
    enum catena_status status = catena_transaction_commit(transaction, options);
    if (status == CATENA_OK) {
        report_commit(txn, transaction, was_repeat(txn, transaction));
        return CLI_OK;
    }
    if (status != CATENA_OUTCOME_UNKNOWN && catena_transaction_failed_part(transaction, &index))
        return report_refusal(txn, transaction, status, index);
    return report_failure(txn, status);
}

/* *ret_transaction is the caller's to free, also after a failure. */
static enum cli_exit build(const struct txn *txn, bool is_outline,
                           struct catena_transaction **ret_transaction)
{
    enum catena_status status = catena_transaction_begin(txn->cli->client, ret_transaction);
    if (status != CATENA_OK)
        return cli_status_error(txn->cli, status, NULL, "cannot begin a transaction");
    enum cli_exit exit = CLI_OK;
    for (size_t i = 0; i < txn->count && exit == CLI_OK; i++)
        exit = add_operation(txn->cli, &txn->operations[i], is_outline, *ret_transaction);
    return exit;
}

/* The program that feeds a pipe would fail if nobody read it. */
static void skip_standard_input(void)
{
    char bytes[BUFSIZ];
    while (!interrupt_seen() && fread(bytes, 1, sizeof bytes, stdin) == sizeof bytes)
        continue;
}

/* A repeat is reported as committed. */
static enum cli_exit look_for_repeat(const struct txn *txn,
                                     const struct catena_transaction_options *options,
                                     bool *ret_repeat)
{
    struct catena_transaction *outline = NULL;
    enum cli_exit exit = build(txn, true, &outline);
    enum catena_status status =
        exit == CLI_OK ? catena_transaction_is_repeat(outline, options, ret_repeat) : CATENA_OK;
    if (status != CATENA_OK)
        exit = report_failure(txn, status);
    if (*ret_repeat && txn->uses_standard_stream)
        skip_standard_input();
    if (*ret_repeat)
        report_commit(txn, outline, true);
    catena_transaction_free(outline);
    return exit;
}

/* The commit finds a repeat too, but only after the uploads, and shows it only by a value. */
static bool asks_before_commit(const struct txn *txn)
{
    for (size_t i = 0; i < txn->count; i++) {
        const struct txn_operation *operation = &txn->operations[i];
        if (operation->kind == TXN_PUT ||
            (operation->kind == TXN_SET && strlen(operation->argument) > BOUND_INLINE_BYTES))
            return true;
    }
    return first_value(txn) == txn->count;
}

void txn_write(const struct txn *txn)
{
    struct catena_transaction_options options = CATENA_TRANSACTION_OPTIONS_INIT;
    struct catena_transaction *transaction = NULL;
    const char *key = cli_value(txn->cli, "idempotency-key");
    bool is_repeat = false;
    if (key != NULL)
        hash_bytes_wide(slice_of_text(key), 0, &options.token_high, &options.token_low);
    if (key != NULL && asks_before_commit(txn))
        cli_check(txn->cli, look_for_repeat(txn, &options, &is_repeat));
    if (is_repeat)
        return;
    enum cli_exit exit = build(txn, false, &transaction);
    if (exit == CLI_OK)
        exit = commit(txn, transaction, &options);
    catena_transaction_free(transaction);
    cli_check(txn->cli, exit);
}
