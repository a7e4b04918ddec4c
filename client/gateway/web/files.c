/* SPDX-License-Identifier: MPL-2.0 */
/* The handlers that list, download, upload, rename and remove files. */
#include "client/gateway/web/files.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/gateway/http/send.h"
#include "client/gateway/web/api.h"
#include "client/lib/dfs_encryption.h"
#include "client/tool/bucket_remove.h"
#include "client/tool/output.h"

#define OWN_DIR ".dfs" /* the system directory, which holds no user files */
#define PIECE   (256 * 1024)

void files_attach (request_t *request, const char *path, const char *suffix)
{
    const char *name = strrchr (path, '/') + 1;
    char *encoded = url_encode (*name ? name : "files", false);
    reply_field (request, "Content-Disposition", "attachment; filename*=UTF-8''%s%s",
                 encoded, suffix);
    /* A browser must never execute or render stored content. */
    reply_field (request, "Content-Type", "application/octet-stream");
    free (encoded);
}

/* --- reading --- */

typedef struct listing {
    const char *path;
    json_t *entries;
    bool more, folders;
} listing_t;

static char *path_in (const char *directory, const char *name)
{
    char *path = NULL;
    if (asprintf (&path, "%s/%s", directory[1] ? directory : "", name) < 0)
        abort ();
    return path;
}

bool files_is_hidden (const char *directory, const char *name)
{
    return !directory[1] && strcmp (name, OWN_DIR) == 0;
}

static int list_one (const char *name, const dfs_stat_t *st, void *arg)
{
    listing_t *listing = arg;
    if (files_is_hidden (listing->path, name))
        return 0;
    if (json_array_size (listing->entries) == FILES_MAX_LISTED) {
        listing->more = true;
        return 1;
    }
    char *path = path_in (listing->path, name);
    json_t *o = out_stat_json (path, st);
    /* "ref" is the exact path, percent-encoded, because JSON cannot hold arbitrary
     * bytes. */
    char *ref = url_encode (path, true);
    json_object_set_new (o, "ref", json_string (ref));
    json_array_append_new (listing->entries, o);
    listing->folders = listing->folders || st->type == DFS_DIRECTORY;
    free (ref);
    free (path);
    return 0;
}

/* Adds the total size below each folder for which the brokers track it, and marks the
 * folders whose key is not KEY_ID. Both listings are sorted by name. */
static void describe_folders (dfs_t *dfs, const listing_t *listing, uint64_t key_id)
{
    dfs_dir_t *dir = dfs_dir_open (dfs, (dfs_at_t){0, listing->path}, NULL, NULL);
    const dfs_entry_t *entry;
    size_t at = 0, n = json_array_size (listing->entries);
    while (dir && at < n && dfs_dir_read (dir, &entry, NULL) > 0) {
        const bool own_key = entry->attr.key_id != key_id;
        if (!S_ISDIR (entry->attr.mode) || (entry->attr.below_bytes == 0 && !own_key))
            continue;
        char *path = path_in (listing->path, entry->path),
             *ref = url_encode (path, true);
        for (size_t i = at; i < n; i++) {
            json_t *o = json_array_get (listing->entries, i);
            if (strcmp (json_string_value (json_object_get (o, "ref")), ref) != 0)
                continue;
            if (entry->attr.below_bytes > 0)
                json_object_set_new (o, "below", out_number (entry->attr.below_bytes));
            if (own_key)
                json_object_set_new (o, "encrypted", json_true ());
            at = i + 1;
            break;
        }
        free (ref);
        free (path);
    }
    dfs_dir_close (&dir);
}

