#include "base/snapshot_name.h"

#include "base/bucket_name.h"

bool snapshot_name_is_valid(struct slice name)
{
    if (name.length == 0 || name.length > BOUND_SNAPSHOT_NAME_BYTES)
        return false;
    for (size_t i = 0; i < name.length; i++) {
        uint8_t c = name.data[i];
        bool is_alphanumeric = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
        bool is_joint = c == '-' && i > 0 && i + 1 < name.length && name.data[i - 1] != '-';
        if (!is_alphanumeric && !is_joint)
            return false;
    }
    return true;
}

static struct slice before(struct slice text, char separator)
{
    const uint8_t *at = text.length == 0 ? NULL : memchr(text.data, separator, text.length);
    return at == NULL ? text : slice_of(text.data, (size_t)(at - text.data));
}

/* What follows `head` and one separator. */
static struct slice after(struct slice text, struct slice head)
{
    return slice_of(text.data + head.length + 1, text.length - head.length - 1);
}

/* 0 unless it is a decimal number without leading zeros. */
static uint64_t parse_id(struct slice digits)
{
    uint64_t id = 0;
    for (size_t i = 0; i < digits.length; i++) {
        unsigned digit = (unsigned)digits.data[i] - '0';
        if (digit > 9 || (id == 0 && digit == 0) || id > (UINT64_MAX - digit) / 10)
            return 0;
        id = id * 10 + digit;
    }
    return id;
}

struct slice snapshot_ref_bucket(struct slice text)
{
    return before(text, '@');
}

bool snapshot_is_named(struct slice text)
{
    return snapshot_ref_bucket(text).length < text.length;
}

bool snapshot_ref_parse(struct slice text, struct snapshot_ref *ret_ref)
{
    *ret_ref = (struct snapshot_ref){.bucket = snapshot_ref_bucket(text)};
    if (!bucket_name_is_possible(ret_ref->bucket))
        return false;
    if (ret_ref->bucket.length == text.length)
        return true;
    struct slice rest = after(text, ret_ref->bucket);
    ret_ref->name = before(rest, '~');
    if (!snapshot_name_is_valid(ret_ref->name))
        return false;
    if (ret_ref->name.length == rest.length)
        return true;
    ret_ref->id = parse_id(after(rest, ret_ref->name));
    return ret_ref->id != 0;
}
