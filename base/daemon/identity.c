#include "base/daemon/identity.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <string.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/daemon/args.h"
#include "base/daemon/log.h"
#include "base/system/directory_entry.h"
#include "base/system/directory_lock.h"
#include "base/system/file.h"
#include "base/system/host.h"
#include "base/text.h"

enum { FILE_BYTES_MAX = 4096, FORMAT = 1, FORMAT_PRESERVED = 2, STEP_MAX = 1000 };

static pthread_mutex_t writing = PTHREAD_MUTEX_INITIALIZER; /* of the file, and what it says */

static const char *path_of(const char *directory, const char *name, char out[PATH_MAX])
{
    return text_format(out, PATH_MAX, "%s/%s", directory, name);
}

/* What a start that died before it had an identity may leave behind. */
static bool is_own_leftover(const char *name)
{
    static const char *const own[] = {"catena.lock", "identity.new", "ready", "ready.tmp"};
    for (size_t i = 0; i < ARRAY_COUNT(own); i++)
        if (strcmp(name, own[i]) == 0)
            return true;
    return false;
}

static enum err refuse_lost(const char *directory, const char *what, char *ret_text,
                            size_t text_size)
{
    text_format(ret_text, text_size,
                "%.150s/identity is %s and has no intact copy. Do not empty this directory: it may "
                "hold the only copy of some data. Move it aside, replace it like a failed disk, "
                "and keep it until catena status --check passes",
                directory, what);
    return ERR_CORRUPT;
}

static bool has_store(const char *directory)
{
    char path[PATH_MAX];
    return access(path_of(directory, "store/LOCK", path), F_OK) == 0;
}

/* A directory without identity must be empty: it may be somebody's home. */
static enum err check_empty(const char *directory, char *ret_text, size_t text_size)
{
    DIR *handle = opendir(directory);
    if (handle == NULL) {
        text_format(ret_text, text_size, "cannot read the directory %s: %s", directory,
                    strerror(errno));
        return ERR_IO;
    }
    enum err err = ERR_OK;
    const struct dirent *entry;
    while (err == ERR_OK && (entry = readdir(handle)) != NULL) {
        if (directory_entry_is_builtin(entry->d_name) || is_own_leftover(entry->d_name))
            continue;
        text_format(ret_text, text_size,
                    "the directory %s holds something else (\"%.100s\") and no Catena "
                    "identity; give an empty directory",
                    directory, entry->d_name);
        err = ERR_NOT_OURS;
    }
    (void)closedir(handle);
    return err;
}

/* ---- the file ---- */

struct fields {
    char role[32];
    uint64_t format;
    uint64_t id;
    uint64_t incarnation;
    struct uuid cluster;
    struct uuid disk;
    unsigned found; /* one bit each */
};

static bool field_line(struct fields *fields, char *line)
{
    char *equals = strchr(line, '=');
    if (equals == NULL)
        return false;
    *equals = '\0';
    const char *value = equals + 1;
    if (strcmp(line, "format") == 0) {
        fields->found |= 1u;
        return args_parse_u64(value, &fields->format);
    }
    if (strcmp(line, "role") == 0) {
        fields->found |= 2u;
        text_format(fields->role, sizeof fields->role, "%s", value);
        return true;
    }
    if (strcmp(line, "id") == 0) {
        fields->found |= 4u;
        return args_parse_u64(value, &fields->id);
    }
    if (strcmp(line, "cluster") == 0) {
        fields->found |= 8u;
        return uuid_parse(value, &fields->cluster);
    }
    if (strcmp(line, "disk") == 0) {
        fields->found |= 16u;
        return uuid_parse(value, &fields->disk);
    }
    if (strcmp(line, "incarnation") == 0) {
        fields->found |= 32u;
        return args_parse_u64(value, &fields->incarnation);
    }
    return true; /* a later version's field */
}

/* Another role or format is not corruption: fields_check refuses it. */
static bool fields_parse(void *context, struct slice content)
{
    struct fields *fields = context;
    char copy[FILE_BYTES_MAX + 1];
    *fields = (struct fields){0};
    PRE(content.length < sizeof copy);
    memcpy(copy, content.data, content.length);
    copy[content.length] = '\0';
    char *save = NULL;
    for (char *line = strtok_r(copy, "\n", &save); line != NULL;
         line = strtok_r(NULL, "\n", &save)) {
        if (line[0] != '#' && !field_line(fields, line))
            return false;
    }
    return fields->found == 63u && !uuid_is_zero(&fields->cluster);
}

static enum err fields_load(const char *directory, struct fields *ret_fields,
                            enum small_file_source *ret_source)
{
    char path[PATH_MAX];
    *ret_fields = (struct fields){0};
    return small_file_load(path_of(directory, "identity", path), FILE_BYTES_MAX, fields_parse,
                           ret_fields, ret_source);
}

