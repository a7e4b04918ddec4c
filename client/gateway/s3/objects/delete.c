/* SPDX-License-Identifier: MPL-2.0 */
/* Implements DeleteObject and DeleteObjects, which run on the request's thread.
 * Deleting a key that does not exist succeeds, provided that the bucket exists. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/auth.h"
#include "client/gateway/s3/objects/operations.h"
#include "client/gateway/s3/protocol/key_escape.h"
#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/request/body.h"
#include "client/gateway/s3/request/path.h"
#include "client/gateway/s3/storage/headers.h"
#include "client/gateway/s3/storage/object.h"
#include "client/tool/folders.h"
#include "msgs/key_path.h"
#include "msgs/path.h"

#define DELETE_MAX  1000
#define DELETE_BODY (8 * 1024 * 1024)

typedef struct delete_item {
    char *key;
    char *etag; /* NULL for an unconditional delete */
    /* results */
    const failure_t *failure;
    bool missing; /* the key did not exist */
} delete_item_t;

/* Checks the ETag condition of ITEM. Returns the version that the delete must require,
 * or 0 if the object is not a file. */
static uint64_t find_version (const s3_t *s3, dfs_t *dfs, delete_item_t *item)
{
    object_t object = {0};
    dfs_error_t err = {0};
    int rc = object_find (s3, dfs, s3->bucket, item->key, &object, &err);
    item->missing = rc == DFS_ENOENT;
    if (rc < 0 && !item->missing)
        item->failure = failure_from_error (&err, &FAILURE_NO_KEY);
    else if (rc == 0)
        item->failure = object_load (dfs, &object, NULL);
    if (rc == 0 && !item->failure &&
        !headers_etag_matches (item->etag, object.content.etag))
        item->failure = &FAILURE_PRECONDITION;
    uint64_t version = object.st.type == DFS_FILE ? object.st.version : 0;
    object_clear (&object);
    return version;
}

static void set_result (delete_item_t *item, const dfs_error_t *err)
{
    if (err->code == DFS_ENOENT)
        item->missing = true;
    else if (err->code < 0)
        item->failure = failure_from_error (err, &FAILURE_NO_KEY);
}

static bool is_folder (const delete_item_t *item)
{
    return item->key[strlen (item->key) - 1] == '/';
}

/* Removes the data of the folder key PATH, if it has VERSION or VERSION is 0. */
static int remove_folder_data (dfs_t *dfs, const char *path, uint64_t version,
                               dfs_error_t *err)
{
    char *data = key_path_concat (path, OBJECT_SLASH, "");
    dfs_change_t change = {
        .kind = DFS_CHANGE_REMOVE_OBJECT, .path = data, .if_version = version};
    const int rc = dfs_change_many (dfs, &change, 1, err);

    free (data);
    return rc == DFS_ENOENT ? 0 : rc;
}

/* Deletes the folder key of ITEM if its directory must stay: the next object would
 * create it again without its settings. Returns true if the directory is still to be
 * removed. */
static bool prepare_folder (const s3_t *s3, delete_item_t *item, uint64_t version)
{
    char *path = s3_object_path (s3, s3->bucket, item->key);
    dfs_error_t err = {0};
    folder_t folder;
    int rc = folder_read (s3->dfs, path, &folder, &err);

    if (rc == 0 && folder.has_settings)
        rc = folder_make_implicit (s3->dfs, &folder, &err);
    if (rc == 0 && (folder.has_settings || version))
        rc = remove_folder_data (s3->dfs, path, version, &err);
    if (rc < 0)
        set_result (item, &err);
    free (path);
    return rc == 0 && !folder.has_settings && !(version && folder.implicit);
}

/* Below format level 3, the brokers remove an empty directory only if it is explicit.
 */
static void remove_empty_folder (const s3_t *s3, const char *key, dfs_error_t *result)
{
    object_t object = {0};
    dfs_error_t err = {0};

    if (object_find (s3, s3->dfs, s3->bucket, key, &object, &err) == 0 &&
        object.st.type == DFS_DIRECTORY &&
        dfs_object_folder (s3->dfs, object.path, result) == 0)
        result->code = dfs_object_remove (s3->dfs, object.path, result);
    object_clear (&object);
}

/* Sends all deletes to the brokers in one pipelined batch. */
static void remove_all (s3_t *s3, dfs_t *dfs, delete_item_t *items, size_t n)
{
    dfs_change_t *changes = calloc (n, sizeof *changes);
    delete_item_t **owners = calloc (n, sizeof *owners);
    size_t n_changes = 0;
    assert (changes && owners);
    for (size_t i = 0; i < n; i++) {
        uint64_t version = 0;
        if (!s3_key_in_scope (s3, s3->bucket, items[i].key))
            items[i].failure = &FAILURE_ACCESS_DENIED;
        else if (s3->by_policy && !s3->key)
            items[i].failure = auth_by_policy (s3, items[i].key);
        if (!items[i].failure && items[i].etag)
            version = find_version (s3, dfs, &items[i]);
        if (items[i].failure || items[i].missing ||
            (is_folder (&items[i]) && !prepare_folder (s3, &items[i], version)))
            continue;
        changes[n_changes] =
            (dfs_change_t){.kind = DFS_CHANGE_REMOVE_OBJECT,
                           .path = s3_object_path (s3, s3->bucket, items[i].key),
                           .if_version = version,
                           /* remains if the cluster does not support objects */
                           .err = {.code = DFS_EVERSION}};
        owners[n_changes++] = &items[i];
    }
    if (n_changes > 0)
        dfs_change_many (dfs, changes, n_changes, NULL);
    for (size_t i = 0; i < n_changes; i++) {
        if (changes[i].err.code == DFS_ENOENT && is_folder (owners[i]))
            remove_empty_folder (s3, owners[i]->key, &changes[i].err);
        set_result (owners[i], &changes[i].err);
        free ((char *)(uintptr_t)changes[i].path);
    }
    free (changes);
    free (owners);
}

