/* SPDX-License-Identifier: MPL-2.0 */
/* One disk of the store: what its files share. Nobody outside worker/store includes
 * this. LOCK guards every field that says nothing else; it is held for memory work and
 * for the few small writes that must stay in order, never over an fsync (but for a new
 * volume). */
#ifndef WORKER_STORE_DISK_DISK_H
#define WORKER_STORE_DISK_DISK_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>

#include "common/buf.h"
#include "common/clock.h"
#include "common/io.h"
#include "common/metrics/histogram.h"
#include "worker/store/backend.h"
#include "worker/store/disk/cache.h"
#include "worker/store/disk/ring.h"
#include "worker/store/index/index.h"
#include "worker/store/records/batch.h"
#include "worker/store/records/record.h"
#include "worker/store/store.h"

/* One volume file. */
typedef struct volume {
    uint32_t number;
    int fd;              /* -1: closed */
    int direct;          /* same file with O_DIRECT; -1: none */
    unsigned refs;       /* users of the fds */
    unsigned inflight;   /* extents reserved and not yet sealed or freed */
    uint64_t end;        /* where the next item goes */
    uint64_t size;       /* the file is at least so long, and exactly if FINAL is set */
    uint64_t last_batch; /* the offset of its last durable batch; 0: not known */
    bool final;
    uint64_t punched;     /* bytes below END given back to the file system */
    uint64_t live_bytes;  /* of entries in the index */
    uint64_t live_count;  /* places that index entries name */
    uint64_t allocated;   /* up to here space is allocated ahead; 0: not known */
    uint64_t zeroed;      /* zeros were written ahead of END up to this offset */
    uint64_t small_run;   /* bytes of the small commits since a large one or a trim */
    uint64_t idle_end;    /* END at the keeper's last turn */
    unsigned idle_turns;  /* the keeper's turns since END changed */
    uint64_t carried;     /* bytes of notes that compaction brought: still wanted */
    bool scattered;       /* its file system cannot allocate space ahead */
    bool bad;             /* do not compact: something in it cannot be read */
    bool has_lost;        /* a replica has left it since the disk was opened */
    bool checked;         /* its header was read */
    bool stuck;           /* compacted as far as it goes, for now */
    uint64_t stuck_count; /* LIVE_COUNT at that time */
    volume_scrub_t scrub;
    uint64_t cursor;     /* where its compaction goes on; 0: not begun */
    store_chunk_t *open; /* chunks open for reading */
} volume_t;

/* A copy of which another one has taken the place, to be let go. */
typedef struct replaced {
    copykey_t key;
    entry_t entry;
} replaced_t;

#define DISK_WRITERS 2
/* Threads whose writes are timed: that of the commits, the writers. */
#define DISK_COMMITS 0
#define DISK_RING    1
#define DISK_WAITS   (1 + DISK_WRITERS)

enum read_way { READ_CACHED, READ_DIRECT, READ_WAYS };

/* One round of the scrub: the volumes that are due, and then the audit if it is due. */
typedef struct scrub_round {
    bool running;
    position_t limit; /* the end of the durable data at the start of the round */
    uint32_t volume;  /* it continues with this one, or with the next that exists */
    bool entered;     /* it has decided where VOLUME starts */
    uint32_t records; /* of the next batch that are already verified */
    bool auditing;
    bool read;    /* it has verified something */
    bool skipped; /* it could not verify something */
} scrub_round_t;

/* Where the index is: see index_place.c. */
typedef struct index_place {
    char dir[512];
    char parent[256]; /* the index directory that holds DIR; empty on the data disk */
    int lock_fd;      /* of DIR, if it has a PARENT */
    uint64_t token;   /* the one that index-location has, or is to get */
    bool fallback;    /* this is not the configured place */
} index_place_t;

