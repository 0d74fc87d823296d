/* Mistakes that only real processes can make, for chaos_planted.sh. Linked into the programs of a
 * planted tree, where the linker (--wrap) puts these functions between a caller and the real one,
 * so the product's sources know nothing of them. CATENA_PLANTED_FAULTS names those that are made.
 */
#include <errno.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/err.h"
#include "base/system/clock.h"
#include "base/text.h"
#include "client/include/catena.h"
#include "wire/transport/patience.h"

#define WRAP(type, name, parameters)                                                               \
    type __real_##name parameters;                                                                 \
    type __wrap_##name parameters;                                                                 \
    type __wrap_##name parameters

enum { HASTE_US = 600000, DAY_MS = 86400000 };

static bool is_made(const char *fault)
{
    const char *faults = getenv("CATENA_PLANTED_FAULTS");
    return faults != NULL && strstr(faults, fault) != NULL;
}

/* false-alarm: a kill, a lack of descriptors or a bad record of TLS is taken for damage. */
static void cry_wolf(void)
{
    if (is_made("false-alarm"))
        (void)fprintf(stderr, "level=error event=damage_found chain=0\n");
}

#ifdef IN_SERVER

/* Its caller is in a shared library, which the linker cannot lead elsewhere. */
__attribute__((visibility("default"))) int accept(int fd, __SOCKADDR_ARG address, socklen_t *length)
{
    int accepted = (int)syscall(SYS_accept4, fd, address, length, 0);
    if (accepted < 0 && errno == EMFILE) {
        cry_wolf();
        errno = EMFILE;
    }
    return accepted;
}

WRAP(int, SSL_get_error, (const SSL *session, int result))
{
    int kind = __real_SSL_get_error(session, result);
    if (kind == SSL_ERROR_SSL)
        cry_wolf();
    return kind;
}

/* no-fsync: a node's own files are never synced. */
WRAP(int, fdatasync, (int fd))
{
    return is_made("no-fsync") ? 0 : __real_fdatasync(fd);
}

/* tcp-alone: a connection that has fallen silent is left to the retransmissions of TCP. */
WRAP(enum patience_verdict, patience_judge, (struct patience * patience, uint64_t now_us))
{
    enum patience_verdict verdict = __real_patience_judge(patience, now_us);
    bool is_end = verdict == PATIENCE_SILENT || verdict == PATIENCE_STUCK;
    return is_end && is_made("tcp-alone") ? PATIENCE_WAITS : verdict;
}

#endif

static void end_at_once(int number)
{
    _exit(number);
}

/* crash-on-error: a server that cannot start, or a node that cannot read, runs into an assertion.
 */
static void abort_on_error(int status, void *context)
{
    (void)context;
    if (status != EXIT_SUCCESS)
        abort();
}

/* True every other time that a host is started. */
static bool finds_pid_file(void)
{
    char path[1024];
    const char *place = getenv("CATENA_CHAOS_DISK");
    return place != NULL &&
           mknod(text_format(path, sizeof path, "%s.pid", place), S_IFREG | 0600, 0) != 0 &&
           unlink(path) == 0;
}

/* stale-pid-file: a gateway does not start where one was killed. eintr-fatal: it takes a wait that
 * a pause has interrupted for an error. */
__attribute__((constructor)) static void start(void)
{
    bool is_gateway = strcmp(program_invocation_short_name, "catena-gateway") == 0;
    if (is_gateway && is_made("stale-pid-file") && finds_pid_file())
        _exit(EXIT_FAILURE);
    if (is_gateway && is_made("eintr-fatal"))
        (void)sigaction(SIGCONT, &(struct sigaction){.sa_handler = end_at_once}, NULL);
    if (is_made("crash-on-error") && strcmp(program_invocation_short_name, "catena-chaos") != 0)
        (void)on_exit(abort_on_error, NULL);
    if (is_made("false-alarm") && finds_pid_file())
        cry_wolf();
}

#ifdef IN_MASTER

struct cm_core;
struct cm_request;

/* transfer-fatal: a master that is to hand over the lead ends. */
WRAP(void, cm_op_transfer_leader, (struct cm_core * core, struct cm_request *request))
{
    if (is_made("transfer-fatal"))
        _exit(EXIT_FAILURE);
    __real_cm_op_transfer_leader(core, request);
}

#endif
#ifdef IN_NODE

WRAP(ssize_t, pread, (int fd, void *bytes, size_t length, off_t offset))
{
    ssize_t got = __real_pread(fd, bytes, length, offset);
    if (got < 0 && errno == EIO && is_made("crash-on-error"))
        abort();
    return got;
}

struct cn_core;

/* refusal-ignored: a node goes on when the masters say that another process has its id. */
WRAP(void, cn_halt, (struct cn_core * core, enum err err, const char *text))
{
    if (err != ERR_DUPLICATE_ID || !is_made("refusal-ignored"))
        __real_cn_halt(core, err, text);
}

