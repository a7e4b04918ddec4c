/* SPDX-License-Identifier: MPL-2.0 */
/* Lists directories of the live tree and of the history, in the FUSE threads. An offset
 * is the number that a name received when it was first returned
 * (state/readdir_index.h), and it keeps that meaning until the directory is rewound. No
 * name is therefore skipped or repeated when other names are created or removed.
 *
 * The upper bits of an offset hold the tag of the name (state/offset_names.h). Another
 * descriptor, even on another machine, can therefore continue after that name. */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/mount/handlers/handlers.h"
#include "client/mount/handlers/readdir_cursor.h"
#include "client/mount/request/caller.h"
#include "client/mount/request/entry.h"
#include "client/mount/request/hidden_ids.h"
#include "client/mount/request/history_access.h"
#include "client/mount/request/history_reader.h"
#include "client/mount/request/request.h"
#include "client/mount/request/verdicts.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/units.h"

#define DOT_ENTRIES 2 /* . and .. precede the numbered names */
#define TAG_SHIFT   31

/* A reply that is being filled. */
typedef struct reply {
    bool plus;
    bool first;    /* it starts the listing */
    bool sees_all; /* the result of verdicts_enter */
    char *buf;
    size_t size, len;
    node_t **nodes; /* each holds a reference for the kernel */
    size_t n_nodes, cap_nodes;
} reply_t;

/* --- offsets --- */

static void restart (dir_t *self)
{
    dfs_dir_close (&self->cursor);
    readdir_index_destroy (&self->name_index);
    self->name_index = readdir_index_new ();
    listings_release (&self->cached);
    self->base = self->misses = 0;
    self->adopted = self->resumed = false;
}

/* Returns the offset that follows self->entry. */
static uint64_t next_offset (const request_t *request, const dir_t *self)
{
    offset_names_t *names = request->mount->offset_names;
    const uint64_t tag =
        names && request->node->origin.time_id != TIME_ID_AT_DIR
            ? offset_names_add (names, request->node->inode, self->entry->path)
            : 0;

    return tag << TAG_SHIFT |
           (DOT_ENTRIES + self->base + self->next) % (1U << TAG_SHIFT);
}

/* Sets *NAME to an owned copy of the name with TAG, or to NULL if it is unknown. */
static int find_tag (request_t *request, dfs_t *dfs, uint32_t tag, char **name)
{
    const dfs_entry_t *entry;
    int rc = 0;

    *name = offset_names_find (request->mount->offset_names, request->node->inode, tag);
    if (*name)
        return 0;
    dfs_dir_t *dir = dfs_dir_open (dfs, at_name (request->node, ""),
                                   &(dfs_dir_options_t){.basic = true}, &request->err);
    if (!dir)
        return request->err.code;
    while (!*name && (rc = dfs_dir_read (dir, &entry, &request->err)) > 0)
        if (offset_names_tag (entry->path) == tag)
            *name = memory_strdup (entry->path);
    dfs_dir_close (&dir);
    return rc < 0 ? rc : 0;
}

/* Sets *NUMBER to the number of the first name after OFFSET. If the name of a foreign
 * offset is unknown, the listing starts again, because it must not skip a name. */
static int resolve_offset (request_t *request, dir_t *self, dfs_t *dfs, uint64_t offset,
                           uint64_t *number)
{
    const uint32_t tag = (uint32_t)(offset >> TAG_SHIFT);
    const uint64_t position = (offset - DOT_ENTRIES) % (1U << TAG_SHIFT);
    char *name;

    if (!request->mount->offset_names ||
        request->node->origin.time_id == TIME_ID_AT_DIR) {
        *number = offset - DOT_ENTRIES;
        /* Counting the names again would skip some after a removal. */
        return self->resumed && *number > 0 && !request->node->origin.time_id ? DFS_EIO
                                                                              : 0;
    }
    if (tag == 0) { /* the offset follows .., or no mount has issued it */
        if (self->adopted)
            restart (self);
        *number = 0;
        return 0;
    }
    *number = position - self->base;
    const char *own = *number - 1 < readdir_index_count (self->name_index)
                          ? readdir_index_get (self->name_index, *number - 1)
                          : NULL;
    if (own && offset_names_tag (own) == tag)
        return 0;
    restart (self);
    int rc = find_tag (request, dfs, tag, &name);
    *number = self->adopted = name != NULL;
    if (name) {
        readdir_index_add (self->name_index, name);
        self->base = position - 1;
    }
    free (name);
    return rc;
}

