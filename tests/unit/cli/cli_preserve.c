#include "tools/catena/common/preserve.h"

#include <string.h>

#include "tests/unit/base/suite.h"
#include "tools/shared/attributes.h"

/* text: a sidecar. */
static struct preserved object_with(const char *text, uint64_t size)
{
    struct attributes attributes;
    uint8_t meta[GW_META_BYTES_MAX];
    size_t length = 0;
    ck_assert_ptr_null(attributes_from_text(slice_of_text(text), &attributes));
    ck_assert_ptr_null(attributes_to_meta(&attributes, meta, &length));
    attributes_release(&attributes);
    return preserve_of_object(slice_of(meta, length), size, 7500, false);
}

START_TEST(attributes_survive_the_metadata)
{
    const struct stat status = {
        .st_mode = S_IFREG | 04750, .st_uid = 12, .st_gid = 34, .st_mtim = {-5, 999999999}};
    uint8_t meta[GW_META_BYTES_MAX];
    size_t length = 0;
    ck_assert(preserve_write("key", &status, slice_of(NULL, 0), NULL, meta, &length));
    struct preserved file = preserve_of_file(&status);
    struct preserved object = preserve_of_object(slice_of(meta, length), 1, 0, false);
    ck_assert(preserve_is_met(&file, &object) && preserve_is_met(&object, &file));
    file.mtime.tv_nsec--;
    ck_assert(!preserve_is_met(&file, &object));
    ck_assert(!preserve_write("key", &status, slice_of_text("raw"), NULL, meta, &length));
}
END_TEST

START_TEST(what_an_object_does_not_name_is_unknown)
{
    struct preserved object = object_with("", 1);
    ck_assert(!object.has_mode && S_ISREG(object.mode));
    ck_assert(object.uid == PRESERVE_NO_ID && object.gid == PRESERVE_NO_ID);
    ck_assert(object.mtime.tv_sec == 7 && object.mtime.tv_nsec == 500000000);
    ck_assert(object_with("meta.mode: 32768", 1).has_mode);
}
END_TEST

START_TEST(type_that_would_lose_bytes_or_make_a_device_is_regular)
{
    ck_assert(S_ISLNK(object_with("meta.mode: 0120777", 5).mode));
    ck_assert(S_ISREG(object_with("meta.mode: 0120777", 0).mode));
    ck_assert(S_ISREG(object_with("meta.mode: 0120777", 4096).mode));
    ck_assert(S_ISFIFO(object_with("meta.mode: 010644", 0).mode));
    ck_assert(S_ISREG(object_with("meta.mode: 010644", 1).mode));
    ck_assert(S_ISREG(object_with("meta.mode: 060666", 0).mode));
}
END_TEST

START_TEST(set_id_bits_need_their_owner)
{
    ck_assert_uint_eq(preserve_permitted(object_with("meta.mode: 0106755", 1)).mode,
                      S_IFREG | 0755);
}
END_TEST

SUITE_MAIN("cli_preserve", attributes_survive_the_metadata, what_an_object_does_not_name_is_unknown,
           type_that_would_lose_bytes_or_make_a_device_is_regular, set_id_bits_need_their_owner)
