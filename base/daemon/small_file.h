/* The small files of a data directory, protected against a bad sector (D158).
 *
 * A file may end in a line with a checksum, which older releases skip. A file that cannot be
 * derived again has a second copy, PATH.copy. The process remembers what it has stored, so that
 * small_files_verify can restore it. Any thread may call these functions; they wait for the disk.
 */
#ifndef CATENA_BASE_DAEMON_SMALL_FILE_H
#define CATENA_BASE_DAEMON_SMALL_FILE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/text.h"

#define SMALL_FILE_COPY_SUFFIX ".copy"

/* Appends the checksum line to whole lines of text. */
void small_file_add_checksum(struct text *text);
/* Removes the checksum line from *contents. ERR_CORRUPT: it does not match, or the contents are not
 * whole lines of text. ERR_NOT_FOUND: there is no such line, as in a file of an older release. */
enum err small_file_check(struct slice *contents);

/* Gets the contents without their checksum line. False: they make no sense. */
typedef bool small_file_parse_fn(void *context, struct slice contents);

enum small_file_source {
    SMALL_FILE_CHECKED,   /* the file itself, with a matching checksum line */
    SMALL_FILE_UNCHECKED, /* the file itself, without a checksum line */
    SMALL_FILE_COPY,
};

/* Parses the file, or its copy if the file is missing, unreadable or corrupt. ERR_NOT_FOUND:
 * neither exists. ERR_CORRUPT: neither is intact. ERR_ACCESS, ERR_SHORTAGE. ret_source may be NULL.
 */
enum err small_file_load(const char *path, size_t bytes_max, small_file_parse_fn *parse,
                         void *context, enum small_file_source *ret_source);

enum small_file_copies { SMALL_FILE_ONCE, SMALL_FILE_TWICE };

/* Writes the file durably unless it has these contents, and remembers them. The errors of
 * file_write. A copy that cannot be written is removed instead, so it is never outdated. */
enum err small_file_store(const char *path, struct slice contents, enum small_file_copies copies);
/* Removes the file and its copy. */
void small_file_remove(const char *path);
/* Before the process gives up its directories. */
void small_files_forget(void);

struct small_files_result {
    uint32_t rewritten; /* files that were missing, unreadable or changed, and are intact again */
    uint32_t damaged;   /* files that could not be read back or rewritten */
};

/* Reads every file that this process has stored from the device, and rewrites and logs the bad
 * ones. */
struct small_files_result small_files_verify(void);

#endif
