/* Each host in a network namespace without a name: it goes when its last process and descriptor go,
 * so nothing is left of a run, however it ends. */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "tools/chaos/host/command.h"
#include "tools/chaos/host/network.h"

static const char *const batch[] = {"ip", "-batch", "-", NULL};
static const char *const rules[] = {"nft", "-f", "-", NULL};
static const char *const queues[] = {"tc", "-batch", "-", NULL};

/* The calling thread comes back to where it was. */
static bool make_namespace(struct network *network, uint32_t host, int home)
{
    if (unshare(CLONE_NEWNET) != 0)
        return false;
    network->namespaces[host] = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
    return setns(home, CLONE_NEWNET) == 0 && network->namespaces[host] >= 0;
}

/* Runs a command in the host's namespace. */
static bool run_on_host(const struct network *network, uint32_t host, const char *const *arguments,
                        const char *input, struct text *why)
{
    int home = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
    bool is_entered = home >= 0 && setns(network->namespaces[host], CLONE_NEWNET) == 0;
    if (!is_entered)
        text_append(why, "a host's network cannot be entered: %s", strerror(errno));
    bool is_good = is_entered && command_run(arguments, input, why);
    if (is_entered && setns(home, CLONE_NEWNET) != 0)
        is_good = false;
    if (home >= 0)
        (void)close(home);
    return is_good;
}

static bool configure_host(const struct network *network, uint32_t host, struct text *why)
{
    char lines[256];
    (void)text_format(lines, sizeof lines,
                      "link set lo up\naddress add 10.77.0.%u/24 dev eth0\nlink set eth0 up\n",
                      host + 1);
    return run_on_host(network, host, batch, lines, why);
}

static bool make_bridge(const struct network *network, struct text *why)
{
    struct text lines;
    text_init(&lines);
    text_append(&lines, "link set lo up\nlink add name bridge type bridge\n"
                        "address add 10.77.0.254/24 dev bridge\nlink set bridge up\n");
    for (uint32_t i = 0; i < network->hosts; i++)
        text_append(&lines,
                    "link add name host%u type veth peer name eth0 netns /proc/%d/fd/%d\n"
                    "link set host%u master bridge\nlink set host%u up\n",
                    i, (int)getpid(), network->namespaces[i], i, i);
    bool is_good = command_run(batch, text_cstr(&lines), why);
    text_release(&lines);
    return is_good;
}

bool network_open_namespaces(struct network *network, struct text *why)
{
    int home = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
    bool is_good = home >= 0;
    for (uint32_t i = 0; is_good && i < network->hosts; i++)
        is_good = make_namespace(network, i, home);
    if (!is_good)
        text_append(why, "a network namespace cannot be made: %s", strerror(errno));
    is_good = is_good && make_bridge(network, why);
    for (uint32_t i = 0; is_good && i < network->hosts; i++)
        is_good = configure_host(network, i, why);
    if (home >= 0)
        (void)close(home);
    return is_good && network_apply_namespaces(network, why);
}

/* A token bucket (tc-tbf(8)). Its burst has room for the largest frame between namespaces. */
static const char *queue_of(const char *device, uint32_t mbit, char *line, size_t size)
{
    if (mbit == 0)
        return text_format(line, size, "qdisc delete dev %s root\n", device);
    return text_format(line, size,
                       "qdisc replace dev %s root tbf rate %umbit burst 128kb latency %dms\n",
                       device, mbit, NETWORK_QUEUE_MS);
}

bool network_limit(struct network *network, uint32_t host, uint32_t mbit, struct text *why)
{
    char port[16];
    char line[128];
    (void)text_format(port, sizeof port, "host%u", host);
    return run_on_host(network, host, queues, queue_of("eth0", mbit, line, sizeof line), why) &&
           command_run(queues, queue_of(port, mbit, line, sizeof line), why);
}

bool network_apply_namespaces(struct network *network, struct text *why)
{
    static const char *const what[] = {
        [LINK_OPEN] = NULL,
        [LINK_CUT] = "drop",
        [LINK_LOSSY] = "numgen random mod 5 == 0 drop",
        [LINK_LEAKY] = "numgen random mod 20 == 0 drop",
        [LINK_SMALL] = "meta length > 1000 drop",
        [LINK_NARROW] = "limit rate over 500 kbytes/second drop",
        [LINK_FAR] = "drop", /* the delay line has a copy */
        [LINK_LATE] = "drop",
        [LINK_JUMBLED] = "drop",
        [LINK_CORRUPT] = "drop",
    };
    bool is_delayed = false;
    struct text lines;
    text_init(&lines);
    /* One transaction: the first two lines make the third possible the first time too. */
    text_append(&lines, "add table bridge chaos\n"
                        "add chain bridge chaos links { type filter hook forward priority 0; }\n"
                        "flush chain bridge chaos links\n");
    for (uint32_t from = 0; from < network->hosts; from++) {
        for (uint32_t to = 0; to < network->hosts; to++) {
            is_delayed = is_delayed || network->links[from][to] >= LINK_FAR;
            if (network->links[from][to] != LINK_OPEN)
                text_append(
                    &lines,
                    "add rule bridge chaos links ip saddr 10.77.0.%u ip daddr 10.77.0.%u %s\n",
                    from + 1, to + 1, what[network->links[from][to]]);
        }
    }
    if (is_delayed && network->delay == NULL)
        network->delay = delay_open(network, why);
    /* While the rules change, packets come twice rather than never. */
    if (is_delayed && network->delay != NULL)
        delay_update(network->delay, network);
    bool is_good =
        (!is_delayed || network->delay != NULL) && command_run(rules, text_cstr(&lines), why);
    if (!is_delayed && network->delay != NULL)
        delay_update(network->delay, network);
    text_release(&lines);
    return is_good;
}
