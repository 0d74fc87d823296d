/* Packets that are late, out of order, doubled or wrong, on kernels with and without sch_netem.
 *
 * A packet socket sees each frame at the bridge's port before nftables drops it. A thread keeps the
 * copy until it is due, and sends it out of the port of the host that it is for. The virtio header
 * goes with it: frames between namespaces are larger than the MTU and have no checksum yet, and it
 * says so (packet(7), PACKET_VNET_HDR). That is also why TCP believes a frame that was changed. */
#include <arpa/inet.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <linux/virtio_net.h>
#include <net/if.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/prng.h"
#include "base/system/clock.h"
#include "tools/chaos/host/network.h"

enum {
    AT_TYPE = sizeof(struct virtio_net_hdr) + 2 * ETH_ALEN,
    AT_IP = sizeof(struct virtio_net_hdr) + ETH_HLEN,
    AT_FROM = AT_IP + 15, /* the last byte of each address: the host's index + 1 */
    AT_TO = AT_IP + 19,
    AT_PAYLOAD = AT_IP + 20 + 60, /* at the latest */
    FRAME_BYTES_MAX = AT_IP + 65536,
    FRAMES_MAX = 8192, /* more are lost, as in a router */
    SOCKET_BYTES = 16 << 20,
    IDLE_MS = 200,
};

struct frame {
    uint64_t due_us;
    size_t length;
    uint8_t bytes[];
};

struct delay {
    pthread_t thread;
    atomic_bool is_stopping;
    atomic_uint links[HOSTS_MAX][HOSTS_MAX]; /* enum link_state */
    int fd;
    uint32_t hosts;
    int ports[HOSTS_MAX];
    /* The thread's own. */
    struct prng prng;
    uint64_t last_due_us[HOSTS_MAX][HOSTS_MAX];
    struct frame *frames[FRAMES_MAX]; /* the one that is due first is the last */
    uint32_t count;
    uint8_t buffer[FRAME_BYTES_MAX];
};

static void hold(struct delay *delay, size_t length, uint64_t due_us)
{
    if (delay->count == FRAMES_MAX)
        return;
    struct frame *frame = mem_alloc(sizeof *frame + length);
    frame->due_us = due_us;
    frame->length = length;
    memcpy(frame->bytes, delay->buffer, length);
    uint32_t at = delay->count++;
    for (; at > 0 && delay->frames[at - 1]->due_us <= due_us; at--)
        delay->frames[at] = delay->frames[at - 1];
    delay->frames[at] = frame;
}

static void treat(struct delay *delay, uint32_t from, uint32_t to, size_t length)
{
    struct prng *prng = &delay->prng;
    unsigned state = atomic_load(&delay->links[from][to]);
    uint64_t now_us = clock_monotonic_us();
    if (state == LINK_FAR || state == LINK_LATE) {
        uint64_t *last_us = &delay->last_due_us[from][to];
        uint64_t due_us = now_us + (state == LINK_FAR ? prng_between(prng, 20000, 60000) : 2000000);
        *last_us = due_us > *last_us ? due_us : *last_us;
        hold(delay, length, *last_us);
    } else if (state == LINK_JUMBLED) {
        for (int copies = prng_once_in(prng, 10) ? 2 : 1; copies > 0; copies--)
            hold(delay, length, now_us + prng_below(prng, 20000));
    } else if (state == LINK_CORRUPT) {
        if (length > AT_PAYLOAD && prng_once_in(prng, 200))
            delay->buffer[AT_PAYLOAD + prng_below(prng, length - AT_PAYLOAD)] ^= 1;
        hold(delay, length, now_us);
    }
}

