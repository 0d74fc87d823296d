#include "wire/transport/names.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <pthread.h>
#include <string.h>
#include <sys/socket.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/system/clock.h"
#include "base/text.h"
#include "wire/transport/forks.h"
#include "wire/transport/thread.h"

struct name {
    struct name *next;
    char *host;
    bool is_wanted;  /* waits for a thread */
    bool is_running; /* has one */
    bool has_answer; /* the latest look-up ended, and nobody has asked since if it found nothing */
    bool is_bad;     /* the latest look-up was slow or found nothing */
    uint64_t asked_us;
    struct names_answer answer;
};

struct names {
    pthread_mutex_t lock; /* all below */
    uint32_t references;  /* the owner and every thread */
    void (*changed)(void *context);
    void *context;
    struct name *first; /* never removed: as many as there are peers */
    uint32_t running;
    uint32_t running_bad;
};

struct lookup {
    struct names *names;
    struct name *name;
    bool is_bad;
};

struct names *names_new(void (*changed)(void *context), void *context)
{
    struct names *names = mem_calloc(1, sizeof *names);
    int failed = pthread_mutex_init(&names->lock, NULL);
    INVARIANT(failed == 0);
    names->references = 1;
    names->changed = changed;
    names->context = context;
    return names;
}

/* With the lock, which it gives back. */
static void unref(struct names *names)
{
    bool is_last = --names->references == 0;
    pthread_mutex_unlock(&names->lock);
    if (!is_last)
        return;
    while (names->first != NULL) {
        struct name *name = names->first;
        names->first = name->next;
        mem_free(name->host);
        mem_free(name);
    }
    pthread_mutex_destroy(&names->lock);
    mem_free(names);
}

void names_free(struct names *names)
{
    if (names == NULL)
        return;
    pthread_mutex_lock(&names->lock);
    names->changed = NULL;
    for (struct name *name = names->first; name != NULL; name = name->next)
        name->is_wanted = false;
    unref(names);
}

/* ---- looking up ---- */

static void add_address(struct names_answer *answer, const struct sockaddr *address)
{
    char text[INET6_ADDRSTRLEN];
    char whole[NAMES_ADDRESS_SIZE];
    const struct sockaddr_in *v4 = (const void *)address;
    const struct sockaddr_in6 *v6 = (const void *)address;
    if (address->sa_family == AF_INET && inet_ntop(AF_INET, &v4->sin_addr, text, sizeof text))
        text_format(whole, sizeof whole, "%s", text);
    else if (address->sa_family == AF_INET6 &&
             inet_ntop(AF_INET6, &v6->sin6_addr, text, sizeof text))
        text_format(whole, sizeof whole, "[%s]", text);
    else
        return;
    for (uint32_t i = 0; i < answer->count; i++)
        if (strcmp(answer->addresses[i], whole) == 0)
            return;
    if (answer->count < NAMES_ADDRESSES_MAX)
        memcpy(answer->addresses[answer->count++], whole, sizeof whole);
}

