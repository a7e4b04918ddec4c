/* SPDX-License-Identifier: MPL-2.0 */
/* A lookup can take several requests, so it compares versions and retries if the object
 * changes in between. */
#include "client/gateway/s3/storage/object.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/gateway/s3/request/path.h"
#include "client/gateway/s3/storage/encryption.h"
#include "client/gateway/s3/storage/versions.h"
#include "client/lib/dfs_encryption.h"
#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/tool/admin/folders.h"
#include "common/memory.h"
#include "msgs/key_path.h"
#include "msgs/path.h"

#define LOAD_TRIES 5 /* attempts while the file keeps being replaced */

/* --- lookup --- */

static int stat_path (dfs_t *dfs, const char *path, dfs_stat_t *st, dfs_error_t *err)
{
    dfs_stat_clear (st);
    *st = (dfs_stat_t){0};
    int rc = dfs_stat (dfs, path, true, st, err);
    return rc == DFS_ENOTDIR ? fail (err, DFS_ENOENT, "no such key") : rc;
}

int object_is_empty_folder (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    folder_t folder;
    const int rc = folder_read (dfs, path, &folder, err);

    return rc == DFS_ENOENT ? 0 : rc < 0 ? rc : !folder.has_settings;
}

/* Returns 1 if the directory PATH is a key of its own. */
static int is_key (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    const dfs_dir_options_t options = {.page = 1, .basic = true};
    dfs_dir_t *dir = dfs_dir_open (dfs, (dfs_at_t){0, path}, &options, err);
    const dfs_entry_t *entry;
    dfs_attr_t attr = {0};
    int rc = dir ? dfs_dir_stat (dir, &attr, err) : err->code;

    if (rc == 0 && attr.implicit)
        rc = dfs_dir_read (dir, &entry, err);
    dfs_dir_close (&dir);
    if (rc == 0 && attr.implicit)
        return object_is_empty_folder (dfs, path, err);
    return rc < 0 ? rc : rc == 0;
}

int object_find_file (dfs_t *dfs, const char *path, dfs_stat_t *st, dfs_error_t *err)
{
    char *inside = key_path_concat (path, "/", OBJECT_PLAIN);
    int rc;

    /* DFS_ENOTDIR means that PATH became a file again between the two lookups. */
    while ((rc = stat_path (dfs, path, st, err)) == 0 && st->type == DFS_DIRECTORY) {
        dfs_stat_clear (st);
        *st = (dfs_stat_t){0};
        if ((rc = dfs_stat (dfs, inside, true, st, err)) != DFS_ENOTDIR)
            break;
    }
    free (inside);
    return rc;
}

/* Finds the file with the object's data. For a folder key without such a file, finds
 * the directory. */
static int find_current (dfs_t *dfs, object_t *object, dfs_error_t *err)
{
    int rc = object_find_file (dfs, object->data_path, &object->st, err);
    if (rc != DFS_ENOENT || !object->folder)
        return rc;
    rc = stat_path (dfs, object->path, &object->st, err);
    if (rc == 0 && object->st.type == DFS_DIRECTORY)
        rc = is_key (dfs, object->path, err);
    rc = rc == 0 ? fail (err, DFS_ENOENT, "no such key") : rc < 0 ? rc : 0;
    if (rc < 0) {
        dfs_stat_clear (&object->st);
        object->st = (dfs_stat_t){0};
    }
    return rc;
}

static void attr_to_stat (const dfs_attr_t *attr, dfs_stat_t *st)
{
    *st = (dfs_stat_t){.type = DFS_FILE,
                       .mode = attr->mode & 07777,
                       .inode = attr->inode,
                       .size = attr->size,
                       .version = attr->version,
                       .mtime_ns = (uint64_t)attr->mtime_ns};
}

/* The brokers know only files as versions, and only from format level 4. A directory
 * that is a key, and every object at a lower level, is the version "null". */
