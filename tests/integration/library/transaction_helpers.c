#include "tests/integration/library/transaction_helpers.h"

#include "base/prng.h"

uint32_t chain_of(struct scene *scene, const char *key)
{
    uint32_t chain;
    (void)cluster_member_pid(scene->client, scene->bucket, key, "head", &chain);
    return chain;
}

struct pair pair_of(struct scene *scene)
{
    struct pair pair = {"a", "b"};
    for (unsigned i = 0; chain_of(scene, pair.a) == chain_of(scene, pair.b); i++)
        (void)snprintf(pair.b, sizeof pair.b, "b%u", i);
    return pair;
}

const uint8_t *large_value(void)
{
    static uint64_t words[LARGE / sizeof(uint64_t)];
    struct prng prng;
    prng_init(&prng, 1);
    if (words[0] == 0)
        for (size_t i = 0; i < sizeof words / sizeof *words; i++)
            words[i] = prng_next(&prng);
    return (const uint8_t *)words;
}

struct catena_version put_text(struct scene *scene, const char *key, const char *text)
{
    struct catena_info info;
    OK(catena_put(AT(scene, key), text, strlen(text), NULL, &info));
    struct catena_version version = info.version;
    catena_info_release(&info);
    return version;
}

bool has_bytes(struct scene *scene, const char *key, const void *bytes, size_t length)
{
    void *value;
    size_t size;
    OK(catena_get(AT(scene, key), NULL, &value, &size, NULL));
    bool is_equal = size == length && memcmp(value, bytes, length) == 0;
    free(value);
    return is_equal;
}

bool has_text(struct scene *scene, const char *key, const char *text)
{
    return text == NULL ? catena_stat(AT(scene, key), NULL, NULL) == CATENA_NO_KEY
                        : has_bytes(scene, key, text, strlen(text));
}

struct catena_transaction *begin(struct scene *scene)
{
    struct catena_transaction *transaction;
    OK(catena_transaction_begin(scene->client, &transaction));
    return transaction;
}

struct catena_transaction *put_both(struct scene *scene, const struct pair *pair, const char *text,
                                    const struct catena_op_options *options)
{
    struct catena_transaction *transaction = begin(scene);
    OK(catena_transaction_put(transaction, IN(scene, pair->a), text, strlen(text), NULL));
    OK(catena_transaction_put(transaction, IN(scene, pair->b), text, strlen(text), options));
    return transaction;
}

enum catena_status finish(struct catena_transaction *transaction)
{
    size_t part = 0;
    enum catena_status status = catena_transaction_commit(transaction, NULL);
    if (catena_transaction_failed_part(transaction, &part) ? part != 1 : status != CATENA_OK)
        test_fail("part 1 is not blamed for: %s", catena_error_text());
    catena_transaction_free(transaction);
    return status;
}
