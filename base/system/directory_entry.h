/* Which entries a directory may have and still count as empty. */
#ifndef CATENA_BASE_SYSTEM_DIRECTORY_ENTRY_H
#define CATENA_BASE_SYSTEM_DIRECTORY_ENTRY_H

#include <stdbool.h>
#include <string.h>

/* True for names that a file system creates itself, as in the root of a new volume. Callers neither
 * enter nor delete them: they usually belong to root. */
static inline bool directory_entry_is_builtin(const char *name)
{
    static const char *const builtin[] = {".", "..", "lost+found", ".zfs", ".snapshot"};
    for (size_t i = 0; i < sizeof builtin / sizeof builtin[0]; i++)
        if (strcmp(name, builtin[i]) == 0)
            return true;
    return false;
}

#endif
