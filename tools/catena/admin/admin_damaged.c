#include "tools/catena/admin/admin_damaged.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "tools/catena/admin/copies_view.h"
#include "tools/catena/admin/scrub_view.h"
#include "tools/catena/common/name.h"
#include "tools/catena/common/progress.h"
#include "tools/shared/cluster_view.h"
#include "tools/shared/json.h"

/* A node looks up the names of lost chunks and records in the background. */
enum { NAMES_WAIT_MS = 5000, POLL_MS = 100 };
enum { LEVEL_GIVE_UP = 10 };

static bool has_unnamed(const struct catena_damaged_list *list)
{
    for (size_t i = 0; i < list->count; i++)
        if (list->items[i].kind == CATENA_DAMAGED_UNNAMED)
            return true;
    return list->is_searching;
}

static bool has_id(const struct catena_damaged *item)
{
    return item->id.epoch != 0 || item->id.lsn != 0;
}

enum state { STATE_REPAIRING, STATE_UNREADABLE, STATE_LOST };

static enum state state_of(const struct catena_damaged_list *list, size_t index)
{
    if (!list->items[index].is_lost)
        return STATE_REPAIRING;
    return list->awaited[index] != 0 ? STATE_UNREADABLE : STATE_LOST;
}

static void write_item(struct json *json, const struct catena_damaged_list *list, size_t index)
{
    static const char *const states[] = {"repairing", "unreadable", "lost"};
    static const char *const kinds[] = {"unnamed", "object", "upload", "records"};
    const struct catena_damaged *item = &list->items[index];
    const struct catena_damaged_snapshots snapshots = list->snapshots[index];
    char version[CATENA_VERSION_TEXT_SIZE];
    char id[CATENA_ID_TEXT_SIZE];
    json_object(json, NULL);
    json_text(json, "kind", kinds[item->kind]);
    json_text(json, "bucket", item->bucket);
    json_bytes(json, "key", item->key, item->key_length);
    json_text(json, "version", catena_version_format(item->version, version));
    if (has_id(item))
        json_text(json, "version_id", catena_id_format(item->id, id));
    if (item->kind == CATENA_DAMAGED_RECORDS) {
        json_text(json, "end_bucket", item->end_bucket);
        json_bytes(json, "end_key", item->end_key, item->end_key_length);
    }
    json_number(json, "chain", item->chain);
    json_array(json, "nodes");
    for (size_t i = 0; i < item->node_count; i++)
        json_number(json, NULL, item->nodes[i]);
    json_end(json);
    json_number(json, "pieces", item->pieces);
    json_bool(json, "lost", item->is_lost);
    json_text(json, "state", states[state_of(list, index)]);
    if (list->awaited[index] != 0)
        json_number(json, "waits_for_node", list->awaited[index]);
    json_bool(json, "coded", item->is_coded);
    json_array(json, "snapshots");
    for (size_t i = 0; i < snapshots.count; i++)
        json_text(json, NULL, snapshots.items[i].name);
    json_end(json);
    json_end(json);
}

/* Nodes list the corruption of serving replicas only. Returns how many other copies are corrupt. */
static size_t count_out_of_service(const struct catena_cluster *cluster)
{
    size_t count = 0;
    for (size_t i = 0; i < cluster->scrub_count; i++) {
        const struct catena_scrub *scrub = &cluster->scrubs[i];
        for (size_t j = 0; j < scrub->damage_count; j++) {
            enum view_repair repair = view_repair(cluster, scrub->node, &scrub->damages[j]);
            count += repair == VIEW_COPYING || repair == VIEW_SET_ASIDE;
        }
    }
    return count;
}

/* Whether the copy was a replica of its chain, which now waits because it is incomplete (R136). One
 * that only has gaps is counted, and starts its chain by itself. */
