/* The load generator of the overload tests. It has one thread and does little for each request,
 * because it shares the CPUs with the cluster. generator.py runs it:
 *
 *     overload_load KIND BUCKET PREFIX SIZE STORED FIRST RATE OUTSTANDING SECONDS GRACE RETRY IP...
 *
 * KIND         put, get, mixed (both in turn), list or transaction;
 *              or put-these or get-these, for the numbers on standard input
 * STORED       gets ask for the objects 0 to STORED - 1
 * FIRST        the number of the first new object
 * RATE         arrivals per second, whatever the responses do; 0: a new request for each response
 * OUTSTANDING  the most requests in flight; an arrival beyond that is not sent
 * SECONDS      how long requests arrive; SIGTERM ends that earlier
 * GRACE        seconds after which the requests that are left count as NoResponse
 * RETRY        1: a failed request takes the place of the next arrival, and keeps its start time
 *
 * It prints "OPERATION NUMBER START END OUTCOME" for each response, with monotonic microseconds. */
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/system/clock.h"
#include "tests/integration/overload/exchange.h"

enum { S3_PORT = 8333, GATEWAYS_MAX = 8, EVENTS_MAX = 256, FIRST_ADDRESS = 12 };

struct request {
    enum operation operation;
    uint64_t number;
    uint64_t start_us;
};

struct client {
    struct exchange exchange;
    struct request request;
    struct gateway *gateway;
    struct client *next_idle;
    bool is_busy;
};

struct gateway {
    const char *ip;
    struct client *idle; /* a stack, so that a light load needs few connections */
};

struct load {
    const char *kind;
    struct objects objects;
    uint64_t stored;
    uint64_t next_number;
    double rate;
    bool retries;
    int epoll;
    struct gateway gateways[GATEWAYS_MAX];
    size_t gateway_count;
    size_t busy_count;
    uint64_t arrivals;
    uint64_t requests;
    struct request *failed; /* waiting for their retry */
    size_t failed_count;
};

static volatile sig_atomic_t arrivals_ended;

static void end_arrivals(int number)
{
    (void)number;
    arrivals_ended = 1;
}

static bool is_kind(const struct load *load, const char *kind)
{
    return strcmp(load->kind, kind) == 0;
}

/* False: there are no more. */
static bool next_request(struct load *load, struct request *request)
{
    if (load->failed_count > 0) {
        *request = load->failed[--load->failed_count];
        return true;
    }
    if (arrivals_ended)
        return false;
    uint64_t index = load->requests++;
    *request = (struct request){OPERATION_PUT, load->next_number, clock_monotonic_us()};
    if (is_kind(load, "put-these") || is_kind(load, "get-these")) {
        char line[32];
        if (fgets(line, sizeof line, stdin) == NULL) {
            arrivals_ended = 1;
            return false;
        }
        request->operation = is_kind(load, "put-these") ? OPERATION_PUT : OPERATION_GET;
        request->number = strtoull(line, NULL, 10);
    } else if (is_kind(load, "get") || (is_kind(load, "mixed") && index % 2 == 1)) {
        request->operation = OPERATION_GET;
        request->number = index / (is_kind(load, "mixed") ? 2 : 1) % load->stored;
    } else if (is_kind(load, "list")) {
        request->operation = OPERATION_LIST;
    } else if (is_kind(load, "transaction")) {
        request->operation = OPERATION_TRANSACTION;
        load->next_number += TRANSACTION_PUTS;
    } else {
        PRE(is_kind(load, "put") || is_kind(load, "mixed"));
        load->next_number++;
    }
    return true;
}

static void connect_client(const struct load *load, struct client *client)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(S3_PORT)};
    struct epoll_event event = {.events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET,
                                .data.ptr = client};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    int on = 1;
    if (fd < 0 || inet_pton(AF_INET, client->gateway->ip, &address.sin_addr) != 1 ||
        setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0) {
        perror("overload_load: cannot make a socket");
        exit(1);
    }
    (void)connect(fd, (struct sockaddr *)&address, sizeof address); /* epoll reports a failure */
    INVARIANT(epoll_ctl(load->epoll, EPOLL_CTL_ADD, fd, &event) == 0);
    client->exchange.fd = fd;
}

static void disconnect_client(struct client *client)
{
    if (client->exchange.fd >= 0)
        (void)close(client->exchange.fd);
    client->exchange.fd = -1;
}

/* False: the gateway has its share of the outstanding requests, or there is nothing to send. */
static bool send_next(struct load *load, struct gateway *gateway)
{
    struct client *client = gateway->idle;
    if (client == NULL || !next_request(load, &client->request))
        return false;
    gateway->idle = client->next_idle;
    client->is_busy = true;
    load->busy_count++;
    if (client->exchange.fd < 0)
        connect_client(load, client);
    exchange_begin(&client->exchange, &load->objects, gateway->ip, client->request.operation,
                   client->request.number);
    exchange_send(&client->exchange);
    return true;
}

