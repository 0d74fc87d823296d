#include "tools/shared/credentials.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/daemon/quotes.h"
#include "tools/shared/secret_file.h"

static const char too_long[] = "an access key and its secret have at most 128 characters each, "
                               "without blanks";

static struct slice trim(struct slice text)
{
    while (text.length > 0 && strchr(" \t\r", text.data[text.length - 1]) != NULL)
        text.length--;
    while (text.length > 0 && strchr(" \t", text.data[0]) != NULL)
        text = slice_of(text.data + 1, text.length - 1);
    return text;
}

static bool is_word(struct slice text, const char *word)
{
    return text.length == strlen(word) &&
           strncasecmp((const char *)text.data, word, text.length) == 0;
}

/* Of visible characters only: a key with anything else was cut out wrongly. */
static bool take(struct slice value, char out[CREDENTIAL_BYTES_MAX + 1])
{
    if (value.length > CREDENTIAL_BYTES_MAX)
        return false;
    for (size_t i = 0; i < value.length; i++)
        if (value.data[i] <= ' ' || value.data[i] > '~')
            return false;
    if (value.length > 0)
        memcpy(out, value.data, value.length);
    out[value.length] = '\0';
    return true;
}

static const char *take_line(struct slice line, struct credentials *credentials)
{
    size_t name_length = 0;
    while (name_length < line.length && strchr("=:", line.data[name_length]) == NULL)
        name_length++;
    if (name_length == line.length)
        return NULL;
    struct slice name = trim(slice_of(line.data, name_length));
    struct slice value = trim(slice_of(line.data + name_length + 1, line.length - name_length - 1));
    if (line.data[name_length] == '=') /* lines with a colon are printed by catena, verbatim */
        value = quotes_strip(value);
    bool is_good = true;
    if (is_word(name, "aws_access_key_id") || is_word(name, "access key"))
        is_good = take(value, credentials->access_key);
    else if (is_word(name, "aws_secret_access_key") || is_word(name, "secret"))
        is_good = take(value, credentials->secret);
    return is_good ? NULL : too_long;
}

const char *credentials_parse(struct slice content, const char *profile,
                              struct credentials *credentials)
{
    const char *wrong = NULL;
    bool is_ours = true; /* without profiles it is all one */
    while (content.length > 0 && wrong == NULL) {
        const uint8_t *end = memchr(content.data, '\n', content.length);
        size_t length = end == NULL ? content.length : (size_t)(end - content.data);
        size_t taken = length + (end != NULL);
        struct slice line = trim(slice_of(content.data, length));
        content = slice_of(content.data + taken, content.length - taken);
        if (line.length == 0 || strchr("#;", line.data[0]) != NULL)
            continue;
        if (line.data[0] == '[')
            is_ours =
                line.data[line.length - 1] == ']' &&
                slice_equal(trim(slice_of(line.data + 1, line.length - 2)), slice_of_text(profile));
        else if (is_ours)
            wrong = take_line(line, credentials);
    }
    return wrong;
}

static enum credentials_result read_file(const char *path, struct credentials *credentials,
                                         struct text *error)
{
    struct secret_file file;
    const char *profile = getenv("AWS_PROFILE");
    if (profile == NULL || profile[0] == '\0')
        profile = "default";
    if (!secret_file_read(path, &file, error))
        return CREDENTIALS_UNREADABLE;
    const char *wrong = credentials_parse(slice_of(file.bytes, file.length), profile, credentials);
    secret_file_release(&file);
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

static const char *variable(const char *name)
{
    const char *value = getenv(name);
    return value == NULL ? "" : value;
}

enum credentials_result credentials_find(const char *access_key, const char *file,
                                         struct credentials *ret_credentials, struct text *error)
{
    enum credentials_result result = CREDENTIALS_FOUND;
    *ret_credentials = (struct credentials){0};
    if (file != NULL) {
        result = read_file(file, ret_credentials, error);
    } else if (!take(slice_of_text(variable("AWS_ACCESS_KEY_ID")), ret_credentials->access_key) ||
               !take(slice_of_text(variable("AWS_SECRET_ACCESS_KEY")), ret_credentials->secret)) {
        text_append(error, "AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY: %s", too_long);
        result = CREDENTIALS_WRONG;
    }
    if (result != CREDENTIALS_FOUND)
        return result;
    if (access_key != NULL && !take(slice_of_text(access_key), ret_credentials->access_key))
        text_append(error, "--access-key: %s", too_long);
    else if (ret_credentials->access_key[0] == '\0' || ret_credentials->secret[0] == '\0')
        text_append(error, "no access key: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY (catena "
                           "up prints them), or use --credentials FILE");
    else
        return CREDENTIALS_FOUND;
    return CREDENTIALS_WRONG;
}

void credentials_release(struct credentials *credentials)
{
    explicit_bzero(credentials, sizeof *credentials);
}
