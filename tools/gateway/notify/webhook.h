/* POSTs of JSON to a target, by libcurl. A few are under way at once, each in a *lane*, where one
 * is sent only when the one before has been answered with 2xx. Connections stay open between calls.
 * A webhook belongs to one thread. */
#ifndef CATENA_TOOLS_GATEWAY_NOTIFY_WEBHOOK_H
#define CATENA_TOOLS_GATEWAY_NOTIFY_WEBHOOK_H

#include "tools/gateway/notify/targets.h"

enum { WEBHOOK_LANES = 4, WEBHOOK_TIMEOUT_MS = 30000 };

struct webhook;

struct webhook_source {
    /* Appends the lane's first message that is not delivered. False: it has none. */
    bool (*peek)(void *context, unsigned lane, struct text *body);
    void (*delivered)(void *context, unsigned lane);
    /* Asked ten times a second at least. True: what is under way is broken off. */
    bool (*is_cancelled)(void *context);
    void *context;
};

/* Once, before the first webhook. False: libcurl cannot be used. */
bool webhooks_init(void);
struct webhook *webhook_new(void);
/* Until each lane is empty or has failed, or it is cancelled. False: one has failed, and `problem`
 * says why. */
bool webhook_post(struct webhook *webhook, const struct gw_target *target,
                  const struct webhook_source *source, struct text *problem);
void webhook_free(struct webhook *webhook);

#endif
