#include "config_master/core/state/single_writes.h"

enum { SOURCE_BYTES = 20 };

void cm_single_writes_write(struct cm_writer *writer, const struct cm_single_writes *record)
{
    cm_write_u64(writer, record->total);
    cm_write_u64(writer, record->recent);
    cm_write_u64(writer, record->first_ms);
    cm_write_u64(writer, record->last_ms);
    cm_write_u32(writer, record->node);
    cm_write_u32(writer, record->source_count);
    for (uint32_t i = 0; i < record->source_count; i++) {
        cm_write_u32(writer, record->sources[i].node);
        cm_write_u64(writer, record->sources[i].incarnation);
        cm_write_u64(writer, record->sources[i].writes);
    }
}

void cm_single_writes_read(struct cm_reader *reader, struct cm_single_writes *ret_record)
{
    ret_record->total = cm_read_u64(reader);
    ret_record->recent = cm_read_u64(reader);
    ret_record->first_ms = cm_read_u64(reader);
    ret_record->last_ms = cm_read_u64(reader);
    ret_record->node = cm_read_u32(reader);
    ret_record->source_count = cm_read_count(reader, BOUND_NODES, SOURCE_BYTES);
    for (uint32_t i = 0; i < ret_record->source_count; i++) {
        ret_record->sources[i].node = cm_read_u32(reader);
        ret_record->sources[i].incarnation = cm_read_u64(reader);
        ret_record->sources[i].writes = cm_read_u64(reader);
    }
}
