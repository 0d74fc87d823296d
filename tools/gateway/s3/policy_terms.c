#include "tools/gateway/s3/policy_terms.h"

#include <openssl/x509v3.h>

#include "tools/gateway/s3/policy_pattern.h"
#include "tools/gateway/s3/route.h"
#include "tools/gateway/text/encode.h"

const cJSON *gw_policy_next(const cJSON *values, const cJSON *item)
{
    if (item == NULL)
        return cJSON_IsArray(values) ? values->child : values;
    return cJSON_IsArray(values) ? item->next : NULL;
}

enum gw_principal gw_policy_principal(const char *value, const char *account, const char **ret_name)
{
    static const char arn[] = "arn:aws:iam::";
    static const char user[] = ":user/";
    *ret_name = NULL;
    if (strcmp(value, "*") == 0)
        return GW_PRINCIPAL_EVERYBODY;
    if (strcmp(value, account) == 0)
        return GW_PRINCIPAL_KEYS;
    if (!gw_starts_with(value, arn))
        return GW_PRINCIPAL_NONE;
    value += sizeof arn - 1;
    if (gw_starts_with(value, account))
        value += strlen(account);
    if (strcmp(value, ":root") == 0)
        return GW_PRINCIPAL_KEYS;
    if (!gw_starts_with(value, user) || value[sizeof user - 1] == '\0')
        return GW_PRINCIPAL_NONE;
    *ret_name = value + sizeof user - 1;
    return GW_PRINCIPAL_KEY;
}

/* ---- conditions ---- */

enum comparison {
    BY_TEXT,
    BY_TEXT_WITHOUT_CASE,
    BY_FLAG,
    BY_PATTERN,
    BY_ADDRESS,
    BY_ABSENCE,
    BY_NUMBER,
    BY_LESS,
    BY_AT_MOST,
    BY_MORE,
    BY_AT_LEAST
};

struct operator_row {
    const char *name;
    enum comparison comparison;
    bool is_negated; /* holds if no value matches, or there is nothing to compare */
};

/* An operator's name may end with IfExists: then it holds where there is nothing to compare. */
static const struct operator_row *find_operator(const char *name, bool *ret_if_exists)
{
    static const struct operator_row rows[] = {
        {"StringEquals", BY_TEXT, false},
        {"StringNotEquals", BY_TEXT, true},
        {"StringEqualsIgnoreCase", BY_TEXT_WITHOUT_CASE, false},
        {"StringNotEqualsIgnoreCase", BY_TEXT_WITHOUT_CASE, true},
        {"StringLike", BY_PATTERN, false},
        {"StringNotLike", BY_PATTERN, true},
        {"Bool", BY_FLAG, false},
        {"IpAddress", BY_ADDRESS, false},
        {"NotIpAddress", BY_ADDRESS, true},
        {"NumericEquals", BY_NUMBER, false},
        {"NumericNotEquals", BY_NUMBER, true},
        {"NumericLessThan", BY_LESS, false},
        {"NumericLessThanEquals", BY_AT_MOST, false},
        {"NumericGreaterThan", BY_MORE, false},
        {"NumericGreaterThanEquals", BY_AT_LEAST, false},
        {"Null", BY_ABSENCE, false},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (!gw_starts_with(name, rows[i].name))
            continue;
        const char *rest = name + strlen(rows[i].name);
        *ret_if_exists = strcmp(rest, "IfExists") == 0 && rows[i].comparison != BY_ABSENCE;
        if (*rest == '\0' || *ret_if_exists)
            return &rows[i];
    }
    return NULL;
}

bool gw_policy_has_operator(const char *name)
{
    bool if_exists;
    return find_operator(name, &if_exists) != NULL;
}

bool gw_policy_compares_addresses(const char *operator_name)
{
    bool if_exists;
    return find_operator(operator_name, &if_exists)->comparison == BY_ADDRESS;
}

