/* What each kind of connection may send. The core, the transport and the threads are doubles that
 * remember what reached them. */
#include <check.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/daemon/ready.h"
#include "chainnode/io/node.h"
#include "chainnode/io/obituary.h"
#include "tests/lib/page_table.h"
#include "wire/schema.h"

enum { CONN_CLIENT = 1, CONN_NODE = 2, CONN_MASTER = 3, CONN_OTHER = 9, TYPES = 128 };

static struct node node;
static struct node_settings settings;
static struct identity identity;
static struct {
    uint32_t steps;
    struct cn_event last;
    uint32_t sent;
    struct wire_message last_sent;
    uint64_t last_conn;
    uint32_t closed;
    uint32_t chunks;
    uint64_t host_user; /* of the last one */
    bool chunk_queue_full;
    bool is_master_event;
    enum masters_news master_news;
    bool is_peer_event;
    enum links_change peer_change;
    uint32_t ready;
    uint64_t scrub_order;
} fake;

/* ---- doubles ---- */

void cn_core_step(struct cn_core *core, const struct cn_event *event, struct cn_effects *effects)
{
    (void)core;
    (void)effects;
    fake.steps++;
    fake.last = *event;
}

bool cn_core_view(const struct cn_core *core, uint32_t chain, struct cn_chain_view *ret_view)
{
    (void)core;
    (void)chain;
    (void)ret_view;
    return false;
}

void cn_core_fragments(const struct cn_core *core, struct cn_fragment_counts *ret_counts)
{
    (void)core;
    *ret_counts = (struct cn_fragment_counts){0};
}

struct slice cn_core_bucket_name(const struct cn_core *core, uint64_t bucket)
{
    (void)core;
    static const char *const names[] = {"", "photos", "logs-1"};
    return slice_of_text(names[bucket < ARRAY_COUNT(names) ? bucket : 0]);
}

enum err cn_core_tell_map(const struct kv *kv, const struct uuid *cluster,
                          void (*tell)(void *context, const struct wire_message *page),
                          void *context)
{
    (void)kv;
    (void)cluster;
    const struct wire_message page = {.type = WIRE_CONFIG};
    tell(context, &page);
    return ERR_OK;
}

void cn_effects_clear(struct cn_effects *effects)
{
    effects->count = 0;
}

bool transport_send(struct transport *transport, uint64_t conn, const struct wire_message *message)
{
    (void)transport;
    fake.sent++;
    fake.last_sent = *message;
    fake.last_conn = conn;
    return true;
}

uint8_t transport_tls(struct transport *transport)
{
    (void)transport;
    return WIRE_TLS_IS_TOLD;
}

void transport_close(struct transport *transport, uint64_t conn)
{
    (void)transport;
    (void)conn;
    fake.closed++;
}

enum masters_news masters_on_event(struct masters *masters, const struct transport_event *event,
                                   uint64_t now_us)
{
    (void)masters;
    (void)event;
    (void)now_us;
    return fake.is_master_event ? fake.master_news : MASTERS_NOT_OURS;
}

void masters_send(struct masters *masters, const struct wire_message *message, uint64_t now_us)
{
    (void)masters;
    (void)message;
    (void)now_us;
}

const char *masters_leader(const struct masters *masters)
{
    (void)masters;
    return "m:1";
}

bool links_on_event(struct links *links, const struct transport_event *event, uint64_t now_us,
                    uint32_t *ret_peer, enum links_change *ret_change)
{
    (void)links;
    (void)event;
    (void)now_us;
    *ret_peer = 4;
    *ret_change = fake.peer_change;
    return fake.is_peer_event;
}

bool links_offer(struct links *links, uint32_t peer, const struct wire_message *message)
{
    (void)links;
    (void)peer;
    (void)message;
    return false;
}

void links_set(struct links *links, uint32_t peer, const char *address)
{
    (void)links;
    (void)peer;
    (void)address;
}

