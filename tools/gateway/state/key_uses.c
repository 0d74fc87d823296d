#include "tools/gateway/state/key_uses.h"

#include <stdlib.h>

#include "base/system/clock.h"
#include "tools/gateway/state/keys_refresh.h"
#include "tools/gateway/state/ticker.h"
#include "tools/gateway/text/encode.h"

enum {
    KEY_USE_RESOLUTION_US = 300 * 1000 * 1000,
    KEY_USES_EVERY_US = 5 * 1000 * 1000,
    PENDING_MAX = 2 * CATENA_ACCESS_KEYS_MAX, /* a key can appear again after the table changed */
};

struct gw_key_uses {
    struct gateway *gateway;
    struct gw_ticker *ticker;
    pthread_mutex_t mutex;
    size_t count;
    struct catena_key_use pending[PENDING_MAX]; /* requests only append */
};

void gw_key_uses_note(struct gw_key_uses *uses, const struct gw_key *key)
{
    if (!gw_key_claim_report(key, clock_monotonic_us(), KEY_USE_RESOLUTION_US))
        return;
    struct catena_key_use use = {.created_ms = gw_key_created_ms(key), .used_ms = clock_wall_ms()};
    (void)text_format(use.id, sizeof use.id, "%s", gw_key_name(key));
    pthread_mutex_lock(&uses->mutex);
    if (uses->count < PENDING_MAX)
        uses->pending[uses->count++] = use;
    pthread_mutex_unlock(&uses->mutex);
}

/* A batch that fails is sent again, unless the masters cannot store it yet. With TLS, older ones
 * refuse the unknown operation as one for operators. */
static void report(void *context)
{
    struct gw_key_uses *uses = context;
    pthread_mutex_lock(&uses->mutex);
    size_t count = uses->count;
    pthread_mutex_unlock(&uses->mutex);
    if (count == 0 || !gw_masters_answer(uses->gateway))
        return;
    enum catena_status status = catena_key_uses_report(uses->gateway->client, uses->pending, count);
    if (status != CATENA_OK && status != CATENA_UNSUPPORTED && status != CATENA_INVALID)
        return;
    pthread_mutex_lock(&uses->mutex);
    uses->count -= count;
    memmove(uses->pending, uses->pending + count, uses->count * sizeof *uses->pending);
    pthread_mutex_unlock(&uses->mutex);
}

struct gw_key_uses *gw_key_uses_start(struct gateway *gateway)
{
    struct gw_key_uses *uses = gw_zalloc(sizeof *uses);
    uses->gateway = gateway;
    pthread_mutex_init(&uses->mutex, NULL);
    uses->ticker = gw_ticker_start(KEY_USES_EVERY_US, report, uses);
    if (uses->ticker != NULL)
        return uses;
    gw_key_uses_stop(uses);
    return NULL;
}

void gw_key_uses_stop(struct gw_key_uses *uses)
{
    if (uses == NULL)
        return;
    gw_ticker_stop(uses->ticker);
    report(uses);
    pthread_mutex_destroy(&uses->mutex);
    free(uses);
}