bool gw_policy_compares_patterns(const char *operator_name)
{
    bool if_exists;
    return find_operator(operator_name, &if_exists)->comparison == BY_PATTERN;
}

bool gw_policy_compares_numbers(const char *operator_name)
{
    return gw_starts_with(operator_name, "Numeric");
}

bool gw_policy_number(const cJSON *value, uint64_t *ret_number)
{
    if (cJSON_IsString(value))
        return gw_parse_u64(value->valuestring, ret_number);
    if (!cJSON_IsNumber(value) || value->valueint < 0 || value->valuedouble != value->valueint)
        return false;
    *ret_number = (uint64_t)value->valueint;
    return true;
}

bool gw_policy_wants_flag(const char *operator_name)
{
    bool if_exists;
    enum comparison comparison = find_operator(operator_name, &if_exists)->comparison;
    return comparison == BY_FLAG || comparison == BY_ABSENCE;
}

bool gw_policy_is_flag(const char *value)
{
    return gw_is_equal_ignoring_case(value, "true") || gw_is_equal_ignoring_case(value, "false");
}

/* Where a value comes from: a header, a parameter of the request, or what else is known of it. */
static const struct condition_key {
    const char *name;
    const char *header;
    const char *parameter;
    bool is_of_creation; /* of an object or upload; parts do not repeat it */
} condition_keys[] = {
    {"aws:SecureTransport", NULL, NULL, false},
    {"aws:SourceIp", NULL, NULL, false},
    {"aws:username", NULL, NULL, false},
    {"aws:Referer", "referer", NULL, false},
    {"aws:UserAgent", "user-agent", NULL, false},
    {"s3:prefix", NULL, "prefix", false},
    {"s3:delimiter", NULL, "delimiter", false},
    {"s3:max-keys", NULL, "max-keys", false},
    {"s3:object-lock-mode", NULL, NULL, true},
    {"s3:object-lock-remaining-retention-days", NULL, NULL, true},
    {"s3:object-lock-legal-hold", NULL, NULL, true},
    {"s3:x-amz-acl", "x-amz-acl", NULL, true},
    {"s3:x-amz-content-sha256", "x-amz-content-sha256", NULL, false},
    {"s3:x-amz-copy-source", "x-amz-copy-source", NULL, false},
    {"s3:x-amz-metadata-directive", "x-amz-metadata-directive", NULL, false},
    {"s3:x-amz-server-side-encryption", "x-amz-server-side-encryption", NULL, true},
    {"s3:x-amz-server-side-encryption-aws-kms-key-id",
     "x-amz-server-side-encryption-aws-kms-key-id", NULL, true},
    {"s3:x-amz-server-side-encryption-customer-algorithm",
     "x-amz-server-side-encryption-customer-algorithm", NULL, true},
    {"s3:x-amz-storage-class", "x-amz-storage-class", NULL, true},
};

static const struct condition_key *find_condition_key(const char *name)
{
    for (size_t i = 0; i < sizeof condition_keys / sizeof condition_keys[0]; i++) {
        if (gw_is_equal_ignoring_case(name, condition_keys[i].name))
            return &condition_keys[i];
    }
    return NULL;
}

bool gw_policy_is_about_tags(const char *key, const char *whose)
{
    return gw_starts_with_ignoring_case(key, whose) && key[strlen(whose)] != '\0';
}

bool gw_policy_has_condition_key(const char *key)
{
    return find_condition_key(key) != NULL || gw_policy_is_about_tags(key, GW_TAGS_OF_OBJECT) ||
           gw_policy_is_about_tags(key, GW_TAGS_OF_REQUEST);
}

static const char *find_tag(const struct gw_tags *tags, const char *key)
{
    for (size_t i = 0; tags != NULL && i < tags->count; i++) {
        if (strcmp(tags->items[i].key, key) == 0)
            return tags->items[i].value;
    }
    return NULL;
}