static bool is_waiting(const struct catena_cluster *cluster, const struct catena_copy *copy)
{
    if (copy->state != CATENA_COPY_STALE || !copy->is_incomplete || copy->is_counted ||
        copy->chain >= cluster->chain_count)
        return false;
    const struct catena_chain *chain = &cluster->chains[copy->chain];
    for (size_t i = 0; i < view_serving_count(chain); i++)
        if (chain->members[i].node == copy->node)
            return !view_chain_lives(cluster, chain);
    return false;
}

/* Prints a line for each such copy, unless the output is JSON. Returns the number of chains. */
static size_t list_waiting(const struct cli *cli, const struct catena_cluster *cluster,
                           const struct catena_copies *copies)
{
    size_t chains = 0;
    const struct catena_copy *last = NULL;
    for (size_t i = 0; i < copies->count; i++) {
        const struct catena_copy *copy = &copies->items[i];
        if (!is_waiting(cluster, copy))
            continue;
        chains += last == NULL || last->chain != copy->chain;
        last = copy;
        if (!cli->is_json)
            (void)printf("WAITING     chain %-5" PRIu32 "  nodes %" PRIu32
                         "  any key of this chain: "
                         "the replica is damaged, and may lack acknowledged writes\n",
                         copy->chain, copy->node);
    }
    return chains;
}

static void write_list(const struct catena_damaged_list *list, const struct catena_cluster *cluster,
                       const struct catena_copies *copies)
{
    struct json json;
    json_begin(&json, stdout);
    json_array(&json, "damaged");
    for (size_t i = 0; i < list->count; i++)
        write_item(&json, list, i);
    json_end(&json);
    json_array(&json, "lost_keys");
    for (size_t i = 0; i < list->lost_key_count; i++) {
        const struct catena_lost_key *key = &list->lost_keys[i];
        json_object(&json, NULL);
        json_text(&json, "bucket", key->bucket);
        json_bytes(&json, "key", key->key, key->key_length);
        json_number(&json, "chain", key->chain);
        json_bool(&json, "may_be_deleted", key->may_be_deleted);
        json_end(&json);
    }
    json_end(&json);
    json_array(&json, "waiting");
    for (size_t i = 0; i < copies->count; i++)
        if (is_waiting(cluster, &copies->items[i]))
            copies_json_copy(&json, &copies->items[i]);
    json_end(&json);
    json_bool(&json, "complete", list->is_complete && !view_has_dead_chain(cluster));
    json_number(&json, "copies_out_of_service", count_out_of_service(cluster));
    json_finish(&json);
}

static void print_name(const struct catena_damaged *item)
{
    (void)printf("%s/", item->bucket);
    name_print(stdout, item->key, item->key_length);
}

static void print_range(const struct catena_damaged *item)
{
    (void)printf("%s of this chain", item->pieces == 1 ? "record" : "records");
    if (item->key_length > 0) {
        (void)printf(" after ");
        print_name(item);
    }
    if (item->end_key_length > 0) {
        /* The first key after KEY is KEY with a NUL appended. */
        bool is_inclusive = item->end_key[item->end_key_length - 1] == '\0';
        (void)printf(" %s %s/", is_inclusive ? "up to" : "before", item->end_bucket);
        name_print(stdout, item->end_key, item->end_key_length - (is_inclusive ? 1 : 0));
    }
}

static void print_subject(const struct catena_damaged *item)
{
    char version[CATENA_VERSION_TEXT_SIZE];
    char id[CATENA_ID_TEXT_SIZE];
    switch (item->kind) {
    case CATENA_DAMAGED_UNNAMED:
        (void)printf("chunks whose object is still being looked up");
        return;
    case CATENA_DAMAGED_OBJECT:
        print_name(item);
        if (admin_damaged_is_record(item))
            (void)printf("  (its record)");
        else
            (void)printf("  version %s", catena_version_format(item->version, version));
        if (has_id(item))
            (void)printf("  id %s", catena_id_format(item->id, id));
        return;
    case CATENA_DAMAGED_UPLOAD:
        print_name(item);
        (void)printf("  (an incomplete upload)");
        return;
    case CATENA_DAMAGED_RECORDS:
        if (item->pieces > 0)
            (void)printf("%" PRIu64 " ", item->pieces);
        print_range(item);
        return;
    }
}

