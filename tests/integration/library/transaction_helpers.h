/* What the cases of transactions and renames share. Keys are in the scene's bucket. */
#ifndef CATENA_TESTS_INTEGRATION_LIBRARY_TRANSACTION_HELPERS_H
#define CATENA_TESTS_INTEGRATION_LIBRARY_TRANSACTION_HELPERS_H

#include "tests/integration/library/harness.h"

enum { KEY_SIZE = 24, LARGE = 2500000 };

#define IN(scene, key) (scene)->bucket, (key), strlen(key)
#define OPTIONS(...)                                                                               \
    (&(struct catena_op_options){.struct_size = sizeof(struct catena_op_options), __VA_ARGS__})

/* Two keys in different chains. */
struct pair {
    char a[KEY_SIZE];
    char b[KEY_SIZE];
};

struct pair pair_of(struct scene *scene);
uint32_t chain_of(struct scene *scene, const char *key);
/* LARGE bytes that do not repeat. */
const uint8_t *large_value(void);
struct catena_version put_text(struct scene *scene, const char *key, const char *text);
bool has_bytes(struct scene *scene, const char *key, const void *bytes, size_t length);
/* NULL: the key is absent. */
bool has_text(struct scene *scene, const char *key, const char *text);

struct catena_transaction *begin(struct scene *scene);
/* A transaction that puts the text under both keys; the options are those of the second. */
struct catena_transaction *put_both(struct scene *scene, const struct pair *pair, const char *text,
                                    const struct catena_op_options *options);
/* Commits and frees. A failure has to be that of part 1. */
enum catena_status finish(struct catena_transaction *transaction);

#endif