typedef struct disk {
    /* constant after open */
    const store_config_t *config;
    uint32_t number; /* in the store */
    char dir[256];
    uint8_t id[16];
    uint64_t incarnation;
    uint64_t volume_size;
    uint64_t capacity; /* 0: the file system's */
    uint64_t reserve;
    buf_pool_t *staging; /* aligned buffers for O_DIRECT */
    cache_t *cache;
    uint32_t cache_id; /* new at each opening, after which change numbers may recur */
    int lock_fd;
    int disk_class; /* DISK_SSD or DISK_HDD */
    bool draining;  /* it takes no chunks: see maintenance/drain.h */
    /* btrfs overwrites nothing in place, and frees an allocation only as a whole. */
    bool copy_on_write;
    bool no_holes; /* only compaction can free space */

    /* tiers: no lock */
    atomic_uint_fast64_t acknowledged; /* the last change that the leader has applied */
    atomic_uint_fast64_t moved_bytes;  /* moved from here to the other class */
    atomic_bool has_hot; /* a copy may have become hot since the last scan */

    /* heal.c: no lock */
    atomic_uint handles;   /* open chunks and appends */
    atomic_bool reopening; /* it is not usable, but the brokers still count it */
    atomic_uint_fast64_t awaited_until; /* it is not given up before this time */
    atomic_uint unreadable_volume;      /* the probe must read it; 0: none */

    /* patience: no lock */
    atomic_uint_fast64_t busy[DISK_WAITS]; /* clock_mono when a write began; 0: none */
    atomic_uint_fast64_t stalled;          /* … since when nobody gets LOCK; 0: not */
    _Atomic (store_chunk_t *) unclosed;    /* chunks that could not be closed then */
    pthread_mutex_t saying;
    store_disk_t said; /* what was last told of it; under `saying` */

    pthread_mutex_t lock;
    pthread_cond_t work; /* the commit thread has something to do */
    pthread_cond_t room; /* the filling batch was taken */
    pthread_cond_t tend; /* the keeper has something to do */

    atomic_bool vanished; /* the data directory has left its path */
    atomic_bool usable; /* can be read */
    int condition;      /* enum worker_condition: FULL is worked out, the others stay */
    int trouble_code;
    char trouble[256];

    volume_t **volumes; /* ascending by number */
    size_t n_volumes;
    volume_t *active;  /* where items go; NULL until the first */
    uint64_t used;     /* sum of end - punched */
    uint64_t space_at; /* clock_mono of the last look at the file system */
    uint64_t space_free;
    uint64_t quota_at; /* clock_mono when a quota was met; 0: none, or space is back */
    uint64_t promised; /* bytes of extents that are still to be written */

    index_t *index;
    index_place_t place;     /* constant after open */
    entry_table_t *leaving;  /* keys with a drop or damage record under way */
    entry_table_t *renewing; /* keys with a newer birth under way: a drop must see it;
                              * or on their way back out of quarantine */
    bool rebuilding;
    bool index_full; /* its file system is not the disk's, and refused a checkpoint */
    bool progress_unsaved; /* the scrub has advanced since the last checkpoint */
    bool index_lost; /* its file cannot be read any more */
    bool index_bad;  /* it is damaged, and the next opening rebuilds it */
    uint32_t changed_volume;  /* has failed volume_check; 0: none */
    position_t damaged_place; /* of the last damaged replica */
    batch_t fill;   /* gathers */
    batch_t commit; /* commit thread only */
    size_t waiting; /* bytes at the start of `fill` that found no space before */
    bool eager;     /* somebody waits for what is in `fill` */
    uint64_t due;   /* what is there goes then at the latest; 0: when somebody waits */
    bool push;      /* a batch is wanted, though nothing has to go into it */
    atomic_uint_fast64_t sync_ns; /* the duration of the last commit */
    uint64_t taken; /* batches */
    uint64_t ended;
    bool sleeping; /* the commit thread waits for work */
    bool stop;
    uint64_t next_batch;
    uint64_t next_seq;
    uint32_t mark_volume;
    uint64_t mark_end;
    position_t durable;      /* all below is durable and in the index */
    uint32_t folding_volume; /* the batch that is being folded */
    uint64_t folding_offset;
    replaced_t *replaced; /* sealed in that batch: freed when another one follows */
    size_t n_replaced;
    pthread_t commit_thread;
    bool commit_runs;

    pthread_cond_t spill; /* a writer has something to do */
    struct piece *pieces; /* staged bytes on their way to extents, oldest first */
    struct piece **pieces_end;
    pthread_t writers[DISK_WRITERS];
    ring_t *ring; /* NULL: the writers write */
    atomic_uint ring_writes;
    atomic_uint arriving; /* large chunks that have begun, but are not queued yet */
    size_t n_writers; /* started */
    int n_writing;    /* … and running */
    bool writers_stop;

    /* large chunks that ask for space: see reserve.c */
    pthread_mutex_t asking;
    pthread_cond_t asked;
    pthread_cond_t answered;
    struct ask *asks;
    struct ask **asks_end;
    pthread_t opener;
    bool opener_runs;
    bool opener_stop;

    pthread_t keeper_thread;
    bool keeper_runs;
    bool keeper_stop;
    pthread_mutex_t checkpoint; /* one at a time */
    pthread_mutex_t tending;    /* one reclaim or compaction at a time */

    /* direct_read.c: no lock */
    atomic_uint_least64_t read_ns[READ_WAYS]; /* that a MiB takes; 0: not known */
    atomic_uint_least64_t regions[8]; /* a ring of those with recent small reads */
    atomic_uint n_regions;
    atomic_uint reads;

    /* scrub: one caller */
    pthread_mutex_t scrubbing;
    scrub_round_t round;
    store_scrub_t scrub;
    uint64_t pass_since; /* a pass is wanted or under way: its beginning, wall clock */
    bool pass_begins;    /* it has to start with the first volume */
    uint64_t round_at;   /* the keeper's: when the next background round begins */
    uint64_t scrub_debt; /* the keeper's: bytes that it has read beyond its rate */

    atomic_uint_fast64_t used_at; /* clock_mono of the last client read or new chunk */

    /* watch.c: no lock */
    atomic_uint_fast64_t scrubbed_at, damaged_at; /* as in store_disk_t */
    atomic_bool damage_found;                     /* but not yet recorded */
    atomic_uint incidents;
    uint64_t index_inode, watched_volumes; /* the keeper's */
} disk_t;

