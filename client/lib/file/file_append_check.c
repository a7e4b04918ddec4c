/* SPDX-License-Identifier: MPL-2.0 */
/* Determines whether an append was applied, after its reply was lost with an expired
 * session. Extents name their content by digest, so the file's extent list shows the
 * result. This runs in the committing thread, without the file's lock. */
#include <string.h>

#include "client/lib/file/file.h"

static bool extent_equals (const extent_t *actual, const Dfs__Extent *wanted)
{
    return actual->kind == (enum extent_kind)wanted->kind &&
           actual->length == wanted->length &&
           actual->chunk_offset == wanted->chunk_offset &&
           memcmp (actual->digest, wanted->digest.data, 32) == 0;
}

/* Returns true if EXTENTS contains the N extents WANTED in sequence. */
static bool contains_sequence (const extents_t *extents, Dfs__Extent *const *wanted,
                               size_t n)
{
    for (size_t i = 0; i + n <= extents->n; i++) {
        size_t k = 0;
        while (k < n && extent_equals (&extents->list[i + k], wanted[k]))
            k++;
        if (k == n)
            return true;
    }
    return false;
}

/* Searches the version that SELF has loaded. */
static int search (dfs_file_t *self, uint64_t from, Dfs__Extent *const *wanted,
                   size_t n, dfs_error_t *err)
{
    extents_t extents = {0};
    file_version_t version;
    int rc = 0;

    pthread_mutex_lock (&self->lock);
    file_version (self, &version);
    pthread_mutex_unlock (&self->lock);
    for (uint64_t at = from; rc == 0 && at < version.size;) {
        rc = file_fetch_extents (self->dfs, &version, at, &extents, err);
        uint64_t end = extents_end (&extents);
        if (end <= at)
            break;
        at = end;
    }
    bool found = rc == 0 && n > 0 && contains_sequence (&extents, wanted, n);
    extents_clear (&extents);
    return rc < 0 ? rc : found;
}

int file_has_appended (dfs_file_t *self, uint64_t from, Dfs__Extent *const *wanted,
                       size_t n, dfs_error_t *err)
{
    int rc = file_reload (self, err);

    if (rc == 0)
        rc = search (self, from, wanted, n, err);
    pthread_mutex_lock (&self->lock);
    bool replaced = self->attr.nlink == 0;
    pthread_mutex_unlock (&self->lock);
    if (rc != 0 || !replaced)
        return rc;
    /* The append may have reached the content that replaced this one. */
    dfs_file_t *current = file_new (self->dfs, (dfs_at_t){self->inode, ""});
    rc = file_load (current, NULL, err);
    if (rc == 0)
        rc = search (current, 0, wanted, n, err);
    file_free (&current);
    return rc;
}
