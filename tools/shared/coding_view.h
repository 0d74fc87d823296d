/* Erasure coding as the command line and the admin API accept and show it. */
#ifndef CATENA_TOOLS_SHARED_CODING_VIEW_H
#define CATENA_TOOLS_SHARED_CODING_VIEW_H

#include "base/text.h"
#include "client/include/catena.h"
#include "tools/shared/json.h"

#define VIEW_SHAPE_RULE "K+M with 2 to 16 data and 1 to 4 parity fragments, such as 4+2, or off"

enum { VIEW_SHAPE_SIZE = 24 };

/* False if the text does not follow VIEW_SHAPE_RULE. */
bool view_shape_parse(const char *text, struct catena_shape *ret_shape);
const char *view_shape_format(struct catena_shape shape, char out[VIEW_SHAPE_SIZE]);

/* True if the policy tolerates fewer losses than the one before; `out` then has a warning. */
bool view_coding_warning(const struct catena_bucket_coding *coding, struct text *out);

/* A warning if coded objects are unreadable; otherwise NULL. `coding` may be NULL. */
const char *view_coding_loss(const struct catena_coding *coding);

/* An empty group endangers nothing, whatever its margin. */
bool view_group_is_degraded(const struct catena_coding_group *group);
/* For coding with degraded groups: describes them in `out`, and returns what to do. */
const char *view_coding_trouble(const struct catena_coding *coding, struct text *out);

/* Writes members of the open object. */
void view_json_bucket_coding(struct json *json, const struct catena_bucket_coding *coding);
/* Writes the member "buckets". */
void view_json_bucket_codings(struct json *json, const struct catena_bucket_coding *codings,
                              size_t count);
/* Writes the member "coding" of the status document. `coding` may be NULL. */
void view_json_coding(struct json *json, const struct catena_coding *coding);

#endif
