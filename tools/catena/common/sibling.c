#include "tools/catena/common/sibling.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tools/catena/common/cli.h"

void sibling_execute(char **words)
{
    char own[PATH_MAX] = "";
    const char *slash =
        readlink("/proc/self/exe", own, sizeof own - 1) > 0 ? strrchr(own, '/') : NULL;
    if (slash != NULL) {
        char *path = cli_format("%.*s/%s", (int)(slash - own), own, words[0]);
        (void)execv(path, words);
        free(path);
    }
    (void)execvp(words[0], words);
}
