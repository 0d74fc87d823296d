/* Converts the settings of a source bucket into the sections that a gateway would store. Pure. */
#ifndef CATENA_TOOLS_CATENA_IMPORT_DOCUMENTS_H
#define CATENA_TOOLS_CATENA_IMPORT_DOCUMENTS_H

#include "tools/gateway/s3/tagging.h"
#include "tools/shared/bucket_document.h"

struct import_conversion {
    struct slice document;
    const char *source_bucket;
    const char *target_bucket;
    struct text section; /* empty: there is nothing to store */
    struct text lost;    /* what could not be converted, and why; empty: nothing */
    bool is_public;      /* a policy that grants something to everybody */
};
void import_conversion_release(struct import_conversion *conversion);
/* Compares two converted sections. The order of tags and of the lists in a policy does not count;
 * MinIO changes it from answer to answer. */
bool import_sections_equal(enum gw_section section, const struct text *a, const struct text *b);

/* As gw_tags_from_xml(), but leaves out the tags that only AWS may set, and says so in `reserved`.
 */
enum s3_error import_tags_read(struct slice document, size_t count_max, struct gw_tags *ret_tags,
                               struct text *reserved, const char **ret_detail);

#define IMPORT_ACL_ADVICE "it has grants beyond the owner's; use a bucket policy or access keys"
/* Of a bucket or an object. The document may be empty. */
bool import_acl_has_grants(struct slice document);

struct import_setting {
    const char *name;        /* of the sub-resource */
    enum gw_section section; /* GW_SECTIONS: it is only reported */
    void (*convert)(struct import_conversion *conversion);
};
/* In the order in which they are applied. */
extern const struct import_setting import_settings[];
extern const size_t import_setting_count;

#endif
