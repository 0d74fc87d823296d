#include "base/daemon/tls_only.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/daemon/log.h"
#include "base/system/file.h"
#include "base/text.h"

enum { PATH_BYTES = 4096 };

static char *path_of(const struct service *service, char *out)
{
    return text_format(out, PATH_BYTES, "%s/tls-only", service->directory);
}

void tls_only_note(const struct service *service, bool is_only)
{
    char path[PATH_BYTES];
    path_of(service, path);
    if (is_only == (access(path, F_OK) == 0))
        return;
    log_info("tls_only", "is_on=%s", is_only ? "true" : "false");
    enum err err = ERR_OK;
    if (is_only)
        err = file_write(path, slice_of_text("the cluster refuses plain connections\n"));
    else if (unlink(path) != 0 && errno != ENOENT)
        err = err_of_errno(errno);
    if (err != ERR_OK)
        log_warning("tls_only_not_noted", "path=%s err=%s", path, err_name(err));
}

bool tls_only_check(const struct service *service, char *error, size_t size)
{
    char path[PATH_BYTES];
    if (access(path_of(service, path), F_OK) != 0)
        return true;
    if (service->tls != NULL) {
        tls_expect_only(service->tls);
        return true;
    }
    text_format(error, size,
                "the cluster refuses plaintext connections (catena admin set tls-only): start this "
                "server with --certificate FILE (catena cert issue). If tls-only was turned off "
                "while it was down, remove %.300s",
                path);
    return false;
}

void tls_only_warn(const struct service *service, const char *address)
{
    log_warning("open_to_all",
                "address=%s text=\"%s: anyone who reaches this port can read and write everything; "
                "see TLS in docs/guides/security.md\"",
                address,
                service->tls == NULL ? "it has no certificate"
                                     : "it also accepts plaintext connections");
}
