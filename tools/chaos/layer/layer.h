/* What the parts of the layer share. */
#ifndef CATENA_TOOLS_CHAOS_LAYER_LAYER_H
#define CATENA_TOOLS_CHAOS_LAYER_LAYER_H

#include "tools/chaos/layer/disk_control.h"

/* Marks a function that stands in for the C library's. */
#define LAYER __attribute__((visibility("default")))

/* Never NULL: all zeros until the host's file is mapped, and where there is none. */
extern struct disk_control *layer_control;

#endif
