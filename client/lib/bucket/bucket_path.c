/* SPDX-License-Identifier: MPL-2.0 */
/* Converts between paths and keys with the rules of msgs/key_path.h. */
#include "client/lib/internal.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/lib/namespace/names.h"
#include "client/lib/session/at.h"
#include "common/memory.h"
#include "msgs/key_path.h"
#include "msgs/path.h"
#include "msgs/reason.h"
#include "msgs/transport/envelope.h"
#include "msgs/version_id.h"

/* --- paths and keys --- */

char *bucket_key_path (const char *bucket, const char *separator, const char *key)
{
    bool folder;
    char *name = key_path_encode (key, &folder);
    char *path = memory_printf ("%s%s%s%s", bucket[1] ? bucket : "", separator, name,
                                folder ? "/" OBJECT_SLASH : "");

    free (name);
    return path;
}

/* Cuts the last name off PATH. Returns false for the root. */
static bool cut_name (char *path)
{
    char *slash = strrchr (path, '/');

    if (!path[1])
        return false;
    slash[slash == path] = 0;
    return true;
}

/* Cuts names off DIR until it is the directory INODE. */
static int climb_to (dfs_t *dfs, char *dir, uint64_t inode, dfs_error_t *err)
{
    do {
        dfs_attr_t attr;
        const int rc = dfs_at_stat (dfs, (dfs_at_t){0, dir}, true, &attr, err);
        if (rc < 0 || attr.inode == inode)
            return rc;
    } while (cut_name (dir));
    return fail (
        err, DFS_EINVAL,
        "the path enters its bucket through a symbolic link: use the real path");
}

int bucket_find (dfs_t *dfs, const char *path, bucket_path_t *out, dfs_error_t *err)
{
    dfs_error_t why = {0};
    char normal[PATH_MAX_LEN + 1];
    int rc = path_normalise (path, strlen (path), normal, err);

    *out = (bucket_path_t){0};
    if (rc < 0)
        return rc;
    out->bucket = memory_strdup (normal);
    do /* an old state of an entry can precede the label that names its bucket */
        rc = dfs_bucket_get (dfs, (dfs_at_t){0, out->bucket}, &out->settings, &why);
    while ((rc == DFS_ENOENT || rc == DFS_ENOTDIR ||
            (rc == 0 && dfs->at && !out->settings.inode)) &&
           cut_name (out->bucket));
    if (rc == 0 && out->settings.inode &&
        (rc = climb_to (dfs, out->bucket, out->settings.inode, &why)) == 0) {
        const char *rel = normal + strlen (out->bucket);
        out->key = *rel ? key_path_decode (rel + 1) : memory_strdup ("");
        rc = out->key ? 1 : fail (&why, DFS_EINVAL, "no object key has this path");
    }
    if (rc > 0) {
        out->object = bucket_key_path (out->bucket, "//", out->key);
        dfs_usage (dfs, (dfs_at_t){out->settings.inode, ""}, &out->usage, NULL);
    } else
        bucket_path_clear (out);
    return rc < 0 ? fail_from (err, rc, &why) : rc;
}

int bucket_find_versioned (dfs_t *dfs, const char *path, bucket_path_t *out,
                           dfs_error_t *err)
{
    const int rc = bucket_find (dfs, path, out, err);

    if (rc < 0 || out->settings.versioning != DFS_VERSIONING_OFF)
        return rc < 0 ? rc : 0;
    bucket_path_clear (out);
    return fail (err, DFS_EINVAL,
                 "is not in a bucket with versioning; 'dfs-client history' shows the "
                 "earlier states of other files");
}

void bucket_path_clear (bucket_path_t *self)
{
    free (self->bucket);
    free (self->key);
    free (self->object);
    dfs_bucket_clear (&self->settings);
    *self = (bucket_path_t){0};
}

char *bucket_version_name (const char *path, const char *id)
{
    return id ? memory_printf ("%s (version %s)", path, id) : memory_strdup (path);
}

/* --- listing --- */

