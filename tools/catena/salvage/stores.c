#include "tools/catena/salvage/stores.h"

#include <cjson/cJSON.h>
#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/backup.h"
#include "base/store/recover/kv_recover.h"
#include "chainnode/core/format/gaps.h"
#include "tools/catena/common/local.h"

enum { CACHE_BYTES = 8 << 20, TEXT_BYTES = 512 };

static bool is_unaffected(void *context, unsigned family, struct slice key)
{
    return kv_recover_is_current(context, family, key);
}

static void add(struct stores *stores, struct kv_recover *reader, const struct source *node,
                bool is_retired)
{
    const struct kv_losses *losses = kv_recover_losses(reader);
    struct salvage_store store = {.kv = kv_recover_interface(reader),
                                  .node = node->identity.id,
                                  .incarnation = node->identity.incarnation,
                                  .is_retired = is_retired,
                                  .has_lost_writes = losses->has_lost_writes,
                                  .may_lack_files = losses->is_guess,
                                  .is_unaffected = is_unaffected,
                                  .context = reader};
    for (size_t i = 0; i < losses->range_count; i++)
        cn_gaps_add(&store.lost, losses->ranges[i].family, buf_slice(losses->ranges[i].from),
                    buf_slice(losses->ranges[i].to), true);
    stores->items = cli_realloc(stores->items, (stores->count + 1) * sizeof *stores->items);
    stores->items[stores->count++] = store;
}

static void add_unread(struct stores *stores, const struct source *node, const char *why)
{
    stores->unread =
        cli_realloc((void *)stores->unread, (stores->unread_count + 1) * sizeof *stores->unread);
    stores->unread[stores->unread_count++] = cli_format(
        "%s/store cannot be read (%s), so writes that only it had are missing", node->path, why);
}

/* Files that a repair has set aside have no values of their own. Free the result. */
static char *values_of(const struct sources *sources, const struct source *node, const char *store)
{
    const char *elsewhere = sources_values_of(sources, node);
    if (elsewhere != NULL)
        return cli_format("%s", elsewhere);
    char *own = cli_format("%s/values", store);
    if (local_is_directory(own))
        return own;
    free(own);
    return cli_format("%s/store/values", node->path);
}

static enum cli_exit open_store(struct stores *stores, const struct sources *sources,
                                const struct source *node, const char *name, const char *scratch,
                                struct report *report)
{
    char text[TEXT_BYTES] = "";
    char *path = cli_format("%s/%s", node->path, name);
    char *own_scratch = cli_format("%s/reader-%zu", scratch, stores->count);
    struct kv_store_options options = stores->families.options;
    struct kv_recover *reader = NULL;
    options.directory = path;
    char *values = values_of(sources, node, path);
    enum err err = !local_is_directory(path)
                       ? ERR_NOT_FOUND
                       : kv_recover_open(&options, values, own_scratch, &reader, text, sizeof text);
    enum cli_exit exit = CLI_OK;
    bool is_own = strcmp(name, "store") == 0;
    const char *why = text[0] != '\0' ? text : err_text(err);
    progress_clear(&report->progress);
    if (err == ERR_OK) {
        add(stores, reader, node, !is_own);
        if (is_own && kv_recover_losses(reader)->text[0] != '\0')
            cli_note(report->cli, "%s is damaged: %s", path, kv_recover_losses(reader)->text);
    } else if (err == ERR_NO_SPACE) {
        exit = cli_error(report->cli, CLI_NO_SPACE,
                         "no space in %s; make room and run the command again", scratch);
    } else if (err == ERR_ACCESS || err == ERR_SHORTAGE) {
        exit = cli_error(report->cli, CLI_FAILED, "cannot read %s: %s (%s)", path, err_text(err),
                         text);
    } else {
        if (err != ERR_NOT_FOUND)
            cli_warn(report->cli, "%s is left out: %s", path, why);
        /* A foreign store without a node's identity is a master's. */
        if (is_own && (err != ERR_NOT_OURS || node->identity.id != 0))
            add_unread(stores, node, why);
    }
    free(values);
    free(own_scratch);
    free(path);
    return exit;
}

