#include "tools/shared/credentials.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/daemon/quotes.h"
#include "base/system/typed_file.h"

static const char too_long[] = "an access key and its secret have at most 128 characters each, "
                               "without blanks";
static const char bad_token[] = "a session token has at most 16,384 characters, without blanks";

static bool is_word(struct slice text, const char *word)
{
    return text.length == strlen(word) &&
           strncasecmp((const char *)text.data, word, text.length) == 0;
}

/* Of visible characters only: a key with anything else was cut out wrongly. */
static bool take_up_to(struct slice value, size_t length_max, char *out)
{
    if (value.length > length_max)
        return false;
    for (size_t i = 0; i < value.length; i++)
        if (value.data[i] <= ' ' || value.data[i] > '~')
            return false;
    if (value.length > 0)
        memcpy(out, value.data, value.length);
    out[value.length] = '\0';
    return true;
}

static bool take(struct slice value, char out[CREDENTIAL_BYTES_MAX + 1])
{
    return take_up_to(value, CREDENTIAL_BYTES_MAX, out);
}

/* ---- the files, as Python's configparser and botocore read them ---- */

enum field { ACCESS_KEY, SECRET, SESSION_TOKEN, SECURITY_TOKEN, REGION, FIELDS };

static const struct {
    const char *name;
    enum field field;
} names[] = {
    {"aws_access_key_id", ACCESS_KEY},
    {"access key", ACCESS_KEY},
    {"aws_secret_access_key", SECRET},
    {"secret", SECRET},
    {"aws_session_token", SESSION_TOKEN},
    {"aws_security_token", SECURITY_TOKEN},
    {"region", REGION},
};

/* They point into the text. One without data is not set. */
struct section {
    struct slice values[FIELDS];
};

/* True: other settings can be nested in this one, as in `s3 =`. */
static bool take_line(struct slice line, struct section *section)
{
    size_t name_length = 0;
    while (name_length < line.length && strchr("=:", line.data[name_length]) == NULL)
        name_length++;
    if (name_length == line.length)
        return false;
    struct slice name = typed_trim(slice_of(line.data, name_length));
    struct slice value =
        typed_trim(slice_of(line.data + name_length + 1, line.length - name_length - 1));
    if (line.data[name_length] == '=') /* lines with a colon are printed by catena, verbatim */
        value = quotes_strip(value);
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (is_word(name, names[i].name)) {
            section->values[names[i].field] = value.length > 0 ? value : slice_of(line.data, 0);
            return false;
        }
    }
    return value.length == 0;
}

/* A config file says [profile NAME] or [profile "NAME"]; only `default` needs no such word. */
static bool names_profile(struct slice title, const char *profile, bool is_config)
{
    if (is_config && !slice_equal(title, slice_of_text("default"))) {
        const uint8_t *blank = memchr(title.data, ' ', title.length);
        if (blank == NULL || !slice_starts_with(title, slice_of_text("profile")))
            return false;
        struct slice name =
            typed_trim(slice_of(blank, title.length - (size_t)(blank - title.data)));
        title = quotes_strip(name);
        if (title.length == name.length && strchr(profile, ' ') != NULL)
            return false;
    }
    return slice_equal(title, slice_of_text(profile));
}

static struct section find_profile(struct slice content, const char *profile, bool is_config)
{
    struct section own = {0};
    struct section shared = {0}; /* [DEFAULT], for each section that exists */
    struct section other = {0};
    struct section *current = &own; /* without profiles it is all one */
    bool exists = false;
    size_t setting_indent = SIZE_MAX;
    struct typed_lines lines = {.rest = content};
    for (struct slice whole; typed_next_line(&lines, &whole);) {
        struct slice line = typed_trim(whole);
        if (line.length == 0 || strchr("#;", line.data[0]) != NULL)
            continue;
        /* It is a part of the setting above, such as the region of `s3 =`. */
        size_t indent = (size_t)(line.data - whole.data);
        if (indent > setting_indent)
            continue;
        setting_indent = line.data[0] != '[' && take_line(line, current) ? indent : SIZE_MAX;
        if (line.data[0] != '[')
            continue;
        const uint8_t *end = memrchr(line.data, ']', line.length);
        struct slice title =
            typed_trim(slice_of(line.data + 1, end == NULL ? 0 : (size_t)(end - line.data) - 1));
        current = slice_equal(title, slice_of_text("DEFAULT")) ? &shared
                  : names_profile(title, profile, is_config)   ? &own
                                                               : &other;
        if (current == &own && exists && is_config) /* [default] and [profile default] */
            own = (struct section){0};
        exists |= current == &own;
    }
    for (size_t i = 0; exists && i < FIELDS; i++)
        if (own.values[i].data == NULL)
            own.values[i] = shared.values[i];
    return own;
}

