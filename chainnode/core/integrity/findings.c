#include "chainnode/core/integrity/findings.h"

#include <stdlib.h>

#include "base/contract.h"
#include "base/map.h"
#include "chainnode/core/chunks/references.h"
#include "chainnode/core/format/chunk_record.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/state/rows_log.h"
#include "wire/version_id.h"

/* The listed chunks, and as many new ones. */
enum { CHUNKS_MAX = 2 * BOUND_BAD_CHUNKS_PER_CHAIN };

struct upload {
    struct upload *next; /* with the same hash */
    struct id128 id;
    bool is_incomplete;
    uint32_t named; /* chunks that its owner names */
    struct buf *owner;
};

struct cn_findings {
    struct kv kv;
    uint32_t chain;
    struct map uploads;
    struct cn_found_chunk *chunks;
    uint32_t count;
    bool is_overflowed;
};

static uint64_t hash_of(struct id128 id)
{
    return id.high ^ id.low;
}

static struct upload *find(const struct cn_findings *findings, struct id128 id)
{
    struct upload *upload = map_get(&findings->uploads, hash_of(id));
    while (upload != NULL && !id128_equal(upload->id, id))
        upload = upload->next;
    return upload;
}

static struct upload *make(struct cn_findings *findings, struct id128 id)
{
    struct upload *upload = find(findings, id);
    if (upload == NULL) {
        upload = mem_calloc(1, sizeof *upload);
        upload->id = id;
        upload->next = map_put(&findings->uploads, hash_of(id), upload);
    }
    return upload;
}

static void add(struct cn_findings *findings, struct cn_found_chunk chunk)
{
    if (findings->count == CHUNKS_MAX) {
        findings->is_overflowed = true;
        return;
    }
    if (findings->chunks == NULL)
        findings->chunks = mem_alloc(CHUNKS_MAX * sizeof *findings->chunks);
    (void)make(findings, chunk.upload);
    findings->chunks[findings->count++] = chunk;
}

struct cn_findings *cn_findings_new(const struct kv *kv, uint32_t chain)
{
    struct cn_findings *findings = mem_calloc(1, sizeof *findings);
    findings->kv = *kv;
    findings->chain = chain;
    struct kv_scan listed = cn_bad_keys_scan(kv, chain, chain + 1);
    struct cn_chunk_name name;
    while (kv_scan_next(&listed))
        if (cn_bad_key_decode(listed.key, &name))
            add(findings, (struct cn_found_chunk){.upload = name.upload, .index = name.index});
    kv_scan_abandon(&listed); /* an entry that cannot be read stays without an owner */
    return findings;
}

void cn_findings_free(struct cn_findings *findings)
{
    if (findings == NULL)
        return;
    size_t cursor = 0;
    struct upload *upload;
    while ((upload = map_next(&findings->uploads, &cursor, NULL)) != NULL) {
        while (upload != NULL) {
            struct upload *next = upload->next;
            buf_unref(upload->owner);
            mem_free(upload);
            upload = next;
        }
    }
    map_release(&findings->uploads);
    mem_free(findings->chunks);
    mem_free(findings);
}

void cn_findings_corrupt(struct cn_findings *findings, struct id128 upload, uint32_t index)
{
    add(findings, (struct cn_found_chunk){.upload = upload, .index = index, .is_new = true});
}

void cn_findings_incomplete(struct cn_findings *findings, struct id128 upload)
{
    make(findings, upload)->is_incomplete = true;
}

bool cn_findings_are_empty(const struct cn_findings *findings)
{
    return findings->uploads.count == 0;
}

/* ---- owners ---- */

static void name(struct cn_findings *findings, struct id128 id, uint32_t chunks,
                 const struct cn_owner *owner, struct slice key)
{
    struct upload *upload = find(findings, id);
    if (upload == NULL)
        return;
    if (chunks > upload->named)
        upload->named = chunks;
    buf_unref(upload->owner);
    upload->owner = buf_new(sizeof *owner + key.length);
    memcpy(upload->owner->data, owner, sizeof *owner);
    if (key.length > 0)
        memcpy(upload->owner->data + sizeof *owner, key.data, key.length);
}

static void name_all(struct cn_findings *findings, struct cn_references *references,
                     const struct cn_owner *owner, struct slice key)
{
    struct cn_reference reference;
    while (cn_references_next(references, &reference))
        name(findings, reference.upload, reference.count, owner, key);
}

/* Each family says in its own way under which bucket, key and version an operator knows a record.
 */
