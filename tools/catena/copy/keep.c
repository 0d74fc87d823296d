#include "tools/catena/copy/keep.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/sealed.h"
#include "base/system/typed_file.h"
#include "base/text.h"
#include "tools/shared/content_meta.h"
#include "tools/shared/content_type.h"
#include "tools/shared/file_meta.h"

#define CHECKSUM_ATTRIBUTE "user.catena-checksum"
#define PARTIAL_ATTRIBUTE "user.catena-partial"
#define CHECKSUM_COMMENT "# checksum of the file: "
#define USER_PREFIX "meta."
enum { CHECKSUM_DIGITS = 16 };
/* Enough for nearly every file. The kernel allocates as much as a call offers. */
enum { USUAL_BYTES = 512 };

void keep_init(struct keep *keep, bool is_sidecar)
{
    *keep = (struct keep){.is_sidecar = is_sidecar, .makes_links = true};
    (void)pthread_mutex_init(&keep->mutex, NULL);
}

bool keep_is_sidecar(const char *path)
{
    size_t length = strlen(path);
    size_t suffix = strlen(KEEP_SUFFIX);
    return length > suffix && strcmp(path + length - suffix, KEEP_SUFFIX) == 0;
}

char *keep_sidecar_of(const char *path)
{
    return cli_format("%s" KEEP_SUFFIX, path);
}

bool keep_sidecar_is_absent(const char *sidecar, int why)
{
    const char *slash = strrchr(sidecar, '/');
    /* If only the whole path is too long, the file may exist. */
    return why == ENOENT ||
           (why == ENAMETOOLONG && strlen(slash != NULL ? slash + 1 : sidecar) > NAME_MAX);
}

/* The name as user metadata; empty if the attribute is something else. */
static struct slice user_name(const struct attribute *attribute)
{
    bool is_user = strncmp(attribute->name, USER_PREFIX, strlen(USER_PREFIX)) == 0;
    return slice_of_text(is_user ? attribute->name + strlen(USER_PREFIX) : "");
}

/* A mode that says "link" or "pipe" would hide new bytes on a mount. */
static bool is_special_mode(const struct attribute *attribute)
{
    const struct attributes alone = {.items = (struct attribute[]){*attribute}, .count = 1};
    uint8_t meta[GW_META_BYTES_MAX];
    size_t length = 0;
    if (!slice_equal(user_name(attribute), slice_of_text("mode")))
        return false;
    free(attributes_to_meta(&alone, meta, &length));
    /* A link has bytes, a pipe or socket has none. */
    return !S_ISREG(preserve_of_object(slice_of(meta, length), 0, 0, false).mode) ||
           !S_ISREG(preserve_of_object(slice_of(meta, length), 1, 0, false).mode);
}

static bool describes_bytes(const struct attribute *attribute)
{
    return content_meta_describes_bytes(user_name(attribute)) || is_special_mode(attribute);
}

static bool is_file_field(const struct attribute *attribute)
{
    return file_meta_owns(user_name(attribute));
}

static void drop(struct attributes *attributes, bool (*is_dropped)(const struct attribute *))
{
    size_t count = 0;
    for (size_t i = 0; i < attributes->count; i++) {
        struct attribute attribute = attributes->items[i];
        if (is_dropped(&attribute)) {
            free(attribute.name);
            free(attribute.value);
        } else {
            attributes->items[count++] = attribute;
        }
    }
    attributes->count = count;
}

void keep_forget_bytes(struct attributes *attributes)
{
    drop(attributes, describes_bytes);
}

/* ---- down ---- */

static void note_lost(struct keep *keep, const char *path, int why)
{
    (void)pthread_mutex_lock(&keep->mutex);
    if (keep->lost++ == 0)
        (void)snprintf(keep->first, sizeof keep->first, "%s: %s", path, strerror(why));
    (void)pthread_mutex_unlock(&keep->mutex);
}

