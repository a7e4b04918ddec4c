/* SPDX-License-Identifier: MPL-2.0 */
/* The chunk store of one worker: append-only volumes of records on one or more disks,
 * an index, group commit, a durable sequence of changes per disk. A chunk is there once
 * its store_done_f said DFS_OK: it is fsynced and its change has a number.
 *
 * Threads: store_begin … store_abort of one append from one thread at a time (different
 * appends from different threads are fine); store_open_chunk, store_read, store_stat
 * and the queries from any thread; store_drop, store_open, store_close from the owner.
 * The callbacks run on the store's threads (commits of one disk in order): they may not
 * block and may not call back; `changed` may come before store_open has returned (lost
 * volumes). Every append and chunk must be ended before store_close. */
#ifndef WORKER_STORE_STORE_H
#define WORKER_STORE_STORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "common/error.h"
#include "msgs/copykey.h"
#include "msgs/frames/stripe.h"
#include "msgs/usage.h"

typedef struct store store_t;
typedef struct store_append store_append_t;
typedef struct store_chunk store_chunk_t;

/* kind is an enum dfs__location_kind value of control.proto. */
typedef struct store_change {
    uint64_t seq;
    int kind;
    copykey_t key;
    uint64_t birth;
    uint64_t length;
    uint64_t upload; /* hint: of the append; 0 when read back after a restart */
    uint32_t stored_len;
    uint8_t encoding;
    stripe_label_t stripe;
} store_change_t;

/* Changes [first, first + n) of disk DISK became durable, in order. */
typedef void (store_changed_f) (uint32_t disk, const store_change_t *changes, size_t n,
                                void *arg);
/* One append ended: DFS_OK (durable), DFS_EEXIST (had it; birth renewed when newer),
 * or why not. Called after the changed callback that covers it. */
typedef void (store_done_f) (uint64_t cookie, int code, void *arg);

/* Copied by store_open; what it points to stays until store_close. */
typedef struct store_config {
    const char *const *dirs;  /* marked data directories (msgs/mark.h) */
    const uint64_t *capacity; /* per directory, bytes; 0: the file system's */
    const uint8_t *classes;   /* per directory, enum disk_class; NULL: DISK_AUTO */
    size_t n_dirs;
    const char
        *index_dir;     /* holds the indexes; NULL: each data directory has its own */
    bool rebuild_index; /* discard the indexes, and rebuild them from the volumes */
    bool closing;       /* the store sets this atomically to interrupt a rebuild */
    uint8_t cluster_id[16];
    const char *node;
    uint64_t volume_size;   /* 0: 1 GiB */
    uint64_t reserve;       /* bytes kept free for deletes and reclaim; 0: default */
    bool memory_durability; /* skip fdatasync: only when asked for */
    uint64_t grace;         /* ns a dropped copy stays in quarantine; 0: 1 day */
    uint64_t grace_short;   /* … while the disk is nearly full; 0: 1 minute */
    uint64_t compact_rate;  /* bytes/s moved out of sparse volumes; 0: 32 MiB */
    uint64_t scrub_rate;    /* bytes/s re-hashed in the background; 0: none */
    uint64_t scrub_every;   /* ns between two checks of a chunk; 0: 30 days */
    uint64_t cache_size;    /* bytes of hot blocks kept in memory; 0: none */
    uint64_t changes_min;   /* for tests: changes that a small store keeps; 0: default */
    bool no_ring;           /* for tests: as where the kernel has no io_uring … */
    bool no_direct;         /* … and the file system no O_DIRECT */
    bool no_mover;          /* for tests: chunks change tiers only in store_move */
    uint16_t (*today) (void); /* for tests: replaces the day of the wall clock */
    const struct cluster_bucket *bucket; /* only for bucket_open */
    uint64_t probe_every; /* only for bucket_open: ns between probes; 0: none */
    uint32_t (*level) (void *arg); /* only for bucket_open: the active format level */
    uint32_t (*incarnation) (void *arg); /* likewise: that of the cluster, or 0 */
    store_changed_f *changed;
    store_done_f *done;
    void *arg;
} store_config_t;

/* Opens (and after a crash recovers) all disks in parallel. A disk that is unmarked,
 * foreign or broken is left out and reported by store_disks; DFS_E… only when none is
 * usable. */
