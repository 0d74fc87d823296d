#include "tools/gateway/admin/endpoints.h"

#include <stdlib.h>

#include "base/system/release.h"
#include "tools/gateway/http/interfaces.h"
#include "tools/shared/json.h"

static void write_address(void *json, struct slice host)
{
    json_bytes(json, NULL, host.data, host.length);
}

bool gw_endpoints_print(const struct gateway *gateway, struct text *out)
{
    const struct gw_config *config = &gateway->config;
    char *text = NULL;
    size_t length = 0;
    FILE *file = open_memstream(&text, &length);
    struct json json;
    if (file == NULL)
        return false;
    json_begin(&json, file);
    json_text(&json, "scheme", config->is_tls ? "https" : "http");
    json_number(&json, "port", gateway->port);
    json_text(&json, "region", config->region);
    json_text(&json, "public_url", config->public_url[0] == '\0' ? NULL : config->public_url);
    json_array(&json, "addresses");
    http_external_hosts(gateway->address, write_address, &json);
    json_end(&json);
    json_bool(&json, "admin_api", gateway->api != NULL);
    json_text(&json, "release", release_version);
    json_finish(&json);
    bool is_good = fclose(file) == 0;
    if (is_good)
        text_append_bytes(out, slice_of(text, length));
    free(text);
    return is_good;
}