/* An upload would derive it from the name again. */
static bool is_guessed_type(const struct attribute *attribute, const char *path)
{
    const char *type = strcmp(attribute->name, "content-type") == 0 ? content_type_of(path) : NULL;
    return type != NULL && strcmp(type, attribute->value) == 0;
}

/* As many as fit. Returns why others did not, or 0. checksum NULL: none is needed. */
static int write_extended(struct keep *keep, int fd, const char *path,
                          struct attributes *attributes, const char *checksum)
{
    int why = 0;
    /* First, while there is room for it. A sync must not take a part for the whole. */
    bool is_marked = attributes->count > 1 && fsetxattr(fd, PARTIAL_ATTRIBUTE, "", 0, 0) == 0;
    if (checksum != NULL && fsetxattr(fd, CHECKSUM_ATTRIBUTE, checksum, strlen(checksum), 0) != 0) {
        why = errno;
        keep_forget_bytes(attributes);
    }
    for (size_t i = 0; i < attributes->count; i++) {
        const struct attribute *attribute = &attributes->items[i];
        char *name = cli_format(KEEP_PREFIX "%s", attribute->name);
        int failure = fsetxattr(fd, name, attribute->value, attribute->length, 0) != 0 ? errno : 0;
        if (failure != 0 && why == 0 && !is_guessed_type(attribute, path))
            why = failure;
        free(name);
    }
    if (why != 0)
        note_lost(keep, path, why);
    else if (is_marked)
        (void)fremovexattr(fd, PARTIAL_ATTRIBUTE);
    return why;
}

/* The comment names the attributes that hold only while the file has that checksum. */
static char *sidecar_text(const struct attributes *attributes, const char *checksum)
{
    char *lines = attributes_to_text(attributes);
    struct text text;
    if (checksum == NULL)
        return lines;
    text_init(&text);
    text_append(&text, CHECKSUM_COMMENT "%s, for", checksum);
    for (size_t i = 0; i < attributes->count; i++)
        if (describes_bytes(&attributes->items[i]))
            text_append(&text, " %s", attributes->items[i].name);
    char *whole = cli_format("%s\n%s", text_cstr(&text), lines);
    text_release(&text);
    free(lines);
    return whole;
}

static bool write_sidecar(const struct local_place *beside, const struct attributes *attributes,
                          const char *checksum, struct local_file *ret_file, char **ret_error)
{
    char *name = keep_sidecar_of(beside->name);
    char *path = keep_sidecar_of(beside->path);
    char *text = sidecar_text(attributes, checksum);
    struct local_place place = {beside->directory, name, path, false, beside->spelling};
    bool is_good = local_file_open_at(ret_file, &place, ret_error) &&
                   local_file_write(ret_file, text, strlen(text), ret_error) &&
                   local_file_close(ret_file, ret_error);
    free(text);
    free(path);
    free(name);
    return is_good;
}

bool keep_place(const struct keep *keep, const struct local_place *place,
                struct local_file *sidecar, char **ret_error)
{
    if (sidecar != NULL && sidecar->temp != NULL)
        return local_file_commit(sidecar, false, ret_error);
    char *name = keep_sidecar_of(place->name);
    char *path = keep_sidecar_of(place->path);
    /* One of an earlier copy would tell of another object. An alias is another file's. */
    bool is_good =
        !keep->is_sidecar ||
        (place->spelling != NULL && spelling_check(place->spelling, path, NULL) == EEXIST) ||
        unlinkat(place->directory, name, 0) == 0 || keep_sidecar_is_absent(name, errno);
    if (!is_good)
        *ret_error = cli_format("cannot remove %s: %s", path, strerror(errno));
    free(path);
    free(name);
    return is_good;
}