void links_remove(struct links *links, uint32_t peer)
{
    (void)links;
    (void)peer;
}

uint32_t links_unreached(const struct links *links, uint64_t now_us,
                         struct wire_peer_unreached *ret_peers, uint32_t max)
{
    (void)links;
    (void)now_us;
    (void)ret_peers;
    (void)max;
    return 0;
}

uint64_t masters_pulse_conn(const struct masters *masters)
{
    (void)masters;
    return 0;
}

void pulse_sent(struct pulse *pulse, uint64_t conn, const struct wire_message *heartbeat)
{
    (void)pulse;
    (void)conn;
    (void)heartbeat;
}

uint64_t chunk_reader_waited_us(struct chunk_reader *reader)
{
    (void)reader;
    return 0;
}

bool chunk_reader_submit(struct chunk_reader *reader, uint64_t conn,
                         const struct wire_chunk_get *request)
{
    (void)reader;
    (void)conn;
    fake.host_user = request->host_user;
    fake.chunks++;
    return !fake.chunk_queue_full;
}

bool chunk_reader_submit_fragment(struct chunk_reader *reader, uint64_t conn,
                                  const struct wire_fragment_get *request)
{
    return chunk_reader_submit(
        reader, conn,
        &(struct wire_chunk_get){.request = request->request, .host_user = request->host_user});
}

void work_pool_submit(struct work_pool *pool, struct cn_work *work)
{
    (void)pool;
    (void)work;
}

void store_writer_queue(struct store_writer *writer, uint64_t token, struct kv_batch *batch,
                        bool sync)
{
    (void)writer;
    (void)token;
    (void)sync;
    kv_batch_free(batch);
}

void verifier_submit(struct verifier *verifier, uint64_t token, uint32_t chain, enum cn_depth depth,
                     uint64_t after)
{
    (void)verifier;
    (void)token;
    (void)chain;
    (void)depth;
    (void)after;
}

void verifier_tell(struct verifier *verifier, struct wire_scrub *ret_told)
{
    (void)verifier;
    *ret_told = (struct wire_scrub){.state = WIRE_SCRUB_IDLE};
}

void verifier_bad_table(struct verifier *verifier, uint32_t chain)
{
    (void)verifier;
    (void)chain;
}

void verifier_order(struct verifier *verifier, const struct wire_beat_reply *reply)
{
    (void)verifier;
    fake.scrub_order = reply->scrub_order;
}

enum err ready_announce(const char *directory, uint32_t ready_fd, const char *line)
{
    (void)directory;
    (void)ready_fd;
    ck_assert_ptr_nonnull(strstr(line, "ready role=node id=6 incarnation=60 pid=61 supervisor=62 "
                                       "address=n:6"));
    fake.ready++;
    return ERR_OK;
}

/* ---- */

static void open_conn(uint64_t conn, enum wire_role role, uint32_t id, const struct uuid *cluster)
{
    struct transport_event event = {.kind = TRANSPORT_OPENED, .conn = conn};
    event.message.type = WIRE_HELLO;
    event.message.u.hello.role = (uint8_t)role;
    event.message.u.hello.id = id;
    event.message.u.hello.incarnation = id * 10;
    event.message.u.hello.cluster = *cluster;
    node_on_event(&node, &event);
}

static void setup(void)
{
    memset(&fake, 0, sizeof fake);
    memset(&node, 0, sizeof node);
    memset(identity.cluster.bytes, 0xaa, sizeof identity.cluster.bytes);
    identity.incarnation = 60;
    settings.own.id = 6;
    settings.own.directory = "/d";
    static struct disk_meter idle_disk;
    node.disk_meter = &idle_disk;
    node.settings = &settings;
    node.identity = &identity;
    node.worker_pid = 61;
    node.supervisor_pid = 62;
    node.report_fd = -1;
    node.now_us = 1234;
    memcpy(node.address, "n:6", 4);
    map_init(&node.inbound);
    log_set_level(LOG_LEVEL_ERROR);
    static const struct uuid zero;
    open_conn(CONN_CLIENT, WIRE_ROLE_CLIENT, 0, &zero);
    open_conn(CONN_NODE, WIRE_ROLE_NODE, 4, &identity.cluster);
    open_conn(CONN_MASTER, WIRE_ROLE_MASTER, 1, &identity.cluster);
    ck_assert_uint_eq(fake.steps, 0);
    ck_assert_uint_eq(node.inbound.count, 3);
}

