/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/guard.h"
#include "common/io.h"
#include "common/kv_private.h"
#include "common/memory.h"
#include "common/page_cache.h"

#define SUMS_FILE   "sums.mdb"
#define OPEN_TRIES  3
#define MAX_READERS 126
#define LOCK_SIZE   (16 * 1024)  /* more than LMDB's table of readers takes */
#define PROBE       (4ULL << 20) /* a disk that has not even that is full */
#define MAP_UNIT    (1ULL << 20)

#define MAP_MIN (1ULL << 40)
/* One map takes at most these parts of the address space. A broker has up to four
 * databases open, and a worker has one for each of its 16 disks. */
#define DISK_MAP_PARTS  8
#define FIXED_MAP_PARTS 32

#ifdef __SANITIZE_THREAD__ /* it leaves little address space to the program */
#define SPACE_MAX (128ULL << 30)
#else
#define SPACE_MAX (128ULL << 40)
#endif

int kv_fail (dfs_error_t *err, int rc, const char *what)
{
    if (rc == MDB_CORRUPTED || rc == MDB_PAGE_NOTFOUND || rc == MDB_INVALID ||
        rc == MDB_PANIC)
        return fail (err, DFS_EDAMAGED, "%s: %s", what, mdb_strerror (rc));
    if (rc == MDB_READERS_FULL)
        return fail (err, DFS_EUNAVAIL, "%s: %s", what, mdb_strerror (rc));
    if (rc == MDB_VERSION_MISMATCH)
        return fail (err, DFS_EVERSION, "%s: %s", what, mdb_strerror (rc));
    if (rc == MDB_MAP_FULL || rc == ENOSPC || rc == EDQUOT)
        return fail (err, DFS_ENOSPC, "%s: %s", what, mdb_strerror (rc));
    if (rc > 0) {
        errno = rc;
        return fail_errno (err, "%s", what);
    }
    return fail (err, DFS_EINTERNAL, "%s: %s", what, mdb_strerror (rc));
}

/* --- room --- */

int kv_fd (const kv_t *self)
{
    return self->fd;
}

uint64_t kv_size (const kv_t *self)
{
    return self->size;
}

/* Has LEN bytes behind END: 0, or an errno. */
static int give (int fd, uint64_t end, uint64_t len)
{
    struct statvfs st;
    if (fallocate (fd, FALLOC_FL_KEEP_SIZE, (off_t)end, (off_t)len) == 0)
        return 0;
    if (errno != EOPNOTSUPP)
        return errno;
    if (fstatvfs (fd, &st) < 0)
        return errno;
    return (uint64_t)st.f_bavail * st.f_frsize < len ? ENOSPC : 0;
}

static uint64_t held_by (int fd)
{
    struct stat st;
    return fstat (fd, &st) == 0 ? (uint64_t)st.st_blocks * 512 : 0;
}

uint64_t kv_ahead (kv_t *self, uint64_t want)
{
    struct statvfs st;
    int fd = self->fd;
    uint64_t end = kv_size (self);
    if (!self->given) /* what an earlier process was given is still there */
        self->given = held_by (fd);
    uint64_t left = self->given > end ? self->given - end : 0;
    /* Never the last of it: others of this disk need some to go on. */
    if (left >= want / 2 || fstatvfs (fd, &st) < 0 ||
        (uint64_t)st.f_bavail * st.f_frsize < 2 * (want - left) ||
        give (fd, end, want) != 0)
        return left;
    self->given = end + want;
    return want;
}

int kv_fail_write (const kv_t *self, dfs_error_t *err, int rc, const char *what)
{
    if (self->damaged)
        return kv_damage (self, err);
    if (rc == MDB_MAP_FULL && self->fixed_map)
        return fail (err, DFS_EROFS,
                     "%s: the database fills its memory map: restart the node to "
                     "enlarge the map",
                     what);
    if (rc == EIO) {
        int why = give (self->fd, kv_size (self), PROBE);
        if (why == ENOSPC || why == EDQUOT)
            rc = why;
    }
    return kv_fail (err, rc, what);
}

uint64_t kv_dirty_bytes (const kv_t *self)
{
    return self->dirty_bytes;
}

static void lock_path (const char *dir, char out[PATH_MAX])
{
    snprintf (out, PATH_MAX, "%s/lock.mdb", dir);
}

/* Readers write into the mapped lock file: a page of it that a full disk cannot give
 * would end the process. Before LMDB locks it: to close any descriptor of a file gives
 * up all locks on it. */
