/* What is refused before anything is sent. */
#ifndef CATENA_CLIENT_CORE_STATE_SUBMIT_H
#define CATENA_CLIENT_CORE_STATE_SUBMIT_H

#include "client/core/cl_core.h"

/* Whether the operation can be sent at all. If not, *ret_why is a constant sentence. */
enum err submit_check(const struct cl_submit *in, const char **ret_why);
/* The feature level that the operation's server must know. */
uint32_t submit_features(const struct cl_submit *in);

#endif
