/* cJSON keeps no offsets. But it keeps the order of the text, so the n-th node of a depth-first
 * walk is the n-th item of the text. */
#include "tools/gateway/s3/policy/policy_position.h"

struct gw_position gw_position_of_offset(struct slice document, size_t offset)
{
    struct gw_position position = {.line = 1, .column = 1};
    for (size_t i = 0; i < offset && i < document.length; i++) {
        if (document.data[i] == '\n')
            position = (struct gw_position){.line = position.line + 1, .column = 1};
        else if ((document.data[i] & 0xc0) != 0x80)
            position.column++;
    }
    return position;
}

static size_t index_of(const cJSON *root, const cJSON *node)
{
    const cJSON *parents[CJSON_NESTING_LIMIT];
    size_t depth = 0;
    size_t index = 0;
    for (const cJSON *at = root; at != NULL && at != node; index++) {
        if (at->child != NULL && depth < CJSON_NESTING_LIMIT) {
            parents[depth++] = at;
            at = at->child;
            continue;
        }
        while (at->next == NULL && depth > 0)
            at = parents[--depth];
        at = at->next;
    }
    return index;
}

/* An item begins the document, or follows an opening bracket or a comma. */
static size_t offset_of(struct slice document, size_t index)
{
    bool is_item_next = true;
    bool is_in_string = false;
    for (size_t i = 0; i < document.length; i++) {
        uint8_t byte = document.data[i];
        if (is_in_string) {
            is_in_string = byte != '"';
            i += byte == '\\';
        } else if (byte > ' ') {
            if (is_item_next && byte != '}' && byte != ']' && index-- == 0)
                return i;
            is_item_next = byte == '{' || byte == '[' || byte == ',';
            is_in_string = byte == '"';
        }
    }
    return document.length;
}

struct gw_position gw_position_of_node(struct slice document, const cJSON *root, const cJSON *node)
{
    return gw_position_of_offset(document, offset_of(document, index_of(root, node)));
}
