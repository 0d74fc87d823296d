#include "config_master/core/status/host_reports.h"

#include "config_master/core/leader/context.h"
#include "config_master/core/status/context.h"
#include "config_master/core/status/notices.h"

enum { REPORT_LIFETIME_US = 30000000, ALARMS_BYTES_MAX = 600 };

static bool is_current(const struct cm_core *core, const struct cm_host_report *report)
{
    return core->now_us < report->until_us &&
           (report->host != 0 || map_get(&core->conns, report->conn) != NULL);
}

static bool has_alarms(const struct cm_core *core, const struct cm_host_report *report)
{
    return is_current(core, report) && report->alarms[0] != '\0';
}

/* The host's own, or a free one. Failing that, an alarm takes the place of a notice. */
static struct cm_host_report *find_slot(struct cm_core *core, uint32_t host, uint64_t conn,
                                        bool is_alarm)
{
    struct cm_host_report *found = NULL;
    for (size_t i = 0; i < CM_HOST_REPORTS; i++) {
        struct cm_host_report *report = &core->status->hosts[i];
        if (report->host == host && report->conn == conn)
            return report;
        if (!is_current(core, report) || (found == NULL && is_alarm && !has_alarms(core, report)))
            found = report;
    }
    return found;
}

static void copy_line(char out[CM_HOST_TEXT_SIZE], struct slice text)
{
    size_t length = text.length < CM_HOST_TEXT_SIZE ? text.length : CM_HOST_TEXT_SIZE - 1;
    for (size_t i = 0; i < length; i++)
        out[i] = (char)(text.data[i] < ' ' ? ' ' : text.data[i]);
    out[length] = '\0';
}

void cm_host_reports_take(struct cm_core *core, uint32_t host, uint64_t conn, struct slice alarms,
                          struct slice notices)
{
    conn = host == 0 ? conn : 0;
    struct cm_host_report *report = find_slot(core, host, conn, alarms.length > 0);
    if (report == NULL)
        return;
    report->host = host;
    report->conn = conn;
    report->until_us = alarms.length + notices.length == 0 ? 0 : core->now_us + REPORT_LIFETIME_US;
    copy_line(report->alarms, alarms);
    copy_line(report->notices, notices);
}

void cm_host_reports_print_alarms(const struct cm_core *core, struct text *text)
{
    uint32_t more = 0;
    for (size_t i = 0; i < CM_HOST_REPORTS; i++) {
        const struct cm_host_report *report = &core->status->hosts[i];
        if (!has_alarms(core, report))
            continue;
        if (text->length + strlen(report->alarms) > ALARMS_BYTES_MAX)
            more++;
        else
            text_append(text, "%s ", report->alarms);
    }
    if (more > 0)
        text_append(text, "%u more host(s) report an alarm: see their logs. ", more);
}

/* What concerns the whole cluster is reported by every host. */
static bool is_repeated(const struct cm_core *core, size_t index)
{
    const struct cm_host_report *hosts = core->status->hosts;
    for (size_t i = 0; i < index; i++)
        if (is_current(core, &hosts[i]) && strcmp(hosts[i].notices, hosts[index].notices) == 0)
            return true;
    return false;
}

void cm_host_reports_add_notices(const struct cm_core *core, struct wire_message *message)
{
    for (size_t i = 0; i < CM_HOST_REPORTS; i++) {
        const struct cm_host_report *report = &core->status->hosts[i];
        if (is_current(core, report) && report->notices[0] != '\0' && !is_repeated(core, i))
            cm_notice_add(message, report->notices);
    }
}
