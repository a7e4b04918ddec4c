/* SPDX-License-Identifier: MPL-2.0 */
/* Looks up objects and buckets in the namespace. The functions run on the request's
 * thread.
 *
 * The file that holds an object can move or be replaced at any time (msgs/path.h). An
 * object is therefore read by its inode, and written by its object path. */
#ifndef CLIENT_GATEWAY_S3_STORAGE_OBJECT_H
#define CLIENT_GATEWAY_S3_STORAGE_OBJECT_H

#include "client/gateway/s3/storage/metadata.h"

/* An object that has been looked up. object_clear frees its members. */
typedef struct object {
    char *path;      /* from s3_object_path */
    char *data_path; /* the object path under which the data is stored */
    const char *id;  /* borrowed; selects a version, or the current one if it is NULL */
    bool folder;     /* the key ends in a slash */
    dfs_stat_t st;   /* the type is DFS_DIRECTORY for a folder key without data */
    content_t content;   /* set by object_load */
    uint64_t written_ns; /* Last-Modified; set by object_load */
    bool encrypted;      /* under a managed key; set by object_load */
    metadata_t metadata; /* set by object_load */
    /* Set by object_load, or by a lookup that has found a delete marker. */
    dfs_version_info_t version;
    bool tracked; /* set by headers_find_target for a folder key; see object_find_bucket
                   */
} object_t;

/* Looks up KEY in BUCKET. Returns DFS_ENOENT if there is no such object. The caller
 * clears OBJECT, also after an error. */
int object_find (const s3_t *self, dfs_t *dfs, const char *bucket, const char *key,
                 object_t *object, dfs_error_t *err);
/* Sets the paths of OBJECT without looking it up. */
void object_init (const s3_t *self, const char *bucket, const char *key,
                  object_t *object);
/* Looks up an initialized OBJECT, as object_find does. */
int object_resolve (dfs_t *dfs, object_t *object, dfs_error_t *err);
/* Describes the delete marker that hides an OBJECT without a current version, if any.
 */
const failure_t *object_find_marker (dfs_t *dfs, object_t *object);
void object_clear (object_t *object);
/* Loads the content description and the metadata of an object that was found, and opens
 * it unless FILE is NULL. All results belong to one version, which may be newer than
 * the one that was found. */
const failure_t *object_load (dfs_t *dfs, object_t *object, dfs_file_t **file);
/* Looks up the version of the object that the request names, or checks the bucket if
 * the request has no key. The failure says whether the bucket, the key or the version
 * is missing. */
const failure_t *object_require (const s3_t *self, dfs_t *dfs, object_t *object);
/* Looks up and loads the request's object, like object_require followed by
 * object_load. */
const failure_t *object_read (const s3_t *self, dfs_t *dfs, object_t *object,
                              dfs_file_t **file);
/* Returns NULL if the request's bucket exists. */
const failure_t *object_check_bucket (const s3_t *self, dfs_t *dfs);
/* Like object_check_bucket. Sets *TRACKED if the bucket has versioning or lifecycle
 * rules. */
const failure_t *object_find_bucket (const s3_t *self, dfs_t *dfs, bool *tracked);
/* Returns NULL if the request's object exists, or for a request without a key its
 * bucket. */
const failure_t *object_check_exists (const s3_t *self);
/* Like object_check_exists, but also loads the metadata into OBJECT. */
const failure_t *object_read_subject (const s3_t *self, object_t *object);
/* Sets the extended attribute NAME of the request's object or bucket to TEXT, or
 * removes it if TEXT is "". Replies with STATUS on success. */
const failure_t *object_set_xattr (const s3_t *self, const char *name, const char *text,
                                   unsigned status);
/* Reads the setting NAME of PATH under the gateway's own identity, before the request
 * has an access key. *VALUE is owned, or NULL. */
const failure_t *object_get_setting (const s3_t *self, const char *path,
                                     const char *name, char **value);

/* Returns 1 if the empty implicit directory PATH is a key, or else 0 or an error. It is
 * no key if it remains only for its settings. */
int object_is_empty_folder (dfs_t *dfs, const char *path, dfs_error_t *err);
/* Finds the file with the data of the object PATH. That is PATH itself, or PATH/%=
 * while other keys lie below it. Returns DFS_ENOENT if there is neither. */
int object_find_file (dfs_t *dfs, const char *path, dfs_stat_t *st, dfs_error_t *err);

#endif
