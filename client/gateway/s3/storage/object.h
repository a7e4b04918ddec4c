/* SPDX-License-Identifier: MPL-2.0 */
/* Where objects are: buckets are directories below the configured one, keys are paths
 * in them (key_path.h). */
#ifndef CLIENT_GATEWAY_S3_STORAGE_OBJECT_H
#define CLIENT_GATEWAY_S3_STORAGE_OBJECT_H

#include "client/gateway/s3/storage/metadata.h"

/* "ROOT/BUCKET/NAME"; NAME may be NULL. Returns owned. */
char *s3_path_join (const s3_t *self, const char *bucket, const char *name);
bool s3_is_bucket_name (const char *name);
/* Whether the key of access reaches PATH; KEY of BUCKET (NULL: the whole bucket). */
bool s3_path_in_scope (const s3_t *self, const char *path);
bool s3_key_in_scope (const s3_t *self, const char *bucket, const char *key);
/* Whether it reaches all keys that begin with PREFIX. */
bool s3_prefix_in_scope (const s3_t *self, const char *bucket, const char *prefix);
/* Whether it reaches BUCKET, or something in it: it may know that there is one. */
bool s3_bucket_is_visible (const s3_t *self, const char *bucket);

/* The path of KEY in BUCKET for all that changes an object (dfs_object(3)); that of
 * `a/` ends in a slash. Returns owned. */
char *s3_object_path (const s3_t *self, const char *bucket, const char *key);

/* The object KEY of BUCKET: clear it with object_clear. DFS_ENOENT: there is none.
 * Where it is may change at any time: it is read by its inode, and written as OBJECT.
 */
typedef struct object {
    char *path; /* s3_object_path */
    char
        *data_path; /* the path of an object, too: what is stored there are its bytes */
    bool folder;    /* the key ends in a slash */
    dfs_stat_t st;  /* DFS_DIRECTORY: it is one, and has no bytes */
    content_t content;   /* of object_load */
    metadata_t metadata; /* of object_load */
} object_t;
int object_find (const s3_t *self, dfs_t *dfs, const char *bucket, const char *key,
                 object_t *object, dfs_error_t *err);
/* Only its paths: there may be none. */
void object_init (const s3_t *self, const char *bucket, const char *key,
                  object_t *object);
void object_clear (object_t *object);
/* Looks at what else is known of the object that was found, and opens it when FILE is
 * not NULL: all is of one version, which may be newer. */
const failure_t *object_load (dfs_t *dfs, object_t *object, dfs_file_t **file);
/* The same for what the request names, which must be there; without a key, the bucket.
 * Returns NULL, or which of the two is missing. */
const failure_t *object_require (const s3_t *self, dfs_t *dfs, object_t *object);
/* Both, of the key that the request names. */
const failure_t *object_read (const s3_t *self, dfs_t *dfs, object_t *object,
                              dfs_file_t **file);
/* NULL when the bucket of the request is there. */
const failure_t *object_check_bucket (const s3_t *self, dfs_t *dfs);
/* Returns NULL if the request's object exists, or for a request without a key its
 * bucket. */
const failure_t *object_check_exists (const s3_t *self);
/* As object_check_exists, and reads the attached metadata into PLACE. */
const failure_t *object_read_subject (const s3_t *self, object_t *object);
/* Sets the attribute NAME of that object or bucket to TEXT, or removes it for "", and
 * replies with STATUS. */
const failure_t *object_set_xattr (const s3_t *self, const char *name, const char *text,
                                   unsigned status);
/* Reads the setting NAME of PATH as the gateway itself, before the request has an
 * access key. *VALUE is owned, or NULL. */
const failure_t *object_get_setting (const s3_t *self, const char *path,
                                     const char *name, char **value);

/* Finds the file with the bytes of the object PATH. That is PATH itself, or PATH/%=
 * while other keys lie below it. Returns DFS_ENOENT if there is neither. */
int object_find_file (dfs_t *dfs, const char *path, dfs_stat_t *st, dfs_error_t *err);

#endif
