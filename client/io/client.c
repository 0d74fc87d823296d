#include "client/io/client.h"

#include <string.h>
#include <sys/random.h>

#include "base/contract.h"
#include "client/io/status.h"
#include "wire/transport/forks.h"

bool client_is_inherited(const struct catena_client *client)
{
    return client != NULL && client->forks != forks_count();
}

enum catena_status check_not_inherited(const struct catena_client *client)
{
    if (client_is_inherited(client))
        return fail_text(CATENA_INVALID,
                         "the client was opened before fork() and belongs to the parent process; "
                         "open a new one in the child");
    return CATENA_OK;
}

void *bytes_copy(const void *bytes, size_t length)
{
    void *copy = mem_alloc(length + 1);
    if (length > 0)
        memcpy(copy, bytes, length);
    ((char *)copy)[length] = '\0';
    return copy;
}

uint64_t random_u64(void)
{
    uint64_t number = 0;
    while (getrandom(&number, sizeof number, 0) != (ssize_t)sizeof number)
        continue;
    return number;
}
