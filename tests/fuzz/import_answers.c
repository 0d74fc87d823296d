/* What another S3 server may answer to `catena import`: pages of listings, and bucket settings. */
#include <stdlib.h>

#include "tests/fuzz/fuzz.h"
#include "tools/catena/import/import_documents.h"
#include "tools/catena/import/import_history.h"
#include "tools/shared/s3_xml.h"

static size_t count_and_free(struct import_history *list)
{
    size_t count = 0;
    for (const struct import_history *history = list; history != NULL; history = history->next) {
        PRE(history->key.length > 0 && history->count > 0);
        count += history->count;
    }
    import_histories_free(list);
    return count;
}

/* Each top-level element is a page. */
static void read_pages(struct slice rest, bool wants_versions)
{
    struct s3_listing listing = {.wants_versions = wants_versions};
    struct import_history *open = NULL;
    struct s3_xml_element page;
    size_t listed = 0;
    size_t grouped = 0;
    while (s3_listing_parse(&listing, rest) == NULL && s3_xml_take(&rest, &page)) {
        struct text query = {0};
        s3_listing_query(&listing, &query);
        PRE(strcspn(query.data, " \r\n") == query.length);
        text_release(&query);
        listed += listing.count;
        grouped += count_and_free(import_histories_add(&open, &listing));
    }
    grouped += count_and_free(open);
    PRE(grouped == listed);
    s3_listing_release(&listing);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice answer = slice_of(data, size);
    (void)s3_xml_root_is(answer, "Error");
    read_pages(answer, false);
    read_pages(answer, true);
    for (size_t i = 0; i < import_setting_count && size > 0; i++) {
        struct import_conversion conversion = {
            .document = answer, .source_bucket = "old", .target_bucket = "new"};
        import_settings[i].convert(&conversion);
        PRE(import_settings[i].section != GW_SECTION_LIFECYCLE ||
            strstr(text_cstr(&conversion.section), "<Status>Enabled") == NULL);
        import_conversion_release(&conversion);
    }
    return 0;
}
