/* SPDX-License-Identifier: MPL-2.0 */
/* Where objects are: buckets are directories below the configured one, keys are paths
 * in them (key_path.h). */
#ifndef CLIENT_GATEWAY_S3_STORAGE_OBJECT_H
#define CLIENT_GATEWAY_S3_STORAGE_OBJECT_H

#include "client/gateway/s3/storage/metadata.h"

/* "ROOT/BUCKET/NAME"; NAME may be NULL. Returns owned. */
char *place_join (const s3_t *self, const char *bucket, const char *name);
bool place_is_bucket (const char *name);
/* Whether the key of access reaches PATH; KEY of BUCKET (NULL: the whole bucket). */
bool place_reaches (const s3_t *self, const char *path);
bool place_reaches_key (const s3_t *self, const char *bucket, const char *key);
/* Whether it reaches all keys that begin with PREFIX. */
bool place_reaches_prefix (const s3_t *self, const char *bucket, const char *prefix);
/* Whether it reaches BUCKET, or something in it: it may know that there is one. */
bool place_leads (const s3_t *self, const char *bucket);

/* The path of KEY in BUCKET for all that changes an object (dfs_object(3)); that of
 * `a/` ends in a slash. Returns owned. */
char *place_object (const s3_t *self, const char *bucket, const char *key);

/* The object KEY of BUCKET: clear it with place_clear. DFS_ENOENT: there is none. Where
 * it is may change at any time: it is read by its inode, and written as OBJECT. */
typedef struct place {
    char *object;  /* place_object */
    char *bytes;   /* the path of an object, too: what is stored there are its bytes */
    bool folder;   /* the key ends in a slash */
    dfs_stat_t st; /* DFS_DIRECTORY: it is one, and has no bytes */
    content_t content; /* of place_look */
    attached_t attached; /* of place_look */
} place_t;
int place_find (const s3_t *self, dfs_t *dfs, const char *bucket, const char *key,
                place_t *place, dfs_error_t *err);
/* Only its paths: there may be none. */
void place_name (const s3_t *self, const char *bucket, const char *key, place_t *place);
void place_clear (place_t *place);
/* Looks at what else is known of the object that was found, and opens it when FILE is
 * not NULL: all is of one version, which may be newer. */
const failure_t *place_look (dfs_t *dfs, place_t *place, dfs_file_t **file);
/* The same for what the request names, which must be there; without a key, the bucket.
 * Returns NULL, or which of the two is missing. */
const failure_t *place_must (const s3_t *self, dfs_t *dfs, place_t *place);
/* Both, of the key that the request names. */
const failure_t *place_read (const s3_t *self, dfs_t *dfs, place_t *place,
                             dfs_file_t **file);
/* NULL when the bucket of the request is there. */
const failure_t *place_bucket (const s3_t *self, dfs_t *dfs);
/* Returns NULL if the request's object exists, or for a request without a key its
 * bucket. */
const failure_t *place_exists (const s3_t *self);
/* As place_exists, and reads the attached metadata into PLACE. */
const failure_t *place_subject (const s3_t *self, place_t *place);
/* Sets the attribute NAME of that object or bucket to TEXT, or removes it for "", and
 * replies with STATUS. */
const failure_t *place_set (const s3_t *self, const char *name, const char *text,
                            unsigned status);
/* Reads the setting NAME of PATH as the gateway itself, before the request has an
 * access key. *VALUE is owned, or NULL. */
const failure_t *place_setting (const s3_t *self, const char *path, const char *name,
                                char **value);

/* Finds the file with the bytes of the object PATH. That is PATH itself, or PATH/%=
 * while other keys lie below it. Returns DFS_ENOENT if there is neither. */
int place_seek_file (dfs_t *dfs, const char *path, dfs_stat_t *st, dfs_error_t *err);

#endif