/* A chunk that is open for reading. */
struct store_chunk {
    const store_backend_t *backend; /* NULL */
    disk_t *disk;
    volume_t *volume; /* held */
    int direct;       /* … for direct I/O; -1: none */
    entry_t entry;
    store_info_t info;
    uint32_t *crcs;      /* of a large chunk */
    uint32_t crc0;       /* of a packed one */
    store_chunk_t *next; /* in volume->open */
    store_chunk_t *late; /* in disk->unclosed */
    bool orphan;         /* its place is free when nobody reads there any more */
};

/* --- disk_open.c --- */

/* Returns owned; never NULL: a disk that cannot be used says why. BEFORE is the stopped
 * disk that this one replaces, or NULL. */
disk_t *disk_open (const store_config_t *config, uint32_t number, cache_t *cache,
                   const disk_t *before);
/* Starts the threads of a usable disk. It does no I/O. */
void disk_start (disk_t *self);
/* Ends the threads, and closes all files. */
void disk_stop (disk_t *self);
void disk_close (disk_t **self_p);

/* --- disk.c --- */

/* Finds out how the file system frees space, after the volumes have been listed. */
void disk_probe_file_system (disk_t *self);
/* A write or fsync failed with CODE: nothing is written from now on, reads go on. An
 * fsync is never tried again: the kernel may have dropped what it could not write.
 * Locked. */
void disk_fail (disk_t *self, int code, const char *text);
/* Fails if the data directory, or VOL unless it is NULL, is no longer at its path. The
 * lock is not needed. */
int disk_check_present (disk_t *self, const volume_t *vol, dfs_error_t *err);
/* The file system refused space: with a quota it does not say so before. Locked. */
void disk_refused (disk_t *self, int code);
/* Records that BYTES were returned to the file system. The caller holds the lock. */
void disk_freed (disk_t *self, uint64_t bytes);
/* What others are told: a disk that is full is full, whoever says so. */
static inline int disk_said (int code)
{
    return error_full (code) ? DFS_ENOSPC : code;
}
/* DFS_OK, or why LEN more bytes may not be written. Locked. */
int disk_room (disk_t *self, uint64_t len, bool use_reserve, dfs_error_t *err);
uint64_t disk_capacity (disk_t *self); /* locked */
bool disk_full (disk_t *self);         /* locked */
int disk_writable (const disk_t *self, dfs_error_t *err);
/* Whether the file system of a disk that fails takes no change any more: then it is
 * read-only. NOT locked. */
void disk_try_change (disk_t *self);
/* Returns true if the brokers count the replicas of the disk. */
static inline bool disk_listed (const disk_t *self)
{
    return self->usable || self->reopening;
}
/* The entry of a copy that may be served: 1, 0, negative. Locked. */
int disk_find (disk_t *self, const copykey_t *key, entry_t *entry, dfs_error_t *err);
/* As disk_find, but DFS_ETIMEOUT if the disk hangs. NOT locked. */
int disk_lookup (disk_t *self, const copykey_t *key, entry_t *entry, dfs_error_t *err);
/* Returns the birth of ENTRY, or that of a newer renewal which is queued. Locked. */
uint64_t disk_newest_birth (const disk_t *self, const copykey_t *key,
                            const entry_t *entry);
