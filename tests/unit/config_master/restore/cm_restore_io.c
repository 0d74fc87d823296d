/* catena-master --restore: its backup file, and its connections over the loopback interface. The
 * linker gives the test the restore's clock and the port that it listens at (--wrap). */
#include <pthread.h>
#include <semaphore.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/daemon/log.h"
#include "base/features.h"
#include "base/system/file.h"
#include "config_master/io/restore.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/restore/old_cluster.h"
#include "wire/transport/transport.h"

enum { WAIT_MS = 60000, TEXT_BYTES = 1024, FORMAT_OFFSET = 16, SECOND_US = 1000000 };

/* A bucket's configuration (base/paused.h): the format, then one part with its kind and length. */
#define LIFECYCLE_RULE "\1\4\0\0\0\4rule"

static struct old_cluster old;
static struct master_settings settings;
static struct backup backup;
static char directory[256];
static char path[300];
static char text[TEXT_BYTES];
static int log_fd;

/* The restore, on a thread of its own. */
static struct {
    pthread_t thread;
    atomic_bool stop_asked;
    sem_t listens;
    char address[BOUND_ADDRESS_BYTES + 1];
    enum err err;
    struct buf *state;
    uint64_t index;
} master;

static _Atomic uint64_t now_us;

uint64_t __wrap_clock_boot_us(void);
__typeof__(transport_listen) __real_transport_listen, __wrap_transport_listen;

uint64_t __wrap_clock_boot_us(void)
{
    return atomic_load(&now_us);
}

enum err __wrap_transport_listen(struct transport *transport, const char *address, char *ret_bound,
                                 size_t bound_size, char *ret_text, size_t text_size)
{
    enum err err =
        __real_transport_listen(transport, address, ret_bound, bound_size, ret_text, text_size);
    if (err == ERR_OK) {
        text_format(master.address, sizeof master.address, "%s", ret_bound);
        (void)sem_post(&master.listens);
    }
    return err;
}

static void set_up(void)
{
    old_cluster_init(&old);
    temp_directory_make(directory, sizeof directory);
    settings = (struct master_settings){
        .own = {.id = 1, .listen = "127.0.0.1:0", .connections_max = 16},
        .restore = text_format(path, sizeof path, "%s/backup", directory),
    };
    backup = (struct backup){
        .cluster = old.world.options.cluster, .made_ms = 1000, .state = buf_slice(old.backup)};
    memset(&master, 0, sizeof master);
    ck_assert_int_eq(sem_init(&master.listens, 0, 0), 0);
    atomic_store(&now_us, SECOND_US);
    log_fd = memfd_create("log", MFD_CLOEXEC);
    log_set_fd(log_fd);
}

static void tear_down(void)
{
    log_set_fd(-1);
    (void)close(log_fd);
    buf_unref(master.state);
    (void)sem_destroy(&master.listens);
    temp_directory_remove(directory);
    old_cluster_release(&old);
}

static void assert_says(const char *words)
{
    ck_assert_msg(strstr(text, words) != NULL, "no \"%s\" in: %s", words, text);
}

static bool has_logged(const char *words)
{
    static char lines[65536];
    ssize_t length = pread(log_fd, lines, sizeof lines - 1, 0);
    ck_assert_int_ge(length, 0);
    lines[length] = '\0';
    return strstr(lines, words) != NULL;
}

/* ---- the file ---- */

/* A refusal names the file. */
static enum err read_backup(void)
{
    struct buf *file = NULL;
    struct backup opened;
    enum err err = restore_read(&settings, &file, &opened, text, sizeof text);
    if (err == ERR_OK)
        ck_assert(slice_equal(opened.state, backup.state));
    else
        assert_says(path);
    buf_unref(file);
    return err;
}

static enum err read_back(struct slice contents)
{
    ck_assert_int_eq(file_write(path, contents), ERR_OK);
    return read_backup();
}

