/* One pass over an XML document with expat, for the readers of particular documents: the path of
 * the open elements (without name spaces) and the text of the innermost. A DOCTYPE is refused, so
 * there are no entities to expand; depth and the text of one element are bounded. */
#ifndef CATENA_TOOLS_GATEWAY_S3_XML_DOCUMENT_H
#define CATENA_TOOLS_GATEWAY_S3_XML_DOCUMENT_H

#include "base/daemon/args.h"
#include "tools/gateway/s3/error.h"

enum { GW_XML_BYTES_MAX = 8 << 20, GW_XML_DEPTH_MAX = 16, GW_XML_TEXT_MAX = 8192 };

struct gw_xml_reading {
    void *parser;                     /* expat's */
    char path[GW_XML_DEPTH_MAX * 40]; /* "/Delete/Object/Key" */
    unsigned depth;
    char text[GW_XML_TEXT_MAX];
    size_t text_length;
    bool is_bad;
    enum s3_error error;                              /* of the first refusal */
    const char *detail;                               /* likewise; may be NULL */
    void (*on_open)(struct gw_xml_reading *reading);  /* NULL: not wanted */
    void (*on_close)(struct gw_xml_reading *reading); /* path and text of what closes */
    void *context;
};

/* Calls on_open and on_close for each element. False: empty, not well-formed, over the bounds, or
 * stopped. */
bool gw_xml_read_document(struct slice document, void (*on_open)(struct gw_xml_reading *reading),
                          void (*on_close)(struct gw_xml_reading *reading), void *context);
/* The same for readers that say why they refuse: S3_OK, the error and detail of gw_xml_refuse(), or
 * else S3_MalformedXML. */
enum s3_error gw_xml_read(struct slice document, void (*on_open)(struct gw_xml_reading *reading),
                          void (*on_close)(struct gw_xml_reading *reading), void *context,
                          const char **ret_detail);
/* From a callback: the document is refused. The first reason counts. */
void gw_xml_refuse(struct gw_xml_reading *reading, enum s3_error error, const char *detail);
/* Likewise, as malformed. */
void gw_xml_stop(struct gw_xml_reading *reading);
/* Keeps the text of an element that may come once, in *field, which the caller frees. If that is
 * set already, the document is refused as malformed. */
void gw_xml_take_text(struct gw_xml_reading *reading, char **field);
bool gw_xml_is_at(const struct gw_xml_reading *reading, const char *path);

#endif