/* Returns the stripe ID of ENTRY, or that of a newer shard which is queued. Locked. */
uint64_t disk_newest_stripe (const disk_t *self, const copykey_t *key,
                             const entry_t *entry);
/* Returns the current UTC day since 1970. Locked or not. */
uint16_t disk_today (const disk_t *self);
/* Replaces the read history of the live copy of KEY. The history is only a hint, so
 * this does nothing while checkpoints fail or lag. Locked. */
void disk_set_history (disk_t *self, const copykey_t *key, read_history_t history);
/* Fails the disk if its index is damaged or unreadable, and marks the index for a
 * rebuild. Locked. */
void disk_check_index (disk_t *self);
/* Reads the incarnation, or starts a new one if the state file is missing or damaged.
 * NOT locked. */
int disk_load_incarnation (disk_t *self, dfs_error_t *err);
/* New incarnation, durable: the store cannot say what it lost. NOT locked. */
int disk_renew (disk_t *self, dfs_error_t *err);

/* --- patience.c: a disk that does not answer is not waited for --- */

/* Takes the lock, unless the disk hangs in a write under it: then false, soon. */
bool disk_try (disk_t *self);
/* A write of thread WHO (DISK_COMMITS, 1 …) begins, has ended. */
void disk_busy (disk_t *self, int who);
void disk_idle (disk_t *self, int who);
/* For how long to wait for it: next to nothing when that was in vain before, ns. */
uint64_t disk_patience (const disk_t *self);
/* For how long it has owed an answer, ns. */
uint64_t disk_owes (const disk_t *self);
/* DFS_ETIMEOUT when that is too long to give it anything more. */
int disk_answers (const disk_t *self, dfs_error_t *err);
/* Puts what a hung disk looks like into what is told of it. */
void disk_tell_slow (const disk_t *self, store_disk_t *out);

/* --- fold.c --- */

/* Applies a record that stands at VOLUME, OFFSET to the index; fills CHANGE and returns
 * true when the record carries a new change. Locked. */
bool disk_fold (disk_t *self, const record_t *rec, uint32_t crc0, uint32_t volume,
                uint64_t offset, store_change_t *change);
/* Entry out of the index, its space accounted dead. Locked. */
void disk_forget (disk_t *self, const copykey_t *key, const entry_t *entry);
volume_stat_t *disk_stats (disk_t *self, size_t *n); /* locked; returns owned */
/* One checkpoint; DFS_OK when all that was durable before is in LMDB. NOT locked. */
int disk_checkpoint (disk_t *self, dfs_error_t *err);

/* --- extent_free.c --- */

/* Marks an extent as free space and gives its bytes back. */
void volume_free_extent (disk_t *self, volume_t *vol, const extent_head_t *head);
/* Fills HEAD with the header of the extent that ENTRY names. */
void disk_extent_head (const disk_t *self, const copykey_t *key, const entry_t *entry,
                       extent_head_t *head);
bool disk_place_open (const volume_t *vol, uint64_t offset);
/* Gives back the extent of a copy that is no longer the one of its key, now or when its
 * last reader closes it. Locked. */
void disk_let_go (disk_t *self, const copykey_t *key, const entry_t *entry);
/* … of those that stand in batches before the one that is being folded. Locked. */
void disk_let_go_replaced (disk_t *self);

/* --- volume.c --- */

/* Enters an existing file into the list, without opening it. */
volume_t *volume_add (disk_t *self, uint32_t number);
void volume_close_all (disk_t *self);
volume_t *volume_find (const disk_t *self, uint32_t number);
/* Finds and holds it open. NULL with DFS_ENOENT, DFS_EIO … */
volume_t *volume_use (disk_t *self, uint32_t number, dfs_error_t *err);
void volume_done (disk_t *self, volume_t *vol);
/* Gives LEN bytes (a multiple of 4 KiB) of the active volume and holds it; rolls on to
 * a new one when it is full. */
int volume_take (disk_t *self, uint64_t len, volume_t **vol, uint64_t *offset,
                 dfs_error_t *err);
/* Notes a commit that has added BYTES to VOL, and may write zeros after the last item
 * for the next commits to overwrite. A lack of space is not an error. Locked. */
int volume_prepare_commits (disk_t *self, volume_t *vol, uint64_t bytes,
                            dfs_error_t *err);
/* Gives back what is allocated behind the last item. Locked. */
void volume_trim (disk_t *self, volume_t *vol);
/* Trims the active volume if it has not grown during the last few calls. The keeper
 * calls this function once a second. Locked. */
