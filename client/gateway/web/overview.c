/* SPDX-License-Identifier: MPL-2.0 */
/* Reports the facts that an administrator's overview needs in addition to the status:
 * the disks, the age of the metadata backup, and the mirrors. */
#include "client/gateway/web/manage.h"
#include "client/link/mirror_record.h"
#include "client/tool/output.h"
#include "client/tool/output_storage.h"
#include "common/units.h"

static void add_cached (const dfs_status_t *status, bool fresh, void *reply)
{
    const uint64_t age =
        fresh ? dfs_status_storage (status)->backup_age_ns : UINT64_MAX;
    json_t *disks = json_array ();
    const dfs_disk_t *disk;

    for (size_t i = 0; i < status->n_workers; i++)
        for (size_t k = 0; (disk = dfs_worker_disk (status, &status->workers[i], k));
             k++)
            json_array_append_new (disks,
                                   json_pack ("{s:o, s:s, s:o, s:o}", "worker",
                                              out_text (status->workers[i].name),
                                              "tier", out_tier_names[disk->tier],
                                              "capacity", out_number (disk->capacity),
                                              "used", out_number (disk->used)));
    json_object_set_new (reply, "disks", disks);
    json_object_set_new (reply, "backup_age_seconds",
                         age == UINT64_MAX ? json_null () : out_number (age / SEC));
}

static json_t *mirror_json (const mirror_record_t *mirror)
{
    return json_pack (
        "{s:o, s:o, s:o, s:s, s:o, s:o, s:o, s:o}", "path", out_text (mirror->path),
        "cluster", out_text (mirror->cluster), "source", out_text (mirror->source),
        "state", mirror_record_state (mirror), "as_of",
        out_optional_time (mirror->time_ns), "files_left",
        out_number (mirror->files_left), "bytes_left", out_number (mirror->bytes_left),
        "error", mirror->error ? out_text (mirror->error) : json_null ());
}

int overview_get (api_call_t *call)
{
    mirror_records_t records = {0};
    dfs_rights_t own = {0};

    if (dfs_rights (call->dfs, "/", NULL, &own, NULL, NULL, &call->err) < 0)
        return call->err.code;
    if (!own.admin)
        return fail (&call->err, DFS_EPERM, "only administrators can see the overview");
    status_cache_read (call->gateway->status_cache, add_cached, call->reply);
    if (mirror_records_load (call->dfs, &records, &call->err) < 0)
        json_object_set_new (call->reply, "mirrors_error", out_text (call->err.text));
    json_t *mirrors = json_array ();
    for (size_t i = 0; i < records.n; i++)
        if (!records.all[i].syncs_users && !records.all[i].spread)
            json_array_append_new (mirrors, mirror_json (&records.all[i]));
    json_object_set_new (call->reply, "mirrors", mirrors);
    mirror_records_clear (&records);
    return 0;
}
