/* SPDX-License-Identifier: MPL-2.0 */
/* Starts an erasure, and polls its job until the brokers report the outcome. Any thread
 * may call these functions. The job and its report are replicated, so a change of the
 * leader only delays a poll. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "client/lib/dfs_past.h"
#include "client/lib/history/policy_list.h"
#include "client/lib/internal.h"
#include "client/lib/session/at.h"
#include "common/clock.h"
#include "msgs/features.h"
#include "msgs/path.h"

#define POLL_MIN (1 * MS)
#define POLL_MAX (250 * MS)

typedef struct job_progress {
    const char *path;
    dfs_erase_report_t *report;
    bool running, has_report;
} job_progress_t;

static void save_job (void *job, const Dfs__OpResult *result)
{
    *(uint64_t *)job = result->job;
}

int erase_start (dfs_t *dfs, const char *path, uint64_t up_to, uint64_t *job,
                 dfs_error_t *err)
{
    return client_change_with (dfs,
                               OP (erase, .path = BYTES (path), NONZERO (up_to, up_to)),
                               save_job, job, NULL, err);
}

int dfs_erase (dfs_t *dfs, const char *path, uint64_t up_to, dfs_error_t *err)
{
    uint64_t job;

    return erase_start (dfs, path, up_to, &job, err);
}

/* --- the outcome --- */

static void copy_report (const Dfs__EraseReport *from, const char *top,
                         dfs_erase_report_t *to)
{
    const size_t len = strlen (top);
    const bool needs_slash = from->path.len > 0 && len > 0 && top[len - 1] != '/';

    to->erased = from->erased;
    to->kept_versions = from->kept_versions;
    to->kept_names = from->kept_names;
    to->locked_ns = from->locked_ns;
    to->policy = from->policy;
    snprintf (to->lock_name, sizeof to->lock_name, "%s",
              from->snapshot ? from->snapshot : "");
    if (from->has_path)
        snprintf (to->kept_path, sizeof to->kept_path, "%s%s%.*s", top,
                  needs_slash ? "/" : "", (int)from->path.len,
                  from->path.len ? (const char *)from->path.data : "");
}

/* Runs in the I/O thread. */
static int on_job_state (void *arg, const void *body, dfs_error_t *err)
{
    job_progress_t *progress = arg;
    const Dfs__JobStateReply *state = body;

    (void)err;
    progress->running = state->running;
    progress->has_report = state->erasure != NULL;
    if (state->erasure)
        copy_report (state->erasure, progress->path, progress->report);
    return 0;
}

/* Below FEATURE_ERASE_REPORT, a job that meets many locked versions never ends, so the
 * polling stops there after the timeout of the handle. */
static int poll_job (call_t *call, uint64_t job, job_progress_t *progress,
                     dfs_error_t *err)
{
    const uint64_t began = clock_mono ();
    Dfs__JobState *request = MESSAGE (JobState, job_state, .job = job);

    for (;;) {
        int rc = call_ask (call, request, on_job_state, progress, err);
        const uint64_t waited = clock_mono () - began;
        if (rc < 0 || !progress->running)
            return rc;
        if (!progress->has_report && waited > call->dfs->timeout_ns &&
            client_facts (call->dfs).level < FEATURE_ERASE_REPORT)
            return DFS_EVERSION;
        if (!call_pause (call,
                         waited / 4 < POLL_MAX ? waited / 4 + POLL_MIN : POLL_MAX))
            return fail (err, DFS_ECANCELED, "canceled");
    }
}

/* Stores the name of the policy, or its ID if the name cannot be found. */
static void name_policy (dfs_t *dfs, dfs_erase_report_t *report)
{
    SCOPED Dfs__AdminReply *reply = NULL;
    const Dfs__Policy *policy = client_ask (dfs, ADMIN (POLICIES), &reply, NULL) == 0
                                    ? policy_list_find (reply, report->policy)
                                    : NULL;

    if (policy)
        snprintf (report->lock_name, sizeof report->lock_name, "%s",
                  policy->name ? policy->name : "default");
    else
        snprintf (report->lock_name, sizeof report->lock_name, "%" PRIu32,
                  report->policy);
}

static int fail_locked (const dfs_erase_report_t *report, dfs_error_t *err)
{
    char time[32], path[200];

    return fail (
        err, DFS_EPERM,
        "kept %" PRIu64 " old version%s and %" PRIu64
        " former name%s, such as %s, because %s %s is locked for up to %s",
        report->kept_versions, report->kept_versions == 1 ? "" : "s",
        report->kept_names, report->kept_names == 1 ? "" : "s",
        path_escape (report->kept_path, strlen (report->kept_path), path, sizeof path),
        report->policy ? "the history of policy" : "snapshot", report->lock_name,
        units_format_duration (time, sizeof time, report->locked_ns));
}

int erase_await (dfs_t *dfs, const char *path, uint64_t job, dfs_erase_report_t *report,
                 dfs_error_t *err)
{
    job_progress_t progress = {.path = path, .report = report};
    dfs_error_t why = {0};
    call_t call;
    int rc = call_begin (&call, dfs, &why);

    *report = (dfs_erase_report_t){.state = DFS_ERASE_STARTED};
    if (rc == 0) {
        rc = poll_job (&call, job, &progress, &why);
        call_end (&call);
    }
    if (rc == DFS_EVERSION)
        return fail (err, rc,
                     "the erasure continues in the background; below format level %d, "
                     "the cluster does not report its outcome",
                     FEATURE_ERASE_REPORT);
    if (rc < 0)
        return fail (
            err, rc,
            "stopped waiting (%.300s); the erasure continues in the background",
            why.text);
    report->state = progress.has_report ? DFS_ERASE_REPORTED : DFS_ERASE_ENDED;
    if (!progress.has_report)
        return client_facts (dfs).level < FEATURE_ERASE_REPORT
                   ? fail (err, DFS_EVERSION,
                           "the erasure has ended; below format level %d, the cluster "
                           "does not report whether a lock kept anything",
                           FEATURE_ERASE_REPORT)
                   : fail (
                         err, DFS_EPRUNED,
                         "the erasure has ended, but its report is no longer retained");
    if (report->policy)
        name_policy (dfs, report);
    return report->kept_versions || report->kept_names ? fail_locked (report, err) : 0;
}

int dfs_erase_and_wait (dfs_t *dfs, const char *path, uint64_t up_to,
                        dfs_erase_report_t *report, dfs_error_t *err)
{
    dfs_erase_report_t ignored;
    uint64_t job = 0;
    int rc = erase_start (dfs, path, up_to, &job, err);

    report = report ? report : &ignored;
    *report = (dfs_erase_report_t){0};
    return rc < 0 ? rc : erase_await (dfs, path, job, report, err);
}
