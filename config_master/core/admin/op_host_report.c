#include "config_master/core/admin/op_host_report.h"

#include "base/buf.h"
#include "config_master/core/status/host_reports.h"

void cm_op_host_report(struct cm_core *core, struct cm_request *request)
{
    struct slice texts = request->payload == NULL ? slice_of_text("") : buf_slice(request->payload);
    if (request->a > UINT32_MAX || request->b > texts.length) {
        cm_request_reply(core, request, ERR_INVALID, 0, 0, "the host's report is malformed");
        return;
    }
    cm_host_reports_take(core, (uint32_t)request->a, request->conn,
                         slice_of(texts.data, request->b),
                         slice_of(texts.data + request->b, texts.length - request->b));
    cm_request_reply(core, request, ERR_OK, 0, 0, "%s", "");
}
