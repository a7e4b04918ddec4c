/* SPDX-License-Identifier: MPL-2.0 */
/* Each open renders the metrics in the Prometheus text format. */
#include "client/mount/handlers/stats.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/mount/request/entry.h"
#include "common/memory.h"
#include "common/metrics/metrics.h"
#include "common/units.h"

#define NAME  ".dfs-stats"
#define INODE ((ino_t)TIME_ID_AT_DIR << TIME_ID_SHIFT)

static struct fuse_lowlevel_ops next_ops; /* the handlers for all other nodes */

/* The content of the file at the time of the open. */
typedef struct text {
    char *data;
    size_t len;
} text_t;

void *stats_render (const mount_t *mount)
{
    text_t *text = memory_zalloc (sizeof *text);
    const mount_counters_t *counters = &mount->counters;
    FILE *file = open_memstream (&text->data, &text->len);

    assert (file);
    metrics_single (file, &metric_dfs_mount_requests_total, (double)counters->requests);
    metrics_single (file, &metric_dfs_mount_request_seconds_total,
                    (double)counters->ns / (double)SEC);
    metrics_single (file, &metric_dfs_mount_failures_total, (double)counters->failures);
    metrics_single (file, &metric_dfs_mount_read_bytes_total, (double)counters->read);
    metrics_single (file, &metric_dfs_mount_written_bytes_total,
                    (double)counters->written);
    metrics_single (file, &metric_dfs_mount_names_known_total,
                    (double)counters->name_cache_hits);
    metrics_single (file, &metric_dfs_mount_changes_received_total,
                    (double)counters->changed_inodes);
    metrics_process (file);
    fclose (file);
    return text;
}

/* The file's node is the .at of inode 0, which belongs to no directory. It is therefore
 * read-only. */
static const node_origin_t origin = {.time_id = TIME_ID_AT_DIR};

static bool is_stats (fuse_req_t req, fuse_ino_t id)
{
    return node_of (fuse_req_userdata (req), id)->inode == 0;
}

static struct stat attributes (void)
{
    return (struct stat){.st_ino = INODE, .st_mode = S_IFREG | 0444, .st_nlink = 1};
}

static void stats_lookup (fuse_req_t req, fuse_ino_t parent, const char *name)
{
    if (parent != FUSE_ROOT_ID || strcmp (name, NAME) != 0) {
        next_ops.lookup (req, parent, name);
        return;
    }
    mount_t *mount = fuse_req_userdata (req);
    node_t *node = node_table_get_history (mount->nodes, 0, origin,
                                           node_table_root (mount->nodes), "");
    struct fuse_entry_param entry = {
        .ino = node->id, .generation = node->epoch, .attr = attributes ()};
    if (fuse_reply_entry (req, &entry) < 0)
        node_table_put (mount->nodes, node, 1);
}

static void stats_getattr (fuse_req_t req, fuse_ino_t node, struct fuse_file_info *fi)
{
    struct stat st = attributes ();

    if (is_stats (req, node))
        fuse_reply_attr (req, &st, 0);
    else
        next_ops.getattr (req, node, fi);
}

static void stats_open (fuse_req_t req, fuse_ino_t node, struct fuse_file_info *fi)
{
    if (!is_stats (req, node)) {
        next_ops.open (req, node, fi);
        return;
    }
    if ((fi->flags & O_ACCMODE) != O_RDONLY) {
        fuse_reply_err (req, EROFS);
        return;
    }
    fi->fh = handles_add (
        (saved_handle_t){.kind = HANDLE_STATS,
                         .node = node,
                         .object = stats_render (fuse_req_userdata (req))});
    fi->direct_io = 1; /* the size is not known in advance */
    fuse_reply_open (req, fi);
}

static void stats_read (fuse_req_t req, fuse_ino_t node, size_t size, off_t offset,
                        struct fuse_file_info *fi)
{
    if (!is_stats (req, node)) {
        next_ops.read (req, node, size, offset, fi);
        return;
    }
    const text_t *text = handles_get (fi->fh)->object;
    size_t from = (size_t)offset < text->len ? (size_t)offset : text->len;
    /* Another thread can release the handle before the reply has returned. */
    char *part = memory_strndup (text->data + from, size);
    fuse_reply_buf (req, part, strlen (part));
    free (part);
}

static void stats_lseek (fuse_req_t req, fuse_ino_t node, off_t offset, int whence,
                         struct fuse_file_info *fi)
{
    if (is_stats (req, node))
        fuse_reply_err (req, EINVAL);
    else
        next_ops.lseek (req, node, offset, whence, fi);
}

static void stats_release (fuse_req_t req, fuse_ino_t node, struct fuse_file_info *fi)
{
    if (!is_stats (req, node)) {
        next_ops.release (req, node, fi);
        return;
    }
    text_t *text = handles_get (fi->fh)->object;
    free (text->data);
    free (text);
    fuse_reply_err (req, 0);
}

void stats_register (struct fuse_lowlevel_ops *ops)
{
    next_ops = *ops;
    ops->lookup = stats_lookup;
    ops->getattr = stats_getattr;
    ops->open = stats_open;
    ops->read = stats_read;
    ops->lseek = stats_lseek;
    ops->release = stats_release;
}