static void teardown(void)
{
    node_inbound_release(&node);
}

static void receive(uint64_t conn, enum wire_type type)
{
    struct transport_event event = {.kind = TRANSPORT_MESSAGE, .conn = conn};
    event.message.type = type;
    node_on_event(&node, &event);
}

static bool is_one_of(enum wire_type type, const enum wire_type *types, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (types[i] == type)
            return true;
    return false;
}

/* Sends every type there is; exactly the given ones reach the core, as `kind`. */
static void assert_only(uint64_t conn, const enum wire_type *types, size_t count,
                        enum cn_event_kind kind)
{
    for (unsigned number = 1; number < TYPES; number++) {
        enum wire_type type = (enum wire_type)number;
        if (wire_schema_of(number) == NULL || type == WIRE_REFUSED || type == WIRE_CHUNK_GET ||
            (type == WIRE_FRAGMENT_GET && conn == CONN_CLIENT))
            continue;
        uint32_t steps = fake.steps;
        uint32_t sent = fake.sent;
        uint64_t refused = node.counters.refused_types;
        receive(conn, type);
        if (is_one_of(type, types, count)) {
            ck_assert_msg(fake.steps == steps + 1, "%s", wire_type_name(number));
            ck_assert_int_eq(fake.last.kind, kind);
            ck_assert_uint_eq(fake.last.now_us, 1234);
        } else {
            ck_assert_msg(fake.steps == steps, "%s reached the core", wire_type_name(number));
            ck_assert_uint_eq(fake.sent, sent + 1);
            ck_assert_uint_eq(fake.last_sent.u.refused.err, ERR_PROTOCOL);
            ck_assert_uint_eq(fake.last_conn, conn);
            ck_assert_uint_eq(node.counters.refused_types, refused + 1);
        }
    }
}

START_TEST(a_client_may_send_requests_and_nothing_else)
{
    static const enum wire_type types[] = {
        WIRE_PUT,        WIRE_DELETE, WIRE_STAGE,   WIRE_ABORT,       WIRE_GET,    WIRE_LIST,
        WIRE_PARTS_LIST, WIRE_LOCK,   WIRE_CHANGES, WIRE_DAMAGE_LIST, WIRE_RESCUE, WIRE_TXN};
    assert_only(CONN_CLIENT, types, ARRAY_COUNT(types), CN_EVENT_RECEIVE_CLIENT);
}
END_TEST

static void open_certified(uint64_t conn, enum certificate_role role, const char *grants)
{
    struct transport_event event = {
        .kind = TRANSPORT_OPENED, .conn = conn, .is_proven = true, .role = (uint8_t)role};
    event.number = 7;
    event.message.type = WIRE_HELLO;
    event.message.payload = grants == NULL ? NULL : buf_copy(slice_of_text(grants));
    node_on_event(&node, &event);
}

