/* SPDX-License-Identifier: MPL-2.0 */
/* A run has phases, whose jobs are parallel libdfs calls. The newest version of a key
 * is imported before the older ones, so that an old version does not become current. */
#include "client/link/buckets/version_queue.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/error.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/reason.h"
#include "msgs/version_id.h"

#define TASKS_MAX   512
#define BATCHES_MAX 8 /* concurrent batches of files */
#define BATCH_BYTES (64 * MIB)
#define REPORT_MS   100

enum phase { COMPARE, LOCK, DELETE, IMPORT_LATEST, IMPORT_OLDER, DONE };

typedef struct task {
    enum phase phase;
    remote_object_t source, dest; /* an absent one has no key */
    char *source_path, *dest_path;
    int code;
    dfs_error_t error;
} task_t;

struct version_queue {
    const bucket_pair_t *buckets;
    const version_queue_options_t *options;
    remote_copy_options_t copy;
    read_window_t window;
    atomic_bool canceled;
    task_t tasks[TASKS_MAX];
    size_t n;
    size_t running, batches; /* all jobs, and those that copy files */
    char *failed_key;        /* the last key whose newest version was not imported */
    int code;                /* the first failure */
    dfs_error_t error;
};

/* One call for a batch of files, or for any single task. */
typedef struct job {
    version_queue_t *queue;
    task_t *tasks[REMOTE_COPY_MAX_FILES];
    size_t n;
    uint64_t bytes;
    bool is_batch;
} job_t;

static enum phase import_phase (const remote_object_t *source)
{
    return source->latest ? IMPORT_LATEST : IMPORT_OLDER;
}

static bool is_import (const task_t *task)
{
    return task->phase == IMPORT_LATEST || task->phase == IMPORT_OLDER;
}

/* --- the jobs, which run in threads of libdfs --- */

/* Uses the number, because an import may have given the ID "null" to another version.
 */
static char *id_of (const job_t *job, const task_t *task, char id[VERSION_DIGITS + 1])
{
    if (job->queue->buckets->versioned)
        snprintf (id, VERSION_DIGITS + 1, "%016" PRIx64, task->dest.number);
    else
        strcpy (id, VERSION_NULL);
    return id;
}

/* A hold is set first and released last, so that a failure leaves the version locked.
 */
static int set_lock (dfs_t *dfs, const job_t *job, const task_t *task, dfs_error_t *err)
{
    const dfs_object_lock_t *want = &task->source.lock, *have = &task->dest.lock;
    char id[VERSION_DIGITS + 1];
    int rc = 0;

    id_of (job, task, id);
    if (want->legal_hold && !have->legal_hold)
        rc = dfs_version_set_lock (dfs, task->dest_path, id, want,
                                   DFS_OBJECT_LEGAL_HOLD, err);
    if (rc == 0 && (want->mode != have->mode || want->until_ns != have->until_ns))
        rc = dfs_version_set_lock (dfs, task->dest_path, id, want,
                                   DFS_OBJECT_RETENTION | DFS_OBJECT_BYPASS, err);
    if (rc == 0 && !want->legal_hold && have->legal_hold)
        rc = dfs_version_set_lock (dfs, task->dest_path, id, want,
                                   DFS_OBJECT_LEGAL_HOLD, err);
    return rc;
}

static int delete_version (dfs_t *dfs, const job_t *job, const task_t *task,
                           dfs_error_t *err)
{
    char id[VERSION_DIGITS + 1];
    dfs_removal_t removal = {.path = task->dest_path,
                             .id = id_of (job, task, id),
                             .bypass =
                                 task->dest.lock.mode == DFS_RETENTION_GOVERNANCE};
    int rc =
        task->dest.lock.legal_hold
            ? dfs_version_set_lock (dfs, task->dest_path, id, &(dfs_object_lock_t){0},
                                    DFS_OBJECT_LEGAL_HOLD, err)
            : 0;

    if (rc == 0 && (rc = dfs_versions_remove (dfs, &removal, 1, err)) < 0 &&
        removal.err.code < 0)
        *err = removal.err;
    return rc == DFS_ENOENT ? 0 : rc;
}

