/* The library's two ways to copy, for the sweep:
 *
 *   copy_object copy|rename FROM-BUCKET TO-BUCKET [FROM-KEY TO-KEY]...
 *
 * It tries every pair, and exits with 1 if one has failed. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/include/catena.h"

enum { FIRST_PAIR = 4 };

static enum catena_status copy(struct catena_client *client, const struct catena_key *from,
                               const struct catena_key *to)
{
    const struct catena_source source = {
        .bucket = from->bucket, .key = from->key, .key_length = from->key_length};
    return catena_object_copy(client, &source, to->bucket, to->key, to->key_length, NULL, NULL,
                              NULL);
}

int main(int argc, char **argv)
{
    struct catena_client *client;
    if (argc < FIRST_PAIR || catena_open(NULL, &client) != CATENA_OK)
        return 2;
    int result = EXIT_SUCCESS;
    for (int i = FIRST_PAIR; i + 1 < argc; i += 2) {
        const struct catena_key from = {argv[2], argv[i], strlen(argv[i])};
        const struct catena_key to = {argv[3], argv[i + 1], strlen(argv[i + 1])};
        enum catena_status status = strcmp(argv[1], "copy") == 0
                                        ? copy(client, &from, &to)
                                        : catena_rename(client, &from, &to, NULL, NULL, NULL);
        if (status != CATENA_OK) {
            (void)fprintf(stderr, "copy_object: %s\n", catena_error_text());
            result = EXIT_FAILURE;
        }
    }
    catena_close(client);
    return result;
}
