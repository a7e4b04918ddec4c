/* SPDX-License-Identifier: MPL-2.0 */
/* Implements dfs_restore. The broker restores a tree in steps of a limited size, and
 * the calling thread requests one step after the other until the restore has ended. The
 * callback for notes runs in the calling thread. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_past.h"
#include "client/lib/session/client.h"
#include "common/memory.h"
#include "msgs/check.h"
#include "msgs/transport/envelope.h"

#define STEP_RECORDS 4096

typedef struct step {
    uint64_t version;
    uint64_t job;
    uint8_t *report; /* packed and owned, or NULL */
    size_t report_len;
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
    if (options->report)
        *options->report = (dfs_restore_report_t){.at = report->at,
                                                  .at_ns = report->at_ns,
                                                  .files = report->files,
                                                  .back = report->back,
                                                  .changed = report->changed,
                                                  .gone = report->gone,
                                                  .failed = report->failed};
    for (size_t i = 0; options->note && i < report->n_notes; i++)
        pass_note (report->notes[i], options);
    dfs__restore_report__free_unpacked (report, NULL);
}

int dfs_restore (dfs_t *dfs, const char *path, const dfs_restore_options_t *options,
                 uint64_t *version, dfs_error_t *err)
{
    static const dfs_restore_options_t none = {0};
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpRestore body = DFS__OP_RESTORE__INIT;
    step_t step = {0};
    call_t call;

    if (!options)
        options = &none;
    const char *to = options->to ? options->to : path;
    op.op_case = DFS__OP__OP_RESTORE;
    op.restore = &body;
    body.path.data = (uint8_t *)(uintptr_t)path;
    body.path.len = strlen (path);
    body.to.data = (uint8_t *)(uintptr_t)to;
    body.to.len = strlen (to);
    body.has_at = options->at != 0;
    body.at = options->at;
    body.has_no_replace = body.no_replace = options->no_replace;
    body.max_records = STEP_RECORDS;
    message_tell (&body, partial, (options->flags & DFS_RESTORE_PARTIAL) != 0);
    message_tell (&body, dry_run, (options->flags & DFS_RESTORE_DRY_RUN) != 0);
    if (options->report)
        *options->report = (dfs_restore_report_t){0};
    int rc = call_begin (&call, dfs, err);
    if (rc < 0)
        return rc;
    do {
        rc = call_change (&call, &op, use_step, &step, err);
        pass_report (&step, options);
        body.has_job = true;
        body.job = step.job;
    } while (rc == 0 && step.job);
    call_end (&call);
    if (rc < 0 && step.job & RESTORE_DECIDED)
        fail (err, rc,
              "stopped waiting (%s); the cluster will complete the restore in the "
              "background",
              dfs_error_text (rc));
    if (rc == 0 && version)
        *version = step.version;
    return rc;
}
