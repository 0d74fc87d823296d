/* What is configured for a bucket by an XML document: CORS, lifecycle, tags, and what S3 has
 * besides (settings.h). Each is a section of the bucket's configuration, kept as the document that
 * GET answers. */
#include "tools/gateway/ops/op_bucket_config.h"
#include "tools/gateway/auth/buckets.h"
#include "tools/gateway/lifecycle/lifecycle_worker.h"
#include "tools/gateway/response/respond.h"
#include "tools/gateway/s3/cors.h"
#include "tools/gateway/s3/lifecycle.h"
#include "tools/gateway/s3/settings.h"
#include "tools/gateway/s3/xml.h"
#include "tools/gateway/state/op.h"

/* Checks a document and appends it as it is to be kept. */
typedef enum s3_error (*normalise)(struct slice document, struct text *out,
                                   const char **ret_detail);

static enum s3_error normalise_cors(struct slice document, struct text *out,
                                    const char **ret_detail)
{
    struct gw_cors cors;
    enum s3_error error = gw_cors_from_xml(document, &cors, ret_detail);
    if (error == S3_OK)
        gw_cors_to_xml(&cors, out);
    gw_cors_release(&cors);
    return error;
}

static enum s3_error normalise_lifecycle(struct slice document, struct text *out,
                                         const char **ret_detail)
{
    struct gw_lifecycle lifecycle;
    enum s3_error error = gw_lifecycle_from_xml(document, &lifecycle, ret_detail);
    if (error == S3_OK)
        error = gw_lifecycle_check(&lifecycle, ret_detail);
    if (error == S3_OK)
        gw_lifecycle_to_xml(&lifecycle, out);
    gw_lifecycle_release(&lifecycle);
    return error;
}

static enum s3_error normalise_tags(struct slice document, struct text *out,
                                    const char **ret_detail)
{
    struct gw_tags tags;
    enum s3_error error = gw_tags_from_xml(document, GW_TAGS_BUCKET_MAX, &tags, ret_detail);
    if (error == S3_OK)
        gw_tags_to_xml(&tags, out);
    gw_tags_release(&tags);
    return error;
}

struct kind {
    const char *sub_resource;
    enum gw_section section; /* GW_SECTIONS: nothing is kept */
    /* What GET answers if nothing is kept: this error, or for S3_OK a document of that root. */
    enum s3_error missing;
    const char *root;
    const char *content;
    normalise check; /* NULL: a setting, which may only say what is the case anyway */
};

static const struct kind *kind_of(const struct s3 *s3)
{
    static const struct kind kinds[] = {
        {"cors", GW_SECTION_CORS, S3_NoSuchCORSConfiguration, .check = normalise_cors},
        {"lifecycle", GW_SECTION_LIFECYCLE, S3_NoSuchLifecycleConfiguration,
         .check = normalise_lifecycle},
        {"tagging", GW_SECTION_TAGS, S3_NoSuchTagSet, .check = normalise_tags},
        {"ownershipControls", GW_SECTION_OWNERSHIP, .missing = S3_OwnershipControlsNotFoundError},
        {"publicAccessBlock", GW_SECTION_PUBLIC_BLOCK,
         .missing = S3_NoSuchPublicAccessBlockConfiguration},
        {"replication", GW_SECTIONS, .missing = S3_ReplicationConfigurationNotFoundError},
        {"logging", GW_SECTIONS, .root = "BucketLoggingStatus"},
        {"accelerate", GW_SECTIONS, .root = "AccelerateConfiguration"},
        {"requestPayment", GW_SECTIONS, .root = "RequestPaymentConfiguration",
         .content = "<Payer>BucketOwner</Payer>"},
        /* PUT of each of these is in a file of its own, such as op_website.c. */
        {"encryption", GW_SECTION_ENCRYPTION,
         .missing = S3_ServerSideEncryptionConfigurationNotFoundError},
        {"versioning", GW_SECTION_VERSIONING, .root = "VersioningConfiguration"},
        {"notification", GW_SECTION_NOTIFICATION, .root = "NotificationConfiguration"},
        {"website", GW_SECTION_WEBSITE, .missing = S3_NoSuchWebsiteConfiguration},
        {NULL, GW_SECTIONS, .missing = S3_NotImplemented},
    };
    const struct kind *kind = kinds;
    while (kind->sub_resource != NULL && strcmp(s3->route.sub_resource, kind->sub_resource) != 0)
        kind++;
    return kind;
}

/* ---- the size below which objects do not change their class: kept for those who ask ---- */

static const char transitions_header[] = "x-amz-transition-default-minimum-object-size";
static const char transitions_usual[] = "all_storage_classes_128K";
static const char transitions_varying[] = "varies_by_storage_class";

static void add_transitions(struct s3 *s3, const struct gw_bucket_config *config)
{
    bool is_varying = gw_bucket_config_section(config, GW_SECTION_TRANSITIONS).data != NULL;
    http_add_header(s3->exchange, transitions_header,
                    is_varying ? transitions_varying : transitions_usual);
}

/* Before the rules are set, or removed. */
static enum s3_error update_transitions(struct s3 *s3)
{
    const char *asked = gw_header(s3->request, transitions_header);
    bool is_varying = asked != NULL && strcmp(asked, transitions_varying) == 0;
    struct gw_bucket_config *config = NULL;
    if (asked != NULL && !is_varying && strcmp(asked, transitions_usual) != 0)
        return S3_InvalidArgument;
    enum catena_status status = gw_bucket_config_load(s3->gateway, s3->route.bucket, 0, &config);
    if (status != CATENA_OK)
        return s3_error_of_status(status);
    bool was_varying = gw_bucket_config_section(config, GW_SECTION_TRANSITIONS).data != NULL;
    gw_bucket_config_drop(config);
    if (is_varying != was_varying)
        status = gw_bucket_config_update(s3->gateway, s3->route.bucket, GW_SECTION_TRANSITIONS,
                                         is_varying ? "" : NULL, 0);
    if (status == CATENA_OK && asked != NULL)
        http_add_header(s3->exchange, transitions_header, asked);
    return s3_error_of_status(status);
}

