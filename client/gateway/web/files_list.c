/* SPDX-License-Identifier: MPL-2.0 */
/* Lists a folder page by page. The first page also describes the folder itself. */
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/gateway/web/files.h"
#include "client/lib/dfs_encryption.h"
#include "client/lib/internal.h"
#include "client/tool/admin/bucket_remove.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "msgs/path.h"

typedef struct listing {
    const char *path, *after;
    uint64_t limit;
    json_t *entries;
    bool more;
    dfs_attr_t folder;
} listing_t;

static json_t *stamp_json (const dfs_attr_t *folder)
{
    return json_sprintf ("%" PRIx64 "-%" PRIx64 "-%" PRIx64, folder->inode,
                         (uint64_t)folder->ctime_ns, folder->below_bytes);
}

int files_stamp (api_call_t *call)
{
    char path[PATH_MAX_LEN + 1];
    dfs_attr_t folder;

    if (api_param_path (call, "path", path) < 0 ||
        dfs_at_stat (call->dfs, (dfs_at_t){0, path}, true, &folder, &call->err) < 0)
        return call->err.code;
    json_object_set_new (call->reply, "stamp", stamp_json (&folder));
    return 0;
}

static json_t *stat_json (const char *path, const dfs_stat_t *st)
{
    json_t *o = out_stat_json (path, st);
    const char *type = st->type == DFS_FILE ? files_media_type (path) : NULL;

    json_object_set_new (o, "ref", api_ref (path));
    if (type)
        json_object_set_new (o, "media_type", json_string (type));
    return o;
}

json_t *files_entry_json (const char *path, const dfs_entry_t *entry)
{
    const dfs_attr_t *attr = &entry->attr;
    const dfs_stat_t st = {.type = S_ISREG (attr->mode)   ? DFS_FILE
                                   : S_ISDIR (attr->mode) ? DFS_DIRECTORY
                                   : S_ISLNK (attr->mode) ? DFS_SYMLINK
                                                          : DFS_SPECIAL,
                           .size = attr->size,
                           .mtime_ns = (uint64_t)attr->mtime_ns,
                           .version = attr->version,
                           .target = (char *)(uintptr_t)entry->target};
    json_t *o = stat_json (path, &st);

    if (st.type == DFS_DIRECTORY && attr->below_bytes > 0)
        json_object_set_new (o, "below", out_number (attr->below_bytes));
    json_object_set_new (o, "written_at", out_optional_time (attr->written_ns));
    return o;
}

/* Returns the path of NAME if it belongs on the page. The caller frees it. */
static char *admit (listing_t *self, const char *name)
{
    if (files_is_hidden (self->path, name) || strcmp (name, self->after) <= 0)
        return NULL;
    self->more = json_array_size (self->entries) == self->limit;
    return self->more ? NULL : files_path_in (self->path, name);
}

/* Format level 1 has only dfs_list, which always starts at the first name. */
static int add_stat (const char *name, const dfs_stat_t *st, void *arg)
{
    listing_t *self = arg;
    char *path = admit (self, name);

    if (path)
        json_array_append_new (self->entries, stat_json (path, st));
    free (path);
    return self->more;
}

static int read_page (dfs_t *dfs, listing_t *self, dfs_error_t *err)
{
    const dfs_dir_options_t options = {.after = *self->after ? self->after : NULL,
                                       .page = self->limit + 1};
    dfs_dir_t *dir = dfs_dir_open (dfs, (dfs_at_t){0, self->path}, &options, err);
    const dfs_entry_t *entry;
    int rc = dir ? dfs_dir_stat (dir, &self->folder, err) : err->code;

    while (rc >= 0 && !self->more && (rc = dfs_dir_read (dir, &entry, err)) > 0) {
        char *path = admit (self, entry->path);
        if (!path)
            continue;
        json_t *o = files_entry_json (path, entry);
        if (S_ISDIR (entry->attr.mode) && entry->attr.key_id != self->folder.key_id)
            json_object_set_new (o, "encrypted", json_true ());
        const Dfs__Attr *wire = dir_wire_attr (dir);
        if (wire->closed || wire->shares_hash)
            json_object_set_new (o, "sharing",
                                 json_string (wire->closed ? "private" : "shared"));
        json_array_append_new (self->entries, o);
        free (path);
    }
    dfs_dir_close (&dir);
    return rc == DFS_EVERSION ? dfs_list (dfs, self->path, NULL, add_stat, self, err)
                              : rc;
}

