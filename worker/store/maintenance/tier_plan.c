/* SPDX-License-Identifier: MPL-2.0 */
/* Fills a batch of moves from three scans:
 *
 * - The duplicate scan completes moves that a crash or an error has interrupted.
 * - The cold scan moves chunks down from an SSD that is at least FILL_HIGH percent
 *   full, until the SSD is below FILL_LOW. It chooses the coldest chunks of a sample
 *   of the index, which is random because the keys are digests.
 * - The hot scan moves chunks up to an SSD that is below FILL_HIGH. It reads only the
 *   index's table of hot replicas.
 *
 * The fill of an SSD counts only live copies, because dead space returns without a
 * move. A hot chunk leaves an SSD only at FILL_LIMIT, which no move up may reach, so no
 * chunk moves back and forth. Every call scans a bounded number of entries.
 * The mover thread owns all state. */
#include "worker/store/maintenance/tier_plan.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "common/units.h"
#include "worker/store/maintenance/move.h"
#include "worker/store/maintenance/unfinished.h"
#include "worker/store/write/append.h"

#define FILL_LOW    75
#define FILL_HIGH   80
#define FILL_LIMIT  90
#define PAGE        256        /* entries that are read under one lock */
#define STEP_PAGES  16         /* pages of one scan in one step */
#define CANDIDATES  16384      /* the coldest chunks that one cold scan selects */
#define SAMPLED     8          /* entries that it reads for each candidate */
#define ENTRY_DELAY (5 * MS)   /* after a cold scan without a move, for each entry */
#define RETRY_DELAY (10 * SEC) /* before a scan is repeated */

/* A position in the index of one disk. */
typedef struct cursor {
    copykey_t after;
    bool resumes;
} cursor_t;

/* The order in which chunks leave an SSD. A small chunk frees little space and costs an
 * HDD one seek for each read. */
enum rank { RANK_SHARD, RANK_LARGE, RANK_SMALL };

typedef struct candidate {
    copykey_t key;
    uint8_t rank; /* enum rank */
    uint16_t day; /* of the last read, or else of the write */
    uint64_t birth;
} candidate_t;

struct tier_plan {
    store_t *store;
    moves_t *moves;
    int64_t planned[DISKS_MAX]; /* how the batch changes the bytes on each disk */

    unfinished_t duplicates;

    disk_t *cold; /* NULL: the scan is not running */
    cursor_t cold_cursors[DISKS_MAX];
    size_t sampled;          /* live entries that the scan has read */
    bool cold_partial;       /* they are not all that the disk has */
    bool cold_sorted;        /* the scan is complete, and CANDIDATES is in order */
    bool cold_moved;         /* a move of one of the candidates was planned */
    candidate_t *candidates; /* space for 2 * CANDIDATES while the cold scan runs */
    size_t n_candidates;
    size_t next_candidate;
    size_t cold_turn;            /* the disk that is checked first for the next scan */
    uint64_t cold_at[DISKS_MAX]; /* no cold scan of the disk starts before this time */

    disk_t *hot; /* NULL: the scan is not running */
    index_row_t hot_after;
    size_t hot_turn;
    uint64_t hot_at;
};

/* --- disks --- */

typedef struct space {
    uint64_t capacity; /* 0: the disk cannot take part in a move */
    uint64_t live;     /* after the planned moves */
    uint64_t free;
} space_t;

static space_t measure (tier_plan_t *self, disk_t *disk)
{
    int64_t planned = self->planned[disk->number];
    space_t space = {0};

    if (!disk->usable || disk_answers (disk, NULL) < 0 || !disk_try (disk))
        return space;
    if (disk_writable (disk, NULL) == DFS_OK) {
        const form_usage_t *usage = index_usage (disk->index);
        uint64_t used = disk->used + (planned > 0 ? (uint64_t)planned : 0);
        int64_t live = planned;

        for (size_t form = 0; form < FORMS; form++)
            live += (int64_t)(usage[form].stored_bytes +
                              usage[form].copies * RECORD_HEAD_MIN);
        space.capacity = disk_capacity (disk);
        space.live = live > 0 ? (uint64_t)live : 0;
        space.free = space.capacity > used ? space.capacity - used : 0;
    }
    pthread_mutex_unlock (&disk->lock);
    return space;
}

static bool is_filled (space_t space, uint64_t more, unsigned percent)
{
    return space.capacity > 0 && space.live + more >= space.capacity / 100 * percent;
}

