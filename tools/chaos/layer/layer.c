#include "tools/chaos/layer/layer.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

static struct disk_control unharmed;
struct disk_control *layer_control = &unharmed;

__attribute__((constructor)) static void map_control(void)
{
    const char *path = getenv("CATENA_CHAOS_DISK");
    int fd = path == NULL ? -1 : open(path, O_RDWR | O_CLOEXEC);
    if (fd < 0)
        return;
    void *memory = mmap(NULL, sizeof unharmed, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (memory != MAP_FAILED)
        layer_control = memory;
    (void)close(fd);
}