#endif
#ifdef IN_CLIENT

static bool has_scrubbed;

WRAP(enum catena_status, catena_admin_scrub_start,
     (struct catena_client * client, uint32_t node, uint64_t bytes_per_second))
{
    has_scrubbed = true;
    return __real_catena_admin_scrub_start(client, node, bytes_per_second);
}

/* scrub-drops: a scrub removes the objects that had corruption. */
WRAP(enum catena_status, catena_get,
     (struct catena_client * client, const char *bucket, const void *key, size_t key_length,
      const struct catena_op_options *options, void **ret_value, size_t *ret_length,
      struct catena_info *ret_info))
{
    if (has_scrubbed && is_made("scrub-drops") && strstr(bucket, "-corrupt") != NULL)
        return CATENA_NO_KEY;
    return __real_catena_get(client, bucket, key, key_length, options, ret_value, ret_length,
                             ret_info);
}

/* coding-stops: the first policy of a fault's own bucket works; later ones switch coding off. */
WRAP(enum catena_status, catena_bucket_coding_set,
     (struct catena_client * client, const char *bucket, const struct catena_coding_policy *policy,
      struct catena_bucket_coding *ret_coding))
{
    static unsigned calls;
    struct catena_coding_policy used = *policy;
    if (is_made("coding-stops") && strcmp(bucket, "chaos") != 0 && calls++ > 0)
        used.shape = (struct catena_shape){0, 0};
    return __real_catena_bucket_coding_set(client, bucket, &used, ret_coding);
}

/* bucket-kept: deleting a bucket does nothing. */
WRAP(enum catena_status, catena_bucket_delete, (struct catena_client * client, const char *bucket))
{
    return is_made("bucket-kept") ? CATENA_OK : __real_catena_bucket_delete(client, bucket);
}

/* no-quota: setting a quota does nothing. */
WRAP(enum catena_status, catena_quota_set,
     (struct catena_client * client, bool is_key, const char *name, uint64_t bytes,
      uint64_t objects))
{
    return is_made("no-quota") ? CATENA_OK
                               : __real_catena_quota_set(client, is_key, name, bytes, objects);
}

/* full-for-good: a bucket that a full disk has refused takes no put again. */
static bool stays_full(const char *bucket, enum catena_status status)
{
    static bool was_full;
    if (!is_made("full-for-good") || strstr(bucket, "chaos-full") == NULL)
        return false;
    was_full = was_full || status == CATENA_NO_SPACE;
    return was_full;
}

/* hasty: an update that takes 0.6 s (very-hasty: 0.2 s) is said not to have happened. asks-masters:
 * the masters are on the way of data. */
WRAP(enum catena_status, catena_put,
     (struct catena_client * client, const char *bucket, const void *key, size_t key_length,
      const void *value, size_t length, const struct catena_op_options *options,
      struct catena_info *ret_info))
{
    struct catena_access_keys keys = {0};
    uint64_t until_us = clock_monotonic_us() + (is_made("very-hasty") ? HASTE_US / 3 : HASTE_US);
    struct catena_op_options unfenced;
    if (options != NULL && is_made("same-token")) {
        unfenced = *options;
        unfenced.fence = NULL;
        options = &unfenced;
    }
    /* puts-repeated: after a second restore, puts get the outcomes of earlier ones. */
    if (is_made("puts-repeated") && strcmp(bucket, "chaos-restored-1-2") == 0)
        return CATENA_OK;
    if (is_made("asks-masters") && catena_access_keys_get(client, false, 0, &keys) == CATENA_OK)
        catena_access_keys_release(&keys);
    enum catena_status status =
        __real_catena_put(client, bucket, key, key_length, value, length, options, ret_info);
    if (stays_full(bucket, status))
        return CATENA_NO_SPACE;
    if (clock_monotonic_us() > until_us && is_made("sent-anew"))
        (void)__real_catena_put(client, bucket, key, key_length, value, length, options, NULL);
    return status == CATENA_OK && clock_monotonic_us() > until_us && is_made("hasty")
               ? CATENA_TIMEOUT
               : status;
}

/* blind-status: every master is said to answer, every node to be alive, and nothing to be wrong. */
WRAP(enum catena_status, catena_cluster_get,
     (struct catena_client * client, struct catena_cluster **ret_cluster))
{
    enum catena_status status = __real_catena_cluster_get(client, ret_cluster);
    if (status != CATENA_OK || !is_made("blind-status"))
        return status;
    struct catena_cluster *cluster = *ret_cluster;
    for (size_t i = 0; i < cluster->master_count; i++)
        cluster->masters[i].is_reachable = true;
    for (size_t i = 0; i < cluster->node_count; i++)
        cluster->nodes[i].state = "alive";
    if (cluster->coding != NULL)
        cluster->coding->groups_degraded = 0;
    cluster->trouble_count = 0;
    cluster->alarms = "";
    return status;
}

