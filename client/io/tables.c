#include "client/io/tables.h"

#include <string.h>

#include "base/contract.h"
#include "client/io/admin_call.h"
#include "client/io/status.h"

struct slice table_name_before(const char *name, char out[TABLE_NAME_SIZE])
{
    size_t length = strlen(name);
    PRE(length > 0 && length + 2 <= TABLE_NAME_SIZE);
    memcpy(out, name, length + 1);
    out[length - 1]--;
    out[length] = '~'; /* greater than every character of a name */
    return slice_of(out, length + 1);
}

struct reading {
    const struct table_reader *reader;
    struct catena_table_position position;
    char last[TABLE_NAME_SIZE];
    bool is_whole;
    bool has_more;
    bool is_malformed;
};

/* A listing keeps the position of its first page: what changes while the other pages are read is
 * sent again in the next call. */
static void take_page(struct wait *wait, const struct call_end *end)
{
    struct reading *reading = wait->context;
    const struct table_reader *reader = reading->reader;
    const struct wire_admin_reply *reply = end->result->admin;
    if (reply == NULL || end->result->err != ERR_OK)
        return;
    if (!reading->is_whole) {
        if (reply->is_listing)
            reader->clear(reader->context);
        reading->is_whole = reply->is_listing;
        reading->position = (struct catena_table_position){.index = reply->change_index,
                                                           .stamp = reply->change_stamp};
    }
    struct slice payload = buf_slice(end->payload);
    reading->has_more = reply->truncated;
    reading->is_malformed = (reply->truncated && payload.length == 0) ||
                            !reader->take(reader->context, reply, payload, reading->last);
}

enum catena_status table_read_changes(struct catena_client *client,
                                      const struct table_reader *reader,
                                      struct catena_table_position *position, bool *ret_is_whole)
{
    struct reading reading = {.reader = reader, .position = *position, .has_more = true};
    enum catena_status status = CATENA_OK;
    while (status == CATENA_OK && reading.has_more) {
        char after[TABLE_NAME_SIZE] = "";
        struct buf *payload = NULL;
        if (reading.is_whole)
            memcpy(after, reading.last, sizeof after);
        const struct admin_call call = {
            .submit = {.admin_op = reader->admin_op,
                       .bucket = slice_of_text(after),
                       .a = reading.is_whole ? 0 : reading.position.index,
                       .b = reading.is_whole ? 0 : reading.position.stamp},
            .take = take_page,
            .context = &reading,
            .ret_payload = &payload,
        };
        status = admin_call(client, call);
        if (reader->admin_op == WIRE_ADMIN_KEY_CHANGES)
            buf_keep_secret(payload);
        buf_unref(payload);
        if (status == CATENA_OK && reading.is_malformed)
            status = fail_text(CATENA_INTERNAL, "a master's list of changes is malformed");
    }
    if (status != CATENA_OK) {
        reader->clear(reader->context);
        return status;
    }
    *position = reading.position;
    *ret_is_whole = reading.is_whole;
    return status;
}
