/* SPDX-License-Identifier: MPL-2.0 */
/* The handlers that download, upload and remove files. */
#include "client/gateway/web/files.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/gateway/http/send.h"
#include "client/gateway/web/api.h"
#include "client/tool/admin/bucket_remove.h"
#include "client/tool/output.h"
#include "common/hash/digest.h"
#include "common/memory.h"
#include "msgs/path.h"

#define PIECE  (256 * 1024)
#define SLICE  (8 << 20)                  /* as in send.js */
#define OPAQUE "application/octet-stream" /* browsers neither execute nor render it */

static void describe_content (request_t *request, const char *path, const char *suffix,
                              const char *type, bool shown)
{
    const char *name = strrchr (path, '/') + 1;
    char *encoded = url_encode (*name ? name : "files", false);
    reply_field (request, "Content-Disposition", "%s; filename*=UTF-8''%s%s",
                 shown ? "inline" : "attachment", encoded, suffix);
    reply_field (request, "Content-Type", "%s", type);
    free (encoded);
}

void files_attach (request_t *request, const char *path, const char *suffix)
{
    describe_content (request, path, suffix, OPAQUE, false);
}

static locale_t utf8;

static void load_utf8 (void)
{
    utf8 = newlocale (LC_CTYPE_MASK, "C.UTF-8", NULL);
}

locale_t files_use_utf8 (void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once (&once, load_utf8);
    return uselocale (utf8);
}

/* --- reading --- */

char *files_path_in (const char *directory, const char *name)
{
    return memory_printf ("%s/%s", directory[1] ? directory : "", name);
}

bool files_is_hidden (const char *directory, const char *name)
{
    return !directory[1] && strcmp (name, FILES_SYSTEM_DIR) == 0;
}

void files_read_at (const gateway_t *gateway, request_t *request, const char *path,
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

static int stream_as (request_t *request, const char *path, dfs_file_t *file,
                      const char *type, bool shown, dfs_error_t *err)
{
    size_t fields = reply_field_count (request);
    dfs_attr_t attr;

    describe_content (request, path, "", type, shown);
    if (dfs_file_stat (file, &attr, NULL) ==
        0) /* browsers resume only with a validator */
        reply_field (request, "ETag", "\"%" PRIx64 "-%" PRIx64 "\"", attr.inode,
                     attr.version);
    const int rc = send_file (request, file, dfs_file_size (file), err);
    if (rc < 0)
        reply_truncate_fields (request, fields);
    return rc;
}

int files_stream (request_t *request, const char *path, dfs_file_t *file,
                  dfs_error_t *err)
{
    return stream_as (request, path, file, OPAQUE, false, err);
}

void files_send_as (request_t *request, const char *path, dfs_file_t *file,
                    const char *type, bool shown, const dfs_error_t *err)
{
    dfs_error_t why = {0};

    if (!file || stream_as (request, path, file, type, shown, &why) < 0)
        api_reply_error (request, file ? &why : err);
    dfs_file_close (&file);
}

void files_send (request_t *request, const char *path, dfs_file_t *file,
                 const dfs_error_t *err)
{
    files_send_as (request, path, file, OPAQUE, false, err);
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
        files_read_at (gateway, request, path, send_content);
    else
        files_send (request, path, backend_open_file (gateway->backend, path, &err),
                    &err);
    free (at);
    free (version);
}

static int add_to_digest (const void *data, size_t len, void *digest)
{
    digest_update (digest, data, len);
    return 0;
}

int files_digest (api_call_t *call)
{
    char path[PATH_MAX_LEN + 1], hex[2 * DIGEST_LEN + 1];
    uint8_t sum[DIGEST_LEN];
    uint64_t offset;
    dfs_attr_t attr = {0};

    if (api_param_path (call, "path", path) < 0 ||
        api_number (api_param (call, "offset"), "offset", &offset, &call->err) < 0)
        return call->err.code;
    dfs_file_t *file = dfs_file_open (call->dfs, path, &call->err);
    digest_t *digest = digest_new ();
    int64_t rc = file ? dfs_file_stat (file, &attr, &call->err) : call->err.code;

    digest_start (digest);
    if (rc == 0 && offset < attr.size)
        rc = dfs_file_pass (file, SLICE, offset, add_to_digest, digest, &call->err);
    digest_finish (digest, sum);
    digest_hex (sum, sizeof sum, hex);
    json_object_update_new (call->reply,
                            json_pack ("{s:s, s:o, s:o}", "sha256", hex, "size",
                                       out_number (attr.size), "version",
                                       out_number (attr.version)));
    digest_destroy (&digest);
    dfs_file_close (&file);
    return rc < 0 ? (int)rc : 0;
}

/* --- changing --- */

/* An upload replaces the whole file. Its only conditions are "If-None-Match: *" and the
 * query parameter "version". */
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
    if (rc == 0)
        rc = api_version (request, &options.if_version, &err);
    if (rc == 0)
        rc = api_time (request, "mtime", &options.mtime_ns, &err);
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
    int rc =
        dfs ? dfs_mkdir (dfs, path, DFS_MODE_UMASK (0777, 022), false, &err) : err.code;
    api_reply_result (request, rc, &err);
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

/* Repeats the denied recursive CHANGE for a file or an empty folder, because the
 * one-day rule covers these, but no tree. ERR keeps the denial of a tree. */
static int remove_single (dfs_t *dfs, const dfs_change_t *change, dfs_error_t *err)
{
    dfs_change_t single = {.kind = DFS_CHANGE_UNLINK,
                           .path = change->path,
                           .if_version = change->if_version};
    dfs_error_t cause = {0};
    dfs_attr_t attr;
    int rc = dfs_at_stat (dfs, (dfs_at_t){0, change->path}, false, &attr, &cause);

    if (rc == 0 && change->if_version && change->if_version != attr.version)
        return DFS_ECONFLICT;
    if (rc == 0)
        rc = S_ISDIR (attr.mode) ? dfs_rmdir (dfs, change->path, &cause)
                                 : dfs_change_many (dfs, &single, 1, &cause);
    if (rc == DFS_EPERM || rc == DFS_ENOTEMPTY || rc == DFS_ENOENT)
        return DFS_EPERM;
    *err = cause;
    return rc;
}

/* With the query parameter "version", only the item that the user has seen is removed.
 */
void files_remove (const gateway_t *gateway, request_t *request, const char *path)
{
    dfs_change_t change = {.kind = DFS_CHANGE_UNLINK, .option = true, .path = path};
    dfs_error_t err = {0};
    dfs_t *dfs = NULL;

    if (strcmp (path, "/") == 0)
        fail (&err, DFS_EINVAL, "cannot delete the root directory");
    else if (api_version (request, &change.if_version, &err) == 0)
        dfs = backend_dfs (gateway->backend, &err);
    int rc = dfs ? dfs_change_many (dfs, &change, 1, &err) : err.code;
    if (rc < 0 && remover_is_needed (&err))
        rc = remove_by_name (dfs, &change, &err);
    else if (dfs && rc == DFS_EPERM)
        rc = remove_single (dfs, &change, &err);
    if (rc == DFS_ECONFLICT)
        fail (&err, rc,
              "nothing was deleted, because the item was changed or replaced after it "
              "was listed");
    api_reply_result (request, rc, &err);
}