uint32_t identity_peek_id(const char *directory)
{
    struct fields fields;
    return fields_load(directory, &fields, NULL) == ERR_OK ? (uint32_t)fields.id : 0;
}

enum err identity_peek(const char *directory, const char *role, struct identity *ret_identity)
{
    struct fields fields;
    *ret_identity = (struct identity){0};
    enum err err = fields_load(directory, &fields, NULL);
    if (err != ERR_OK || strcmp(fields.role, role) != 0)
        return err != ERR_OK ? err : ERR_NOT_OURS;
    *ret_identity = (struct identity){.role = role,
                                      .id = (uint32_t)fields.id,
                                      .cluster = fields.cluster,
                                      .disk = fields.disk,
                                      .incarnation = fields.incarnation,
                                      .has_preserved = fields.format == FORMAT_PRESERVED};
    return ERR_OK;
}

static enum err fields_check(const struct identity *identity, const struct fields *fields,
                             const struct uuid *asked, char *ret_text, size_t text_size)
{
    const char *directory = identity->directory;
    char found[UUID_TEXT_SIZE];
    char wanted[UUID_TEXT_SIZE];
    if (strcmp(fields->role, identity->role) != 0) {
        text_format(ret_text, text_size,
                    "the directory %s belongs to a %s of a Catena cluster, not to a %s; give "
                    "another one",
                    directory, fields->role, identity->role);
        return ERR_NOT_OURS;
    }
    if (fields->format != FORMAT && fields->format != FORMAT_PRESERVED) {
        text_format(ret_text, text_size,
                    "the directory %s was written by another version (format %llu, this is %d)",
                    directory, (unsigned long long)fields->format, FORMAT);
        return ERR_NOT_OURS;
    }
    if (fields->id != identity->id) {
        text_format(ret_text, text_size,
                    "the directory %s belongs to %s %llu, not to %s %u; check --id and --dir",
                    directory, identity->role, (unsigned long long)fields->id, identity->role,
                    identity->id);
        return ERR_NOT_OURS;
    }
    if (!uuid_is_zero(asked) && !uuid_equal(asked, &fields->cluster)) {
        text_format(ret_text, text_size,
                    "the directory %s belongs to cluster %s, not to %s; check --cluster and --dir",
                    directory, uuid_format(&fields->cluster, found), uuid_format(asked, wanted));
        return ERR_NOT_OURS;
    }
    return ERR_OK;
}

/* ---- opening ---- */

/* is_locked: only then the answer counts; before, it keeps us from creating files in a directory
 * that is somebody else's. */
static enum err identity_read(struct identity *identity, const struct uuid *asked, bool is_locked,
                              char *ret_text, size_t text_size)
{
    struct fields fields;
    enum err err = fields_load(identity->directory, &fields, &identity->source);
    if (err == ERR_CORRUPT && fields.role[0] != '\0' && strcmp(fields.role, identity->role) != 0)
        return fields_check(identity, &fields, asked, ret_text, text_size);
    if (err == ERR_CORRUPT)
        return refuse_lost(identity->directory, "corrupt", ret_text, text_size);
    if (err == ERR_NOT_FOUND && has_store(identity->directory))
        return refuse_lost(identity->directory, "missing", ret_text, text_size);
    if (err == ERR_NOT_FOUND) {
        identity->cluster = *asked;
        return check_empty(identity->directory, ret_text, text_size);
    }
    if (err != ERR_OK) {
        text_format(ret_text, text_size, "cannot read %s/identity: %s", identity->directory,
                    err_text(err));
        return err;
    }
    if (!is_locked)
        return ERR_OK;
    if (identity->source == SMALL_FILE_COPY)
        log_warning("identity_recovered", "dir=%s", identity->directory);
    err = fields_check(identity, &fields, asked, ret_text, text_size);
    identity->cluster = fields.cluster;
    identity->disk = fields.disk;
    identity->incarnation = fields.incarnation;
    identity->has_preserved = fields.format == FORMAT_PRESERVED;
    return err;
}

static enum err identity_lock(struct identity *identity, char *ret_text, size_t text_size)
{
    enum err err = directory_lock_take(identity->directory, &identity->lock, ret_text, text_size);
    return err == ERR_BUSY ? ERR_DUPLICATE_ID : err;
}