const failure_t *s3_delete (s3_t *s3)
{
    const char *match = head_field (s3->head, "if-match");
    delete_item_t item = {.key = s3->key, .etag = (char *)(uintptr_t)match};
    dfs_t *dfs = s3->dfs;
    remove_all (s3, dfs, &item, 1);
    if (item.missing) /* succeeds unless the bucket is missing too */
        item.failure = object_check_bucket (s3, dfs);
    if (!item.failure)
        reply_send (s3->request, 204, NULL, "", 0);
    return item.failure;
}

/* --- DeleteObjects --- */

typedef struct delete_batch {
    delete_item_t items[DELETE_MAX];
    size_t n;
    delete_item_t next; /* the element that is being read */
    bool quiet, conditional;
    bool other_version; /* the request names a version ID other than "null" */
} delete_batch_t;

static int read_element (const char *path, const char *text, void *arg)
{
    delete_batch_t *batch = arg;
    delete_item_t *next = &batch->next;
    if (strcmp (path, "Delete/Object") == 0) {
        key_escape_decode (next->key);
        if (batch->n == DELETE_MAX || !next->key || strlen (next->key) > OBJECT_KEY_MAX)
            return -1;
        batch->items[batch->n++] = *next;
        *next = (delete_item_t){0};
    }
    if (!text)
        return 0;
    if (strcmp (path, "Delete/Quiet") == 0)
        batch->quiet = strcmp (text, "true") == 0;
    if (strcmp (path, "Delete/Object/VersionId") == 0 && strcmp (text, "null") != 0)
        batch->other_version = true;
    if (strcmp (path, "Delete/Object/Size") == 0 ||
        strcmp (path, "Delete/Object/LastModifiedTime") == 0)
        batch->conditional = true;
    char **to = strcmp (path, "Delete/Object/Key") == 0    ? &next->key
                : strcmp (path, "Delete/Object/ETag") == 0 ? &next->etag
                                                           : NULL;
    if (to && (*to || !*text))
        return -1;
    if (to) {
        *to = strdup (text);
        assert (*to);
    }
    return 0;
}

static void clear_batch (delete_batch_t *batch)
{
    free (batch->next.key);
    free (batch->next.etag);
    for (size_t i = 0; i < batch->n; i++) {
        free (batch->items[i].key);
        free (batch->items[i].etag);
    }
}

static void reply_results (s3_t *s3, const delete_batch_t *batch)
{
    xml_t *xml = xml_new ();
    xml_open (xml, "DeleteResult", XML_S3_NAMESPACE);
    for (size_t i = 0; i < batch->n; i++) {
        const failure_t *failure = batch->items[i].failure;
        const char *element = failure ? "Error" : "Deleted";
        if (!failure && batch->quiet)
            continue;
        xml_open (xml, element, NULL);
        xml_key (xml, "Key", batch->items[i].key);
        if (failure) {
            xml_text (xml, "Code", failure->code);
            xml_text (xml, "Message", failure->text);
        }
        xml_close (xml, element);
    }
    xml_reply (s3->request, 200, &xml);
}

static const failure_t *remove_batch (s3_t *s3, delete_batch_t *batch)
{
    const failure_t *failure = NULL;
    dfs_t *dfs = s3->dfs;
    bool missing = false;
    remove_all (s3, dfs, batch->items, batch->n);
    for (size_t i = 0; i < batch->n; i++)
        missing |= batch->items[i].missing;
    if (missing)
        failure = object_check_bucket (s3, dfs);
    if (!failure)
        reply_results (s3, batch);
    return failure;
}

const failure_t *s3_delete_many (s3_t *s3)
{
    size_t len;
    const failure_t *failure;
    char *text = body_read_all (s3, DELETE_BODY, &len, &failure);
    if (!text)
        return failure;
    delete_batch_t *batch = calloc (1, sizeof *batch);
    assert (batch);
    if (xml_read (text, len, read_element, batch) < 0 || batch->n == 0)
        failure = &FAILURE_MALFORMED_XML;
    else if (batch->conditional || batch->other_version)
        failure = batch->conditional
                      ? s3_refuse (s3, &FAILURE_NOT_IMPLEMENTED,
                                   "dfs does not implement the conditions Size and "
                                   "LastModifiedTime. Use ETag.")
                      : &FAILURE_NO_VERSION;
    else
        failure = remove_batch (s3, batch);
    clear_batch (batch);
    free (batch);
    free (text);
    return failure;
}
