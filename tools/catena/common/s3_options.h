/* Which server of S3 a command means, and who signs: by its options, else by the environment. */
#ifndef CATENA_TOOLS_CATENA_S3_OPTIONS_H
#define CATENA_TOOLS_CATENA_S3_OPTIONS_H

#include "tools/catena/common/cli.h"
#include "tools/shared/credentials.h"
#include "tools/shared/endpoint.h"
#include "tools/shared/s3_client.h"

#define S3_OPTION_REGION                                                                           \
    {                                                                                              \
        "region", 0, "NAME", "signing region; default: AWS_REGION, the profile's, or us-east-1"    \
    }
#define S3_OPTION_ACCESS_KEY                                                                       \
    {                                                                                              \
        "access-key", 0, "ID",                                                                     \
            "access key id; default: the one in --credentials, or AWS_ACCESS_KEY_ID"               \
    }
#define S3_OPTION_CREDENTIALS                                                                      \
    {                                                                                              \
        "credentials", 0, "FILE",                                                                  \
            "file with the secret; default: AWS_SECRET_ACCESS_KEY, or ~/.aws"                      \
    }
#define S3_OPTION_PROFILE                                                                          \
    {                                                                                              \
        "profile", 0, "NAME", "profile in ~/.aws or in --credentials; default: AWS_PROFILE"        \
    }
#define S3_OPTION_CA_BUNDLE                                                                        \
    {                                                                                              \
        "ca-bundle", 0, "FILE",                                                                    \
            "CA certificates for HTTPS; default: AWS_CA_BUNDLE, or the system's"                   \
    }

void s3_options_endpoint(const struct cli *cli, struct endpoint *ret_endpoint);
/* Prints the error. *ret_region may point into *ret_credentials. */
enum cli_exit s3_options_signer(const struct cli *cli, struct credentials *ret_credentials,
                                const char **ret_region);
/* Sets up a zeroed target from the options above, --virtual-host and --timeout. Release it in every
 * case. */
enum cli_exit s3_options_target(const struct cli *cli, const char *url, const char *bucket,
                                struct s3_target *target);

#endif
