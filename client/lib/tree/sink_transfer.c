/* SPDX-License-Identifier: MPL-2.0 */
/* Uploads and downloads the regular files of a wave. */
#include "client/lib/tree/job.h"

typedef struct wave {
    tree_job_t *job;
    tree_item_t **items;
    size_t n;
} wave_t;

/* Completes the items after a transfer with the result ERR. If the cluster has answered
 * for none of them, the job ends after one report. */
static void complete_wave (const wave_t *self, const dfs_error_t *err)
{
    size_t failed = 0, outages = 0;

    for (size_t i = 0; i < self->n; i++) {
        failed += self->items[i]->error.code < 0;
        outages += tree_is_outage (self->items[i]->error.code);
    }
    for (size_t i = 0; i < self->n; i++) {
        tree_item_t *item = self->items[i];
        if (err->code < 0 && !failed) { /* the whole call was refused */
            item->error = *err;
            item->event = (tree_event_t){.step = &item->step};
        }
        tree_complete (self->job, item);
        self->job->result.stopped |= self->n > 1 && outages == self->n;
    }
}

/* --- uploads --- */

/* The attributes come from the open file, because another one may have taken its name
 * since the scan. */
static int describe_upload (size_t i, int fd, archive_attributes_t *out, void *arg,
                            dfs_error_t *err)
{
    const wave_t *self = arg;
    const char *path = self->items[i]->source;
    tree_entry_t from = {0};
    struct stat named;
    int rc = 0;

    if ((errno = local_stat (fd, "", NULL, self->job->kept & KEEP_XATTRS, &from)) !=
            0 ||
        (errno = from.error) != 0)
        rc = fail_errno (err, "%s", path);
    else if (from.type != DFS_FILE ||
             ((*self->items[i]->step.from.path || !self->job->options.follow_from) &&
              lstat (path, &named) == 0 && S_ISLNK (named.st_mode)))
        rc = fail (err, DFS_ECONFLICT, "%s: is no longer a regular file", path);
    else
        *out = tree_attributes (self->job, &from, &self->items[i]->step.to, true).set;
    tree_entry_clear (&from);
    return rc;
}

static void upload (wave_t wave, uint32_t policy)
{
    tree_job_t *job = wave.job;
    const archive_put_hooks_t hooks = {describe_upload, &wave, job->kept & KEEP_HOLES,
                                       job->kept & KEEP_ACLS && job->enforces};
    const bool spares = job_spares_changes (job);
    const bool no_replace =
        job->options.no_replace || (spares && (*wave.items)->step.to.type == DFS_NONE);
    const dfs_put_options_t options = {DFS_PUT_CREATE |
                                           (no_replace ? 0 : DFS_PUT_REPLACE),
                                       job->options.put.chunk_size,
                                       policy,
                                       job->options.put.replicas,
                                       job_progress,
                                       job};
    dfs_put_item_t *files = memory_calloc (wave.n, sizeof *files);
    dfs_error_t err = {0};

    for (size_t i = 0; i < wave.n; i++) {
        const tree_entry_t *to = &wave.items[i]->step.to;
        files[i] = (dfs_put_item_t)DFS_PUT_ITEM_INIT (wave.items[i]->source,
                                                      wave.items[i]->dest);
        /* The mode must not apply to another file, which may lack the ACL. */
        if (spares || (xattr_set_find (&to->xattrs, XATTR_ACL_ACCESS) &&
                       (tree_relies_on_replaced (job, to) || !(job->kept & KEEP_ACLS))))
            files[i].if_version = to->version;
    }
    err.code =
        job->options.compare || job->kept
            ? archive_put (job->options.to.dfs, files, wave.n, &options, &hooks, &err)
            : dfs_put (job->options.to.dfs, files, wave.n, &options, &err);
    job->sent = job->result.progress.bytes_sent;
    for (size_t i = 0; i < wave.n; i++) {
        if (files[i].code < 0)
            fail_from (&wave.items[i]->error, files[i].error.code = files[i].code,
                       &files[i].error);
        wave.items[i]->event.put = &files[i];
        wave.items[i]->event.size = files[i].size;
    }
    complete_wave (&wave, &err);
    free (files);
}

void sink_upload (tree_job_t *self, tree_item_t **items, size_t n)
{
    const tree_options_t *options = &self->options;
    uint32_t policy = 0;

    for (size_t first = 0, i = 0; i <= n && !job_stopped (self); i++) {
        const uint32_t next = i < n && options->policy
                                  ? options->policy (items[i]->dest, options->arg)
                                  : 0;
        if (i > first && (i == n || next != policy)) {
            upload ((wave_t){self, items + first, i - first}, policy);
            first = i;
        }
        policy = next;
    }
}

/* --- downloads --- */

static int finish_download (int fd, const char *path,
                            const archive_attributes_t *stored, void *arg,
                            dfs_error_t *err)
{
    const wave_t *self = arg;

    for (size_t i = 0; i < self->n; i++) {
        tree_item_t *item = self->items[i];
        if (item->dest != path)
            continue;
        if (job_check_replaced (self->job, &item->step.to, err) < 0 ||
            (stored && sink_local_finish (self->job, item, fd, stored, err) < 0))
            return wrap (err, "%s", path);
        return 0;
    }
    return fail (err, DFS_ECONFLICT, "the destination has become a symlink");
}

/* dfs_get would write through a symlink, or into a device. */
static int check_target (const tree_job_t *self, tree_item_t *item)
{
    struct stat st;

    if (lstat (item->dest, &st) < 0)
        return errno == ENOENT ? 0 : fail_errno (&item->error, "%s", item->dest);
    if (self->options.no_replace || S_ISDIR (st.st_mode))
        return item->error.code = S_ISDIR (st.st_mode) ? DFS_EISDIR : DFS_EEXIST;
    if (S_ISREG (st.st_mode) || (self->options.follow_to && !*item->step.to.path))
        return 0;
    return fail (&item->error, DFS_ESYS,
                 self->options.compare  ? "is no longer a regular file"
                 : S_ISLNK (st.st_mode) ? TREE_IS_SYMLINK
                                        : "is not a regular file");
}

void sink_download (tree_job_t *self, tree_item_t **items, size_t n)
{
    const dfs_get_options_t options = {self->options.fsync, job_progress, self};
    dfs_get_item_t *files = memory_calloc (n, sizeof *files);
    wave_t wave = {self, items, 0};
    const archive_get_hooks_t hooks = {finish_download, &wave,
                                       self->kept & KEEP_ATTRIBUTES ||
                                           (*items)->step.from.is_private};
    dfs_error_t err = {0};

    for (size_t i = 0; i < n; i++)
        if (check_target (self, items[i]) < 0)
            tree_complete (self, items[i]);
        else {
            files[wave.n] =
                (dfs_get_item_t)DFS_GET_ITEM_INIT (items[i]->source, items[i]->dest);
            files[wave.n].keep_attributes = true;
            items[wave.n++] = items[i];
        }
    if (wave.n > 0)
        err.code = archive_get (
            self->options.from.dfs, files, wave.n, &options,
            hooks.sets_attributes || job_spares_changes (self) ? &hooks : NULL, &err);
    for (size_t i = 0; i < wave.n; i++) {
        if (files[i].code < 0)
            fail_from (&items[i]->error, files[i].error.code = files[i].code,
                       &files[i].error);
        items[i]->event.get = &files[i];
        items[i]->event.size = files[i].size;
    }
    complete_wave (&wave, &err);
    free (files);
}
