/* SPDX-License-Identifier: MPL-2.0 */
/* Opens, commits and replaces the location table.
 *
 * The table has the same file name as in earlier releases, and a stamp that they
 * reject. An earlier release therefore deletes it, and no outdated table survives a
 * rollback. A table of release 3 moves into a subdirectory for the time of its
 * migration. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "broker/namespace/replicas/locations_private.h"
#include "common/io.h"
#include "common/kv.h"
#include "common/log.h"
#include "common/memory.h"

#define FORMAT   4
#define PREVIOUS "/release-3"
#define PATH_LEN (PATH_MAX + 64)

static const char *const tables[L_COUNT] = {"meta", "disk", "chunk", "group", "member"};

/* The value of the record "stamp". */
typedef struct stamp {
    uint64_t format;
    table_state_t state;
} stamp_t;

static const char *join (char out[PATH_LEN], const char *path, const char *suffix)
{
    snprintf (out, PATH_LEN, "%.*s%s", PATH_MAX, path, suffix);
    return out;
}

static bool exists (const char *path, const char *suffix)
{
    char file[PATH_LEN];

    return access (join (file, path, suffix), F_OK) == 0;
}

/* --- deleting --- */

/* Deletes the environment in the directory PATH. Truncating its file frees the space
 * even if a fault has left it open. */
static int delete_environment (const char *path, dfs_error_t *err)
{
    static const char *const names[] = {"/data.mdb", "/lock.mdb"};
    char file[PATH_LEN];

    if (truncate (join (file, path, names[0]), 0) < 0 && errno == ENOENT &&
        !exists (path, names[1]))
        return DFS_OK;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const int rc = io_unlink (join (file, path, names[i]), err);

        if (rc < 0 && rc != DFS_ENOENT)
            return rc;
    }
    return DFS_OK;
}

static int delete_previous (const char *path, dfs_error_t *err)
{
    char previous[PATH_LEN];
    const int rc = delete_environment (join (previous, path, PREVIOUS), err);

    rmdir (previous);
    return rc;
}

static int delete_all (const char *path, const dfs_error_t *why, dfs_error_t *err)
{
    log_info ("locations_renewed", "dir=%s why=\"%s\"", path, why->text);
    int rc = kv_forget (path, err);

    if (rc == DFS_OK)
        rc = delete_previous (path, err);
    return rc < 0 ? rc : delete_environment (path, err);
}

/* --- opening --- */

void locations_abandon (locations_t **self_p)
{
    locations_t *self = *self_p;

    if (!self)
        return;
    previous_close (&self->previous);
    mapped_close (&self->db);
    disks_free (self);
    free (self->path);
    free (self);
    *self_p = NULL;
}

static int write_stamp (locations_t *self, dfs_error_t *err)
{
    const stamp_t stamp = {.format = FORMAT, .state = self->state};

    self->saved = self->state;
    return mapped_put (self->db, L_META, "stamp", 5, &stamp, sizeof stamp, err);
}

/* Returns 1, 0 if the table is new, or a negative code. */
static int read_stamp (locations_t *self, dfs_error_t *err)
{
    mapped_record_t record;
    stamp_t stamp = {0};
    const int rc = mapped_get (self->db, L_META, "stamp", 5, &record, err);

    if (rc == 0 && mapped_count (self->db, L_DISK) + locations_chunks (self) > 0)
        return mapped_damaged (self->db, "its stamp is missing", err);
    if (rc <= 0)
        return rc;
    if (record.len == sizeof stamp)
        memcpy (&stamp, record.value, sizeof stamp);
    if (stamp.format != FORMAT)
        return fail (err, DFS_EVERSION, "the location table has another format");
    self->state = self->saved = stamp.state;
    return 1;
}

static int load (locations_t *self, dfs_error_t *err)
{
    char previous[PATH_LEN];
    const int stamped = read_stamp (self, err);

    if (stamped < 0 || disks_load (self, err) < 0)
        return err->code;
    if (stamped ? self->state.migrating : exists (self->path, PREVIOUS "/data.mdb")) {
        self->previous = previous_open (join (previous, self->path, PREVIOUS), err);
        if (!self->previous)
            return err->code == DFS_ENOENT ? DFS_EDAMAGED : err->code;
    }
    if (self->read_only)
        return DFS_OK;
    if (!self->previous)
        delete_previous (self->path, NULL);
    if (stamped)
        return DFS_OK;
    if (self->previous)
        previous_import_disks (self->previous, self);
    return write_stamp (self, err);
}

