/* The scan behind a LIST or PARTS_LIST, as data: what the core has planned, and what the store
 * showed. The core fills in the plan (list_plan.h), a thread of the driver runs it in slices
 * (list_scan.h), and the core reads the results.
 *
 * While a slice is in flight the core may read the plan, and touches nothing else but its own
 * fields. The scan never looks at the core. */
#ifndef CATENA_CHAINNODE_CORE_READ_LIST_TASK_H
#define CATENA_CHAINNODE_CORE_READ_LIST_TASK_H

#include "chainnode/core/integrity/counts.h"
#include "chainnode/core/objects/snapshot_losses.h"

/* The key ranges of a bucket that have a count (R46). */
enum cn_list_range { CN_LIST_OBJECTS, CN_LIST_VERSIONS, CN_LIST_KEPT, CN_LIST_RANGES };

struct cn_list_count {
    uint64_t range;
    bool is_known; /* the core had `row` in memory; otherwise the store has the newest count */
    struct cn_count_row row;
    struct cn_count_probe probe;
};

enum cn_list_action {
    CN_LIST_SCAN,
    CN_LIST_SKIP,  /* the chain has nothing to list */
    CN_LIST_PROBE, /* it has nothing if all probes of its counts find nothing */
};

struct cn_list_chain {
    /* The plan. */
    uint32_t id;
    uint64_t epoch;
    uint32_t splits;
    uint64_t counts_id; /* 0: the chain has no counts, or no records to count */
    struct origin settled;
    bool is_stored; /* no batch was in flight, so known counts are those of the store */
    struct cn_snapshot_losses losses; /* owned; if a snapshot is listed */
    bool may_lack_cut;                /* as cn_cuts_may_lack */
    enum cn_list_action action;
    struct cn_list_count counts[CN_LIST_RANGES];

    /* The results. */
    struct origin cut; /* of the snapshot; none: a partial listing goes without this chain */
    enum err damage;   /* why its records could not be read */
    bool is_count_unreadable;
    /* Its iterators were opened on the counts of the plan. The core resets this after the slice. */
    bool are_counts_assumed;
};

struct cn_list_task {
    /* The plan. */
    struct wire_message message; /* owned: LIST or PARTS_LIST */
    struct cn_list_chain *chains;
    uint32_t chains_count;
    uint32_t chains_founded;
    uint32_t limit;
    uint32_t slice_work;
    bool wants_usage; /* the request does, and all chains have counts */
    bool has_versions;
    bool rereads_counts; /* set between slices: the merge begins again, with the stored counts */
    bool is_dropped;     /* set between slices: the next one only closes the iterators */

    /* The results. Items point into `strings`. */
    bool is_done;
    enum err err;
    enum err read_failure;                   /* even if the scan could do without that read */
    const struct cn_list_chain *without_cut; /* not NULL: the snapshot cannot be read there */
    struct wire_list_item *items;
    struct wire_part_item *part_items;
    struct wire_lost_range lost[WIRE_LOST_RANGES_MAX];
    struct wire_listed listed;
    struct wire_parts_listed parts;
    struct cn_list_strings *strings;

    struct cn_list_progress *progress; /* the scan's own */

    /* The core's own. */
    uint32_t references;
    struct list_node node; /* in the core's running scans */
    uint64_t conn;         /* whose share of them it takes */
    bool is_finished;      /* the core has taken the results */
};

/* Copies the message. The caller has the only reference. */
struct cn_list_task *cn_list_task_new(const struct wire_message *message, uint32_t chains_count);
/* A copy of the bytes that lives as long as the task. */
struct slice cn_list_task_keep(struct cn_list_task *task, struct slice bytes);
/* The scan has released its progress. */
void cn_list_task_free(struct cn_list_task *task);

/* Fails the scan because records of the chain cannot be read. */
void cn_list_task_damaged(struct cn_list_task *task, struct cn_list_chain *chain, enum err err);
bool cn_list_count_is_same(const struct cn_count_row *a, const struct cn_count_row *b);
/* The count of a range as the store shows it now. */
enum err cn_list_count_read(const struct kv *kv, const struct cn_list_chain *chain,
                            enum cn_list_range range, struct cn_count_row *ret_row);

#endif