static void give_lock_file (const char *dir)
{
    char path[PATH_MAX];
    lock_path (dir, path);
    int fd = open (path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0)
        return;
    fallocate (fd, FALLOC_FL_KEEP_SIZE, 0, LOCK_SIZE);
    close (fd);
}

/* Without a lock a writer may take the pages that are read for something else. */
static unsigned reader_flags (const char *dir)
{
    char path[PATH_MAX];
    lock_path (dir, path);
    return access (path, R_OK | W_OK) == 0 ? MDB_RDONLY : MDB_RDONLY | MDB_NOLOCK;
}

/* --- environments --- */

/* AT_RANDOM points into the first stack, which lies near the highest address. A probe
 * with mmap could make the allocations of other threads fail. */
static uint64_t address_space (void)
{
    struct rlimit limit;
    uint64_t size = SPACE_MAX;

    while (size / 2 > getauxval (AT_RANDOM))
        size /= 2;
    return getrlimit (RLIMIT_AS, &limit) == 0 && limit.rlim_cur < size ? limit.rlim_cur
                                                                       : size;
}

/* A file system may be enlarged while the database is open, and may be too large to
 * map. The result is at least twice the size of the database in any case. */
static uint64_t choose_map_size (const char *dir, const char *path, uint64_t size)
{
    const uint64_t most =
        address_space () / (size == KV_MAP_DISK ? DISK_MAP_PARTS : FIXED_MAP_PARTS);
    struct statvfs fs;
    struct stat st;

    if (size == KV_MAP_DISK) {
        size = statvfs (dir, &fs) == 0 ? (uint64_t)fs.f_blocks * fs.f_frsize : 0;
        size = size < MAP_MIN ? MAP_MIN : size;
    }
    size = size < most ? size : most;
    if (stat (path, &st) == 0 && size < 2 * (uint64_t)st.st_size)
        size = 2 * (uint64_t)st.st_size;
    return (size + MAP_UNIT - 1) / MAP_UNIT * MAP_UNIT;
}

/* The start and the attributes of data.mdb. */
typedef struct head {
    db_meta_t metas[DB_META_PAGES];
    struct statx file; /* all zeros if the file does not exist */
} head_t;

/* The size is read last, because a writer may be extending the file. */
static int read_head (const char *path, head_t *out)
{
    const int fd = open (path, O_RDONLY | O_CLOEXEC);
    db_meta_t *metas = out->metas;

    *out = (head_t){0};
    if (fd < 0)
        return errno == ENOENT ? 0 : errno;
    posix_fadvise (fd, 0, 0, POSIX_FADV_RANDOM); /* the two reads look sequential */
    const bool failed =
        pread (fd, &metas[0], sizeof *metas, sizeof (db_page_t)) < 0 ||
        pread (fd, &metas[1], sizeof *metas,
               (off_t)(sizeof (db_page_t) + metas[0].trees[DB_TREE_FREE].pad)) < 0 ||
        statx (fd, "", AT_EMPTY_PATH, STATX_INO | STATX_SIZE | STATX_BTIME,
               &out->file) < 0;
    const int rc = failed ? errno : 0;
    close (fd);
    return rc;
}

/* Finds the last commit. LMDB itself would believe most fields of a meta page. */
static int take_head (kv_t *self, const head_t *head)
{
    const size_t slot = head->metas[1].txn > head->metas[0].txn;
    const db_meta_t *last = &head->metas[slot], *other = &head->metas[!slot];
    const size_t size = last->trees[DB_TREE_FREE].pad;
    const struct statx_timestamp birth = head->file.stx_btime;
    const bool is_lmdb = last->magic == DB_META_MAGIC &&
                         other->magic == DB_META_MAGIC &&
                         last->version == other->version;

    if (is_lmdb && last->version != DB_VERSION)
        return MDB_VERSION_MISMATCH;
    if (!is_lmdb || size != other->trees[DB_TREE_FREE].pad || size < DB_PAGE_MIN ||
        size > DB_PAGE_MAX || last->last_page >= self->map_size / size ||
        last->txn % DB_META_PAGES != slot || (last->txn && last->txn != other->txn + 1))
        return kv_condemn (self, "a meta page is invalid");
    self->page_size = size;
    self->size = (last->last_page + 1) * size;
    self->stamp = (kv_stamp_t){*last, head->file.stx_ino,
                               (uint64_t)birth.tv_sec * 1000000000 + birth.tv_nsec};
    return 0;
}