/* NULL: the request has none. */
static const char *value_of(const char *name, const struct gw_policy_question *question)
{
    if (gw_policy_is_about_tags(name, GW_TAGS_OF_OBJECT))
        return find_tag(question->object_tags, name + strlen(GW_TAGS_OF_OBJECT));
    if (gw_policy_is_about_tags(name, GW_TAGS_OF_REQUEST))
        return find_tag(question->request_tags, name + strlen(GW_TAGS_OF_REQUEST));
    const struct condition_key *key = find_condition_key(name);
    if (key->header != NULL)
        return gw_header(gw_starts_with(key->header, "x-amz-") ? question->request : question->sent,
                         key->header);
    if (key->parameter != NULL)
        return gw_query_get(question->query, key->parameter);
    if (strcmp(key->name, "s3:object-lock-mode") == 0)
        return question->lock_mode;
    if (strcmp(key->name, "s3:object-lock-remaining-retention-days") == 0)
        return question->lock_days;
    if (strcmp(key->name, "s3:object-lock-legal-hold") == 0)
        return question->legal_hold;
    if (strcmp(key->name, "aws:SecureTransport") == 0)
        return question->is_secure ? "true" : "false";
    return strcmp(key->name, "aws:username") == 0 ? question->who : question->address;
}

/* ---- addresses ---- */

/* Four bytes or sixteen. False: no address. */
static bool read_address(const char *text, size_t length, uint8_t bytes[16], size_t *ret_length)
{
    char address[48];
    if (length >= sizeof address)
        return false;
    memcpy(address, text, length);
    address[length] = '\0';
    ASN1_OCTET_STRING *read = a2i_IPADDRESS(address);
    if (read == NULL)
        return false;
    *ret_length = (size_t)ASN1_STRING_length(read);
    memcpy(bytes, ASN1_STRING_get0_data(read), *ret_length);
    ASN1_OCTET_STRING_free(read);
    return true;
}

static bool read_range(const char *range, uint8_t bytes[16], size_t *ret_length, unsigned *ret_bits)
{
    size_t length = strcspn(range, "/");
    uint64_t bits = 0;
    if (!read_address(range, length, bytes, ret_length))
        return false;
    if (range[length] == '\0')
        bits = 8 * *ret_length;
    else if (!gw_parse_u64(range + length + 1, &bits) || bits > 8 * *ret_length)
        return false;
    *ret_bits = (unsigned)bits;
    return true;
}

bool gw_policy_range_is_good(const char *range, unsigned *ret_bits)
{
    uint8_t bytes[16];
    size_t length;
    return read_range(range, bytes, &length, ret_bits);
}

static bool is_in_range(const char *address, const char *range)
{
    static const uint8_t v4_in_v6[12] = {[10] = 0xff, 0xff};
    uint8_t buffer[16];
    uint8_t wanted[16];
    const uint8_t *mine = buffer;
    size_t length;
    size_t wanted_length;
    unsigned bits;
    if (!read_address(address, strlen(address), buffer, &length) ||
        !read_range(range, wanted, &wanted_length, &bits))
        return false;
    if (length == 16 && wanted_length == 4 && memcmp(buffer, v4_in_v6, sizeof v4_in_v6) == 0) {
        mine += sizeof v4_in_v6; /* of a socket that serves both */
        length = 4;
    }
    unsigned rest = bits % 8;
    uint8_t mask = (uint8_t)(0xff00u >> rest);
    return length == wanted_length && memcmp(mine, wanted, bits / 8) == 0 &&
           (rest == 0 || ((mine[bits / 8] ^ wanted[bits / 8]) & mask) == 0);
}

/* ---- evaluation ---- */

static const char *text_of(const cJSON *value)
{
    return cJSON_IsBool(value) ? (cJSON_IsTrue(value) ? "true" : "false") : value->valuestring;
}

