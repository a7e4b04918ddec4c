/* SPDX-License-Identifier: MPL-2.0 */
/* Copies a file or a folder within the cluster, and never replaces anything. Files
 * share their chunks with the source, unless the copy has another encryption key. As
 * with `dfs-client cp -r`, a private folder stays private, and a folder with its own
 * key gets a new key. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/gateway/web/files.h"
#include "client/gateway/web/tree_walk.h"
#include "client/lib/dfs_encryption.h"
#include "client/tool/folders.h"
#include "client/tool/output.h"
#include "common/memory.h"
#include "msgs/path.h"
#include "msgs/posix_acl.h"

#define BATCH 256 /* files whose clones share a flush of the metadata log */

typedef struct copy {
    api_call_t *call;
    char to[PATH_MAX_LEN + 1];
    uint64_t to_inode, copied;
    dfs_change_t batch[BATCH]; /* owns its paths */
    size_t n;
} copy_t;

typedef struct sink {
    dfs_upload_t *upload;
    dfs_error_t err;
} sink_t;

static int write_data (const void *data, size_t len, void *arg)
{
    sink_t *sink = arg;

    return dfs_upload_write (sink->upload, data, len, &sink->err);
}

/* The user must be able to fill the copy of a read-only folder. */
static uint32_t folder_mode (const dfs_attr_t *source)
{
    return (source->mode & 03777) | 0700;
}

/* Gives the ACLs of FROM to UPLOAD or, if that is NULL, to the folder TO. Without them,
 * the mask in the copied mode would become the permission of the group. The
 * default ACL of the destination limits those of the TOP folder. */
static int copy_acls (dfs_t *dfs, const char *from, const char *to,
                      dfs_upload_t *upload, bool top, dfs_error_t *err)
{
    dfs_xattr_t acls[] = {{.name = XATTR_ACL_ACCESS}, {.name = XATTR_ACL_DEFAULT}};
    dfs_attr_t attr;
    int rc = dfs_xattr_many (dfs, (dfs_at_t){0, from}, acls, 2, &attr, err);

    for (const dfs_xattr_t *acl = acls; acl < acls + 2; acl++) {
        if (rc == 0 && acl->value && !upload && acl == acls &&
            posix_acl_is_valid ((posix_acl_t){(uint8_t *)acl->value, acl->size}))
            posix_acl_set_mode ((uint8_t *)acl->value, acl->size, folder_mode (&attr));
        if (rc == 0 && acl->value && top)
            rc = folder_limit_acl (dfs, to, (uint8_t *)acl->value, acl->size, err);
        if (rc == 0 && acl->value)
            rc = upload
                     ? dfs_upload_xattr (upload, acl->name, acl->value, acl->size, err)
                     : dfs_xattr_set (dfs, (dfs_at_t){0, to}, acl->name, acl->value,
                                      acl->size, 0, err);
        free (acl->value);
    }
    return rc;
}

/* Copies a file across a key boundary. */
static int copy_data (const api_call_t *call, const char *from, const char *to,
                      dfs_error_t *err)
{
    backend_t *backend = call->gateway->backend;
    dfs_file_t *file = backend_open_file (backend, from, err);
    dfs_attr_t attr;
    sink_t sink = {0};

    if (file && dfs_file_stat (file, &attr, err) == 0)
        sink.upload = backend_upload (
            backend, to,
            &(backend_put_options_t){.flags = DFS_PUT_CREATE,
                                     .mode = attr.mode & 0777,
                                     .mtime_ns = (uint64_t)attr.mtime_ns},
            err);
    int rc = sink.upload ? copy_acls (call->dfs, from, to, sink.upload, false, err)
                         : err->code;
    if (sink.upload && rc == 0) {
        const int64_t n = dfs_file_pass (file, attr.size, 0, write_data, &sink, err);

        rc = sink.err.code < 0 ? fail_from (err, sink.err.code, &sink.err)
             : n < 0           ? (int)n
             : (uint64_t)n < attr.size
                 ? fail (err, DFS_EIO, "the file ended before its expected size")
                 : dfs_upload_commit (&sink.upload, NULL, err);
    }
    dfs_upload_discard (&sink.upload);
    dfs_file_close (&file);
    return rc;
}

