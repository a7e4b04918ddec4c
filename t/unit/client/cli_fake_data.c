/* SPDX-License-Identifier: MPL-2.0 */
/* Contents in the fake cluster: put, get, where chunks are. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/lib/internal.h"
#include "t/unit/client/cli_fake_private.h"

/* Copies the LENGTH bytes at OFFSET; negative errno. */
static int64_t copy (int in, int out, uint64_t offset, uint64_t length)
{
    char buf[65536];
    uint64_t done = 0;
    if (offset && lseek (in, (off_t)offset, SEEK_SET) < 0)
        return -errno;
    while (done < length) {
        size_t want = length - done < sizeof buf ? (size_t)(length - done) : sizeof buf;
        ssize_t n = read (in, buf, want);
        if (n == 0)
            break;
        if (n < 0 || write (out, buf, (size_t)n) != n)
            return -errno;
        done += (uint64_t)n;
    }
    return (int64_t)done;
}

static int put_one (dfs_put_item_t *item, int flags)
{
    struct stat s;
    fake_trace ("put %s %s%s%s%s%s", item->source ? item->source : "-", item->dest,
                flags & DFS_PUT_CREATE ? " create" : "",
                flags & DFS_PUT_REPLACE ? " replace" : "",
                flags & DFS_PUT_APPEND ? " append" : "",
                flags & DFS_PUT_PARENTS ? " parents" : "");
    bool there = stat (fake_path (item->dest), &s) == 0;
    if (there && S_ISDIR (s.st_mode))
        return fail (&item->error, DFS_EISDIR, "is a directory");
    if (there && !(flags & (DFS_PUT_REPLACE | DFS_PUT_APPEND)))
        return fail (&item->error, DFS_EEXIST, "already exists");
    if (!there && !(flags & DFS_PUT_CREATE))
        return fail (&item->error, DFS_ENOENT, "no such file or directory");
    if (item->if_version && item->if_version != VERSION)
        return fail (&item->error, DFS_ECONFLICT, "has version %d", VERSION);
    if (flags & DFS_PUT_PARENTS)
        fake_parents (item->dest);
    int in = item->source ? open (item->source, O_RDONLY) : item->fd;
    if (in < 0)
        return fake_errno (&item->error, item->source);
    int mode = flags & DFS_PUT_APPEND ? O_APPEND : O_TRUNC;
    int out = open (fake_path (item->dest), O_WRONLY | O_CREAT | mode, 0644);
    if (out < 0)
        return fake_errno (&item->error, item->dest);
    int64_t n = copy (in, out, 0, UINT64_MAX);
    fstat (in, &s);
    if (item->source) {
        struct timespec times[2] = {s.st_atim, s.st_mtim};
        fchmod (out, s.st_mode & 07777);
        futimens (out, times);
        close (in);
    }
    close (out);
    item->size = (uint64_t)n;
    item->version = VERSION;
    item->copies = 2;
    return 0;
}

int dfs_put (dfs_t *dfs, dfs_put_item_t *items, size_t n,
             const dfs_put_options_t *options, dfs_error_t *err)
{
    int first = 0;
    (void)dfs;
    for (size_t i = 0; i < n; i++) {
        items[i].code = put_one (&items[i], options->flags);
        if (items[i].code < 0 && first == 0) {
            first = items[i].code;
            *err = items[i].error;
        }
    }
    return first;
}

static int get_one (dfs_get_item_t *item)
{
    struct stat s;
    fake_trace ("get %s %s", item->source, item->dest ? item->dest : "-");
    int in = open (fake_path (item->source), O_RDONLY);
    if (in < 0)
        return fake_errno (&item->error, item->source);
    fstat (in, &s);
    if (S_ISDIR (s.st_mode)) {
        close (in);
        return fail (&item->error, DFS_EISDIR, "is a directory");
    }
    int out =
        item->dest ? open (item->dest, O_WRONLY | O_CREAT | O_TRUNC, 0644) : item->fd;
    if (out < 0)
        return fake_errno (&item->error, item->dest);
    int64_t n = copy (in, out, item->offset, item->length);
    if (item->dest) {
        struct timespec times[2] = {s.st_atim, s.st_mtim};
        fchmod (out, s.st_mode & 07777);
        futimens (out, times);
        close (out);
    }
    close (in);
    item->size = (uint64_t)n;
    return 0;
}

int dfs_get (dfs_t *dfs, dfs_get_item_t *items, size_t n,
             const dfs_get_options_t *options, dfs_error_t *err)
{
    int first = 0;
    (void)dfs;
    (void)options;
    for (size_t i = 0; i < n; i++) {
        items[i].code = get_one (&items[i]);
        if (items[i].code < 0 && first == 0) {
            first = items[i].code;
            *err = items[i].error;
        }
    }
    return first;
}

int dfs_get_memory (dfs_t *dfs, dfs_get_item_t *item, size_t max, void **data,
                    dfs_error_t *err)
{
    const dfs_get_options_t options = {0};
    item->fd = memfd_create ("get", MFD_CLOEXEC);
    int rc = dfs_get (dfs, item, 1, &options, err);
    *data = calloc (1, item->size + 1);
    if (rc == 0 && (item->size > max || pread (item->fd, *data, item->size, 0) < 0))
        rc = fail (err, DFS_ETOOBIG, "%s", item->source);
    close (item->fd);
    return rc;
}

