/* SPDX-License-Identifier: MPL-2.0 */
/* dfs_get: takes files in, as many as the window allows, and sees them through. */
#include "client/lib/get/get.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/route/routes.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"

#define FILES_MAX  512        /* in flight */
#define HOLD_AFTER (10 * SEC) /* who takes longer keeps what is read */

struct get_engine *get_engine_new (void)
{
    struct get_engine *self = memory_zalloc (sizeof *self);

    self->attempts = map_new (0);
    return self;
}

void get_engine_destroy (struct get_engine **self_p)
{
    map_destroy (&(*self_p)->attempts, NULL);
    free (*self_p);
    *self_p = NULL;
}

uint64_t get_submit_due (dfs_t *dfs, uint64_t now)
{
    return job_batch_tick (&dfs->gets->checks, dfs->pool, now);
}

void get_expect_slow_network (dfs_t *dfs)
{
    atomic_store (&dfs->gets->distant, true);
}

void get_submit (get_t *get, job_t *job)
{
    dfs_t *dfs = get->dfs;

    job->next = NULL;
    get->working++;
    *(dfs->gets->jobs ? dfs->gets->jobs_tail : &dfs->gets->jobs) = job;
    dfs->gets->jobs_tail = &job->next;
}

void get_flush (dfs_t *dfs)
{
    if (dfs->gets->checks.n >= dfs->gets->pieces_beside || !get_receives (dfs))
        job_batch_submit (&dfs->gets->checks, dfs->pool);
    if (dfs->gets->jobs)
        pool_submit (dfs->pool, dfs->gets->jobs);
    dfs->gets->jobs = NULL;
}

get_file_t *get_file_new (get_t *get, dfs_get_item_t *item)
{
    get_file_t *file = calloc (1, sizeof *file);

    assert (file);
    file->get = get;
    file->item = item;
    file->target.fd = -1;
    file->stage = FILE_UNOPENED;
    TAILQ_INSERT_TAIL (&get->files[FILE_UNOPENED], file, link);
    get->n_files++;
    get->in_order = get->in_order || !item->dest;
    return file;
}

void get_file_stage (get_file_t *file, enum file_stage stage)
{
    TAILQ_REMOVE (&file->get->files[file->stage], file, link);
    file->stage = stage;
    TAILQ_INSERT_TAIL (&file->get->files[stage], file, link);
}

void get_file_failed (get_file_t *file, int code, const char *text)
{
    if (file->item->code == 0)
        file->item->code = fail (&file->item->error, code, "%.500s", text);
}

static void item_ended (get_t *get, dfs_get_item_t *item)
{
    get->done_items++;
    get->progress.files++;
    if (item->code < 0 && get->code == 0) {
        get->code = item->code;
        get->error = item->error;
    }
}

static void file_free (get_file_t *file)
{
    get_t *get = file->get;

    requests_forget (get->dfs->requests, file);
    get->n_open -= file->counted;
    target_drop (&file->target);
    xattr_set_clear (&file->stored.xattrs);
    if (file->lend) {
        *file->lend = file->extents;
        memset (&file->extents, 0, sizeof file->extents);
    }
    extents_clear (&file->extents);
    TAILQ_REMOVE (&get->files[file->stage], file, link);
    get->n_files--;
    free (file);
}

/* Drops the pieces of FILE that no job is at. */
static void drop_pieces (get_file_t *file)
{
    for (int state = 0; state < PIECE_STATES; state++) {
        struct piece_queue *queue = &file->get->pieces[state];
        get_piece_t *piece, *next;
        for (piece = TAILQ_FIRST (queue); piece; piece = next) {
            next = TAILQ_NEXT (piece, link);
            if (piece->file == file && !piece->running)
                get_piece_free (piece);
        }
    }
}

static void end_run (job_t *job, digest_t *digest)
{
    get_file_t *file = (get_file_t *)job;
    dfs_get_item_t *item = file->item;
    int rc = 0;

    (void)digest;
    if (file->target.kind == TARGET_FILE && !file->ready)
        rc = target_open (&file->target, &item->error);
    if (rc == 0)
        rc = target_finish (&file->target, file->end - file->begin,
                            item->keep_attributes ? file->mode : UINT32_MAX,
                            item->keep_attributes ? file->mtime_ns : UINT64_MAX,
                            file->get->options->sync, &item->error);
    item->code = rc;
}

static void end_done (job_t *job)
{
    get_file_t *file = (get_file_t *)job;
    get_t *get = file->get;

    get->working--;
    op_progress (&get->op);
    file->ended = true;
    get_file_stage (file, FILE_CUT);
    get_file_step (file);
}

