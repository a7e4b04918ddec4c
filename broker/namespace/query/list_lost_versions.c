/* SPDX-License-Identifier: MPL-2.0 */
/* Leads a listing of lost files into the version trees, on the reader thread.
 *
 * The listing enters a tree at its bucket. If it starts inside the bucket, or if the
 * user may read only a part of the bucket, it enters the tree at that directory. */
#include <string.h>

#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/query/list_private.h"
#include "broker/namespace/query/version_lookup.h"
#include "broker/namespace/versions/version.h"

static bool wants_versions (const lister_t *l)
{
    const Dfs__List *asked = l->asked;

    return asked->lost && asked->recursive && !asked->at && !asked->keys &&
           !asked->pattern && asked->prefix.len == 0 &&
           table_size (l->view, T_BUCKET) > 0 &&
           !principal_is_anonymous (l->view->catalog, l->asker);
}

int list_versions_find (lister_t *l, uint64_t *dir)
{
    const level_t *level = &l->levels[l->depth - 1];
    const place_t place = {.inode = level->dir, .type = DFS__FILE_TYPE__FILE_DIRECTORY};
    version_key_t key = {.path = ""};

    if (!wants_versions (l) || level->hidden || level->versions ||
        l->depth >= LIST_DEPTH || level->prefix + 2 > PATH_MAX_LEN)
        return 0;
    arena_t *arena = arena_new (BUCKET_ARENA);
    int rc = bucket_read (l->view, arena, level->dir, &key.bucket, l->err);
    if (rc == 0 && (l->depth == 1 || level[-1].hidden))
        rc = version_key_of_place (l->view, arena, &place, WHERE (l->asked), &key,
                                   l->err);
    if (rc > 0)
        rc = bucket_is_versioned (&key.bucket)
                 ? version_dir (l->view, arena, &key, dir, l->err)
                 : 0;
    arena_destroy (&arena);
    return rc;
}

bool list_versions_may_read (lister_t *l, uint64_t dir)
{
    version_key_t key;

    if (!l->restricted)
        return true;
    arena_t *arena = arena_new (BUCKET_ARENA);
    int rc = version_key_of_inode (l->view, arena, dir, &key, l->err);
    if (rc > 0) { /* any key directly below DIR has the same permissions */
        char *path = arena_need (arena, key.len + sizeof "/x");
        key.len = (size_t)(stpcpy (stpcpy (path, key.path), "/x") - path);
        key.path = path;
        rc = version_lookup_may_read (l->view, arena, l->asker, &key, l->err);
    }
    arena_destroy (&arena);
    l->view->broken |= rc < 0;
    return rc > 0;
}

void list_versions_shorten (ProtobufCBinaryData *path)
{
    uint8_t *zero = memchr (path->data, 0, path->len);
    const uint8_t *end = memrchr (path->data, '/', path->len);

    memmove (zero, zero + 2, (size_t)(end - zero) - 2);
    path->len = (size_t)(end - path->data) - 2;
}
