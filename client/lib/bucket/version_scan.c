/* SPDX-License-Identifier: MPL-2.0 */
/* Scans listings for the versions that rules would delete, and for those that have been
 * deleted. A scan holds one page of each listing, and runs in the calling thread. */
#include "client/lib/internal.h"

#include <stdlib.h>
#include <string.h>

#include "client/lib/namespace/listing.h"
#include "client/lib/session/at.h"
#include "common/memory.h"
#include "msgs/transport/envelope.h"
#include "msgs/version_id.h"

/* The listing borrows BUCKET and QUERY. */
static listing_t *open_versions (dfs_t *dfs, const char *bucket,
                                 Dfs__ObjectQuery *query)
{
    listing_t *listing = listing_open (dfs);

    message_set (query, versions, true);
    listing->query.path = at_path ((dfs_at_t){0, bucket});
    listing->query.objects = query;
    message_set (&listing->query, recursive, true);
    return listing;
}

/* Works like listing_read, but skips the directories that stand for keys. */
static int read_version (listing_t *listing, dfs_error_t *err)
{
    int rc;

    do
        rc = listing_read (listing, err);
    while (rc > 0 && listing->attr->type != DFS__FILE_TYPE__FILE_REGULAR);
    return rc;
}

/* --- the preview of rules --- */

static int64_t forecast_listing (rules_forecast_t *forecast, listing_t *listing,
                                 bucket_fate_f *each, void *arg, dfs_error_t *err)
{
    char key[PATH_MAX_LEN + 1] = "", newest[VERSION_ID_MAX + 1], id[VERSION_ID_MAX + 1];

    for (int64_t examined = 0;;) {
        const int rc = read_version (listing, err);
        const Dfs__ObjectVersion *object = rc > 0 ? listing->attr->object : NULL;
        if (rc >= 0 && forecast->marker_due && (!object || object->latest))
            each (key, newest, 0, FATE_DELETED, arg);
        if (rc <= 0)
            return rc < 0 ? rc : examined;
        if (object && object->noncurrent && !listing->attr->has_noncurrent_ns)
            return fail (err, DFS_EVERSION,
                         "the broker is too old for a preview: upgrade the brokers");
        if (object && object->latest)
            version_id_format (object, newest);
        strcpy (key, listing->path);
        const enum rules_fate fate = rules_forecast (forecast, key, listing->attr);
        if (fate != FATE_STAYS)
            each (key, object ? version_id_format (object, id) : NULL,
                  listing->attr->size, fate, arg);
        examined += !object || !object->marker;
    }
}

int64_t bucket_forecast (dfs_t *dfs, const char *bucket, const dfs_bucket_t *settings,
                         uint64_t now_ns, bucket_fate_f *each, void *arg,
                         dfs_error_t *err)
{
    arena_t *arena = arena_new (SIZE_MAX);
    Dfs__Lifecycle *rules = bucket_describe_rules (settings, arena);
    rules_forecast_t forecast = {rules, (Dfs__Versioning)settings->versioning,
                                 .now = now_ns};
    Dfs__ObjectQuery query = DFS__OBJECT_QUERY__INIT;
    listing_t *listing = open_versions (dfs, bucket, &query);
    int64_t rc = lifecycle_check (rules, err);

    rules->day_ns = dfs->cluster->lifecycle_day_ns;
    message_set (&listing->query, xattr, at_path ((dfs_at_t){0, TAGS_XATTR}));
    if (rc == 0)
        rc = forecast_listing (&forecast, listing, each, arg, err);
    listing_close (&listing);
    arena_destroy (&arena);
    return rc;
}

/* --- deleted versions --- */

/* Compares the last entries of two listings, in their order. */
static int compare_versions (const listing_t *a, const listing_t *b)
{
    const Dfs__ObjectVersion *x = a->attr->object, *y = b->attr->object;
    const int order = strcmp (a->path, b->path);

    return order || !x || !y ? order
                             : (x->number < y->number) - (x->number > y->number);
}

static int count_missing (dfs_t *dfs, const bucket_path_t *place, bool exact,
                          uint64_t at, uint64_t *count, dfs_error_t *err)
{
    Dfs__ObjectQuery query = DFS__OBJECT_QUERY__INIT;
    char *prefix = memory_printf ("%s%s", place->key, exact || !*place->key ? "" : "/");
    listing_t *then = open_versions (dfs, place->bucket, &query),
              *now = open_versions (dfs, place->bucket, &query);
    int rc, more = 1;

    query.prefix = at_path ((dfs_at_t){0, prefix});
    message_tell (&query, exact, exact);
    message_set (&then->query, at, at);
    while (more >= 0 && (rc = read_version (then, err)) > 0) {
        const Dfs__ObjectVersion *object = then->attr->object;
        if (!object || object->latest || object->marker)
            continue;
        while (more > 0 && (!now->attr || compare_versions (now, then) < 0))
            more = read_version (now, err);
        *count += more <= 0 || compare_versions (now, then) > 0;
    }
    listing_close (&then);
    listing_close (&now);
    free (prefix);
    /* A bucket that is newer than AT had no versions. */
    return more < 0 ? more : rc == DFS_ENOENT || rc == DFS_ENOTDIR ? 0 : rc;
}

static int note_buckets (void *has_buckets, const Dfs__Attr *attr, dfs_error_t *err)
{
    (void)err;
    *(bool *)has_buckets = attr->bucket || (attr->below && attr->below->buckets);
    return 0;
}

/* Visits only the directories whose totals include a bucket. */
static int count_in_tree (dfs_t *dfs, const char *path, uint64_t at, uint64_t *count,
                          dfs_error_t *err)
{
    bucket_path_t place;
    int rc = bucket_find (dfs, path, &place, err);

    if (place.settings.versioning != DFS_VERSIONING_OFF &&
        (!*place.key || (rc = count_missing (dfs, &place, true, at, count, err)) == 0))
        rc = count_missing (dfs, &place, false, at, count, err);
    listing_t *listing = rc == 0 && !place.bucket ? listing_open (dfs) : NULL;
    bucket_path_clear (&place);
    if (listing)
        listing->query.path = at_path ((dfs_at_t){0, path});
    while (listing && rc >= 0 && (rc = listing_read (listing, err)) > 0) {
        if (!listing->attr->below || !listing->attr->below->buckets)
            continue;
        char *child = memory_printf ("%s/%s", path, listing->path);
        rc = count_in_tree (dfs, child, at, count, err);
        free (child);
    }
    listing_close (&listing);
    return rc > 0 || rc == DFS_ENOENT || rc == DFS_ENOTDIR ? 0 : rc;
}

int dfs_versions_missing (dfs_t *dfs, const char *path, uint64_t at, uint64_t *count,
                          dfs_error_t *err)
{
    bool has_buckets = true; /* a missing path can lie in one */
    const int rc = at_lookup (dfs, (dfs_at_t){0, path}, false, false, note_buckets,
                              &has_buckets, err);

    *count = 0;
    if (rc < 0 && rc != DFS_ENOENT && rc != DFS_ENOTDIR)
        return rc;
    return has_buckets ? count_in_tree (dfs, path, at, count, err) : 0;
}
