/* Linked into a copy of `catena`: another process writes to the file $MEDDLE_FILE at the worst
 * moment. MEDDLE_READS=N: right after each of the first N readings of a file that is uploaded.
 * MEDDLE_PLAN: right after a sync has decided what to remove. */
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/contract.h"
#include "tools/catena/copy/sync_target.h"
#include "tools/catena/copy/upload.h"

/* The names are those of the linker's --wrap. */
__typeof__(upload_confirm) __real_upload_confirm, __wrap_upload_confirm;
__typeof__(sync_check_removals) __real_sync_check_removals, __wrap_sync_check_removals;

static void write_digit(int flags, unsigned number)
{
    const char *path = getenv("MEDDLE_FILE");
    char digit = (char)('0' + number % 10);
    INVARIANT(path != NULL);
    int fd = open(path, O_WRONLY | O_CLOEXEC | flags);
    INVARIANT(fd >= 0 && write(fd, &digit, 1) == 1);
    (void)close(fd);
}

/* The first byte becomes the number of the reading. */
bool __wrap_upload_confirm(struct upload *upload, uint64_t length, uint64_t checksum)
{
    static unsigned readings;
    const char *most = getenv("MEDDLE_READS");
    if (most != NULL && ++readings <= strtoul(most, NULL, 10))
        write_digit(0, readings);
    return __real_upload_confirm(upload, length, checksum);
}

enum cli_exit __wrap_sync_check_removals(const struct copy *copy, const struct sync *sync)
{
    if (getenv("MEDDLE_PLAN") != NULL)
        write_digit(O_APPEND, 0);
    return __real_sync_check_removals(copy, sync);
}
