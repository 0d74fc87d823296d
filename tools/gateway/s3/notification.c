#include "tools/gateway/s3/notification.h"

#include <stdlib.h>

#include "tools/gateway/s3/route.h"
#include "tools/gateway/s3/xml.h"
#include "tools/gateway/s3/xml_document.h"
#include "tools/gateway/text/encode.h"

#define ROOT "NotificationConfiguration"

enum { NAME_BYTES_MAX = 255, ARN_COLONS = 5 };

static const struct {
    const char *rule;
    const char *arn;
} forms[] = {
    {"QueueConfiguration", "Queue"},
    {"TopicConfiguration", "Topic"},
    {"CloudFunctionConfiguration", "CloudFunction"},
};
enum { FORMS = sizeof forms / sizeof forms[0] };

/* ---- events ---- */

/* Sets of enum catena_change_kind. */
enum {
    PUTS = 1 << CATENA_CHANGE_PUT | 1 << CATENA_CHANGE_APPENDED,
    COMPLETIONS = 1 << CATENA_CHANGE_COMPLETED,
    DELETIONS = 1 << CATENA_CHANGE_DELETED | 1 << CATENA_CHANGE_REMOVED,
    MARKERS = 1 << CATENA_CHANGE_MARKED,
};

/* A change has the first name that covers it. To a chain, forms and copies are puts. */
static const struct {
    const char *name;
    unsigned kinds;
} events[] = {
    {"s3:ObjectCreated:Put", PUTS},
    {"s3:ObjectCreated:Post", 0},
    {"s3:ObjectCreated:Copy", 0},
    {"s3:ObjectCreated:CompleteMultipartUpload", COMPLETIONS},
    {"s3:ObjectCreated:*", PUTS | COMPLETIONS},
    {"s3:ObjectRemoved:Delete", DELETIONS},
    {"s3:ObjectRemoved:DeleteMarkerCreated", MARKERS},
    {"s3:ObjectRemoved:*", DELETIONS | MARKERS},
};
enum { EVENTS = sizeof events / sizeof events[0] };

static bool has_bit(unsigned set, unsigned bit)
{
    return bit < 32 && (set >> bit & 1) != 0;
}

const char *gw_event_name(enum catena_change_kind kind)
{
    for (unsigned i = 0; i < EVENTS; i++) {
        if (has_bit(events[i].kinds, kind))
            return events[i].name + strlen("s3:");
    }
    return NULL;
}

static unsigned kinds_of(const struct gw_notification_rule *rule)
{
    unsigned kinds = 0;
    for (unsigned i = 0; i < EVENTS; i++)
        kinds |= has_bit(rule->events, i) ? events[i].kinds : 0;
    return kinds;
}

/* ---- filters ---- */

static struct slice affix(const char *text)
{
    return slice_of_text(text == NULL ? "" : text);
}

static bool begins(struct slice text, struct slice part)
{
    return part.length <= text.length && memcmp(text.data, part.data, part.length) == 0;
}

static bool ends(struct slice text, struct slice part)
{
    return part.length <= text.length &&
           memcmp(text.data + text.length - part.length, part.data, part.length) == 0;
}

const struct gw_notification_rule *gw_notification_match(const struct gw_notification *notification,
                                                         const char *target,
                                                         const struct catena_change *change)
{
    struct slice key = slice_of(change->key, change->key_length);
    for (size_t i = 0; i < notification->count; i++) {
        const struct gw_notification_rule *rule = &notification->rules[i];
        if (strcmp(rule->target, target) == 0 && has_bit(kinds_of(rule), change->kind) &&
            begins(key, affix(rule->prefix)) && ends(key, affix(rule->suffix)))
            return rule;
    }
    return NULL;
}

static bool do_overlap(const struct gw_notification_rule *a, const struct gw_notification_rule *b)
{
    return strcmp(a->target, b->target) == 0 && (kinds_of(a) & kinds_of(b)) != 0 &&
           (begins(affix(a->prefix), affix(b->prefix)) ||
            begins(affix(b->prefix), affix(a->prefix))) &&
           (ends(affix(a->suffix), affix(b->suffix)) || ends(affix(b->suffix), affix(a->suffix)));
}

/* ---- reading ---- */

struct reading {
    struct gw_notification *notification;
    struct gw_notification_rule *rule; /* the open one */
    char *filter_name;                 /* of the open FilterRule */
    char *filter_value;
    enum s3_error error;
    struct text *problem;
};

static enum s3_error invalid(struct reading *reading, const char *why, const char *what)
{
    text_append(reading->problem, "%s%s", why, what);
    return S3_InvalidArgument;
}

