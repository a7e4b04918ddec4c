/* SPDX-License-Identifier: MPL-2.0 */
/* The scope checks only compare strings, and send no request to the cluster. */
#include "client/gateway/s3/request/path.h"
#include "msgs/key_path.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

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

bool s3_path_in_scope (const s3_t *self, const char *path)
{
    return is_below (path, self->access.dir);
}

bool s3_key_in_scope (const s3_t *self, const char *bucket, const char *key)
{
    bool folder;
    char *name = key ? key_path_encode (key, &folder) : NULL;
    char *path = s3_path_join (self, bucket, name);
    bool in_scope = s3_path_in_scope (self, path);
    free (name);
    free (path);
    return in_scope;
}

bool s3_prefix_in_scope (const s3_t *self, const char *bucket, const char *prefix)
{
    const char *slash = strrchr (prefix, '/');
    char *dir = memory_strndup (prefix, slash ? (size_t)(slash - prefix) : 0);
    bool in_scope = s3_key_in_scope (self, bucket, dir);
    free (dir);
    return in_scope;
}

bool s3_bucket_is_visible (const s3_t *self, const char *bucket)
{
    char *top = s3_path_join (self, bucket, NULL);
    bool visible = is_below (self->access.dir, top) || s3_path_in_scope (self, top);
    free (top);
    return visible;
}
