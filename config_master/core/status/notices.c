#include "config_master/core/status/notices.h"

#include "config_master/core/leader/effects.h"

enum { NOTICES_BYTES_MAX = 512 };

void cm_notice_add(struct wire_message *message, const char *sentences)
{
    struct slice *notices = &message->u.admin_reply.notices;
    bool is_first = notices->length == 0;
    *notices = cm_message_format(message, "%.*s%s%s", (int)notices->length,
                                 is_first ? "" : (const char *)notices->data, is_first ? "" : " ",
                                 sentences);
    if (notices->length > NOTICES_BYTES_MAX)
        notices->length = NOTICES_BYTES_MAX;
}