void get_file_step (get_file_t *file)
{
    get_t *get = file->get;

    if (get->aborting || file->stage == FILE_ENDING || file->stage == FILE_UNOPENED)
        return;
    if (file->item->code < 0) {
        drop_pieces (file);
        if (file->pieces > 0)
            return; /* a job still works on one */
    } else if (file->stage != FILE_CUT || file->pieces > 0)
        return;
    else if (!file->ended && file->target.kind != TARGET_MEMORY) {
        file->job.run = end_run;
        file->job.done = end_done;
        file->job.waits = file->target.kind == TARGET_STREAM;
        get_file_stage (file, FILE_ENDING);
        get_submit (get, &file->job);
        return;
    }
    if (file->item->code == 0)
        file->item->size = file->end - file->begin;
    item_ended (get, file->item);
    file_free (file);
}

static void drop_all (get_t *get)
{
    for (int state = 0; state < PIECE_STATES; state++) {
        get_piece_t *piece, *next;
        for (piece = TAILQ_FIRST (&get->pieces[state]); piece; piece = next) {
            next = TAILQ_NEXT (piece, link);
            if (!piece->running)
                get_piece_free (piece);
        }
    }
}

static void get_end (get_t *get)
{
    dfs_t *dfs = get->dfs;

    requests_forget (dfs->requests, get);
    history_hold_end (&get->hold);
    loop_transfer_end (dfs, TRANSFER_GET);
    op_end (&get->op, get->code, get->error.text, get->aborting ? NULL : "send",
            get->came);
}

/* Once its jobs have ended. Items without a result get the reason. */
static void give_up (get_t *get)
{
    get_file_t *file;

    if (get->working > 0)
        return;
    drop_all (get);
    for (int stage = 0; stage <= FILE_ENDING; stage++)
        while ((file = TAILQ_FIRST (&get->files[stage]))) {
            if (!file->ended)
                get_file_failed (file, get->why.code, get->why.text);
            item_ended (get, file->item);
            file_free (file);
        }
    for (; get->next_item < get->n_items; get->next_item++) {
        dfs_get_item_t *item = &get->items[get->next_item];
        item->code = fail_from (&item->error, get->why.code, &get->why);
        item_ended (get, item);
    }
    get_end (get);
}

static void get_abort (op_t *op, int code, const char *text)
{
    get_t *get = (get_t *)op;

    fail (&get->why, code, "%s", text);
    get->aborting = true;
    requests_forget (get->dfs->requests, get);
    get_cancel_all (get);
    give_up (get);
}

static void get_begin (op_t *op)
{
    get_t *get = (get_t *)op;
    dfs_error_t err = {0};

    if (loop_transfer_begin (op->dfs, TRANSFER_GET, &err) < 0) {
        op_end (op, err.code, err.text, NULL, 0);
        return;
    }
    if (atomic_load (&op->dfs->at) == 0)
        history_hold_begin (&get->hold, op->dfs, 0, clock_mono () + HOLD_AFTER);
}

static void get_turn (op_t *op, uint64_t now)
{
    get_t *get = (get_t *)op;

    if (get->aborting) {
        give_up (get);
        return;
    }
    /* Files enter in full batches, so that each request opens as many as it can. */
    while (get->next_item < get->n_items && get->n_files + OPEN_BATCH <= FILES_MAX)
        for (int i = 0; i < OPEN_BATCH && get->next_item < get->n_items; i++)
            get_file_new (get, &get->items[get->next_item++]);
    get_open (get);
    get_cut (get);
    get_fetch (get, now);
    get_write_order (get);
    get_late (get, now);
    history_hold_tick (&get->hold, now);
    bool done = get->done_items == get->n_items;
    dfs_progress_t progress = get->progress;
    if (get->opened_items < get->n_items)
        progress.bytes_total = 0; /* not known yet */
    op_report (op, &progress, done);
    /* a slow reader or disk of ours is not the network's fault */
    if (get->writing || !TAILQ_EMPTY (&get->files[FILE_ENDING]) ||
        !bandwidth_is_available (&get->dfs->bandwidth))
        op_progress (op);
    if (done)
        get_end (get);
}

/* A failure that precedes the work on any item is the result of each item. */
static int fail_items (get_t *get, const dfs_error_t *why, dfs_error_t *err)
{
    bool told = false;

    for (size_t i = 0; i < get->n_items; i++)
        told = told || get->items[i].code < 0;
    for (size_t i = 0; i < get->n_items && !told; i++)
        get->items[i].code = fail_from (&get->items[i].error, why->code, why);
    return fail_from (err, why->code, why);
}

