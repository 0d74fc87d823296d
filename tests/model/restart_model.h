/* The restart model: what a stale replica sets aside after any series of chain restarts (R62). */
#ifndef CATENA_TESTS_MODEL_RESTART_MODEL_H
#define CATENA_TESTS_MODEL_RESTART_MODEL_H

#include "tests/model/explore.h"

enum { RESTART_WRITES_MAX = 8 };

struct restart_settings {
    uint32_t restarts;
    uint32_t writes;
    bool is_complete_only; /* no replica stays half copied or half set aside */
};

extern struct restart_settings restart_settings;
extern const struct model restart_model;

#endif
