/* SPDX-License-Identifier: MPL-2.0 */
/* Builds the JSON that doc/reference/json.md describes for buckets and versions. */
#include "client/tool/admin/buckets.h"

#include "client/tool/output.h"

const char *const versioning_names[] = {"off", "enabled", "suspended"};
const char *const retention_mode_names[] = {"none", "governance", "compliance"};

static json_t *optional_number (uint64_t number)
{
    return number ? out_number (number) : json_null ();
}

static json_t *rule_json (const dfs_rule_t *rule)
{
    json_t *tags = json_array ();

    for (size_t i = 0; i < rule->n_tags; i++)
        json_array_append_new (tags, json_pack ("{s:o, s:o}", "key",
                                                out_text (rule->tags[i].key), "value",
                                                out_text (rule->tags[i].value)));
    return json_pack (
        "{s:o, s:b, s:o, s:o, s:o, s:o, s:o, s:o, s:b, s:o, s:o, s:o}", "id",
        out_text (rule->id ? rule->id : ""), "enabled", !rule->disabled, "prefix",
        out_text (rule->prefix ? rule->prefix : ""), "tags", tags, "larger_than",
        rule->has_size_above ? out_number (rule->size_above) : json_null (),
        "smaller_than", optional_number (rule->size_below), "expire_days",
        optional_number (rule->expire_days), "expire_date",
        out_optional_time (rule->expire_date_ns), "expire_markers",
        rule->expire_markers, "noncurrent_days",
        optional_number (rule->noncurrent_days), "keep_noncurrent",
        optional_number (rule->keep_noncurrent), "abort_upload_days",
        optional_number (rule->abort_upload_days));
}

const char *const event_kind_names[] = {"put",    "post",   "copy", "multipart",
                                        "delete", "marker", NULL};

static json_t *notifications_json (const dfs_bucket_t *settings)
{
    json_t *all = json_array ();

    for (size_t i = 0; i < settings->n_notifications; i++) {
        const dfs_notification_t *rule = &settings->notifications[i];
        json_t *events = json_array ();

        for (int bit = 0; event_kind_names[bit]; bit++)
            if (rule->kinds >> bit & 1)
                json_array_append_new (events, json_string (event_kind_names[bit]));
        json_array_append_new (
            all,
            json_pack ("{s:o, s:o, s:o, s:o, s:o}", "id", out_text (rule->id), "target",
                       out_text (rule->target), "events", events, "prefix",
                       out_text (rule->prefix), "suffix", out_text (rule->suffix)));
    }
    return all;
}

json_t *bucket_json (const bucket_path_t *at)
{
    const dfs_bucket_t *settings = &at->settings;
    json_t *rules = json_array (), *retention = NULL;

    for (size_t i = 0; i < settings->n_rules; i++)
        json_array_append_new (rules, rule_json (&settings->rules[i]));
    if (settings->default_mode != DFS_RETENTION_NONE)
        retention = json_pack ("{s:s, s:o, s:o}", "mode",
                               retention_mode_names[settings->default_mode], "days",
                               optional_number (settings->default_days), "years",
                               optional_number (settings->default_years));
    return json_pack (
        "{s:o, s:s, s:b, s:o?, s:o, s:b, s:o, s:o, s:o}", "path", out_text (at->bucket),
        "versioning", versioning_names[settings->versioning], "object_lock",
        settings->object_lock, "default_retention", retention, "rules", rules,
        "labeling", settings->labeling, "versions", out_number (at->usage.versions),
        "version_bytes", out_number (at->usage.version_bytes), "notifications",
        notifications_json (settings));
}

json_t *bucket_lock_json (const dfs_object_lock_t *lock)
{
    if (lock->mode == DFS_RETENTION_NONE && !lock->legal_hold)
        return json_null ();
    return json_pack ("{s:s, s:o, s:b}", "mode", retention_mode_names[lock->mode],
                      "until", out_optional_time (lock->until_ns), "legal_hold",
                      lock->legal_hold);
}

json_t *bucket_version_json (const bucket_version_t *version)
{
    const dfs_version_info_t *info = &version->info;

    return json_pack ("{s:o, s:o, s:o, s:b, s:b, s:o, s:o, s:o}", "path",
                      out_text (version->path), "key", out_text (version->key),
                      "version_id", out_text (info->id), "latest", info->latest,
                      "delete_marker", info->marker, "size",
                      out_number (version->attr->size), "written",
                      out_optional_time (version->attr->written_ns), "lock",
                      bucket_lock_json (&info->lock));
}
