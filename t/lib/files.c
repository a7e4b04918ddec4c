/* SPDX-License-Identifier: MPL-2.0 */
/* Exercises the file API of libdfs against a real cluster. If a result is wrong, the
 * program prints a message and aborts.
 *
 * - files PREFIX SEED STEPS: compares random file operations with plain arrays.
 * - files names DIRECTORY: runs a file system's operations in a new directory.
 * - files frozen|awake PATH: plays one of two programs that compete for a lock. The
 *   frozen program stops while it holds the lock.
 * - files many PATH COUNT: creates a file of COUNT extents and writes into it.
 * - files refresh PATH OTHER: prints the last byte of PATH before and after OTHER
 *   replaces it.
 * - files speed PATH MIB: times sequential writes and reads of a file. */
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/rng.h"
#include "t/unit/client/lib/lib_model.h"

static dfs_error_t err;

/* Aborts unless GOT, the result of WHAT, equals CODE. */
static void want (const char *what, int64_t got, int64_t code)
{
    if (got == code)
        return;
    fprintf (stderr, "%s: %lld (%s), not %lld\n", what, (long long)got,
             got < 0 ? err.text : "", (long long)code);
    abort ();
}
#define WANT(call, code) want (#call, call, code)

static dfs_at_t in (const dfs_attr_t *dir, const char *name)
{
    return (dfs_at_t){dir->inode, name};
}

/* An unlinked file can be read and written for as long as it is open. */
static void unnamed (dfs_t *dfs, const dfs_attr_t *dir)
{
    dfs_attr_t attr;
    char buf[8];
    dfs_file_t *file =
        dfs_file_open_at (dfs, in (dir, "gone"), O_RDWR | O_CREAT, NULL, &err);

    want ("open", file != NULL, true);
    WANT (dfs_file_write (file, "before", 6, 0, &err), 0);
    WANT (dfs_file_sync (file, &attr, &err), 0);
    WANT (dfs_at_remove (dfs, in (dir, "gone"), false, &err), 0);
    WANT (dfs_at_stat (dfs, in (dir, "gone"), false, &attr, &err), DFS_ENOENT);
    WANT (dfs_file_write (file, "after!", 6, 0, &err), 0);
    WANT (dfs_file_sync (file, NULL, &err), 0);
    WANT (dfs_file_read (file, buf, 6, 0, &err), 6);
    want ("content", memcmp (buf, "after!", 6), 0);
    dfs_file_close (&file);
    WANT (dfs_at_stat (dfs, (dfs_at_t){attr.inode, ""}, false, &attr, &err),
          DFS_ESTALE);
}

static void attributes (dfs_t *dfs, dfs_at_t file)
{
    dfs_attr_t attr = {
        .mode = 0600, .uid = 7, .gid = 8, .mtime_ns = -1, .atime_ns = 9, .size = 100};
    char buf[100];

    WANT (dfs_at_setattr (dfs, file, &attr, 63, &attr, &err), 0);
    want ("mode", attr.mode, S_IFREG | 0600);
    want ("uid", attr.uid, 7);
    want ("gid", attr.gid, 8);
    want ("mtime", attr.mtime_ns, -1);
    want ("atime", attr.atime_ns, 9);
    want ("size", (int64_t)attr.size, 100);
    WANT (dfs_xattr_set (dfs, file, "user.a", "one", 3, 0, &err), 0);
    WANT (dfs_xattr_set (dfs, file, "user.a", "two", 3, XATTR_CREATE, &err),
          DFS_EEXIST);
    WANT (dfs_xattr_set (dfs, file, "user.b", "", 0, XATTR_REPLACE, &err), DFS_ENOATTR);
    WANT (dfs_xattr_set (dfs, file, "user.b", "", 0, 0, &err), 0);
    WANT (dfs_xattr_get (dfs, file, "user.a", buf, sizeof buf, &err), 3);
    want ("value", memcmp (buf, "one", 3), 0);
    WANT (dfs_xattr_get (dfs, file, "user.b", NULL, 0, &err), 0);
    WANT (dfs_xattr_list (dfs, file, buf, sizeof buf, &err), 14);
    want ("names", memcmp (buf, "user.a\0user.b", 14), 0);
    WANT (dfs_xattr_set (dfs, file, "user.a", NULL, 0, 0, &err), 0);
    WANT (dfs_xattr_get (dfs, file, "user.a", buf, sizeof buf, &err), DFS_ENOATTR);
    WANT (dfs_xattr_set (dfs, file, "user.a", NULL, 0, 0, &err), DFS_ENOATTR);
}

