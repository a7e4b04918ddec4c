/* SPDX-License-Identifier: MPL-2.0 */
/* All removals go to the brokers in one pipelined batch. Only conditions, folder keys
 * and missing keys need further requests. */
#include "client/gateway/s3/objects/removal.h"

#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/auth.h"
#include "client/gateway/s3/request/path.h"
#include "client/gateway/s3/request/permit.h"
#include "client/gateway/s3/storage/headers.h"
#include "client/gateway/s3/storage/object.h"
#include "client/tool/admin/folders.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/key_path.h"
#include "msgs/path.h"

typedef struct batch {
    s3_t *s3;
    bool bucket_known, tracked; /* set by is_tracked */
    const failure_t *bucket_failure;
} batch_t;

/* Looks up the bucket at most once. */
static bool is_tracked (batch_t *self)
{
    if (!self->bucket_known)
        self->bucket_failure =
            object_find_bucket (self->s3, self->s3->dfs, &self->tracked);
    self->bucket_known = true;
    return self->tracked;
}

static bool is_folder (const removal_t *item)
{
    return item->key[strlen (item->key) - 1] == '/';
}

static void set_result (removal_t *item, const dfs_error_t *err)
{
    if (err->code == DFS_ENOENT)
        item->missing = true;
    else if (err->code < 0)
        item->failure = failure_from_error (err, &FAILURE_NO_KEY);
}

/* A delete marker has no ETag, size or time that a condition could match. */
static bool meets_conditions (const removal_t *item, const object_t *object)
{
    if (object->version.marker)
        return !item->has_size && !item->has_time && item->etag &&
               strcmp (item->etag, "*") == 0;
    return (!item->etag || headers_etag_matches (item->etag, object->content.etag)) &&
           (!item->has_size ||
            item->size == (object->st.type == DFS_FILE ? object->st.size : 0)) &&
           (!item->has_time || item->time_ns / SEC == object->written_ns / SEC);
}

/* Checks the conditions of ITEM. Returns the version of the file that the removal must
 * require, or 0 if the object is not a file. */
static uint64_t check_conditions (batch_t *self, removal_t *item)
{
    const s3_t *s3 = self->s3;
    object_t object;
    dfs_error_t err = {0};

    object_init (s3, s3->bucket, item->key, &object);
    object.id = item->id;
    const int rc = object_resolve (s3->dfs, &object, &err);
    if (rc == 0)
        item->failure = object_load (s3->dfs, &object, NULL);
    else if (rc == DFS_ENOENT && !item->id && is_tracked (self))
        item->failure = object_find_marker (s3->dfs, &object);
    if (rc < 0 && !(item->id && object.version.marker))
        set_result (item, &err);
    if (!item->failure && (rc == 0 || object.version.marker) &&
        !meets_conditions (item, &object))
        item->failure = &FAILURE_PRECONDITION;
    const uint64_t version = object.st.type == DFS_FILE ? object.st.version : 0;
    object_clear (&object);
    return version;
}

/* Removes the data of the folder key PATH, if it has VERSION or VERSION is 0. */
static int remove_folder_data (dfs_t *dfs, const char *path, uint64_t version,
                               removal_t *item, dfs_error_t *err)
{
    char *data = key_path_concat (path, OBJECT_SLASH, "");
    dfs_removal_t removal = {.path = data, .if_version = version};
    const int rc = dfs_versions_remove (dfs, &removal, 1, err);

    item->version = removal.info;
    free (data);
    return rc == DFS_ENOENT ? 0 : rc;
}

/* Deletes the folder key of ITEM if its directory must stay: the next object would
 * create it again without its settings. Returns true if the key is still to be
 * removed. */
static bool prepare_folder (batch_t *self, removal_t *item, uint64_t version)
{
    const s3_t *s3 = self->s3;
    char *path = s3_object_path (s3, s3->bucket, item->key);
    dfs_error_t err = {0};
    folder_t folder;
    int rc = folder_read (s3->dfs, path, &folder, &err);
    const bool needs_marker = rc == DFS_ENOENT && is_tracked (self);

    if (rc == 0 && folder.has_settings)
        rc = folder_make_implicit (s3->dfs, &folder, &err);
    /* In a directory that is a bucket itself, this key would be empty. */
    if (rc == 0 && !folder.is_bucket && (folder.has_settings || version))
        rc = remove_folder_data (s3->dfs, path, version, item, &err);
    if (rc < 0 && !needs_marker)
        set_result (item, &err);
    free (path);
    return needs_marker || (rc == 0 && !folder.has_settings && !item->version.marker &&
                            !(version && folder.implicit));
}

/* Below format level 3, the brokers remove an empty directory only if it is explicit.
 */