static void look_up(const char *host, struct names_answer *ret_answer)
{
    const struct addrinfo hints = {
        .ai_flags = AI_ADDRCONFIG, .ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    *ret_answer = (struct names_answer){0};
    forks_lookup_begin();
    int failed = getaddrinfo(host, NULL, &hints, &found);
    forks_lookup_end(false);
    if (failed != 0) {
        text_format(ret_answer->text, sizeof ret_answer->text,
                    "the host name %.40s does not resolve: %s", host, gai_strerror(failed));
        return;
    }
    for (const struct addrinfo *at = found; at != NULL; at = at->ai_next)
        add_address(ret_answer, at->ai_addr);
    freeaddrinfo(found);
    if (ret_answer->count == 0)
        text_format(ret_answer->text, sizeof ret_answer->text, "the host name %.40s has no address",
                    host);
}

/* Under the lock. An unknown name keeps the addresses that it had. */
static void note(struct name *name, const struct names_answer *answer, bool is_slow)
{
    name->is_running = false;
    name->has_answer = true;
    name->is_bad = is_slow || answer->count == 0;
    if (answer->count > 0 || name->answer.count == 0)
        name->answer = *answer;
}

static void start_wanted(struct names *names);

static void *run(void *argument)
{
    struct lookup *lookup = argument;
    struct names *names = lookup->names;
    struct names_answer answer;
    thread_ignores_signals();
    uint64_t began_us = clock_monotonic_us();
    look_up(lookup->name->host, &answer); /* set once: needs no lock */
    bool is_slow = clock_monotonic_us() - began_us > NAMES_REFRESH_US;
    pthread_mutex_lock(&names->lock);
    note(lookup->name, &answer, is_slow);
    names->running--;
    names->running_bad -= lookup->is_bad ? 1 : 0;
    start_wanted(names);
    if (names->changed != NULL)
        names->changed(names->context);
    unref(names);
    mem_free(lookup);
    return NULL;
}

/* Under the lock. */
static void start(struct names *names, struct name *name)
{
    struct lookup *lookup = mem_calloc(1, sizeof *lookup);
    *lookup = (struct lookup){.names = names, .name = name, .is_bad = name->is_bad};
    name->is_wanted = false;
    name->is_running = true;
    names->references++;
    names->running++;
    names->running_bad += name->is_bad ? 1 : 0;
    if (thread_detach(run, lookup))
        return;
    struct names_answer none = {.text = "no thread is left to resolve a host name"};
    note(name, &none, false);
    names->references--;
    names->running--;
    names->running_bad -= lookup->is_bad ? 1 : 0;
    mem_free(lookup);
}

/* Under the lock. */
static void start_wanted(struct names *names)
{
    for (struct name *name = names->first; name != NULL; name = name->next) {
        if (names->running >= NAMES_THREADS_MAX)
            return;
        if (name->is_wanted && (!name->is_bad || names->running_bad < NAMES_THREADS_MAX / 2))
            start(names, name);
    }
}

/* ---- asking ---- */

static bool is_numeric(const char *host, struct names_answer *ret_answer)
{
    struct in6_addr address;
    bool is_v4 = inet_pton(AF_INET, host, &address) == 1;
    if (!is_v4 && inet_pton(AF_INET6, host, &address) != 1)
        return false;
    ret_answer->count = 1;
    text_format(ret_answer->addresses[0], NAMES_ADDRESS_SIZE, is_v4 ? "%s" : "[%s]", host);
    return true;
}

static struct name *find_or_add(struct names *names, const char *host)
{
    struct name **at = &names->first;
    while (*at != NULL && strcmp((*at)->host, host) != 0)
        at = &(*at)->next;
    if (*at == NULL) {
        size_t size = strlen(host) + 1;
        *at = mem_calloc(1, sizeof **at);
        (*at)->host = memcpy(mem_alloc(size), host, size);
    }
    return *at;
}

enum names_state names_ask(struct names *names, const char *host, uint64_t now_us,
                           struct names_answer *ret_answer)
{
    *ret_answer = (struct names_answer){0};
    if (is_numeric(host, ret_answer))
        return NAMES_FOUND;
    pthread_mutex_lock(&names->lock);
    struct name *name = find_or_add(names, host);
    bool is_idle = !name->is_wanted && !name->is_running;
    if (is_idle && (!name->has_answer || now_us - name->asked_us >= NAMES_REFRESH_US)) {
        name->asked_us = now_us;
        name->has_answer = false;
        name->is_wanted = true;
        start_wanted(names);
    }
    enum names_state state = NAMES_PENDING;
    if (name->answer.count > 0)
        state = NAMES_FOUND;
    else if (name->has_answer)
        state = NAMES_UNKNOWN;
    if (state != NAMES_PENDING)
        *ret_answer = name->answer;
    pthread_mutex_unlock(&names->lock);
    return state;
}
