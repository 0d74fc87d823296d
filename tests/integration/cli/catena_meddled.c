/* Linked into a copy of `catena`: another process writes to the file $MEDDLE_FILE at the worst
 * moment. MEDDLE_READS=N: right after each of the first N readings of a file that is uploaded.
 * MEDDLE_PLAN: right after a sync has decided what to remove.
 * MEDDLE_INTERRUPT: the user presses Ctrl-C at that moment, or right after `admin stop` has given
 * its order. */
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/contract.h"
#include "tools/catena/copy/sync_target.h"
#include "tools/catena/copy/upload.h"

/* The names are those of the linker's --wrap. */
__typeof__(upload_confirm) __real_upload_confirm, __wrap_upload_confirm;
__typeof__(sync_check_removals) __real_sync_check_removals, __wrap_sync_check_removals;
__typeof__(catena_admin_stop) __real_catena_admin_stop, __wrap_catena_admin_stop;

static void interrupt_if_wanted(void)
{
    if (getenv("MEDDLE_INTERRUPT") != NULL)
        (void)raise(SIGINT);
}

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
    interrupt_if_wanted();
    return __real_sync_check_removals(copy, sync);
}

enum catena_status __wrap_catena_admin_stop(struct catena_client *client)
{
    enum catena_status status = __real_catena_admin_stop(client);
    interrupt_if_wanted();
    return status;
}
