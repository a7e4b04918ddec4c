/* SPDX-License-Identifier: MPL-2.0 */
/* Changed keys are listed one by one. The first pages of several keys are requested in
 * parallel, which hides the latency between the clusters. */
#include "client/link/buckets/version_diff.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/error.h"
#include "common/memory.h"
#include "msgs/key_path.h"
#include "msgs/path.h"

#define PAGE_MAX     1000
#define KEYS_AT_ONCE 32

enum side { SOURCE, DEST, BASE, SIDES };

typedef struct cursor {
    dfs_t *dfs; /* NULL if the side is absent */
    remote_listing_t listing;
    remote_page_t page;
    size_t at;
    bool started;
    /* If not NULL, the N versions of one key that remain to be found, newest first. */
    const remote_change_t *wanted;
    size_t n;
} cursor_t;

/* --- one listing --- */

/* A page for wanted versions starts at the first one, so it skips those between. */
static int fetch (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    cursor_t *self = arg;

    if (self->wanted && (!self->started || self->page.n > 0)) {
        remote_page_clear (&self->page);
        self->listing.below = self->wanted->number + 1;
        self->listing.limit = self->n < PAGE_MAX ? (uint32_t)self->n : PAGE_MAX;
    }
    self->started = true;
    self->at = 0;
    return remote_page_next (dfs, &self->listing, &self->page, err);
}

static bool is_wanted (cursor_t *self, const remote_object_t *object)
{
    for (; self->n > 0 && self->wanted->number > object->number; self->n--)
        self->wanted++;
    return !self->wanted || (self->n > 0 && self->wanted->number == object->number);
}

/* Sets *NEXT to the next version without consuming it, or to NULL at the end. */
static int peek (cursor_t *self, const remote_object_t **next, dfs_error_t *err)
{
    int rc = 0;

    for (*next = NULL;
         rc == 0 && self->dfs && !*next && (!self->wanted || self->n > 0);)
        if (self->at < self->page.n && is_wanted (self, &self->page.objects[self->at]))
            *next = &self->page.objects[self->at];
        else if (self->at < self->page.n)
            self->at++;
        else if (!self->started || self->page.cursor.data)
            rc = fetch (self->dfs, self, err);
        else
            break;
    return rc;
}

static void advance (cursor_t *self)
{
    const uint64_t number = self->page.objects[self->at++].number;

    for (; self->n > 0 && self->wanted->number >= number; self->n--)
        self->wanted++;
}

static void open_cursors (const bucket_pair_t *buckets, const char *prefix, bool exact,
                          cursor_t cursors[SIDES])
{
    dfs_t *const handles[SIDES] = {buckets->from, buckets->to, buckets->base};

    for (size_t i = 0; i < SIDES; i++)
        cursors[i] = (cursor_t){
            .dfs = handles[i],
            .listing = {.bucket = i == DEST ? buckets->dest : buckets->source,
                        .prefix = prefix,
                        .exact = exact,
                        .tags = i == DEST && buckets->dest_tags,
                        .limit = PAGE_MAX}};
}

static void close_cursors (cursor_t cursors[SIDES])
{
    for (size_t i = 0; i < SIDES; i++)
        remote_page_clear (&cursors[i].page);
}

/* --- the walk --- */

static int order (const bucket_pair_t *buckets, const remote_object_t *a,
                  const remote_object_t *b)
{
    const int by_key = strcmp (a->key, b->key);

    return by_key || !buckets->versioned
               ? by_key
               : (a->number < b->number) - (a->number > b->number);
}

static int walk (const bucket_pair_t *buckets, cursor_t cursors[SIDES],
                 version_visit_f *visit, void *arg, dfs_error_t *err)
{
    for (;;) {
        const remote_object_t *next[SIDES], *first = NULL;
        for (size_t i = 0; i < SIDES; i++) {
            const int rc = peek (&cursors[i], &next[i], err);
            if (rc < 0)
                return rc;
            if (next[i] && (!first || order (buckets, next[i], first) < 0))
                first = next[i];
        }
        if (!first)
            return 0;
        for (size_t i = 0; i < SIDES; i++)
            if (next[i] && order (buckets, next[i], first) == 0)
                advance (&cursors[i]);
            else
                next[i] = NULL;
        const int rc =
            visit (&(version_pair_t){next[SOURCE], next[DEST], next[BASE]}, arg, err);
        if (rc < 0)
            return rc;
    }
}