static int find_version (dfs_t *dfs, object_t *object, dfs_error_t *err)
{
    dfs_attr_t attr;
    dfs_version_info_t version;
    int rc = strlen (object->id) > DFS_VERSION_ID_MAX
                 ? DFS_ENOENT
                 : dfs_version_stat (dfs, object->data_path, object->id, NULL, 0, &attr,
                                     &version, err);
    const bool old_level = rc == DFS_EVERSION;

    if (rc == 0 && !version.marker) {
        attr_to_stat (&attr, &object->st);
        return 0;
    }
    const bool marker = rc == 0;
    if (!marker && rc != DFS_ENOENT && rc != DFS_ENOTDIR && !old_level)
        return rc;
    /* A directory can appear after the deletion of its key, and then hides the marker.
     */
    if (versions_is_null (object->id) && (old_level || object->folder)) {
        rc = find_current (dfs, object, err);
        if (rc < 0 ? rc != DFS_ENOENT || !marker
                   : old_level || object->st.type == DFS_DIRECTORY)
            return rc;
    }
    if (marker) {
        object->version = version;
        object->written_ns = attr.written_ns;
    }
    return fail (err, DFS_ENOENT, "no such version");
}

int object_resolve (dfs_t *dfs, object_t *object, dfs_error_t *err)
{
    return object->id ? find_version (dfs, object, err)
                      : find_current (dfs, object, err);
}

void object_init (const s3_t *self, const char *bucket, const char *key,
                  object_t *object)
{
    char *path = s3_object_path (self, bucket, key);
    *object = (object_t){.path = path, .folder = path[strlen (path) - 1] == '/'};
    object->data_path =
        memory_printf ("%s%s", path, object->folder ? OBJECT_SLASH : "");
}

int object_find (const s3_t *self, dfs_t *dfs, const char *bucket, const char *key,
                 object_t *object, dfs_error_t *err)
{
    object_init (self, bucket, key, object);
    return object_resolve (dfs, object, err);
}

const failure_t *object_find_bucket (const s3_t *self, dfs_t *dfs, bool *tracked)
{
    char *path = s3_path_join (self, self->bucket, NULL);
    dfs_attr_t attr = {0};
    dfs_error_t err = {0};
    dfs_version_info_t info;
    int rc = dfs_at_version (dfs, (dfs_at_t){0, path}, NULL, 0, &attr, &info, &err);
    free (path);
    *tracked = rc == 0 && info.tracked;
    return rc < 0                ? failure_from_error (&err, &FAILURE_NO_BUCKET)
           : S_ISDIR (attr.mode) ? NULL
                                 : &FAILURE_NO_BUCKET;
}

const failure_t *object_check_bucket (const s3_t *self, dfs_t *dfs)
{
    bool tracked;
    return object_find_bucket (self, dfs, &tracked);
}

const failure_t *object_find_marker (dfs_t *dfs, object_t *object)
{
    dfs_attr_t attr;
    dfs_version_info_t newest;
    dfs_error_t err = {0};
    const int rc =
        dfs_version_stat (dfs, object->data_path, NULL, NULL, 0, &attr, &newest, &err);

    if (rc == 0 && newest.marker) {
        object->version = newest;
        object->written_ns = attr.written_ns;
    }
    return rc == 0 || rc == DFS_ENOENT ? NULL
                                       : failure_from_error (&err, &FAILURE_NO_KEY);
}

/* Returns the failure for the request's OBJECT, which a lookup has not found. */
static const failure_t *explain_missing (const s3_t *self, dfs_t *dfs, object_t *object)
{
    bool tracked;

    if (object->version.marker)
        return &FAILURE_METHOD_NOT_ALLOWED;
    const failure_t *failure = object_find_bucket (self, dfs, &tracked);
    if (failure)
        return failure;
    if (object->id && (tracked || !versions_is_null (object->id)))
        return &FAILURE_NO_VERSION;
    if (tracked)
        failure = object_find_marker (dfs, object);
    return failure && failure->status >= 500 ? failure : &FAILURE_NO_KEY;
}

/* Public access covers only the current version. s3_get compares its ID. */
static const char *selected_id (const s3_t *self)
{
    return self->anonymous ? NULL : versions_requested (self);
}

