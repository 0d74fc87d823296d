/* Paths and bodies of the admin API. */
#include <stdlib.h>

#include "base/contract.h"
#include "tests/fuzz/fuzz.h"
#include "tools/gateway/api/input.h"
#include "tools/gateway/text/encode.h"

static const struct api_member members[] = {
    {"s", API_STRING, true, 1, 8},
    {"o", API_STRING_OR_NULL, false, 0, 8},
    {"i", API_INTEGER, false, 0, API_INTEGER_MAX},
    {"b", API_BOOLEAN, false, 0, 0},
    {"a", API_ARRAY, false, 0, 2},
    {0},
};

static void check_body(struct slice bytes)
{
    struct text error = {0};
    cJSON *body = api_body_parse(bytes, members, &error);
    PRE((body == NULL) == (error.length > 0));
    if (body != NULL) {
        struct slice text = slice_of_text(api_string(body, "s"));
        PRE(text.length >= 1 && text.length <= 8 && utf8_is_valid(text));
        PRE(api_integer(body, "i") <= API_INTEGER_MAX);
        PRE(cJSON_GetArraySize(api_member(body, "a")) <= 2 && cJSON_GetArraySize(body) <= 5);
    }
    cJSON_Delete(body);
    text_release(&error);
}

static void check_path(struct slice bytes)
{
    char name[API_NAME_SIZE];
    char again[API_NAME_SIZE];
    char *path = gw_copy_bytes(bytes.data, bytes.length);
    struct text encoded = {0};
    if (api_path_match("/{name}/x", path, name)) {
        text_append(&encoded, "/");
        gw_uri_encode(&encoded, slice_of_text(name), false);
        PRE(api_path_match("/{name}", text_cstr(&encoded), again) && strcmp(name, again) == 0);
    }
    text_release(&encoded);
    free(path);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    check_body(slice_of(data, size));
    check_path(slice_of(data, size));
    return 0;
}
