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

#include "common/bytes.h"
#include "common/kv.h"

#define MAX_TABLES  64
#define MISSING     ((MDB_dbi)-1)
#define MAX_READERS 126
#define LOCK_SIZE   (16 * 1024)  /* more than LMDB's table of readers takes */
#define PROBE       (4ULL << 20) /* a disk that has not even that is full */
#define MAP_UNIT    (1ULL << 20)
#define PAGE        4096
#define PAGE_BITS   (1 << 18) /* far more than the pages of one commit */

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

struct kv {
    MDB_env *env;
    uint64_t given; /* the file has space up to here */
    bool fixed_map; /* not KV_MAP_DISK */
    size_t n;
    MDB_dbi dbi[MAX_TABLES];
    uint64_t dirty_bytes;
    uint8_t dirty_pages[PAGE_BITS / 8]; /* by address, modulo PAGE_BITS */
};

static int (*commit_hook) (void *arg);
static void *commit_hook_arg;

void kv_set_hook (int (*before_commit) (void *arg), void *arg)
{
    commit_hook = before_commit;
    commit_hook_arg = arg;
}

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

static int file_of (const kv_t *self)
{
    int fd = -1;
    mdb_env_get_fd (self->env, &fd);
    return fd;
}

uint64_t kv_size (const kv_t *self)
{
    MDB_envinfo info;
    MDB_stat stat;
    mdb_env_info (self->env, &info);
    mdb_env_stat (self->env, &stat);
    return ((uint64_t)info.me_last_pgno + 1) * stat.ms_psize;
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
    int fd = file_of (self);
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
    if (rc == MDB_MAP_FULL && self->fixed_map)
        return fail (err, DFS_EROFS,
                     "%s: the database fills its memory map: restart the node to "
                     "enlarge the map",
                     what);
    if (rc == EIO) {
        int why = give (file_of (self), kv_size (self), PROBE);
        if (why == ENOSPC || why == EDQUOT)
            rc = why;
    }
    return kv_fail (err, rc, what);
}

/* LMDB does not report its dirty pages. Each of them is a separate allocation, so the
 * address of a changed record identifies its page. */
