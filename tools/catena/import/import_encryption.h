/* Decides which versions are encrypted. An import bypasses the gateways, so it must enforce what a
 * bucket's settings ask of them. */
#ifndef CATENA_TOOLS_CATENA_IMPORT_ENCRYPTION_H
#define CATENA_TOOLS_CATENA_IMPORT_ENCRYPTION_H

#include "tools/catena/import/import.h"

/* Whether a bucket policy has a condition on encryption. Any such condition is taken to require it.
 */
bool import_policy_asks_encryption(struct slice policy);
/* Fails if encryption is required and there is no key. The target's settings that it uses are at
 * most a second old. */
enum import_result import_encryption_decide(struct import_worker *worker,
                                            bool is_encrypted_at_source, bool *ret_encrypts);

#endif