static void copy_batch (dfs_t *dfs, job_t *job)
{
    remote_copy_item_t *items = memory_zalloc (job->n * sizeof *items);
    dfs_error_t err = {0};

    for (size_t i = 0; i < job->n; i++) {
        const task_t *task = job->tasks[i];
        const bool compares = task->phase == COMPARE;
        items[i] = (remote_copy_item_t){.source = task->source_path,
                                        .dest = task->dest_path,
                                        .maybe_same = compares,
                                        .object = &task->source,
                                        .dest_object = compares ? &task->dest : NULL};
    }
    remote_copy_files (job->queue->buckets->from, dfs, items, job->n, &job->queue->copy,
                       &err);
    for (size_t i = 0; i < job->n; i++) {
        job->tasks[i]->code = items[i].code;
        job->tasks[i]->error = items[i].error;
    }
    free (items);
}

static int job_run (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    job_t *job = arg;
    task_t *task = job->tasks[0];

    (void)err;
    if (job->is_batch)
        copy_batch (dfs, job);
    else if (task->phase == LOCK)
        task->code = set_lock (dfs, job, task, &task->error);
    else if (task->phase == DELETE)
        task->code = delete_version (dfs, job, task, &task->error);
    else
        task->code =
            remote_marker_import (dfs, task->dest_path, &task->source, &task->error);
    return 0;
}

/* --- results --- */

static bool is_locked (const task_t *task)
{
    const int reason = error_reason (&task->error);

    return task->code == DFS_EPERM &&
           (reason == REASON_VERSION_RETAINED || reason == REASON_VERSION_HELD);
}

static void count_waiting (version_queue_t *self, const task_t *task, int by)
{
    self->options->totals->waiting += (uint64_t)by;
    self->options->totals->waiting_bytes += (uint64_t)by * task->source.size;
}

static void set_phase (version_queue_t *self, task_t *task, enum phase phase)
{
    if (is_import (task))
        count_waiting (self, task, -1);
    task->phase = phase;
    if (is_import (task))
        count_waiting (self, task, 1);
}

/* Records the result of the phase of TASK, and returns its next phase. */
static enum phase conclude (version_queue_t *self, const task_t *task)
{
    const version_queue_options_t *options = self->options;
    const remote_object_t *version = task->dest.key ? &task->dest : &task->source;
    char id[DFS_VERSION_ID_MAX + 1];

    if (task->phase == COMPARE && task->code == DFS_ECONFLICT) {
        if (!self->copy.compare_only)
            return DELETE;
        options->report (version, NULL, options->arg);
    } else if (is_locked (task))
        options->report (version, &task->error, options->arg);
    else if (task->code < 0 && self->code == 0)
        self->code =
            fail (&self->error, task->code, "%.100s/%.100s, version %.40s: %.250s",
                  self->buckets->dest, version->key, version_object_id (version, id),
                  task->error.text);
    else if (task->code == 0 && task->phase == DELETE) {
        options->totals->deleted++;
        return task->source.key ? import_phase (&task->source) : DONE;
    } else if (task->code == 0 && is_import (task)) {
        options->totals->copied++;
        options->totals->bytes += task->source.size;
    }
    return DONE;
}

static void job_done (void *arg, int code, const dfs_error_t *err)
{
    job_t *job = arg;
    version_queue_t *self = job->queue;

    self->running--;
    self->batches -= job->is_batch;
    for (size_t i = 0; i < job->n; i++) {
        task_t *task = job->tasks[i];
        if (code < 0)
            task->code = fail_from (&task->error, code, err);
        set_phase (self, task, conclude (self, task));
    }
    free (job);
}

/* --- a run --- */

static void poll_jobs (version_queue_t *self, int timeout_ms)
{
    dfs_poll (self->buckets->to, timeout_ms);
    if (!self->canceled && self->options->progress &&
        self->options->progress (self->options->arg))
        self->canceled = true;
}

static void job_start (job_t **job_p)
{
    job_t *job = *job_p;
    dfs_error_t err = {0};

    if (!job)
        return;
    *job_p = NULL;
    version_queue_t *self = job->queue;
    while (job->is_batch && self->batches == BATCHES_MAX)
        poll_jobs (self, REPORT_MS);
    self->running++;
    self->batches += job->is_batch;
    if (!dfs_start (self->buckets->to, job_run, job, job_done, &err))
        job_done (job, err.code, &err);
}

static void run_phase (version_queue_t *self, enum phase phase)
{
    job_t *batch = NULL, *single = NULL;

    for (size_t i = 0; i < self->n && !self->canceled; i++) {
        task_t *task = &self->tasks[i];
        if (task->phase != phase)
            continue;
        const bool is_file =
            phase == COMPARE || (is_import (task) && !task->source.marker);
        job_t **job = is_file ? &batch : &single;
        if (!*job) {
            *job = memory_zalloc (sizeof **job);
            (*job)->queue = self;
            (*job)->is_batch = is_file;
        }
        (*job)->tasks[(*job)->n++] = task;
        (*job)->bytes += phase == COMPARE ? 0 : task->source.size;
        if (!is_file || (*job)->n == REMOTE_COPY_MAX_FILES ||
            (*job)->bytes >= BATCH_BYTES)
            job_start (job);
    }
    job_start (&batch);
    while (self->running > 0)
        poll_jobs (self, REPORT_MS);
}