void cn_findings_look(struct cn_findings *findings, unsigned family, struct slice key,
                      struct slice value)
{
    struct cn_references references;
    struct cn_object_key object;
    struct cn_object_row row;
    struct cn_multi_key multi;
    struct cn_part part;
    struct cn_upload_row upload;
    struct cn_pending_row pending;
    struct cn_owner owner = {.kind = WIRE_DAMAGED_UPLOAD};
    if (!cn_references_of_record(family, key, value, &references))
        return;
    if (family == CN_FAMILY_OBJECTS && cn_object_key_decode(key, &object) &&
        cn_object_row_decode(value, &row)) {
        owner = (struct cn_owner){.kind = WIRE_DAMAGED_OBJECT,
                                  .is_kept = !origin_is_none(object.ended),
                                  .bucket = object.bucket,
                                  .version = row.version,
                                  .id = object.is_version ? object.id : (struct origin){0}};
        name_all(findings, &references, &owner, object.name);
    } else if (family == CN_FAMILY_MULTI && cn_multi_key_decode(key, &multi) &&
               cn_part_row_decode(value, &part)) {
        owner.bucket = multi.bucket;
        owner.version = part.version;
        name_all(findings, &references, &owner, multi.name);
    } else if (family == CN_FAMILY_UPLOADS && cn_upload_row_decode(value, &upload)) {
        owner.bucket = upload.bucket;
        name_all(findings, &references, &owner, upload.key);
    } else if (family == CN_FAMILY_PENDING && cn_pending_row_decode(key, value, &pending)) {
        owner.bucket = pending.update.bucket;
        name_all(findings, &references, &owner, pending.update.key);
    }
}

/* ---- the result ---- */

static bool is_readable(const struct cn_findings *findings, struct id128 upload, uint32_t index)
{
    struct wire_stub stub;
    enum cn_chunk_form form = cn_chunk_form_of(
        &findings->kv, (struct cn_chunk_name){findings->chain, upload, index}, &stub);
    return form == CN_CHUNK_BYTES || form == CN_CHUNK_STUB;
}

/* R208: a corrupt block ends the scan. Of the chunks behind it, only those in it are missing. */
static void add_missing(struct cn_findings *findings, const struct upload *upload)
{
    struct cn_key from = cn_key_chunk(findings->chain, upload->id, 0);
    struct cn_key to = cn_key_chunk(findings->chain, upload->id, upload->named);
    struct kv_scan chunks = {.kv = &findings->kv};
    chunks.iterator =
        kv_iterate_keys(&findings->kv, CN_FAMILY_CHUNKS, cn_key_slice(&from), cn_key_slice(&to));
    for (uint32_t next = 0; next < upload->named && !findings->is_overflowed;) {
        struct cn_chunk_name present = {.index = upload->named};
        if (kv_scan_next(&chunks) ||
            kv_iterator_pass_damaged(&findings->kv, chunks.iterator, &chunks.key))
            (void)cn_chunk_name_of(chunks.key, &present);
        bool is_cut = kv_iterator_err(&findings->kv, chunks.iterator) != ERR_OK;
        for (; next < present.index && !findings->is_overflowed; next++)
            if (!is_cut || !is_readable(findings, upload->id, next))
                add(findings,
                    (struct cn_found_chunk){
                        .upload = upload->id, .index = next, .is_new = true, .is_missing = true});
        next = present.index + 1;
    }
    kv_scan_abandon(&chunks); /* the core reads each chunk again before it acts */
}

static int compare_chunks(const void *left, const void *right)
{
    const struct cn_found_chunk *a = left;
    const struct cn_found_chunk *b = right;
    int order = id128_compare(a->upload, b->upload);
    if (order == 0 && a->index != b->index)
        order = a->index < b->index ? -1 : 1;
    return order != 0 ? order : (int)a->is_new - (int)b->is_new;
}

void cn_findings_end(struct cn_findings *findings, struct cn_verified *verified)
{
    size_t cursor = 0;
    const struct upload *upload;
    while ((upload = map_next(&findings->uploads, &cursor, NULL)) != NULL)
        for (; upload != NULL; upload = upload->next)
            if (upload->is_incomplete)
                add_missing(findings, upload);
    for (uint32_t i = 0; i < findings->count; i++) {
        upload = find(findings, findings->chunks[i].upload);
        if (findings->chunks[i].index < upload->named)
            findings->chunks[i].owner = upload->owner;
    }
    if (findings->count > 1)
        qsort(findings->chunks, findings->count, sizeof *findings->chunks, compare_chunks);
    verified->bad_chunks = findings->chunks;
    verified->bad_chunks_count = findings->count;
    verified->has_more_bad_chunks = findings->is_overflowed;
}
