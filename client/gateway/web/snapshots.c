/* SPDX-License-Identifier: MPL-2.0 */
/* Lists, creates, deletes and restores snapshots. files.c reads their contents. */
#include "client/gateway/web/manage.h"
#include "client/lib/dfs_bucket.h"
#include "client/tool/output.h"
#include "common/units.h"

static int add_snapshot (const dfs_snapshot_t *snapshot, void *arg)
{
    json_array_append_new (
        arg,
        json_pack (
            "{s:o, s:o, s:o, s:b, s:o, s:o}", "name", out_text (snapshot->name), "time",
            out_optional_time (snapshot->time_ns), "user", out_text (snapshot->user),
            "partial", snapshot->n_policies > 0, "seconds_left",
            snapshot->left_ns == UINT64_MAX ? json_null ()
                                            : out_number (snapshot->left_ns / SEC),
            "seconds_locked", out_number (snapshot->locked_ns / SEC)));
    return 0;
}

int snapshots_list (api_call_t *call)
{
    json_t *list = json_array ();

    json_object_set_new (call->reply, "snapshots", list);
    return dfs_snapshots (call->dfs, add_snapshot, list, &call->err);
}

int snapshots_create (api_call_t *call)
{
    const char *lifetime = api_param (call, "for");
    dfs_snapshot_options_t options = {0};
    uint64_t version;

    if (*lifetime && units_parse_duration (lifetime, &options.for_ns, &call->err) < 0)
        return call->err.code;
    return dfs_snapshot_create (call->dfs, api_param (call, "name"), &options, &version,
                                &call->err);
}

int snapshots_remove (api_call_t *call)
{
    return dfs_snapshot_remove (call->dfs, api_param (call, "name"), &call->err);
}

int snapshots_restore (api_call_t *call)
{
    dfs_restore_report_t report = {0};
    dfs_moment_t moment;

    if (dfs_moment (call->dfs, api_param (call, "at"), &moment, &call->err) < 0)
        return call->err.code;
    const dfs_restore_options_t options = {
        .at = moment.version,
        .flags = (*api_param (call, "dry-run") ? DFS_RESTORE_DRY_RUN : 0) |
                 (*api_param (call, "permissions") ? DFS_RESTORE_PERMISSIONS : 0),
        .report = &report};
    int rc =
        dfs_restore (call->dfs, api_param (call, "path"), &options, NULL, &call->err);
    uint64_t missing;
    if (rc == 0 && options.flags & DFS_RESTORE_DRY_RUN)
        json_object_set_new (call->reply, "missing_versions",
                             dfs_versions_missing (call->dfs, api_param (call, "path"),
                                                   options.at, &missing, NULL) == 0
                                 ? out_number (missing)
                                 : json_null ());
    json_object_set_new (call->reply, "recovered", out_number (report.back));
    json_object_set_new (call->reply, "reverted", out_number (report.changed));
    json_object_set_new (call->reply, "deleted", out_number (report.gone));
    json_object_set_new (call->reply, "permissions", out_number (report.permissions));
    return rc;
}