static void clear_tasks (version_queue_t *self)
{
    for (size_t i = 0; i < self->n; i++) {
        task_t *task = &self->tasks[i];
        set_phase (self, task, DONE);
        free (task->source.key);
        free (task->dest.key);
        free (task->source_path);
        free (task->dest_path);
    }
    self->n = 0;
}

/* Drops the older versions of each key whose newest one has failed. The tasks of a key
 * are adjacent, but may continue in the next run. */
static void drop_after_failure (version_queue_t *self)
{
    for (size_t i = 0; i < self->n; i++) {
        task_t *task = &self->tasks[i];
        if (task->source.latest && task->code < 0 && !is_locked (task)) {
            free (self->failed_key);
            self->failed_key = memory_strdup (task->source.key);
        } else if (task->phase == IMPORT_OLDER && self->failed_key &&
                   strcmp (task->source.key, self->failed_key) == 0)
            set_phase (self, task, DONE);
    }
}

static int run (version_queue_t *self, dfs_error_t *err)
{
    for (enum phase phase = COMPARE; phase < IMPORT_OLDER; phase++)
        run_phase (self, phase);
    drop_after_failure (self);
    run_phase (self, IMPORT_OLDER);
    clear_tasks (self);
    return self->canceled ? fail (err, DFS_ECANCELED, "canceled") : 0;
}

/* --- the queue --- */

version_queue_t *version_queue_new (const bucket_pair_t *buckets,
                                    const version_queue_options_t *options)
{
    version_queue_t *self = memory_zalloc (sizeof *self);

    self->buckets = buckets;
    self->options = options;
    self->copy = options->copy;
    self->copy.flags =
        DFS_PUT_CREATE | DFS_PUT_REPLACE | DFS_PUT_PARENTS | DFS_PUT_OBJECT;
    self->copy.cancel = &self->canceled;
    self->copy.window = &self->window;
    read_window_init (&self->window);
    return self;
}

void version_queue_destroy (version_queue_t **self_p)
{
    version_queue_t *self = *self_p;

    if (!self)
        return;
    clear_tasks (self);
    read_window_destroy (&self->window);
    free (self->failed_key);
    free (self);
    *self_p = NULL;
}

static remote_object_t copy_of (const remote_object_t *object)
{
    remote_object_t copy = object ? *object : (remote_object_t){0};

    copy.key = object ? memory_strdup (object->key) : NULL;
    return copy;
}

static int add (version_queue_t *self, enum phase phase, const remote_object_t *source,
                const remote_object_t *dest, dfs_error_t *err)
{
    const char *key = source ? source->key : dest->key;
    task_t *task = &self->tasks[self->n++];

    *task = (task_t){.phase = DONE,
                     .source = copy_of (source),
                     .dest = copy_of (dest),
                     .source_path = version_object_path (self->buckets->source, key),
                     .dest_path = version_object_path (self->buckets->dest, key)};
    set_phase (self, task, phase);
    return self->n == TASKS_MAX ? run (self, err) : 0;
}

int version_queue_import (version_queue_t *self, const remote_object_t *source,
                          const remote_object_t *old, dfs_error_t *err)
{
    return add (self, old ? DELETE : import_phase (source), source, old, err);
}

int version_queue_compare (version_queue_t *self, const remote_object_t *source,
                           const remote_object_t *dest, dfs_error_t *err)
{
    return add (self, COMPARE, source, dest, err);
}

int version_queue_lock (version_queue_t *self, const remote_object_t *dest,
                        const dfs_object_lock_t *lock, dfs_error_t *err)
{
    remote_object_t wanted = *dest;

    wanted.lock = *lock;
    return add (self, LOCK, &wanted, dest, err);
}

int version_queue_delete (version_queue_t *self, const remote_object_t *dest,
                          dfs_error_t *err)
{
    return add (self, DELETE, NULL, dest, err);
}

int version_queue_finish (version_queue_t *self, dfs_error_t *err)
{
    const int rc = run (self, err);

    return rc < 0 || self->code == 0 ? rc : fail_from (err, self->code, &self->error);
}