/* True: it reached the core, or the reader of chunks. */
static bool is_served(uint64_t conn, enum wire_type type, uint64_t bucket)
{
    uint32_t before = fake.steps + fake.chunks;
    struct transport_event event = {.kind = TRANSPORT_MESSAGE, .conn = conn};
    event.message.type = type;
    if (type == WIRE_PUT)
        event.message.u.put.bucket = bucket;
    else if (type == WIRE_DELETE)
        event.message.u.delete.bucket = bucket;
    else if (type == WIRE_STAGE)
        event.message.u.stage.bucket = bucket;
    else if (type == WIRE_ABORT)
        event.message.u.abort.bucket = bucket;
    else if (type == WIRE_GET)
        event.message.u.get.bucket = bucket;
    else if (type == WIRE_LIST)
        event.message.u.list.bucket = bucket;
    else if (type == WIRE_PARTS_LIST)
        event.message.u.parts_list.bucket = bucket;
    else if (type == WIRE_LOCK)
        event.message.u.lock.bucket = bucket;
    else if (type == WIRE_CHANGES)
        event.message.u.changes.bucket = bucket;
    else if (type == WIRE_TXN)
        event.message.u.txn.home.bucket = bucket;
    node_on_event(&node, &event);
    bool is_served = fake.steps + fake.chunks > before;
    return is_served;
}

START_TEST(a_certificate_with_grants_opens_these_buckets_and_no_others)
{
    enum { PHOTOS = 1, LOGS = 2, UNKNOWN = 9 };
    static const enum wire_type updates[] = {WIRE_PUT,   WIRE_DELETE,     WIRE_STAGE,
                                             WIRE_ABORT, WIRE_PARTS_LIST, WIRE_LOCK};
    static const enum wire_type reads[] = {WIRE_GET, WIRE_LIST, WIRE_CHANGES};
    open_certified(20, CERTIFICATE_CLIENT, "photos:read,logs-*:write");
    open_certified(21, CERTIFICATE_CLIENT, "other:owner");
    open_certified(22, CERTIFICATE_CLIENT, NULL);
    for (size_t i = 0; i < ARRAY_COUNT(updates); i++) {
        ck_assert(!is_served(20, updates[i], PHOTOS));
        ck_assert(is_served(20, updates[i], LOGS));
        ck_assert(is_served(20, updates[i], UNKNOWN)); /* the core says that there is none */
        ck_assert(!is_served(21, updates[i], LOGS));
        ck_assert(is_served(22, updates[i], PHOTOS));
    }
    for (size_t i = 0; i < ARRAY_COUNT(reads); i++) {
        ck_assert(is_served(20, reads[i], PHOTOS) && is_served(20, reads[i], LOGS));
        ck_assert(!is_served(21, reads[i], PHOTOS));
        ck_assert(is_served(22, reads[i], PHOTOS));
    }
    ck_assert(is_served(21, WIRE_CHUNK_GET, 0));
}
END_TEST

START_TEST(each_part_of_a_transaction_needs_its_own_right)
{
    enum { PHOTOS = 1, LOGS = 2 };
    static const struct {
        uint64_t home;
        uint64_t second;
        uint8_t step;
        bool bypass;
        bool may;
    } cases[] = {
        {LOGS, LOGS, WIRE_TXN_COMMIT, false, true},
        {LOGS, PHOTOS, WIRE_TXN_COMMIT, false, false},
        {LOGS, LOGS, WIRE_TXN_COMMIT, true, false},
        {PHOTOS, LOGS, WIRE_TXN_PREPARE, false, false},
        {PHOTOS, LOGS, WIRE_TXN_ABORT, false, false},
        {PHOTOS, PHOTOS, WIRE_TXN_RESERVE, false, true},
    };
    open_certified(20, CERTIFICATE_CLIENT, "photos:read,logs-*:write");
    open_certified(21, CERTIFICATE_CLIENT, "other:owner");
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        const struct wire_txn_part parts[] = {
            {.bucket = LOGS}, {.bucket = cases[i].second, .bypass = cases[i].bypass}};
        for (uint64_t conn = 20; conn <= 21; conn++) {
            struct transport_event event = {
                .kind = TRANSPORT_MESSAGE, .conn = conn, .message.type = WIRE_TXN};
            event.message.u.txn = (struct wire_txn){.step = cases[i].step,
                                                    .home.bucket = cases[i].home,
                                                    .parts = parts,
                                                    .parts_count = 2};
            uint32_t before = fake.steps;
            node_on_event(&node, &event);
            ck_assert_int_eq(fake.steps > before, conn == 20 && cases[i].may);
        }
    }
}
END_TEST