/* Compares the file with the state SAVED, which the checksums describe. They are kept
 * if that is one of the last two commits. A release without checksums may have changed
 * or replaced the file, but no release takes a file back to an earlier commit. */
static int compare_with_sums (kv_t *self, const kv_stamp_t *saved)
{
    const kv_stamp_t *found = &self->stamp;
    head_t head;
    int rc = read_head (self->path, &head);

    if (rc == 0 && head.file.stx_size == 0)
        return saved->meta.magic ? kv_condemn (self, "it is missing or empty") : 0;
    if (rc != 0 || (rc = take_head (self, &head)) != 0)
        return rc;
    if (!db_same_meta (&saved->meta, &head.metas[saved->meta.txn % DB_META_PAGES])) {
        if (found->inode == saved->inode && found->birth_ns == saved->birth_ns &&
            found->meta.txn <= saved->meta.txn)
            return kv_condemn (self, "it is not at its last commit");
        kv_sums_clear (self->sums);
    }
    if (head.file.stx_size < kv_sums_end (self->sums) * self->page_size)
        return kv_condemn (self, "it is truncated");
    self->adopted = !kv_sums_end (self->sums) || found->meta.txn != saved->meta.txn;
    return 0;
}

static void on_assertion (MDB_env *env, const char *text)
{
    (void)env;
    (void)text;
    guard_escape ();
}

static int open_environment (kv_t *self, const char *dir)
{
    unsigned flags = MDB_NOTLS | MDB_NORDAHEAD;
    head_t head;

    if (self->flags & KV_NOSYNC)
        flags |= MDB_NOSYNC;
    if (self->flags & KV_FILE)
        flags |= MDB_NOSUBDIR;
    if (self->flags & KV_READONLY)
        flags |= reader_flags (dir);
    else
        give_lock_file (dir);
    int rc = mdb_env_create (&self->env);
    if (rc == 0)
        rc = mdb_env_set_maxdbs (self->env, KV_TABLES);
    if (rc == 0)
        rc = mdb_env_set_maxreaders (self->env, MAX_READERS);
    if (rc == 0)
        rc = mdb_env_set_mapsize (self->env, self->map_size);
    if (rc == 0)
        rc = mdb_env_set_assert (self->env, on_assertion);
    if (rc == 0)
        rc = mdb_env_open (self->env, dir, flags, 0600);
    if (rc == 0)
        rc = mdb_env_get_fd (self->env, &self->fd);
    if (rc == 0 && !self->page_size && (rc = read_head (self->path, &head)) == 0)
        rc = take_head (self, &head); /* LMDB has created the file */
    return rc;
}

/* A new copy has no free pages, so it can be read in the order of the file. */
static int adopt_copy (kv_t *self)
{
    uint8_t *block = memory_zalloc (MAP_UNIT);
    int rc = 0;

    for (uint64_t at = 0; rc == 0 && at < self->size; at += MAP_UNIT) {
        const size_t len = self->size - at < MAP_UNIT ? self->size - at : MAP_UNIT;
        const ssize_t n = pread (self->fd, block, len, (off_t)at);

        rc = n < 0 ? errno : (size_t)n < len ? kv_condemn (self, "it is truncated") : 0;
        for (size_t i = 0; rc == 0 && i < len; i += self->page_size)
            kv_sums_set (
                self->sums, (at + i) / self->page_size,
                kv_sum (block + i, (at + i) / self->page_size, self->page_size, true));
        page_cache_read (self->fd, at, at + len);
    }
    free (block);
    return rc;
}

/* Computes the missing checksums, except for those that would delay a start. */
static int step_adopt (kv_txn_t *txn, void *saved_meta)
{
    kv_t *self = txn->kv;

    if (kv_sums_end (self->sums) && !txn->unchecked) {
        kv_follow (txn, saved_meta);
        return 0;
    }
    if (self->flags & KV_READONLY)
        return 0;
    if (self->size > KV_SMALL)
        return txn->meta.trees[DB_TREE_FREE].root == DB_NO_PAGE ? adopt_copy (self) : 0;
    posix_fadvise (self->fd, 0, 0, POSIX_FADV_WILLNEED);
    return kv_verify_all (txn, NULL);
}