/* Counts the other shards of KEY's chunk that DISK has, receives or is to receive. */
static int siblings_on (tier_plan_t *self, disk_t *disk, const copykey_t *key)
{
    if (!key || key->part == 0)
        return 0;
    int n = shards_on_disk (self->store, disk, key);

    return n < 0 ? 0 : n + moves_siblings (self->moves, key, disk);
}

/* Returns a disk of DISK_CLASS that may receive BYTES, or NULL. It prefers the fewest
 * siblings of KEY, which may be NULL, and then the most free space. */
static disk_t *choose_target (tier_plan_t *self, int disk_class, const copykey_t *key,
                              uint64_t bytes)
{
    disk_t *best = NULL;
    double best_score = 0;

    for (size_t i = 0; i < self->store->n; i++) {
        disk_t *disk = self->store->disks[i];
        if (disk->disk_class != disk_class || disk->draining)
            continue;
        space_t space = measure (self, disk);
        if (space.free == 0 || space.free < extent_length (bytes) ||
            (disk_class == DISK_SSD &&
             (is_filled (space, 0, FILL_HIGH) || is_filled (space, bytes, FILL_LIMIT))))
            continue;
        double score =
            (double)space.free / (double)space.capacity - siblings_on (self, disk, key);
        if (!best || score > best_score) {
            best = disk;
            best_score = score;
        }
    }
    return best;
}

/* Returns whether the move leaves a stripe at least as safe from the loss of a disk. */
static bool keeps_apart (tier_plan_t *self, const copykey_t *key, disk_t *from,
                         disk_t *to)
{
    return to && siblings_on (self, to, key) <= siblings_on (self, from, key);
}

/* Returns a disk of DISK_CLASS that has KEY, and fills *ENTRY. */
static disk_t *find_holder (tier_plan_t *self, int disk_class, const copykey_t *key,
                            entry_t *entry)
{
    for (size_t i = 0; i < self->store->n; i++) {
        disk_t *disk = self->store->disks[i];
        if (!disk->usable || disk->disk_class != disk_class)
            continue;
        if (disk_answers (disk, NULL) == DFS_OK)
            index_prefetch_get (disk->index, key);
        if (disk_lookup (disk, key, entry, NULL) == 1)
            return disk;
    }
    return NULL;
}

/* Plans a move to the other class. Returns false if no disk there is suitable. */
static bool plan_move (tier_plan_t *self, disk_t *from, const copykey_t *key,
                       uint64_t bytes)
{
    int other = from->disk_class == DISK_SSD ? DISK_HDD : DISK_SSD;
    int64_t size = (int64_t)bytes + RECORD_HEAD_MIN;
    entry_t entry;
    disk_t *to = find_holder (self, other, key, &entry);

    if (!to) {
        to = choose_target (self, other, key, bytes);
        if (!keeps_apart (self, key, from, to))
            return false;
        self->planned[to->number] += size;
    }
    self->planned[from->number] -= size;
    moves_plan (self->moves, key, bytes, from, to);
    return true;
}

/* Shards stay on the HDDs however often they are read. */
static bool belongs_on_ssd (const disk_t *disk, const copykey_t *key,
                            read_history_t history)
{
    return key->part == 0 && read_history_is_hot (history, disk_today (disk));
}

/* --- scans --- */

static bool visit_duplicate (void *arg, const copykey_t *key)
{
    tier_plan_t *self = arg;
    entry_t fast, slow;

    if (moves_full (self->moves))
        return false;
    disk_t *ssd = find_holder (self, DISK_SSD, key, &fast);
    disk_t *hdd = ssd ? find_holder (self, DISK_HDD, key, &slow) : NULL;
    if (!hdd)
        return true;
    /* A copy on a failing disk can be neither released nor relied on. */
    if (!measure (self, hdd).capacity || !measure (self, ssd).capacity)
        self->duplicates.incomplete = true;
    else if (belongs_on_ssd (ssd, key, read_history_merge (fast.history, slow.history)))
        plan_move (self, hdd, key, slow.stored_len);
    else
        plan_move (self, ssd, key, fast.stored_len);
    return true;
}

static int compare_candidates (const void *left, const void *right)
{
    const candidate_t *a = left, *b = right;

    if (a->rank != b->rank)
        return a->rank - b->rank;
    if (a->day != b->day)
        return a->day - b->day;
    return (a->birth > b->birth) - (a->birth < b->birth);
}

