/* SPDX-License-Identifier: MPL-2.0 */
/* Runs the rounds of the scrub. A round reads the volumes that were last verified too
 * long ago, the records that were added to the others, and the index if its audit is
 * due. The decision uses only memory, so a round with nothing to do reads nothing. The
 * positions are part of the index, and a new round continues from them. */
#include "worker/store/maintenance/scrub.h"

#include <unistd.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/units.h"
#include "worker/store/disk/store_private.h"

#define AUDIT_STEP (16 * MIB)

/* A time in the future is from a clock that was wrong. */
static bool is_due (uint64_t verified_at, uint64_t since)
{
    return !verified_at || verified_at < since || verified_at > clock_wall ();
}

/* Returns the next volume with records to verify, or NULL. *LIMIT is the end of those
 * records. Locked. */
static volume_t *next_volume (disk_t *disk, uint64_t since, uint64_t *limit)
{
    scrub_round_t *round = &disk->round;

    for (size_t i = 0; i < disk->n_volumes; i++) {
        volume_t *vol = disk->volumes[i];

        if (vol->number < round->volume || vol->number > round->limit.volume ||
            vol->live_count == 0)
            continue;
        if (vol->number != round->volume || !round->entered) {
            round->volume = vol->number;
            round->entered = true;
            round->records = 0;
            if (is_due (vol->scrub.at, since))
                vol->scrub =
                    (volume_scrub_t){.at = clock_wall (), .end = VOLUME_HEAD_LEN};
        }
        *limit = vol->number == round->limit.volume ? round->limit.offset : vol->end;
        if (vol->scrub.end < *limit)
            return vol;
    }
    return NULL;
}

/* Returns true when no volume is left. One that fails is left for the next round. */
static bool scrub_volumes (disk_t *disk, uint64_t budget, uint64_t *spent,
                           uint64_t since)
{
    scrub_round_t *round = &disk->round;

    while (*spent < budget) {
        dfs_error_t err = {0};
        uint64_t limit = 0;

        pthread_mutex_lock (&disk->lock);
        const volume_t *next = next_volume (disk, since, &limit);
        volume_t *vol = next ? volume_use (disk, next->number, &err) : NULL;
        pthread_mutex_unlock (&disk->lock);
        if (!next)
            return true;
        int rc = vol ? scrub_volume (disk, vol, limit, budget, spent, &err) : err.code;
        pthread_mutex_lock (&disk->lock);
        if (vol)
            volume_done (disk, vol);
        pthread_mutex_unlock (&disk->lock);
        round->read = true;
        if (rc < 0) {
            log_warn ("scrub_failed", "disk=%s volume=%08x err=\"%s\"", disk->dir,
                      round->volume, err.text);
            round->skipped = true;
        }
        if (rc != 0) {
            round->volume++;
            round->entered = false;
        }
    }
    return false;
}

static int scrub (disk_t *disk, uint64_t budget, uint64_t *spent, uint64_t since,
                  dfs_error_t *err)
{
    scrub_round_t *round = &disk->round;
    upkeep_t *upkeep = index_upkeep (disk->index);

    pthread_mutex_lock (&disk->lock);
    if (!round->running)
        *round = (scrub_round_t){.running = true, .limit = disk->durable};
    pthread_mutex_unlock (&disk->lock);
    if (!round->auditing && !scrub_volumes (disk, budget, spent, since))
        return 0;
    pthread_mutex_lock (&disk->lock);
    if (!round->auditing && is_due (upkeep->audit_began, since))
        upkeep->audit_state = AUDIT_WANTED;
    pthread_mutex_unlock (&disk->lock);
    round->auditing = true;
    int rc = scrub_audit (disk, budget, spent, err);
    if (rc == 0)
        return 0;
    round->running = false;
    round->skipped |= rc < 0;
    if (!round->skipped)
        disk_note_scrubbed (disk);
    pthread_mutex_lock (&disk->lock);
    disk->scrub.rounds += rc == 1;
    if (disk->progress_unsaved)
        index_touch (disk->index);
    pthread_mutex_unlock (&disk->lock);
    return rc;
}