static int step_open_tables (kv_txn_t *txn, void *unused)
{
    kv_t *self = txn->kv;

    (void)unused;
    kv_verify_catalog (txn);
    for (size_t i = 0; i < self->n; i++) {
        int rc = mdb_dbi_open (txn->mdb, self->names[i], 0, &self->dbi[i]);

        if (rc == MDB_NOTFOUND && txn->write) {
            kv_verify_free_list (txn);
            txn->written++;
            rc = mdb_dbi_open (txn->mdb, self->names[i], MDB_CREATE, &self->dbi[i]);
        }
        if (rc == 0)
            mdb_set_compare (txn->mdb, self->dbi[i], db_compare);
        else if (rc == MDB_NOTFOUND)
            self->dbi[i] = KV_MISSING;
        else
            return rc;
    }
    return 0;
}

/* The checksums are read first, so that a running writer cannot put them ahead. */
static int open_files (kv_t *self, const char *dir, dfs_error_t *err)
{
    char *path = memory_printf ("%s/" SUMS_FILE, dir);
    kv_stamp_t saved;

    self->sums = kv_sums_load (path, self->map_size / DB_PAGE_MIN, &saved);
    free (path);
    int rc = self->sums ? compare_with_sums (self, &saved) : ENOMEM;
    if (rc == 0)
        rc = open_environment (self, dir);
    if (rc != 0)
        return kv_fail_write (self, err, rc, dir);
    kv_txn_t *txn = kv_begin (self, !(self->flags & KV_READONLY), err);
    if (!txn)
        return err->code;
    if (self->adopted)
        rc = kv_run (txn, step_adopt, &saved.meta);
    if (rc == 0)
        rc = kv_run (txn, step_open_tables, NULL);
    if (rc == 0)
        return kv_commit (self, &txn, err) < 0 ? wrap (err, "%s", dir) : DFS_OK;
    kv_abort (&txn);
    return kv_fail_write (self, err, rc, dir);
}

kv_t *kv_open (const char *dir, const char *const *tables, size_t n, uint64_t map_size,
               int flags, dfs_error_t *err)
{
    dfs_error_t why;

    assert (n <= KV_TABLES);
    flags |= flags & KV_FILE ? KV_READONLY : 0;
    if (!(flags & KV_READONLY) && mkdir (dir, 0700) < 0 && errno != EEXIST) {
        fail_errno (err, "make directory %s", dir);
        return NULL;
    }
    guard_install ();
    guard_install_segv ();
    /* A reader can catch another process while that writes a meta page. */
    int tries = flags & KV_READONLY ? OPEN_TRIES : 1;
    do {
        kv_t *self = memory_zalloc (sizeof *self);

        self->path = memory_printf ("%s%s", dir, flags & KV_FILE ? "" : "/data.mdb");
        self->fd = -1;
        self->flags = flags;
        self->n = n;
        self->names = tables;
        self->fixed_map = map_size != KV_MAP_DISK;
        self->map_size = choose_map_size (dir, self->path, map_size);
        pthread_mutex_init (&self->committing, NULL);
        pthread_mutex_init (&self->lock, NULL);
        self->opened = open_files (self, dir, &why) == DFS_OK;
        if (self->opened)
            return self;
        kv_close (&self);
    } while (why.code == DFS_EDAMAGED && --tries > 0);
    fail_from (err, why.code, &why);
    return NULL;
}

void kv_close (kv_t **self_p)
{
    kv_t *self = *self_p;
    if (!self)
        return;
    if (self->opened && !self->damaged && !(self->flags & KV_READONLY))
        kv_sums_save (self->sums, &self->stamp, true);
    if (self->env)
        kv_close_environment (self);
    kv_sums_destroy (&self->sums);
    pthread_mutex_destroy (&self->committing);
    pthread_mutex_destroy (&self->lock);
    free (self->wipe);
    free (self->path);
    free (self);
    *self_p = NULL;
}

bool kv_adopted (const kv_t *self)
{
    return self->adopted;
}

int kv_forget (const char *dir, dfs_error_t *err)
{
    char *path = memory_printf ("%s/" SUMS_FILE, dir);
    const bool absent =
        access (path, F_OK) < 0 && (errno == ENOENT || errno == ENOTDIR);
    const int rc = absent ? DFS_OK : io_unlink (path, err);

    free (path);
    return rc;
}

MDB_env *kv_env (kv_t *self)
{
    return self->env;
}

MDB_dbi kv_dbi (kv_t *self, size_t table)
{
    assert (table < self->n && self->dbi[table] != KV_MISSING);
    return self->dbi[table];
}

bool kv_has (kv_t *self, size_t table)
{
    assert (table < self->n);
    return self->dbi[table] != KV_MISSING;
}