static bool is_number_match(enum comparison comparison, const char *value, const cJSON *item)
{
    uint64_t number = 0;
    uint64_t wanted = 0;
    if (!gw_parse_u64(value, &number) || !gw_policy_number(item, &wanted))
        return false;
    if (number < wanted)
        return comparison == BY_LESS || comparison == BY_AT_MOST;
    if (number > wanted)
        return comparison == BY_MORE || comparison == BY_AT_LEAST;
    return comparison != BY_LESS && comparison != BY_MORE;
}

static bool is_match(enum comparison comparison, const char *value, const cJSON *item,
                     bool is_source)
{
    const char *wanted = cJSON_IsNumber(item) ? "" : text_of(item);
    wanted += is_source && *wanted == '/';
    switch (comparison) {
    case BY_TEXT:
        return strcmp(value, wanted) == 0;
    case BY_TEXT_WITHOUT_CASE:
    case BY_FLAG:
        return gw_is_equal_ignoring_case(value, wanted);
    case BY_PATTERN:
        return gw_policy_matches(wanted, slice_of_text(value), false);
    case BY_ADDRESS:
        return is_in_range(value, wanted);
    case BY_NUMBER:
    case BY_LESS:
    case BY_AT_MOST:
    case BY_MORE:
    case BY_AT_LEAST:
        return is_number_match(comparison, value, item);
    case BY_ABSENCE:
        break;
    }
    return false;
}

/* BUCKET/KEY, however the client wrote it; a bad one as it is. */
static const char *read_source(const char *value, struct text *out)
{
    struct gw_route route;
    const char *version;
    if (gw_route_of_source(value, &route, &version) != S3_OK)
        return value;
    text_append(out, "%s/", route.bucket);
    text_append_bytes(out, slice_of(route.key, route.key_length));
    return text_cstr(out);
}

/* is_source: value is that of read_source(). */
static bool does_hold(const struct operator_row *operator_row, bool if_exists, const char *value,
                      const cJSON *wanted, bool is_source)
{
    const cJSON *item = NULL;
    if (operator_row->comparison == BY_ABSENCE)
        return (value == NULL) ==
               gw_is_equal_ignoring_case(text_of(gw_policy_next(wanted, NULL)), "true");
    if (value == NULL)
        return if_exists || operator_row->is_negated;
    while ((item = gw_policy_next(wanted, item)) != NULL) {
        if (is_match(operator_row->comparison, value, item, is_source))
            return !operator_row->is_negated;
    }
    return operator_row->is_negated;
}

static bool is_met(const struct operator_row *row, bool if_exists, const cJSON *condition,
                   const struct gw_policy_question *question, bool is_denial)
{
    const struct condition_key *key = find_condition_key(condition->string); /* NULL: tags */
    const char *value = value_of(condition->string, question);
    struct text source;
    bool is_of_creation = key == NULL
                              ? gw_policy_is_about_tags(condition->string, GW_TAGS_OF_REQUEST)
                              : key->is_of_creation;
    if (is_of_creation && question->is_begun)
        return !is_denial;
    text_init(&source);
    bool is_source = value != NULL && key != NULL && strcmp(key->name, "s3:x-amz-copy-source") == 0;
    if (is_source)
        value = read_source(value, &source);
    bool is_met = does_hold(row, if_exists, value, condition, is_source);
    text_release(&source);
    return is_met;
}

bool gw_policy_conditions_hold(const cJSON *conditions, const struct gw_policy_question *question,
                               bool is_denial)
{
    const cJSON *group = NULL;
    const cJSON *condition = NULL;
    cJSON_ArrayForEach(group, conditions)
    {
        bool if_exists;
        const struct operator_row *row = find_operator(group->string, &if_exists);
        cJSON_ArrayForEach(condition, group)
        {
            if (!is_met(row, if_exists, condition, question, is_denial))
                return false;
        }
    }
    return true;
}
