/* SPDX-License-Identifier: MPL-2.0 */
/* Implements dfs_restore. The broker restores a tree in steps of a limited size, and
 * the calling thread requests one step after the other until the restore has ended. The
 * callback for notes runs in the calling thread. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/lib/dfs_past.h"
#include "client/lib/session/at.h"
#include "common/memory.h"
#include "msgs/check.h"
#include "msgs/transport/envelope.h"

#define STEP_RECORDS 4096

typedef struct step {
    uint64_t version;
    uint64_t job;
    uint8_t *report; /* packed and owned, or NULL */
    size_t report_len;
    uint64_t rewrites_after; /* the restore point, if the broker keeps re-encryptions */
} step_t;

/* Runs in the I/O thread. */
static void use_step (void *arg, const Dfs__OpResult *result)
{
    step_t *step = arg;

    step->version = result->version;
    step->job = result->goes_on;
    if (!result->restore)
        return;
    step->report_len = dfs__restore_report__get_packed_size (result->restore);
    step->report = memory_zalloc (step->report_len + 1);
    dfs__restore_report__pack (result->restore, step->report);
}

static void pass_note (const Dfs__RestoreNote *note,
                       const dfs_restore_options_t *options)
{
    char *path = memory_zalloc (note->path.len + 1);

    if (note->path.len)
        memcpy (path, note->path.data, note->path.len);
    options->note (note->failed ? DFS_RESTORE_FAILED
                   : note->code ? DFS_RESTORE_EXEMPT
                                : DFS_RESTORE_PROTECTED,
                   path, note->text, options->arg);
    free (path);
}

static void pass_report (step_t *step, const dfs_restore_options_t *options)
{
    Dfs__RestoreReport *report =
        step->report
            ? dfs__restore_report__unpack (NULL, step->report_len, step->report)
            : NULL;

    free (step->report);
    step->report = NULL;
    if (!report)
        return;
    step->rewrites_after = report->rewrites ? 0 : report->at;
    if (options->report)
        *options->report = (dfs_restore_report_t){.at = report->at,
                                                  .at_ns = report->at_ns,
                                                  .files = report->files,
                                                  .back = report->back,
                                                  .changed = report->changed,
                                                  .gone = report->gone,
                                                  .failed = report->failed,
                                                  .permissions = report->permissions};
    for (size_t i = 0; options->note && i < report->n_notes; i++)
        pass_note (report->notes[i], options);
    dfs__restore_report__free_unpacked (report, NULL);
}

/* --- re-encrypted files, which a cluster at format level 3 takes for unchanged --- */

typedef struct rewrites {
    dfs_t *dfs;
    const char *path;
    const step_t *step;
    const dfs_restore_options_t *options;
    dfs_error_t failure;
} rewrites_t;

/* Gives the file PATH its old extents, unless the restore or a later write has replaced
 * them. Returns 1 if PATH is a directory, else 0 or a negative code. */
static int undo_rewrite (rewrites_t *self, const char *path)
{
    const uint64_t point = self->step->rewrites_after;
    const bool dry = self->options->flags & DFS_RESTORE_DRY_RUN;
    const dfs_at_t at = {0, path};
    const Dfs__Op *op = OP (clone, AT (from, at), AT (to, at), WITH (at, point));
    dfs_attr_t attr;
    int rc = dfs_at_stat (self->dfs, at, false, &attr, &self->failure);

    if (rc < 0 || !S_ISREG (attr.mode))
        return rc == DFS_ENOENT ? 0 : rc < 0 ? rc : S_ISDIR (attr.mode);
    const bool revived =
        !dry && attr.version == self->step->version && attr.generation <= point;
    if (!attr.key_id || attr.layout <= point || (attr.version > point && !revived))
        return 0;
    rc = dry ? 0 : at_change (self->dfs, op, &self->failure);
    if (rc == 0 && !revived && self->options->report)
        self->options->report->changed++;
    /* The broker has already reported the mirrors and the files that it has skipped. */
    return rc == DFS_EROFS || ((rc == DFS_EPRUNED || rc == DFS_ENOENT) &&
                               self->options->flags & DFS_RESTORE_PARTIAL)
               ? 0
               : rc;
}

static int visit_file (const char *name, const dfs_stat_t *st, void *arg)
{
    rewrites_t *self = arg;

    if (st->type != DFS_FILE || st->has_tree) /* a merge removes the digest */
        return 0;
    char *path = memory_printf ("%s/%s", self->path, name);
    int rc = undo_rewrite (self, path);
    free (path);
    return rc < 0;
}

static int undo_rewrites (rewrites_t *self, dfs_error_t *err)
{
    const dfs_list_options_t options = {.recursive = true};
    dfs_error_t why = {0};
    int rc = undo_rewrite (self, self->path);

    if (rc > 0 &&
        (rc = dfs_list (self->dfs, self->path, &options, visit_file, self, &why)) < 0)
        self->failure = why;
    return rc == 0 ? 0
                   : fail (err, self->failure.code,
                           "cannot restore the re-encrypted files: %.400s",
                           self->failure.text);
}

/* --- the request --- */

int dfs_restore (dfs_t *dfs, const char *path, const dfs_restore_options_t *options,
                 uint64_t *version, dfs_error_t *err)
{
    static const dfs_restore_options_t none = {0};
    step_t step = {0};
    call_t call;

    if (!options)
        options = &none;
    const char *to = options->to ? options->to : path;
    Dfs__Op *op =
        OP (restore, .path = BYTES (path), .to = BYTES (to), NONZERO (at, options->at),
            NONZERO (no_replace, options->no_replace), .max_records = STEP_RECORDS,
            NONZERO (partial, (options->flags & DFS_RESTORE_PARTIAL) != 0),
            NONZERO (dry_run, (options->flags & DFS_RESTORE_DRY_RUN) != 0),
            NONZERO (permissions, (options->flags & DFS_RESTORE_PERMISSIONS) != 0));
    if (options->report)
        *options->report = (dfs_restore_report_t){0};
    int rc = call_begin (&call, dfs, err);
    if (rc < 0)
        return rc;
    do {
        rc = call_change (&call, op, use_step, &step, err);
        pass_report (&step, options);
        message_set (op->restore, job, step.job);
    } while (rc == 0 && step.job);
    call_end (&call);
    if (rc < 0 && step.job & RESTORE_DECIDED)
        fail (err, rc,
              "stopped waiting (%s); the cluster will complete the restore in the "
              "background",
              dfs_error_text (rc));
    if (rc == 0 && step.rewrites_after && client_facts (dfs).encrypted &&
        strcmp (path, to) == 0)
        rc = undo_rewrites (
            &(rewrites_t){.dfs = dfs, .path = path, .step = &step, .options = options},
            err);
    if (rc == 0 && version)
        *version = step.version;
    return rc;
}
