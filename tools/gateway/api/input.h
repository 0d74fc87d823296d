/* The paths and JSON bodies of the admin API. Pure. */
#ifndef CATENA_TOOLS_GATEWAY_API_INPUT_H
#define CATENA_TOOLS_GATEWAY_API_INPUT_H

#include <cjson/cJSON.h>

#include "base/text.h"

enum { API_BODY_BYTES_MAX = 64 * 1024, API_NAME_SIZE = 256 };

/* Above this, a JSON number is not exact. */
#define API_INTEGER_MAX ((UINT64_C(1) << 53) - 1)

enum api_type { API_STRING, API_STRING_OR_NULL, API_INTEGER, API_BOOLEAN, API_ARRAY };

/* A member that an object may have. A list of them ends with a NULL name. */
struct api_member {
    const char *name;
    enum api_type type;
    bool is_required;
    uint64_t minimum; /* of an integer's value, or a string's or array's length */
    uint64_t maximum;
};

/* `pattern` has at most one {parameter}, which matches one non-empty segment of UTF-8. Its decoded
 * value goes to `name`; without a parameter that is "". */
bool api_path_match(const char *pattern, const char *path, char name[API_NAME_SIZE]);

/* Refuses unknown and repeated members too. False: `error` says why, and quotes no value. */
bool api_object_check(const cJSON *object, const struct api_member *members, struct text *error);
/* Parses and checks an object; no bytes count as an empty one. The caller deletes the result. NULL:
 * `error` says why. */
cJSON *api_body_parse(struct slice body, const struct api_member *members, struct text *error);

/* Members of a checked object. An absent one is NULL, 0 or false. */
const cJSON *api_member(const cJSON *object, const char *name);
const char *api_string(const cJSON *object, const char *name);
uint64_t api_integer(const cJSON *object, const char *name);
bool api_boolean(const cJSON *object, const char *name);

#endif
