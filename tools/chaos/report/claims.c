#include "tools/chaos/report/claims.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/contract.h"

#define DAMAGE                                                                                     \
    "disk-rots files-truncated file-lost disk-read-error "                                         \
    "chunks-corrupt records-corrupt chunk-lost fragments-corrupt"
#define SHORTAGE                                                                                   \
    "disk-sync-error disk-full holder-full disk-fills disks-fill memory-gone descriptors-gone "

/* What is not in the table claims nothing that a run could refute. */
static const struct {
    const char *event;  /* as it stands in the line */
    const char *causes; /* names of nemeses; "": it is never true here */
} claims[] = {
    {"event=damage_found ", DAMAGE},
    {"event=chunk_corrupt ", DAMAGE},
    {"event=member-damaged ", DAMAGE},
    {"event=rebuild_ordered ", DAMAGE},
    {"event=store_written_anew ", DAMAGE},
    {"event=store_damaged ", DAMAGE},
    {"event=replicas_incomplete ", DAMAGE},
    {"event=values_lost ", DAMAGE},
    {"event=disk-rolled-back ",
     "disk-older older-disk-first disk-lies disk-cloned files-truncated file-lost"},
    {"event=store_write_failed ", SHORTAGE DAMAGE},
    {"event=flush_failed ", SHORTAGE DAMAGE},
    {"are the clocks right?",
     "clocks-jump"}, /* of a certificate; before the next, which fits too */
    {"event=connections_refused ", "descriptors-gone new-certificates corrupt-packets"},
    {"event=chain-halted ", "disk-lies"},
    {"event=histories-differ ", "disk-lies"},
    {"event=wrong_cluster ", ""},
};

/* "node-2" is in "node-2 + node-3", not in "node-21". */
static bool names_host(const char *detail, const char *host)
{
    size_t length = strlen(host);
    for (const char *at = strstr(detail, host); at != NULL; at = strstr(at + 1, host)) {
        if (at[length] < '0' || at[length] > '9')
            return true;
    }
    return strstr(detail, "all servers") != NULL;
}

/* A fault is named after one nemesis or two. */
static bool is_caused(const struct fault *fault, const char *causes)
{
    char name[sizeof fault->name + 1];
    (void)text_format(name, sizeof name, "%s", fault->name);
    char *second = strchr(name, '+');
    if (second != NULL)
        *second++ = '\0';
    return strstr(causes, name) != NULL || (second != NULL && strstr(causes, second) != NULL);
}

bool claim_is_true(const char *line, const char *host, const struct faults *faults)
{
    char subject[32];
    size_t claim = 0;
    while (claim < ARRAY_COUNT(claims) && strstr(line, claims[claim].event) == NULL)
        claim++;
    if (claim == ARRAY_COUNT(claims))
        return true;
    const char *node = strstr(line, " node=");
    (void)text_format(subject, sizeof subject, "%s", host);
    if (node != NULL) /* masters speak of nodes */
        (void)text_format(subject, sizeof subject, "node-%lu", strtoul(node + 6, NULL, 10));
    for (uint32_t i = 0; i < faults->count; i++) {
        if (is_caused(&faults->items[i], claims[claim].causes) &&
            names_host(faults->items[i].detail, subject))
            return true;
    }
    return false;
}

bool claims_are_true(const char *path, const char *host, const struct faults *faults,
                     struct text *why)
{
    char *line = NULL;
    size_t size = 0;
    bool is_true = true;
    FILE *file = fopen(path, "re");
    while (is_true && file != NULL && getline(&line, &size, file) > 0) {
        line[strcspn(line, "\n")] = '\0';
        is_true = claim_is_true(line, host, faults);
        if (!is_true)
            text_append(why, "%s says what nobody has done to it: %.300s", host, line);
    }
    free(line);
    if (file != NULL)
        (void)fclose(file);
    return is_true;
}
