#include "tools/catena/common/filter.h"

#include <fnmatch.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/slice.h"
#include "tools/catena/common/cli.h"

struct filter_rule {
    char *pattern;
    bool is_include;
    bool is_anchored;
    bool is_for_directories;
    char *text; /* the pattern, with a NUL after each part */
    const char *parts[FILTER_PARTS_MAX];
    unsigned part_count;
};

static const char *add_rule(struct filter *filter, bool is_include, const char *pattern)
{
    struct filter_rule rule = {.is_include = is_include};
    const char *problem = NULL;
    rule.text = cli_format("%s", pattern);
    rule.is_anchored = pattern[0] == '/' || strncmp(pattern, "./", 2) == 0;
    for (char *rest = rule.text; rest != NULL && problem == NULL;) {
        const char *part = strsep(&rest, "/");
        rule.is_for_directories = part[0] == '\0';
        if (part[0] == '\0' || strcmp(part, ".") == 0)
            continue;
        if (rule.part_count == FILTER_PARTS_MAX)
            problem = "the pattern has too many parts";
        else
            rule.parts[rule.part_count++] = part;
    }
    if (rule.part_count == 0)
        problem = "the pattern names nothing; '*' matches everything";
    if (problem != NULL) {
        free(rule.text);
        return problem;
    }
    rule.pattern = cli_format("%s", pattern);
    filter->rules = cli_realloc(filter->rules, (filter->count + 1) * sizeof *filter->rules);
    filter->rules[filter->count++] = rule;
    return NULL;
}

/* Skips one character, an escaped character or a [...] set. */
static const char *next_token(const char *at)
{
    if (at[0] == '\\' && at[1] != '\0')
        return at + 2;
    if (at[0] != '[')
        return at + 1;
    const char *first = at + 1 + (at[1] == '!' || at[1] == '^');
    const char *end = first[0] == '\0' ? NULL : strchr(first + 1, ']');
    return end != NULL ? end + 1 : at + 1;
}

/* The ',' or '}' that ends the alternative at `at`; NULL if the list is not closed. */
static const char *alternative_end(const char *at)
{
    for (size_t depth = 0; *at != '\0'; at = next_token(at)) {
        if (depth == 0 && (*at == ',' || *at == '}'))
            return at;
        depth += *at == '{';
        depth -= *at == '}';
    }
    return NULL;
}

/* The '}' of a list {a,b} that begins here, else NULL. Braces without a comma are plain text. */
static const char *list_end(const char *at)
{
    const char *end = *at == '{' ? alternative_end(at + 1) : NULL;
    if (end == NULL || *end == '}')
        return NULL;
    while (end != NULL && *end == ',')
        end = alternative_end(end + 1);
    return end;
}

/* Patterns that are still to be expanded or added. */
struct expansion {
    char *patterns[FILTER_ALTERNATIVES_MAX];
    size_t count;
    bool is_full;
};

/* Adds the pattern with `middle` in the place of [from, to). */
static void push(struct expansion *expansion, const char *pattern, const char *from, const char *to,
                 struct slice middle)
{
    expansion->is_full |= expansion->count == FILTER_ALTERNATIVES_MAX;
    if (!expansion->is_full)
        expansion->patterns[expansion->count++] =
            cli_format("%.*s%.*s%s", (int)(from - pattern), pattern, (int)middle.length,
                       (const char *)middle.data, to);
}

/* Adds one pattern for each alternative of the first list. False: it has no list. */
static bool expand_list(struct expansion *expansion, const char *pattern)
{
    const char *open = pattern;
    while (*open != '\0' && list_end(open) == NULL)
        open = next_token(open);
    const char *close = list_end(open);
    for (const char *at = open; close != NULL && at != close;) {
        const char *end = alternative_end(at + 1);
        push(expansion, pattern, open, close + 1, slice_of(at + 1, (size_t)(end - at - 1)));
        at = end;
    }
    return close != NULL;
}

/* Two stars beside other characters match either within one part or across several. Adds both
 * patterns for the first such place. False: there is none. */
static bool expand_stars(struct expansion *expansion, const char *pattern)
{
    for (const char *at = pattern; *at != '\0';) {
        size_t stars = strspn(at, "*");
        bool is_whole_part =
            (at == pattern || at[-1] == '/') && (at[stars] == '\0' || at[stars] == '/');
        if (stars >= 2 && !is_whole_part) {
            /* The last one becomes the first rule, which is the one that exceptions must narrow. */
            push(expansion, pattern, at, at + stars, slice_of_text("*/**/*"));
            push(expansion, pattern, at, at + stars, slice_of_text("*"));
            return true;
        }
        at = stars > 0 ? at + stars : next_token(at);
    }
    return false;
}

const char *filter_add(struct filter *filter, bool is_include, const char *pattern)
{
    struct expansion expansion = {.patterns = {cli_format("%s", pattern)}, .count = 1};
    const char *problem = NULL;
    size_t added = 0;
    for (const char *at = pattern; *at != '\0'; at = next_token(at))
        if (strncmp(at, "{{", 2) == 0 && list_end(at) == NULL)
            problem = "{{regular expressions}} are not supported; write \\{ for a brace";
    while (expansion.count > 0) {
        char *next = expansion.patterns[--expansion.count];
        if (problem == NULL && !expand_list(&expansion, next) && !expand_stars(&expansion, next)) {
            expansion.is_full |= ++added > FILTER_ALTERNATIVES_MAX;
            problem = add_rule(filter, is_include, next);
        }
        if (expansion.is_full)
            problem = "the pattern has too many alternatives; split it into several";
        free(next);
    }
    return problem;
}

