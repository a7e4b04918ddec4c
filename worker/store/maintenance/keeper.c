/* SPDX-License-Identifier: MPL-2.0 */
/* The keeper: one thread per disk for what nobody waits for. Checkpoints of the index,
 * space of copies whose grace is over, compaction. */
#include <sys/param.h>
#include <time.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/units.h"
#include "msgs/node.h"
#include "worker/store/disk/disk.h"
#include "worker/store/maintenance/test_chunks.h"

#define CHECKPOINT_EVERY SEC
#define CHECKPOINT_BUSY  (10 * SEC) /* while batches are being committed */
#define PENDING_WORK     16384
#define GRACE            (24 * 3600 * SEC)
#define GRACE_SHORT      (60 * SEC)
#define TRIES            10 /* of a change on a disk that failed */
#define ROOM_SHARE       20 /* of the capacity: with less room it is nearly full … */
#define ROOM_MIN         (128 * MIB)
#define ROOM_MAX_SHARE   4 /* … but a small disk may be filled to three quarters */
#define COMPACT_RATE     (32 * MIB)
#define CROWDED_PERCENT  80 /* for compacting a disk that fills up or has no holes */
#define SCRUB_EVERY      (30ULL * 24 * 3600 * SEC)
#define ROUND_EVERY      (3600 * SEC) /* a fresh copy waits so long for its first check */
#define SAVE_EVERY       (60 * SEC)   /* a crash repeats so much of the scrub */
#define PASS_STEP        (16 * MIB)
#define IN_USE_FOR       SEC       /* after a client's read or a new chunk */
#define IN_USE_STEP      (4 * MIB) /* of a pass, while the disk is in use */
#define REST_FACTOR      5         /* the pass then rests for so many times its step */

/* Waits until there is reason to work; false when the disk closes. During a pass, it
 * waits only for REST. */
static bool wait_turn (disk_t *self, uint64_t rest)
{
    pthread_mutex_lock (&self->lock);
    if (!self->keeper_stop && (!self->pass_since || rest) &&
        !index_upkeep (self->index)->audit_urgent &&
        index_pending (self->index) <= PENDING_WORK) {
        uint64_t at = clock_mono () + (self->pass_since ? rest : CHECKPOINT_EVERY);
        struct timespec ts = {.tv_sec = (time_t)(at / SEC),
                              .tv_nsec = (long)(at % SEC)};
        pthread_cond_clockwait (&self->tend, &self->lock, CLOCK_MONOTONIC, &ts);
    }
    bool go = !self->keeper_stop;
    pthread_mutex_unlock (&self->lock);
    return go;
}

static void checkpoint (disk_t *self)
{
    dfs_error_t err = {0};
    int rc = disk_check_present (self, NULL, &err);
    if (rc == DFS_OK)
        rc = disk_checkpoint (self, &err);
    if (rc == DFS_OK || error_passes (rc))
        return; /* the next one, with more space or memory, has the entries too */
    pthread_mutex_lock (&self->lock);
    disk_fail (self, rc, err.text);
    pthread_mutex_unlock (&self->lock);
}

/* The flushes and seeks of a checkpoint delay the commits that users wait for. A
 * checkpoint therefore waits for a turn without a commit, but not beyond DUE. *BATCHES
 * is the number of commits at the previous turn. */
static bool checkpoint_can_wait (disk_t *self, uint64_t *batches, uint64_t due)
{
    pthread_mutex_lock (&self->lock);
    const bool can_wait = self->taken != *batches && clock_mono () < due &&
                          index_pending (self->index) <= PENDING_WORK;
    *batches = self->taken;
    pthread_mutex_unlock (&self->lock);
    return can_wait;
}

static void save_progress (disk_t *self)
{
    pthread_mutex_lock (&self->lock);
    if (self->progress_unsaved)
        index_touch (self->index);
    pthread_mutex_unlock (&self->lock);
}

