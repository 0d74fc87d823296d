#include "config_master/io/plain.h"

#include <string.h>

#include "base/buf.h"
#include "base/text.h"
#include "base/tls/certificate.h"
#include "base/tls/plain.h"
#include "wire/admin.h"

enum { NAME_BYTES = 64 };

/* "libcatena 0.1.0 catena-gateway": what is behind the second space. Earlier releases do not name
 * their program. */
static void name_program(struct slice software, char out[NAME_BYTES])
{
    size_t at = 0;
    for (int spaces = 0; at < software.length && spaces < 2; at++)
        spaces += software.data[at] == ' ';
    size_t length = 0;
    for (; at < software.length && length < NAME_BYTES - 1; at++)
        out[length++] =
            software.data[at] > ' ' && software.data[at] < 0x7f ? (char)software.data[at] : '?';
    out[length] = '\0';
    if (length == 0)
        text_format(out, NAME_BYTES, "a program");
}

static void add(struct master *master, const struct transport_event *event)
{
    char program[NAME_BYTES];
    struct text line;
    const struct wire_hello *hello = &event->message.u.hello;
    const char *colon = strrchr(event->text, ':'); /* ports say nothing */
    if (event->is_proven || hello->role != WIRE_ROLE_CLIENT)
        return;
    name_program(hello->software, program);
    text_init(&line);
    text_append(&line, "%s at %.*s", program, colon == NULL ? 0 : (int)(colon - event->text),
                event->text);
    mem_free(map_put(&master->plain, event->conn, line.data));
}

void plain_note(struct master *master, const struct transport_event *event)
{
    if (event->kind == TRANSPORT_OPENED)
        add(master, event);
    else if (event->kind == TRANSPORT_CLOSED)
        mem_free(map_remove(&master->plain, event->conn));
}

bool plain_answer(struct master *master, const struct transport_event *event)
{
    const struct wire_admin *admin = &event->message.u.admin;
    if (event->message.type != WIRE_ADMIN || admin->op != WIRE_ADMIN_STATUS || !event->is_proven ||
        event->role != CERTIFICATE_OPERATOR ||
        !slice_equal(admin->name, slice_of_text(PLAIN_REQUEST)))
        return false;
    struct text lines;
    size_t cursor = 0;
    const char *line;
    text_init(&lines);
    while ((line = map_next(&master->plain, &cursor, NULL)) != NULL)
        plain_add(&lines, slice_of_text(line), PLAIN_TEXT_BYTES);
    const struct wire_message reply = {
        .type = WIRE_ADMIN_REPLY,
        .u.admin_reply = {.request = admin->request, .text = slice_of_text(text_cstr(&lines))},
    };
    (void)transport_send(master->transport, event->conn, &reply);
    text_release(&lines);
    return true;
}
