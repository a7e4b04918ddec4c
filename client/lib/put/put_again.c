/* SPDX-License-Identifier: MPL-2.0 */
/* Runs the tasks of put_commit_files until no policy and no source has changed under
 * them. */
#include <assert.h>
#include <stdlib.h>
#include <time.h>

#include "client/lib/put/put.h"
#include "common/units.h"

#define SOURCE_MAX 10 /* times that a source is read until it holds still */
#define PAUSE      (10 * MS)

/* Progress as the caller sees it: what later runs do is done already, but for the bytes
 * that they send; and they can be canceled. */
typedef struct report {
    const dfs_put_options_t *options;
    dfs_progress_t last;
    uint64_t sent; /* by the runs before */
    bool again;
} report_t;

static int on_progress (const dfs_progress_t *now, void *arg)
{
    report_t *report = arg;

    if (!report->again)
        report->last = *now;
    report->last.bytes_sent = report->sent + now->bytes_sent;
    return report->options->progress (&report->last, report->options->progress_arg);
}

/* Whether storing TASK may succeed at the ROUNDth time. */
static bool is_worth_it (put_task_t *task, int round)
{
    return task->code == DFS_ECHANGED
               ? round < SOURCE_MAX
               : put_source_is_repeatable (&task->source) &&
                     put_recover (&task->placement, task->code, false) ==
                         PUT_REMEDY_NEW_POLICY;
}

int put_first_failure (put_task_t *const *tasks, size_t n, dfs_error_t *err)
{
    for (size_t i = 0; i < n; i++)
        if (tasks[i]->code < 0)
            return fail_from (err, tasks[i]->code, tasks[i]->error);
    return 0;
}

/* One run. What fails before it looks at any item is the result of each: who looks at
 * an item alone must not take it for stored. */
static int run_items (dfs_t *dfs, put_task_t *const *tasks, size_t n,
                      const dfs_put_options_t *options, dfs_error_t *err)
{
    dfs_error_t why = {0};

    for (size_t i = 0; i < n; i++)
        tasks[i]->code = 0;
    int rc = put_placements (dfs, tasks, n, options, &why);
    if (rc == 0)
        rc = put_run (dfs, tasks, n, options, &why);
    for (size_t i = 0; i < n; i++) {
        tasks[i]->unread = tasks[i]->refused != NULL;
        free (tasks[i]->refused);
        tasks[i]->refused = NULL;
    }
    if (rc < 0 && put_first_failure (tasks, n, NULL) == 0)
        for (size_t i = 0; i < n; i++)
            tasks[i]->code = fail_from (tasks[i]->error, rc, &why);
    return rc < 0 ? fail_from (err, rc, &why) : 0;
}

/* Stores once more what is worth it; what is there of it need not be sent. Returns how
 * many these were. */
static size_t put_rest (dfs_t *dfs, put_task_t *const *tasks, size_t n,
                        const dfs_put_options_t *options, int round)
{
    put_task_t **rest = calloc (n + 1, sizeof *rest);
    size_t left = 0;
    bool policy = false;
    /* A file that only grows is whole at the second time. */
    struct timespec pause = {.tv_nsec = round > 1 ? (long)(PAUSE * round) : 0};

    assert (rest);
    for (size_t i = 0; i < n; i++)
        if (is_worth_it (tasks[i], round)) {
            policy = policy || tasks[i]->code == DFS_EPOLICY;
            rest[left++] = tasks[i];
        }
    if (policy)
        client_ask_policies (dfs);
    if (left > 0) {
        nanosleep (&pause, NULL);
        run_items (dfs, rest, left, options, NULL);
    }
    free (rest);
    return left;
}

int put_with_retries (dfs_t *dfs, put_task_t *const *tasks, size_t n,
                      const dfs_put_options_t *options, dfs_error_t *err)
{
    report_t report = {.options = options};
    dfs_put_options_t own = *options;

    if (own.progress) {
        own.progress = on_progress;
        own.progress_arg = &report;
    }
    put_quotas (dfs, tasks, n, &own);
    int rc = run_items (dfs, tasks, n, &own, err);
    for (size_t i = 0; i < n; i++)
        if (tasks[i]->code == DFS_EQUOTA)
            client_ask_quotas (dfs);
    report.again = true;
    for (int round = 1; rc < 0; round++) {
        report.sent = report.last.bytes_sent;
        if (put_rest (dfs, tasks, n, &own, round) == 0)
            break;
        rc = put_first_failure (tasks, n, err);
    }
    return rc;
}