void volume_trim_idle (disk_t *self);
/* The next item goes into a new volume. Locked. */
int volume_roll (disk_t *self, dfs_error_t *err);
/* Reserves an extent under a header. The volume is held and has one more in flight.
 * *PROMISED bytes of it are not allocated yet and counted in the disk's. */
int volume_reserve (disk_t *self, const record_t *rec, volume_t **vol, uint64_t *offset,
                    uint64_t *promised, dfs_error_t *err);
/* Removes an empty volume for good. */
int volume_remove (disk_t *self, volume_t *vol, dfs_error_t *err);
int volume_path (const disk_t *self, uint32_t number, char *out, size_t cap);
/* The same file for direct I/O, as long as VOL is held; -1: there is none. Locked. */
int volume_direct (disk_t *self, volume_t *vol);
/* Writes bytes of an extent through the aligned fd where there is one. NOT locked. */
int volume_write_data (disk_t *self, volume_t *vol, uint64_t offset, const void *data,
                       size_t len, dfs_error_t *err);
/* Makes the next read of this range come from the disk. NOT locked. */
void volume_forget_pages (const volume_t *vol, uint64_t offset, uint64_t len);
static inline int volume_sync (const disk_t *self, const volume_t *vol,
                               dfs_error_t *err)
{
    if (self->config->memory_durability)
        return DFS_OK;
    uint64_t began = clock_mono ();
    int rc = io_fdatasync (vol->fd, err);
    histogram_add (&histogram_store_sync, clock_mono () - began);
    return rc;
}

/* --- volume_list.c: NOT locked --- */

/* Lists DIR/volumes, before the threads start. */
int volume_list_all (disk_t *self, dfs_error_t *err);
/* Reads the header of VOL once. A damaged one makes the volume `bad`, and one of
 * another disk or of a newer format is also an error. */
int volume_check_header (disk_t *self, volume_t *vol, dfs_error_t *err);
/* Fails the disk if the file of VOL was deleted, replaced, truncated or overwritten
 * with an older copy. Without THOROUGH, it reads nothing if the size is as expected.
 * The caller holds the lock. */
int volume_check (disk_t *self, volume_t *vol, bool thorough, dfs_error_t *err);
/* After a read error, returns true if other parts of VOL are readable, and otherwise
 * fails the disk. The caller has VOL in use, and does not hold the lock. */
bool volume_check_readable (disk_t *self, const volume_t *vol);

/* --- index_place.c: NOT locked --- */

/* Opens the index at its configured place, and copies it there first if necessary. The
 * result is an empty index if no current one exists. */
int disk_open_index (disk_t *self, dfs_error_t *err);
/* Records the place after recovery, and deletes the index at the previous place. */
int disk_settle_index (disk_t *self, dfs_error_t *err);
/* Makes all checkpoints before the last one invalid. This must precede the removal of a
 * volume, which recovery from those checkpoints would need. */
int disk_outdate_checkpoints (disk_t *self, dfs_error_t *err);
void disk_close_index (disk_t *self);
/* Deletes the index that the data directory DIR has in an index directory, if any. */
void index_place_erase (const char *dir, const uint8_t disk_id[16]);

/* --- spare.c --- */

/* There is no space left: true when there is now. Locked or not. */
bool spare_give (disk_t *self);
/* Has one when there is room for it. NOT locked. */
void spare_keep (disk_t *self);

/* --- reserve.c, stage.c --- */

/* Waits for those who ask for space and ends the thread that answers. NOT locked. */
void reserve_stop (disk_t *self);
/* Waits for the staged bytes and ends the threads that write them. NOT locked. */
void writers_stop (disk_t *self);

/* --- commit.c --- */

/* Waits until the filling batch takes LEN more bytes. Locked; drops the lock while it
 * waits. DFS_EIO … when the disk stopped. */
int commit_wait_room (disk_t *self, size_t len, dfs_error_t *err);
/* Tells the commit thread about new items. Locked. */
void commit_wake (disk_t *self);
/* The same for a small chunk that can wait a little for more. */
void commit_soon (disk_t *self);
/* The same for a large chunk that others follow. The slower the disk syncs, the longer
 * the chunk waits for them. */
void commit_later (disk_t *self);
void commit_within (disk_t *self, uint64_t delay);
/* Waits until everything queued so far has ended. NOT locked. */
void commit_drain (disk_t *self);
/* Has a batch written even when nothing is queued: the end of what is durable moves to
 * the active volume. Locked. */