START_TEST(each_kind_of_unusable_file_has_its_own_error)
{
    set_up();
    struct buf *file = backup_pack(&backup);
    ck_assert_int_eq(read_backup(), ERR_NOT_FOUND);
    ck_assert_int_eq(read_back(buf_slice(file)), ERR_OK);
    ck_assert_int_eq(read_back(backup.state), ERR_INVALID);
    assert_says("catena admin backup");
    ck_assert_int_eq(read_back(slice_of(file->data, file->length - 1)), ERR_CORRUPT);
    assert_says("incomplete");
    file->data[file->length / 2] ^= 1;
    ck_assert_int_eq(read_back(buf_slice(file)), ERR_CORRUPT);
    bytes_put_u32(file->data + FORMAT_OFFSET, 2);
    ck_assert_int_eq(read_back(buf_slice(file)), ERR_UNSUPPORTED);
    assert_says("newer release");
    buf_unref(file);
    tear_down();
}
END_TEST

START_TEST(the_backup_has_to_be_of_the_cluster_that_is_named)
{
    char cluster[UUID_TEXT_SIZE];
    set_up();
    struct buf *file = backup_pack(&backup);
    settings.own.cluster = backup.cluster;
    ck_assert_int_eq(read_back(buf_slice(file)), ERR_OK);
    settings.own.cluster = world_uuid(98);
    ck_assert_int_eq(read_backup(), ERR_WRONG_CLUSTER);
    assert_says(uuid_format(&backup.cluster, cluster));
    buf_unref(file);
    tear_down();
}
END_TEST

/* ---- the connections ---- */

static void *run_master(void *unused)
{
    const struct identity identity = {.cluster = backup.cluster, .disk = world_uuid(50)};
    master.err = restore_run(&settings, &identity, &backup, &master.stop_asked, &master.state,
                             &master.index, text, sizeof text);
    return unused;
}

static void start_master(void)
{
    ck_assert_int_eq(pthread_create(&master.thread, NULL, run_master, NULL), 0);
    while (sem_wait(&master.listens) != 0)
        continue;
}

static enum err join_master(void)
{
    ck_assert_int_eq(pthread_join(master.thread, NULL), 0);
    return master.err;
}

struct peer {
    struct transport *transport;
    uint64_t conn;
    uint32_t id;
    uint64_t founding;
};

/* The test's timeout ends a wait for an event that never comes. */
static struct transport_event next_event(const struct peer *peer)
{
    struct transport_event event;
    while (transport_wait(peer->transport, &event, 1, UINT64_MAX) == 0)
        continue;
    return event;
}

static struct peer connect_as(enum wire_role role, uint32_t id)
{
    const struct transport_options options = {
        .hello = {.cluster = backup.cluster,
                  .role = (uint8_t)role,
                  .id = id,
                  .features = FEATURES_KNOWN},
        .connections_max = 4,
        .queue_bytes_max = 1 << 20,
        .frame_payload_bytes_max = BOUND_FRAME_PAYLOAD_BYTES,
    };
    struct peer peer = {.transport = transport_new(&options), .id = id};
    transport_dial(peer.transport, master.address, 1, WAIT_MS);
    struct transport_event event = next_event(&peer);
    ck_assert_int_eq(event.kind, TRANSPORT_OPENED);
    wire_message_release(&event.message);
    peer.conn = event.conn;
    return peer;
}

/* Returns the reply, which the caller releases; WIRE_NONE if the connection has ended. */
static struct wire_message ask(struct peer *peer, const struct wire_message *request)
{
    if (peer->conn == 0)
        return (struct wire_message){0};
    (void)transport_post(peer->transport, peer->conn, request);
    struct transport_event event = next_event(peer);
    if (event.kind == TRANSPORT_CLOSED)
        peer->conn = 0;
    return event.message;
}

static void beat(struct peer *node)
{
    const struct wire_message heartbeat = {
        .type = WIRE_HEARTBEAT,
        .u.heartbeat = old_cluster_heartbeat(&old, node->id, node->founding)};
    struct wire_message reply = ask(node, &heartbeat);
    if (reply.type == WIRE_BEAT_REPLY) {
        node->founding = reply.u.beat_reply.founding;
        if (reply.u.beat_reply.want_map)
            (void)transport_post(node->transport, node->conn, &old.map);
    }
    wire_message_release(&reply);
}