static enum s3_error begin_rule(struct reading *reading, const char *element)
{
    struct gw_notification *notification = reading->notification;
    unsigned form = 0;
    while (form < FORMS && strcmp(element, forms[form].rule) != 0)
        form++;
    if (strcmp(element, "EventBridgeConfiguration") == 0) {
        text_append(
            reading->problem,
            "There is no EventBridge here: name a target of the gateways in a QueueConfiguration.");
        return S3_NotImplemented;
    }
    if (form == FORMS)
        return S3_MalformedXML;
    if (notification->count == GW_NOTIFICATION_RULES_MAX)
        return invalid(reading, "A bucket has at most 100 notification configurations.", "");
    reading->rule = &notification->rules[notification->count++];
    reading->rule->form = form;
    return S3_OK;
}

static enum s3_error take_text(struct reading *reading, const struct gw_xml_reading *xml,
                               size_t bytes_max, char **ret_text)
{
    if (*ret_text != NULL)
        return S3_MalformedXML;
    if (xml->text_length > bytes_max) {
        text_append(reading->problem, "%s has at most %zu bytes.", xml->path, bytes_max);
        return S3_InvalidArgument;
    }
    if (xml->text_length > 0) /* minio-go writes what it has not as empty elements */
        *ret_text = gw_copy(xml->text);
    return S3_OK;
}

static enum s3_error take_event(struct reading *reading, const char *name)
{
    for (unsigned i = 0; i < EVENTS; i++) {
        if (strcmp(name, events[i].name) == 0) {
            reading->rule->events |= 1u << i;
            return S3_OK;
        }
    }
    return invalid(reading,
                   "The event is not supported for notifications (those of s3:ObjectCreated and "
                   "s3:ObjectRemoved are): ",
                   name);
}

static enum s3_error end_filter(struct reading *reading)
{
    const char *name = reading->filter_name == NULL ? "" : reading->filter_name;
    bool is_prefix = gw_is_equal_ignoring_case(name, "prefix");
    char **field = is_prefix ? &reading->rule->prefix : &reading->rule->suffix;
    if (!is_prefix && !gw_is_equal_ignoring_case(name, "suffix"))
        return invalid(reading, "filter rule name must be either prefix or suffix", "");
    if (*field != NULL)
        return invalid(reading,
                       "Cannot specify more than one rule of this name in a filter: ", name);
    *field = reading->filter_value;
    free(reading->filter_name);
    reading->filter_name = NULL;
    reading->filter_value = NULL;
    return S3_OK;
}

/* NAME of arn:PARTITION:SERVICE:REGION:ACCOUNT:NAME, or of ...:function:NAME. NULL: no ARN. */
static const char *target_of(const char *arn)
{
    unsigned colons = 0;
    for (const char *c = arn; *c != '\0'; c++)
        colons += *c == ':';
    return gw_starts_with(arn, "arn:") && colons >= ARN_COLONS ? strrchr(arn, ':') + 1 : NULL;
}

static enum s3_error end_rule(struct reading *reading)
{
    struct gw_notification_rule *rule = reading->rule;
    if (rule->arn == NULL || rule->events == 0)
        return S3_MalformedXML;
    rule->target = target_of(rule->arn);
    if (rule->target == NULL)
        return invalid(reading,
                       "The ARN could not be parsed (a target is arn:aws:sqs:::NAME): ", rule->arn);
    for (unsigned i = 0; i < EVENTS; i++) {
        if (has_bit(rule->events, i) && events[i].kinds == 0 && (kinds_of(rule) & PUTS) == 0)
            return invalid(
                reading,
                "Copies and form uploads are told as s3:ObjectCreated:Put. List that event beside ",
                events[i].name);
    }
    for (const struct gw_notification_rule *other = reading->notification->rules; other < rule;
         other++) {
        if (rule->id != NULL && other->id != NULL && strcmp(rule->id, other->id) == 0)
            return invalid(reading, "Same ID used for multiple configurations: ", rule->id);
        if (do_overlap(rule, other))
            return invalid(reading,
                           "Configuration is ambiguously defined. Two rules have an event type in "
                           "common, overlapping prefixes and suffixes, and the same target: ",
                           rule->arn);
    }
    return S3_OK;
}