static void send_listing (dfs_t *dfs, request_t *request, const char *path)
{
    dfs_error_t err = {0};
    listing_t listing = {.path = path, .entries = json_array ()};
    int rc = dfs_list (dfs, path, NULL, list_one, &listing, &err);
    if (rc < 0) {
        json_decref (listing.entries);
        api_reply_error (request, &err);
        return;
    }
    dfs_key_info_t key;
    /* A user may list a folder that only leads to shared ones, but not get its key. */
    dfs_attr_t attr = {0};
    if (dfs_key_info (dfs, (dfs_at_t){0, path}, &key, NULL) < 0 &&
        dfs_at_stat (dfs, (dfs_at_t){0, path}, true, &attr, NULL) == 0)
        key.id = attr.key_id;
    if (listing.folders)
        describe_folders (dfs, &listing, key.id);
    json_t *o = json_object ();
    if (key.kind != DFS_KEY_NONE)
        json_object_set_new (
            o, "encryption",
            json_string (key.kind == DFS_KEY_MANAGED ? "managed" : "end-to-end"));
    bucket_path_t at;
    if (bucket_find (dfs, path, &at, NULL) > 0)
        json_object_set_new (o, "bucket", bucket_json (&at));
    bucket_path_clear (&at);
    json_object_set_new (o, "entries", listing.entries);
    json_object_set_new (o, "more", json_boolean (listing.more));
    api_reply_json (request, 200, o);
}

/* Calls SEND with a handle that reads the point in time in the query parameter "at", or
 * the present if there is none. */
static void read_at (const gateway_t *gateway, request_t *request, const char *path,
                     void (*send) (dfs_t *dfs, request_t *request, const char *path))
{
    char *at = api_query (request, "at");
    dfs_error_t err = {0};
    dfs_moment_t moment;
    dfs_t *dfs = backend_dfs (gateway->backend, &err);

    if (dfs && *at)
        dfs = dfs_moment (dfs, at, &moment, &err) < 0
                  ? NULL
                  : backend_dfs_at (gateway->backend, moment.version, &err);
    if (dfs)
        send (dfs, request, path);
    else
        api_reply_error (request, &err);
    if (*at)
        dfs_close (&dfs);
    free (at);
}

void files_list (const gateway_t *gateway, request_t *request, const char *path)
{
    read_at (gateway, request, path, send_listing);
}

void files_send (request_t *request, const char *path, dfs_file_t *file,
                 const dfs_error_t *err)
{
    size_t fields = reply_field_count (request);
    dfs_error_t why = {0};
    dfs_attr_t attr;
    if (!file) {
        api_reply_error (request, err);
        return;
    }
    files_attach (request, path, "");
    if (dfs_file_stat (file, &attr, NULL) ==
        0) /* browsers resume only with a validator */
        reply_field (request, "ETag", "\"%" PRIx64 "-%" PRIx64 "\"", attr.inode,
                     attr.version);
    if (send_file (request, file, dfs_file_size (file), &why) < 0) {
        reply_truncate_fields (request, fields);
        api_reply_error (request, &why);
    }
    dfs_file_close (&file);
}

static void send_content (dfs_t *dfs, request_t *request, const char *path)
{
    dfs_error_t err = {0};

    files_send (request, path, dfs_file_open (dfs, path, &err), &err);
}

void files_download (const gateway_t *gateway, request_t *request, const char *path)
{
    dfs_error_t err = {0};
    char *version = api_query (request, "version"), *at = api_query (request, "at");
    if (*version)
        files_download_version (gateway, request, path, version);
    else if (*at)
        read_at (gateway, request, path, send_content);
    else
        files_send (request, path, backend_open_file (gateway->backend, path, &err),
                    &err);
    free (at);
    free (version);
}

/* --- changing --- */

/* An upload replaces the whole file, and its only condition is "If-None-Match: *". */
static int check_upload (const head_t *head, dfs_error_t *err)
{
    static const char *const refused[] = {"Content-Range", "If-Match",
                                          "If-Unmodified-Since"};

    for (size_t i = 0; i < head->n_fields; i++)
        for (size_t k = 0; k < sizeof refused / sizeof *refused; k++)
            if (strcasecmp (head->fields[i].name, refused[k]) == 0)
                return fail (err, DFS_EINVAL, "uploads do not support the %s header",
                             refused[k]);
    return 0;
}