/* Tests locks between two handles. */
static void locks (dfs_t *dfs, uint64_t inode)
{
    dfs_t *other = dfs_open (NULL, &err);
    dfs_lock_t mine = {.type = DFS_LOCK_WRITE, .owner = 1, .length = 10, .pid = 77};
    dfs_lock_t theirs = {.type = DFS_LOCK_READ, .owner = 1, .offset = 5};

    want ("open", other != NULL, true);
    WANT (dfs_lock (dfs, inode, &mine, false, false, &err), 0);
    WANT (dfs_lock (other, inode, &theirs, false, true, &err), DFS_EINUSE);
    want ("who has it", theirs.pid, 77);
    want ("how", theirs.type, DFS_LOCK_WRITE);
    theirs = (dfs_lock_t){.type = DFS_LOCK_READ, .owner = 1, .offset = 10};
    WANT (dfs_lock (other, inode, &theirs, false, false, &err), 0);
    theirs.offset = 0;
    theirs.flock = true;
    WANT (dfs_lock (other, inode, &theirs, false, false, &err), 0);
    mine.length = 11;
    WANT (dfs_lock (dfs, inode, &mine, false, false, &err), DFS_EINUSE);
    dfs_close (&other); /* releases its locks */
    mine = (dfs_lock_t){.type = DFS_LOCK_WRITE, .owner = 1};
    WANT (dfs_lock (dfs, inode, &mine, true, false, &err), 0);
    mine.type = DFS_LOCK_NONE;
    WANT (dfs_lock (dfs, inode, &mine, false, false, &err), 0);
}

typedef struct watched {
    uint64_t inode;
    atomic_bool live;
} watched_t;

static int look (const uint64_t *inodes, size_t n, bool live, void *arg)
{
    watched_t *watched = arg;
    int found = 0;

    watched->live = live;
    for (size_t i = 0; i < n; i++)
        found |= inodes[i] == watched->inode;
    return found;
}

static int watch (dfs_t *dfs, void *arg, dfs_error_t *why)
{
    return dfs_watch (dfs, look, arg, why);
}

/* A watching handle is notified of another handle's change. */
static void watching (dfs_t *dfs, const dfs_attr_t *dir)
{
    dfs_t *other = dfs_open (NULL, &err);
    dfs_attr_t plain = {.mode = S_IFREG | 0600, .uid = UINT32_MAX, .gid = UINT32_MAX};
    watched_t watched = {.inode = dir->inode};

    want ("open", other != NULL, true);
    dfs_op_t *op = dfs_start (other, watch, &watched, NULL, &err);
    while (!watched.live)
        usleep (1000);
    WANT (dfs_at_make (dfs, in (dir, "seen"), &plain, NULL, NULL, &err), 0);
    WANT (dfs_wait (&op, &err), 1);
    dfs_close (&other);
    WANT (dfs_at_remove (dfs, in (dir, "seen"), false, &err), 0);
}

