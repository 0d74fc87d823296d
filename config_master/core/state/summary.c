#include "config_master/core/state/summary.h"

#include "config_master/core/state/cm_state.h"

_Static_assert(24 + CM_SETTINGS * (2 + sizeof(struct cm_setting)) <= WIRE_SUMMARY_BYTES,
               "all settings fit into a summary");

void cm_summary_write(struct cm_writer *writer, const struct cm_state *state)
{
    cm_write_u64(writer, state->keys_version);
    cm_write_u64(writer, state->time_ms - state->time_ms % CM_SUMMARY_TIME_MS);
    cm_write_u32(writer, state->replicas);
    cm_write_u32(writer, state->setting_count);
    for (uint32_t i = 0; i < state->setting_count; i++) {
        cm_write_bytes(writer, slice_of_text(state->settings[i].name));
        cm_write_u64(writer, state->settings[i].value);
    }
}

bool cm_summary_read(struct slice bytes, struct cm_summary *ret_summary)
{
    struct cm_reader reader;
    cm_reader_init(&reader, bytes);
    *ret_summary = (struct cm_summary){0};
    ret_summary->keys_version = cm_read_u64(&reader);
    ret_summary->time_ms = cm_read_u64(&reader);
    ret_summary->replicas = cm_read_u32(&reader);
    ret_summary->setting_count = cm_read_count(&reader, CM_SETTINGS, 10);
    for (uint32_t i = 0; i < ret_summary->setting_count; i++) {
        struct cm_setting *setting = &ret_summary->settings[i];
        struct slice name = cm_read_bytes(&reader, sizeof setting->name - 1);
        if (name.length > 0)
            memcpy(setting->name, name.data, name.length);
        setting->value = cm_read_u64(&reader);
    }
    return !reader.failed && ret_summary->replicas < BOUND_CHAIN_MEMBERS;
}