/* A repair leaves the store that it has replaced, or has not finished, beside the real one. */
static int is_other_store(const struct dirent *entry)
{
    return strncmp(entry->d_name, "store", strlen("store")) == 0 &&
           strcmp(entry->d_name, "store") != 0;
}

enum cli_exit stores_open(struct stores *stores, const struct sources *sources, const char *scratch,
                          struct report *report)
{
    enum cli_exit exit = CLI_OK;
    *stores = (struct stores){0};
    families_layout("", CACHE_BYTES, 0, &stores->families);
    for (size_t i = 0, step = 0; i < sources->count && !interrupt_seen(); i++) {
        const struct source *node = &sources->items[i];
        struct dirent **entries = NULL;
        if (!node->is_node)
            continue;
        report_step(report, "checking node", ++step, sources->node_count);
        if (exit == CLI_OK)
            exit = open_store(stores, sources, node, "store", scratch, report);
        int count = scandir(node->path, &entries, is_other_store, alphasort);
        if (count < 0)
            cli_warn(report->cli, "cannot look for older stores in %s: %s", node->path,
                     strerror(errno));
        for (int j = 0; j < count; j++) {
            if (exit == CLI_OK)
                exit = open_store(stores, sources, node, entries[j]->d_name, scratch, report);
            free(entries[j]);
        }
        free((void *)entries);
    }
    return exit;
}

void stores_add_backup(const struct sources *sources, struct salvage_cluster *cluster)
{
    struct backup newest = {0};
    for (size_t i = 0; i < sources->count; i++) {
        struct backup backup;
        if (sources->items[i].backup != NULL &&
            backup_open(buf_slice(sources->items[i].backup), &backup) == ERR_OK &&
            backup.index > newest.index)
            newest = backup;
    }
    if (newest.index == 0)
        return;
    cJSON *root =
        cJSON_ParseWithLength((const char *)newest.description.data, newest.description.length);
    const cJSON *buckets = cJSON_GetObjectItemCaseSensitive(root, "buckets");
    for (const cJSON *at = buckets != NULL ? buckets->child : NULL; at != NULL; at = at->next) {
        const char *name = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(at, "name"));
        double id = cJSON_GetNumberValue(cJSON_GetObjectItemCaseSensitive(at, "id"));
        if (name != NULL && id >= 1 && id < (double)INT64_MAX)
            salvage_catalog_name(&cluster->catalog, (uint64_t)id, slice_of_text(name));
    }
    salvage_cluster_expect(
        cluster, (uint32_t)cJSON_GetArraySize(cJSON_GetObjectItemCaseSensitive(root, "chains")));
    cJSON_Delete(root);
}

void stores_note_absent(const struct cli *cli, const struct salvage_cluster *cluster)
{
    static char mark;
    struct map seen = {0};
    struct text absent = {0};
    for (size_t i = 0; i < cluster->store_count; i++)
        (void)map_put(&seen, cluster->stores[i].node, &mark);
    for (uint32_t chain = 0; chain < cluster->chain_count; chain++) {
        const struct salvage_config *config = map_get(&cluster->catalog.configs, chain);
        for (uint32_t i = 0; config != NULL && i < config->members_count; i++)
            if (map_put(&seen, config->members[i].node, &mark) == NULL)
                text_append(&absent, "%s%u", absent.length > 0 ? ", " : "",
                            config->members[i].node);
    }
    if (absent.length > 0)
        cli_note(cli,
                 "these nodes are not among the directories: %s. If they ran longer than all "
                 "others, their last writes are missing unnoticed",
                 text_cstr(&absent));
    text_release(&absent);
    map_release(&seen);
}

void stores_report_unread(const struct stores *stores, struct report *report)
{
    for (size_t i = 0; i < stores->unread_count; i++)
        report_gap(report,
                   &(struct salvage_gap){.reason = stores->unread[i], .chain = SALVAGE_NO_CHAIN});
}

void stores_close(struct stores *stores)
{
    for (size_t i = 0; i < stores->count; i++) {
        kv_recover_close(stores->items[i].context);
        cn_gaps_release(&stores->items[i].lost);
    }
    free(stores->items);
    for (size_t i = 0; i < stores->unread_count; i++)
        free(stores->unread[i]);
    free((void *)stores->unread);
}