START_TEST(objects_are_not_for_the_certificates_of_servers)
{
    static const struct {
        enum certificate_role role;
        bool may;
    } cases[] = {{CERTIFICATE_MASTER, false},
                 {CERTIFICATE_NODE, false},
                 {CERTIFICATE_GATEWAY, true},
                 {CERTIFICATE_OPERATOR, true},
                 {CERTIFICATE_CLIENT, true}};
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        open_certified(20 + i, cases[i].role, NULL);
        ck_assert_int_eq(is_served(20 + i, WIRE_GET, 1), cases[i].may);
        ck_assert_int_eq(is_served(20 + i, WIRE_CHUNK_GET, 1), cases[i].may);
        ck_assert_int_eq(is_served(20 + i, WIRE_FRAGMENT_GET, 1), cases[i].may);
    }
}
END_TEST

START_TEST(a_node_may_send_chain_messages_and_nothing_else)
{
    static const enum wire_type types[] = {WIRE_FORWARD,
                                           WIRE_MARK,
                                           WIRE_ACK,
                                           WIRE_SYNC_BEGIN,
                                           WIRE_SYNC_ITEMS,
                                           WIRE_SYNC_ACK,
                                           WIRE_ROWS,
                                           WIRE_ROW_ASK,
                                           WIRE_CHUNK_FETCH,
                                           WIRE_CHUNK_FETCHED,
                                           WIRE_RECORDS_FETCH,
                                           WIRE_RECORDS_FETCHED,
                                           WIRE_RESOLVE,
                                           WIRE_FRAGMENT_PUT,
                                           WIRE_FRAGMENT_DELETE,
                                           WIRE_FRAGMENT_DONE,
                                           WIRE_FRAGMENT_GET,
                                           WIRE_FRAGMENT,
                                           WIRE_FRAGMENT_LIST,
                                           WIRE_FRAGMENT_LISTED,
                                           WIRE_FATE_ASK,
                                           WIRE_FATE};
    assert_only(CONN_NODE, types, ARRAY_COUNT(types), CN_EVENT_RECEIVE_NODE);
    receive(CONN_NODE, WIRE_MARK);
    ck_assert_uint_eq(fake.last.node, 4);
    ck_assert_uint_eq(fake.last.incarnation, 40);
}
END_TEST

START_TEST(a_master_may_send_nothing_on_a_connection_that_it_made)
{
    assert_only(CONN_MASTER, NULL, 0, CN_EVENT_TICK);
}
END_TEST

START_TEST(a_refusal_is_never_answered)
{
    receive(CONN_CLIENT, WIRE_REFUSED);
    receive(CONN_NODE, WIRE_REFUSED);
    receive(CONN_MASTER, WIRE_REFUSED);
    ck_assert_uint_eq(fake.sent, 0);
}
END_TEST

START_TEST(chunk_reads_of_clients_bypass_the_core)
{
    receive(CONN_CLIENT, WIRE_CHUNK_GET);
    ck_assert_uint_eq(fake.chunks, 1);
    ck_assert_uint_eq(fake.steps, 0);
    receive(CONN_NODE, WIRE_CHUNK_GET);
    ck_assert_uint_eq(fake.chunks, 1);
    ck_assert_uint_eq(node.counters.refused_types, 1);
}
END_TEST

static uint64_t host_user_passed_on(uint64_t conn, enum wire_type type)
{
    struct transport_event event = {.kind = TRANSPORT_MESSAGE, .conn = conn};
    event.message.type = type;
    if (type == WIRE_CHUNK_GET)
        event.message.u.chunk_get.host_user = 77;
    else
        event.message.u.fragment_get.host_user = 77;
    fake.host_user = UINT64_MAX;
    node_on_event(&node, &event);
    return fake.host_user;
}

