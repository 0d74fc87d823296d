#include "tools/catena/copy/nested.h"

#include <string.h>

size_t nested_next(struct nested *nested, const char *path, size_t length)
{
    size_t common = 0;
    size_t found = 0;
    while (common < length && common < nested->length && path[common] == nested->path[common])
        common++;
    while (nested->open_count > 0 && nested->open[nested->open_count - 1] > common)
        nested->open_count--;
    /* A longer one would have been found when `dir/other` came. So there is one at most, and from
     * now on it is a directory. */
    size_t kept = 0;
    for (size_t i = 0; i < nested->open_count; i++) {
        if (path[nested->open[i]] == '/')
            found = nested->open[i];
        else
            nested->open[kept++] = nested->open[i];
    }
    nested->open_count = kept;
    memcpy(nested->path, path, length);
    nested->length = length;
    if (length > 0 && path[length - 1] != '/')
        nested->open[nested->open_count++] = (uint16_t)length;
    return found;
}

bool nested_is_file(const char *path)
{
    return strcmp(name_last_part(path), NESTED_FILE) == 0;
}

char *nested_key(const char *prefix, const char *path)
{
    char *key = cli_format("%s%s", prefix, path);
    if (nested_is_file(path)) { /* that of the directory, without its slash */
        size_t end = strlen(key) - strlen(NESTED_FILE);
        key[end == 0 ? 0 : end - 1] = '\0';
    }
    return key;
}
