#include "chainnode/core/read/list_task.h"

#include "chainnode/core/integrity/structs.h"

enum { STRINGS_BLOCK_BYTES = 8192 };

struct cn_list_strings {
    struct cn_list_strings *next;
    size_t used;
    size_t size;
    uint8_t bytes[];
};

struct cn_list_task *cn_list_task_new(const struct wire_message *message, uint32_t chains_count)
{
    struct cn_list_task *task = mem_calloc(1, sizeof *task);
    wire_message_copy(message, &task->message);
    task->chains = mem_calloc(chains_count, sizeof *task->chains);
    task->chains_count = chains_count;
    task->references = 1;
    list_init(&task->node);
    return task;
}

struct slice cn_list_task_keep(struct cn_list_task *task, struct slice bytes)
{
    if (bytes.length == 0)
        return slice_of(NULL, 0);
    struct cn_list_strings *block = task->strings;
    if (block == NULL || block->size - block->used < bytes.length) {
        size_t size = bytes.length > STRINGS_BLOCK_BYTES ? bytes.length : STRINGS_BLOCK_BYTES;
        block = mem_alloc(sizeof *block + size);
        *block = (struct cn_list_strings){.next = task->strings, .size = size};
        task->strings = block;
    }
    const uint8_t *copy = memcpy(block->bytes + block->used, bytes.data, bytes.length);
    block->used += bytes.length;
    return slice_of(copy, bytes.length);
}

void cn_list_task_free(struct cn_list_task *task)
{
    PRE(task->progress == NULL);
    while (task->strings != NULL) {
        struct cn_list_strings *next = task->strings->next;
        mem_free(task->strings);
        task->strings = next;
    }
    wire_message_release(&task->message);
    for (uint32_t i = 0; i < task->chains_count; i++)
        cn_snapshot_losses_release(&task->chains[i].losses);
    mem_free(task->chains);
    mem_free(task->items);
    mem_free(task->part_items);
    mem_free(task);
}

void cn_list_task_damaged(struct cn_list_task *task, struct cn_list_chain *chain, enum err err)
{
    task->err = err;
    chain->damage = err;
}

bool cn_list_count_is_same(const struct cn_count_row *a, const struct cn_count_row *b)
{
    return a->rows == b->rows && a->lsn == b->lsn;
}

enum err cn_list_count_read(const struct kv *kv, const struct cn_list_chain *chain,
                            enum cn_list_range range, struct cn_count_row *ret_row)
{
    return cn_counts_read(kv, chain->id, chain->counts_id, chain->counts[range].range, ret_row);
}
