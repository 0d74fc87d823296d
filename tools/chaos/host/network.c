#include "tools/chaos/host/network.h"

#include <sched.h>
#include <unistd.h>

enum { PORT = 7000 };

bool network_open(struct network *network, uint32_t hosts, bool with_namespaces, struct text *why)
{
    *network = (struct network){.hosts = hosts};
    for (uint32_t i = 0; i < HOSTS_MAX; i++) {
        network->namespaces[i] = -1;
        network->ports[i] = PORT;
    }
    if (with_namespaces)
        return network_open_namespaces(network, why);
    network->proxy = proxy_open(network, why);
    return network->proxy != NULL;
}

void network_close(struct network *network)
{
    for (uint32_t i = 0; i < network->hosts; i++) {
        if (network->namespaces[i] >= 0)
            (void)close(network->namespaces[i]);
    }
    delay_close(network->delay);
    proxy_close(network->proxy);
}

bool network_apply(struct network *network, struct text *why)
{
    if (network->proxy == NULL)
        return network_apply_namespaces(network, why);
    proxy_update(network->proxy, network);
    return true;
}

void network_listen_address(const struct network *network, uint32_t host, char *address)
{
    (void)text_format(address, ADDRESS_BYTES,
                      network->proxy == NULL ? "10.77.0.%u:%u" : "127.0.1.%u:%u", host + 1,
                      network->ports[host]);
}

void network_address(const struct network *network, uint32_t host, char *address)
{
    if (network->proxy == NULL)
        network_listen_address(network, host, address);
    else
        (void)text_format(address, ADDRESS_BYTES, "127.0.0.1:%u", network->ports[host]);
}

bool network_enter(const struct network *network, uint32_t host)
{
    return network->namespaces[host] < 0 || setns(network->namespaces[host], CLONE_NEWNET) == 0;
}