int dfs_put_memory (dfs_t *dfs, dfs_put_item_t *item, const void *data, size_t len,
                    const dfs_put_options_t *options, dfs_error_t *err)
{
    item->fd = memfd_create ("put", MFD_CLOEXEC);
    int rc = pwrite (item->fd, data, len, 0) < 0 ? fail_errno (err, "%s", item->dest)
                                                 : dfs_put (dfs, item, 1, options, err);
    close (item->fd);
    return rc;
}

/* A file called "damaged" has a bad copy, "lonely" one out of reach. */
int dfs_layout (dfs_t *dfs, const char *path, bool verify, dfs_layout_f *each,
                void *arg, dfs_error_t *err)
{
    static const dfs_stored_t stored[2];
    struct stat s;
    (void)dfs;
    if (stat (fake_path (path), &s) < 0)
        return fake_errno (err, path);
    if (S_ISDIR (s.st_mode))
        return fail (err, DFS_EISDIR, "%s: is a directory", path);
    dfs_replica_t replicas[2] = {{.name = "w1", .location = "local/w1", .state = "up"},
                                 {.name = "w2", .location = "local/w2", .state = "up"}};
    dfs_chunk_info_t chunk = {
        .size = (uint64_t)s.st_size, .replicas = replicas, .n_replicas = 2};
    snprintf (chunk.id, sizeof chunk.id, "%064" PRIx64, (uint64_t)s.st_size);
    if (strstr (path, "damaged") && verify)
        replicas[1].code = DFS_EDAMAGED;
    if (strstr (path, "hopeless"))
        replicas[0].code = replicas[1].code = DFS_EDAMAGED;
    if (strstr (path, "lonely"))
        replicas[1].code = DFS_EUNAVAIL;
    if (strstr (path, "stranded")) {
        replicas[0] = (dfs_replica_t){.name = "w1", .state = "dead", .code = DFS_EUNAVAIL};
        replicas[1] = (dfs_replica_t){.name = "w2", .code = DFS_EUNAVAIL};
    }
    replicas[0].worker = 1;
    replicas[1].worker = 2;
    return each (&(dfs_layout_t){.chunk = chunk, .stored = stored}, arg);
}

typedef struct chunk_receiver {
    dfs_chunk_f *each;
    void *arg;
} chunk_receiver_t;

static int pass_chunk (const dfs_layout_t *layout, void *arg)
{
    const chunk_receiver_t *receiver = arg;
    return receiver->each (&layout->chunk, receiver->arg);
}

int dfs_locate (dfs_t *dfs, const char *path, dfs_chunk_f *each, void *arg,
                dfs_error_t *err)
{
    return dfs_layout (dfs, path, false, pass_chunk, &(chunk_receiver_t){each, arg},
                       err);
}

void client_limit_bandwidth (dfs_t *dfs, uint64_t rate)
{
    (void)dfs;
    (void)rate;
}

dfs_file_t *dfs_file_open (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    (void)dfs;
    (void)path;
    fail (err, DFS_EVERSION, "the fake has no open files");
    return NULL;
}

int64_t dfs_file_pass (dfs_file_t *file, uint64_t len, uint64_t offset,
                       dfs_take_f *take, void *arg, dfs_error_t *err)
{
    (void)file;
    (void)len;
    (void)offset;
    (void)take;
    (void)arg;
    return fail (err, DFS_EVERSION, "the fake has no open files");
}

struct dfs_upload {
    dfs_t *dfs;
    dfs_put_item_t item;
    dfs_put_options_t options;
};

dfs_upload_t *dfs_upload_start (dfs_t *dfs, const dfs_put_item_t *item,
                                const dfs_put_options_t *options, dfs_error_t *err)
{
    static dfs_upload_t upload;
    (void)err;
    upload = (dfs_upload_t){dfs, *item, *options};
    upload.item.fd = memfd_create ("upload", MFD_CLOEXEC);
    return &upload;
}

int dfs_upload_xattr (dfs_upload_t *upload, const char *name, const void *value,
                      size_t size, dfs_error_t *err)
{
    (void)upload, (void)name, (void)value, (void)size, (void)err;
    return 0;
}

int dfs_upload_write (dfs_upload_t *upload, const void *data, size_t len,
                      dfs_error_t *err)
{
    return write (upload->item.fd, data, len) < 0 ? fail_errno (err, "upload") : 0;
}

int dfs_upload_commit (dfs_upload_t **upload_p, dfs_put_item_t *result,
                       dfs_error_t *err)
{
    *result = (*upload_p)->item;
    lseek (result->fd, 0, SEEK_SET);
    int rc = dfs_put ((*upload_p)->dfs, result, 1, &(*upload_p)->options, err);
    dfs_upload_discard (upload_p);
    return rc;
}

void dfs_upload_discard (dfs_upload_t **upload_p)
{
    if (*upload_p)
        close ((*upload_p)->item.fd);
    *upload_p = NULL;
}