bool keep_write(struct keep *keep, int fd, const struct local_place *place, struct slice meta,
                uint64_t checksum, struct local_file *ret_sidecar, char **ret_error)
{
    struct attributes attributes;
    char *digits = NULL;
    bool is_good = true;
    attributes_from_meta(meta, &attributes);
    if (keep->preserves)
        drop(&attributes, is_file_field);
    for (size_t i = 0; i < attributes.count && digits == NULL; i++)
        if (describes_bytes(&attributes.items[i]))
            digits = cli_format("%0*" PRIx64, CHECKSUM_DIGITS, checksum);
    if (keep->is_sidecar)
        is_good = attributes.count == 0 ||
                  write_sidecar(place, &attributes, digits, ret_sidecar, ret_error);
    else if (write_extended(keep, fd, place->path, &attributes, digits) != 0 &&
             meta_is_sealed(meta)) {
        *ret_error = cli_format("cannot write %s: the file system does not take the object's data "
                                "key as an extended attribute; use cp --sidecar",
                                place->path);
        is_good = false;
    }
    free(digits);
    attributes_release(&attributes);
    return is_good;
}

void keep_report(const struct keep *keep, const struct cli *cli)
{
    if (keep->lost > 0)
        cli_note(
            cli,
            "%" PRIu64
            " files are complete but lost content type, metadata or tags, because the file system "
            "does not support them as extended attributes (%s); cp --sidecar writes them to files",
            keep->lost, keep->first);
}

/* ---- up ---- */

static bool failed(const char *path, int why, char **ret_error)
{
    *ret_error = cli_format("cannot read the attributes of %s: %s", path, strerror(why));
    return false;
}

/* Damaged digits match no file, which is the safe side. */
static void read_checksum(const char *digits, size_t length, struct kept *kept)
{
    char text[CHECKSUM_DIGITS + 1] = "";
    memcpy(text, digits, length < CHECKSUM_DIGITS ? length : CHECKSUM_DIGITS);
    kept->has_checksum = true;
    kept->checksum = strtoull(text, NULL, 16);
}

/* names: XATTR_LIST_MAX bytes. A file system without attributes has none. */
static ssize_t list_extended(int fd, char *names)
{
    ssize_t length = flistxattr(fd, names, USUAL_BYTES);
    if (length < 0 && errno == ERANGE)
        length = flistxattr(fd, names, XATTR_LIST_MAX);
    return length < 0 && (errno == ENOTSUP || errno == ENOSYS) ? 0 : length;
}

static bool is_ours(const char *name)
{
    return strncmp(name, KEEP_PREFIX, strlen(KEEP_PREFIX)) == 0;
}

static bool read_extended(int fd, const char *path, struct kept *kept, char **ret_error)
{
    char names[XATTR_LIST_MAX];
    char value[XATTR_SIZE_MAX];
    bool is_good = true;
    ssize_t length = list_extended(fd, names);
    if (length < 0)
        is_good = failed(path, errno, ret_error);
    for (const char *name = names; is_good && name < names + length; name += strlen(name) + 1) {
        bool is_checksum = strcmp(name, CHECKSUM_ATTRIBUTE) == 0;
        if (!is_checksum && !is_ours(name))
            continue;
        ssize_t got = fgetxattr(fd, name, value, USUAL_BYTES);
        if (got < 0 && errno == ERANGE)
            got = fgetxattr(fd, name, value, XATTR_SIZE_MAX);
        if (got >= 0 && is_checksum)
            read_checksum(value, (size_t)got, kept);
        else if (got >= 0)
            attributes_add(&kept->attributes, slice_of_text(name + strlen(KEEP_PREFIX)),
                           slice_of(value, (size_t)got));
        else if (errno != ENODATA)
            is_good = failed(path, errno, ret_error);
    }
    return is_good;
}

