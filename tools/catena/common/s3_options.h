/* Which server of S3 a command means, and who signs: by its options, else by the environment. */
#ifndef CATENA_TOOLS_CATENA_S3_OPTIONS_H
#define CATENA_TOOLS_CATENA_S3_OPTIONS_H

#include "tools/catena/common/cli.h"
#include "tools/shared/credentials.h"
#include "tools/shared/endpoint.h"

#define S3_OPTION_REGION                                                                           \
    {                                                                                              \
        "region", 0, "NAME", "signing region; default: AWS_REGION, or us-east-1"                   \
    }
#define S3_OPTION_ACCESS_KEY                                                                       \
    {                                                                                              \
        "access-key", 0, "ID",                                                                     \
            "access key id; default: the one in --credentials, or AWS_ACCESS_KEY_ID"               \
    }
#define S3_OPTION_CREDENTIALS                                                                      \
    {                                                                                              \
        "credentials", 0, "FILE", "file with the secret; default: AWS_SECRET_ACCESS_KEY"           \
    }

/* Each prints the error. */
enum cli_exit s3_options_endpoint(const struct cli *cli, struct endpoint *ret_endpoint);
enum cli_exit s3_options_region(const struct cli *cli, const char **ret_region);
enum cli_exit s3_options_credentials(const struct cli *cli, struct credentials *ret_credentials);

#endif