enum err identity_open(const char *directory, const char *role, uint32_t id,
                       const struct uuid *cluster, struct identity **ret_identity, char *ret_text,
                       size_t text_size)
{
    struct identity *identity = mem_calloc(1, sizeof *identity);
    struct text copy;
    text_init(&copy);
    text_append(&copy, "%s", directory);
    identity->directory = copy.data;
    identity->role = role;
    identity->id = id;
    enum err err = directory_make(directory);
    if (err != ERR_OK)
        text_format(ret_text, text_size, "cannot make the directory %s: %s", directory,
                    err == ERR_EXISTS ? "a file of that name exists and is not a directory"
                                      : err_text(err));
    if (err == ERR_OK)
        err = identity_read(identity, cluster, false, ret_text, text_size);
    if (err == ERR_OK)
        err = identity_lock(identity, ret_text, text_size);
    if (err == ERR_OK)
        err = identity_read(identity, cluster, true, ret_text, text_size);
    if (err != ERR_OK) {
        identity_close(identity);
        return err;
    }
    *ret_identity = identity;
    return ERR_OK;
}

void identity_adopt(struct identity *identity, const struct uuid *cluster)
{
    PRE(uuid_is_zero(&identity->cluster));
    PRE(!uuid_is_zero(cluster));
    identity->cluster = *cluster;
}

/* ---- starting ---- */

/* 1 to STEP_MAX: less than a second's worth of the clock that the first incarnation comes from. */
static uint64_t random_step(void)
{
    struct uuid random = uuid_random();
    return 1 + (random.bytes[0] * 256u + random.bytes[1]) % STEP_MAX;
}

static struct text text_of(const struct identity *identity, uint64_t incarnation,
                           bool has_preserved)
{
    char cluster[UUID_TEXT_SIZE];
    char disk[UUID_TEXT_SIZE];
    struct text text;
    text_init(&text);
    text_append(&text,
                "# Written by catena-%s at every start. Do not edit or copy.\n"
                "%sformat=%d\nrole=%s\nid=%u\ncluster=%s\ndisk=%s\nincarnation=%llu\n",
                identity->role,
                has_preserved ? "# Older releases refuse this format until the node's set-aside "
                                "copies are discarded.\n"
                              : "",
                has_preserved ? FORMAT_PRESERVED : FORMAT, identity->role, identity->id,
                uuid_format(&identity->cluster, cluster), uuid_format(&identity->disk, disk),
                (unsigned long long)incarnation);
    small_file_add_checksum(&text);
    return text;
}

/* NULL leaves a field as it is. */
static enum err identity_write(struct identity *identity, const uint64_t *incarnation,
                               const bool *has_preserved, char *ret_text, size_t text_size)
{
    (void)pthread_mutex_lock(&writing);
    if (incarnation != NULL)
        identity->stored_incarnation = *incarnation;
    if (has_preserved != NULL)
        identity->has_preserved = *has_preserved;
    struct text text = text_of(identity, identity->stored_incarnation, identity->has_preserved);
    char path[PATH_MAX];
    enum err err = small_file_store(path_of(identity->directory, "identity", path),
                                    slice_of_text(text_cstr(&text)), SMALL_FILE_TWICE);
    (void)pthread_mutex_unlock(&writing);
    text_release(&text);
    if (err != ERR_OK)
        text_format(ret_text, text_size, "cannot write %s/identity: %s", identity->directory,
                    err_text(err));
    return err;
}

enum err identity_start(struct identity *identity, uint64_t wall_ms, char *ret_text,
                        size_t text_size)
{
    PRE(!uuid_is_zero(&identity->cluster));
    bool is_new = uuid_is_zero(&identity->disk);
    if (is_new)
        identity->disk = uuid_random();
    uint64_t incarnation = is_new && wall_ms > 0 ? wall_ms : identity->incarnation + random_step();
    /* The copy has missed every start by an older release. */
    if (identity->source == SMALL_FILE_COPY && wall_ms > incarnation)
        incarnation = wall_ms;
    enum err err = identity_write(identity, &incarnation, NULL, ret_text, text_size);
    if (err == ERR_OK)
        identity->incarnation = incarnation;
    return err;
}

enum err identity_skip_past(struct identity *identity, uint64_t incarnation, char *ret_text,
                            size_t text_size)
{
    PRE(!uuid_is_zero(&identity->disk) && incarnation > identity->incarnation);
    return identity_write(identity, &incarnation, NULL, ret_text, text_size);
}

enum err identity_set_preserved(struct identity *identity, bool has_preserved, char *ret_text,
                                size_t text_size)
{
    return identity_write(identity, NULL, &has_preserved, ret_text, text_size);
}

enum err identity_copy(const struct identity *identity, const char *folder)
{
    struct text text = text_of(identity, identity->incarnation, true);
    char path[PATH_MAX];
    enum err err = file_write(path_of(folder, "identity", path), slice_of_text(text_cstr(&text)));
    text_release(&text);
    return err;
}

void identity_close(struct identity *identity)
{
    if (identity == NULL)
        return;
    if (identity->lock != NULL)
        small_files_forget();
    directory_lock_free(identity->lock);
    mem_free(identity->directory);
    mem_free(identity);
}