int version_diff_prefix (const bucket_pair_t *buckets, const char *prefix, bool exact,
                         version_visit_f *visit, void *arg, dfs_error_t *err)
{
    cursor_t cursors[SIDES];

    open_cursors (buckets, prefix, exact, cursors);
    const int rc = walk (buckets, cursors, visit, arg, err);
    close_cursors (cursors);
    return rc;
}

static int by_change (const void *a, const void *b)
{
    const remote_change_t *x = a, *y = b;
    const int by_key = strcmp (x->key, y->key);

    return by_key ? by_key : (x->number < y->number) - (x->number > y->number);
}

/* Fetches the first pages of N keys. */
static int prefetch (cursor_t (*keys)[SIDES], size_t n, dfs_error_t *err)
{
    dfs_op_t *calls[KEYS_AT_ONCE * SIDES];
    size_t started = 0;
    int rc = 0;

    for (size_t i = 0; i < n * SIDES; i++) {
        cursor_t *cursor = &keys[i / SIDES][i % SIDES];
        /* After a failure to start, peek fetches the page. */
        if (cursor->dfs &&
            (calls[started] = dfs_start (cursor->dfs, fetch, cursor, NULL, NULL)))
            started++;
    }
    for (size_t i = 0; i < started; i++) {
        const int code = dfs_wait (&calls[i], rc == 0 ? err : NULL);
        rc = rc < 0 ? rc : code;
    }
    return rc;
}

int version_diff_changes (const bucket_pair_t *buckets, remote_change_t *changes,
                          size_t n, version_visit_f *visit, void *arg, dfs_error_t *err)
{
    cursor_t keys[KEYS_AT_ONCE][SIDES];
    int rc = 0;

    if (n > 1)
        qsort (changes, n, sizeof *changes, by_change);
    for (size_t first = 0; rc == 0 && first < n;) {
        size_t n_keys = 0;
        for (size_t end = first; first < n && n_keys < KEYS_AT_ONCE;
             first = end, n_keys++) {
            while (end < n && strcmp (changes[end].key, changes[first].key) == 0)
                end++;
            open_cursors (buckets, changes[first].key, true, keys[n_keys]);
            for (size_t i = 0; buckets->versioned && i < SIDES; i++) {
                keys[n_keys][i].wanted = &changes[first];
                keys[n_keys][i].n = end - first;
            }
        }
        rc = prefetch (keys, n_keys, err);
        for (size_t i = 0; i < n_keys; i++) {
            rc = rc < 0 ? rc : walk (buckets, keys[i], visit, arg, err);
            close_cursors (keys[i]);
        }
    }
    return rc;
}

/* --- properties of versions --- */

bool version_pair_is_same (const bucket_pair_t *buckets, const version_pair_t *pair)
{
    const remote_object_t *a = pair->source, *b = pair->dest;

    return a && b && a->marker == b->marker && a->size == b->size &&
           a->written_ns == b->written_ns &&
           (!buckets->versioned || strcmp (a->alias, b->alias) == 0);
}

bool version_has_same_file (const remote_object_t *a, const remote_object_t *b)
{
    return a->marker || (a->key_id == b->key_id && a->xattrs == b->xattrs &&
                         a->mode == b->mode && a->uid == b->uid && a->gid == b->gid &&
                         a->mtime_ns == b->mtime_ns && a->has_digest && b->has_digest &&
                         memcmp (a->digest, b->digest, sizeof a->digest) == 0);
}

bool version_has_same_lock (const dfs_object_lock_t *a, const dfs_object_lock_t *b)
{
    return a->mode == b->mode && a->until_ns == b->until_ns &&
           a->legal_hold == b->legal_hold;
}

char *version_object_path (const char *bucket, const char *key)
{
    bool directory;
    char *below = key_path_encode (key, &directory);
    char *path =
        memory_printf ("%s//%s%s", bucket, below, directory ? "/" OBJECT_SLASH : "");

    free (below);
    return path;
}

char *version_object_id (const remote_object_t *object,
                         char out[DFS_VERSION_ID_MAX + 1])
{
    if (*object->alias)
        memcpy (out, object->alias, sizeof object->alias);
    else
        snprintf (out, DFS_VERSION_ID_MAX + 1, "%016" PRIx64, object->number);
    return out;
}
