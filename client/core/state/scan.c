#include "client/core/state/scan.h"

void scan_release(struct op *op)
{
    struct list_scan *scan = op->scan;
    if (scan == NULL)
        return;
    for (uint32_t i = 0; i < scan->parts_count; i++) {
        mem_free(scan->parts[i].chains);
        if (scan->parts[i].is_answered)
            wire_message_release(&scan->parts[i].reply);
    }
    mem_free(scan->parts);
    mem_free(scan->covered);
    mem_free(scan->items);
    mem_free(scan);
    op->scan = NULL;
}

void scan_start(const struct cl_core *core, struct op *op)
{
    struct list_scan *scan = mem_calloc(1, sizeof *scan);
    scan->chain_count = core->map.chain_count;
    scan->covered = mem_calloc(scan->chain_count, 1);
    op->scan = scan;
}

void scan_reopen(struct op *op, uint32_t number)
{
    struct list_scan *scan = op->scan;
    if (scan == NULL || number >= scan->parts_count)
        return;
    struct list_part *part = &scan->parts[number];
    if (part->is_answered || part->is_dropped)
        return;
    part->is_dropped = true;
    for (uint32_t i = 0; i < part->chains_count; i++)
        if (scan->covered[part->chains[i].chain] == CHAIN_ASKED)
            scan->covered[part->chains[i].chain] = CHAIN_OPEN;
}

void scan_reopen_all(struct op *op)
{
    if (op->scan == NULL)
        return;
    for (uint32_t i = 0; i < op->scan->parts_count; i++)
        scan_reopen(op, i);
}

bool scan_is_open(const struct op *op, uint32_t chain)
{
    return op->scan->covered[chain] == CHAIN_OPEN;
}

bool scan_has_open(const struct op *op)
{
    for (uint32_t i = 0; op->scan != NULL && i < op->scan->chain_count; i++)
        if (scan_is_open(op, i))
            return true;
    return false;
}
