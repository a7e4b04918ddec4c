/* SPDX-License-Identifier: MPL-2.0 */
/* Relates open files to the versions of a bucket. The creation and the commits of an
 * open file are drafts, each of which replaces the previous one, so that they form one
 * version. Any thread may call these functions. */
#include <fcntl.h>
#include <sys/param.h>

#include "client/lib/dfs_encryption.h"
#include "client/lib/file/file.h"
#include "client/lib/session/at.h"
#include "msgs/features.h"

enum { OPEN_TRIES = 8 }; /* while the version keeps moving to another inode */

bool file_wants_draft (dfs_file_t *self)
{
    pthread_mutex_lock (&self->lock);
    /* The level of the handle may predate an upgrade. */
    const bool versioned = *self->object.id;
    pthread_mutex_unlock (&self->lock);
    return versioned || client_facts (self->dfs).level >= FEATURE_VERSIONS;
}

void file_note_draft (dfs_file_t *self)
{
    self->has_draft = self->wrote_draft = true;
    client_hold (self->dfs); /* the end of the session would make it final */
}

int dfs_file_end_version (dfs_file_t *self, dfs_error_t *err)
{
    if (!self->has_draft)
        return 0;
    const bool wrote = atomic_exchange (&self->wrote_draft, false);
    const int rc = at_change (
        self->dfs,
        OP (release, .inodes = &self->inode, .n_inodes = 1, WITH (drafts, true)), err);
    if (rc < 0 && wrote)
        self->wrote_draft = true;
    else if (rc == 0)
        self->has_draft = self->wrote_draft;
    return rc;
}

static int use_retention (void *arg, const Dfs__Attr *attr, dfs_error_t *err)
{
    (void)err;
    *(bool *)arg = attr->size > attr->hole_bytes && attr->tracked &&
                   attr->tracked->settings && attr->tracked->settings->retention;
    return 0;
}

int dfs_file_start_retention (dfs_file_t *self, dfs_error_t *err)
{
    bool retained = false;

    if (!self->has_draft)
        return 0;
    const int rc = at_lookup_with (self->dfs, (dfs_at_t){self->inode, ""},
                                   (stat_options_t){.bucket = true}, use_retention,
                                   &retained, err);
    return rc == 0 && retained ? dfs_file_end_version (self, err) : rc;
}

void file_note_draft_runs (dfs_file_t *self, const dfs_attr_t *attr,
                           const overlay_t *runs, size_t n)
{
    for (const run_t *run = runs->runs; n > 0; run++, n--) {
        if (run->kind == RUN_HOLE)
            continue;
        const uint64_t from =
            runs->append ? attr->size - MIN (attr->size, runs->end) : run->offset;
        self->draft_from = self->draft_to ? MIN (self->draft_from, from) : from;
        self->draft_to =
            MAX (self->draft_to, runs->append ? attr->size : from + run->length);
    }
    self->draft_version = attr->version;
}

/* Writes that could all lie in holes do not count. Otherwise, each commit to a
 * preallocated file would leave a locked version. */
static bool destroys_data (const dfs_file_t *self, const dfs_attr_t *attr,
                           const overlay_t *runs)
{
    const uint64_t end = MIN (self->draft_to, attr->size);
    uint64_t covered = 0;

    for (size_t i = 0; !runs->append && i < runs->n && runs->runs[i].offset < end;
         i++) {
        const run_t *run = &runs->runs[i];
        const uint64_t from = MAX (run->offset, self->draft_from);
        const uint64_t to = MIN (run->offset + run->length, end);
        if (from >= to)
            continue;
        if (run->kind == RUN_HOLE)
            return true;
        covered += to - from;
    }
    return covered > attr->hole_bytes || (runs->truncated && runs->size < end);
}

int file_protect_draft (dfs_file_t *self, const dfs_attr_t *attr, const overlay_t *runs,
                        dfs_error_t *err)
{
    int rc = 0;

    if (attr->version != self->draft_version) { /* another open file has written */
        self->draft_from = 0;
        self->draft_to = attr->size;
    }
    if (self->has_draft && client_facts (self->dfs).level < FEATURE_LOCKED_DRAFTS &&
        destroys_data (self, attr, runs))
        rc = dfs_file_start_retention (self, err);
    if (!self->has_draft)
        self->draft_to = 0;
    return rc;
}

void dfs_file_version (dfs_file_t *self, dfs_version_info_t *info)
{
    pthread_mutex_lock (&self->lock);
    *info = self->object;
    pthread_mutex_unlock (&self->lock);
}

/* A current version leaves its inode when it is replaced, so the open is verified. */
dfs_file_t *dfs_version_open (dfs_t *dfs, const char *path, const char *id,
                              dfs_error_t *err)
{
    for (int i = 0; i < OPEN_TRIES; i++) {
        dfs_version_info_t info;
        dfs_error_t why = {0};
        dfs_attr_t attr;
        if (dfs_version_stat (dfs, path, id, NULL, 0, &attr, &info, err) < 0)
            return NULL;
        if (info.marker) {
            fail (err, DFS_ENOENT, "this version is a delete marker");
            return NULL;
        }
        dfs_file_t *file =
            dfs_file_open_at (dfs, (dfs_at_t){attr.inode, ""}, O_RDONLY, NULL, &why);
        if (file && file->attr.version == attr.version) {
            if (dfs_file_check_key (file, path, err) < 0)
                dfs_file_close (&file);
            return file;
        }
        if (!file && why.code != DFS_ESTALE) {
            fail_from (err, why.code, &why);
            return NULL;
        }
        dfs_file_close (&file);
    }
    fail (err, DFS_EAGAIN, "the object keeps changing");
    return NULL;
}
