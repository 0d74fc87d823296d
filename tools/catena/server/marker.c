#include "tools/catena/server/marker.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/daemon/log.h"
#include "base/hash.h"
#include "base/system/file.h"
#include "base/system/home.h"
#include "tools/catena/server/mounts.h"

/* A marker has "whole " or "part " (see struct mount), the mount point, and a line feed. */
enum { MARKER_BYTES_MAX = PATH_MAX + 16 };

/* `path` is in `folder`. False: this user has no place for markers. */
static bool find(const char *directory, char folder[HOME_PATH_SIZE], char path[PATH_MAX])
{
    const char *state = getenv("STATE_DIRECTORY"); /* systemd's; the first of several */
    if (state != NULL && state[0] == '/')
        text_format(folder, HOME_PATH_SIZE, "%.*s/.catena", (int)strcspn(state, ":"), state);
    else if (home_directory(folder) == NULL)
        return false;
    text_format(path, PATH_MAX, "%s/mount-%016llx", folder,
                (unsigned long long)hash_bytes(slice_of_text(directory), 0));
    return true;
}

void marker_store(const char *directory)
{
    char folder[HOME_PATH_SIZE];
    char path[PATH_MAX];
    char text[MARKER_BYTES_MAX];
    struct mount mount;
    if (!find(directory, folder, path) || !mount_find(directory, &mount))
        return;
    struct text gone = {0};
    marker_check(directory, &gone);
    if (gone.length > 0) {
        log_warning("disk_not_mounted",
                    "marker=%s text=\"this may be another cluster, on a bare mount point: mount "
                    "the disk, or delete the marker if the data has moved\"",
                    log_quote(slice_of_text(path), text, sizeof text));
        text_release(&gone);
        return;
    }
    if (strcmp(mount.point, "/") == 0) {
        (void)unlink(path);
        return;
    }
    (void)mkdir(folder, 0700);
    text_format(text, sizeof text, "%s %s\n", mount.is_whole ? "whole" : "part", mount.point);
    (void)file_write(path, slice_of_text(text));
}

/* Where fstab names the mount, that refusal comes first: removing the marker would not help. */
void marker_check(const char *directory, struct text *error)
{
    char folder[HOME_PATH_SIZE];
    char path[PATH_MAX];
    char text[MARKER_BYTES_MAX];
    struct buf *contents = NULL;
    struct mount mount;
    if (!find(directory, folder, path) || !mount_find(directory, &mount) ||
        mount_is_pending(directory, &mount, text) ||
        file_read(path, sizeof text, &contents) != ERR_OK)
        return;
    text_format(text, sizeof text, "%.*s", (int)contents->length, (const char *)contents->data);
    buf_unref(contents);
    text[strcspn(text, "\n")] = '\0';
    const char *point = text + strcspn(text, "/");
    if (!path_is_within(directory, point) || !mount_is_gone(point, text[0] == 'w', &mount))
        return;
    if (error->length == 0)
        text_append(error,
                    "%s is not mounted, but held %s when the server last ran: mount it. To "
                    "create a new, empty cluster without that disk, first run rm",
                    point, directory);
    text_append(error, " '%s'", path);
}
