#include "chainnode/io/rebuild.h"

#include <string.h>
#include <unistd.h>

#include "base/bounds.h"
#include "base/contract.h"
#include "base/daemon/args.h"
#include "base/daemon/log.h"
#include "base/store/space/kv_space.h"
#include "base/system/file.h"
#include "base/text.h"
#include "chainnode/io/families.h"
#include "chainnode/io/recovery/replicas.h"

enum { FILE_BYTES_MAX = 4096, TEXT_BYTES = 1024 };

/* The order has a line for each chain: its number, after this word if it is kept. Older releases
 * ignore an order that has the word. */
#define KEPT "keep "

/* ---- the order ---- */

static const char *order_path(const char *directory, char path[FAMILIES_PATH_BYTES])
{
    return text_format(path, FAMILIES_PATH_BYTES, "%s/rebuild", directory);
}

enum err rebuild_order(const char *directory, const struct rebuild_chain *chains, uint32_t count)
{
    char path[FAMILIES_PATH_BYTES];
    struct text text;
    PRE(count <= REBUILD_CHAINS_MAX);
    text_init(&text);
    text_append(&text, "\n"); /* the file is never empty */
    for (uint32_t i = 0; i < count; i++)
        text_append(&text, "%s%u\n", chains[i].is_kept ? KEPT : "", chains[i].chain);
    enum err err = families_write_file(directory, order_path(directory, path),
                                       slice_of(text.data, text.length));
    text_release(&text);
    return err;
}

static bool read_order(const char *directory, struct recovery *recovery)
{
    char path[FAMILIES_PATH_BYTES];
    struct buf *contents = NULL;
    if (file_read(order_path(directory, path), FILE_BYTES_MAX, &contents) != ERR_OK)
        return false;
    char copy[FILE_BYTES_MAX + 1];
    memcpy(copy, contents->data, contents->length);
    copy[contents->length] = '\0';
    buf_unref(contents);
    char *save = NULL;
    for (char *line = strtok_r(copy, "\n", &save); line != NULL;
         line = strtok_r(NULL, "\n", &save)) {
        uint64_t chain = 0;
        bool is_kept = strncmp(line, KEPT, strlen(KEPT)) == 0;
        line += is_kept ? strlen(KEPT) : 0;
        if (recovery->order_count == REBUILD_CHAINS_MAX || !args_parse_u64(line, &chain) ||
            chain >= BOUND_CHAINS)
            return false;
        recovery->order[recovery->order_count++] = (struct rebuild_chain){(uint32_t)chain, is_kept};
    }
    return true;
}

/* ---- rebuilding ---- */

bool rebuild_keeps_states(const char *directory)
{
    struct families families;
    families_layout(directory, 0, 0, &families);
    return kv_rebuild_can_restore_vital(families.path);
}

/* ERR_NOT_FOUND: it is only a probe, and has found no reason. */
static enum err write_anew(struct recovery *recovery, const struct kv_store_options *options,
                           bool is_probe)
{
    enum err err =
        kv_rebuild_begin(options, &recovery->rebuild, recovery->text, recovery->text_size);
    if (err != ERR_OK)
        return is_probe ? ERR_NOT_FOUND : err;
    const struct kv_losses *losses = kv_rebuild_losses(recovery->rebuild);
    memcpy(recovery->result->damage, losses->text, sizeof losses->text);
    err = is_probe && !recovery_has_unsummed_losses(losses) ? ERR_NOT_FOUND
                                                            : recovery_mark_replicas(recovery);
    if (err == ERR_OK)
        return kv_rebuild_finish(recovery->rebuild, recovery->text, recovery->text_size);
    kv_rebuild_abandon(recovery->rebuild);
    return err;
}

enum err rebuild_run(const struct rebuild_options *options, struct rebuild_result *ret_result,
                     char *ret_text, size_t text_size)
{
    char path[FAMILIES_PATH_BYTES];
    struct families families;
    struct recovery recovery = {.cluster = options->cluster,
                                .result = ret_result,
                                .text = ret_text,
                                .text_size = text_size};
    *ret_result = (struct rebuild_result){0};
    families_layout(options->directory, options->cache_bytes, options->write_buffer_bytes,
                    &families);
    enum err err = ERR_OK;
    if (!kv_rebuild_is_whole(families.path)) { /* else a crash came before the swap's end */
        bool is_ordered = read_order(options->directory, &recovery);
        bool is_forced = options->cause == REBUILD_ANYWAY;
        if (!is_forced)
            err = kv_rebuild_is_due(families.path, &is_forced, ret_text, text_size);
        if (err != ERR_OK)
            return err;
        bool is_probe = !is_ordered && !is_forced;
        recovery.order_count = is_ordered ? recovery.order_count : 0;
        recovery.may_refuse = is_ordered && !is_forced;
        err = ERR_NOT_FOUND;
        if (!is_probe || options->cause == REBUILD_IF_STUCK) {
            families_make_all_space(options->directory);
            err = write_anew(&recovery, &families.options, is_probe);
        }
        ret_result->has_failed = err != ERR_OK && !(is_probe && err == ERR_NOT_FOUND);
        ret_result->lacked_space = err == ERR_NO_SPACE;
        if (err == ERR_NO_SPACE)
            kv_space_refused(options->directory);
        /* RocksDB would delete newer files, or the next start would drop all that is written. */
        if (ret_result->has_failed && (is_forced || kv_rebuild_is_whole(families.path)))
            return err;
    }
    if (err == ERR_OK) {
        err = kv_rebuild_swap(families.path, ret_text, text_size);
        if (err != ERR_OK)
            return err;
        ret_result->is_done = true;
    }
    (void)unlink(order_path(options->directory, path));
    return ERR_OK;
}

void rebuild_log(const char *directory, const struct rebuild_result *result, const char *failure)
{
    char text[TEXT_BYTES];
    char quoted[TEXT_BYTES];
    if (result->has_failed)
        log_error("store_not_written_anew", "unread_chains=%u text=%s", result->unread_count,
                  log_quote(slice_of_text(failure), quoted, sizeof quoted));
    if (!result->is_done)
        return;
    log_info("store_written_anew", "dir=%s", directory);
    if (result->damage[0] != '\0') {
        text_format(text, sizeof text,
                    "%s. Check the disk. Damaged files are kept in %.200s/store%s; you may delete "
                    "them once catena status --check passes",
                    result->damage, directory, KV_REBUILD_DAMAGED_SUFFIX);
        log_warning("store_recovered", "text=%s",
                    log_quote(slice_of_text(text), quoted, sizeof quoted));
    }
    if (result->incomplete_count > 0)
        log_error("replicas_incomplete",
                  "replicas=%u text=\"they may lack acknowledged writes, so they serve nothing "
                  "until other nodes have resynced them. If no other node has a replica, catena "
                  "status names the command that serves what is left\"",
                  result->incomplete_count);
}
