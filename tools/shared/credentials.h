/* An access key for S3 and its secret, from a file or the environment: never from the command line,
 * which others on the machine can read.
 *
 * The file is one that the programs of AWS have (aws_access_key_id = ..., with profiles), or what
 * `catena admin key create` printed (access key: ...). */
#ifndef CATENA_TOOLS_SHARED_CREDENTIALS_H
#define CATENA_TOOLS_SHARED_CREDENTIALS_H

#include "base/slice.h"
#include "base/text.h"

enum { CREDENTIAL_BYTES_MAX = 128, SESSION_TOKEN_BYTES_MAX = 16384, REGION_BYTES_MAX = 64 };

/* Where credentials come from. The strings are borrowed, and each may be NULL. */
struct credentials_source {
    const char *access_key; /* replaces the id that is found */
    const char *file;
    const char *profile; /* NULL: AWS_PROFILE */
};

struct credentials {
    char access_key[CREDENTIAL_BYTES_MAX + 1];
    char secret[CREDENTIAL_BYTES_MAX + 1];
    char session_token[SESSION_TOKEN_BYTES_MAX + 1]; /* "": the key is permanent */
    char region[REGION_BYTES_MAX + 1];               /* of the profile; "": none */
    struct credentials_source source;
};

/* Takes the profile's key. is_config: sections are named as in ~/.aws/config. Returns what is wrong
 * (a constant), or NULL. */
const char *credentials_parse(struct slice content, const char *profile, bool is_config,
                              struct credentials *credentials);
enum credentials_result {
    CREDENTIALS_FOUND,
    CREDENTIALS_WRONG,      /* or none: what was given has to change */
    CREDENTIALS_UNREADABLE, /* the file */
};
/* Uses the first of these that is given: the file, the profile, AWS_ACCESS_KEY_ID with
 * AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN, AWS_PROFILE, AWS_DEFAULT_PROFILE, the profile
 * `default`. Without a file, a profile's key is in ~/.aws/credentials, or else in ~/.aws/config.
 * docs/guides/import.md says whose region applies. It never uses the network or runs a program.
 * `error`: a sentence. Release in every case. */
enum credentials_result credentials_load(struct credentials_source source,
                                         struct credentials *ret_credentials, struct text *error);
/* Overwrites. */
void credentials_release(struct credentials *credentials);

#endif
