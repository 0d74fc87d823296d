#include "tools/catena/import/import_verify.h"

#include "tools/gateway/text/encode.h"

enum { MD5_DIGITS = 32 };

static void begin_part(struct import_verifier *verifier)
{
    gw_checksum_free(verifier->md5);
    gw_checksum_free(verifier->checksum);
    verifier->md5 = gw_checksum_new(GW_CHECKSUM_MD5);
    verifier->checksum = gw_checksum_new(verifier->part.checksum_kind);
    verifier->size = 0;
}

void import_verifier_begin(struct import_verifier *verifier, const struct gw_meta *meta,
                           bool has_parts)
{
    enum gw_checksum_kind kind =
        meta->checksum_kind != GW_CHECKSUM_NONE ? meta->checksum_kind : GW_CHECKSUM_USUAL;
    *verifier = (struct import_verifier){.has_parts = has_parts, .part.checksum_kind = kind};
    gw_assembly_begin(&verifier->full,
                      has_parts && !gw_checksum_is_linear(kind) ? GW_CHECKSUM_NONE : kind,
                      GW_CHECKSUM_FULL_OBJECT);
    gw_assembly_begin(&verifier->composite, has_parts ? kind : GW_CHECKSUM_NONE,
                      GW_CHECKSUM_COMPOSITE);
    begin_part(verifier);
}

void import_verifier_update(struct import_verifier *verifier, struct slice bytes)
{
    gw_checksum_update(verifier->md5, bytes);
    gw_checksum_update(verifier->checksum, bytes);
    verifier->size += bytes.length;
}

void import_verifier_end_part(struct import_verifier *verifier)
{
    uint8_t md5[GW_CHECKSUM_BYTES_MAX];
    (void)gw_checksum_final(verifier->md5, md5);
    memcpy(verifier->part.md5, md5, sizeof verifier->part.md5);
    (void)gw_checksum_final(verifier->checksum, verifier->part.checksum);
    gw_assembly_add(&verifier->full, &verifier->part, verifier->size);
    gw_assembly_add(&verifier->composite, &verifier->part, verifier->size);
    begin_part(verifier);
}

static struct slice without_part_count(const char *checksum)
{
    return slice_of(checksum, strcspn(checksum, "-"));
}

/* Servers do not reliably say which type a checksum has, so either may match. `full` or `composite`
 * is empty if it could not be computed. */
static enum import_match settle_checksum(struct gw_meta *meta, const char *full,
                                         const char *composite)
{
    struct slice stated = without_part_count(meta->checksum);
    bool is_composite = stated.length > 0 && slice_equal(stated, without_part_count(composite));
    bool is_comparable =
        meta->checksum_type == GW_CHECKSUM_COMPOSITE ? composite[0] != '\0' : full[0] != '\0';
    enum import_match match =
        stated.length > 0 && is_comparable ? IMPORT_DIFFERENT : IMPORT_UNKNOWN;
    if (is_composite || (stated.length > 0 && slice_equal(stated, slice_of_text(full))))
        match = IMPORT_EQUAL;
    is_composite = is_composite || full[0] == '\0';
    meta->checksum_type = is_composite ? GW_CHECKSUM_COMPOSITE : GW_CHECKSUM_FULL_OBJECT;
    (void)text_format(meta->checksum, sizeof meta->checksum, "%s", is_composite ? composite : full);
    return match;
}

struct import_verdict import_verifier_end(struct import_verifier *verifier, struct gw_meta *meta)
{
    char etag[GW_UPLOAD_ETAG_SIZE];
    char full[GW_CHECKSUM_TEXT_SIZE];
    char composite[GW_CHECKSUM_TEXT_SIZE];
    gw_assembly_end(&verifier->full, etag, full);
    gw_assembly_end(&verifier->composite, etag, composite);
    if (!verifier->has_parts)
        gw_hex_encode(verifier->part.md5, sizeof verifier->part.md5, etag);
    struct import_verdict verdict = {.checksum = settle_checksum(meta, full, composite)};
    meta->checksum_kind = verifier->part.checksum_kind;
    if (meta->etag[0] == '\0')
        (void)text_format(meta->etag, sizeof meta->etag, "%s", etag);
    else if (strspn(meta->etag, "0123456789abcdefABCDEF") == MD5_DIGITS &&
             strcmp(meta->etag + MD5_DIGITS, etag + MD5_DIGITS) == 0)
        verdict.etag =
            gw_is_equal_ignoring_case(meta->etag, etag) ? IMPORT_EQUAL : IMPORT_DIFFERENT;
    return verdict;
}

void import_verifier_release(struct import_verifier *verifier)
{
    gw_checksum_free(verifier->md5);
    gw_checksum_free(verifier->checksum);
    gw_assembly_release(&verifier->full);
    gw_assembly_release(&verifier->composite);
}