void filter_release(struct filter *filter)
{
    for (size_t i = 0; i < filter->count; i++) {
        free(filter->rules[i].pattern);
        free(filter->rules[i].text);
    }
    free(filter->rules);
    *filter = (struct filter){0};
}

/* Bit i of `states` says that the first i parts of the rule match up to here. Returns the states
 * after one more part of the path. All are followed together, so no pattern takes exponential time.
 */
static uint64_t step(const struct filter_rule *rule, uint64_t states, const char *name)
{
    uint64_t next = 0;
    for (unsigned i = 0; i < rule->part_count; i++) {
        uint64_t bit = UINT64_C(1) << i;
        if ((states & bit) == 0)
            continue;
        if (strcmp(rule->parts[i], "**") == 0) {
            next |= bit | bit << 1;
            states |= bit << 1; /* it may also match no part */
        } else if (fnmatch(rule->parts[i], name, 0) == 0) {
            next |= bit << 1;
        }
    }
    return next;
}

static bool matches(const struct filter_rule *rule, const char *path)
{
    /* rsync needs this include to enter directories. It does not ask for the files in them. */
    if (rule->is_include && strcmp(rule->pattern, "*/") == 0)
        return path[strlen(path) - 1] == '/';
    char *text = cli_format("%s", path);
    uint64_t states = 1;
    bool is_match = false;
    for (char *rest = text; rest != NULL && !is_match;) {
        const char *name = strsep(&rest, "/");
        if (name[0] == '\0')
            continue;
        states = step(rule, rule->is_anchored ? states : states | 1, name);
        is_match =
            (states >> rule->part_count & 1) != 0 && (rest != NULL || !rule->is_for_directories);
    }
    free(text);
    return is_match;
}

static bool is_exception(const struct filter_rule *later, const struct filter_rule *rule)
{
    return matches(rule, later->pattern) && !matches(later, rule->pattern);
}

/* The count of rules if none matches. */
static size_t first_match(const struct filter *filter, const char *path)
{
    size_t i = 0;
    while (i < filter->count && !matches(&filter->rules[i], path))
        i++;
    return i;
}

static bool has_only_includes(const struct filter *filter)
{
    for (size_t i = 0; i < filter->count; i++)
        if (!filter->rules[i].is_include)
            return false;
    return true;
}

/* The count of rules if none matches. */
static size_t deciding_rule(const struct filter *filter, const char *path)
{
    size_t first = first_match(filter, path);
    for (size_t i = filter->count - 1; i > first; i--)
        if (matches(&filter->rules[i], path) &&
            is_exception(&filter->rules[i], &filter->rules[first]))
            return i;
    return first;
}

static bool selects(const struct filter *filter, const char *path)
{
    if (path[0] == '\0')
        return true;
    size_t rule = deciding_rule(filter, path);
    return rule == filter->count ? !has_only_includes(filter) : filter->rules[rule].is_include;
}

/* For a path below the directory, the first match is the directory's or an earlier rule. So nothing
 * is selected if these are all excludes, and no include is an exception to any of them. */
static bool prunes(const struct filter *filter, const char *directory)
{
    size_t first = directory[0] == '\0' ? filter->count : first_match(filter, directory);
    if (first == filter->count)
        return false;
    for (size_t i = 0; i < filter->count; i++)
        for (size_t j = 0; j <= first && filter->rules[i].is_include; j++)
            if (i <= first || is_exception(&filter->rules[i], &filter->rules[j]))
                return false;
    return true;
}

static bool ask(const struct filter *filter, const char *path,
                bool (*question)(const struct filter *filter, const char *path))
{
    char *whole = cli_format("%s%s", filter->above != NULL ? filter->above : "", path);
    bool answer = question(filter, whole);
    free(whole);
    return answer;
}

bool filter_selects(const struct filter *filter, const char *path)
{
    return filter->count == 0 || ask(filter, path, selects);
}

bool filter_prunes(const struct filter *filter, const char *directory)
{
    return filter->count > 0 && ask(filter, directory, prunes);
}

bool filter_overrides(const struct filter *filter, const char *path,
                      struct filter_override *ret_override)
{
    if (has_only_includes(filter) || path[0] == '\0')
        return false;
    char *whole = cli_format("%s%s", filter->above != NULL ? filter->above : "", path);
    size_t rule = deciding_rule(filter, whole);
    bool is_found = false;
    if (rule < filter->count && filter->rules[rule].is_include) {
        const struct filter_rule *include = &filter->rules[rule];
        for (size_t i = 0; i < filter->count && !is_found; i++) {
            const struct filter_rule *other = &filter->rules[i];
            is_found = !other->is_include && matches(other, whole) && !is_exception(include, other);
            *ret_override = (struct filter_override){include->pattern, other->pattern, i};
        }
    }
    free(whole);
    return is_found;
}
