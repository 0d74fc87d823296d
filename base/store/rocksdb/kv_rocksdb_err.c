#include "base/store/rocksdb/kv_rocksdb_err.h"

#include <rocksdb/c.h>
#include <string.h>

#include "base/text.h"

static bool has(const char *message, const char *part)
{
    return strstr(message, part) != NULL;
}

enum err kv_rocksdb_err(const char *message, enum err fallback)
{
    if (message == NULL)
        return ERR_OK;
    if (has(message, "No space left on device") || has(message, "Disk quota exceeded") ||
        has(message, "NoSpace") || has(message, "Space limit reached"))
        return ERR_NO_SPACE;
    if (has(message, "Too many open files") || has(message, "Cannot allocate memory") ||
        has(message, "Interrupted system call"))
        return ERR_SHORTAGE;
    if (has(message, "lock hold by current process") || has(message, "While lock file") ||
        has(message, "Writes have been stopped"))
        return ERR_BUSY;
    if (has(message, "Permission denied") || has(message, "Read-only file system"))
        return ERR_ACCESS;
    if (strncmp(message, "Corruption", strlen("Corruption")) == 0)
        return ERR_CORRUPT;
    if (has(message, "Column families not opened") || has(message, "does not match existing"))
        return ERR_NOT_OURS;
    if (has(message, "does not exist (create_if_missing is false)"))
        return ERR_NOT_FOUND;
    if (strncmp(message, "Invalid argument", strlen("Invalid argument")) == 0)
        return has(message, "Column family not found") ? ERR_NOT_OURS : fallback;
    return fallback;
}

enum err kv_rocksdb_take_err(char *message, enum err fallback, char *ret_text, size_t text_size)
{
    if (message == NULL)
        return ERR_OK;
    enum err err = kv_rocksdb_err(message, fallback);
    if (ret_text != NULL && text_size > 0)
        text_format(ret_text, text_size, "%s", message);
    rocksdb_free(message);
    return err;
}

/* A disk that works has lost a file that the store names: the operator has something to do. */
enum err kv_rocksdb_err_of_opening(const char *message)
{
    bool is_missing = has(message, "/MANIFEST-") && has(message, "No such file or directory");
    return is_missing ? ERR_CORRUPT : ERR_DISK_LOST;
}
