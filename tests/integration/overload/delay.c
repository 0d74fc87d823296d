/* A long and lossy line, for kernels without netem. Packets that are routed to the TUN device come
 * back from it after the delay and in their order, except for those that are lost.
 *
 *     overload_delay DEVICE DELAY_US LOST_PER_MILLION */
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/prng.h"
#include "base/system/clock.h"
#include "base/text.h"

enum { PACKET_BYTES = 65536, PACKETS_MAX = 16384, READ_AT_ONCE = 64 };

static struct packet {
    uint64_t due_us;
    size_t length;
    uint8_t *bytes;
} line[PACKETS_MAX];

int main(int argc, char **argv)
{
    if (argc != 4) {
        (void)fprintf(stderr, "usage: overload_delay DEVICE DELAY_US LOST_PER_MILLION\n");
        return 2;
    }
    uint64_t delay_us = strtoull(argv[2], NULL, 10);
    uint64_t lost_per_million = strtoull(argv[3], NULL, 10);
    struct ifreq device = {.ifr_flags = IFF_TUN | IFF_NO_PI};
    text_format(device.ifr_name, sizeof device.ifr_name, "%s", argv[1]);
    int fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
    if (fd < 0 || ioctl(fd, TUNSETIFF, &device) != 0) {
        perror("overload_delay: cannot open the TUN device");
        return 1;
    }
    struct prng prng;
    prng_init(&prng, 1);
    for (uint64_t first = 0, end = 0;;) {
        uint64_t now_us = clock_monotonic_us();
        for (int i = 0; i < READ_AT_ONCE && end - first < PACKETS_MAX; i++) {
            struct packet *packet = &line[end % PACKETS_MAX];
            static uint8_t bytes[PACKET_BYTES];
            ssize_t length = read(fd, bytes, sizeof bytes);
            if (length <= 0)
                break;
            if (prng_next(&prng) % 1000000 < lost_per_million)
                continue;
            packet->bytes = memcpy(mem_alloc((size_t)length), bytes, (size_t)length);
            packet->due_us = now_us + delay_us;
            packet->length = (size_t)length;
            end++;
        }
        for (; first < end && line[first % PACKETS_MAX].due_us <= now_us; first++) {
            const struct packet *packet = &line[first % PACKETS_MAX];
            if (write(fd, packet->bytes, packet->length) < 0)
                perror("overload_delay: a packet was dropped");
            mem_free(packet->bytes);
        }
        (void)poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, first < end ? 1 : -1);
    }
}