/* D53. The reader tells a place only to who names its host and user. */
START_TEST(the_certificate_of_a_client_gets_bytes_and_no_place)
{
    open_certified(20, CERTIFICATE_CLIENT, NULL);
    open_certified(21, CERTIFICATE_GATEWAY, NULL);
    ck_assert_uint_eq(host_user_passed_on(20, WIRE_CHUNK_GET), 0);
    ck_assert_uint_eq(host_user_passed_on(21, WIRE_CHUNK_GET), 77);
    ck_assert_uint_eq(host_user_passed_on(20, WIRE_FRAGMENT_GET), 0);
    ck_assert_uint_eq(host_user_passed_on(21, WIRE_FRAGMENT_GET), 77);
}
END_TEST

START_TEST(a_full_read_queue_is_told)
{
    fake.chunk_queue_full = true;
    receive(CONN_CLIENT, WIRE_CHUNK_GET);
    ck_assert_uint_eq(fake.last_sent.u.refused.err, ERR_BUSY);
    ck_assert_uint_eq(node.counters.refused_busy, 1);
}
END_TEST

START_TEST(a_hello_that_names_no_node_or_no_cluster_is_turned_away)
{
    static const struct uuid zero;
    open_conn(20, WIRE_ROLE_NODE, 0, &identity.cluster);
    open_conn(21, WIRE_ROLE_NODE, 5, &zero);
    open_conn(22, (enum wire_role)77, 5, &identity.cluster);
    ck_assert_uint_eq(fake.closed, 3);
    ck_assert_uint_eq(node.inbound.count, 3);
    receive(20, WIRE_FORWARD);
    ck_assert_uint_eq(fake.steps, 0);
}
END_TEST

START_TEST(a_client_that_left_is_told_to_the_core_once)
{
    struct transport_event event = {.kind = TRANSPORT_CLOSED, .conn = CONN_CLIENT};
    node_on_event(&node, &event);
    ck_assert_uint_eq(fake.steps, 1);
    ck_assert_int_eq(fake.last.kind, CN_EVENT_CLIENT_GONE);
    ck_assert_uint_eq(fake.last.conn, CONN_CLIENT);
    node_on_event(&node, &event);
    event.conn = CONN_NODE;
    node_on_event(&node, &event);
    ck_assert_uint_eq(fake.steps, 1);
    ck_assert_uint_eq(node.inbound.count, 1);
}
END_TEST

START_TEST(a_peer_link_is_told_to_the_core)
{
    struct transport_event event = {
        .kind = TRANSPORT_OPENED, .conn = CONN_OTHER, .is_dialed = true};
    event.message.type = WIRE_HELLO;
    fake.is_peer_event = true;
    fake.peer_change = LINKS_UP;
    node_on_event(&node, &event);
    ck_assert_int_eq(fake.last.kind, CN_EVENT_NODE_UP);
    ck_assert_uint_eq(fake.last.node, 4);
    event.kind = TRANSPORT_FAILED;
    fake.peer_change = LINKS_DOWN_REFUSED;
    node_on_event(&node, &event);
    ck_assert_int_eq(fake.last.kind, CN_EVENT_NODE_DOWN);
    ck_assert(fake.last.refused);
    /* What a peer says on a connection that we dialed is not taken. */
    fake.peer_change = LINKS_NOTHING;
    uint32_t steps = fake.steps;
    event.kind = TRANSPORT_MESSAGE;
    event.message.type = WIRE_ACK;
    node_on_event(&node, &event);
    ck_assert_uint_eq(fake.steps, steps);
}
END_TEST

static void receive_from_master(enum wire_type type, bool lease)
{
    struct transport_event event = {
        .kind = TRANSPORT_MESSAGE, .conn = CONN_OTHER, .is_dialed = true};
    fake.is_master_event = true;
    fake.master_news = MASTERS_MESSAGE;
    event.message.type = type;
    if (type == WIRE_BEAT_REPLY)
        event.message.u.beat_reply.lease = lease;
    node_on_event(&node, &event);
}

