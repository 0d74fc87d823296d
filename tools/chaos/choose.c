#include <string.h>

#include "base/text.h"
#include "tools/chaos/run.h"

static size_t choose_named(const char *only, struct strike *chosen, struct text *ret_unknown)
{
    size_t count = 0;
    while (*only != '\0') {
        size_t length = strcspn(only, ",");
        char name[64];
        (void)text_format(name, sizeof name, "%.*s", (int)length, only);
        if (count == RUN_FAULTS_MAX || !strike_find(name, &chosen[count])) {
            text_append(ret_unknown, "%s", name);
            return 0;
        }
        count++;
        only += length + (only[length] == ',');
    }
    return count;
}

size_t run_choose(const char *only, struct strike *chosen, struct text *ret_unknown)
{
    if (*only != '\0')
        return choose_named(only, chosen, ret_unknown);
    size_t count = 0;
    for (size_t i = 0; i < nemeses_count; i++) {
        if ((nemeses[i]->needs & NEEDS_NAMING) == 0)
            chosen[count++] = (struct strike){.nemesis = nemeses[i]};
    }
    return count;
}

void run_shuffle(struct prng *prng, struct strike *chosen, size_t count)
{
    for (size_t i = count; i > 1; i--) {
        size_t other = prng_below(prng, i);
        struct strike moved = chosen[i - 1];
        chosen[i - 1] = chosen[other];
        chosen[other] = moved;
    }
}

void run_pair(struct prng *prng, struct strike *chosen, size_t count, unsigned draws)
{
    for (size_t i = 0; i < count; i++) {
        chosen[i].beside = NULL;
        for (unsigned draw = 0; draw < draws && chosen[i].beside == NULL; draw++) {
            struct strike pair = {chosen[i].nemesis, chosen[prng_below(prng, count)].nemesis};
            chosen[i].beside = strike_is_possible(&pair) ? pair.beside : NULL;
        }
    }
}
