#include "tools/gateway/state/keys_refresh.h"

#include <stdlib.h>

#include "base/daemon/log.h"
#include "base/paused.h"
#include "base/system/clock.h"
#include "tools/gateway/state/alarms.h"
#include "tools/gateway/state/key_tables.h"
#include "tools/gateway/state/ticker.h"
#include "tools/gateway/text/encode.h"

enum { REFRESH_EVERY_US = 1000000, SILENCE_US = 2000000 };

struct gw_keys_refresh {
    struct gateway *gateway;
    uint64_t version; /* of the table that is in force */
    struct catena_table_position position;
    bool has_failed; /* since it was last current: said once */
    struct gw_ticker *ticker;
};

static void install(struct gw_keys_refresh *refresh, const struct catena_key_changes *changes)
{
    const struct catena_key_table *table = &changes->table;
    struct gw_key_table *previous = gateway_keys_take(refresh->gateway, GW_KEYS_OF_MASTERS);
    struct gw_keys *keys = changes->is_whole ? gw_keys_of_masters(table, previous->keys)
                                             : gw_keys_changed(previous->keys, table);
    atomic_store(&refresh->gateway->is_closed, gw_keys_find(keys, PAUSED_S3_ID) != NULL);
    gateway_keys_replace(refresh->gateway, GW_KEYS_OF_MASTERS, keys);
    gateway_keys_drop(previous);
    if (table->version != refresh->version)
        log_info("keys_changed", "version=%llu keys=%zu", (unsigned long long)table->version,
                 gw_keys_count(keys));
    refresh->version = table->version;
}

static void note_failure(struct gw_keys_refresh *refresh)
{
    if (refresh->has_failed)
        return;
    refresh->has_failed = true;
    struct text detail;
    text_init(&detail);
    text_append_escaped(&detail, slice_of_text(catena_error_text()));
    log_warning("keys_not_refreshed", "error=\"%s\"", text_cstr(&detail));
    text_release(&detail);
}

/* Older masters send all keys or, if none has changed, nothing. */
static enum catena_status fetch(struct gw_keys_refresh *refresh, struct catena_key_changes *changes)
{
    struct catena_client *client = refresh->gateway->client;
    enum catena_status status = catena_key_changes_get(client, refresh->position, changes);
    if (status != CATENA_UNSUPPORTED)
        return status;
    status = catena_key_table_get(client, true, refresh->version, &changes->table);
    changes->is_whole = changes->table.version != refresh->version;
    return status;
}

/* R155. Masters whose keys are paused refuse the table, but the keys of a file still work. */
static void ask_if_closed(struct gateway *gateway)
{
    struct catena_key_table flag = {0};
    if (catena_key_table_get_one(gateway->client, PAUSED_S3_ID, &flag) == CATENA_OK)
        atomic_store(&gateway->is_closed, flag.count > 0);
    catena_key_table_release(&flag);
}

static void ask(void *context)
{
    struct gw_keys_refresh *refresh = context;
    struct gateway *gateway = refresh->gateway;
    struct catena_key_changes changes = {0};
    uint64_t asked_us = clock_monotonic_us(); /* the answer is at least as new as the question */
    enum catena_status status = fetch(refresh, &changes);
    if (status != CATENA_OK) {
        note_failure(refresh);
        if (status == CATENA_INVALID)
            ask_if_closed(gateway);
        return;
    }
    if (changes.is_whole || changes.table.count > 0)
        install(refresh, &changes);
    refresh->position = changes.position;
    catena_key_table_release(&changes.table);
    refresh->has_failed = false;
    atomic_store(&gateway->keys_asked_us, asked_us);
    gw_alarms_report(gateway); /* the leader has just answered */
}

struct gw_keys_refresh *gw_keys_refresh_start(struct gateway *gateway)
{
    struct gw_keys_refresh *refresh = gw_zalloc(sizeof *refresh);
    refresh->gateway = gateway;
    ask(refresh);
    refresh->ticker = gw_ticker_start(REFRESH_EVERY_US, ask, refresh);
    if (refresh->ticker == NULL) {
        free(refresh);
        return NULL;
    }
    return refresh;
}

void gw_keys_refresh_stop(struct gw_keys_refresh *refresh)
{
    if (refresh == NULL)
        return;
    gw_ticker_stop(refresh->ticker);
    free(refresh);
}

bool gw_keys_are_current(struct gateway *gateway)
{
    uint64_t asked_us = atomic_load(&gateway->keys_asked_us);
    return asked_us != 0 && clock_monotonic_us() - asked_us <= gateway->config.keys_max_age_us;
}

bool gw_masters_answer(struct gateway *gateway)
{
    uint64_t asked_us = atomic_load(&gateway->keys_asked_us);
    return asked_us != 0 && clock_monotonic_us() - asked_us <= SILENCE_US;
}
