#include "base/bucket_name.h"

#include "base/bounds.h"

_Static_assert(BOUND_BUCKET_NAME_MIN == 3 && BOUND_BUCKET_NAME_MAX == 63,
               "BUCKET_NAME_RULE says so");

bool bucket_name_is_possible(struct slice name)
{
    if (name.length < BOUND_BUCKET_NAME_MIN || name.length > BOUND_BUCKET_NAME_MAX)
        return false;
    for (size_t i = 0; i < name.length; i++) {
        uint8_t c = name.data[i];
        if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'))
            continue;
        if (i == 0 || i + 1 == name.length || (c != '.' && c != '-'))
            return false;
    }
    return true;
}

/* Digits in four groups: in the host name of a URL nobody could tell the two apart. */
static bool looks_like_address(struct slice name)
{
    unsigned dots = 0;
    for (size_t i = 0; i < name.length; i++) {
        if (name.data[i] == '.')
            dots++;
        else if (name.data[i] < '0' || name.data[i] > '9')
            return false;
    }
    return dots == 3;
}

/* An empty label has no place in a host name either. */
static bool has_empty_label(struct slice name)
{
    for (size_t i = 1; i < name.length; i++) {
        if (name.data[i] == '.' && name.data[i - 1] == '.')
            return true;
    }
    return false;
}

bool bucket_name_is_good(struct slice name)
{
    return bucket_name_is_possible(name) && !has_empty_label(name) && !looks_like_address(name);
}
