/* SPDX-License-Identifier: MPL-2.0 */
/* The brokers decide what an access key may do. The gateway enforces a directory only
 * for legacy keys, which run as the gateway's own user, and for public requests. */
#include "client/gateway/s3/request/path.h"
#include "msgs/key_path.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/key_escape.h"
#include "common/memory.h"

void s3_decode_key (const s3_t *self, char *key)
{
    key_escape_decode (key);
    if (!key || !self->gateway->node->gateway.s3_trim_slashes)
        return;
    const char *rest = key + strspn (key, "/");
    if (*rest) /* an empty key would address the bucket */
        memmove (key, rest, strlen (rest) + 1);
}

char *s3_path_join (const s3_t *self, const char *bucket, const char *name)
{
    const char *root = self->gateway->node->gateway.s3_root;
    return memory_printf ("%s%s%s%s%s", root, root[1] ? "/" : "", bucket,
                          name && *name ? "/" : "", name ? name : "");
}

char *s3_object_path (const s3_t *self, const char *bucket, const char *key)
{
    bool folder;
    char *dir = s3_path_join (self, bucket, NULL),
         *name = key_path_encode (key, &folder);
    char *path = memory_printf ("%s//%s%s", dir, name, folder ? "/" : "");
    free (dir);
    free (name);
    return path;
}

/* --- the scope of the access key --- */

/* Returns true if PATH is DIR or lies below it. */
static bool is_below (const char *path, const char *dir)
{
    size_t len = strlen (dir);
    return len == 1 ||
           (strncmp (path, dir, len) == 0 && (path[len] == '/' || path[len] == 0));
}

static bool brokers_decide (const s3_t *self)
{
    return self->access.actions && !self->anonymous;
}

static char *path_of_key (const s3_t *self, const char *bucket, const char *key)
{
    bool folder;
    char *name = key ? key_path_encode (key, &folder) : NULL;
    char *path = s3_path_join (self, bucket, name);
    free (name);
    return path;
}

bool s3_key_in_scope (const s3_t *self, const char *bucket, const char *key)
{
    if (brokers_decide (self))
        return true;
    char *path = path_of_key (self, bucket, key);
    bool in_scope = is_below (path, self->access.dir);
    free (path);
    return in_scope;
}

/* A key that has the permission on a directory above KEY saves the request. */
static const failure_t *check_ahead (const s3_t *self, const char *key, bool list)
{
    char *path = path_of_key (self, self->bucket, key);
    const failure_t *failure =
        is_below (path, self->access.dir) ? NULL : &FAILURE_ACCESS_DENIED;
    dfs_error_t err = {0};

    if (brokers_decide (self) &&
        (failure || self->access.right < (list ? DFS_RIGHT_READ : DFS_RIGHT_ADD))) {
        dfs_t *dfs = backend_dfs (self->gateway->backend, &err);
        failure = dfs && dfs_object_may (dfs, path, list, &err) == 0 ? NULL
                  : err.code == DFS_EVERSION
                      ? &FAILURE_ACCESS_DENIED
                      : failure_from_error (&err, &FAILURE_ACCESS_DENIED);
    }
    free (path);
    return failure;
}

const failure_t *s3_check_write (const s3_t *self)
{
    return check_ahead (self, self->key, false);
}

const failure_t *s3_check_prefix (const s3_t *self, const char *prefix)
{
    const char *slash = strrchr (prefix, '/');
    char *dir = memory_strndup (prefix, slash ? (size_t)(slash - prefix) + 1 : 0);
    const failure_t *failure = check_ahead (self, dir, true);
    free (dir);
    return failure;
}

bool s3_bucket_is_visible (const s3_t *self, const char *bucket)
{
    char *top = s3_path_join (self, bucket, NULL);
    bool visible = brokers_decide (self) || is_below (self->access.dir, top) ||
                   is_below (top, self->access.dir);
    free (top);
    return visible;
}
