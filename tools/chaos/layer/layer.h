/* What the parts of the layer share. */
#ifndef CATENA_TOOLS_CHAOS_LAYER_LAYER_H
#define CATENA_TOOLS_CHAOS_LAYER_LAYER_H

#include <dlfcn.h>
#include <stddef.h>

#include "tools/chaos/layer/disk_control.h"

/* Marks a function that stands in for the C library's. */
#define LAYER __attribute__((visibility("default")))

/* The C library's function, cached in real_NAME. The layer's constructors fill the cache before
 * there are threads, but the constructor of another library may call the layer even earlier. */
#define REAL(name)                                                                                 \
    (real_##name == NULL ? (void)(*(void **)&real_##name = dlsym(RTLD_NEXT, #name)) : (void)0,     \
     real_##name)

/* Never NULL: all zeros until the host's file is mapped, and where there is none. */
extern struct disk_control *layer_control;

#endif
