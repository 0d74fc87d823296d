#include "tools/gateway/s3/xml_document.h"

#include <expat.h>
#include <stdlib.h>

#include "tools/gateway/text/encode.h"

void gw_xml_stop(struct gw_xml_reading *reading)
{
    reading->is_bad = true;
    (void)XML_StopParser(reading->parser, XML_FALSE);
}

void gw_xml_refuse(struct gw_xml_reading *reading, enum s3_error error, const char *detail)
{
    if (!reading->is_bad) {
        reading->error = error;
        reading->detail = detail;
    }
    gw_xml_stop(reading);
}

void gw_xml_take_text(struct gw_xml_reading *reading, char **field)
{
    if (*field != NULL || memchr(reading->text, '\0', reading->text_length) != NULL)
        gw_xml_stop(reading);
    else
        *field = gw_copy_bytes(reading->text, reading->text_length);
}

bool gw_xml_is_at(const struct gw_xml_reading *reading, const char *path)
{
    return strcmp(reading->path, path) == 0;
}

static const char *local_name(const char *name)
{
    const char *colon = strrchr(name, ':');
    return colon == NULL ? name : colon + 1;
}

static void on_start(void *context, const XML_Char *name, const XML_Char **attributes)
{
    struct gw_xml_reading *reading = context;
    size_t length = strlen(reading->path);
    const char *local = local_name(name);
    (void)attributes;
    if (reading->depth == GW_XML_DEPTH_MAX || length + 1 + strlen(local) >= sizeof reading->path) {
        gw_xml_stop(reading);
        return;
    }
    reading->depth++;
    (void)text_format(reading->path + length, sizeof reading->path - length, "/%s", local);
    reading->text_length = 0;
    if (reading->on_open != NULL)
        reading->on_open(reading);
}

static void on_end(void *context, const XML_Char *name)
{
    struct gw_xml_reading *reading = context;
    (void)name;
    reading->text[reading->text_length] = '\0';
    reading->on_close(reading);
    char *slash = strrchr(reading->path, '/');
    if (slash != NULL)
        *slash = '\0';
    reading->depth--;
    reading->text_length = 0;
}

static void on_text(void *context, const XML_Char *bytes, int length)
{
    struct gw_xml_reading *reading = context;
    if (reading->text_length + (size_t)length >= sizeof reading->text) {
        gw_xml_stop(reading);
        return;
    }
    memcpy(reading->text + reading->text_length, bytes, (size_t)length);
    reading->text_length += (size_t)length;
}

static void on_doctype(void *context, const XML_Char *name, const XML_Char *system,
                       const XML_Char *public, int has_internal)
{
    (void)name;
    (void)system;
    (void)public;
    (void)has_internal;
    gw_xml_stop(context);
}

static bool parse(struct slice document, struct gw_xml_reading *reading)
{
    XML_Parser parser = XML_ParserCreate("UTF-8");
    if (parser == NULL)
        abort();
    reading->parser = parser;
    XML_SetUserData(parser, reading);
    XML_SetElementHandler(parser, on_start, on_end);
    XML_SetCharacterDataHandler(parser, on_text);
    XML_SetStartDoctypeDeclHandler(parser, on_doctype);
    enum XML_Status status =
        XML_Parse(parser, (const char *)document.data, (int)document.length, XML_TRUE);
    XML_ParserFree(parser);
    return status == XML_STATUS_OK && !reading->is_bad;
}

enum s3_error gw_xml_read(struct slice document, void (*on_open)(struct gw_xml_reading *reading),
                          void (*on_close)(struct gw_xml_reading *reading), void *context,
                          const char **ret_detail)
{
    *ret_detail = NULL;
    if (document.length == 0 || document.length > GW_XML_BYTES_MAX)
        return S3_MalformedXML;
    struct gw_xml_reading *reading = gw_zalloc(sizeof *reading);
    reading->on_open = on_open;
    reading->on_close = on_close;
    reading->context = context;
    reading->error = S3_MalformedXML;
    enum s3_error error = parse(document, reading) ? S3_OK : reading->error;
    *ret_detail = reading->detail;
    free(reading);
    return error;
}

bool gw_xml_read_document(struct slice document, void (*on_open)(struct gw_xml_reading *reading),
                          void (*on_close)(struct gw_xml_reading *reading), void *context)
{
    const char *ignored = NULL;
    return gw_xml_read(document, on_open, on_close, context, &ignored) == S3_OK;
}
