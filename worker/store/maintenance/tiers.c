/* SPDX-License-Identifier: MPL-2.0 */
/* The mover thread plans one batch of moves, copies it, waits for the leader, and
 * releases the old copies. It starts no batch while another one waits, so one batch
 * bounds the duplicates. After each step it rests for as long as the step took, which
 * leaves the disks at least half of their time. The mover owns all state except for the
 * stop flag. */
#include "worker/store/maintenance/tiers.h"

#include <assert.h>
#include <stdlib.h>

#include "common/log.h"
#include "common/memory.h"
#include "common/thread/thread.h"
#include "common/units.h"
#include "worker/store/maintenance/drain.h"
#include "worker/store/maintenance/move.h"
#include "worker/store/maintenance/tier_plan.h"

#define IDLE_DELAY  SEC
#define RETRY_DELAY (10 * SEC) /* after a failure */
#define ACK_POLL    (2 * MS)   /* it doubles up to IDLE_DELAY */

struct tiers {
    store_t *store;
    moves_t *moves;
    tier_plan_t *plan;
    drain_t drain;
    uint64_t retry_at; /* no batch is planned before this time */
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t wake;
    bool stop; /* under LOCK */
};

enum step { STEP_IDLE, STEP_WAITING, STEP_BUSY };

static int start_batch (tiers_t *self, bool *busy, dfs_error_t *err)
{
    int planned = drain_plan_batch (&self->drain, self->store);
    if (planned == DRAIN_NONE)
        planned = tier_plan_batch (self->plan, err);
    int rc = moves_copy (self->moves, err);

    *busy = planned == 1;
    return rc == DFS_OK && planned < 0 ? planned : rc;
}

/* Advances the batch or starts the next one. Returns an enum step or an error. */
static int run_step (tiers_t *self, dfs_error_t *err)
{
    size_t before = moves_count (self->moves);
    bool busy = false;
    int rc = DFS_OK;

    if (before > 0) {
        rc = moves_release (self->moves, err);
        busy = moves_count (self->moves) < before;
    } else if (clock_mono () >= self->retry_at) {
        rc = start_batch (self, &busy, err);
    }
    if (rc == DFS_OK)
        return busy ? STEP_BUSY : before > 0 ? STEP_WAITING : STEP_IDLE;
    fail (&self->drain.obstacle, rc, "%s", err ? err->text : "");
    tier_plan_rescan (self->plan);
    self->retry_at = clock_mono () + RETRY_DELAY;
    return rc;
}

static void *mover_main (void *arg)
{
    tiers_t *self = arg;
    uint64_t poll = ACK_POLL;

    pthread_mutex_lock (&self->lock);
    while (!self->stop) {
        dfs_error_t err = {0};
        uint64_t began = clock_mono ();

        pthread_mutex_unlock (&self->lock);
        int step = run_step (self, &err);
        if (step < 0)
            log_warn ("move_failed", "err=\"%s\"", err.text);
        poll = step != STEP_WAITING    ? ACK_POLL
               : 2 * poll < IDLE_DELAY ? 2 * poll
                                       : IDLE_DELAY;
        pthread_mutex_lock (&self->lock);
        if (!self->stop)
            thread_cond_wait (&self->wake, &self->lock,
                              step == STEP_BUSY      ? clock_mono () - began
                              : step == STEP_WAITING ? poll
                                                     : IDLE_DELAY);
    }
    pthread_mutex_unlock (&self->lock);
    return NULL;
}

tiers_t *tiers_new (store_t *store)
{
    tiers_t *self = memory_zalloc (sizeof *self);

    self->store = store;
    self->moves = store->moves;
    self->plan = tier_plan_new (store);
    pthread_mutex_init (&self->lock, NULL);
    thread_cond_init (&self->wake);
    if (!store->config.no_mover) {
        int rc = thread_start (&self->thread, 0, mover_main, self);
        assert (rc == 0);
    }
    return self;
}

void tiers_destroy (tiers_t **self_p)
{
    tiers_t *self = *self_p;

    if (!self)
        return;
    pthread_mutex_lock (&self->lock);
    self->stop = true;
    pthread_cond_signal (&self->wake);
    pthread_mutex_unlock (&self->lock);
    if (!self->store->config.no_mover)
        pthread_join (self->thread, NULL);
    pthread_mutex_destroy (&self->lock);
    pthread_cond_destroy (&self->wake);
    tier_plan_destroy (&self->plan);
    free (self);
    *self_p = NULL;
}

int disks_move (store_t *store, dfs_error_t *err)
{
    tiers_t *self = store->tiers;
    int step = STEP_BUSY;

    if (!self)
        return 0;
    assert (store->config.no_mover);
    self->retry_at = 0;
    tier_plan_end_delays (self->plan);
    /* The scans see only the entries of the last checkpoint. */
    for (size_t i = 0; i < store->n; i++)
        if (store->disks[i]->usable)
            disk_checkpoint (store->disks[i], NULL);
    while (step == STEP_BUSY)
        step = run_step (self, err);
    return step < 0 ? step : (int)moves_count (self->moves);
}