/* What a node does with it that has such a hello and such a certificate at the other end. */
static bool is_taken(enum wire_type type, enum certificate_role role, enum wire_role hello,
                     const char *grants)
{
    static uint64_t conn = 100;
    struct transport_event event = {
        .kind = TRANSPORT_OPENED, .conn = ++conn, .is_proven = true, .role = (uint8_t)role};
    event.message.type = WIRE_HELLO;
    event.message.u.hello = (struct wire_hello){.role = (uint8_t)hello,
                                                .id = hello == WIRE_ROLE_CLIENT ? 0 : 4,
                                                .incarnation = 40,
                                                .cluster = identity.cluster};
    event.message.payload = grants == NULL ? NULL : buf_copy(slice_of_text(grants));
    node_on_event(&node, &event);
    uint32_t refused = fake.sent;
    (void)is_served(conn, type, 1);
    return fake.sent == refused;
}

START_TEST(page_says_who_sends_what_to_a_node)
{
    static const struct {
        enum certificate_role role;
        enum wire_role hello;
    } columns[] = {{CERTIFICATE_MASTER, WIRE_ROLE_MASTER},
                   {CERTIFICATE_NODE, WIRE_ROLE_NODE},
                   {CERTIFICATE_GATEWAY, WIRE_ROLE_CLIENT},
                   {CERTIFICATE_OPERATOR, WIRE_ROLE_CLIENT},
                   {CERTIFICATE_CLIENT, WIRE_ROLE_CLIENT}};
    static const char *const grants[] = {"other:owner", "photos:read", "photos:write",
                                         "photos:owner"};
    static const char *const names[] = {"", "read", "write", "owner", ""};
    struct text table;
    text_init(&table);
    text_append(&table, "| to a node | master | node | gateway | operator | client | its grant |\n"
                        "|---|---|---|---|---|---|---|\n");
    for (unsigned number = 1; number < TYPES; number++) {
        enum wire_type type = (enum wire_type)number;
        if (wire_schema_of(number) == NULL || type == WIRE_HELLO)
            continue;
        text_append(&table, "| `%s` |", wire_type_name(number));
        for (size_t i = 0; i < ARRAY_COUNT(columns); i++) {
            bool may = is_taken(type, columns[i].role, columns[i].hello, NULL) ||
                       is_taken(type, columns[i].role, WIRE_ROLE_CLIENT, NULL);
            uint32_t steps = fake.steps;
            if (columns[i].role == CERTIFICATE_MASTER && !may) /* on the node's connection to it */
                receive_from_master(type, false);
            fake.is_master_event = false;
            text_append(&table, " %s |", may || fake.steps > steps ? "yes" : "");
        }
        size_t least = 0;
        while (least < ARRAY_COUNT(grants) &&
               !is_taken(type, CERTIFICATE_CLIENT, WIRE_ROLE_CLIENT, grants[least]))
            least++;
        text_append(&table, " %s |\n", names[least]);
    }
    page_table_expect_merged(PAGE, "node: begin", &table);
    text_release(&table);
}
END_TEST

START_TEST(masters_may_send_what_nodes_wait_for_and_nothing_else)
{
    static const enum wire_type types[] = {WIRE_BEAT_REPLY, WIRE_CONFIG, WIRE_DECIDED,
                                           WIRE_REFUSED};
    for (unsigned number = 1; number < TYPES; number++) {
        if (wire_schema_of(number) == NULL)
            continue;
        uint32_t steps = fake.steps;
        receive_from_master((enum wire_type)number, false);
        bool is_taken = is_one_of((enum wire_type)number, types, ARRAY_COUNT(types));
        ck_assert_msg(fake.steps == steps + (is_taken ? 1 : 0), "%s", wire_type_name(number));
        if (is_taken)
            ck_assert_int_eq(fake.last.kind, CN_EVENT_RECEIVE_MASTER);
    }
}
END_TEST