static void remove_empty_folder (const s3_t *s3, const char *key, dfs_error_t *result)
{
    object_t object = {0};
    dfs_error_t err = {0};

    if (object_find (s3, s3->dfs, s3->bucket, key, &object, &err) < 0)
        *result = err;
    else if (object.st.type == DFS_DIRECTORY &&
             dfs_object_folder (s3->dfs, object.path, result) == 0)
        result->code = dfs_object_remove (s3->dfs, object.path, result);
    object_clear (&object);
}

static void remove_directory_key (const s3_t *s3, const char *key, dfs_error_t *result)
{
    char *path = s3_object_path (s3, s3->bucket, key);

    result->code = folder_remove_key (s3->dfs, path, result);
    free (path);
}

/* A public grant allows no permanent deletion in a bucket with versions. */
static const failure_t *check_access (batch_t *self, const removal_t *item)
{
    s3_t *s3 = self->s3;

    if (!s3_key_in_scope (s3, s3->bucket, item->key) ||
        (s3->anonymous && item->id && is_tracked (self)))
        return &FAILURE_ACCESS_DENIED;
    if (s3->key) /* the router has checked it */
        return NULL;
    return s3->by_policy
               ? auth_by_policy (s3, item->key)
               : permit_operation (s3, "DeleteObject", s3->bucket, item->key, item->id);
}

/* Returns false if ITEM is already finished. */
static bool prepare (batch_t *self, removal_t *item, dfs_removal_t *removal)
{
    const s3_t *s3 = self->s3;
    const char *id = item->id;
    uint64_t version = 0;

    if ((item->failure = check_access (self, item)))
        return false;
    if (id && strlen (id) > DFS_VERSION_ID_MAX) {
        item->failure = &FAILURE_NO_VERSION;
        return false;
    }
    if (id && (s3->anonymous || is_folder (item)) && versions_is_null (id) &&
        !is_tracked (self))
        id = NULL;
    if (item->etag || item->has_size || item->has_time)
        version = check_conditions (self, item);
    /* Without the kind of the bucket, the decisions above may be wrong. */
    if (self->bucket_failure || item->failure || item->missing ||
        (!id && is_folder (item) && !prepare_folder (self, item, version)))
        return false;
    char *path = s3_object_path (s3, s3->bucket, item->key);
    *removal = (dfs_removal_t){
        .path = key_path_concat (path, id && is_folder (item) ? OBJECT_SLASH : "", ""),
        .id = id,
        .if_version = version,
        .bypass = id && versions_bypass (s3, item->key)};
    free (path);
    return true;
}

/* Below format level 4, every object is the version "null". */
static void repeat_without_ids (dfs_t *dfs, dfs_removal_t *removals, size_t n)
{
    for (size_t first = 0, end; first < n; first = end + 1) {
        for (end = first; end < n && removals[end].err.code == DFS_EVERSION &&
                          versions_is_null (removals[end].id);
             end++) {
            removals[end].id = NULL;
            removals[end].bypass = false;
        }
        dfs_versions_remove (dfs, removals + first, end - first, NULL);
    }
}

static void finish (const s3_t *s3, removal_t *item, dfs_removal_t *removal)
{
    dfs_error_t *err = &removal->err;

    if (err->code == DFS_EVERSION && removal->id)
        err->code = DFS_ENOENT;
    if (err->code == DFS_ENOENT && is_folder (item) && !removal->id)
        remove_empty_folder (s3, item->key, err);
    else if (err->code == DFS_ENOENT && is_folder (item) &&
             versions_is_null (removal->id))
        remove_directory_key (s3, item->key, err);
    item->version = removal->info;
    set_result (item, err);
    free ((char *)(uintptr_t)removal->path);
}

const failure_t *removal_run (s3_t *s3, removal_t *items, size_t n)
{
    batch_t batch = {.s3 = s3};
    dfs_removal_t *removals = memory_zalloc (n * sizeof *removals);
    removal_t **owners = memory_zalloc (n * sizeof *owners);
    size_t n_removals = 0;

    for (size_t i = 0; i < n; i++)
        if (prepare (&batch, &items[i], &removals[n_removals]))
            owners[n_removals++] = &items[i];
    dfs_versions_remove (s3->dfs, removals, n_removals, NULL);
    repeat_without_ids (s3->dfs, removals, n_removals);
    for (size_t i = 0; i < n_removals; i++)
        finish (s3, owners[i], &removals[i]);
    /* A bucket without settings cannot have had the version, so its ID is a mistake. A
     * policy for a prefix hides the settings. */
    for (removal_t *item = items; item < items + n; item++)
        if (item->missing && !is_tracked (&batch) && item->id &&
            !versions_is_null (item->id) && !s3->access.has_policy)
            item->failure = &FAILURE_NO_VERSION;
    free (removals);
    free (owners);
    return batch.bucket_failure;
}