const failure_t *object_require (const s3_t *self, dfs_t *dfs, object_t *object)
{
    dfs_error_t err = {0};

    if (!self->key)
        return object_check_bucket (self, dfs);
    object_init (self, self->bucket, self->key, object);
    object->id = selected_id (self);
    const int rc = object_resolve (dfs, object, &err);
    return rc == DFS_ENOENT ? explain_missing (self, dfs, object)
           : rc < 0         ? failure_from_error (&err, &FAILURE_NO_KEY)
                            : NULL;
}

void object_clear (object_t *object)
{
    free (object->path);
    free (object->data_path);
    metadata_clear (&object->metadata);
    content_clear (&object->content);
    dfs_stat_clear (&object->st);
    *object = (object_t){0};
}

/* Sets OBJECT->encrypted for the file ATTR. A gateway can decrypt only under a managed
 * key, so it needs no lookup if it has DECRYPTED something. If that key is unavailable,
 * the object would get a wrong ETag. */
static int find_key (dfs_t *dfs, const dfs_attr_t *attr, bool decrypted,
                     object_t *object, dfs_error_t *err)
{
    dfs_key_info_t key;

    object->encrypted = attr->key_id != 0;
    if (!object->encrypted || decrypted)
        return 0;
    int rc = dfs_key_info (dfs, (dfs_at_t){attr->inode, ""}, &key, err);
    object->encrypted = key.kind == DFS_KEY_MANAGED;
    return rc == 0 && object->encrypted && !key.available
               ? fail (err, DFS_ENOKEY, "the brokers cannot supply the directory key")
               : rc;
}

/* Reads the extended attributes of the file AT into OBJECT, and opens the file unless
 * FILE is NULL. Sets *SAME if it is a regular file whose version matches any earlier
 * lookup in OBJECT. */
static int read_all (dfs_t *dfs, dfs_at_t at, object_t *object, dfs_file_t **file,
                     bool prefetch, bool *same, dfs_error_t *err)
{
    metadata_t metadata;
    char *content;
    dfs_attr_t attr = {0};
    dfs_version_info_t version;
    int rc;

    if (file) {
        *file = metadata_open (dfs, at, prefetch, &metadata, &content, err);
        rc = *file ? dfs_file_stat (*file, &attr, err) : err->code;
        if (*file)
            dfs_file_version (*file, &version);
    } else
        rc = metadata_read_file (dfs, at, &metadata, &content, &attr, &version, err);
    *same = rc == 0 && S_ISREG (attr.mode);
    if (*same && !object->st.inode)
        attr_to_stat (&attr, &object->st);
    *same = *same && attr.version == object->st.version;
    if (*same) {
        rc = find_key (dfs, &attr, *content || file, object, err);
        *same = rc == 0;
    }
    if (*same) {
        content_parse (content, attr.size, attr.version, version.serial,
                       &object->content);
        object->metadata = metadata;
        object->version = version;
        object->written_ns = attr.written_ns;
    } else {
        metadata_clear (&metadata);
        if (file)
            dfs_file_close (file);
    }
    free (content);
    return rc;
}

const failure_t *object_load (dfs_t *dfs, object_t *object, dfs_file_t **file)
{
    for (int i = 0; i < LOAD_TRIES && object->st.type == DFS_FILE; i++) {
        dfs_error_t err = {0};
        bool same;
        int rc = read_all (dfs, (dfs_at_t){object->st.inode, ""}, object, file, false,
                           &same, &err);
        if (same)
            return NULL;
        if (rc == 0 || rc == DFS_ESTALE) /* the file was replaced */
            rc = object_resolve (dfs, object, &err);
        if (rc < 0)
            return failure_from_error (&err, object->id ? &FAILURE_NO_VERSION
                                                        : &FAILURE_NO_KEY);
    }
    if (object->st.type == DFS_FILE)
        return &FAILURE_SLOW_DOWN;
    content_parse ("", 0, 0, 0, &object->content);
    dfs_error_t err = {0};
    dfs_attr_t attr;
    if (metadata_read (dfs, (dfs_at_t){object->st.inode, ""}, &object->metadata, &attr,
                       &err) < 0)
        return err.code == DFS_ESTALE ? &FAILURE_NO_KEY
                                      : failure_from_error (&err, &FAILURE_NO_KEY);
    object->written_ns = attr.written_ns;
    return NULL;
}

