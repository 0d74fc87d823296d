/* s3: the options. */
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "base/bucket_name.h"
#include "base/contract.h"
#include "tools/chaos/commands.h"
#include "tools/chaos/run.h"
#include "tools/chaos/s3_run.h"

static const char footer[] =
    "The access key is taken from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or from "
    "--credentials.\n"
    "PROGRAM is called as \"PROGRAM begin NAME\" and \"PROGRAM end NAME\" for each of --faults.\n"
    "Exit status: 0 all promises held, 1 one was broken, 2 the run could not be made.";

/* NULL: the options go together. */
static const char *find_contradiction(const struct s3_options *options)
{
    if ((options->hook[0] == '\0') != (options->faults[0] == '\0'))
        return "--hook and --faults go together: who makes the faults, and which";
    if (options->bucket[0] != '\0' && !bucket_name_is_possible(slice_of_text(options->bucket)))
        return "--bucket: its name is " BUCKET_NAME_RULE;
    if (strlen(options->faults) > S3_HOOK_NAMES_MAX || strstr(options->faults, ",,") != NULL ||
        options->faults[0] == ',')
        return "--faults: names with commas between them, 200 characters at most";
    return NULL;
}

static int run_with(struct s3_options *options, const char *access_key, const char *file)
{
    struct text error;
    int status = ARGS_EXIT_USAGE;
    text_init(&error);
    const char *wrong = find_contradiction(options);
    if (wrong != NULL)
        text_append(&error, "%s", wrong);
    if (wrong == NULL &&
        credentials_find(access_key[0] == '\0' ? NULL : access_key, file[0] == '\0' ? NULL : file,
                         &options->credentials, &error) == CREDENTIALS_FOUND)
        status = s3_run(options);
    else
        (void)fprintf(stderr, "catena-chaos s3: %s\n", text_cstr(&error));
    credentials_release(&options->credentials);
    text_release(&error);
    return status;
}

int chaos_s3(int argc, char *const *argv)
{
    struct s3_options options = {0};
    const char *access_key = NULL;
    const char *file = NULL;
    uint64_t timeout_us = 0;
    const struct args_option table[] = {
        {.name = "endpoint",
         .kind = ARGS_STRING,
         .value = &options.endpoint,
         .is_required = true,
         .value_name = "URL",
         .help = "the server: http://HOST:PORT or https://HOST:PORT"},
        {.name = "credentials",
         .kind = ARGS_STRING,
         .value = &file,
         .initial = "",
         .value_name = "FILE",
         .help = "has the access key and its secret, as for catena presign"},
        {.name = "access-key",
         .kind = ARGS_STRING,
         .value = &access_key,
         .initial = "",
         .value_name = "ID",
         .help = "otherwise that of the file or the environment"},
        {.name = "region",
         .kind = ARGS_STRING,
         .value = &options.region,
         .initial = "us-east-1",
         .minimum = 1,
         .maximum = 64,
         .help = "that requests are signed for"},
        {.name = "ca-file",
         .kind = ARGS_STRING,
         .value = &options.ca,
         .initial = "",
         .value_name = "FILE",
         .help = "whom to trust for https; default: the authorities of this machine"},
        {.name = "virtual-host",
         .kind = ARGS_BOOL,
         .value = &options.is_virtual_host,
         .initial = "false",
         .help = "the bucket stands in the host's name, not in the path"},
        {.name = "bucket",
         .kind = ARGS_STRING,
         .value = &options.bucket,
         .initial = "",
         .help = "one that is there; default: a new one, which is removed at the end"},
        {.name = "seconds",
         .kind = ARGS_U64,
         .value = &options.duration_us,
         .initial = "60",
         .minimum = 1,
         .maximum = 30 * 86400,
         .help = "how long the clients work; each fault comes once at least"},
        {.name = "requests",
         .kind = ARGS_U64,
         .value = &options.requests_max,
         .initial = "1000000",
         .minimum = 100,
         .help = "the clients stop after so many"},
        {.name = "timeout",
         .kind = ARGS_DURATION,
         .value = &timeout_us,
         .initial = "10s",
         .minimum = 100000,
         .maximum = 600000000,
         .help = "after which a request has no answer"},
        {.name = "hook",
         .kind = ARGS_STRING,
         .value = &options.hook,
         .initial = "",
         .value_name = "PROGRAM",
         .help = "begins and ends faults"},
        {.name = "faults",
         .kind = ARGS_STRING,
         .value = &options.faults,
         .initial = "",
         .value_name = "NAME,...",
         .help = "in this order, again and again"},
        {.name = "fault-time",
         .kind = ARGS_DURATION,
         .value = &options.fault_us,
         .initial = "5s",
         .maximum = 3600000000,
         .help = "how long each lasts"},
        {.name = "recovery",
         .kind = ARGS_DURATION,
         .value = &options.recovery_us,
         .initial = "1m",
         .minimum = 1000000,
         .maximum = 3600000000,
         .help = "by when every client has to be answered after a fault"},
        {.name = "dir",
         .kind = ARGS_STRING,
         .value = &options.dir,
         .initial = "",
         .help = "for history and report; empty or new. Default: one below TMPDIR"},
        {.name = "seed",
         .kind = ARGS_U64,
         .value = &options.seed,
         .initial = "0",
         .help = "of sizes and their order; 0: a new one, which is printed"},
    };
    const struct args_spec spec = {
        .program = "catena-chaos s3",
        .summary = "uses a server of S3 as many clients at once do, and judges what they saw",
        .footer = footer,
        .options = table,
        .option_count = ARRAY_COUNT(table),
    };
    struct args args;
    int status = 0;
    if (chaos_parse(&spec, argc, argv, &args, &status)) {
        options.duration_us *= 1000000;
        options.timeout_ms = (uint32_t)(timeout_us / 1000);
        if (options.seed == 0 &&
            getrandom(&options.seed, sizeof options.seed, 0) == (ssize_t)sizeof options.seed)
            options.seed = options.seed % 1000000000 + 1;
        status = run_with(&options, access_key, file);
    }
    args_release(&args);
    return status;
}
