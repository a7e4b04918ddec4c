/* SPDX-License-Identifier: MPL-2.0 */
/* Converts between paths and keys with the rules of msgs/key_path.h. */
#include "client/tool/buckets.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/tool/output.h"
#include "common/memory.h"
#include "msgs/key_path.h"
#include "msgs/path.h"
#include "msgs/reason.h"

const char *const versioning_names[] = {"off", "enabled", "suspended"};
const char *const retention_mode_names[] = {"none", "governance", "compliance"};

/* --- paths and keys --- */

/* Returns the path of the file of KEY, with SEPARATOR behind the bucket. */
static char *path_of (const char *bucket, const char *separator, const char *key)
{
    bool folder;
    char *name = key_path_encode (key, &folder);
    char *path = memory_printf ("%s%s%s%s", bucket[1] ? bucket : "", separator, name,
                                folder ? "/" OBJECT_SLASH : "");

    free (name);
    return path;
}

/* Cuts the last name off PATH. Returns false for the root. */
static bool cut_name (char *path)
{
    char *slash = strrchr (path, '/');

    if (!path[1])
        return false;
    slash[slash == path] = 0;
    return true;
}

/* Cuts names off DIR until it is the directory INODE. */
static int climb_to (dfs_t *dfs, char *dir, uint64_t inode, dfs_error_t *err)
{
    do {
        dfs_attr_t attr;
        const int rc = dfs_at_stat (dfs, (dfs_at_t){0, dir}, true, &attr, err);
        if (rc < 0 || attr.inode == inode)
            return rc;
    } while (cut_name (dir));
    return fail (
        err, DFS_EINVAL,
        "the path enters its bucket through a symbolic link: use the real path");
}

int bucket_find (dfs_t *dfs, const char *path, bucket_path_t *out, dfs_error_t *err)
{
    dfs_error_t why = {0};
    int rc;

    *out = (bucket_path_t){.bucket = memory_strdup (path)};
    do
        rc = dfs_bucket_get (dfs, (dfs_at_t){0, out->bucket}, &out->settings, &why);
    while ((rc == DFS_ENOENT || rc == DFS_ENOTDIR) && cut_name (out->bucket));
    if (rc == 0 && out->settings.inode &&
        (rc = climb_to (dfs, out->bucket, out->settings.inode, &why)) == 0) {
        const char *rel = path + strlen (out->bucket);
        out->key = *rel ? key_path_decode (rel + 1) : memory_strdup ("");
        rc = out->key ? 1 : fail (&why, DFS_EINVAL, "no object key has this path");
    }
    if (rc > 0) {
        out->object = path_of (out->bucket, "//", out->key);
        dfs_usage (dfs, (dfs_at_t){out->settings.inode, ""}, &out->usage, NULL);
    } else
        bucket_path_clear (out);
    return rc < 0 ? fail_from (err, rc, &why) : rc;
}

int bucket_find_versioned (dfs_t *dfs, const char *path, bucket_path_t *out,
                           dfs_error_t *err)
{
    const int rc = bucket_find (dfs, path, out, err);

    if (rc < 0 || out->settings.versioning != DFS_VERSIONING_OFF)
        return rc < 0 ? rc : 0;
    bucket_path_clear (out);
    return fail (err, DFS_EINVAL,
                 "is not in a bucket with versioning; 'dfs-client history' shows the "
                 "earlier states of other files");
}

void bucket_path_clear (bucket_path_t *self)
{
    free (self->bucket);
    free (self->key);
    free (self->object);
    dfs_bucket_clear (&self->settings);
    *self = (bucket_path_t){0};
}

char *bucket_version_name (const char *path, const char *id)
{
    return id ? memory_printf ("%s (version %s)", path, id) : memory_strdup (path);
}

/* --- listing --- */

/* Lists the keys that begin with PREFIX, or only the key PREFIX if EXACT is set. */
static int list_keys (dfs_t *dfs, const char *bucket, const char *prefix, bool exact,
                      bucket_version_f *each, void *arg, dfs_error_t *err)
{
    const dfs_objects_options_t options = {.prefix = prefix, .page = exact ? 256 : 0};
    dfs_dir_t *dir = dfs_versions_open (dfs, bucket, &options, NULL, err);
    const dfs_entry_t *entry;
    int rc = dir ? 0 : err->code;

    while (rc == 0 && (rc = dfs_dir_read (dir, &entry, err)) > 0) {
        rc = 0;
        if (exact && strcmp (entry->path, prefix) != 0)
            break;
        if (S_ISDIR (
                entry->attr.mode)) /* S3 shows it as a key, but it has no version */
            continue;
        char *path = path_of (bucket, "/", entry->path);
        char *object = path_of (bucket, "//", entry->path);
        bucket_version_t version = {
            .key = entry->path, .path = path, .object = object, .attr = &entry->attr};
        dfs_dir_version (dir, &version.info);
        rc = each (&version, arg);
        free (object);
        free (path);
    }
    dfs_dir_close (&dir);
    return rc == DFS_ENOENT ? 0 : rc;
}

int bucket_versions (dfs_t *dfs, const bucket_path_t *at, bool recursive,
                     bucket_version_f *each, void *arg, dfs_error_t *err)
{
    int rc = *at->key ? list_keys (dfs, at->bucket, at->key, true, each, arg, err) : 0;

    if (rc != 0 || !recursive)
        return rc;
    char *prefix = memory_printf ("%s%s", at->key, *at->key ? "/" : "");
    rc = list_keys (dfs, at->bucket, prefix, false, each, arg, err);
    free (prefix);
    return rc;
}

/* --- JSON --- */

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