/* --- opening and closing --- */

static void add_name (dir_t *self, const char *name)
{
    ARRAY_GROW (self->snapshots, self->cap_snapshots, self->n_snapshots);
    self->snapshots[self->n_snapshots++] =
        (dfs_entry_t){.path = memory_strdup (name), .attr = {.mode = S_IFDIR | 0555}};
}

static int add_snapshot (const dfs_snapshot_t *snapshot, void *self)
{
    add_name (self, snapshot->name);
    return 0;
}

/* Several snapshots can have the same time. */
static int add_snapshot_time (const dfs_snapshot_t *snapshot, void *arg)
{
    dir_t *self = arg;
    const uint64_t second = snapshot->time_ns / SEC;
    char name[GMT_NAME_SIZE];

    history_reader_gmt_name (snapshot, name);
    for (size_t i = self->n_snapshots; second <= self->latest_second && i-- > 0;)
        if (strcmp (self->snapshots[i].path, name) == 0)
            return 0;
    if (second > self->latest_second)
        self->latest_second = second;
    add_name (self, name);
    return 0;
}

static void free_dir (dir_t *self)
{
    dfs_dir_close (&self->cursor);
    readdir_index_destroy (&self->name_index);
    for (size_t i = 0; i < self->n_snapshots; i++)
        free ((char *)(uintptr_t)self->snapshots[i].path);
    free (self->snapshots);
    listings_release (&self->fetched);
    listings_release (&self->cached);
    pthread_mutex_destroy (&self->lock);
    free (self);
}

int readdir_open_handle (request_t *request, bool resumed, void **object)
{
    dir_t *self = *object = memory_zalloc (sizeof *self);
    dfs_t *dfs;
    int rc = 0;

    self->resumed = resumed;
    pthread_mutex_init (&self->lock, NULL);
    self->name_index = readdir_index_new ();
    if (request->node->origin.time_id == TIME_ID_AT_DIR &&
        (rc = history_reader_acquire (request, request->node->origin, &dfs)) == 0) {
        rc = dfs_snapshots (
            dfs, request->mount->gmt_names ? add_snapshot_time : add_snapshot, self,
            &request->err);
        history_reader_release (request, dfs);
    }
    if (rc < 0)
        free_dir (self);
    return rc;
}

static void do_opendir (fuse_req_t req, fuse_ino_t id, struct fuse_file_info *fi)
{
    request_t request;
    void *self = NULL;

    request_begin (&request, req, id);
    int rc = history_access_check (&request, S_IROTH);
    if (rc == 0 && !request.mount->ganesha) /* which opens a directory to stat it */
        rc = verdicts_require (&request, request.uid, DFS_CALLER_READ);
    /* The list of network file systems in updatedb.conf lacks dfs, and belongs to
     * another package. updatedb skips a directory that it cannot open. */
    if (id == FUSE_ROOT_ID && !request.mount->indexed &&
        caller_is_program (request.caller, "updatedb"))
        rc = DFS_EPERM;
    /* nfs-ganesha opens the mount point before it exports a directory of the mount. */
    if (id == FUSE_ROOT_ID && !request.mount->ganesha && fuse_req_ctx (req)->uid == 0 &&
        caller_is_program (request.caller, "ganesha")) {
        request.mount->ganesha = shared_header ()->ganesha = true;
        dfs_accept_early_replies (request.mount->dfs, false);
        log_warn ("option_enabled",
                  "option=ganesha reason=\"nfs-ganesha has opened the mount\"");
    }
    if (rc < 0 || (rc = readdir_open_handle (&request, false, &self)) < 0) {
        request_reply (&request, rc);
        return;
    }
    fi->fh = handles_add (
        (saved_handle_t){.kind = HANDLE_DIRECTORY, .node = id, .object = self});
    request_end (&request);
    if (fuse_reply_open (req, fi) < 0) { /* the kernel will not release it */
        shared_free (handles_get (fi->fh));
        free_dir (self);
    }
}