static void print_state(const struct catena_damaged *item, enum state state)
{
    static const char *const states[] = {"repairing", "UNREADABLE", "LOST"};
    (void)printf("%-10s  chain %-5" PRIu32 "  %s", states[state], item->chain,
                 item->is_coded ? "fragments" : "nodes ");
    for (size_t i = 0; i < item->node_count && !item->is_coded; i++)
        (void)printf("%s%" PRIu32, i == 0 ? "" : ",", item->nodes[i]);
    (void)printf("  ");
}

static void end_line(uint32_t awaited)
{
    if (awaited != 0)
        (void)printf("  waits for node %" PRIu32, awaited);
    (void)printf("\n");
}

/* One line for each name under which the value is read. */
void admin_damaged_print(const struct catena_damaged_list *list, size_t index)
{
    const struct catena_damaged *item = &list->items[index];
    const struct catena_damaged_snapshots snapshots = list->snapshots[index];
    char id[CATENA_ID_TEXT_SIZE];
    size_t bucket_length = strcspn(item->bucket, "@");
    if (item->bucket[bucket_length] == '\0' || snapshots.count == 0) {
        print_state(item, state_of(list, index));
        print_subject(item);
        end_line(list->awaited[index]);
    }
    for (size_t i = 0; i < snapshots.count; i++) {
        print_state(item, state_of(list, index));
        (void)printf("%.*s@%s/", (int)bucket_length, item->bucket, snapshots.items[i].name);
        name_print(stdout, item->key, item->key_length);
        if (has_id(item))
            (void)printf("  id %s", catena_id_format(item->id, id));
        end_line(list->awaited[index]);
    }
}

/* A record that is gone has no version. */
bool admin_damaged_is_record(const struct catena_damaged *item)
{
    return item->kind == CATENA_DAMAGED_RECORDS ||
           (item->kind == CATENA_DAMAGED_OBJECT && item->version.lsn == 0);
}

static void print_key(const struct catena_lost_key *key)
{
    (void)printf("lost key    chain %-5" PRIu32 "  %s/", key->chain, key->bucket);
    name_print(stdout, key->key, key->key_length);
    (void)printf("%s\n", key->may_be_deleted ? "  (may have been deleted earlier)" : "");
}

/* What to do about the first item with lost records, or about lost objects. */
static const char *advice_for(const struct catena_damaged *records, uint32_t features, char *text,
                              size_t size)
{
    if (records == NULL)
        return "store these objects again or delete them";
    if (features >= LEVEL_GIVE_UP)
        (void)snprintf(
            text, size,
            "save what catena salvage can still read, and then give the records of each chain up "
            "permanently: catena admin give-up %" PRIu32 " --yes",
            records->chain);
    else
        (void)snprintf(text, size,
                       "give the records up: catena admin chain-restart-from %" PRIu32 " %" PRIu32
                       " (see \"Lost records\" in docs/guides/troubleshooting.md)",
                       records->chain, records->nodes[0]);
    return text;
}