static bool read_sidecar(const char *path, struct kept *kept, char **ret_error)
{
    char *sidecar = keep_sidecar_of(path);
    struct buf *text = NULL;
    struct text error = {0};
    char *problem = NULL;
    bool is_good = true;
    int fd = open(sidecar, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0 && keep_sidecar_is_absent(sidecar, errno))
        goto out;
    if (fd < 0) {
        is_good = failed(path, errno, ret_error);
        goto out;
    }
    text = typed_file_read_fd(fd, "it", &error);
    problem = text == NULL ? cli_format("%s", text_cstr(&error))
                           : attributes_from_text(buf_slice(text), &kept->attributes);
    const char *comment = text == NULL ? NULL : strstr((const char *)text->data, CHECKSUM_COMMENT);
    if (comment != NULL) {
        comment += strlen(CHECKSUM_COMMENT);
        read_checksum(comment, strlen(comment), kept);
    }
    if (problem != NULL) {
        *ret_error = cli_format("cannot store %s: %s: %s", path, sidecar, problem);
        is_good = false;
    }
out:
    if (fd >= 0)
        (void)close(fd);
    free(problem);
    text_release(&error);
    buf_unref(text);
    free(sidecar);
    return is_good;
}

bool keep_read(const struct keep *keep, int fd, const char *path, struct kept *ret_kept,
               char **ret_error)
{
    return keep->is_sidecar ? read_sidecar(path, ret_kept, ret_error)
                            : read_extended(fd, path, ret_kept, ret_error);
}

/* ---- a file whose bytes stay ---- */

bool keep_has_all(int fd)
{
    char names[XATTR_LIST_MAX];
    ssize_t length = list_extended(fd, names);
    bool has_any = false;
    for (ssize_t at = 0; at < length; at += (ssize_t)strlen(names + at) + 1) {
        if (strcmp(names + at, PARTIAL_ATTRIBUTE) == 0)
            return false;
        has_any |= is_ours(names + at);
    }
    return has_any;
}

/* Whether `all` has each of `some` that counts. */
static bool contains(const struct attributes *all, const struct attributes *some, const char *path)
{
    for (size_t i = 0; i < some->count; i++) {
        const struct attribute *one = &some->items[i];
        bool has = false;
        for (size_t j = 0; j < all->count && !has; j++)
            has = strcmp(all->items[j].name, one->name) == 0 &&
                  slice_equal(slice_of(all->items[j].value, all->items[j].length),
                              slice_of(one->value, one->length));
        if (!has && !is_file_field(one) && !is_guessed_type(one, path))
            return false;
    }
    return true;
}

bool keep_differs(int fd, const char *path, struct slice meta)
{
    struct attributes wanted;
    struct kept kept = {0};
    char *error = NULL;
    attributes_from_meta(meta, &wanted);
    bool differs =
        read_extended(fd, path, &kept, &error) &&
        !(contains(&kept.attributes, &wanted, path) && contains(&wanted, &kept.attributes, path));
    free(error);
    attributes_release(&kept.attributes);
    attributes_release(&wanted);
    return differs && (fgetxattr(fd, CHECKSUM_ATTRIBUTE, NULL, 0) >= 0 || errno == ENODATA);
}

bool keep_replace(struct keep *keep, int fd, const struct local_place *place, struct slice meta,
                  uint64_t checksum)
{
    char names[XATTR_LIST_MAX];
    char *error = NULL;
    if (fremovexattr(fd, CHECKSUM_ATTRIBUTE) != 0 && errno != ENODATA)
        return false;
    ssize_t length = list_extended(fd, names);
    for (ssize_t at = 0; at < length; at += (ssize_t)strlen(names + at) + 1)
        if ((is_ours(names + at) || strcmp(names + at, PARTIAL_ATTRIBUTE) == 0) &&
            fremovexattr(fd, names + at) != 0 && errno != ENODATA)
            return false;
    struct local_file sidecar = {.fd = -1};
    bool is_written = keep_write(keep, fd, place, meta, checksum, &sidecar, &error) &&
                      keep_place(keep, place, &sidecar, &error);
    local_file_discard(&sidecar);
    free(error);
    return is_written;
}