/* Composes one file from several, and tests the listing options that S3 needs. */
static void parts (dfs_t *dfs, const dfs_attr_t *dir)
{
    dfs_at_t list[] = {in (dir, "part/1"), in (dir, "part/2"), in (dir, "part/1")};
    dfs_attr_t plain = {.mode = S_IFDIR | 0755, .uid = UINT32_MAX, .gid = UINT32_MAX};
    dfs_put_item_t item = {
        .dest = "/parts-whole", .mode = 0600, .mtime_ns = UINT64_MAX};
    char buf[64] = {0};
    size_t size;

    WANT (dfs_at_make (dfs, in (dir, "part"), &plain, NULL, NULL, &err), 0);
    for (int i = 0; i < 2; i++) {
        dfs_file_t *file =
            dfs_file_open_at (dfs, list[i], O_RDWR | O_CREAT, NULL, &err);
        want ("open", file != NULL, true);
        WANT (dfs_file_write (file, i ? "second" : "first ", 6, 3, &err), 0);
        WANT (dfs_file_finish (&file, &err), 0);
    }
    dfs_upload_t *upload = dfs_upload_start (dfs, &item, NULL, &err);
    want ("upload", upload != NULL, true);
    WANT (dfs_compose (upload, list, 3, &err), 0);
    for (int i = 0; i < 2; i++)
        WANT (dfs_at_remove (dfs, list[i], false, &err), 0);
    WANT (dfs_upload_xattr (upload, "content.etag", "abc", 3, &err), 0);
    WANT (dfs_upload_commit (&upload, &item, &err), 0);
    want ("size", (int64_t)item.size, 27);
    dfs_file_t *file =
        dfs_file_open_at (dfs, (dfs_at_t){0, item.dest}, O_RDONLY, NULL, &err);
    want ("open", file != NULL, true);
    WANT (dfs_file_read (file, buf, sizeof buf, 0, &err), 27);
    want ("content", memcmp (buf, "\0\0\0first \0\0\0second\0\0\0first ", 27), 0);
    dfs_file_close (&file);
    const dfs_entry_t *entry;
    dfs_dir_options_t options = {.prefix = "parts-", .keys = true, .xattrs = true};
    dfs_dir_t *found = dfs_dir_open (dfs, (dfs_at_t){0, "/"}, &options, &err);
    WANT (dfs_dir_read (found, &entry, &err), 1);
    want ("name", strcmp (entry->path, "parts-whole"), 0);
    const char *value = dfs_dir_xattr (found, "content.etag", &size);
    want ("attribute", value && size == 3 && memcmp (value, "abc", 3) == 0, true);
    WANT (dfs_dir_read (found, &entry, &err), 0);
    dfs_dir_close (&found);
    options.basic = true;
    options.xattr = "content.none";
    found = dfs_dir_open (dfs, (dfs_at_t){0, "/"}, &options, &err);
    dfs_attr_t root, told;
    WANT (dfs_at_stat (dfs, (dfs_at_t){0, "/"}, true, &root, &err), 0);
    WANT (dfs_dir_stat (found, &told, &err), 0);
    want ("inode", (int64_t)told.inode, (int64_t)root.inode);
    want ("mode", told.mode, root.mode);
    WANT (dfs_dir_read (found, &entry, &err), 1);
    want ("size", (int64_t)entry->attr.size, 27);
    want ("only one", dfs_dir_xattr (found, "content.etag", &size) == NULL, true);
    dfs_dir_close (&found);
    options.xattr = NULL;
    found = dfs_dir_open (dfs, (dfs_at_t){0, "/"}, &options, &err);
    WANT (dfs_dir_read (found, &entry, &err), 1);
    value = dfs_dir_xattr (found, "content.etag", &size);
    want ("in a row", value && size == 3 && memcmp (value, "abc", 3) == 0, true);
    want ("another name", dfs_dir_xattr (found, "content.eta", &size) == NULL, true);
    dfs_dir_close (&found);
    WANT (dfs_at_remove (dfs, in (dir, "part"), true, &err), 0);
}

#define PIECE   512
#define WRITTEN 4096

/* Builds a file of COUNT extents from copies of its start, and times a write in its
 * middle. */
static void many (dfs_t *dfs, const char *path, uint64_t count)
{
    dfs_at_t at = {.path = path};
    dfs_file_t *file = dfs_file_open_at (dfs, at, O_RDWR | O_CREAT, NULL, &err);
    uint64_t size = 512 * PIECE, whole = count * PIECE, middle = whole / 2 - 100;
    uint8_t *piece = malloc (WRITTEN), *around = malloc (3 * WRITTEN);
    rng_t rng;

    want ("open", file != NULL, true);
    rng_seed (&rng, 1);
    for (uint64_t at_piece = 0; at_piece < size; at_piece += PIECE) {
        for (size_t i = 0; i < PIECE; i += 8)
            memcpy (piece + i, &(uint64_t){rng_next (&rng)}, 8);
        /* Separate commits keep the pieces from merging into one extent. */
        WANT (dfs_file_write (file, piece, PIECE, at_piece, &err), 0);
        WANT (dfs_file_sync (file, NULL, &err), 0);
    }
    for (uint64_t n; size < whole; size += n) {
        n = size < whole - size ? size : whole - size;
        WANT (dfs_file_copy (file, 0, file, size, n, &err), (int64_t)n);
    }
    WANT (dfs_file_read (file, around, 3 * WRITTEN, middle - WRITTEN, &err),
          3 * WRITTEN);
    memset (piece, 'x', WRITTEN);
    memcpy (around + WRITTEN, piece, WRITTEN);
    uint64_t start = clock_mono ();
    WANT (dfs_file_write (file, piece, WRITTEN, middle, &err), 0);
    WANT (dfs_file_sync (file, NULL, &err), 0);
    printf ("%llu extents: 4 KiB written into the middle and synced in %.1f ms\n",
            (unsigned long long)count, (double)(clock_mono () - start) / 1e6);
    WANT (dfs_file_finish (&file, &err), 0);
    file = dfs_file_open_at (dfs, at, O_RDONLY, NULL, &err);
    uint8_t *now = malloc (3 * WRITTEN);
    WANT (dfs_file_read (file, now, 3 * WRITTEN, middle - WRITTEN, &err), 3 * WRITTEN);
    want ("what is around it", memcmp (now, around, 3 * WRITTEN), 0);
    want ("size", (int64_t)dfs_file_size (file), (int64_t)whole);
    dfs_file_close (&file);
    free (piece);
    free (around);
    free (now);
}