store_t *store_open (const store_config_t *config, dfs_error_t *err);
typedef store_t *(store_open_f)(const store_config_t *config, dfs_error_t *err);
/* Commits what was sealed, then closes. */
void store_close (store_t **self_p);

/* --- writing --- */

/* For a shard, TRUE_LEN and ENCODING are those of its chunk, and STORED_LEN is its own.
 */
typedef struct store_new {
    copykey_t key;
    uint64_t true_len;
    uint64_t stored_len;
    uint64_t birth;
    uint64_t upload;
    stripe_label_t stripe;
    uint8_t encoding;
    uint16_t flags; /* of the record: metadata chunk … */
    bool more;      /* others follow: its commit may wait briefly for them */
    bool lazy;      /* store_put: no client waits, so its commit may wait longer */
} store_new_t;

/* Reserves space. Returns NULL with DFS_ENOSPC, DFS_EROFS, DFS_EIO …; DFS_EEXIST when a
 * good copy of the same or a newer birth is there (nothing to write; `changed` will not
 * come: the caller reports Stored again from store_find). An older birth is renewed
 * durably, done comes for COOKIE, and NULL with DFS_EAGAIN is returned. A newer shard
 * of another stripe is written instead, and replaces the old shard on its disk. */
store_append_t *store_begin (store_t *self, const store_new_t *what, uint64_t cookie,
                             dfs_error_t *err);
/* Writes bytes of the stored form at OFFSET (multiple of 64 KiB, any order, each once);
 * CRCS has one CRC32C per 64 KiB block of it: DFS_EDAMAGED when one is another. Does
 * not keep DATA. Write-back is started early. After a failure the append can only be
 * aborted. */
int store_write (store_append_t *append, uint64_t offset, const void *data, size_t len,
                 const uint32_t *crcs, dfs_error_t *err);
/* The bytes are all there and the caller has verified them: takes the append, queues it
 * for group commit; `done` says when it is durable. */
void store_seal (store_append_t **append_p);
/* Gives the space back. NULL is fine. */
void store_abort (store_append_t **append_p);
/* A whole small chunk (at most 1 MiB) in one call: begin, write, seal; copied. Codes as
 * store_begin (negative: `done` will not come, except DFS_EAGAIN). */
int store_put (store_t *self, const store_new_t *what, const void *data,
               const uint32_t *crcs, uint64_t cookie, dfs_error_t *err);

/* --- reading --- */

typedef struct store_info {
    copykey_t key;
    uint64_t true_len;
    uint64_t stored_len;
    uint64_t birth;
    uint64_t verified_at; /* wall clock ns; its last check was no earlier; 0: unknown */
    stripe_label_t stripe;
    uint8_t encoding;
    uint32_t disk;
    uint64_t seq; /* of its stored change */
    uint16_t read_day; /* UTC day of the last client read, since 1970; 0: none */
    uint8_t read_days; /* bit i is set if a client read it on READ_DAY - i */
} store_info_t;

/* 1 and *INFO, 0 not here, negative. */
int store_find (store_t *self, const copykey_t *key, store_info_t *info,
                dfs_error_t *err);
/* Opens a chunk for reading: it stays readable until closed, whatever compaction or
 * drop does meanwhile. NULL with DFS_ENOENT, DFS_EDAMAGED (quarantined), DFS_EIO. */
store_chunk_t *store_open_chunk (store_t *self, const copykey_t *key, dfs_error_t *err);
void store_close_chunk (store_chunk_t **chunk_p);
const store_info_t *store_chunk_info (const store_chunk_t *chunk);
/* Records in the read history that a client reads CHUNK today. The index changes at
 * most once a day for each copy. Scrub, repair and compaction do not call this.
 * Returns true if this is the first read of the day, and the copy is a hot shard or a
 * hot bucket object. */
bool store_mark_read (store_chunk_t *chunk);
/* Reads bytes [offset, offset + len) of the stored form; OFFSET is a multiple of 64 KiB
 * and LEN too, except at the end. Fills CRCS (one per block) with the stored values
 * and, when CHECK, compares them: DFS_EDAMAGED, and the chunk is quarantined and
 * reported by a change. */
int store_read (store_chunk_t *chunk, uint64_t offset, void *buf, size_t len,
                uint32_t *crcs, bool check, dfs_error_t *err);