const char *credentials_parse(struct slice content, const char *profile, bool is_config,
                              struct credentials *credentials)
{
    const struct section section = find_profile(content, profile, is_config);
    const struct slice *values = section.values;
    enum field token = values[SESSION_TOKEN].data != NULL ? SESSION_TOKEN : SECURITY_TOKEN;
    if (!take(values[ACCESS_KEY], credentials->access_key) ||
        !take(values[SECRET], credentials->secret))
        return too_long;
    return take_up_to(values[token], SESSION_TOKEN_BYTES_MAX, credentials->session_token)
               ? NULL
               : bad_token;
}

static enum credentials_result read_file(const char *path, const char *profile, bool is_config,
                                         struct credentials *credentials, struct text *error)
{
    struct buf *file = typed_file_read(path, TYPED_FILE_SECRET, error);
    if (file == NULL)
        return CREDENTIALS_UNREADABLE;
    const char *wrong = credentials_parse(buf_slice(file), profile, is_config, credentials);
    buf_unref(file);
    if (wrong != NULL)
        text_append(error, "%s: %s", path, wrong);
    else if (credentials->secret[0] == '\0')
        text_append(error,
                    "%s: there is no secret in it for the profile %s: it needs a line "
                    "\"aws_secret_access_key = ...\" or \"secret: ...\"",
                    path, profile);
    else
        return CREDENTIALS_FOUND;
    return CREDENTIALS_WRONG;
}

/* ---- where to look ---- */

static const char *variable(const char *name)
{
    const char *value = getenv(name);
    return value == NULL ? "" : value;
}

static const char *either_variable(const char *first, const char *second)
{
    return variable(first)[0] != '\0' ? variable(first) : variable(second);
}

static const char *or_default(const char *profile)
{
    return profile[0] != '\0' ? profile : "default";
}

static void append_aws_path(struct text *path, bool is_config)
{
    const char *given = variable(is_config ? "AWS_CONFIG_FILE" : "AWS_SHARED_CREDENTIALS_FILE");
    if (given[0] == '\0')
        given = is_config ? "~/.aws/config" : "~/.aws/credentials";
    bool is_at_home = strncmp(given, "~/", 2) == 0;
    text_append(path, "%s%s", is_at_home ? variable("HOME") : "", given + (is_at_home ? 1 : 0));
}

/* Whether the file has the field for the profile. ret_region may be NULL. */
static bool file_has_field(const char *path, const char *profile, bool is_config, enum field field,
                           char *ret_region)
{
    struct text ignored = {0};
    struct slice value = {0};
    struct buf *file = typed_file_read(path, TYPED_FILE_ANY, &ignored);
    if (file != NULL)
        value = find_profile(buf_slice(file), profile, is_config).values[field];
    if (value.data != NULL && ret_region != NULL)
        (void)take_up_to(value, REGION_BYTES_MAX, ret_region);
    buf_unref(file);
    text_release(&ignored);
    return value.data != NULL;
}

/* The same for one of the two files in ~/.aws. */
static bool has_field(const char *profile, bool is_config, enum field field, char *ret_region)
{
    struct text path = {0};
    append_aws_path(&path, is_config);
    bool has = file_has_field(text_cstr(&path), profile, is_config, field, ret_region);
    text_release(&path);
    return has;
}

/* It may have the key, so no other key may take its place in silence. */
static bool are_credentials_unreadable(void)
{
    struct text path = {0};
    append_aws_path(&path, false);
    bool is_unreadable = access(text_cstr(&path), F_OK) == 0 && access(text_cstr(&path), R_OK) != 0;
    text_release(&path);
    return is_unreadable;
}

static enum credentials_result read_environment(struct credentials *credentials, struct text *error)
{
    if (!take(slice_of_text(variable("AWS_ACCESS_KEY_ID")), credentials->access_key) ||
        !take(slice_of_text(variable("AWS_SECRET_ACCESS_KEY")), credentials->secret))
        text_append(error, "AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY: %s", too_long);
    else if (!take_up_to(slice_of_text(either_variable("AWS_SESSION_TOKEN", "AWS_SECURITY_TOKEN")),
                         SESSION_TOKEN_BYTES_MAX, credentials->session_token))
        text_append(error, "AWS_SESSION_TOKEN: %s", bad_token);
    else
        return CREDENTIALS_FOUND;
    return CREDENTIALS_WRONG;
}

