#include "chainnode/io/own_disk.h"

#include <sys/stat.h>

#include "base/daemon/identity.h"
#include "base/daemon/log.h"
#include "chainnode/io/node.h"

static bool is_on_root_file_system(const char *directory)
{
    struct stat own;
    struct stat root;
    return stat(directory, &own) == 0 && stat("/", &root) == 0 && own.st_dev == root.st_dev;
}

void own_disk_log_if_empty(const struct identity *identity)
{
    if (!uuid_is_zero(&identity->disk))
        return;
    log_warning("empty_directory",
                "dir=%s on_root_file_system=%s text=\"the node starts without data. That is "
                "expected for a new node or a replaced disk. If its disk is not mounted: stop the "
                "node, mount the disk, start the node\"",
                identity->directory,
                is_on_root_file_system(identity->directory) ? "true" : "false");
}

void own_disk_on_reply(struct node *node, const struct wire_beat_reply *reply)
{
    const struct identity *identity = node->identity;
    char text[sizeof node->halt_text] = "";
    if (node->is_halted || node->is_ready || reply->err != ERR_WRONG_DISK ||
        reply->incarnation != identity->incarnation ||
        reply->incarnation_above <= identity->incarnation || reply->incarnation_above > INT64_MAX)
        return;
    enum err err = identity_skip_past(identity, reply->incarnation_above, text, sizeof text);
    node->is_renumbered = err == ERR_OK;
    if (err == ERR_OK)
        log_warning("former_disk",
                    "dir=%s text=\"this node ran on another disk meanwhile; it restarts and "
                    "rejoins with this one\"",
                    identity->directory);
    node_halt(node, err == ERR_OK ? ERR_WRONG_DISK : err, text);
}
