/* Reads the XML of S3 answers in place. Pure.
 *
 * A conforming parser cannot do this job: servers write the control characters of a key as
 * references such as &#x1;, which XML 1.0 forbids, so one such key would make its page unreadable.
 * This is not a validator, and knows neither CDATA nor namespace prefixes. */
#ifndef CATENA_TOOLS_SHARED_S3_XML_H
#define CATENA_TOOLS_SHARED_S3_XML_H

#include "base/text.h"

struct s3_xml_element {
    struct slice name;
    struct slice content; /* between its tags, not decoded */
};

/* Takes the next element off the front of *rest. False: there is none, or it is not closed. */
bool s3_xml_take(struct slice *rest, struct s3_xml_element *ret_element);
/* The content of the first element of that name at the top level of `parent`. */
bool s3_xml_child(struct slice parent, const char *name, struct slice *ret_content);
/* Whether there is such an element, with exactly that content. */
bool s3_xml_child_is(struct slice parent, const char *name, const char *value);
/* Whether those bytes occur anywhere, tags included. */
bool s3_xml_contains(struct slice document, const char *text);
/* Replaces `out` by the decoded text of that element; it is empty if there is none. */
bool s3_xml_text(struct slice parent, const char *name, struct text *out);
/* Whether the document begins with that element, even if it is cut off. */
bool s3_xml_root_is(struct slice document, const char *name);
/* Appends the text with its entities and character references resolved. */
void s3_xml_decode(struct slice content, struct text *out);

#endif