/* False: there was none. */
static bool take(struct delay *delay)
{
    const uint8_t *bytes = delay->buffer;
    ssize_t length = recv(delay->fd, delay->buffer, sizeof delay->buffer, 0);
    if (length <= AT_TO || (bytes[AT_TYPE] << 8 | bytes[AT_TYPE + 1]) != ETH_P_IP)
        return length >= 0;
    uint32_t from = bytes[AT_FROM] - 1u;
    uint32_t to = bytes[AT_TO] - 1u;
    if (from < delay->hosts && to < delay->hosts)
        treat(delay, from, to, (size_t)length);
    return true;
}

/* Returns the milliseconds until the next one is due. */
static int send_due(struct delay *delay)
{
    uint64_t now_us = clock_monotonic_us();
    for (; delay->count > 0; delay->count--) {
        struct frame *frame = delay->frames[delay->count - 1];
        if (frame->due_us > now_us)
            return (int)((frame->due_us - now_us + 999) / 1000);
        struct sockaddr_ll port = {.sll_family = AF_PACKET,
                                   .sll_protocol = htons(ETH_P_IP),
                                   .sll_ifindex = delay->ports[frame->bytes[AT_TO] - 1]};
        (void)sendto(delay->fd, frame->bytes, frame->length, 0, (struct sockaddr *)&port,
                     sizeof port);
        mem_free(frame);
    }
    return IDLE_MS;
}

static void *delay_main(void *context)
{
    struct delay *delay = context;
    while (!atomic_load(&delay->is_stopping)) {
        struct pollfd watched = {.fd = delay->fd, .events = POLLIN};
        int ms = send_due(delay);
        if (!take(delay))
            (void)poll(&watched, 1, ms);
    }
    return NULL;
}

void delay_update(struct delay *delay, const struct network *network)
{
    bool is_needed = false;
    for (uint32_t from = 0; from < delay->hosts; from++) {
        for (uint32_t to = 0; to < delay->hosts; to++) {
            atomic_store(&delay->links[from][to], network->links[from][to]);
            is_needed = is_needed || network->links[from][to] >= LINK_FAR;
        }
    }
    /* Between its faults the kernel copies nothing for it. */
    struct sock_filter all_or_none = BPF_STMT(BPF_RET | BPF_K, is_needed ? UINT32_MAX : 0);
    struct sock_fprog filter = {.len = 1, .filter = &all_or_none};
    (void)setsockopt(delay->fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter);
}

static bool set_option(int fd, int level, int name, int value)
{
    return setsockopt(fd, level, name, &value, sizeof value) == 0;
}

struct delay *delay_open(const struct network *network, struct text *why)
{
    struct delay *delay = mem_calloc(1, sizeof *delay);
    delay->hosts = network->hosts;
    prng_init(&delay->prng, clock_monotonic_us());
    for (uint32_t i = 0; i < delay->hosts; i++) {
        char name[IF_NAMESIZE];
        delay->ports[i] = (int)if_nametoindex(text_format(name, sizeof name, "host%u", i));
    }
    int fd = delay->fd =
        socket(AF_PACKET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, htons(ETH_P_ALL));
    if (fd >= 0 && set_option(fd, SOL_PACKET, PACKET_VNET_HDR, 1) &&
        set_option(fd, SOL_PACKET, PACKET_IGNORE_OUTGOING, 1) &&
        (set_option(fd, SOL_SOCKET, SO_RCVBUFFORCE, SOCKET_BYTES) ||
         set_option(fd, SOL_SOCKET, SO_RCVBUF, SOCKET_BYTES)) &&
        (errno = pthread_create(&delay->thread, NULL, delay_main, delay)) == 0)
        return delay;
    text_append(why, "packets cannot be delayed here: %s", strerror(errno));
    if (fd >= 0)
        (void)close(fd);
    mem_free(delay);
    return NULL;
}

void delay_close(struct delay *delay)
{
    if (delay == NULL)
        return;
    atomic_store(&delay->is_stopping, true);
    (void)pthread_join(delay->thread, NULL);
    while (delay->count > 0)
        mem_free(delay->frames[--delay->count]);
    (void)close(delay->fd);
    mem_free(delay);
}