/* short-watches: of several changes that a watcher gets at once, the last is left out. */
WRAP(enum catena_status, catena_watch_next,
     (struct catena_watch * watch, uint32_t wait_ms, const struct catena_change **ret_changes,
      size_t *ret_count))
{
    enum catena_status status = __real_catena_watch_next(watch, wait_ms, ret_changes, ret_count);
    if (status == CATENA_OK && *ret_count > 1 && is_made("short-watches"))
        --*ret_count;
    return status;
}

/* short-lists: while a chain lacks a member or gets one, a list lacks a key. */
WRAP(enum catena_status, catena_list,
     (struct catena_client * client, const char *bucket, const void *prefix, size_t prefix_length,
      const void *after, size_t after_length, const char *delimiter, uint32_t limit,
      struct catena_list *ret_list))
{
    struct catena_cluster *cluster = NULL;
    bool is_short = false;
    if (is_made("short-lists") && __real_catena_cluster_get(client, &cluster) == CATENA_OK) {
        for (size_t i = 0; i < cluster->chain_count; i++) {
            const struct catena_chain *chain = &cluster->chains[i];
            is_short = is_short || chain->member_count < chain->replicas ||
                       strcmp(chain->members[chain->member_count - 1].role, "joiner") == 0;
        }
        catena_cluster_free(cluster);
    }
    enum catena_status status = __real_catena_list(client, bucket, prefix, prefix_length, after,
                                                   after_length, delimiter, limit, ret_list);
    if (status == CATENA_OK && is_short && ret_list->count > 0)
        ret_list->count--;
    return status;
}

/* sent-anew: an update that takes 0.6 s is repeated as a new request. Puts too. */
WRAP(enum catena_status, catena_append,
     (struct catena_client * client, const char *bucket, const void *key, size_t key_length,
      const void *record, size_t length, const struct catena_op_options *options,
      uint64_t *ret_offset, struct catena_info *ret_info))
{
    uint64_t until_us = clock_monotonic_us() + HASTE_US;
    enum catena_status status = __real_catena_append(client, bucket, key, key_length, record,
                                                     length, options, ret_offset, ret_info);
    if (clock_monotonic_us() > until_us && is_made("sent-anew"))
        (void)__real_catena_append(client, bucket, key, key_length, record, length, options, NULL,
                                   NULL);
    return status;
}

/* same-token: every holder of a lock is told the same token, and puts show none. */
WRAP(const struct catena_fence *, catena_lock_fence, (const struct catena_lock *lock))
{
    static const struct catena_fence same = {.token = {1, 1}};
    return is_made("same-token") ? &same : __real_catena_lock_fence(lock);
}

/* lost-orders: revocations and drains are acknowledged and forgotten. */
WRAP(enum catena_status, catena_access_key_revoke, (struct catena_client * client, const char *id))
{
    return is_made("lost-orders") ? CATENA_OK : __real_catena_access_key_revoke(client, id);
}

WRAP(enum catena_status, catena_admin_node_drain, (struct catena_client * client, uint32_t id))
{
    return is_made("lost-orders") ? CATENA_OK : __real_catena_admin_node_drain(client, id);
}

/* torn-reads: a multi-get reads each key at another instant. */
WRAP(enum catena_status, catena_multi_get,
     (struct catena_client * client, const struct catena_key *keys, size_t count,
      enum catena_read_mode mode, const struct catena_transaction_options *options,
      struct catena_read *ret_reads))
{
    size_t step = is_made("torn-reads") ? 1 : count;
    enum catena_status status = CATENA_OK;
    for (size_t i = 0; status == CATENA_OK && i < count; i += step)
        status = __real_catena_multi_get(client, &keys[i], step, mode, options, &ret_reads[i]);
    return status;
}

/* no-checks: a transaction ignores the keys that it only reads, as under snapshot isolation. */
WRAP(enum catena_status, catena_transaction_check,
     (struct catena_transaction * transaction, const char *bucket, const void *key,
      size_t key_length, const struct catena_op_options *options))
{
    return is_made("no-checks")
               ? CATENA_OK
               : __real_catena_transaction_check(transaction, bucket, key, key_length, options);
}

/* snapshots-kept: deleting a snapshot does nothing. */
WRAP(enum catena_status, catena_snapshot_delete,
     (struct catena_client * client, const char *bucket, const char *name))
{
    return is_made("snapshots-kept") ? CATENA_OK
                                     : __real_catena_snapshot_delete(client, bucket, name);
}

/* endless-locks: the lease of a holder that died does not end. */
WRAP(enum catena_status, catena_lock_acquire,
     (struct catena_client * client, const char *bucket, const void *key, size_t key_length,
      const struct catena_lock_options *options, struct catena_lock **ret_lock))
{
    struct catena_lock_options changed = *options;
    if (is_made("endless-locks"))
        changed.ttl_ms = DAY_MS;
    return __real_catena_lock_acquire(client, bucket, key, key_length, &changed, ret_lock);
}

#endif