static int open_path (const char *path, bool read_only, locations_t **out,
                      dfs_error_t *err)
{
    locations_t *self = *out = memory_zalloc (sizeof *self);

    self->path = memory_strdup (path);
    self->read_only = read_only;
    disks_init (self);
    self->db = mapped_open (path, tables, L_COUNT,
                            read_only ? MAPPED_READ : MAPPED_WRITE, err);
    const int rc = self->db ? load (self, err) : err->code;
    if (rc < 0)
        locations_abandon (out);
    return rc;
}

/* If PATH has a table of release 3, moves it aside, so that a new table imports it. */
static int begin_migration (const char *path, dfs_error_t *err)
{
    char from[PATH_LEN], to[PATH_LEN];
    previous_t *previous =
        exists (path, "/data.mdb") ? previous_open (path, NULL) : NULL;

    if (!previous)
        return DFS_OK;
    previous_close (&previous);
    log_info ("locations_migrating", "dir=%s", path);
    if (delete_previous (path, err) < 0 || kv_forget (path, err) < 0 ||
        io_mkdir (join (to, path, PREVIOUS), 0700, err) < 0 ||
        io_rename (join (from, path, "/data.mdb"),
                   join (to, path, PREVIOUS "/data.mdb"), err) < 0 ||
        io_sync_dir (join (to, path, PREVIOUS), err) < 0)
        return err->code;
    return io_sync_dir (path, err);
}

static bool is_unusable (int code)
{
    return code == DFS_EDAMAGED || code == DFS_EVERSION || code == DFS_EINTERNAL ||
           code == DFS_EIO || code == DFS_EINVAL || code == DFS_ENOMEM ||
           code == DFS_ESYS || error_full (code);
}

locations_t *locations_open (const char *dir, dfs_error_t *err)
{
    char path[PATH_LEN];
    locations_t *self = NULL;
    dfs_error_t why;
    int rc = begin_migration (join (path, dir, "/locations"), &why);

    if (rc == DFS_OK)
        rc = open_path (path, false, &self, &why);
    if (rc < 0 && is_unusable (rc) && (rc = delete_all (path, &why, &why)) == DFS_OK)
        rc = open_path (path, false, &self, &why);
    if (rc < 0)
        fail_from (err, rc, &why);
    return self;
}

locations_t *locations_open_read_only (const char *dir, dfs_error_t *err)
{
    char path[PATH_LEN];
    locations_t *self = NULL;
    dfs_error_t why;
    const int rc = open_path (join (path, dir, "/locations"), true, &self, &why);

    if (rc < 0)
        fail_from (err, rc, &why);
    return self;
}

int locations_failure (const locations_t *self, dfs_error_t *err)
{
    const int rc = mapped_failure (self->db, err);

    return rc < 0 || !self->previous ? rc : previous_failure (self->previous, err);
}

int locations_recover (locations_t **self_p, const char *dir, dfs_error_t *err)
{
    char path[PATH_LEN];
    dfs_error_t why = {0};
    const int failure = *self_p ? locations_failure (*self_p, &why) : DFS_OK;

    locations_abandon (self_p);
    if (failure == DFS_OK || error_passes (failure) ||
        delete_all (join (path, dir, "/locations"), &why, &why) == DFS_OK)
        *self_p = locations_open (dir, &why);
    /* The commit of a new table shows whether the disk works again. */
    if (*self_p)
        return failure < 0 ? locations_commit (*self_p, err) : DFS_OK;
    *self_p = memory_zalloc (sizeof **self_p);
    (*self_p)->db = mapped_failed (&why);
    disks_init (*self_p);
    return fail_from (err, why.code, &why);
}

/* --- committing --- */

int locations_commit (locations_t *self, dfs_error_t *err)
{
    int rc = locations_failure (self, err);

    if (rc < 0 || !mapped_reserve (self->db))
        return rc;
    rc = disks_flush (self, err);
    if (rc == DFS_OK && memcmp (&self->state, &self->saved, sizeof self->saved) != 0)
        rc = write_stamp (self, err);
    if (rc == DFS_OK)
        rc = mapped_commit (self->db, err);
    if (rc == DFS_OK && self->previous && !self->state.migrating) {
        previous_close (&self->previous);
        delete_previous (self->path, NULL); /* the next start tries again */
    }
    return rc;
}

uint64_t locations_dirty_bytes (const locations_t *self)
{
    return mapped_failure (self->db, NULL) < 0 ? 0 : mapped_dirty_bytes (self->db);
}

void locations_close (locations_t **self_p)
{
    if (*self_p && !(*self_p)->read_only)
        locations_commit (*self_p, NULL);
    locations_abandon (self_p);
}
