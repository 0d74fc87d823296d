#include "chainnode/core/integrity/census.h"

#include "base/bytes.h"
#include "base/contract.h"
#include "base/hash.h"
#include "base/map.h"

enum { CELLS = 1024, CELLS_SEARCHED = 16 };

struct upload {
    struct upload *next; /* same hash */
    struct id128 id;
    uint32_t chunks; /* named */
    uint32_t found;  /* of these */
    uint32_t beyond; /* found, and not named */
    uint32_t shared; /* named again */
    bool is_purged;
};

struct cell {
    uint64_t named;
    uint64_t named_sum;
    uint64_t found;
    uint64_t found_sum;
    bool is_searched;
};

struct cn_census {
    struct map known;    /* open and purged uploads */
    struct map searched; /* all uploads of the cells that are searched */
    bool is_searching;
    struct cell cells[CELLS];
};

static uint64_t hash_of(struct id128 id)
{
    uint8_t image[16];
    id128_put(image, id);
    return hash_bytes(slice_of(image, sizeof image), 0);
}

static uint64_t chunk_hash(uint64_t upload, uint32_t index)
{
    uint8_t image[12];
    bytes_put_u64(image, upload);
    bytes_put_u32(image + 8, index);
    return hash_bytes(slice_of(image, sizeof image), 1);
}

static struct upload *find(const struct map *map, struct id128 id)
{
    struct upload *at = map_get(map, hash_of(id));
    while (at != NULL && (!id128_equal(at->id, id)))
        at = at->next;
    return at;
}

static struct upload *make(struct map *map, struct id128 id)
{
    struct upload *upload = find(map, id);
    if (upload != NULL)
        return upload;
    upload = mem_calloc(1, sizeof *upload);
    upload->id = id;
    upload->next = map_put(map, hash_of(id), upload);
    return upload;
}

static void release(struct map *map)
{
    size_t cursor = 0;
    struct upload *at;
    while ((at = map_next(map, &cursor, NULL)) != NULL) {
        while (at != NULL) {
            struct upload *next = at->next;
            mem_free(at);
            at = next;
        }
    }
    map_release(map);
}

struct cn_census *cn_census_new(void)
{
    return mem_calloc(1, sizeof(struct cn_census));
}

void cn_census_free(struct cn_census *census)
{
    if (census == NULL)
        return;
    release(&census->known);
    release(&census->searched);
    mem_free(census);
}

void cn_census_open(struct cn_census *census, struct id128 id, uint32_t chunks)
{
    struct upload *upload = make(&census->known, id);
    if (chunks > upload->chunks)
        upload->chunks = chunks;
}

void cn_census_purged(struct cn_census *census, struct id128 id)
{
    make(&census->known, id)->is_purged = true;
}

bool cn_census_is_purged(const struct cn_census *census, struct id128 id)
{
    const struct upload *upload = find(&census->known, id);
    return upload != NULL && upload->is_purged;
}

static void name_searched(struct upload *upload, uint32_t first, uint32_t chunks)
{
    uint32_t common = chunks < upload->chunks ? chunks : upload->chunks;
    if (common > first)
        upload->shared += common - first;
    if (chunks > upload->chunks)
        upload->chunks = chunks;
}

/* Those from `first` on. */
static void name_chunks(struct cn_census *census, struct id128 id, uint32_t first, uint32_t chunks)
{
    if (chunks <= first || cn_census_is_purged(census, id))
        return;
    uint64_t hash = hash_of(id);
    struct cell *cell = &census->cells[hash % CELLS];
    if (census->is_searching) {
        if (cell->is_searched)
            name_searched(make(&census->searched, id), first, chunks);
        return;
    }
    cell->named += chunks - first;
    for (uint32_t index = first; index < chunks; index++)
        cell->named_sum += chunk_hash(hash, index);
}

void cn_census_begin(struct cn_census *census)
{
    size_t cursor = 0;
    const struct upload *at;
    while ((at = map_next(&census->known, &cursor, NULL)) != NULL)
        for (; at != NULL; at = at->next)
            name_chunks(census, at->id, 0, at->chunks);
}

/* A row that was copied to a joiner may name an upload that is still open there (R25): its chunks
 * count once. */
void cn_census_name(struct cn_census *census, struct id128 id, uint32_t chunks)
{
    const struct upload *open = find(&census->known, id);
    name_chunks(census, id, open != NULL ? open->chunks : 0, chunks);
}

void cn_census_found(struct cn_census *census, struct id128 id, uint32_t index)
{
    if (cn_census_is_purged(census, id))
        return;
    uint64_t hash = hash_of(id);
    struct cell *cell = &census->cells[hash % CELLS];
    if (!census->is_searching) {
        cell->found++;
        cell->found_sum += chunk_hash(hash, index);
    } else if (cell->is_searched) {
        struct upload *upload = make(&census->searched, id);
        if (index < upload->chunks)
            upload->found++;
        else
            upload->beyond++;
    }
}

static bool is_short(const struct cell *cell)
{
    return cell->found < cell->named;
}

static bool differs(const struct cell *cell)
{
    return cell->named != cell->found || cell->named_sum != cell->found_sum;
}

/* Adds up to `room` cells to the next search, and returns their number. */
static unsigned choose_cells(struct cn_census *census, bool (*is_due)(const struct cell *),
                             unsigned room)
{
    unsigned count = 0;
    for (unsigned i = 0; i < CELLS && count < room; i++) {
        struct cell *cell = &census->cells[i];
        if (cell->is_searched || !is_due(cell))
            continue;
        cell->is_searched = true;
        count++;
    }
    return count;
}

bool cn_census_is_unclear(struct cn_census *census)
{
    for (unsigned i = 0; i < CELLS; i++)
        if (census->cells[i].is_searched)
            census->cells[i] = (struct cell){0};
    release(&census->searched);
    /* A short cell most likely lacks a chunk. In any other, unnamed chunks may make up for one. */
    unsigned count = choose_cells(census, is_short, CELLS_SEARCHED);
    count += choose_cells(census, differs, CELLS_SEARCHED - count);
    census->is_searching = count > 0;
    return census->is_searching;
}

/* The lowest upload of each kind, whatever the order of the map. */
static bool is_first(uint64_t count, const struct upload *at, struct id128 id)
{
    return count == 0 || id128_compare(at->id, id) < 0;
}

void cn_census_end(const struct cn_census *census, struct cn_verified *verified,
                   struct cn_findings *findings)
{
    size_t cursor = 0;
    const struct upload *at;
    while ((at = map_next(&census->searched, &cursor, NULL)) != NULL) {
        for (; at != NULL; at = at->next) {
            uint32_t missing = at->chunks - at->found;
            if (missing > 0 && is_first(verified->chunks_missing, at, verified->missing)) {
                verified->missing = at->id;
            }
            if (at->beyond > 0 && is_first(verified->chunks_unnamed, at, verified->unnamed)) {
                verified->unnamed = at->id;
            }
            if (missing > 0)
                cn_findings_incomplete(findings, at->id);
            verified->chunks_missing += missing;
            verified->chunks_shared += at->shared;
            verified->chunks_unnamed += at->beyond;
        }
    }
}
