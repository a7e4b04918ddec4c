/* SPDX-License-Identifier: MPL-2.0 */
/* Declares what the files that implement kv.h share. All code that reads a mapped file
 * runs as a step under kv_run. A step ends at once when it meets damage, so it holds no
 * lock while it reads, and its memory belongs to the transaction. */
#ifndef COMMON_KV_PRIVATE_H
#define COMMON_KV_PRIVATE_H

#include <pthread.h>
#include <stdatomic.h>

#include "common/kv.h"
#include "common/kv_sums.h"
#include "common/list.h"

#define KV_TABLES    64
#define KV_MISSING   ((MDB_dbi)-1)
#define KV_PAGE_BITS (1 << 18) /* far more than the pages of one commit */
#define KV_RECENT    256       /* pages that a transaction remembers */
#define KV_USED      96        /* unconfirmed pages; they stay in the CPU's cache */
/* With 131,071 dirty pages, LMDB begins to move them to the file before the commit. */
#define KV_SPILL_PAGES 100000

typedef struct kv_wipe {
    size_t txn;          /* the last commit before the pass */
    size_t next, n, end; /* BLOCK has N pages from NEXT on */
    size_t value_end;    /* the page after the last large value */
    bool unread;         /* the read of BLOCK has failed */
    _Alignas(db_page_t) uint8_t block[512 << 10];
    uint8_t roles[]; /* of each page; a commit sets those of its pages to 0 */
} kv_wipe_t;

struct kv {
    MDB_env *env;
    char *path; /* of data.mdb */
    int fd, flags;
    const uint8_t *map; /* LMDB's own; NULL while the database has no table */
    size_t map_size, page_size;
    uint64_t given; /* the file has space up to here */
    bool fixed_map; /* not KV_MAP_DISK */
    bool opened, adopted;
    size_t n;
    const char *const *names;
    MDB_dbi dbi[KV_TABLES];
    kv_sums_t *sums;
    kv_wipe_t *wipe;            /* see kv_file/wipe.h; may be NULL */
    pthread_mutex_t committing; /* held until a commit has its checksums */
    pthread_mutex_t lock;       /* for STAMP, and for the change of DAMAGE */
    kv_stamp_t stamp;           /* of the last commit that has its checksums */
    _Atomic uint64_t size;
    atomic_bool damaged, faulted;
    dfs_error_t damage;
    atomic_bool wrecked; /* a fault has interrupted a change to LMDB's own structures */
    uint64_t dirty_bytes;
    uint8_t dirty_pages[KV_PAGE_BITS / 8]; /* by address, modulo KV_PAGE_BITS */
};

/* The verified pages from the root of a committed tree to one leaf. */
typedef struct kv_path {
    const db_page_t *leaf; /* NULL if the tree is empty */
    MDB_val low, high;     /* the leaf's range of keys; an empty key is no bound */
    size_t depth;          /* the number of branches */
    const db_page_t *branches[DB_DEPTH_MAX];
    uint16_t turns[DB_DEPTH_MAX];
} kv_path_t;

/* A round ends with each tick of the coarse clock, and with each confirmation. A page
 * is verified once in each tick, and enters USED once in each round. */
struct kv_txn {
    kv_t *kv;
    MDB_txn *mdb;
    db_meta_t meta; /* of the committed state on which the transaction is based */
    bool write;
    bool unchecked; /* the checksums describe another state */
    bool fragile;   /* a fault at this time wrecks the environment */
    bool in_table;  /* the current walk has left the free list behind */
    uint64_t tick, round, first_round_of_tick, free_list_round;
    size_t written;          /* at least the number of dirty pages */
    size_t budget;           /* pages that remain for the current walk */
    uint64_t *marked, *kept; /* one bit for each page, during a walk */
    list_t cursors;
    struct kv_table *tables[KV_TABLES];
    struct {
        size_t page;
        uint64_t round;
    } recent[KV_RECENT];
    size_t n_used, used[KV_USED];
};

/* --- kv_tree.c: only for steps, except for the first two functions --- */

/* Records that the database is damaged. Returns MDB_CORRUPTED. */
int kv_condemn (kv_t *self, const char *what);
/* Returns false if page NUMBER has a checksum, and DATA does not match it. */
bool kv_page_matches (const kv_txn_t *txn, size_t number, const void *data);
/* Condemns the database, and leaves the step. */
_Noreturn void kv_bad_page (kv_txn_t *txn, size_t number);
/* Makes the transaction forget that it has verified any page. */
void kv_expire (kv_txn_t *txn);
void kv_verify_used (kv_txn_t *txn);

/* Finds the leaf for KEY. For an empty key, it finds the leaf at which a scan in
 * DIRECTION (1 or -1) begins. */
void kv_descend (kv_txn_t *txn, size_t root, const MDB_val *key, int direction,
                 kv_path_t *path);
/* Moves PATH to the adjacent page at DEPTH, and on to its nearest leaf. Returns false
 * if there is no such page. The range of keys is not updated. */
bool kv_sidestep (kv_txn_t *txn, kv_path_t *path, size_t depth, int direction);
const db_node_t *kv_node (kv_txn_t *txn, const db_page_t *page, size_t i);
/* Returns the verified value of KEY in LEAF, or NULL. LEAF may be NULL. */
const void *kv_value (kv_txn_t *txn, const db_page_t *leaf, const MDB_val *key);

/* Verifies the pages from which LMDB allocates next, and to which a commit appends. */
void kv_verify_free_list (kv_txn_t *txn);
/* Verifies the pages that list the tables. */
void kv_verify_catalog (kv_txn_t *txn);
/* These are steps. The first sets KEPT to the free list, and MARKED also to the pages
 * that it lists. The second verifies all pages, and that none of them has two uses. */
int kv_mark_free (kv_txn_t *txn, void *unused);
int kv_verify_all (kv_txn_t *txn, void *unused);
/* Stores the checksums of the commit that has led from BEFORE to TXN->meta. */
void kv_follow (kv_txn_t *txn, const db_meta_t *before);

/* --- kv_txn.c --- */

/* Returns an LMDB code. */
typedef int (kv_step_f) (kv_txn_t *txn, void *arg);
/* Runs STEP, unless the database is damaged. Any damage gives MDB_CORRUPTED. */
int kv_run (kv_txn_t *txn, kv_step_f *step, void *arg);
void kv_close_environment (kv_t *self);

/* --- kv_cursor.c --- */

/* Closes all cursors, and forgets the roots of the tables. */
void kv_release_tables (kv_txn_t *txn);

#endif