/* ---- fixed answers ---- */

static void respond_missing(struct s3 *s3, const struct kind *kind)
{
    struct text out = {0};
    if (kind->missing != S3_OK) {
        s3_fail(s3, kind->missing, NULL);
        return;
    }
    gw_xml_open_root(&out, kind->root);
    text_append(&out, "%s", kind->content == NULL ? "" : kind->content);
    gw_xml_close(&out, kind->root);
    s3_respond_xml(s3, &out);
}

/* A stored publicAccessBlock as clients see it. */
static struct slice without_suffix(struct slice bytes)
{
    const uint8_t *suffix =
        memmem(bytes.data, bytes.length, GW_PUBLIC_BLOCK_SUFFIX, strlen(GW_PUBLIC_BLOCK_SUFFIX));
    return suffix == NULL ? bytes : slice_of(bytes.data, (size_t)(suffix - bytes.data));
}

/* ---- operations ---- */

struct gw_bucket_config *s3_require_config(struct s3 *s3)
{
    struct gw_bucket_config *config = NULL;
    enum catena_status status = gw_bucket_config_load(s3->gateway, s3->route.bucket, 0, &config);
    if (status != CATENA_OK)
        s3_fail_status(s3, status);
    return config;
}

void op_get_bucket_section(struct s3 *s3)
{
    const struct kind *kind = kind_of(s3);
    struct gw_bucket_config *config = s3_require_config(s3);
    if (config == NULL)
        return;
    struct slice bytes =
        kind->section == GW_SECTION_ENCRYPTION
            ? gw_bucket_config_encryption(config)
            : gw_bucket_config_section(config, gw_bucket_config_place(config, kind->section));
    if (bytes.data != NULL && kind->section == GW_SECTION_LIFECYCLE)
        add_transitions(s3, config);
    if (bytes.data == NULL) {
        respond_missing(s3, kind);
    } else {
        struct text document = {0};
        text_append_bytes(&document,
                          kind->section == GW_SECTION_PUBLIC_BLOCK ? without_suffix(bytes) : bytes);
        s3_respond_xml(s3, &document);
    }
    gw_bucket_config_drop(config);
}

void s3_update_section(struct s3 *s3, struct slice document, unsigned answer)
{
    enum gw_section section = kind_of(s3)->section;
    enum catena_status status = gw_bucket_config_update(s3->gateway, s3->route.bucket, section,
                                                        document.data, document.length);
    if (status != CATENA_OK) {
        s3_fail_configuration(s3, status);
        return;
    }
    if (section == GW_SECTION_LIFECYCLE)
        gw_lifecycle_worker_note(s3->gateway->lifecycle, s3->route.bucket, document);
    s3_respond_empty(s3, answer);
}

/* Where ACLs make buckets public, they cannot be said not to count. */
static enum s3_error check_ownership(struct s3 *s3, const struct text *document)
{
    struct gw_bucket_config *config = NULL;
    if (strstr(text_cstr(document), GW_OWNERSHIP_ENFORCED) == NULL)
        return S3_OK;
    enum catena_status status = gw_bucket_config_load(s3->gateway, s3->route.bucket, 0, &config);
    if (status != CATENA_OK)
        return s3_error_of_status(status);
    bool is_public = s3->gateway->config.is_public_allowed && gw_bucket_config_is_public(config);
    gw_bucket_config_drop(config);
    return is_public ? S3_InvalidBucketAclWithObjectOwnership : S3_OK;
}

static enum s3_error read_document(struct s3 *s3, struct text *kept, const char **ret_detail)
{
    const struct kind *kind = kind_of(s3);
    struct slice document = slice_of(s3->document.data, s3->document.length);
    char element[GW_ELEMENT_MAX];
    if (kind->check != NULL)
        return kind->check(document, kept, ret_detail);
    enum s3_error error = gw_setting_read(s3->route.sub_resource, document, kept, element);
    if (error == S3_NotImplemented) {
        s3_name(s3, "Element", element);
        *ret_detail = "The bucket cannot have what the document asks for.";
    }
    return error == S3_OK && kind->section == GW_SECTION_OWNERSHIP ? check_ownership(s3, kept)
                                                                   : error;
}

void op_put_bucket_section(struct s3 *s3)
{
    struct text kept;
    const char *detail = NULL;
    text_init(&kept);
    enum gw_section section = kind_of(s3)->section;
    enum s3_error error = read_document(s3, &kept, &detail);
    if (error == S3_OK && section == GW_SECTION_LIFECYCLE)
        error = update_transitions(s3);
    if (section == GW_SECTION_PUBLIC_BLOCK)
        text_append(&kept, GW_PUBLIC_BLOCK_SUFFIX);
    if (error != S3_OK)
        s3_fail(s3, error, detail);
    else if (section != GW_SECTIONS)
        s3_update_section(s3, slice_of(kept.data, kept.length),
                          section == GW_SECTION_TAGS ? 204 : 200);
    else if (s3_require_subject(s3))
        s3_respond_empty(s3, 200);
    text_release(&kept);
}

void op_delete_bucket_section(struct s3 *s3)
{
    if (kind_of(s3)->section != GW_SECTIONS)
        s3_update_section(s3, slice_of(NULL, 0), 204);
    else if (s3_require_subject(s3))
        s3_respond_empty(s3, 204);
}
