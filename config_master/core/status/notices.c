#include "config_master/core/status/notices.h"

#include "config_master/core/leader/effects.h"

enum { NOTICES_BYTES_MAX = 512 };

static void drop_last_sentence(struct slice *text)
{
    do
        text->length--;
    while (text->length > 0 && memcmp(text->data + text->length - 1, ". ", 2) != 0);
}

void cm_notice_add(struct wire_message *message, const char *sentences)
{
    struct slice *notices = &message->u.admin_reply.notices;
    bool is_first = notices->length == 0;
    *notices = cm_message_format(message, "%.*s%s%s", (int)notices->length,
                                 is_first ? "" : (const char *)notices->data, is_first ? "" : " ",
                                 sentences);
    while (notices->length > NOTICES_BYTES_MAX)
        drop_last_sentence(notices);
}