static void do_releasedir (fuse_req_t req, fuse_ino_t id, struct fuse_file_info *fi)
{
    node_t *node = node_of (fuse_req_userdata (req), id);

    if (node->lister_fh == fi->fh)
        node->lister = 0;
    free_dir (handles_get (fi->fh)->object);
    fuse_reply_err (req, 0);
}

/* --- the reply --- */

/* Completes ATTR of NAME. Returns its age, or UINT64_MAX if it is unknown. After the
 * first reply, the kernel asks for attributes only if programs use them. If many of
 * those are unknown, the brokers supply the rest of the listing. */
static uint64_t recall_attr (const request_t *request, dir_t *self,
                             const reply_t *reply, const char *name, dfs_attr_t *attr)
{
    name_cache_t *cache = request->mount->name_cache;

    if (!self->cached) /* the cursor shows the time at which it was opened */
        return name_cache_is_unchanged (cache, &self->stamp, request->node->inode,
                                        attr->inode)
                   ? 0
                   : clock_mono () - self->stamp.at;
    const uint64_t age = name_cache_find (cache, at_name (request->node, name), attr);
    self->misses += age == UINT64_MAX && !reply->first;
    return age;
}

/* Fills ENTRY for the kernel's caches, and returns a reference to its node. */
static node_t *make_entry (const request_t *request, const dir_t *self,
                           const char *name, const dfs_attr_t *attr, uint64_t age,
                           struct fuse_entry_param *entry)
{
    mount_t *mount = request->mount;

    if (request->node->origin.time_id != 0)
        return entry_fill_history (mount, request->node, name, request->node->origin,
                                   attr, entry);
    entry_fill (mount, at_name (request->node, name), *attr,
                age < mount->cache_ns ? mount->cache_ns - age : 0, entry);
    node_t *node = node_of (mount, entry->ino);
    if (mount->backup && self->entry->target) /* which saves a request for readlink */
        node_table_symlink_target (mount->nodes, node, self->entry->target);
    return node;
}

/* Adds an entry whose successor has the offset NEXT. Returns false if it does not fit.
 */
static bool add_entry (request_t *request, dir_t *self, reply_t *reply,
                       const char *name, const dfs_attr_t *attr, uint64_t next)
{
    struct fuse_entry_param entry = {0};
    char *at = reply->buf + reply->len;
    size_t len = reply->plus
                     ? fuse_add_direntry_plus (request->req, NULL, 0, name, &entry, 0)
                     : fuse_add_direntry (request->req, NULL, 0, name, NULL, 0);

    if (len > reply->size - reply->len)
        return false;
    dfs_attr_t full = *attr;
    /* The kernel already knows . and .., and looks up snapshots separately. */
    const uint64_t age = reply->plus && next > DOT_ENTRIES && attr->inode != 0
                             ? recall_attr (request, self, reply, name, &full)
                             : UINT64_MAX;
    if (age != UINT64_MAX) {
        ARRAY_GROW (reply->nodes, reply->cap_nodes, reply->n_nodes);
        reply->nodes[reply->n_nodes++] =
            make_entry (request, self, name, &full, age, &entry);
    } else if (request->node->origin.time_id != 0)
        entry_fill_history_stat (request->mount, request->node->origin, attr,
                                 &entry.attr);
    else
        entry_fill_stat (request->mount, attr, &entry.attr);
    if (reply->plus)
        fuse_add_direntry_plus (request->req, at, len, name, &entry, (off_t)next);
    else
        fuse_add_direntry (request->req, at, len, name, &entry.attr, (off_t)next);
    reply->len += len;
    return true;
}

