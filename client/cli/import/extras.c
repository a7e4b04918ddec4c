/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the versions that the cluster has and the source lacks.
 *
 * Servers differ in the order of their keys, so the two listings cannot be merged. A
 * table of fixed size holds a fingerprint of each version that the source has listed.
 * The source is asked about a version before it is deleted, and also if the table was
 * too small. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/cli/import/import.h"
#include "client/gateway/s3/protocol/key_escape.h"
#include "client/tool/admin/folders.h"
#include "common/memory.h"

enum { SLOTS = 1 << 22, SEEN_MAX = SLOTS / 4 * 3 }; /* 32 MiB */

/* Returns the slot that has the version's *FINGERPRINT, or else an empty one. */
static uint64_t *find_slot (import_bucket_t *bucket, const char *name, const char *id,
                            uint64_t *fingerprint)
{
    uint8_t sum[DIGEST_LEN];
    uint32_t slot;

    digest_hmac (id, strlen (id), name, strlen (name), sum);
    memcpy (fingerprint, sum, sizeof *fingerprint);
    memcpy (&slot, sum + sizeof *fingerprint, sizeof slot);
    *fingerprint |= 1;
    if (!bucket->seen)
        bucket->seen = memory_zalloc (SLOTS * sizeof *bucket->seen);
    while (bucket->seen[slot %= SLOTS] && bucket->seen[slot] != *fingerprint)
        slot++;
    return &bucket->seen[slot];
}

void import_extras_note (import_key_t *key, const char *id)
{
    uint64_t fingerprint;

    if (key->bucket->n_seen == SEEN_MAX)
        return;
    uint64_t *slot = find_slot (key->bucket, key->name, id, &fingerprint);
    *slot = fingerprint;
    key->bucket->n_seen++;
}

bool import_extras_has (import_key_t *key, const char *id)
{
    uint64_t fingerprint;

    return *find_slot (key->bucket, key->name, id, &fingerprint);
}

/* The request is a GET, because only its reply tells a missing key from a missing
 * bucket. */
int import_probe (import_key_t *key, const char *id, bool has_data, s3_reply_t *reply,
                  dfs_error_t *err)
{
    const import_bucket_t *bucket = key->bucket;
    const bool is_null = strcmp (id, NULL_ID) == 0;
    const s3_read_t read = {
        .bucket = bucket->name,
        .key = key->key,
        .query = {{"versionId", is_null ? import_source_id (bucket, id) : id}},
        .first_byte = has_data};
    const s3_sink_t sink = {0};
    const int rc = import_source_read (bucket->import, &read, &sink, reply, err);

    /* A server may ignore the range. */
    return reply->outcome == S3_REFUSED && reply->status == 200 ? 0 : rc;
}

int import_is_missing (import_key_t *key, const char *id, dfs_error_t *err)
{
    const bool is_null = strcmp (id, NULL_ID) == 0;
    s3_reply_t reply;
    const int rc = import_probe (key, id, true, &reply, err);

    if (rc < 0 && reply.outcome != S3_REFUSED)
        return reply.outcome == S3_NO_OBJECT ? 1 : rc;
    /* These are the replies for an object, an empty object and a delete marker. */
    if (rc == 0 || reply.status == 416 || reply.status == 405)
        return 0;
    /* An ID that dfs has generated is invalid for other servers. */
    return strcmp (reply.code, "InvalidArgument") == 0 && !is_null ? 1 : rc;
}

/* Also removes the implicit directories above KEY, which would be keys when empty. */
static int delete_directory (const import_key_t *key, dfs_error_t *err)
{
    dfs_t *dfs = key->bucket->import->dfs;
    char *path = memory_strdup (key->path), *slash;
    char *below = path + strlen (key->bucket->path) + strlen ("//");
    folder_t folder = {.implicit = true};
    int rc = 0;

    for (bool first = true;
         rc == 0 && folder.implicit && (slash = strrchr (below, '/')); first = false) {
        *slash = 0;
        if (first ||
            ((rc = folder_read (dfs, path, &folder, err)) == 0 && folder.implicit))
            rc = folder_remove_key (dfs, path, err);
    }
    free (path);
    return rc;
}