START_TEST(ready_is_told_once_with_the_first_lease)
{
    int report[2];
    struct worker_report told;
    ck_assert_int_eq(pipe2(report, O_NONBLOCK), 0);
    node.report_fd = report[1];
    receive_from_master(WIRE_BEAT_REPLY, false);
    ck_assert_uint_eq(fake.ready, 0);
    ck_assert_int_lt(read(report[0], &told, sizeof told), 0);
    receive_from_master(WIRE_BEAT_REPLY, true);
    receive_from_master(WIRE_BEAT_REPLY, true);
    ck_assert_uint_eq(fake.ready, 1);
    ck_assert_int_eq(read(report[0], &told, sizeof told), sizeof told);
    ck_assert_uint_eq(told.incarnation, 60);
    ck_assert_int_lt(read(report[0], &told, sizeof told), 0);
    (void)close(report[0]);
    (void)close(report[1]);
}
END_TEST

START_TEST(a_foreign_master_stops_a_node_that_was_never_taken)
{
    struct transport_event event = {
        .kind = TRANSPORT_FAILED, .is_dialed = true, .err = ERR_WRONG_CLUSTER};
    fake.is_master_event = true;
    fake.master_news = MASTERS_WRONG_CLUSTER;
    node.is_ready = true;
    log_set_fd(open("/dev/null", O_WRONLY));
    node_on_event(&node, &event);
    ck_assert(!node.is_halted);
    node.is_ready = false;
    node_on_event(&node, &event);
    ck_assert(node.is_halted);
    ck_assert_int_eq(node.halt_err, ERR_WRONG_CLUSTER);
    ck_assert_ptr_nonnull(strstr(node.halt_text, "belongs to cluster aaaaaaaa-"));
}
END_TEST

START_TEST(nothing_is_stepped_after_a_halt)
{
    node_halt(&node, ERR_DISK_LOST, NULL);
    node_halt(&node, ERR_INTERNAL, "later");
    receive(CONN_CLIENT, WIRE_PUT);
    ck_assert_uint_eq(fake.steps, 0);
    ck_assert_int_eq(node.halt_err, ERR_DISK_LOST);
    ck_assert_str_eq(node.halt_text, err_text(ERR_DISK_LOST));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("inbound");
    TCase *tcase = tcase_create("inbound");
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_client_may_send_requests_and_nothing_else);
    tcase_add_test(tcase, each_part_of_a_transaction_needs_its_own_right);
    tcase_add_test(tcase, a_certificate_with_grants_opens_these_buckets_and_no_others);
    tcase_add_test(tcase, objects_are_not_for_the_certificates_of_servers);
    tcase_add_test(tcase, page_says_who_sends_what_to_a_node);
    tcase_add_test(tcase, a_node_may_send_chain_messages_and_nothing_else);
    tcase_add_test(tcase, a_master_may_send_nothing_on_a_connection_that_it_made);
    tcase_add_test(tcase, a_refusal_is_never_answered);
    tcase_add_test(tcase, chunk_reads_of_clients_bypass_the_core);
    tcase_add_test(tcase, the_certificate_of_a_client_gets_bytes_and_no_place);
    tcase_add_test(tcase, a_full_read_queue_is_told);
    tcase_add_test(tcase, a_hello_that_names_no_node_or_no_cluster_is_turned_away);
    tcase_add_test(tcase, a_client_that_left_is_told_to_the_core_once);
    tcase_add_test(tcase, a_peer_link_is_told_to_the_core);
    tcase_add_test(tcase, masters_may_send_what_nodes_wait_for_and_nothing_else);
    tcase_add_test(tcase, ready_is_told_once_with_the_first_lease);
    tcase_add_test(tcase, a_foreign_master_stops_a_node_that_was_never_taken);
    tcase_add_test(tcase, nothing_is_stepped_after_a_halt);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