void files_upload (const gateway_t *gateway, request_t *request, const char *path)
{
    const char *keep = head_field (request_head (request), "if-none-match");
    backend_put_options_t options = {.flags = DFS_PUT_CREATE | DFS_PUT_PARENTS,
                                     .mtime_ns = UINT64_MAX};
    dfs_error_t err = {0};
    if (!keep)
        options.flags |= DFS_PUT_REPLACE;
    uint8_t *piece;
    uint64_t length = head_length (request_head (request));
    dfs_t *dfs = backend_dfs (gateway->backend, &err);
    int rc = dfs ? check_upload (request_head (request), &err) : err.code;
    if (rc == 0 && length != UINT64_MAX)
        rc = dfs_quota_fits (dfs, path, length, false, &err);
    dfs_upload_t *upload =
        rc == 0 ? backend_upload (gateway->backend, path, &options, &err) : NULL;
    ssize_t n;
    if (rc == 0 && !upload)
        rc = err.code;
    while (rc == 0 && (n = request_read (request, &piece, PIECE)) != 0)
        rc = n < 0 ? fail (&err, DFS_ECANCELED, "the upload was interrupted")
                   : dfs_upload_write (upload, piece, (size_t)n, &err);
    if (rc == 0)
        rc = dfs_upload_commit (&upload, NULL, &err);
    dfs_upload_discard (&upload);
    if (rc < 0)
        api_reply_error (request, &err);
    else
        reply_send (request, 204, NULL, "", 0);
}

void files_make_directory (const gateway_t *gateway, request_t *request,
                           const char *path)
{
    dfs_error_t err = {0};
    dfs_t *dfs = backend_dfs (gateway->backend, &err);
    int rc = dfs ? dfs_mkdir (dfs, path, 0755, false, &err) : err.code;
    api_reply_result (request, rc, &err);
}

void files_rename (const gateway_t *gateway, request_t *request, const char *path)
{
    dfs_error_t err = {0};
    char *to = api_path (request, "to");
    if (!to)
        return;
    dfs_t *dfs = backend_dfs (gateway->backend, &err);
    int rc = dfs ? dfs_rename (dfs, path, to, true, &err) : err.code;
    if (rc == DFS_EXDEV)
        fail (&err, rc, "%s: use 'dfs-client mv' or a mount, which copy the data",
              bucket_refused_rename (&err)
                  ? "cannot rename this item in one step, because of the settings of a "
                    "bucket"
                  : "cannot move between folders that have different encryption keys");
    api_reply_result (request, rc, &err);
    free (to);
}

static void keep_first_failure (const char *path, const dfs_error_t *err, void *arg)
{
    dfs_error_t *first = arg;

    if (first->code == 0)
        fail (first, err->code, "%.200s: %.300s", path, err->text);
}

/* Performs the recursive CHANGE that the brokers have refused because of a bucket. */
static int remove_by_name (dfs_t *dfs, const dfs_change_t *change, dfs_error_t *err)
{
    remover_t remover = {.dfs = dfs, .failed = keep_first_failure, .arg = err};
    dfs_attr_t attr;

    *err = (dfs_error_t){0};
    if (dfs_at_stat (dfs, (dfs_at_t){0, change->path}, false, &attr, err) < 0)
        return err->code;
    if (change->if_version && change->if_version != attr.version)
        return DFS_ECONFLICT;
    remover_tree (&remover, change->path);
    return err->code;
}

/* With the query parameter "version", only the item that the user has seen is removed.
 */
void files_remove (const gateway_t *gateway, request_t *request, const char *path)
{
    char *version = api_query (request, "version"), *end;
    dfs_change_t change = {.kind = DFS_CHANGE_UNLINK,
                           .option = true,
                           .path = path,
                           .if_version = strtoull (version, &end, 10)};
    dfs_error_t err = {0};
    dfs_t *dfs = NULL;

    if (strcmp (path, "/") == 0)
        fail (&err, DFS_EINVAL, "cannot delete the root directory");
    else if (*end || (*version && !change.if_version))
        fail (&err, DFS_EINVAL,
              "the query parameter 'version' must be a positive integer");
    else
        dfs = backend_dfs (gateway->backend, &err);
    int rc = dfs ? dfs_change_many (dfs, &change, 1, &err) : err.code;
    if (rc < 0 && remover_is_needed (&err))
        rc = remove_by_name (dfs, &change, &err);
    if (rc == DFS_ECONFLICT)
        fail (&err, rc,
              "nothing was deleted, because the item was changed or replaced after it "
              "was listed");
    api_reply_result (request, rc, &err);
    free (version);
}
