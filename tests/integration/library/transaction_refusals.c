/* transaction_refusals level|ready|rights|space: the checks of transaction_refusals.sh. The buckets
 * "open" and "archive" have an object "old". */
#include "tests/integration/library/expect.h"

enum { KEYS = 26 }; /* enough to reach every node */

static const struct catena_key olds[] = {{"open", "old", 3}, {"archive", "old", 3}};
static const struct catena_key fresh = {"open", "new", 3};
static struct catena_client *client;

/* Deletes open/old, and puts or deletes many keys of the bucket. */
static enum catena_status change(const char *bucket, bool puts)
{
    struct catena_transaction *transaction;
    OK(catena_transaction_begin(client, &transaction));
    OK(catena_transaction_delete(transaction, "open", KEY("old"), NULL));
    for (int i = 0; i < KEYS; i++) {
        char key = (char)('a' + i);
        if (puts)
            (void)catena_transaction_put(transaction, bucket, &key, 1, "v", 1, NULL);
        else
            (void)catena_transaction_delete(transaction, bucket, &key, 1, NULL);
    }
    enum catena_status status = catena_transaction_commit(transaction, NULL);
    catena_transaction_free(transaction);
    return status;
}

static enum catena_status read_both(void)
{
    struct catena_read reads[2] = {0};
    enum catena_status status = catena_multi_get(client, olds, 2, CATENA_READ_VALUES, NULL, reads);
    CHECK(status != CATENA_OK || (reads[0].exists && reads[1].exists));
    catena_reads_release(reads, 2);
    return status;
}

static void check_unchanged(void)
{
    for (int i = 0; i < 2; i++) {
        struct catena_list list;
        OK(catena_list(client, olds[i].bucket, NULL, 0, NULL, 0, NULL, 100, &list));
        CHECK(list.count == 1 && strcmp(list.items[0].key, "old") == 0);
        catena_list_release(&list);
    }
}

static void below_level_9(void)
{
    FAILS(CATENA_UNSUPPORTED, "feature level 9", change("open", true));
    FAILS(CATENA_UNSUPPORTED, "feature level 9",
          catena_rename(client, &olds[0], &fresh, NULL, NULL, NULL));
    FAILS(CATENA_UNSUPPORTED, "feature level", read_both());
    check_unchanged();
}

static enum catena_status put_once(char key)
{
    static char value[3000000];
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    options.token_low = 1;
    return catena_put(client, "repeats", &key, 1, value, sizeof value, &options, NULL);
}

static void on_every_node(void)
{
    for (int i = 0; i < KEYS; i++)
        OK(put_once((char)('a' + i)));
    OK(change("open", false));
    OK(catena_put(client, "open", KEY("old"), "v", 1, NULL, NULL));
}

static void with_a_read_only_archive(void)
{
    enum catena_rename_side side;
    FAILS(CATENA_INVALID, "archive:write", change("archive", true));
    FAILS(CATENA_INVALID, "archive:write",
          catena_rename(client, &olds[1], &fresh, NULL, NULL, &side));
    CHECK(side == CATENA_RENAME_SOURCE);
    OK(read_both());
    OK(catena_rename(client, &olds[0], &fresh, NULL, NULL, NULL));
    OK(catena_rename(client, &fresh, &olds[0], NULL, NULL, NULL));
    check_unchanged();
}

static void with_one_full_disk(void)
{
    int refused = 0;
    for (int i = 0; i < KEYS; i++) {
        OK(put_once((char)('a' + i))); /* a repeat needs no space */
        enum catena_status status = put_once((char)('A' + i));
        CHECK(status == CATENA_OK ||
              (status == CATENA_NO_SPACE && strstr(catena_error_text(), "is full") != NULL));
        refused += status != CATENA_OK;
    }
    CHECK(refused > 0);
    FAILS(CATENA_NO_SPACE, "transaction: put open/", change("open", true));
    check_unchanged();
    OK(read_both());
    OK(change("open", false));
    FAILS(CATENA_NO_KEY, "", catena_stat(client, "open", KEY("old"), NULL, NULL));
}

int main(int argc, char **argv)
{
    const struct catena_options options = CATENA_OPTIONS_INIT;
    CHECK(argc == 2);
    OK(catena_open(&options, &client));
    if (strcmp(argv[1], "level") == 0)
        below_level_9();
    else if (strcmp(argv[1], "ready") == 0)
        on_every_node();
    else if (strcmp(argv[1], "rights") == 0)
        with_a_read_only_archive();
    else
        with_one_full_disk();
    catena_close(client);
    return 0;
}