static void report(const struct cli *cli, const struct catena_damaged_list *list,
                   const struct catena_cluster *cluster, const struct catena_copies *copies)
{
    size_t out_of_service = count_out_of_service(cluster);
    size_t lost = 0;
    size_t coded = 0;
    uint32_t awaited = 0;
    const struct catena_damaged *records = NULL;
    char advice[200];
    if (cli->is_json)
        write_list(list, cluster, copies);
    for (size_t i = 0; i < list->count; i++) {
        lost += list->items[i].is_lost;
        awaited = awaited != 0 ? awaited : list->awaited[i];
        coded += list->items[i].is_lost && list->items[i].is_coded;
        if (records == NULL && list->items[i].is_lost && admin_damaged_is_record(&list->items[i]))
            records = &list->items[i];
        if (!cli->is_json)
            admin_damaged_print(list, i);
    }
    for (size_t i = 0; i < list->lost_key_count && !cli->is_json; i++)
        print_key(&list->lost_keys[i]);
    size_t waiting = list_waiting(cli, cluster, copies);
    (void)fflush(stdout);
    if (!cli->is_json)
        view_warn_of_chains_down(cli, cluster);
    if (out_of_service > 0 && !cli->is_json)
        cli_note(cli,
                 "corrupt replicas that are out of service and not listed here: %zu; catena status "
                 "shows them under scrub",
                 out_of_service);
    if (!list->is_complete)
        cli_note(cli, "the list may be incomplete: %s", list->incomplete_text);
    if (waiting > 0)
        cli_fatal(
            cli, CLI_CORRUPT,
            "%zu of %zu chains wait, so their keys can be neither read nor written. At stake in "
            "those chains: objects may be missing or outdated, deleted ones may return, and "
            "snapshots may be lost. Waiting loses nothing. Neither does starting the nodes that "
            "are "
            "down, or copying the objects out with catena salvage. To accept the loss, run catena "
            "admin chain-restart-from CHAIN NODE (see \"A chain waits for a damaged replica\" in "
            "docs/guides/troubleshooting.md)",
            waiting, cluster->chain_count);
    if (awaited != 0)
        cli_fatal(cli, CLI_CORRUPT,
                  "%zu unreadable: node %" PRIu32 " could not be asked for what they lack, so they "
                  "may be readable again when it answers. Delete no objects or snapshots, and keep "
                  "every disk. Start the nodes that are down, or see the log of one that runs. If "
                  "their disks are gone permanently, %s",
                  lost, awaited,
                  records == NULL ? "run catena admin node-remove, and list again"
                                  : advice_for(records, cluster->features, advice, sizeof advice));
    if (coded > 0 && coded == lost)
        cli_fatal(
            cli, CLI_CORRUPT,
            "%zu lost: the cluster has too few of their fragments. If you still have disks of "
            "removed nodes, add them to a server; if that does not help, store these objects "
            "again or delete them, and delete any snapshots that are listed",
            lost);
    if (lost > 0)
        cli_fatal(cli, CLI_CORRUPT,
                  "%zu lost: no node has an intact copy. If you still have disks of removed nodes, "
                  "add them to a server; if that does not help, %s",
                  lost, advice_for(records, cluster->features, advice, sizeof advice));
    if (list->count > 0 || !list->is_complete || out_of_service > 0 || view_has_dead_chain(cluster))
        cli_end(cli, CLI_DEGRADED);
    if (!cli->is_json && !cli->is_quiet)
        (void)printf("no corruption is known; catena admin scrub --wait reads everything\n");
}

void admin_damaged_run(struct cli *cli)
{
    struct catena_damaged_list *list = NULL;
    cli_open(cli);
    uint64_t until_ms = clock_ms() + NAMES_WAIT_MS;
    enum catena_status status;
    while ((status = catena_damaged_get(cli->client, &list)) == CATENA_OK && has_unnamed(list) &&
           clock_ms() < until_ms) {
        catena_damaged_free(list);
        (void)poll(NULL, 0, POLL_MS);
    }
    cli_require(cli, status, "admin damaged");
    struct catena_cluster *cluster = NULL;
    struct catena_copies copies = {0};
    status = catena_cluster_get(cli->client, &cluster);
    if (status == CATENA_OK && view_has_dead_chain(cluster))
        status = catena_admin_copies_list(cli->client, &copies);
    cli_require(cli, status, "admin damaged");
    report(cli, list, cluster, &copies);
    catena_copies_release(&copies);
    catena_cluster_free(cluster);
    catena_damaged_free(list);
}