void kv_note_write (kv_t *self, MDB_cursor *cursor, size_t len)
{
    MDB_val key;

    if (len > PAGE / 2) /* the value has its own pages */
        self->dirty_bytes += len;
    if (mdb_cursor_get (cursor, &key, NULL, MDB_GET_CURRENT) != 0)
        return;
    const size_t bit = (uintptr_t)key.mv_data / PAGE % PAGE_BITS;
    if (self->dirty_pages[bit / 8] & 1 << bit % 8)
        return;
    self->dirty_pages[bit / 8] |= (uint8_t)(1 << bit % 8);
    self->dirty_bytes += PAGE;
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

/* LMDB's own order, in which all tables are stored. Most keys begin with a number or a
 * hash, and differ there: that takes no call of memcmp. */
static int compare_keys (const MDB_val *a, const MDB_val *b)
{
    size_t len = a->mv_size < b->mv_size ? a->mv_size : b->mv_size;
    if (len >= 8 && get_be64 (a->mv_data) != get_be64 (b->mv_data))
        return get_be64 (a->mv_data) < get_be64 (b->mv_data) ? -1 : 1;
    int order = memcmp (a->mv_data, b->mv_data, len);
    return order ? order : (a->mv_size > len) - (b->mv_size > len);
}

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
static uint64_t choose_map_size (const char *dir, uint64_t size)
{
    const uint64_t most =
        address_space () / (size == KV_MAP_DISK ? DISK_MAP_PARTS : FIXED_MAP_PARTS);
    char path[PATH_MAX];
    struct statvfs fs;
    struct stat st;

    if (size == KV_MAP_DISK) {
        size = statvfs (dir, &fs) == 0 ? (uint64_t)fs.f_blocks * fs.f_frsize : 0;
        size = size < MAP_MIN ? MAP_MIN : size;
    }
    size = size < most ? size : most;
    snprintf (path, sizeof path, "%s/data.mdb", dir);
    if (stat (path, &st) == 0 && size < 2 * (uint64_t)st.st_size)
        size = 2 * (uint64_t)st.st_size;
    return (size + MAP_UNIT - 1) / MAP_UNIT * MAP_UNIT;
}

kv_t *kv_open (const char *dir, const char *const *tables, size_t n, uint64_t map_size,
               int flags, dfs_error_t *err)
{
    assert (n <= MAX_TABLES);
    kv_t *self = calloc (1, sizeof *self);
    assert (self);
    self->n = n;
    self->fixed_map = map_size != KV_MAP_DISK;
    if (!(flags & KV_READONLY) && mkdir (dir, 0700) < 0 && errno != EEXIST) {
        fail_errno (err, "make directory %s", dir);
        free (self);
        return NULL;
    }
    int rc = mdb_env_create (&self->env);
    if (rc == 0)
        rc = mdb_env_set_maxdbs (self->env, MAX_TABLES);
    if (rc == 0)
        rc = mdb_env_set_maxreaders (self->env, MAX_READERS);
    if (rc == 0)
        rc = mdb_env_set_mapsize (self->env, choose_map_size (dir, map_size));
    unsigned env_flags = MDB_NOTLS | MDB_NORDAHEAD;
    if (flags & KV_NOSYNC)
        env_flags |= MDB_NOSYNC;
    if (flags & KV_READONLY)
        env_flags |= reader_flags (dir);
    else
        give_lock_file (dir);
    if (rc == 0)
        rc = mdb_env_open (self->env, dir, env_flags, 0600);
    bool opened = rc == 0;
    MDB_txn *txn = NULL;
    if (rc == 0)
        rc =
            mdb_txn_begin (self->env, NULL, flags & KV_READONLY ? MDB_RDONLY : 0, &txn);
    for (size_t i = 0; rc == 0 && i < n; i++) {
        rc = mdb_dbi_open (txn, tables[i], flags & KV_READONLY ? 0 : MDB_CREATE,
                           &self->dbi[i]);
        if (rc == 0)
            rc = mdb_set_compare (txn, self->dbi[i], compare_keys);
        if (rc == MDB_NOTFOUND && flags & KV_READONLY) {
            self->dbi[i] = MISSING;
            rc = 0;
        }
    }
    if (rc == 0)
        rc = mdb_txn_commit (txn);
    else if (txn)
        mdb_txn_abort (txn);
    if (rc != 0) {
        if (opened)
            kv_fail_write (self, err, rc, dir);
        else
            kv_fail (err, rc, dir);
        kv_close (&self);
    }
    return self;
}

void kv_close (kv_t **self_p)
{
    kv_t *self = *self_p;
    if (!self)
        return;
    if (self->env)
        mdb_env_close (self->env);
    free (self);
    *self_p = NULL;
}

MDB_env *kv_env (kv_t *self)
{
    return self->env;
}

MDB_dbi kv_dbi (kv_t *self, size_t table)
{
    assert (table < self->n && self->dbi[table] != MISSING);
    return self->dbi[table];
}

bool kv_has (kv_t *self, size_t table)
{
    assert (table < self->n);
    return self->dbi[table] != MISSING;
}

MDB_txn *kv_begin (kv_t *self, bool write, dfs_error_t *err)
{
    MDB_txn *txn = NULL;
    /* A process that was killed while it read would keep every page since then from
     * being used again. */
    if (write)
        mdb_reader_check (self->env, NULL);
    int rc = mdb_txn_begin (self->env, NULL, write ? 0 : MDB_RDONLY, &txn);
    if (rc != 0) {
        kv_fail (err, rc, "begin database transaction");
        return NULL;
    }
    return txn;
}

int kv_commit (kv_t *self, MDB_txn **txn_p, dfs_error_t *err)
{
    int rc = commit_hook ? commit_hook (commit_hook_arg) : 0;
    if (rc != 0)
        mdb_txn_abort (*txn_p);
    else
        rc = mdb_txn_commit (*txn_p);
    *txn_p = NULL;
    if (self->dirty_bytes)
        memset (self->dirty_pages, 0, sizeof self->dirty_pages);
    self->dirty_bytes = 0;
    return rc ? kv_fail_write (self, err, rc, "commit database transaction") : DFS_OK;
}

void kv_abort (MDB_txn **txn_p)
{
    if (*txn_p)
        mdb_txn_abort (*txn_p);
    *txn_p = NULL;
}

/* LMDB does not write through the pointers it is given. */
static MDB_val borrow (const void *data, size_t len)
{
    union {
        const void *in;
        void *out;
    } p = {.in = data};
    return (MDB_val){.mv_size = len, .mv_data = p.out};
}

int kv_get (kv_t *self, MDB_txn *txn, size_t table, const void *key, size_t key_len,
            const void **value, size_t *len, dfs_error_t *err)
{
    MDB_val k = borrow (key, key_len);
    MDB_val v;
    int rc = mdb_get (txn, self->dbi[table], &k, &v);
    if (rc == MDB_NOTFOUND)
        return 0;
    if (rc != 0)
        return kv_fail (err, rc, "database read");
    *value = v.mv_data;
    *len = v.mv_size;
    return 1;
}

int kv_put (kv_t *self, MDB_txn *txn, size_t table, const void *key, size_t key_len,
            const void *value, size_t len, dfs_error_t *err)
{
    MDB_val k = borrow (key, key_len);
    MDB_val v = borrow (value, len);
    int rc = mdb_put (txn, self->dbi[table], &k, &v, 0);
    return rc ? kv_fail_write (self, err, rc, "database write") : DFS_OK;
}

int kv_del (kv_t *self, MDB_txn *txn, size_t table, const void *key, size_t key_len,
            dfs_error_t *err)
{
    MDB_val k = borrow (key, key_len);
    int rc = mdb_del (txn, self->dbi[table], &k, NULL);
    if (rc == MDB_NOTFOUND)
        return 0;
    return rc ? kv_fail_write (self, err, rc, "database delete") : 1;
}
