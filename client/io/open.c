/* catena_open and catena_close. */
#include <stdlib.h>
#include <string.h>

#include "base/contract.h"
#include "base/system/host.h"
#include "base/tls/tls.h"
#include "client/io/call.h"
#include "client/io/client.h"
#include "client/io/engine.h"
#include "client/io/status.h"
#include "client/io/target.h"
#include "wire/transport/forks.h"
#include "wire/transport/runtime.h"
#include "wire/transport/thread_room.h"

enum {
    DEFAULT_TIMEOUT_MS = 30000,
    DEFAULT_WINDOW_BYTES = CL_WINDOW_BYTES,
    DEFAULT_REQUESTS_MAX = 1024,
    ADDRESSES_MAX = 16,
};

static void free_addresses(struct catena_client *client)
{
    for (uint32_t i = 0; i < client->addresses_count; i++)
        mem_free(client->addresses[i]);
    mem_free(client->addresses);
}

static bool is_separator(char c)
{
    return c == ',' || c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

/* "host:port": a host, a colon, and a number of 1 to 65535. */
static bool address_is_valid(const char *address)
{
    const char *colon = strrchr(address, ':');
    if (colon == NULL || colon == address || strlen(address) > BOUND_ADDRESS_BYTES)
        return false;
    unsigned long port = 0;
    for (const char *digit = colon + 1; *digit != '\0'; digit++) {
        if (*digit < '0' || *digit > '9' || port > 65535)
            return false;
        port = port * 10 + (unsigned long)(*digit - '0');
    }
    return port >= 1 && port <= 65535;
}

static enum catena_status parse_addresses(struct catena_client *client, const char *list)
{
    client->addresses = mem_calloc(ADDRESSES_MAX, sizeof *client->addresses);
    const char *cursor = list;
    while (*cursor != '\0') {
        while (is_separator(*cursor))
            cursor++;
        size_t length = 0;
        while (cursor[length] != '\0' && !is_separator(cursor[length]))
            length++;
        if (length == 0)
            break;
        if (client->addresses_count == ADDRESSES_MAX)
            return fail_text(CATENA_INVALID, "more than %d masters are listed", ADDRESSES_MAX);
        char *address = mem_alloc(length + 1);
        memcpy(address, cursor, length);
        address[length] = '\0';
        client->addresses[client->addresses_count++] = address;
        if (!address_is_valid(address))
            return fail_text(CATENA_INVALID, "\"%s\" is not the address of a master (host:port)",
                             address);
        cursor += length;
    }
    if (client->addresses_count == 0)
        return fail_text(CATENA_INVALID, "the list of masters is empty");
    return CATENA_OK;
}

/* The one that was given; if none was, what is known of the masters. */
static enum catena_status read_certificate(struct catena_client *client, const char *path)
{
    struct text why;
    if (path == NULL)
        path = getenv("CATENA_CERTIFICATE");
    if (path != NULL && path[0] == '\0')
        return CATENA_OK;
    text_init(&why);
    bool is_good;
    if (path == NULL) {
        is_good = known_find(&client->known, client->addresses, client->addresses_count,
                             &client->tls, &why);
    } else {
        client->tls = tls_new(path, TLS_DIAL, &why);
        is_good = client->tls != NULL;
    }
    enum catena_status status =
        is_good ? CATENA_OK : fail_text(CATENA_INVALID, "the certificate %s", text_cstr(&why));
    text_release(&why);
    return status;
}

static enum catena_status configure(struct catena_client *client,
                                    const struct catena_options *options)
{
    struct catena_options defaults = CATENA_OPTIONS_INIT;
    /* Programs of earlier releases know the first members only. */
    size_t size = options == NULL ? sizeof defaults : options->struct_size;
    if (size < offsetof(struct catena_options, memory_bytes) || size > sizeof defaults)
        return fail_text(CATENA_INVALID,
                         "begin options with CATENA_OPTIONS_INIT (struct_size is %zu)", size);
    if (options != NULL)
        memcpy(&defaults, options, size);
    options = &defaults;
    client->timeout_ms = options->timeout_ms == 0 ? DEFAULT_TIMEOUT_MS : options->timeout_ms;
    client->assembly_patience_us = ASSEMBLY_PATIENCE_US;
    client->window_bytes =
        options->window_bytes == 0 ? DEFAULT_WINDOW_BYTES : options->window_bytes;
    client->requests_max =
        options->requests_max == 0 ? DEFAULT_REQUESTS_MAX : options->requests_max;
    memory_init(&client->memory, options->memory_bytes);
    client->knows_encrypted = options->knows_encrypted;
    client->fail_fast_ms = options->fail_fast_ms;
    client->may_lack_quorum = options->may_lack_quorum;
    client->host_user = options->reads_directly ? host_user_id() : 0;
    client->round_ended = options->round_ended;
    client->round_context = options->round_context;
    const char *masters = options->masters != NULL ? options->masters : getenv("CATENA_MASTERS");
    if (masters == NULL)
        return fail_text(CATENA_INVALID,
                         "no masters: give their addresses or set CATENA_MASTERS to "
                         "\"host:port,host:port\"");
    enum catena_status status = parse_addresses(client, masters);
    if (status != CATENA_OK)
        return status;
    forks_block();
    status = read_certificate(client, options->certificate);
    forks_unblock();
    return status;
}

static enum catena_status prepare_runtime(void)
{
    struct text why;
    text_init(&why);
    enum catena_status status = transport_runtime_prepare(&why)
                                    ? CATENA_OK
                                    : fail_text(CATENA_UNSUPPORTED, "%s", text_cstr(&why));
    text_release(&why);
    return status;
}

static struct catena_client *client_new(void)
{
    struct catena_client *client = mem_calloc(1, sizeof *client);
    pthread_mutex_init(&client->mutex, NULL);
    pthread_mutex_init(&client->engine, NULL);
    pthread_cond_init(&client->slots_freed, NULL);
    pthread_cond_init(&client->memory_freed, NULL);
    list_init(&client->queue);
    client->next_number = 1;
    client->forks = forks_count();
    return client;
}

static void client_free(struct catena_client *client)
{
    free_addresses(client);
    forks_block();
    tls_free(client->tls);
    forks_unblock();
    mem_free(client->cancels);
    pthread_cond_destroy(&client->slots_freed);
    pthread_cond_destroy(&client->memory_freed);
    pthread_mutex_destroy(&client->engine);
    pthread_mutex_destroy(&client->mutex);
    mem_free(client);
}

static enum catena_status wait_for_map(struct catena_client *client)
{
    struct wait wait;
    wait_init(&wait, client);
    wait.call.submit.kind = CL_OP_MAP;
    wait.call.submit.may_lack_quorum = client->may_lack_quorum;
    wait.call.submit.deadline_us = deadline_after(client, 0);
    return wait_finish(&wait);
}

struct places {
    char *cluster;
    struct text masters;
};

static void take_places(struct wait *wait, const struct call_end *end)
{
    struct places *places = wait->context;
    const struct cl_map *map = cl_core_map(wait->client->core);
    (void)end;
    (void)uuid_format(&map->cluster, places->cluster);
    for (uint32_t i = 0; i < map->masters_count; i++)
        if (map->masters[i].address[0] != '\0')
            text_append(&places->masters, "%s%s", places->masters.length == 0 ? "" : ",",
                        map->masters[i].address);
}

enum catena_status catena_masters_get(struct catena_client *client,
                                      char cluster[CATENA_CLUSTER_TEXT_SIZE], char **ret_masters)
{
    if (client == NULL || cluster == NULL || ret_masters == NULL)
        return fail_text(CATENA_INVALID, "an argument is NULL");
    enum catena_status status = check_may_block(client);
    if (status != CATENA_OK)
        return status;
    struct places places = {.cluster = cluster};
    struct wait wait;
    text_init(&places.masters);
    wait_init(&wait, client);
    wait.take = take_places;
    wait.context = &places;
    wait.call.submit.kind = CL_OP_MAP; /* done at once: there is one since catena_open */
    wait.call.submit.deadline_us = deadline_after(client, 0);
    status = wait_finish(&wait);
    if (status == CATENA_OK)
        *ret_masters = strdup(text_cstr(&places.masters));
    text_release(&places.masters);
    if (status == CATENA_OK && *ret_masters == NULL)
        return fail_text(CATENA_INTERNAL, "out of memory");
    return status;
}

enum catena_status catena_open(const struct catena_options *options,
                               struct catena_client **ret_client)
{
    if (ret_client == NULL)
        return fail_text(CATENA_INVALID, "ret_client is NULL");
    struct catena_client *client = client_new();
    enum catena_status status = configure(client, options);
    if (status == CATENA_OK)
        status = prepare_runtime();
    char why[THREAD_ROOM_TEXT_BYTES];
    if (status == CATENA_OK && !thread_room_is_there(1, why))
        status = fail_text(CATENA_INTERNAL, "%s", why);
    if (status == CATENA_OK && engine_start(client) != ERR_OK)
        status = fail_text(CATENA_INTERNAL, "the library's thread or transport could not be "
                                            "started; is there memory left?");
    if (status != CATENA_OK) {
        client_free(client);
        return status;
    }
    status = wait_for_map(client);
    if (status != CATENA_OK) {
        char text[CL_TEXT_BYTES]; /* closing must not replace it */
        (void)text_format(text, sizeof text, "%s", catena_error_text());
        engine_stop(client);
        if (client->known.refusal[0] != '\0')
            (void)text_format(text, sizeof text, "%s", client->known.refusal);
        client_free(client);
        return fail_text(status, "%s", text);
    }
    *ret_client = client;
    return succeed();
}

const char *catena_remark(const struct catena_client *client)
{
    return client->known.remark;
}

void catena_close(struct catena_client *client)
{
    if (client == NULL || client_is_inherited(client))
        return;
    PRE(!engine_is_this_thread(client));
    engine_stop(client);
    client_free(client);
}