static void print_outcome(const struct request *request, const char *outcome)
{
    static const char *const names[] = {[OPERATION_PUT] = "put",
                                        [OPERATION_GET] = "get",
                                        [OPERATION_LIST] = "list",
                                        [OPERATION_TRANSACTION] = "transaction"};
    (void)printf("%s %llu %llu %llu %s\n", names[request->operation],
                 (unsigned long long)request->number, (unsigned long long)request->start_us,
                 (unsigned long long)clock_monotonic_us(), outcome);
}

static void serve(struct load *load, struct client *client, uint32_t events)
{
    struct exchange *exchange = &client->exchange;
    if (!client->is_busy) {
        if (events & EPOLLRDHUP)
            disconnect_client(client);
        return;
    }
    exchange_send(exchange);
    if (events != EPOLLOUT)
        exchange_receive(exchange);
    if (exchange->outcome[0] == '\0')
        return;
    print_outcome(&client->request, exchange->outcome);
    if (load->retries && strcmp(exchange->outcome, "ok") != 0)
        load->failed[load->failed_count++] = client->request;
    if (!exchange->is_reusable || (events & EPOLLRDHUP))
        disconnect_client(client);
    client->is_busy = false;
    client->next_idle = client->gateway->idle;
    client->gateway->idle = client;
    load->busy_count--;
}

static void send_arrivals(struct load *load, uint64_t elapsed_us)
{
    if (load->rate > 0) {
        for (; (double)load->arrivals <= load->rate * (double)elapsed_us / 1e6; load->arrivals++)
            /* NOLINTNEXTLINE(clang-analyzer-core.DivideZero): main() demands a gateway */
            (void)send_next(load, &load->gateways[load->arrivals % load->gateway_count]);
        return;
    }
    for (bool has_sent = true; has_sent;) {
        has_sent = false;
        for (size_t i = 0; i < load->gateway_count; i++)
            has_sent |= send_next(load, &load->gateways[i]);
    }
}

static void run(struct load *load, double seconds, double grace_seconds)
{
    uint64_t start_us = clock_monotonic_us();
    uint64_t last_arrival_us = 0;
    for (;;) {
        struct epoll_event events[EVENTS_MAX];
        uint64_t elapsed_us = clock_monotonic_us() - start_us;
        if ((double)elapsed_us >= seconds * 1e6)
            arrivals_ended = 1;
        if (!arrivals_ended)
            last_arrival_us = elapsed_us;
        send_arrivals(load, elapsed_us);
        if (arrivals_ended && (load->busy_count + load->failed_count == 0 ||
                               (double)(elapsed_us - last_arrival_us) > grace_seconds * 1e6))
            return;
        int count = epoll_wait(load->epoll, events, EVENTS_MAX, load->rate > 0 ? 2 : 50);
        for (int i = 0; i < count; i++)
            serve(load, events[i].data.ptr, events[i].events);
    }
}

int main(int argc, char **argv)
{
    const char *access_key = getenv("CATENA_ROOT_KEY");
    const char *secret = getenv("CATENA_ROOT_SECRET");
    if (argc <= FIRST_ADDRESS || argc > FIRST_ADDRESS + GATEWAYS_MAX || access_key == NULL ||
        secret == NULL) {
        (void)fprintf(stderr, "overload_load: wrong arguments, or no root key; see load.c\n");
        return 2;
    }
    struct load load = {
        .kind = argv[1],
        .objects = {.bucket = argv[2],
                    .prefix = argv[3],
                    .size_bytes = strtoull(argv[4], NULL, 10)},
        .stored = strtoull(argv[5], NULL, 10),
        .next_number = strtoull(argv[6], NULL, 10),
        .rate = strtod(argv[7], NULL),
        .retries = strcmp(argv[11], "1") == 0,
        .epoll = epoll_create1(0),
        .gateway_count = (size_t)(argc - FIRST_ADDRESS),
    };
    size_t count = strtoull(argv[8], NULL, 10);
    struct client *clients = mem_alloc(count * sizeof *clients);
    load.failed = mem_alloc(count * sizeof *load.failed);
    objects_init(&load.objects, access_key, secret);
    for (size_t i = 0; i < load.gateway_count; i++)
        load.gateways[i].ip = argv[FIRST_ADDRESS + i];
    for (size_t i = 0; i < count; i++) {
        /* NOLINTNEXTLINE(clang-analyzer-core.DivideZero): checked above */
        struct gateway *gateway = &load.gateways[i % load.gateway_count];
        clients[i] =
            (struct client){.exchange.fd = -1, .gateway = gateway, .next_idle = gateway->idle};
        gateway->idle = &clients[i];
    }
    (void)sigaction(SIGTERM, &(struct sigaction){.sa_handler = end_arrivals}, NULL);
    run(&load, strtod(argv[9], NULL), strtod(argv[10], NULL));
    for (size_t i = 0; i < load.failed_count; i++)
        print_outcome(&load.failed[i], "NoResponse");
    for (size_t i = 0; i < count; i++) {
        if (clients[i].is_busy)
            print_outcome(&clients[i].request, "NoResponse");
        text_release(&clients[i].exchange.request);
        text_release(&clients[i].exchange.error);
    }
    objects_release(&load.objects);
    mem_free(load.failed);
    mem_free(clients);
    return 0;
}