static void keep_coldest (tier_plan_t *self)
{
    qsort (self->candidates, self->n_candidates, sizeof *self->candidates,
           compare_candidates);
    if (self->n_candidates > CANDIDATES)
        self->n_candidates = CANDIDATES;
}

static bool may_move_down (tier_plan_t *self, disk_t *ssd, const copykey_t *key,
                           const entry_t *entry)
{
    return !belongs_on_ssd (ssd, key, entry->history) ||
           is_filled (measure (self, ssd), 0, FILL_LIMIT);
}

static void visit_cold (tier_plan_t *self, disk_t *ssd, const copykey_t *key,
                        const entry_t *entry)
{
    if (!may_move_down (self, ssd, key, entry))
        return;
    /* Shards that must stay would otherwise displace all other candidates. */
    if (key->part > 0 &&
        !keeps_apart (self, key, ssd,
                      choose_target (self, DISK_HDD, key, entry->stored_len)))
        return;
    if (self->n_candidates == 2 * CANDIDATES)
        keep_coldest (self);
    self->candidates[self->n_candidates++] =
        (candidate_t){.key = *key,
                      .rank = key->part                      ? RANK_SHARD
                              : entry->stored_len > PACK_MAX ? RANK_LARGE
                                                             : RANK_SMALL,
                      .day = entry->history.day,
                      .birth = entry->birth};
}

/* Adds entries to the sample. Returns 1 when it is complete, 0 or an error. */
static int sample (tier_plan_t *self, dfs_error_t *err)
{
    disk_t *disk = self->cold;
    cursor_t *cursor = &self->cold_cursors[disk->number];
    copykey_t keys[PAGE];
    entry_t entries[PAGE];

    for (int page = 0; page < STEP_PAGES && disk->usable; page++) {
        const copykey_t *after = cursor->resumes ? &cursor->after : NULL;

        index_prefetch_walk (disk->index, after, PAGE);
        if (!disk_try (disk))
            return fail (err, DFS_ETIMEOUT, "disk %s is not responding", disk->dir);
        int n = index_walk (disk->index, after, keys, entries, PAGE, err);
        pthread_mutex_unlock (&disk->lock);
        cursor->resumes = n > 0;
        if (n <= 0)
            return n < 0 ? n : 1;
        cursor->after = keys[n - 1];
        for (int i = 0; i < n; i++)
            if (entries[i].state == ENTRY_LIVE) {
                visit_cold (self, disk, &keys[i], &entries[i]);
                self->sampled++;
            }
    }
    if (disk->usable && self->sampled < SAMPLED * CANDIDATES)
        return 0;
    self->cold_partial = true;
    return 1;
}

static void begin_cold_scan (tier_plan_t *self)
{
    for (size_t i = 0; i < self->store->n && !self->cold; i++) {
        disk_t *disk = self->store->disks[self->cold_turn++ % self->store->n];

        if (disk->disk_class != DISK_SSD ||
            clock_mono () < self->cold_at[disk->number] ||
            !is_filled (measure (self, disk), 0, FILL_HIGH) ||
            !choose_target (self, DISK_HDD, NULL, 0))
            continue;
        self->cold = disk;
        self->cold_partial = self->cold_cursors[disk->number].resumes;
        self->sampled = 0;
        self->cold_sorted = self->cold_moved = false;
        self->n_candidates = self->next_candidate = 0;
        self->candidates = memory_alloc (sizeof *self->candidates * 2 * CANDIDATES);
    }
}

static void end_cold_scan (tier_plan_t *self)
{
    if (!self->cold_moved)
        self->cold_at[self->cold->number] =
            clock_mono () + RETRY_DELAY + self->sampled * ENTRY_DELAY;
    free (self->candidates);
    self->candidates = NULL;
    self->cold = NULL;
}

/* Plans moves for the next candidates. Returns false if the cold scan is finished. */
static bool plan_candidates (tier_plan_t *self)
{
    disk_t *ssd = self->cold;

    while (!moves_full (self->moves)) {
        if (self->next_candidate == self->n_candidates ||
            !is_filled (measure (self, ssd), 0, FILL_LOW))
            return false;
        const candidate_t *candidate = &self->candidates[self->next_candidate++];
        entry_t entry;

        /* A chunk that was read since the scan is no longer among the coldest. */
        if (disk_lookup (ssd, &candidate->key, &entry, NULL) == 1 &&
            entry.history.day == candidate->day &&
            may_move_down (self, ssd, &candidate->key, &entry))
            self->cold_moved |=
                plan_move (self, ssd, &candidate->key, entry.stored_len);
    }
    return true;
}

