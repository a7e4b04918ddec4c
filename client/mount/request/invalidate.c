/* SPDX-License-Identifier: MPL-2.0 */
/* Notifications that can block in the kernel run as asynchronous tasks. */
#include "client/mount/request/invalidate.h"

#include <stdlib.h>
#include <string.h>

#include "client/mount/request/entry.h"
#include "common/memory.h"

typedef struct drop {
    node_t *node; /* the kernel holds a reference until the reply */
    uint64_t version;
    fuse_req_t req;
    bool has_stat;
    struct stat st;
} drop_t;

void invalidate_attr (mount_t *mount, const node_t *node)
{
    /* The kernel would ignore the reply that it awaits, and check the caller's access
     * against a provisional mode. */
    if (node->id != FUSE_ROOT_ID || shared_header ()->root_sent)
        fuse_lowlevel_notify_inval_inode (mount->session, node->id, -1, 0);
}

static void drop_pages (void *arg)
{
    drop_t *self = arg;
    mount_t *mount = fuse_req_userdata (self->req);

    fuse_lowlevel_notify_inval_inode (mount->session, self->node->id, 0, 0);
    node_table_set_cached (mount->nodes, self->node, self->version);
    if (self->has_stat)
        fuse_reply_attr (self->req, &self->st, 0);
    else
        fuse_reply_err (self->req, 0);
    free (self);
}

void invalidate_pages (node_t *node, uint64_t version, fuse_req_t req,
                       const struct stat *st)
{
    const mount_t *mount = fuse_req_userdata (req);
    drop_t *self = memory_zalloc (sizeof *self);

    *self =
        (drop_t){.node = node, .version = version, .req = req, .has_stat = st != NULL};
    if (st)
        self->st = *st;
    async_tasks_start (mount->tasks, drop_pages, self);
}

file_end_t invalidate_find_end (mount_t *mount, const open_file_t *file)
{
    file_end_t end = {.size = dfs_file_size (file->file)};

    if (end.size <= node_table_least_size (mount->nodes, file->node) ||
        dfs_file_read (file->file, &end.last_byte, 1, end.size - 1, NULL) != 1)
        end.size = 0;
    return end;
}

/* The padding of the old last page must not become data, and a concurrent write may
 * have changed the stored byte. */
void invalidate_extend (mount_t *mount, node_t *node, file_end_t end)
{
    const uint64_t old_size = node_table_least_size (mount->nodes, node);
    struct fuse_bufvec data = FUSE_BUFVEC_INIT (1);

    if (end.size <= old_size)
        return;
    data.buf[0].mem = &end.last_byte;
    fuse_lowlevel_notify_inval_inode (mount->session, node->id, (off_t)old_size, 0);
    if (fuse_lowlevel_notify_store (mount->session, node->id, (off_t)end.size - 1,
                                    &data, 0) == 0)
        node_table_note_write (mount->nodes, node, end.size);
    fuse_lowlevel_notify_inval_inode (mount->session, node->id, (off_t)end.size - 1, 0);
}

typedef struct drop_written {
    node_t *node; /* the kernel holds a reference until the reply */
    off_t offset;
    fuse_req_t req;
    size_t size;
} drop_written_t;

static void drop_written (void *arg)
{
    drop_written_t *self = arg;
    const mount_t *mount = fuse_req_userdata (self->req);

    fuse_lowlevel_notify_inval_inode (mount->session, self->node->id, self->offset, 0);
    self->node->append_length = 0;
    fuse_reply_write (self->req, self->size);
    free (self);
}

void invalidate_written (node_t *node, off_t offset, fuse_req_t req, size_t size)
{
    const mount_t *mount = fuse_req_userdata (req);
    drop_written_t *self = memory_zalloc (sizeof *self);

    *self = (drop_written_t){node, offset, req, size};
    async_tasks_start (mount->tasks, drop_written, self);
}

typedef struct drop_content {
    mount_t *mount;
    fuse_ino_t id;
} drop_content_t;

static void drop_content (void *arg)
{
    drop_content_t *self = arg;

    fuse_lowlevel_notify_inval_inode (self->mount->session, self->id, 0, 0);
    free (self);
}

void invalidate_content (mount_t *mount, const node_t *node)
{
    drop_content_t *self = memory_zalloc (sizeof *self);

    *self = (drop_content_t){mount, node->id};
    invalidate_attr (mount, node);
    async_tasks_start (mount->tasks, drop_content, self);
}

typedef struct drop_name {
    mount_t *mount;
    dfs_at_t at;
} drop_name_t;

void invalidate_entry (mount_t *mount, dfs_at_t at)
{
    node_t *parent = node_table_find (mount->nodes, at.inode);

    if (parent) {
        fuse_lowlevel_notify_inval_entry (mount->session, parent->id, at.path,
                                          strlen (at.path));
        node_table_put (mount->nodes, parent, 1);
    }
}

static void drop_name (void *arg)
{
    drop_name_t *self = arg;

    invalidate_entry (self->mount, self->at);
    free ((char *)(uintptr_t)self->at.path);
    free (self);
}

void invalidate_name (mount_t *mount, dfs_at_t former)
{
    drop_name_t *self = memory_zalloc (sizeof *self);

    *self = (drop_name_t){mount, former};
    name_cache_invalidate_name (mount->name_cache, former);
    async_tasks_start (mount->tasks, drop_name, self);
}
