/* The lines of a history file that describe transactions (docs/internals/chaos.md). For
 * history_file.c. */
#ifndef CATENA_TOOLS_CHAOS_TRANSACTION_LINE_H
#define CATENA_TOOLS_CHAOS_TRANSACTION_LINE_H

#include "tools/chaos/history/book.h"

struct cJSON;

void transaction_line_format(const char *group, uint32_t accounts,
                             const struct transaction_entry *entry, struct text *out);
/* Adds the line to its group's log in the book. False: it is malformed. */
bool transaction_line_read(const struct cJSON *line, struct book *book);

#endif