static dfs_file_t *lock_whole (dfs_t *dfs, const char *path)
{
    dfs_file_t *file =
        dfs_file_open_at (dfs, (dfs_at_t){0, path}, O_RDWR | O_CREAT, NULL, &err);
    dfs_lock_t lock = {.type = DFS_LOCK_WRITE, .owner = 1};
    dfs_attr_t attr;

    want ("open", file != NULL, true);
    WANT (dfs_file_stat (file, &attr, &err), 0);
    WANT (dfs_lock (dfs, attr.inode, &lock, true, false, &err), 0);
    return file;
}

/* Stops while it holds a lock and has unwritten data. After it resumes, that write must
 * fail. */
static void frozen (dfs_t *dfs, const char *path)
{
    dfs_file_t *file = lock_whole (dfs, path);

    WANT (dfs_file_write (file, "frozen", 6, 0, &err), 0);
    raise (SIGSTOP);
    WANT (dfs_file_sync (file, NULL, &err), DFS_ESTALE);
    WANT (dfs_file_write (file, "frozen", 6, 0, &err), DFS_ESTALE);
    dfs_file_close (&file);
    file = lock_whole (dfs, path); /* waits for the lock */
    WANT (dfs_file_append (file, " thawed", 7, &err), 0);
    WANT (dfs_file_finish (&file, &err), 0);
}

/* Waits for the lock, and writes. */
static void awake (dfs_t *dfs, const char *path)
{
    dfs_file_t *file = lock_whole (dfs, path);

    WANT (dfs_file_write (file, "awake", 5, 0, &err), 0);
    WANT (dfs_file_finish (&file, &err), 0);
}

static void show (const char *what, uint64_t bytes, uint64_t since)
{
    double seconds = (double)(clock_mono () - since) / 1e9;

    printf ("%s %.0f MB/s\n", what, (double)bytes / 1e6 / seconds);
}

/* Writes MIB MiB sequentially, as a mount does, and reads them back. */
static void speed (dfs_t *dfs, const char *path, uint64_t mib)
{
    dfs_at_t at = {.path = path};
    dfs_file_t *file =
        dfs_file_open_at (dfs, at, O_RDWR | O_CREAT | O_TRUNC, NULL, &err);
    size_t step = 1 << 20, piece = 128 * 1024;
    uint8_t *buf = malloc (step);
    rng_t rng;

    want ("open", file != NULL, true);
    rng_seed (&rng, 5);
    for (size_t i = 0; i < step; i += 8)
        memcpy (buf + i, &(uint64_t){rng_next (&rng)}, 8);
    uint64_t start = clock_mono ();
    for (uint64_t i = 0; i < mib; i++) {
        memcpy (buf, &i, sizeof i); /* prevents deduplication */
        WANT (dfs_file_write (file, buf, step, i * step, &err), 0);
    }
    WANT (dfs_file_finish (&file, &err), 0);
    show ("write", mib * step, start);
    file = dfs_file_open_at (dfs, at, O_RDONLY, NULL, &err);
    start = clock_mono ();
    for (uint64_t i = 0; i < mib * step; i += piece)
        WANT (dfs_file_read (file, buf, piece, i, &err), (int64_t)piece);
    show ("read", mib * step, start);
    dfs_file_close (&file);
    free (buf);
}

