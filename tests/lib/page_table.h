/* A table of the manual that a test makes: the page has to hold it, between "<!-- NAME -->" and the
 * next empty line. After a wanted change: CATENA_REWRITE_GOLDEN=1 writes it there, and the
 * difference is read. */
#ifndef CATENA_TESTS_LIB_PAGE_TABLE_H
#define CATENA_TESTS_LIB_PAGE_TABLE_H

#include "base/text.h"

/* Ends the test that runs (libcheck) if the page says something else. */
void page_table_expect(const char *path, const char *name, const struct text *table);
/* The same, after merging the rows that differ only in their first cell. */
void page_table_expect_merged(const char *path, const char *name, const struct text *table);

#endif
