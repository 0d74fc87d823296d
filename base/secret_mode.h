/* The one rule for the permissions of a file that holds a secret. */
#ifndef CATENA_BASE_SECRET_MODE_H
#define CATENA_BASE_SECRET_MODE_H

#include <stdbool.h>

/* Others have no access, and the group may at most read. It may read only a file that was handed
 * to this process: one that is read-only, as systemd and Kubernetes provide secrets, or another
 * user's, such as root:catena 0640. One's own file of mode 0640 is what a umask leaves by accident.
 *
 * mode: st_mode. is_own: the file belongs to the process's effective user. */
static inline bool secret_mode_is_safe(unsigned mode, bool is_own)
{
    bool is_handed_over = !is_own || (mode & 0200u) == 0;
    return (mode & (is_handed_over ? 0037u : 0077u)) == 0;
}

#endif
