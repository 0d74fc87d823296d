/* ListSnapshots, CreateSnapshot and DeleteSnapshot, which are extensions of S3. */
#include <stdlib.h>

#include "tools/gateway/auth/snapshots.h"
#include "tools/gateway/response/respond.h"
#include "tools/gateway/s3/xml.h"
#include "tools/gateway/state/op.h"
#include "tools/gateway/text/dates.h"

/* The caller has synchronized the table of buckets. */
static void append_snapshot(const struct s3 *s3, const struct catena_snapshot *snapshot,
                            struct text *out)
{
    char time[GW_TIME_SIZE];
    struct gw_snapshot names;
    gw_snapshot_init(s3->route.bucket, snapshot->name, &names);
    gw_xml_element(out, "Name", snapshot->name);
    /* A client that was given this name would back up the wrong data. */
    if (!gw_bucket_table_has(s3->gateway->buckets, names.alias, UINT64_MAX))
        gw_xml_element(out, "Alias", names.alias);
    gw_xml_element(out, "CreationDate", gw_iso_time_format(snapshot->created_ms, time));
    if (snapshot->is_locked)
        gw_xml_element(out, "LockedUntil", gw_iso_time_format(snapshot->locked_until_ms, time));
    gw_xml_element(out, "Scheduled", snapshot->is_scheduled ? "true" : "false");
}

static void respond_list(struct s3 *s3, const struct catena_snapshot *snapshots, size_t count)
{
    struct text out = {0};
    gw_xml_open_root(&out, "ListSnapshotsResult");
    gw_xml_element(&out, "Bucket", s3->route.bucket);
    for (size_t i = 0; i < count; i++) {
        gw_xml_open(&out, "Snapshot");
        append_snapshot(s3, &snapshots[i], &out);
        gw_xml_close(&out, "Snapshot");
    }
    gw_xml_close(&out, "ListSnapshotsResult");
    s3_respond_xml(s3, &out);
}

void op_list_snapshots(struct s3 *s3)
{
    struct catena_client *client = s3->gateway->client;
    struct catena_snapshot *snapshots = NULL;
    size_t count = 0;
    if (s3->key == NULL) { /* a policy may allow "s3:List*" to everyone */
        s3_fail(s3, S3_AccessDenied, NULL);
        return;
    }
    enum catena_status status = catena_snapshot_list(client, s3->route.bucket, &snapshots, &count);
    if (status == CATENA_OK)
        status = gw_bucket_table_sync(s3->gateway->buckets);
    if (status == CATENA_OK)
        respond_list(s3, snapshots, count);
    else
        s3_fail_status(s3, status);
    free(snapshots);
}

/* NULL: the request is answered. */
static const char *require_name(struct s3 *s3)
{
    const char *name = s3_snapshot_name(s3);
    if (name == NULL)
        s3_fail(s3, S3_InvalidArgument, "snapshotName must have " SNAPSHOT_NAME_RULE ".");
    return name;
}

static void fail_creation(struct s3 *s3, enum catena_status status)
{
    if (status == CATENA_EXISTS)
        s3_fail(s3, S3_SnapshotAlreadyExists, NULL);
    else if (status == CATENA_TOO_LARGE)
        s3_fail(s3, S3_TooManySnapshots, NULL);
    else if (status == CATENA_TIMEOUT)
        s3_fail(s3, S3_ServiceUnavailable,
                "No snapshot was taken, because a part of the cluster did not answer in time. "
                "Check catena status, and try again.");
    else
        s3_fail_configuration(s3, status);
}

void op_create_snapshot(struct s3 *s3)
{
    struct catena_client *client = s3->gateway->client;
    struct catena_snapshot snapshot;
    const char *name = require_name(s3);
    if (name == NULL)
        return;
    enum catena_status status = gw_bucket_table_sync(s3->gateway->buckets);
    if (status == CATENA_OK)
        status = catena_snapshot_create(client, s3->route.bucket, name, 0, &snapshot);
    if (status == CATENA_OK) {
        struct text out = {0};
        gw_xml_open_root(&out, "Snapshot");
        append_snapshot(s3, &snapshot, &out);
        gw_xml_close(&out, "Snapshot");
        s3_respond_xml(s3, &out);
    } else {
        fail_creation(s3, status);
    }
}

void op_delete_snapshot(struct s3 *s3)
{
    const char *name = require_name(s3);
    if (name == NULL)
        return;
    enum catena_status status = catena_snapshot_delete(s3->gateway->client, s3->route.bucket, name);
    if (status == CATENA_OK)
        s3_respond_empty(s3, 204);
    else if (status == CATENA_NO_BUCKET)
        s3_fail(s3, S3_NoSuchSnapshot, NULL);
    else if (status == CATENA_PROTECTED)
        s3_fail(s3, S3_ObjectProtected,
                "The snapshot is locked. It can be deleted after its LockedUntil date.");
    else
        s3_fail_configuration(s3, status);
}
