#include "tools/catena/import/import_encryption.h"

#include <stdlib.h>

#include "base/paused.h"
#include "tools/gateway/text/encode.h"
#include "tools/shared/bucket_document.h"

enum { SETTINGS_AGE_MAX_MS = 1000 };

bool import_policy_asks_encryption(struct slice policy)
{
    if (policy.length == 0)
        return false;
    char *text = gw_copy_bytes(policy.data, policy.length);
    bool asks = strcasestr(text, "s3:x-amz-server-side-encryption") != NULL;
    free(text);
    return asks;
}

static bool config_asks(const struct gw_bucket_config *config)
{
    enum gw_section paused_policy = (enum gw_section)(GW_SECTION_POLICY + PAUSED_OFFSET);
    return gw_bucket_config_section(config, GW_SECTION_ENCRYPTION).data != NULL ||
           import_policy_asks_encryption(gw_bucket_config_section(config, GW_SECTION_POLICY)) ||
           import_policy_asks_encryption(gw_bucket_config_section(config, paused_policy));
}

static enum import_result ask_target(struct import_worker *worker, bool *ret_asks)
{
    struct import_bucket *bucket = worker->bucket;
    struct gw_bucket_config *config = NULL;
    uint64_t now_ms = clock_ms();
    (void)pthread_mutex_lock(&bucket->lock);
    bool is_fresh = bucket->asked_ms != 0 && now_ms < bucket->asked_ms + SETTINGS_AGE_MAX_MS;
    *ret_asks = bucket->target_asks_encryption;
    (void)pthread_mutex_unlock(&bucket->lock);
    if (is_fresh || *ret_asks || !bucket->exists)
        return IMPORT_OK;
    enum catena_status status =
        gw_bucket_config_fetch(import_client(worker), bucket->name, &config);
    if (status != CATENA_OK)
        return import_status(worker, status);
    *ret_asks = config_asks(config);
    gw_bucket_config_drop(config);
    (void)pthread_mutex_lock(&bucket->lock);
    bucket->asked_ms = now_ms;
    bucket->target_asks_encryption = bucket->target_asks_encryption || *ret_asks;
    (void)pthread_mutex_unlock(&bucket->lock);
    return IMPORT_OK;
}

enum import_result import_encryption_decide(struct import_worker *worker,
                                            bool is_encrypted_at_source, bool *ret_encrypts)
{
    const struct import *import = worker->bucket->import;
    bool target_asks = false;
    bool source_asks = !import->allows_plaintext &&
                       (is_encrypted_at_source || worker->bucket->source_asks_encryption);
    enum import_result result = ask_target(worker, &target_asks);
    *ret_encrypts = target_asks || source_asks;
    if (result != IMPORT_OK || !*ret_encrypts || import->ring != NULL)
        return result;
    if (target_asks)
        return import_fail(
            worker, IMPORT_STOP,
            "the target bucket asks for encryption: give the gateways' keys with --key-file");
    return import_fail(worker, IMPORT_STOP,
                       "it is encrypted at the source: give the gateways' keys with --key-file, or "
                       "use --allow-plaintext");
}