/* Bytes that are missing until the disk is not nearly full any more. */
static uint64_t short_of (disk_t *self)
{
    pthread_mutex_lock (&self->lock);
    uint64_t capacity = disk_capacity (self);
    uint64_t room = capacity > self->used ? capacity - self->used : 0;
    pthread_mutex_unlock (&self->lock);
    uint64_t want = capacity / ROOM_SHARE;
    if (want < ROOM_MIN)
        want = ROOM_MIN;
    if (want > capacity / ROOM_MAX_SHARE)
        want = capacity / ROOM_MAX_SHARE;
    return room < want ? want - room : 0;
}

/* Returns the time before which a replica has been in quarantine for AGE. Stamps in the
 * future are older than the last change of the clock, and expire after all others. */
static uint64_t cutoff (disk_t *self, const clock_watch_t *clock, uint64_t age)
{
    pthread_mutex_lock (&self->lock);
    const bool only_future =
        index_may_expire (self->index, UINT64_MAX) &&
        !index_may_expire (self->index, clock_wall () + GRACE_SHORT);
    pthread_mutex_unlock (&self->lock);
    if (only_future && clock->steady >= age)
        return UINT64_MAX;
    return MAX (clock_watch_cutoff (clock, age), RELEASE_TIME + 1);
}

/* Keeps a jump of the clock from making the scrub overdue, or damage recent for long.
 */
static void check_clock (disk_t *self, clock_watch_t *clock)
{
    const int64_t jump = clock_watch_check (clock, clock_wall (), clock_boot ());

    if (jump)
        self->scrubbed_at =
            MIN (self->scrubbed_at + (uint64_t)MAX (jump, 0), clock->wall);
    if (self->damaged_at > clock->wall)
        self->damaged_at = clock->wall;
}

/* Copies in quarantine were condemned for a grace, or others were hashed in their
 * place: that they stay on is a courtesy, which ends where the room is needed. */
static void quarantine (disk_t *self, const clock_watch_t *clock)
{
    const store_config_t *config = self->config;
    uint64_t grace = config->grace ? config->grace : GRACE;
    uint64_t least = config->grace_short ? config->grace_short : GRACE_SHORT;
    dfs_error_t err = {0};
    int64_t n = disk_reclaim (self, cutoff (self, clock, grace), UINT64_MAX, &err);
    uint64_t lack = short_of (self);
    if (n >= 0 && lack > 0 && least < grace) {
        n = disk_reclaim (self, cutoff (self, clock, least), lack, &err);
        if (n > 0)
            log_info ("quarantine_cut_short", "disk=%s chunks=%lld", self->dir,
                      (long long)n);
    }
    if (n < 0)
        log_warn ("reclaim_failed", "disk=%s err=\"%s\"", self->dir, err.text);
}

/* A chunk that has just arrived was hashed on its way in, so it waits for the next
 * round. A step cannot end within a chunk, and later steps make up for the excess. */
static void background_scrub (disk_t *self, uint64_t rate, uint64_t now, uint64_t since)
{
    uint64_t every =
        self->config->scrub_every ? self->config->scrub_every : SCRUB_EVERY;
    uint64_t bytes = (uint64_t)((double)rate * (double)since / 1e9);
    dfs_error_t err = {0};
    pthread_mutex_lock (&self->scrubbing);
    const bool running = self->round.running;
    pthread_mutex_unlock (&self->scrubbing);
    if (!running && clock_mono () < self->round_at)
        return;
    uint64_t spent = running ? self->scrub_debt : 0;
    int rc = spent < bytes
                 ? disk_scrub (self, bytes, &spent, now > every ? now - every : 0, &err)
                 : 0;
    self->scrub_debt = spent > bytes ? spent - bytes : 0;
    if (rc < 0)
        log_warn ("scrub_failed", "disk=%s err=\"%s\"", self->dir, err.text);
    if (rc != 0)
        self->round_at = clock_mono () + (every < ROUND_EVERY ? every : ROUND_EVERY);
}

/* Failures here are those of the disk, which the next write meets too; only damage and
 * lack of space are ordinary. */
