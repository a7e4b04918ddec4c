/* SPDX-License-Identifier: MPL-2.0 */
/* Reads and changes the attributes of open files. Where possible, a change joins the
 * file's next commit. Any thread may call these functions. */
#include <sys/stat.h>
#include <unistd.h>

#include "client/lib/file/file.h"
#include "client/lib/internal.h"
#include "common/clock.h"

int dfs_file_stat (dfs_file_t *self, dfs_attr_t *attr, dfs_error_t *err)
{
    int rc = client_check (self->dfs, err);

    if (rc < 0)
        return rc;
    pthread_mutex_lock (&self->lock);
    *attr = self->attr;
    attr->size = overlay_size (&self->sending, file_base_size (self));
    attr->size = overlay_size (&self->dirty, attr->size);
    attr->hole_bytes = file_hole_bytes (self, attr->size);
    int fields = self->set_fields | self->sent_fields;
    if (fields && self->changed_ns > attr->ctime_ns)
        attr->ctime_ns = self->changed_ns;
    if (fields & DFS_ATTR_MODE)
        attr->mode = (attr->mode & S_IFMT) | (self->set.mode & 07777);
    if (fields & DFS_ATTR_UID)
        attr->uid = self->set.uid;
    if (fields & DFS_ATTR_GID)
        attr->gid = self->set.gid;
    if (fields & DFS_ATTR_MTIME)
        attr->mtime_ns = self->set.mtime_ns;
    if (fields & DFS_ATTR_ATIME)
        attr->atime_ns = self->set.atime_ns;
    pthread_mutex_unlock (&self->lock);
    return 0;
}

/* Returns true if FIELDS of TO only repeat the mode or owner with which the file was
 * just created, as rsync and SQLite do. The caller holds the lock. */
static bool repeats_creation (const dfs_file_t *self, const dfs_attr_t *to, int fields)
{
    const dfs_attr_t *old = &self->attr;
    const int same = (to->mode == (old->mode & 07777) ? DFS_ATTR_MODE : 0) |
                     (to->uid == old->uid ? DFS_ATTR_UID : 0) |
                     (to->gid == old->gid ? DFS_ATTR_GID : 0);

    return self->just_created && self->writable && !(old->mode & (S_ISUID | S_ISGID)) &&
           !(fields & ~(same | DFS_ATTR_CLEAR_SETID));
}

/* If the file has uncommitted changes, or the attributes change nothing, saves them for
 * the next commit and returns true. */
static bool defer_setattr (dfs_file_t *self, const dfs_attr_t *attr, int fields)
{
    pthread_mutex_lock (&self->lock);
    bool defer = self->committing || !overlay_is_empty (&self->dirty) ||
                 fields == DFS_ATTR_CLEAR_SETID;
    if (!defer && repeats_creation (self, attr, fields)) {
        defer = true;
        self->writer = client_caller ();
    }
    if (fields & DFS_ATTR_MODE)
        self->set_fields &= ~DFS_ATTR_CLEAR_SETID;
    if (defer && (fields & DFS_ATTR_MODE))
        self->set.mode = attr->mode;
    if (defer && (fields & DFS_ATTR_UID))
        self->set.uid = attr->uid;
    if (defer && (fields & DFS_ATTR_GID))
        self->set.gid = attr->gid;
    if (defer && (fields & DFS_ATTR_MTIME))
        self->set.mtime_ns = attr->mtime_ns;
    if (defer && (fields & DFS_ATTR_ATIME))
        self->set.atime_ns = attr->atime_ns;
    if (defer) {
        self->set_fields |= fields;
        self->changed_ns = (int64_t)clock_wall ();
    }
    pthread_mutex_unlock (&self->lock);
    return defer;
}

/* A commit skips an owner that the key may not store, so a new owner does not wait for
 * it. A file without a stored owner already belongs to the local user. */
static int chown_before_commit (dfs_file_t *self, dfs_attr_t to, int fields,
                                dfs_error_t *err)
{
    dfs_attr_t old;
    int rc = dfs_file_stat (self, &old, err);

    if (rc < 0)
        return rc;
    if (!(fields & DFS_ATTR_UID &&
          to.uid != (old.uid == UINT32_MAX ? getuid () : old.uid)) &&
        !(fields & DFS_ATTR_GID &&
          to.gid != (old.gid == UINT32_MAX ? getgid () : old.gid)))
        return 0;
    pthread_mutex_lock (&self->lock);
    const bool dirty = self->committing || !overlay_is_empty (&self->dirty);
    pthread_mutex_unlock (&self->lock);
    to.mode &= old.mode & ~(uint32_t)(S_ISUID | S_ISGID);
    fields &= DFS_ATTR_UID | DFS_ATTR_GID | DFS_ATTR_MODE;
    return dirty ? dfs_at_setattr (self->dfs, (dfs_at_t){self->inode, ""}, &to, fields,
                                   NULL, err)
                 : 0;
}

bool file_has_saved_attributes (dfs_file_t *self)
{
    pthread_mutex_lock (&self->lock);
    const bool any = self->set_fields & ~DFS_ATTR_CLEAR_SETID;
    pthread_mutex_unlock (&self->lock);
    return any;
}

int dfs_file_setattr (dfs_file_t *self, const dfs_attr_t *attr, int fields,
                      dfs_error_t *err)
{
    dfs_attr_t after;
    if (fields & DFS_ATTR_SIZE) {
        int rc = dfs_file_truncate (self, attr->size, err);
        if (rc < 0)
            return rc;
    }
    fields &= ~DFS_ATTR_SIZE;
    int rc = chown_before_commit (self, *attr, fields, err);
    if (rc < 0 || fields == 0 || defer_setattr (self, attr, fields))
        return rc;
    /* Attributes that were saved earlier must not overwrite these later. */
    if (file_has_saved_attributes (self) && (rc = file_commit (self, false, err)) < 0)
        return rc;
    rc = dfs_at_setattr (self->dfs, (dfs_at_t){self->inode, ""}, attr, fields, &after,
                         err);
    pthread_mutex_lock (&self->lock);
    if (rc == 0 && after.layout == self->attr.layout)
        self->attr = after;
    pthread_mutex_unlock (&self->lock);
    return rc;
}
