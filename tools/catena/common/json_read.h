/* A small reader for JSON documents that we wrote ourselves (cluster.json), strict and bounded. */
#ifndef CATENA_TOOLS_CATENA_JSON_READ_H
#define CATENA_TOOLS_CATENA_JSON_READ_H

#include <stdbool.h>
#include <stdint.h>

enum json_kind { JSON_NULL, JSON_BOOL, JSON_NUMBER, JSON_TEXT, JSON_ARRAY, JSON_OBJECT };

struct json_value {
    enum json_kind kind;
    char *key;       /* in an object */
    char *text;      /* JSON_TEXT */
    uint64_t number; /* JSON_NUMBER: non-negative integers only; JSON_BOOL: 0 or 1 */
    struct json_value *first;
    struct json_value *next;
};

/* NULL when the text is not such a document. */
struct json_value *json_read(const char *text);
void json_value_free(struct json_value *value);
/* Member of an object, NULL when there is none of that kind. */
const struct json_value *json_member(const struct json_value *object, const char *key,
                                     enum json_kind kind);

#endif
