#include "tools/gateway/s3/policy/policy_variables.h"

#include "tools/gateway/s3/policy/policy_keys.h"
#include "tools/gateway/s3/policy/policy_pattern.h"

enum { VARIABLE_STEPS = 300 };

struct variable {
    char key[64];          /* empty for ${*}, ${?} and ${$}; cut off if it is too long to exist */
    struct slice fallback; /* data NULL: none */
    const char *end;
};

static const char *skip_blanks(const char *at)
{
    return at + strspn(at, " ");
}

/* at: a "${". False: bad syntax. */
static bool parse(const char *at, struct variable *ret_variable)
{
    struct variable variable = {0};
    at = skip_blanks(at + 2);
    size_t length = strcspn(at, " ,}");
    if (length == 0)
        return false;
    if (length == 1 && strchr("*?$", *at) != NULL)
        variable.fallback = slice_of(at, 1);
    else
        (void)text_format(variable.key, sizeof variable.key, "%.*s", (int)length, at);
    at = skip_blanks(at + length);
    if (*at == ',' && variable.key[0] != '\0') {
        at = skip_blanks(at + 1);
        const char *quote = *at == '\'' ? strchr(at + 1, '\'') : NULL;
        if (quote == NULL)
            return false;
        variable.fallback = slice_of(at + 1, (size_t)(quote - at) - 1);
        at = skip_blanks(quote + 1);
    }
    if (*at != '}')
        return false;
    variable.end = at + 1;
    *ret_variable = variable;
    return true;
}

bool gw_policy_has_variables(const char *value)
{
    return strstr(value, "${") != NULL;
}

enum s3_error gw_policy_variables_check(const char *value)
{
    struct variable variable;
    for (const char *at = strstr(value, "${"); at != NULL; at = strstr(variable.end, "${")) {
        unsigned traits = 0;
        if (!parse(at, &variable))
            return S3_MalformedPolicy;
        if (variable.key[0] != '\0' &&
            (!gw_policy_key_traits(variable.key, &traits) || (traits & GW_KEY_VARIABLE) == 0))
            return gw_policy_key_may_be_of_aws(variable.key) ? S3_NotImplemented
                                                             : S3_MalformedPolicy;
    }
    return S3_OK;
}

/* False: it has no value. */
static bool append_value(const struct variable *variable, const struct gw_policy_question *question,
                         bool is_pattern, struct text *out)
{
    struct text scratch;
    text_init(&scratch);
    const char *value =
        variable->key[0] == '\0' ? NULL : gw_policy_key_value(variable->key, question, &scratch);
    struct slice bytes = value == NULL ? variable->fallback : slice_of_text(value);
    if (is_pattern)
        gw_policy_append_literal(out, bytes);
    else if (bytes.length > 0)
        text_append_bytes(out, bytes);
    text_release(&scratch);
    return gw_policy_spend(question->budget, VARIABLE_STEPS + bytes.length) &&
           (value != NULL || variable->fallback.data != NULL);
}

const char *gw_policy_expand(const char *value, const struct gw_policy_question *question,
                             bool is_pattern, struct text *scratch)
{
    const char *at = strchr(value, '$') == NULL ? NULL : strstr(value, "${"); /* mostly none */
    if (at == NULL)
        return value;
    for (; at != NULL; at = strstr(value, "${")) {
        struct variable variable;
        text_append_bytes(scratch, slice_of(value, (size_t)(at - value)));
        if (!parse(at, &variable) || !append_value(&variable, question, is_pattern, scratch))
            return NULL;
        value = variable.end;
    }
    text_append_bytes(scratch, slice_of_text(value));
    return text_cstr(scratch);
}