static void names (dfs_t *dfs, const char *path)
{
    dfs_attr_t dir, attr, plain = {.mode = S_IFDIR | 0755, .uid = UINT32_MAX, .gid = 5};
    dfs_space_t space;
    char target[16];

    WANT (dfs_at_make (dfs, (dfs_at_t){0, path}, &plain, NULL, &dir, &err), 0);
    want ("a directory", S_ISDIR (dir.mode) && dir.gid == 5, true);
    WANT (dfs_at_make (dfs, in (&dir, "d"), &plain, NULL, NULL, &err), 0);
    plain.mode = S_IFREG | 0644;
    WANT (dfs_at_make (dfs, in (&dir, "f"), &plain, NULL, &attr, &err), 0);
    WANT (dfs_at_make (dfs, in (&dir, "f"), &plain, NULL, NULL, &err), DFS_EEXIST);
    plain.mode = S_IFIFO | 0600;
    WANT (dfs_at_make (dfs, in (&dir, "p"), &plain, NULL, &attr, &err), 0);
    want ("a pipe", S_ISFIFO (attr.mode), true);
    plain.mode = S_IFCHR | 0600;
    plain.rdev = 0x105;
    WANT (dfs_at_make (dfs, in (&dir, "c"), &plain, NULL, &attr, &err), 0);
    want ("a device", S_ISCHR (attr.mode) && attr.rdev == 0x105, true);
    plain.mode = S_IFLNK | 0777;
    WANT (dfs_at_make (dfs, in (&dir, "l"), &plain, "d/x", &attr, &err), 0);
    WANT (dfs_at_readlink (dfs, in (&dir, "l"), target, sizeof target, &err), 3);
    want ("its target", memcmp (target, "d/x", 3), 0);
    /* An inode keeps its number when it is renamed. */
    WANT (dfs_at_stat (dfs, in (&dir, "f"), false, &attr, &err), 0);
    dfs_at_t file = {attr.inode, ""};
    WANT (dfs_at_rename (dfs, in (&dir, "f"), in (&dir, "d/x"), false, &err), 0);
    attributes (dfs, file);
    WANT (dfs_at_link (dfs, file, in (&dir, "f"), &attr, &err), 0);
    want ("names", attr.nlink, 2);
    WANT (dfs_at_rename (dfs, in (&dir, "p"), in (&dir, "c"), true, &err), DFS_EEXIST);
    WANT (dfs_at_remove (dfs, in (&dir, "d"), true, &err), DFS_ENOTEMPTY);
    WANT (dfs_at_remove (dfs, in (&dir, "d/x"), false, &err), 0);
    WANT (dfs_at_remove (dfs, in (&dir, "d"), true, &err), 0);
    unnamed (dfs, &dir);
    parts (dfs, &dir);
    locks (dfs, attr.inode);
    watching (dfs, &dir);
    /* List the remaining names. */
    const dfs_entry_t *entry;
    dfs_dir_t *list = dfs_dir_open (dfs, in (&dir, ""), NULL, &err);
    for (const char *at = "cflp"; *at; at++) {
        WANT (dfs_dir_read (list, &entry, &err), 1);
        want ("name", entry->path[0], *at);
    }
    WANT (dfs_dir_read (list, &entry, &err), 0);
    dfs_dir_close (&list);
    WANT (dfs_statfs (dfs, in (&dir, ""), &space, &err), 0);
    want ("room", space.bytes >= space.bytes_free && space.bytes_free > 0, true);
}

static void refresh (dfs_t *dfs, const char *path, const char *other)
{
    dfs_file_t *file = dfs_file_open (dfs, path, &err);
    char last[2];

    want ("open", file != NULL, true);
    WANT (dfs_file_read (file, last, 1, dfs_file_size (file) - 1, &err), 1);
    WANT (dfs_rename (dfs, other, path, false, &err), 0);
    want ("refresh", dfs_file_refresh (file, &err) >= 0, true);
    WANT (dfs_file_read (file, last + 1, 1, dfs_file_size (file) - 1, &err), 1);
    printf ("%.2s\n", last);
    dfs_file_close (&file);
}

static void log_line (int level, const char *line, void *arg)
{
    (void)arg;
    fprintf (stderr, "# %d %s\n", level, line);
}

int main (int argc, char **argv)
{
    dfs_options_t options = {
        .log = getenv ("MODEL_VERBOSE") ? log_line : NULL,
        .timeout_ms = 120000, /* allows for an election on a busy machine */
    };
    dfs_t *dfs = dfs_open (&options, &err);

    if (!dfs || argc < 3) {
        fprintf (stderr, "%s\n", dfs ? "usage: files PREFIX SEED STEPS" : err.text);
        return 1;
    }
    if (argc == 3 && strcmp (argv[1], "frozen") == 0)
        frozen (dfs, argv[2]);
    else if (argc == 3 && strcmp (argv[1], "awake") == 0)
        awake (dfs, argv[2]);
    else if (argc == 3)
        names (dfs, argv[2]);
    else if (strcmp (argv[1], "many") == 0)
        many (dfs, argv[2], strtoull (argv[3], NULL, 10));
    else if (strcmp (argv[1], "refresh") == 0)
        refresh (dfs, argv[2], argv[3]);
    else if (strcmp (argv[1], "speed") == 0)
        speed (dfs, argv[2], strtoull (argv[3], NULL, 10));
    else {
        model_t model = {.dfs = dfs, .prefix = argv[1]};
        model_run (&model, strtoull (argv[2], NULL, 10), atoi (argv[3]));
    }
    dfs_close (&dfs);
    return 0;
}
