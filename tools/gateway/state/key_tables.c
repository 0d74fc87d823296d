#include "tools/gateway/state/key_tables.h"

#include <stdlib.h>

#include "tools/gateway/text/encode.h"

struct gw_key_table *gateway_keys_take(struct gateway *gateway, enum gw_key_source source)
{
    pthread_mutex_lock(&gateway->keys_mutex);
    struct gw_key_table *table = gateway->keys[source];
    atomic_fetch_add(&table->references, 1);
    pthread_mutex_unlock(&gateway->keys_mutex);
    return table;
}

void gateway_keys_drop(struct gw_key_table *table)
{
    if (table == NULL || atomic_fetch_sub(&table->references, 1) > 1)
        return;
    gw_signing_keys_free(table->signing_keys);
    gw_keys_free(table->keys);
    free(table);
}

void gateway_keys_replace(struct gateway *gateway, enum gw_key_source source, struct gw_keys *keys)
{
    struct gw_key_table *table = gw_zalloc(sizeof *table);
    atomic_init(&table->references, 1);
    table->keys = keys;
    table->signing_keys = gw_signing_keys_new();
    pthread_mutex_lock(&gateway->keys_mutex);
    struct gw_key_table *old = gateway->keys[source];
    gateway->keys[source] = table;
    pthread_mutex_unlock(&gateway->keys_mutex);
    gateway_keys_drop(old);
}
