/* SPDX-License-Identifier: MPL-2.0 */
/* Audits the index by reading it in key order. LMDB has no checksums, and a reader
 * cannot tell a damaged key from an absent chunk, so this runs once in each scrub
 * interval. It also finds the replicas that no readable record describes: those in
 * suspect, truncated or missing volumes. scrub.h has the rules for threads. */
#include "common/log.h"
#include "common/units.h"
#include "worker/store/maintenance/scrub.h"

enum { PAGE = 64 };

/* A page of about 25 entries costs a seek, in which a hard disk could read 800 KiB. */
#define ENTRY_COST (32 * KIB)

static bool has_bytes (const disk_t *disk, const entry_t *entry)
{
    const volume_t *vol = volume_find (disk, entry->volume);

    if (!vol || entry->offset + entry_bytes (entry) > vol->end)
        return false;
    if (!entry->seal_volume)
        return true;
    vol = volume_find (disk, entry->seal_volume);
    return vol && entry->seal_offset + entry->head_len <= vol->end;
}

/* Reports the replica of KEY as gone if its bytes are missing, and verifies it if its
 * record is in a suspect volume. */
static int audit_entry (disk_t *disk, const copykey_t *key, unsigned *missing,
                        uint64_t *spent, dfs_error_t *err)
{
    bool suspect = false;
    entry_t entry;
    int rc = DFS_OK;

    pthread_mutex_lock (&disk->lock);
    const bool live = disk_find (disk, key, &entry, NULL) == 1;
    if (live && !has_bytes (disk, &entry)) {
        rc = commit_note (disk, RECORD_GONE, key, &entry, entry.birth, 0, NULL, err);
        ++*missing;
    } else if (live) {
        suspect =
            volume_find (disk, entry.seal_volume ? entry.seal_volume : entry.volume)
                ->scrub.suspect;
    }
    pthread_mutex_unlock (&disk->lock);
    return suspect ? scrub_replica (disk, key, spent, err) : rc;
}

/* Audits the entries after *AFTER, or from the start if FIRST is set, and advances
 * *AFTER. Returns 1 at the end of the index, 0 or an error. */
static int audit_page (disk_t *disk, bool first, copykey_t *after, uint64_t budget,
                       uint64_t *spent, unsigned *missing, dfs_error_t *err)
{
    copykey_t keys[PAGE];
    entry_t entries[PAGE];

    index_prefetch_walk (disk->index, first ? NULL : after, PAGE);
    pthread_mutex_lock (&disk->lock);
    int n = index_walk (disk->index, first ? NULL : after, keys, entries, PAGE, err);
    disk_check_index (disk);
    pthread_mutex_unlock (&disk->lock);
    for (int i = 0; i < n; i++) {
        if (i > 0 && *spent >= budget)
            return 0;
        int rc = audit_entry (disk, &keys[i], missing, spent, err);
        if (rc < 0)
            return rc;
        *after = keys[i];
        *spent += ENTRY_COST;
    }
    return n < 0 ? n : n < PAGE;
}

static void finish (disk_t *disk, upkeep_t *upkeep)
{
    for (size_t i = 0; i < disk->n_volumes; i++)
        disk->volumes[i]->scrub.suspect = false;
    upkeep->audit_state = AUDIT_IDLE;
    upkeep->audit_urgent = false;
    index_touch (disk->index);
}

int scrub_audit (disk_t *disk, uint64_t budget, uint64_t *spent, dfs_error_t *err)
{
    upkeep_t *upkeep = index_upkeep (disk->index);
    const uint64_t now = clock_wall ();
    const bool begins = upkeep->audit_state == AUDIT_WANTED;
    copykey_t after = upkeep->audit_after;
    unsigned missing = 0;

    if (upkeep->audit_state == AUDIT_IDLE)
        return 1;
    /* The walk sees only the keys of a checkpoint. */
    int rc = begins ? disk_checkpoint (disk, err) : DFS_OK;
    if (rc < 0 && !error_full (rc))
        return rc;
    rc = audit_page (disk, begins, &after, budget, spent, &missing, err);
    while (rc == 0 && *spent < budget)
        rc = audit_page (disk, false, &after, budget, spent, &missing, err);
    if (missing)
        log_error ("chunks_missing", "disk=%s count=%u", disk->dir, missing);
    commit_drain (disk); /* a loss must be on record before the position passes it */
    if (rc < 0)
        return rc;
    pthread_mutex_lock (&disk->lock);
    if (begins)
        upkeep->audit_began = now;
    upkeep->audit_state = AUDIT_RUNNING;
    upkeep->audit_after = after;
    disk->progress_unsaved = true;
    if (rc == 1)
        finish (disk, upkeep);
    pthread_mutex_unlock (&disk->lock);
    return rc;
}