/* Such a request usually gets status 304 and no data. */
static bool is_revalidation (const head_t *head)
{
    return head_field (head, "if-none-match") || head_field (head, "if-modified-since");
}

const failure_t *object_read (const s3_t *self, dfs_t *dfs, object_t *object,
                              dfs_file_t **file)
{
    const char *id = selected_id (self);
    dfs_error_t err = {0};
    bool same;

    /* Most objects are plain files, for which one request is enough. So are most
     * versions "null". */
    if (!id || versions_is_null (id)) {
        object_init (self, self->bucket, self->key, object);
        int rc = read_all (dfs, (dfs_at_t){0, object->data_path}, object, file,
                           !is_revalidation (self->head), &same, &err);
        if (same && (!id || versions_is_requested (self, &object->version)))
            return NULL;
        if ((rc == DFS_ENOENT || rc == DFS_ENOTDIR) && !object->folder && !id)
            return explain_missing (self, dfs, object);
        if (file)
            dfs_file_close (file);
        object_clear (object);
    }
    const failure_t *failure = object_require (self, dfs, object);
    return failure ? failure : object_load (dfs, object, file);
}

/* --- the object or bucket of the request --- */

const failure_t *object_check_exists (const s3_t *self)
{
    object_t object = {0};
    const failure_t *failure = s3_bucket_is_visible (self, self->bucket)
                                   ? object_require (self, self->dfs, &object)
                                   : &FAILURE_ACCESS_DENIED;

    object_clear (&object);
    return failure;
}

const failure_t *object_read_subject (const s3_t *self, object_t *object)
{
    dfs_error_t err = {0};

    if (self->key)
        return object_read (self, self->dfs, object, NULL);
    if (!s3_bucket_is_visible (self, self->bucket))
        return &FAILURE_ACCESS_DENIED;
    object->path = s3_path_join (self, self->bucket, NULL);
    if (stat_path (self->dfs, object->path, &object->st, &err) < 0)
        return failure_from_error (&err, &FAILURE_NO_BUCKET);
    return object->st.type == DFS_DIRECTORY ? object_load (self->dfs, object, NULL)
                                            : &FAILURE_NO_BUCKET;
}

/* The inode of the current version may get the next one, so a version is changed by its
 * ID. */
static int set_xattr (dfs_t *dfs, const object_t *object, const char *name,
                      const char *text, dfs_error_t *err)
{
    if (*object->version.id)
        return dfs_version_set_xattr (dfs, object->data_path, object->version.id, name,
                                      *text ? text : NULL, strlen (text), NULL, err);
    return metadata_write_text (dfs, (dfs_at_t){object->st.inode, ""}, name, text, err);
}

const failure_t *object_set_xattr (const s3_t *self, const char *name, const char *text,
                                   unsigned status)
{
    object_t object = {0};
    dfs_error_t err = {0};
    const failure_t *failure = object_read_subject (self, &object);

    /* Encryption follows a change of the directory, and no request can undo it. */
    client_requester->amends = strcmp (name, ENCRYPTION_XATTR) != 0;
    if (!failure && set_xattr (self->dfs, &object, name, text, &err) < 0)
        failure =
            failure_from_error (&err, self->key ? &FAILURE_NO_KEY : &FAILURE_NO_BUCKET);
    versions_add_id (self, &object.version);
    if (!failure)
        reply_send (self->request, status, NULL, "", 0);
    object_clear (&object);
    return failure;
}

const failure_t *object_get_setting (const s3_t *self, const char *path,
                                     const char *name, char **value)
{
    dfs_error_t err = {0};
    dfs_t *dfs = backend_dfs (self->gateway->backend, &err);

    *value = NULL;
    if (dfs && dfs_setting_get (dfs, path, name, value, &err) == 0)
        return NULL;
    const failure_t *failure = failure_from_error (&err, NULL);
    /* an invalid path has no setting */
    return failure && failure->status >= 500 ? failure : NULL;
}