/* Lists the keys that begin with PREFIX, or only the key PREFIX if EXACT is set. */
static int list_keys (dfs_t *dfs, const char *bucket, const char *prefix, bool exact,
                      bucket_version_f *each, void *arg, dfs_error_t *err)
{
    const dfs_objects_options_t options = {.prefix = prefix, .page = exact ? 256 : 0};
    dfs_dir_t *dir = dfs_versions_open (dfs, bucket, &options, NULL, err);
    const dfs_entry_t *entry;
    int rc = dir ? 0 : err->code;

    while (rc == 0 && (rc = dfs_dir_read (dir, &entry, err)) > 0) {
        rc = 0;
        if (exact && strcmp (entry->path, prefix) != 0)
            break;
        if (S_ISDIR (
                entry->attr.mode)) /* S3 shows it as a key, but it has no version */
            continue;
        char *path = bucket_key_path (bucket, "/", entry->path);
        char *object = bucket_key_path (bucket, "//", entry->path);
        bucket_version_t version = {
            .key = entry->path, .path = path, .object = object, .attr = &entry->attr};
        dfs_dir_version (dir, &version.info);
        if (dfs->at && !*version.info.id) /* versioning was enabled later */
            strcpy (version.info.id, VERSION_NULL);
        rc = each (&version, arg);
        free (object);
        free (path);
    }
    dfs_dir_close (&dir);
    return rc == DFS_ENOENT ? 0 : rc;
}

int bucket_versions (dfs_t *dfs, const bucket_path_t *at, bool recursive,
                     bucket_version_f *each, void *arg, dfs_error_t *err)
{
    int rc = *at->key ? list_keys (dfs, at->bucket, at->key, true, each, arg, err) : 0;

    if (rc != 0 || !recursive)
        return rc;
    char *prefix = memory_printf ("%s%s", at->key, *at->key ? "/" : "");
    rc = list_keys (dfs, at->bucket, prefix, false, each, arg, err);
    free (prefix);
    return rc;
}

int dfs_versions_list (dfs_t *dfs, const char *path, bucket_version_f *each, void *arg,
                       dfs_error_t *err)
{
    bucket_path_t at;
    int rc = bucket_find_versioned (dfs, path, &at, err);

    if (rc == 0)
        rc = bucket_versions (dfs, &at, true, each, arg, err ? err : &(dfs_error_t){0});
    bucket_path_clear (&at);
    return rc;
}

/* --- one version --- */

typedef struct version_search {
    const char *id;
    uint64_t inode;
    dfs_version_info_t info;
} version_search_t;

static int match_version (const bucket_version_t *version, void *arg)
{
    version_search_t *search = arg;

    search->inode = version->attr->inode;
    search->info = version->info;
    return !search->id || strcmp (search->id, version->info.id) == 0 ||
           strcmp (search->id, version->info.position) == 0;
}

/* The brokers' index of IDs has no history, so an old version is found by a listing. */
int dfs_version_stat (dfs_t *dfs, const char *path, const char *id, dfs_xattr_t *xattrs,
                      size_t n, dfs_attr_t *attr, dfs_version_info_t *info,
                      dfs_error_t *err)
{
    version_search_t search = {.id = id};
    bucket_path_t at;

    if (!dfs || !dfs->at || (id && !*id))
        return xattr_query_version (dfs, path, id, xattrs, n, attr, info, err);
    for (size_t i = 0; i < n; i++)
        xattrs[i] = (dfs_xattr_t){.name = xattrs[i].name};
    int rc = bucket_find_versioned (dfs, path, &at, err);
    if (rc == 0)
        rc = bucket_versions (dfs, &at, false, match_version, &search,
                              err ? err : &(dfs_error_t){0});
    bucket_path_clear (&at);
    if (rc <= 0)
        return rc < 0 ? rc : fail_reason (err, DFS_ENOENT, REASON_NO_VERSION);
    if (info)
        *info = search.info;
    return dfs_xattr_many (dfs, (dfs_at_t){search.inode, ""}, xattrs, n, attr, err);
}

static int copy_version (dfs_t *dfs, const dfs_attr_t *source, dfs_at_t to,
                         dfs_version_info_t *info, dfs_error_t *err)
{
    const dfs_at_t from = {source->inode, ""};
    const uint64_t at = dfs->at;
    const Dfs__Op *op =
        OP (clone, AT (from, from), AT (to, to), NONZERO (at, at),
            WITH (expected_version, source->version), WITH (object, true));

    return at_change_version (dfs, op, to, NULL, info, err);
}

int dfs_version_restore (dfs_t *dfs, const char *path, const char *id,
                         dfs_version_info_t *info, dfs_error_t *err)
{
    dfs_version_info_t found = {0};
    bucket_path_t at;
    dfs_attr_t attr;
    int rc = bucket_find_versioned (dfs, path, &at, err);

    if (rc == 0)
        rc = dfs_version_stat (dfs, at.object, id, NULL, 0, &attr, &found, err);
    if (rc == 0 && found.marker)
        rc = fail (err, DFS_EINVAL, "this version is a delete marker");
    if (rc == 0 && (dfs->at || !found.latest))
        rc = copy_version (dfs, &attr, (dfs_at_t){0, at.object}, &found, err);
    if (rc == 0 && info)
        *info = found;
    bucket_path_clear (&at);
    return rc;
}