void commit_push (disk_t *self);
void *commit_main (void *arg);
/* Queues a record without bytes about a copy (gone, damaged, renewed, back). Locked. */
int commit_note (disk_t *self, int type, const copykey_t *key, const entry_t *entry,
                 uint64_t birth, uint64_t upload, const uint64_t *cookie,
                 dfs_error_t *err);
#define RELEASE_TIME 1 /* a quarantine that began so long ago has ended */
/* Queues the `gone` record of a copy that has moved to another disk. The copy gets no
 * grace period. Locked. */
int commit_release (disk_t *self, const copykey_t *key, const entry_t *entry,
                    dfs_error_t *err);

/* --- recover.c --- */

/* Brings the index up to the volumes and finds the end. NOT locked, no thread yet. */
int disk_recover (disk_t *self, const disk_t *before, dfs_error_t *err);

/* --- direct_read.c --- */

/* One volume, opened twice; DIRECT -1: only once. */
typedef struct read_fds {
    int cached, direct;
} read_fds_t;

/* As io_pread_some, by the quicker way. REST bytes behind these will be wanted, too. NOT
 * locked. */
ssize_t disk_read (disk_t *self, const read_fds_t *fds, void *buf, size_t len,
                   uint64_t offset, uint64_t rest, dfs_error_t *err);
/* Announces the read of a chunk of LEN bytes at OFFSET of the volume FD. A hard disk
 * then reads the neighbors of a small chunk too, if recent reads were nearby. */
void disk_read_ahead (disk_t *self, int fd, uint64_t offset, uint64_t len);

/* --- reader.c --- */

/* The copy turned out bad: quarantine it, tell by a change. Locked. */
void disk_damaged (disk_t *self, const copykey_t *key, const entry_t *entry);

store_chunk_t *disk_open_chunk (disk_t *self, const copykey_t *key, int *code,
                                dfs_error_t *err);
/* As store_read, always from the disk. */
int disk_read_chunk (store_chunk_t *chunk, uint64_t offset, void *buf, size_t len,
                     uint32_t *crcs, bool check, dfs_error_t *err);
/* Closes what could not be closed while the disk hung. Locked. */
void chunks_close_late (disk_t *disk);
const uint32_t *chunk_crcs (const store_chunk_t *chunk); /* of a large one */
/* As store_verify, on this disk. */
int disk_verify (disk_t *self, const copykey_t *key, uint64_t *bytes, dfs_error_t *err);

/* --- watch.c --- */

/* Loads the times of the last scrub and damage, before the threads start. */
void disk_watch_start (disk_t *self);
/* Checks for changed files, and records new damage. Only the keeper calls it. */
void disk_watch (disk_t *self);
/* Records the end of a complete scrub. */
void disk_note_scrubbed (disk_t *self);
/* Forgets the recorded damage if none was found after the wall clock time SINCE. */
void disk_forget_damage (disk_t *self, uint64_t since);

/* --- keeper.c, reclaim.c, compact.c, scrub.c --- */

void *keeper_main (void *arg);
/* Frees copies in quarantine since before BEFORE (wall clock), the oldest first, until
 * ENOUGH bytes are free. NOT locked. Returns the number freed or negative. */
int64_t disk_reclaim (disk_t *self, uint64_t before, uint64_t enough, dfs_error_t *err);
/* Takes one sparse volume with a number under BELOW, moves about BUDGET bytes out of it
 * and removes it when it is empty. Returns 1 when it did something, 0 when no volume is
 * worth it, negative. A LIVE_PERCENT of 0 suits a disk with ample space. NOT locked. */
int disk_compact (disk_t *self, uint64_t budget, unsigned live_percent, uint32_t below,
                  dfs_error_t *err);
/* Reads CHUNK, checks its CRCs, and writes it into the extent at OFFSET of the volume
 * TO, which belongs to SELF. NOT locked. */
int disk_copy_extent (disk_t *self, store_chunk_t *chunk, volume_t *to, uint64_t offset,
                      dfs_error_t *err);
/* As store_scrub, on this disk. It adds the cost of its reads to *SPENT, which may
 * exceed BUDGET. */
int disk_scrub (disk_t *self, uint64_t budget, uint64_t *spent, uint64_t since,
                dfs_error_t *err);
/* Reads about BUDGET bytes for the pass that was asked for. */
int disk_pass (disk_t *self, uint64_t budget, dfs_error_t *err);
/* A step of an urgent audit. */
int disk_audit_urgently (disk_t *self, dfs_error_t *err);

#endif