static int add_quota (const dfs_quota_t *quota, void *list)
{
    const dfs_usage_t *usage = &quota->usage;

    json_array_append_new (
        list,
        json_pack ("{s:o, s:o, s:o, s:o, s:o}", "ref",
                   quota->inode && quota->path ? api_ref (quota->path) : json_null (),
                   "bytes", out_number (usage->bytes), "files",
                   out_number (usage->files + usage->directories + usage->others),
                   "quota_bytes", out_number (usage->quota_bytes), "quota_files",
                   out_number (usage->quota_files)));
    return 0;
}

json_t *files_quotas_json (dfs_t *dfs, const char *path)
{
    json_t *list = json_array ();

    dfs_quotas (dfs, (dfs_at_t){0, path}, add_quota, list, NULL);
    return list;
}

/* A user may list a folder that only leads to shared ones, but gets no facts about it.
 */
static void describe_folder (dfs_t *dfs, const char *path, json_t *o)
{
    dfs_key_info_t key;
    dfs_rights_t rights = {0};
    bucket_path_t at;

    if (dfs_key_info (dfs, (dfs_at_t){0, path}, &key, NULL) == 0 &&
        key.kind != DFS_KEY_NONE)
        json_object_set_new (
            o, "encryption",
            json_string (key.kind == DFS_KEY_MANAGED ? "managed" : "end-to-end"));
    if (bucket_find (dfs, path, &at, NULL) > 0)
        json_object_set_new (o, "bucket", bucket_json (&at));
    bucket_path_clear (&at);
    if (dfs_rights (dfs, path, NULL, &rights, NULL, NULL, NULL) == DFS_EVERSION)
        rights.right = DFS_RIGHT_WRITE; /* format level 1 has no permissions */
    json_object_set_new (o, "may_manage",
                         json_boolean (rights.right == DFS_RIGHT_MANAGE));
    if (rights.in_mirror && rights.right > DFS_RIGHT_READ)
        rights.right = DFS_RIGHT_READ;
    json_object_set_new (o, "right", json_string (permission_names[rights.right]));
    json_object_set_new (o, "quotas", files_quotas_json (dfs, path));
}

static void send_listing (dfs_t *dfs, request_t *request, const char *path)
{
    char *after = api_query (request, "after"), *limit = api_query (request, "limit");
    listing_t self = {path, after, FILES_MAX_LISTED, json_array (), false, {0}};
    json_t *o = json_pack ("{s:o}", "entries", self.entries);
    dfs_error_t err = {0};
    int rc = *limit ? api_number (limit, "limit", &self.limit, &err) : 0;

    if (rc == 0 &&
        (self.limit == 0 || self.limit > FILES_MAX_LISTED || strlen (after) > NAME_MAX))
        rc = fail (&err, DFS_EINVAL,
                   "'limit' must be 1 to %d, and 'after' must be a name",
                   FILES_MAX_LISTED);
    if (rc == 0)
        rc = read_page (dfs, &self, &err);
    if (rc >= 0 && !*after)
        describe_folder (dfs, path, o);
    json_object_set_new (o, "stamp", stamp_json (&self.folder));
    json_object_set_new (o, "more", json_boolean (self.more));
    if (rc < 0) {
        json_decref (o);
        api_reply_error (request, &err);
    } else
        api_reply_json (request, 200, o);
    free (after);
    free (limit);
}

void files_list (const gateway_t *gateway, request_t *request, const char *path)
{
    files_read_at (gateway, request, path, send_listing);
}