static int plan_down (tier_plan_t *self, dfs_error_t *err)
{
    int rc = 1;

    begin_cold_scan (self);
    if (!self->cold)
        return DFS_OK;
    if (!self->cold_sorted) {
        rc = sample (self, err);
        self->cold_sorted = rc == 1;
        if (self->cold_sorted)
            keep_coldest (self);
        if (self->cold_sorted && self->cold_partial &&
            self->n_candidates > self->sampled / SAMPLED)
            self->n_candidates = self->sampled / SAMPLED + 1;
    }
    if (rc < 0 || (rc == 1 && !plan_candidates (self)))
        end_cold_scan (self);
    return rc < 0 ? rc : DFS_OK;
}

/* Returns 1 at the end of the table, 0 if rows remain, or an error. */
static int scan_hot (tier_plan_t *self, dfs_error_t *err)
{
    disk_t *hdd = self->hot;
    index_row_t rows[PAGE];
    int n = hdd->usable ? index_hot (hdd->index, &self->hot_after, rows, PAGE, err) : 0;

    for (int i = 0; i < n; i++) {
        const copykey_t *key = &rows[i].key;
        entry_t entry;

        if (moves_full (self->moves))
            return 0;
        index_prefetch_get (hdd->index, key);
        if (disk_lookup (hdd, key, &entry, NULL) == 1 &&
            belongs_on_ssd (hdd, key, entry.history) &&
            !plan_move (self, hdd, key, entry.stored_len))
            atomic_store (&hdd->has_hot, true); /* a later scan tries again */
        self->hot_after = rows[i];
    }
    return n < 0 ? n : n < PAGE;
}

static int plan_up (tier_plan_t *self, dfs_error_t *err)
{
    if (!self->hot && clock_mono () < self->hot_at)
        return DFS_OK;
    for (size_t i = 0; i < self->store->n && !self->hot; i++) {
        disk_t *disk = self->store->disks[self->hot_turn++ % self->store->n];

        if (disk->disk_class == DISK_HDD && atomic_load (&disk->has_hot) &&
            measure (self, disk).capacity && choose_target (self, DISK_SSD, NULL, 0)) {
            atomic_store (&disk->has_hot, false);
            disk_checkpoint (disk, NULL); /* it writes the rows of the latest reads */
            self->hot = disk;
            self->hot_after =
                (index_row_t){.at = (uint16_t)(disk_today (disk) - READ_HISTORY_DAYS)};
        }
    }
    if (!self->hot)
        return DFS_OK;
    int rc = scan_hot (self, err);
    if (rc != 0) {
        self->hot = NULL;
        self->hot_at = clock_mono () + RETRY_DELAY;
    }
    return rc < 0 ? rc : DFS_OK;
}

/* --- the interface --- */

int tier_plan_batch (tier_plan_t *self, dfs_error_t *err)
{
    memset (self->planned, 0, sizeof self->planned);
    int rc =
        unfinished_step (&self->duplicates, self->store, visit_duplicate, self, err);
    if (rc == DFS_OK && self->duplicates.running)
        return 1;
    /* A duplicate inflates the fill of its SSD until its move is complete. */
    if (rc == DFS_OK && moves_count (self->moves) == 0)
        rc = plan_down (self, err);
    if (rc == DFS_OK && moves_count (self->moves) == 0)
        rc = plan_up (self, err);
    if (rc < 0)
        return rc;
    return self->cold || self->hot || moves_count (self->moves) > 0;
}

void tier_plan_rescan (tier_plan_t *self)
{
    self->duplicates.wanted = true;
    for (size_t i = 0; i < self->store->n; i++)
        atomic_store (&self->store->disks[i]->has_hot, true);
}

void tier_plan_end_delays (tier_plan_t *self)
{
    self->hot_at = 0;
    memset (self->cold_at, 0, sizeof self->cold_at);
}

tier_plan_t *tier_plan_new (store_t *store)
{
    tier_plan_t *self = memory_zalloc (sizeof *self);

    self->store = store;
    self->moves = store->moves;
    tier_plan_rescan (self);
    return self;
}

void tier_plan_destroy (tier_plan_t **self_p)
{
    if (*self_p)
        free ((*self_p)->candidates);
    free (*self_p);
    *self_p = NULL;
}