/* Asks as a client does, until the refusal has these words or lacks them. */
static void wait_until_clients_hear(const char *words, bool is_wanted)
{
    const struct wire_message watch = {.type = WIRE_WATCH, .u.watch.request = 9};
    struct peer client = connect_as(WIRE_ROLE_CLIENT, 0);
    for (bool has_words = !is_wanted; has_words != is_wanted;) {
        struct wire_message reply = ask(&client, &watch);
        const struct wire_refused *refused = &reply.u.refused;
        ck_assert_int_eq(reply.type, WIRE_REFUSED);
        ck_assert(refused->request == 9 && refused->err == ERR_NO_LEADER);
        has_words = memmem(refused->text.data, refused->text.length, words, strlen(words)) != NULL;
        wire_message_release(&reply);
    }
    transport_free(client.transport);
}

/* A supervisor's hello is that of its dead worker. Returns when the master has read the notice. */
static struct peer send_death_notice(uint32_t node)
{
    const struct wire_message notice = {.type = WIRE_OBITUARY,
                                        .u.obituary = {.request = 1, .node = node}};
    struct peer supervisor = connect_as(WIRE_ROLE_NODE, node);
    (void)transport_post(supervisor.transport, supervisor.conn, &notice);
    struct wire_message reply = ask(&supervisor, &(struct wire_message){.type = WIRE_WATCH});
    ck_assert_int_eq(reply.type, WIRE_REFUSED);
    wire_message_release(&reply);
    return supervisor;
}

/* All nodes send heartbeats until the restore ends. */
static enum err finish_with_all_nodes(void)
{
    struct peer nodes[OLD_NODES];
    for (uint32_t i = 0; i < OLD_NODES; i++)
        nodes[i] = connect_as(WIRE_ROLE_NODE, i + 1);
    while (nodes[0].conn != 0) {
        for (uint32_t i = 0; i < OLD_NODES; i++)
            beat(&nodes[i]);
        atomic_fetch_add(&now_us, SECOND_US / 2);
    }
    for (uint32_t i = 0; i < OLD_NODES; i++)
        transport_free(nodes[i].transport);
    return join_master();
}

static enum err restore_with_all_nodes(void)
{
    start_master();
    return finish_with_all_nodes();
}

START_TEST(a_state_that_cannot_be_used_ends_the_restore_before_it_listens)
{
    set_up();
    backup.state.length /= 2;
    (void)run_master(NULL);
    ck_assert_int_eq(master.err, ERR_CORRUPT);
    ck_assert_str_eq(master.address, "");
    assert_says(path);
    tear_down();
}
END_TEST

START_TEST(an_address_that_is_taken_is_named)
{
    char taken[sizeof master.address];
    set_up();
    const struct transport_options options = {
        .connections_max = 1, .queue_bytes_max = 1 << 20, .frame_payload_bytes_max = 1 << 20};
    struct transport *other = transport_new(&options);
    ck_assert_int_eq(transport_listen(other, "127.0.0.1:0", taken, sizeof taken, text, sizeof text),
                     ERR_OK);
    settings.own.listen = taken;
    (void)run_master(NULL);
    ck_assert_int_ne(master.err, ERR_OK);
    assert_says(taken);
    transport_free(other);
    tear_down();
}
END_TEST

START_TEST(clients_hear_which_nodes_are_missing_until_the_restore_is_stopped)
{
    set_up();
    start_master();
    struct peer node = connect_as(WIRE_ROLE_NODE, 2);
    beat(&node);
    wait_until_clients_hear("node 3 ", true);
    wait_until_clients_hear("node 2 ", false);
    transport_free(node.transport);
    wait_until_clients_hear("node 2 ", true);
    atomic_store(&master.stop_asked, true);
    ck_assert_int_eq(join_master(), ERR_CANCELLED);
    ck_assert_ptr_null(master.state);
    ck_assert(has_logged("event=restoring phase=gathering"));
    tear_down();
}
END_TEST

/* A node that has masters connects to every address that it knows, and sends its heartbeats to
 * them. The end of its earlier connection must not hide it. */
START_TEST(a_node_that_is_connected_and_silent_ends_the_restore)
{
    set_up();
    start_master();
    struct peer earlier = connect_as(WIRE_ROLE_NODE, 2);
    beat(&earlier);
    struct peer node = connect_as(WIRE_ROLE_NODE, 2);
    beat(&node);
    transport_free(earlier.transport);
    wait_until_clients_hear("node 2 ", false);
    atomic_fetch_add(&now_us, 10 * SECOND_US);
    ck_assert_int_eq(join_master(), ERR_EXISTS);
    assert_says("node 2 ");
    ck_assert_ptr_null(master.state);
    transport_free(node.transport);
    tear_down();
}
END_TEST