int get_run (get_t *get, call_t *call, dfs_error_t *err)
{
    static const op_kind_t kind = {
        .begin = get_begin,
        .turn = get_turn,
        .abort = get_abort,
        .message = get_message,
        .stream_ended = get_stream_ended,
        .reconnected = get_reconnected,
    };

    dfs_error_t why = {0};

    why.code = call_run (call, &get->op, &kind, &why);
    return why.code == 0 ? 0 : fail_items (get, &why, err);
}

get_t *get_new (dfs_t *dfs, dfs_get_item_t *items, size_t n,
                const dfs_get_options_t *options)
{
    static const dfs_get_options_t none = {0};
    get_t *self = calloc (1, sizeof *self);

    assert (self);
    self->dfs = dfs;
    self->items = items;
    self->n_items = n;
    self->options = options ? options : &none;
    self->op.progress = self->options->progress;
    self->op.progress_arg = self->options->progress_arg;
    self->progress.files_total = n;
    TAILQ_INIT (&self->order);
    pthread_mutex_init (&self->turn, NULL);
    pthread_cond_init (&self->next, NULL);
    for (int i = 0; i <= FILE_ENDING; i++)
        TAILQ_INIT (&self->files[i]);
    for (int i = 0; i < PIECE_STATES; i++)
        TAILQ_INIT (&self->pieces[i]);
    for (size_t i = 0; i < n; i++) {
        items[i].code = 0;
        memset (&items[i].error, 0, sizeof items[i].error);
        items[i].size = items[i].version = 0;
    }
    return self;
}

void get_destroy (get_t **self_p)
{
    get_t *self = *self_p;

    if (!self)
        return;
    for (size_t i = 0; i < self->n_spare; i++)
        digest_destroy (&self->spare[i]);
    pthread_mutex_destroy (&self->turn);
    pthread_cond_destroy (&self->next);
    free (self);
    *self_p = NULL;
}

/* --- what is in other clusters --- */

typedef struct wanted {
    dfs_get_item_t *items;
    const dfs_get_options_t *options;
    const archive_get_hooks_t *hooks;
} wanted_t;

static const char *get_elsewhere (size_t i, void *arg)
{
    const dfs_get_item_t *item = &((const wanted_t *)arg)->items[i];

    return item->code == DFS_EELSEWHERE ? item->source : NULL;
}

static void get_not_there (size_t i, const dfs_error_t *err, void *arg)
{
    dfs_get_item_t *item = &((wanted_t *)arg)->items[i];

    item->code = err->code;
    item->error = *err;
}

static void get_there (dfs_t *dfs, const size_t *which, const char *const *paths,
                       size_t n, void *arg)
{
    const wanted_t *wanted = arg;
    dfs_get_item_t *some = calloc (n, sizeof *some);

    assert (some);
    for (size_t i = 0; i < n; i++) {
        some[i] = wanted->items[which[i]];
        some[i].source = paths[i];
    }
    archive_get (dfs, some, n, wanted->options, wanted->hooks, NULL);
    for (size_t i = 0; i < n; i++) {
        some[i].source = wanted->items[which[i]].source;
        wanted->items[which[i]] = some[i];
    }
    free (some);
}

int dfs_get (dfs_t *dfs, dfs_get_item_t *items, size_t n,
             const dfs_get_options_t *options, dfs_error_t *err)
{
    return archive_get (dfs, items, n, options, NULL, err);
}

int archive_get (dfs_t *dfs, dfs_get_item_t *items, size_t n,
                 const dfs_get_options_t *options, const archive_get_hooks_t *hooks,
                 dfs_error_t *err)
{
    wanted_t wanted = {items, options, hooks};
    const route_items_t elsewhere = {.n = n,
                                     .path = get_elsewhere,
                                     .failed = get_not_there,
                                     .run = get_there,
                                     .arg = &wanted,
                                     .reads = true};
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    get_t *get = get_new (dfs, items, n, options);
    dfs_error_t why = {0};
    get->hooks = hooks;
    rc = dirkeys_refresh (dfs->keys, &why) < 0 ? fail_items (get, &why, err)
                                               : get_run (get, &call, err);
    get_destroy (&get);
    call_end (&call);
    if (rc == 0 || route_items (dfs, &elsewhere) == 0)
        return rc;
    for (size_t i = 0; i < n; i++)
        if (items[i].code < 0)
            return fail_from (err, items[i].code, &items[i].error);
    return 0;
}