/* Makes the modes of the copy TO restrict all users, as they do at its source. That
 * needs an administrator and a folder, so otherwise the reply has a warning. */
static int enforce_modes (api_call_t *call, const char *to, bool folder,
                          dfs_error_t *err)
{
    dfs_rights_t rights = {0};
    int rc = dfs_rights (call->dfs, to, NULL, &rights, NULL, NULL, err);

    if (rc < 0 || rights.modes_apply)
        return rc;
    if (folder && (rc = dfs_enforce_modes (call->dfs, to, true, err)) != DFS_EPERM)
        return rc;
    json_object_set_new (call->reply, "modes_lost", json_true ());
    return 0;
}

static int copy_folder (api_call_t *call, const char *from, const char *to,
                        const dfs_attr_t *attr, bool top, dfs_error_t *err)
{
    const dfs_encrypt_options_t options = {.kind = DFS_KEY_MANAGED,
                                           .mode = folder_mode (attr)};
    dfs_key_info_t key = {0};
    dfs_rights_t rights;

    if (dfs_rights (call->dfs, from, NULL, &rights, NULL, NULL, err) < 0 ||
        (attr->key_id && dfs_key_info (call->dfs, (dfs_at_t){0, from}, &key, err) < 0))
        return err->code;
    if (rights.right < DFS_RIGHT_READ)
        return fail (err, DFS_EPERM, "you do not have permission to read this folder");
    if (key.kind == DFS_KEY_END_TO_END)
        return fail (err, DFS_EPERM, "the folder is end-to-end encrypted");
    int rc = key.root == attr->inode
                 ? dfs_mkdir_encrypted (call->dfs, to, &options, NULL, err)
                 : dfs_mkdir (call->dfs, to, options.mode, false, err);
    if (rc == 0)
        rc = copy_acls (call->dfs, from, to, NULL, top, err);
    if (rc == 0 && rights.enforces_modes)
        rc = enforce_modes (call, to, true, err);
    if (rc < 0 || !rights.is_private ||
        dfs_share_private (call->dfs, to, true, err) == 0)
        return rc;
    dfs_rmdir (call->dfs, to, NULL);
    return err->code != DFS_EPERM ? err->code
                                  : fail (err, DFS_EPERM,
                                          "the folder is private, and you cannot make "
                                          "its copy private: open "
                                          "it and copy its contents instead");
}

static int copy_entry (api_call_t *call, const char *from, const char *to,
                       const dfs_entry_t *entry, dfs_error_t *err)
{
    if (S_ISDIR (entry->attr.mode)) /* the top has no relative path */
        return copy_folder (call, from, to, &entry->attr, !entry->path, err);
    if (S_ISLNK (entry->attr.mode))
        return dfs_symlink (call->dfs, entry->target, to, false, err);
    if (!S_ISREG (entry->attr.mode))
        return fail (err, DFS_EINVAL, "devices, pipes and sockets are not copied");
    const int rc = dfs_clone (call->dfs, from, to, true, err);
    return rc == DFS_EXDEV ? copy_data (call, from, to, err) : rc;
}

/* Counts the result RC for PATH. An error that concerns only this entry is a problem,
 * and any other error ends the copy. */
static int record (copy_t *self, const char *path, int rc, const dfs_error_t *err)
{
    self->copied += rc == 0;
    switch (rc) {
    case DFS_OK:
        return 0;
    case DFS_EPERM:
    case DFS_ENOENT:
    case DFS_EEXIST:
    case DFS_EINVAL:
    case DFS_ENOKEY:
    case DFS_ENAMETOOLONG:
    case DFS_EELSEWHERE:
        tree_walk_problem (self->call, path,
                           *err->text ? err->text : dfs_error_text (rc));
        return TREE_WALK_SKIP;
    default:
        return fail_from (&self->call->err, rc, err);
    }
}