/* Where the key and the region come from. */
struct choice {
    const char *profile; /* "": none */
    bool is_environment;
    bool is_config; /* the key is in ~/.aws/config */
    /* Only botocore's rules lead to the key. Then they also apply to the region, which may be in
     * ~/.aws/credentials. */
    bool is_fallback;
};

static struct choice choose(struct credentials_source source)
{
    const char *named = source.profile != NULL ? source.profile : variable("AWS_PROFILE");
    const char *implied = source.profile != NULL ? "" : variable("AWS_DEFAULT_PROFILE");
    struct choice choice = {.profile = named};
    if (source.file != NULL) {
        choice.is_fallback = named[0] == '\0' && implied[0] != '\0' &&
                             !file_has_field(source.file, "default", false, SECRET, NULL);
        choice.profile = choice.is_fallback ? implied : named;
        return choice;
    }
    /* Half a key in the environment is a mistake, which the default profile must not hide. */
    bool has_id = source.access_key != NULL || variable("AWS_ACCESS_KEY_ID")[0] != '\0';
    choice.is_environment =
        source.profile == NULL && (variable("AWS_SECRET_ACCESS_KEY")[0] != '\0' ||
                                   (has_id && named[0] == '\0' && implied[0] == '\0'));
    if (choice.is_environment)
        return choice;
    choice.profile = named[0] != '\0' ? named : implied;
    const char *profile = or_default(choice.profile);
    choice.is_config =
        !are_credentials_unreadable() && !has_field(profile, false, ACCESS_KEY, NULL) &&
        !has_field(profile, false, SECRET, NULL) && has_field(profile, true, ACCESS_KEY, NULL);
    choice.is_fallback = choice.is_config || (named[0] == '\0' && source.profile == NULL);
    return choice;
}

/* A key comes from one file as a whole. */
static enum credentials_result read_profile(struct choice choice, struct credentials *credentials,
                                            struct text *error)
{
    const char *profile = or_default(choice.profile);
    bool has_key = has_field(profile, choice.is_config, ACCESS_KEY, NULL);
    if (choice.profile[0] == '\0' && !has_key && !are_credentials_unreadable())
        return CREDENTIALS_FOUND; /* and empty */
    struct text path = {0};
    append_aws_path(&path, choice.is_config);
    enum credentials_result result =
        read_file(text_cstr(&path), profile, choice.is_config, credentials, error);
    if (result == CREDENTIALS_WRONG && !has_key)
        text_append(error, ". The config file has no key for it either: check the profile's name. "
                           "Roles, SSO and credential_process are not supported");
    text_release(&path);
    return result;
}

static void read_region(struct choice choice, char *ret_region)
{
    const char *profile = choice.is_fallback ? or_default(choice.profile) : choice.profile;
    if (profile[0] != '\0' &&
        !(choice.is_fallback && has_field(profile, false, REGION, ret_region)))
        (void)has_field(profile, true, REGION, ret_region);
}

enum credentials_result credentials_load(struct credentials_source source,
                                         struct credentials *ret_credentials, struct text *error)
{
    enum credentials_result result;
    const char *access_key = source.access_key;
    const struct choice choice = choose(source);
    *ret_credentials = (struct credentials){.source = source};
    read_region(choice, ret_credentials->region);
    if (source.file != NULL)
        result = read_file(source.file, or_default(choice.profile), false, ret_credentials, error);
    else if (choice.is_environment)
        result = read_environment(ret_credentials, error);
    else
        result = read_profile(choice, ret_credentials, error);
    if (result != CREDENTIALS_FOUND)
        return result;
    if (access_key != NULL && !take(slice_of_text(access_key), ret_credentials->access_key))
        text_append(error, "--access-key: %s", too_long);
    else if (ret_credentials->access_key[0] == '\0' || ret_credentials->secret[0] == '\0')
        text_append(error, "no access key: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY (catena "
                           "up prints them), or use --credentials FILE, or set AWS_PROFILE");
    else
        return CREDENTIALS_FOUND;
    return CREDENTIALS_WRONG;
}

void credentials_release(struct credentials *credentials)
{
    explicit_bzero(credentials, sizeof *credentials);
}