int disk_scrub (disk_t *disk, uint64_t budget, uint64_t *spent, uint64_t since,
                dfs_error_t *err)
{
    pthread_mutex_lock (&disk->scrubbing);
    int rc = scrub (disk, budget, spent, since, err);
    pthread_mutex_unlock (&disk->scrubbing);
    return rc;
}

int disk_audit_urgently (disk_t *disk, dfs_error_t *err)
{
    uint64_t spent = 0;

    pthread_mutex_lock (&disk->scrubbing);
    int rc = scrub_audit (disk, AUDIT_STEP, &spent, err);
    pthread_mutex_lock (&disk->lock);
    if (rc == 1)
        index_upkeep (disk->index)->audit_urgent = false;
    pthread_mutex_unlock (&disk->lock);
    pthread_mutex_unlock (&disk->scrubbing);
    if (rc < 0) /* the keeper tries again at once */
        sleep (1);
    return rc;
}

int disk_pass (disk_t *disk, uint64_t budget, dfs_error_t *err)
{
    pthread_mutex_lock (&disk->scrubbing);
    pthread_mutex_lock (&disk->lock);
    uint64_t since = disk->pass_since;
    if (disk->pass_begins)
        disk->round.running = disk->pass_begins = false;
    pthread_mutex_unlock (&disk->lock);
    uint64_t spent = 0;
    int rc = scrub (disk, budget, &spent, UINT64_MAX, err);
    if (rc == 1 && !disk->round.skipped)
        disk_forget_damage (disk, since);
    if (rc != 0)
        commit_drain (disk); /* what it found is told before it ends */
    pthread_mutex_lock (&disk->lock);
    bool ended = rc != 0 && !disk->pass_begins;
    if (ended) {
        disk->pass_since = 0;
        disk->scrub.passed++;
    }
    pthread_mutex_unlock (&disk->lock);
    pthread_mutex_unlock (&disk->scrubbing);
    if (ended)
        log_info ("scrub_pass_ended", "disk=%s err=%d", disk->dir, rc < 0 ? rc : 0);
    return rc;
}

void disks_scrub_pass (store_t *self)
{
    for (size_t i = 0; i < self->n; i++) {
        disk_t *disk = self->disks[i];
        if (!disk->usable)
            continue;
        pthread_mutex_lock (&disk->lock);
        disk->pass_since = clock_wall ();
        disk->pass_begins = true;
        pthread_cond_signal (&disk->tend);
        pthread_mutex_unlock (&disk->lock);
        log_info ("scrub_pass", "disk=%s", disk->dir);
    }
}

int disks_scrub (store_t *self, uint64_t budget, uint64_t since, dfs_error_t *err)
{
    int all = 1;
    for (size_t i = 0; i < self->n; i++) {
        disk_t *disk = self->disks[i];
        if (!disk->usable)
            continue;
        commit_drain (disk);
        uint64_t spent = 0;
        int rc = disk_scrub (disk, budget, &spent, since, err);
        if (rc < 0)
            return rc;
        all = all && rc == 1;
    }
    return all;
}

void disks_scrub_state (store_t *self, store_scrub_t *out)
{
    *out = (store_scrub_t){0};
    for (size_t i = 0; i < self->n; i++) {
        disk_t *disk = self->disks[i];
        if (!disk_try (disk))
            continue;
        out->chunks += disk->scrub.chunks;
        out->bytes += disk->scrub.bytes;
        out->damaged += disk->scrub.damaged;
        out->rounds += disk->scrub.rounds;
        out->passes += disk->pass_since != 0;
        out->passed += disk->scrub.passed;
        pthread_mutex_unlock (&disk->lock);
    }
}