int import_delete (import_key_t *key, const char *id, dfs_error_t *err)
{
    import_bucket_t *bucket = key->bucket;
    dfs_removal_t removal = {.path = key->path, .id = id};
    char *folder = NULL;
    dfs_version_info_t info;

    if (key->is_directory)
        return bucket->import->args->dry_run ? 0 : delete_directory (key, err);
    if (bucket->dest.object_lock &&
        (dfs_version_stat (bucket->import->dfs, key->path, id, NULL, 0, NULL, &info,
                           err) < 0 ||
         import_admit_removal (&info.lock, err) < 0))
        return err->code;
    if (bucket->dest.versioning == DFS_VERSIONING_OFF) {
        removal.id = NULL;
        if (key->name[strlen (key->name) - 1] == '/') /* it may be a directory */
            removal.path = folder = memory_printf (
                "%.*s", (int)(strrchr (key->path, '/') + 1 - key->path), key->path);
    }
    int rc = import_rules_pause (bucket, err);
    if (rc == 0 && !bucket->import->args->dry_run)
        rc = dfs_versions_remove (bucket->import->dfs, &removal, 1, err);
    free (folder);
    return rc;
}

static void examine (import_key_t *key)
{
    import_bucket_t *bucket = key->bucket;
    const bool deletes = bucket->import->args->delete_extra;
    const bool is_unlisted = bucket->n_seen < SEEN_MAX;
    const char *id = key->versions[0].id;
    dfs_error_t err = {0};
    int rc = is_unlisted && !deletes ? 1 : import_is_missing (key, id, &err);
    const char *what = deletes && rc != 0 ? "the deletion" : "the version";

    if (rc == 0 && !is_unlisted)
        return;
    if (rc == 0)
        rc = fail (&err, DFS_ENOENT,
                   "the source has it, but does not list it; use --keys");
    else if (rc > 0 && deletes)
        rc = import_delete (key, id, &err);
    if (rc != 0 && !key->is_directory)
        bucket->has_others = true;
    if (rc < 0)
        import_report_failure (bucket, key->key, id, what, &err);
    else
        import_report (bucket, deletes ? IMPORT_DELETED : IMPORT_EXTRA, key->key, id,
                       0);
}

static void submit (import_bucket_t *bucket, const char *name, const char *id,
                    bool is_directory)
{
    char *escaped = key_escape_encode (name, false);
    import_key_t *key = import_key_new (bucket, escaped ? escaped : name, examine);
    listed_t version = {0};

    strcpy (version.id, id);
    import_key_add (key, &version, NULL); /* the first version needs no file */
    key->is_directory = is_directory;
    import_key_submit (&key);
    if (is_directory) /* it must be implicit before the directories in it are removed */
        import_wait (bucket->import, 0);
    free (escaped);
}

/* Examines either the DIRECTORIES or the files. Returns true if it met an unlisted
 * folder. */
static bool scan (import_bucket_t *bucket, bool directories)
{
    bool has_folders = false;
    import_t *import = bucket->import;
    const bool versioned = bucket->dest.versioning != DFS_VERSIONING_OFF;
    const dfs_objects_options_t options = {0};
    const dfs_entry_t *entry;
    dfs_error_t err = {0};
    dfs_dir_t *dir =
        versioned ? dfs_versions_open (import->dfs, bucket->path, &options, NULL, &err)
                  : dfs_objects_open (import->dfs, bucket->path, &options, &err);
    int rc = dir ? 1 : err.code;

    while (rc > 0 && !import->stopped && (rc = dfs_dir_read (dir, &entry, &err)) > 0) {
        dfs_version_info_t info = {0};
        uint64_t fingerprint;

        if (versioned)
            dfs_dir_version (dir, &info);
        const char *id = *info.id ? info.id : NULL_ID;
        if (*find_slot (bucket, entry->path, id, &fingerprint))
            continue;
        has_folders |= entry->path[strlen (entry->path) - 1] == '/';
        if (S_ISDIR (entry->attr.mode) == directories)
            submit (bucket, entry->path, id, directories);
    }
    dfs_dir_close (&dir);
    import_wait (import, 0);
    if (!import_succeeded (bucket, import_unless_missing (bucket, rc), "the deletions",
                           &err))
        bucket->has_others = true;
    return has_folders;
}

/* The deletion of files decides which directories remain as keys. */
void import_extras_find (import_bucket_t *bucket)
{
    if (scan (bucket, false))
        scan (bucket, true);
}