/* Fills REPLY with the entries from OFFSET on. Returns 0, or the error that ended the
 * listing. */
static int fill_reply (request_t *request, dir_t *self, dfs_t *dfs, reply_t *reply,
                       uint64_t offset)
{
    const dfs_attr_t dot_attr = {.mode = S_IFDIR, .inode = request->node->inode};

    for (; offset < DOT_ENTRIES; offset++)
        if (!add_entry (request, self, reply, offset == 0 ? "." : "..", &dot_attr,
                        offset + 1))
            return 0;
    uint64_t number;
    int rc = resolve_offset (request, self, dfs, offset, &number);
    if (rc < 0)
        return rc;
    for (;; number = self->next) {
        rc = readdir_find_entry (request, self, dfs, number);
        if (rc <= 0)
            return rc;
        const dfs_entry_t *entry = self->entry;
        if (!reply->sees_all)
            rc = S_ISDIR (entry->attr.mode)
                     ? verdicts_require_name (request, dfs, entry->path)
                     : DFS_EPERM;
        if (rc == DFS_EPERM)
            continue;
        if (rc < 0)
            return rc;
        const unsigned time_id = request->node->origin.time_id;
        if (time_id == 0 && !self->cached)
            name_cache_add (request->mount->name_cache, &self->stamp,
                            at_name (request->node, entry->path), &entry->attr);
        else if (time_id != 0 && time_id != TIME_ID_AT_DIR)
            history_reader_remember (request, entry->path, &entry->attr);
        if (!add_entry (request, self, reply, entry->path, &entry->attr,
                        next_offset (request, self)))
            return 0;
    }
}

static void read_dir (fuse_req_t req, fuse_ino_t id, size_t size, off_t offset,
                      struct fuse_file_info *fi, bool plus)
{
    request_t request;
    dir_t *self = handles_get (fi->fh)->object;
    reply_t reply = {
        .plus = plus, .first = offset == 0, .buf = memory_alloc (size), .size = size};
    dfs_t *dfs;

    request_begin (&request, req, id);
    if (request.mount->ganesha && caller_is_ganesha (request.caller)) {
        request.node->lister_fh = fi->fh;
        request.node->lister = request.caller;
    }
    if (offset == 0)
        hidden_ids_note_source (&request);
    pthread_mutex_lock (&self->lock);
    if (offset == 0) /* rewinddir starts a new listing */
        restart (self);
    int rc = verdicts_require (&request, request.uid, DFS_CALLER_READ);
    if (rc == 0)
        rc = verdicts_enter (&request);
    reply.sees_all = rc > 0;
    if (rc >= 0 &&
        (rc = history_reader_acquire (&request, request.node->origin, &dfs)) == 0) {
        rc = fill_reply (&request, self, dfs, &reply, (uint64_t)offset);
        history_reader_release (&request, dfs);
    }
    pthread_mutex_unlock (&self->lock);
    request_end (&request);
    if (rc < 0 && reply.len == 0)
        request_reply (&request, rc);
    else if (fuse_reply_buf (req, reply.buf, reply.len) < 0)
        for (size_t i = 0; i < reply.n_nodes; i++)
            node_table_put (request.mount->nodes, reply.nodes[i], 1);
    free (reply.nodes);
    free (reply.buf);
}

static void do_readdir (fuse_req_t req, fuse_ino_t id, size_t size, off_t offset,
                        struct fuse_file_info *fi)
{
    read_dir (req, id, size, offset, fi, false);
}

static void do_readdirplus (fuse_req_t req, fuse_ino_t id, size_t size, off_t offset,
                            struct fuse_file_info *fi)
{
    read_dir (req, id, size, offset, fi, true);
}

void readdir_register (struct fuse_lowlevel_ops *ops)
{
    ops->opendir = do_opendir;
    ops->readdir = do_readdir;
    ops->readdirplus = do_readdirplus;
    ops->releasedir = do_releasedir;
}