/* Returns true if store_read can read this range of the stored form, or fail, without
 * waiting for the network. Otherwise it starts a download, and the caller asks again in
 * a few milliseconds. It never blocks, and is always true for a chunk on a disk. */
bool store_prefetch (store_chunk_t *chunk, uint64_t offset, uint64_t len);
/* Starts the download of a range that will be read later, if the store has spare
 * capacity. It never blocks, and does nothing for a chunk on a disk. */
void store_read_ahead (store_chunk_t *chunk, uint64_t offset, uint64_t len);
/* Other values for what the config said at the open. Any thread. */
void store_tune (store_t *self, uint64_t scrub_rate, uint64_t cache_size);
/* Reads that memory answered, and those that went to a disk. */
void store_cache_counts (store_t *self, uint64_t *hits, uint64_t *misses);
/* Re-hashes the whole copy with SHA-256 from disk: DFS_OK, DFS_ENOENT, DFS_EDAMAGED
 * (then quarantined and reported), DFS_EIO. *BYTES read. */
int store_verify (store_t *self, const copykey_t *key, uint64_t *bytes,
                  dfs_error_t *err);

/* --- removing --- */

/* Quarantines the copy on every disk where its birth is below BIRTH_LIMIT, and cancels
 * its move to another tier. A `gone` change follows for each disk, and the space
 * returns after the grace period. Returns DFS_ENOENT if there is no copy, DFS_ECONFLICT
 * if all copies are younger, and DFS_EAGAIN if the copy has just been written to
 * another disk and store_acknowledge has not covered that change within seconds. */
int store_drop (store_t *self, const copykey_t *key, uint64_t birth_limit,
                dfs_error_t *err);

/* Takes a dropped copy back out of quarantine (a `stored` change follows); DFS_ENOENT
 * when there is none. */
int store_restore (store_t *self, const copykey_t *key, dfs_error_t *err);
/* What the keeper of each disk does by itself, now and to the end: frees copies whose
 * quarantine began before BEFORE (wall clock ns); moves live bytes out of volumes of
 * which less than LIVE_PERCENT is live and removes those that are empty. Returns DFS_OK
 * or the first failure. */
int store_reclaim (store_t *self, uint64_t before, dfs_error_t *err);
int store_compact (store_t *self, unsigned live_percent, dfs_error_t *err);

/* --- tiers --- */

/* Reports that the leader has applied the changes of DISK up to SEQ. A move between
 * tiers removes the old copy only after the change for the new one is acknowledged. SEQ
 * may decrease when the leader changes. Any thread; it never blocks. */
void store_acknowledge (store_t *self, uint32_t disk, uint64_t seq);
/* Does the work of the mover thread in a store with no_mover, until no move is left or
 * the moves wait for an acknowledgment. Returns the number of waiting moves or an
 * error. */
int store_move (store_t *self, dfs_error_t *err);

/* --- scrub --- */

typedef struct store_scrub {
    uint64_t chunks; /* looked at since the start */
    uint64_t bytes;
    uint64_t damaged;
    uint64_t rounds; /* whole walks over all disks */
    uint32_t passes; /* disks on which a pass that was asked for is under way */
    uint64_t passed; /* … has ended: its changes were all called before */
} store_scrub_t;

/* Verifies about BUDGET bytes of the volumes and the index, as far as they were not
 * verified since SINCE (wall clock ns). It resumes where the last call ended. Returns 1
 * at the end of the round, 0 when more is left, or negative. One caller at a time. */
int store_scrub (store_t *self, uint64_t budget, uint64_t since, dfs_error_t *err);
/* Starts a pass over every copy of every disk now, on the keepers' threads. It reads an
 * idle disk at full speed, and yields to clients. A pass that is under way starts over.
 * Returns at once. */
void store_scrub_pass (store_t *self);
/* Sum over the disks, the background scrub included. */
void store_scrub_state (store_t *self, store_scrub_t *out);

/* --- changes --- */

/* Changes of DISK from sequence FIRST on, at most MAX, into OUT; returns their number.
 * The store keeps a bounded number of changes, whatever the brokers have acknowledged.
 * DFS_ESTALE means that FIRST is older, so the broker needs an inventory. */
