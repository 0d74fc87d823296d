/* A bucket's configuration in the masters: read, and changed section by section. */
#include <stdlib.h>

#include "base/contract.h"
#include "base/paused.h"
#include "base/text.h"
#include "tools/shared/bucket_document.h"

enum { TRIES = 32 };

enum catena_status gw_bucket_config_fetch(struct catena_client *client, const char *bucket,
                                          struct gw_bucket_config **ret_config)
{
    void *document = NULL;
    size_t length = 0;
    uint64_t version = 0;
    enum catena_status status =
        catena_bucket_config_get(client, bucket, &document, &length, &version);
    if (status != CATENA_OK)
        return status;
    bool is_good = gw_bucket_config_parse(slice_of(document, length), version, ret_config);
    free(document);
    return is_good ? CATENA_OK : CATENA_CORRUPT; /* of a newer release, or something else */
}

void gw_section_changes_add(struct gw_section_changes *changes, enum gw_section section,
                            struct slice bytes)
{
    PRE(changes->count < GW_SECTION_CHANGES_MAX);
    changes->items[changes->count].section = section;
    changes->items[changes->count++].bytes = bytes;
}

enum catena_status gw_section_changes_fixed(void *context, const struct gw_bucket_config *config,
                                            struct gw_section_changes *changes)
{
    (void)config;
    *changes = *(const struct gw_section_changes *)context;
    return CATENA_OK;
}

static bool would_change(const struct gw_bucket_config *config, enum gw_section section,
                         struct slice bytes)
{
    struct slice old = gw_bucket_config_section(config, section);
    bool is_paused =
        gw_bucket_config_section(config, (enum gw_section)(section + PAUSED_OFFSET)).data != NULL;
    return is_paused || (old.data == NULL) != (bytes.data == NULL) || !slice_equal(old, bytes);
}

/* Writes the changed document; leaves `document` empty if nothing changes. */
static void write_changes(struct gw_bucket_config *config, const struct gw_section_changes *changes,
                          struct text *document)
{
    struct gw_bucket_config *current = gw_bucket_config_ref(config);
    for (size_t i = 0; i < changes->count; i++) {
        enum gw_section section = gw_bucket_config_place(current, changes->items[i].section);
        if (!would_change(current, section, changes->items[i].bytes))
            continue;
        text_clear(document);
        gw_bucket_config_write(current, section, changes->items[i].bytes, document);
        gw_bucket_config_drop(current);
        bool is_good =
            gw_bucket_config_parse(slice_of(document->data, document->length), 0, &current);
        INVARIANT(is_good);
    }
    gw_bucket_config_drop(current);
}

/* One round. CATENA_CONDITION_FAILED: somebody else was faster. */
static enum catena_status edit_once(struct catena_client *client, const char *bucket,
                                    gw_config_editor editor, void *context)
{
    struct gw_bucket_config *config = NULL;
    enum catena_status status = gw_bucket_config_fetch(client, bucket, &config);
    if (status != CATENA_OK)
        return status;
    struct gw_section_changes changes = {0};
    struct text document;
    text_init(&document);
    status = editor(context, config, &changes);
    if (status == CATENA_OK)
        write_changes(config, &changes, &document);
    if (document.length > 0)
        status = catena_bucket_config_put(client, bucket, document.data, document.length,
                                          gw_bucket_config_version(config), NULL);
    text_release(&document);
    gw_bucket_config_drop(config);
    return status;
}

enum catena_status gw_bucket_config_edit(struct catena_client *client, const char *bucket,
                                         gw_config_editor editor, void *context)
{
    enum catena_status status = CATENA_CONDITION_FAILED;
    for (unsigned i = 0; i < TRIES && status == CATENA_CONDITION_FAILED; i++)
        status = edit_once(client, bucket, editor, context);
    return status == CATENA_CONDITION_FAILED ? CATENA_BUSY : status;
}

enum catena_status gw_bucket_config_change(struct catena_client *client, const char *bucket,
                                           enum gw_section section, const void *bytes,
                                           size_t length)
{
    struct gw_section_changes changes = {0};
    gw_section_changes_add(&changes, section, slice_of(bytes, length));
    return gw_bucket_config_edit(client, bucket, gw_section_changes_fixed, &changes);
}