/* Clones the files of the batch unless RC is negative, and empties the batch. */
static int flush (copy_t *self, int rc)
{
    bool explained = false;
    dfs_error_t err = {0};
    const int code = rc >= 0 && self->n
                         ? dfs_change_many (self->call->dfs, self->batch, self->n, &err)
                         : 0;

    for (dfs_change_t *c = self->batch; c < self->batch + self->n; c++) {
        explained |= c->err.code < 0;
        if (rc >= 0 && c->err.code == DFS_EXDEV)
            c->err.code = copy_data (self->call, c->path, c->other, &c->err);
        if (rc >= 0)
            rc = record (self, c->path, c->err.code, &c->err);
        free ((char *)(uintptr_t)c->path);
        free ((char *)(uintptr_t)c->other);
    }
    self->n = 0;
    if (code < 0 && !explained)
        return fail_from (&self->call->err, code, &err);
    return rc < 0 ? rc : 0;
}

static int visit (const char *path, const dfs_entry_t *entry, void *arg)
{
    copy_t *self = arg;
    dfs_error_t err = {0};

    if (entry->attr.inode == self->to_inode) /* a symlink has led into the source */
        return TREE_WALK_SKIP;
    char *to = files_path_in (self->to, entry->path);
    if (S_ISREG (entry->attr.mode)) {
        self->batch[self->n++] = (dfs_change_t){.kind = DFS_CHANGE_CLONE,
                                                .option = true,
                                                .path = memory_strdup (path),
                                                .other = to};
        return self->n == BATCH ? flush (self, 0) : 0;
    }
    const int rc = copy_entry (self->call, path, to, entry, &err);
    free (to);
    return record (self, path, rc, &err);
}

/* Copies the entry FROM itself. */
static int copy_top (copy_t *self, const char *from)
{
    api_call_t *call = self->call;
    char target[PATH_MAX_LEN + 1] = "";
    dfs_entry_t top = {.target = target};

    /* dfs_mkdir_encrypted would accept an existing folder that is empty. */
    int rc =
        dfs_at_stat (call->dfs, (dfs_at_t){0, self->to}, false, &top.attr, &call->err);
    if (rc != DFS_ENOENT)
        return rc < 0 ? rc : fail (&call->err, DFS_EEXIST, "already exists");
    if (path_is_within (self->to, from))
        return fail (&call->err, DFS_EINVAL, "a folder cannot be copied into itself");
    if (dfs_at_stat (call->dfs, (dfs_at_t){0, from}, false, &top.attr, &call->err) <
            0 ||
        (S_ISLNK (top.attr.mode) &&
         dfs_at_readlink (call->dfs, (dfs_at_t){0, from}, target, PATH_MAX_LEN,
                          &call->err) < 0))
        return call->err.code;
    self->copied++;
    dfs_rights_t rights = {0};
    if (!S_ISLNK (top.attr.mode) &&
        dfs_rights (call->dfs, from, NULL, &rights, NULL, NULL, &call->err) < 0)
        return call->err.code;
    rc = copy_entry (call, from, self->to, &top, &call->err);
    if (rc == 0 && rights.modes_apply)
        rc = enforce_modes (call, self->to, S_ISDIR (top.attr.mode), &call->err);
    return rc;
}

int files_copy (api_call_t *call)
{
    copy_t *self = memory_zalloc (sizeof *self);
    char from[PATH_MAX_LEN + 1];
    dfs_attr_t made = {0};
    int rc = api_param_path (call, "path", from);

    self->call = call;
    if (rc == 0)
        rc = api_param_path (call, "to", self->to);
    if (rc == 0 && !*api_param (call, "after"))
        rc = copy_top (self, from);
    if (rc == 0)
        rc = dfs_at_stat (call->dfs, (dfs_at_t){0, self->to}, false, &made, &call->err);
    self->to_inode = made.inode;
    if (rc == 0 && S_ISDIR (made.mode)) {
        rc = flush (self, tree_walk (call, from, visit, self));
        if (rc < 0) {
            const dfs_error_t cause = call->err;
            fail (&call->err, rc, "the copy is incomplete: %.450s", cause.text);
        }
    }
    json_object_set_new (call->reply, "copied", out_number (self->copied));
    free (self);
    return rc;
}
