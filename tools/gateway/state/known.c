#include "tools/gateway/state/known.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/buf.h"
#include "base/daemon/known_masters.h"
#include "base/daemon/log.h"
#include "base/hash.h"
#include "base/system/file.h"
#include "base/text.h"
#include "tools/gateway/state/ticker.h"
#include "tools/gateway/text/encode.h"

enum { LOOK_EVERY_US = 2000000, ERROR_BYTES = 1024 };

struct gw_known {
    char *directory; /* NULL: there is none */
    char *path;
    struct known_masters masters;
    struct catena_client *client;
    struct gw_ticker *ticker;
    bool has_failed; /* said once */
};

/* The caller frees the path. */
static char *join(const char *directory, const char *name)
{
    struct text text;
    text_init(&text);
    text_append(&text, "%s/%s", directory, name);
    return text.data;
}

static const char *environment(const char *name)
{
    const char *value = getenv(name);
    return value == NULL || value[0] != '/' ? NULL : value;
}

static char *usual_directory(void)
{
    const char *own = environment("STATE_DIRECTORY"); /* systemd's; the first of several */
    const char *state = environment("XDG_STATE_HOME");
    const char *home = environment("HOME");
    if (own != NULL)
        return gw_copy_bytes(own, strcspn(own, ":"));
    if (state != NULL)
        return join(state, "catena");
    return home == NULL ? NULL : join(home, ".local/state/catena");
}

struct gw_known *gw_known_new(const char *directory, const char *masters)
{
    struct gw_known *known = mem_calloc(1, sizeof *known);
    char name[32];
    if (masters[0] == '\0')
        masters = getenv("CATENA_MASTERS") == NULL ? "" : getenv("CATENA_MASTERS");
    known->directory = directory[0] == '\0' ? usual_directory() : gw_copy(directory);
    if (known->directory == NULL)
        return known;
    (void)snprintf(name, sizeof name, "masters-%016llx",
                   (unsigned long long)hash_bytes(slice_of_text(masters), 0));
    known->path = join(known->directory, name);
    enum err err = known_masters_read(known->path, &known->masters);
    if (err != ERR_OK)
        known->masters = (struct known_masters){0};
    if (err != ERR_OK && err != ERR_NOT_FOUND)
        log_warning("known_masters_ignored", "file=%s text=\"%s\"", known->path, err_text(err));
    return known;
}

/* The cluster that the client has reached, and where its masters are. */
static bool look(struct catena_client *client, struct known_masters *ret_masters)
{
    char cluster[CATENA_CLUSTER_TEXT_SIZE];
    char *list = NULL;
    if (catena_masters_get(client, cluster, &list) != CATENA_OK)
        return false;
    *ret_masters = (struct known_masters){0};
    bool is_good = uuid_parse(cluster, &ret_masters->cluster) && list[0] != '\0' &&
                   text_format(ret_masters->list, sizeof ret_masters->list, "%s", list) != NULL;
    free(list);
    return is_good;
}

static enum catena_status open_known(struct gw_known *known, const struct catena_options *options,
                                     struct catena_client **ret_client)
{
    struct catena_options by_list = *options;
    struct known_masters found;
    by_list.masters = known->masters.list;
    enum catena_status status = catena_open(&by_list, ret_client);
    if (status != CATENA_OK)
        return status;
    if (look(*ret_client, &found) && uuid_equal(&found.cluster, &known->masters.cluster)) {
        log_info("masters_have_moved", "file=%s text=\"%s\"", known->path, known->masters.list);
        return CATENA_OK;
    }
    log_warning("known_masters_ignored", "file=%s text=\"%s\"", known->path,
                "another cluster's masters are there now");
    catena_close(*ret_client);
    *ret_client = NULL;
    return CATENA_WRONG_CLUSTER;
}

enum catena_status gw_known_open(struct gw_known *known, const struct catena_options *options,
                                 struct catena_client **ret_client)
{
    enum catena_status status = catena_open(options, ret_client);
    bool is_away = status == CATENA_UNREACHABLE || status == CATENA_TIMEOUT;
    if (!is_away || known->masters.list[0] == '\0')
        return status;
    if (open_known(known, options, ret_client) == CATENA_OK)
        return CATENA_OK;
    return catena_open(options, ret_client); /* once more: its error is the one to tell */
}

static void write_down(void *context)
{
    struct gw_known *known = context;
    struct known_masters now;
    if (!look(known->client, &now) || known_masters_equal(&now, &known->masters))
        return;
    enum err err = directory_make(known->directory);
    if (err == ERR_OK)
        err = known_masters_write(known->path, &now);
    if (err == ERR_OK)
        known->masters = now;
    else if (!known->has_failed)
        log_warning("masters_not_kept", "file=%s text=\"%s\"", known->path, err_text(err));
    known->has_failed = err != ERR_OK;
}

void gw_known_follow(struct gw_known *known, struct catena_client *client)
{
    known->client = client;
    if (known->directory == NULL)
        return;
    write_down(known);
    known->ticker = gw_ticker_start(LOOK_EVERY_US, write_down, known);
}

const char *gw_known_directory(const struct gw_known *known)
{
    return known->directory;
}

void gw_known_free(struct gw_known *known)
{
    if (known == NULL)
        return;
    gw_ticker_stop(known->ticker);
    mem_free(known->directory);
    mem_free(known->path);
    mem_free(known);
}