/* path: below the open rule. */
static enum s3_error take_element(struct reading *reading, const struct gw_xml_reading *xml,
                                  const char *path)
{
    struct gw_notification_rule *rule = reading->rule;
    if (strcmp(path, "Id") == 0)
        return take_text(reading, xml, NAME_BYTES_MAX, &rule->id);
    if (strcmp(path, forms[rule->form].arn) == 0)
        return take_text(reading, xml, NAME_BYTES_MAX, &rule->arn);
    if (strcmp(path, "Event") == 0)
        return take_event(reading, xml->text);
    if (strcmp(path, "Filter/S3Key/FilterRule/Name") == 0)
        return take_text(reading, xml, NAME_BYTES_MAX, &reading->filter_name);
    if (strcmp(path, "Filter/S3Key/FilterRule/Value") == 0)
        return take_text(reading, xml, GW_KEY_BYTES_MAX, &reading->filter_value);
    if (strcmp(path, "Filter/S3Key/FilterRule") == 0)
        return end_filter(reading);
    return strcmp(path, "Filter") == 0 || strcmp(path, "Filter/S3Key") == 0 ? S3_OK
                                                                            : S3_MalformedXML;
}

static void on_open(struct gw_xml_reading *xml)
{
    struct reading *reading = xml->context;
    if (xml->depth == 1 && !gw_xml_is_at(xml, "/" ROOT))
        reading->error = S3_MalformedXML;
    else if (xml->depth == 2)
        reading->error = begin_rule(reading, strrchr(xml->path, '/') + 1);
    if (reading->error != S3_OK)
        gw_xml_stop(xml);
}

static void on_close(struct gw_xml_reading *xml)
{
    struct reading *reading = xml->context;
    if (xml->is_bad || xml->depth == 1) /* expat closes an empty element after a stop, too */
        return;
    const char *below = strchr(xml->path + strlen("/" ROOT "/"), '/');
    reading->error = below == NULL ? end_rule(reading) : take_element(reading, xml, below + 1);
    if (reading->error != S3_OK)
        gw_xml_stop(xml);
}

static bool has_id(const struct gw_notification *notification, const char *id)
{
    for (size_t i = 0; i < notification->count; i++) {
        if (notification->rules[i].id != NULL && strcmp(notification->rules[i].id, id) == 0)
            return true;
    }
    return false;
}

static void name_rules(struct gw_notification *notification)
{
    unsigned number = 0;
    for (size_t i = 0; i < notification->count; i++) {
        while (notification->rules[i].id == NULL) {
            char id[24];
            if (!has_id(notification, text_format(id, sizeof id, "rule-%u", ++number)))
                notification->rules[i].id = gw_copy(id);
        }
    }
}

enum s3_error gw_notification_from_xml(struct slice document,
                                       struct gw_notification *ret_notification,
                                       struct text *problem)
{
    struct reading reading = {.notification = ret_notification, .problem = problem};
    *ret_notification = (struct gw_notification){0};
    bool is_good = gw_xml_read_document(document, on_open, on_close, &reading);
    free(reading.filter_name);
    free(reading.filter_value);
    if (!is_good)
        return reading.error == S3_OK ? S3_MalformedXML : reading.error;
    name_rules(ret_notification);
    return S3_OK;
}

void gw_notification_release(struct gw_notification *notification)
{
    for (size_t i = 0; i < notification->count; i++) {
        free(notification->rules[i].id);
        free(notification->rules[i].arn);
        free(notification->rules[i].prefix);
        free(notification->rules[i].suffix);
    }
    notification->count = 0;
}

/* ---- writing ---- */

static void append_filter(struct text *out, const char *name, const char *value)
{
    if (value == NULL)
        return;
    gw_xml_open(out, "FilterRule");
    gw_xml_element(out, "Name", name);
    gw_xml_element(out, "Value", value);
    gw_xml_close(out, "FilterRule");
}

static void append_rule(struct text *out, const struct gw_notification_rule *rule)
{
    gw_xml_open(out, forms[rule->form].rule);
    gw_xml_element(out, "Id", rule->id);
    gw_xml_element(out, forms[rule->form].arn, rule->arn);
    for (unsigned i = 0; i < EVENTS; i++) {
        if (has_bit(rule->events, i))
            gw_xml_element(out, "Event", events[i].name);
    }
    if (rule->prefix != NULL || rule->suffix != NULL) {
        text_append(out, "<Filter><S3Key>");
        append_filter(out, "prefix", rule->prefix);
        append_filter(out, "suffix", rule->suffix);
        text_append(out, "</S3Key></Filter>");
    }
    gw_xml_close(out, forms[rule->form].rule);
}

void gw_notification_to_xml(const struct gw_notification *notification, struct text *out)
{
    gw_xml_open_root(out, ROOT);
    for (size_t i = 0; i < notification->count; i++)
        append_rule(out, &notification->rules[i]);
    gw_xml_close(out, ROOT);
}
