/* One run: a cluster, its clients, one fault after the other, a verdict. */
#ifndef CATENA_TOOLS_CHAOS_RUN_H
#define CATENA_TOOLS_CHAOS_RUN_H

#include <stdint.h>

#include "base/text.h"
#include "tools/chaos/nemesis/nemesis.h"

enum { RUN_FAULTS_MAX = 1000 };

struct run_options {
    const char *dir;      /* "": a new one below TMPDIR */
    const char *bin;      /* "": where this program is */
    const char *older;    /* programs of an older release, which servers begin with; "": none */
    const char *only;     /* names of nemeses, with commas; "": those that fit */
    const char *network;  /* "auto", "namespaces" or "proxy" */
    uint64_t duration_us; /* 0: each of `only` once */
    uint64_t seed;
    const char *workloads; /* as offer_is_wanted() takes them */
    bool with_tls;
    bool with_server; /* the hosts run `catena server` */
    bool with_coding; /* seven nodes, and erasure coding in the workloads' buckets */
    uint32_t pace;    /* of the clients, in percent */
    bool with_pairs;  /* also two harms at once */
};

/* Exit status: 0 all promises held, 1 one was broken, 2 the run could not be made, 130 somebody
 * ended it. */
enum { RUN_GOOD = 0, RUN_BAD = 1, RUN_IMPOSSIBLE = 2, RUN_ENDED = 130 };
int run(const struct run_options *options);
/* Begins rounds for options->duration_us, each on a new cluster with up to `pairs` pairs of events.
 * Each pair has one of `events`: names with commas, or "" for all. Exit status as of run(). */
int run_campaign(const struct run_options *options, const char *events, uint32_t pairs);
/* False: *why says which option is wrong, or which program is missing. */
bool run_check_options(const struct run_options *options, struct text *why);

/* Those of `only` in its order, or all nemeses that are meant for everybody. Returns how many;
 * *ret_unknown is a name that is none. */
size_t run_choose(const char *only, struct strike *chosen, struct text *ret_unknown);
void run_shuffle(struct prng *prng, struct strike *chosen, size_t count);
/* Each gets another one of them that is done at the same time, if one of `draws` draws fits. */
void run_pair(struct prng *prng, struct strike *chosen, size_t count, unsigned draws);

#endif
