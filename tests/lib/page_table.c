#include "tests/lib/page_table.h"

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/system/file.h"

void page_table_expect(const char *path, const char *name, const struct text *table)
{
    char mark[64];
    struct buf *file = NULL;
    ck_assert_int_eq(file_read(path, 1 << 20, &file), ERR_OK);
    struct text page;
    text_init(&page);
    text_append(&page, "%.*s", (int)file->length, (const char *)file->data);
    buf_unref(file);
    text_format(mark, sizeof mark, "<!-- %s -->\n", name);
    char *begin = strstr(page.data, mark);
    ck_assert_msg(begin != NULL, "%s has no %s", path, mark);
    begin += strlen(mark);
    const char *end = strstr(begin, "\n\n");
    size_t length = end == NULL ? strlen(begin) : (size_t)(end + 1 - begin);
    bool is_same = length == table->length && memcmp(begin, table->data, length) == 0;
    if (!is_same && getenv("CATENA_REWRITE_GOLDEN") != NULL) {
        struct text fresh;
        text_init(&fresh);
        text_append(&fresh, "%.*s%s%s", (int)(begin - page.data), page.data, text_cstr(table),
                    begin + length);
        ck_assert_int_eq(file_write(path, slice_of(fresh.data, fresh.length)), ERR_OK);
        text_release(&fresh);
        is_same = true;
    }
    ck_assert_msg(
        is_same,
        "%s says something else under %s. Is it meant? CATENA_REWRITE_GOLDEN=1 writes:\n%s", path,
        mark, text_cstr(table));
    text_release(&page);
}

static const char *next_row(const char *row)
{
    return strchr(row, '\n') + 1;
}

/* From the end of the first cell to the end of the line. */
static struct slice other_cells(const char *row)
{
    const char *begin = strstr(row, " |");
    return slice_of(begin, (size_t)(next_row(row) - begin));
}

static const char *find_row(const char *row, struct slice cells)
{
    while (*row != '\0' && !slice_equal(other_cells(row), cells))
        row = next_row(row);
    return row;
}

void page_table_expect_merged(const char *path, const char *name, const struct text *table)
{
    const char *head = text_cstr(table);
    const char *body = next_row(next_row(head));
    struct text merged;
    text_init(&merged);
    text_append_bytes(&merged, slice_of(head, (size_t)(body - head)));
    for (const char *first = body; *first != '\0'; first = next_row(first)) {
        struct slice cells = other_cells(first);
        if (find_row(body, cells) != first)
            continue;
        for (const char *row = first; *row != '\0'; row = find_row(next_row(row), cells))
            text_append(&merged, "%s%.*s", row == first ? "|" : ",",
                        (int)(strstr(row, " |") - row - 1), row + 1);
        text_append_bytes(&merged, cells);
    }
    page_table_expect(path, name, &merged);
    text_release(&merged);
}