static void tend (disk_t *self, const clock_watch_t *clock, uint64_t since, bool scrub)
{
    const store_config_t *config = self->config;
    uint64_t rate = config->compact_rate ? config->compact_rate : COMPACT_RATE;
    dfs_error_t err = {0};
    quarantine (self, clock);
    pthread_mutex_lock (&self->lock);
    uint64_t capacity = disk_capacity (self);
    bool crowded = self->no_holes || self->used > capacity / 100 * 85;
    volume_trim_idle (self);
    pthread_mutex_unlock (&self->lock);
    uint64_t budget = rate / SEC * since + rate % SEC * since / SEC;
    const unsigned percent = crowded ? CROWDED_PERCENT : 0;
    if (disk_compact (self, budget, percent, UINT32_MAX, &err) < 0)
        log_warn ("compaction_failed", "disk=%s err=\"%s\"", self->dir, err.text);
    uint64_t scrub_rate = __atomic_load_n (&config->scrub_rate, __ATOMIC_RELAXED);
    if (scrub_rate && scrub)
        background_scrub (self, scrub_rate, clock->wall, since);
}

/* Runs a step of a requested pass, and sets *REST to the pause before the next one. */
static int advance_pass (disk_t *self, uint64_t *rest, dfs_error_t *err)
{
    const uint64_t used_at = self->used_at, began = clock_mono ();
    const bool yields = used_at && began < used_at + IN_USE_FOR;
    int rc = disk_pass (self, yields ? IN_USE_STEP : PASS_STEP, err);

    *rest = yields ? MIN (REST_FACTOR * (clock_mono () - began), CHECKPOINT_EVERY) : 0;
    return rc;
}

/* False while the disk takes no writes; then a pass ends, too: what it finds could not
 * be kept. *PASS: one is wanted; *BEGINS: and has not begun. *URGENT: the audit has
 * to find the replicas of a missing volume. */
static bool look (disk_t *self, bool *pass, bool *begins, bool *urgent)
{
    pthread_mutex_lock (&self->lock);
    bool writable = disk_writable (self, NULL) == 0;
    if (!writable)
        self->pass_since = 0;
    *pass = self->pass_since != 0;
    *urgent = index_upkeep (self->index)->audit_urgent;
    *begins = *pass && self->pass_begins;
    pthread_mutex_unlock (&self->lock);
    return writable;
}

void *keeper_main (void *arg)
{
    disk_t *self = arg;
    uint64_t last = clock_mono (), saved = last, checkpointed = last;
    uint64_t batches = 0, rest = 0;
    unsigned tries = 0;
    test_chunks_t test_chunks = {0};
    clock_watch_t clock = {0};
    check_clock (self, &clock);
    while (wait_turn (self, rest)) {
        bool pass, begins, urgent;
        if (!look (self, &pass, &begins, &urgent)) {
            if (tries++ < TRIES)
                disk_try_change (self);
            /* The deletion of a directory takes time, and its files go first. */
            if (clock_mono () - last >= CHECKPOINT_EVERY) {
                disk_check_present (self, NULL, NULL);
                last = clock_mono ();
            }
            nanosleep (&(struct timespec){.tv_nsec = 50 * 1000 * 1000}, NULL);
            continue;
        }
        if (begins)
            commit_drain (self);
        uint64_t now = clock_mono ();
        if (now - saved >= SAVE_EVERY) {
            save_progress (self);
            saved = now;
        }
        if (begins ||
            ((!(pass || urgent) || now - last >= CHECKPOINT_EVERY) &&
             !checkpoint_can_wait (self, &batches, checkpointed + CHECKPOINT_BUSY))) {
            checkpoint (self);
            checkpointed = now;
        }
        dfs_error_t err = {0};
        if ((urgent && disk_audit_urgently (self, &err) < 0) ||
            (pass && advance_pass (self, &rest, &err) < 0))
            log_warn ("scrub_failed", "disk=%s err=\"%s\"", self->dir, err.text);
        now = clock_mono ();
        if (now - last >= CHECKPOINT_EVERY) {
            check_clock (self, &clock);
            tend (self, &clock, now - last < 10 * SEC ? now - last : 10 * SEC, !pass);
            spare_keep (self);
            test_chunks_sweep (&test_chunks, self, now);
            disk_watch (self);
            last = now;
        }
    }
    return NULL;
}
