/* The rules of --include and --exclude. Pure.
 *
 * rsync lets the first matching rule decide, `aws s3` the last, and rclone takes --include alone to
 * exclude the rest. The usual command lines of all three mean here what they mean there:
 *
 * - The first rule that matches a path decides.
 * - A later rule that is a special case of that rule is an exception to it (--exclude '*.log'
 *   --include keep.log). It would never apply otherwise. Of several exceptions the last one
 * decides.
 * - A path that no rule matches is selected, unless all rules are includes.
 *
 * A pattern matches a path if it matches consecutive parts of it, so a pattern for a directory
 * covers everything below. Each part is a shell pattern; "**" is any number of parts. A leading '/'
 * anchors the pattern at the top of the tree, and a trailing '/' matches directories only.
 * As in rclone, {a,b} is either of the two, and "**" within a part also matches slashes. Such a
 * pattern becomes several rules. */
#ifndef CATENA_TOOLS_CATENA_FILTER_H
#define CATENA_TOOLS_CATENA_FILTER_H

#include <stdbool.h>
#include <stddef.h>

enum { FILTER_PARTS_MAX = 63, FILTER_ALTERNATIVES_MAX = 256 };

/* All zeros: no rules, everything is selected. */
struct filter {
    struct filter_rule *rules;
    size_t count;
    const char *above; /* a directory with its slash that stands before every path; may be NULL */
};

/* Returns what is wrong with the pattern, or NULL. After an error, only release the filter. */
const char *filter_add(struct filter *filter, bool is_include, const char *pattern);
void filter_release(struct filter *filter);

/* Paths are relative to the top of the tree. That of a directory ends with '/'; "" is the top. */
bool filter_selects(const struct filter *filter, const char *path);
/* True only if neither the directory nor any path below it is selected. */
bool filter_prunes(const struct filter *filter, const char *directory);

struct filter_override {
    const char *include; /* the two patterns */
    const char *exclude;
    size_t exclude_index; /* below filter->count */
};
/* Whether an include selects the path although an exclude matches it. An include that is a special
 * case of the exclude is meant to, and does not count. */
bool filter_overrides(const struct filter *filter, const char *path,
                      struct filter_override *ret_override);

#endif
