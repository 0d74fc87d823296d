#include "tools/shared/key_document.h"

const char *key_right_name(enum catena_right right)
{
    static const char *const names[] = {"none", "read", "write", "owner"};
    return names[right];
}

void key_document_write(struct json *json, const struct catena_key_entry *entry)
{
    const struct catena_access_key *key = &entry->key;
    json_text(json, "access_key", key->id);
    json_number(json, "created_ms", key->created_ms);
    json_array(json, "grants");
    for (size_t i = 0; i < key->grant_count; i++) {
        json_object(json, NULL);
        json_text(json, "bucket", key->grants[i].bucket);
        json_text(json, "right", key_right_name(key->grants[i].right));
        json_end(json);
    }
    json_end(json);
    json_bool(json, "is_admin", entry->attributes->is_admin);
    json_bool(json, "has_policy", entry->attributes->policy != NULL);
    json_number(json, "expires_ms", entry->attributes->expires_ms);
    json_number(json, "last_used_ms", entry->last_used_ms);
}