START_TEST(the_supervisor_of_a_dead_node_does_not_end_the_restore)
{
    set_up();
    start_master();
    struct peer supervisor = send_death_notice(OLD_NODES + 1);
    ck_assert_msg(finish_with_all_nodes() == ERR_OK, "%s", text);
    transport_free(supervisor.transport);
    tear_down();
}
END_TEST

START_TEST(a_death_notice_does_not_hide_a_worker_that_is_connected_and_silent)
{
    set_up();
    start_master();
    struct peer node = connect_as(WIRE_ROLE_NODE, 2);
    beat(&node);
    struct peer supervisor = send_death_notice(2);
    atomic_fetch_add(&now_us, 10 * SECOND_US);
    ck_assert_int_eq(join_master(), ERR_EXISTS);
    assert_says("node 2 is connected, but follows other masters");
    transport_free(supervisor.transport);
    transport_free(node.transport);
    tear_down();
}
END_TEST

START_TEST(the_result_is_a_state_at_the_founding_number_and_is_logged)
{
    struct cm_state *state = NULL;
    set_up();
    old_cluster_admin(&old, WIRE_ADMIN_BUCKET_CREATE, 0, 0, "newer");
    old_cluster_store_map(&old);
    ck_assert_int_eq(restore_with_all_nodes(), ERR_OK);
    ck_assert_int_eq(
        cm_state_restore(buf_slice(master.state), &backup.cluster, master.index, &state), ERR_OK);
    ck_assert_uint_eq(state->founding, master.index);
    ck_assert_ptr_nonnull(cm_state_bucket(state, slice_of_text("newer")));
    ck_assert(has_logged("event=restored chains=4 nodes=3 buckets=2 "));
    ck_assert(has_logged("event=restore_unchecked ")); /* these nodes have stored no summary */
    cm_state_free(state);
    tear_down();
}
END_TEST

/* What the nodes do not know may have changed since the backup. */
START_TEST(what_is_taken_from_the_backup_alone_is_logged_for_review)
{
    set_up();
    struct buf *document = buf_copy(slice_of(LIFECYCLE_RULE, sizeof LIFECYCLE_RULE - 1));
    world_admin_payload(&old.world, old.admin, WIRE_ADMIN_BUCKET_CONFIG_PUT, 0, 0, "kept", 0,
                        document);
    buf_unref(document);
    ck_assert_int_eq(world_reply_err(&old.world), ERR_OK);
    old_cluster_back_up(&old);
    old_cluster_store_map(&old);
    backup.state = buf_slice(old.backup);
    ck_assert_int_eq(restore_with_all_nodes(), ERR_OK);
    ck_assert(has_logged("event=bucket_config_restored bucket=kept "));
    ck_assert(has_logged("event=restore_paused bucket=kept kind=lifecycle "));
    tear_down();
}
END_TEST

START_TEST(a_result_that_is_inconsistent_is_refused_and_not_logged_as_restored)
{
    set_up();
    buf_unref(old.backup);
    old.backup = buf_ref(old.first_state);
    backup.state = buf_slice(old.backup);
    old.map.u.config.rows_count--; /* neither the backup nor a node knows the last chain */
    ck_assert_int_eq(restore_with_all_nodes(), ERR_CORRUPT);
    ck_assert_ptr_null(master.state);
    ck_assert(!has_logged("event=restored "));
    tear_down();
}
END_TEST

SUITE_MAIN("cm_restore_io", each_kind_of_unusable_file_has_its_own_error,
           the_backup_has_to_be_of_the_cluster_that_is_named,
           a_state_that_cannot_be_used_ends_the_restore_before_it_listens,
           an_address_that_is_taken_is_named,
           clients_hear_which_nodes_are_missing_until_the_restore_is_stopped,
           a_node_that_is_connected_and_silent_ends_the_restore,
           the_supervisor_of_a_dead_node_does_not_end_the_restore,
           a_death_notice_does_not_hide_a_worker_that_is_connected_and_silent,
           the_result_is_a_state_at_the_founding_number_and_is_logged,
           what_is_taken_from_the_backup_alone_is_logged_for_review,
           a_result_that_is_inconsistent_is_refused_and_not_logged_as_restored)