int store_changes (store_t *self, uint32_t disk, uint64_t first, store_change_t *out,
                   size_t max, dfs_error_t *err);
/* Reports that a broker knows later changes than the store. A store in a bucket then
 * looks for the chunks that its index lacks. Any thread; it never blocks. */
void store_outdated (store_t *self);
/* A page of all copies in key order after AFTER (NULL: from the start). *SEQ is the
 * sequence that the inventory stands for when this is its first page. */
int store_inventory (store_t *self, uint32_t disk, const copykey_t *after,
                     store_info_t *out, size_t max, uint64_t *seq, dfs_error_t *err);

/* --- state --- */

/* What the trouble of a disk is, where its condition does not say that. */
enum store_fault {
    STORE_FAULT_NONE,
    STORE_FAULT_MISSING, /* the directory or its label is absent */
    STORE_FAULT_SLOW,    /* a write is pending, which a busy disk may cause */
    STORE_FAULT_INDEX,
    STORE_FAULT_AUDIT,       /* the replicas that a volume has lost are not known yet */
    STORE_FAULT_INDEX_PLACE, /* the index directory is full or unusable */
    STORE_FAULT_BUCKET,      /* the objects are still readable */
    STORE_FAULT_BUCKET_READ,
    STORE_FAULT_BUCKET_OWNER,
};

typedef struct store_disk {
    char dir[256];
    uint8_t id[16];
    uint64_t incarnation;
    uint64_t first_seq;
    uint64_t last_seq; /* durable */
    uint64_t digest;   /* of the live copies after that change; see copykey_summand */
    uint64_t capacity; /* bytes that chunks may take */
    uint64_t used;     /* by records, live and not yet reclaimed */
    uint64_t chunks;
    int condition; /* enum worker_condition */
    int disk_class;            /* an enum disk_class other than DISK_AUTO */
    form_usage_t usage[FORMS]; /* the live copies, by enum stored_form */
    uint64_t moved_down; /* stored bytes moved from here to an HDD since the open */
    uint64_t moved_up;   /* stored bytes moved from here to an SSD since the open */
    bool usable;
    char trouble[256]; /* why not usable, or what is wrong */
    enum store_fault fault;
    uint32_t last_volume; /* the number of the newest volume, or 0 */
    uint64_t scrubbed_at; /* wall clock ns of the last complete scrub; 0: not known */
    uint64_t damaged_at;  /* of the last damage since a requested scrub found none */
    uint32_t incidents;   /* up to DAMAGED_AT */
} store_disk_t;

size_t store_disks (store_t *self, store_disk_t *out, size_t max);
/* Leaves out a disk on which a write has failed, unless no other is left: then that one
 * is read as long as it can be. What a disk had that is left out does not count any
 * more. True when there was one. */
bool store_give_up (store_t *self);
/* Advances the reopening of failed disks, without waiting for them. One thread calls it
 * regularly. Returns a bit for each disk that was left out or opened again. Such a disk
 * may have a new incarnation, and changes for which `changed` was not called. */
uint64_t store_heal (store_t *self);

/* --- offline: the directory may not be in use; INDEX_DIR is as in the config --- */

/* Prints volumes, batches, records and extents of DIR for a person; damage is named and
 * stepped over. */
int store_dump (const char *dir, FILE *out, dfs_error_t *err);
/* Throws the index of DIR away and makes it anew from the volumes. */
int store_rebuild_index (const char *dir, const char *index_dir, dfs_error_t *err);
/* Prints a line for each dropped copy of DIR that is still in quarantine. */
int store_quarantine (const char *dir, const char *index_dir, FILE *out,
                      dfs_error_t *err);
/* Takes CHUNK (its name as the lists give it, or a unique beginning of it), or all
 * (NULL), back out of the quarantine of DIR, durably; *COUNT copies. Brokers hear of it
 * when the worker runs again, and leave alone what files refer to. */
int store_take_back (const char *dir, const char *index_dir, const char *chunk,
                     uint64_t *count, dfs_error_t *err);
/* Marks DIR as a data directory of this worker, with a disk id of its own. It must be
 * empty or absent, or carry another mark: then FORCE is needed, and what it held is
 * removed. */
int store_format (const char *dir, const uint8_t cluster_id[16], const char *node,
                  bool force, dfs_error_t *err);

#endif
