/* SPDX-License-Identifier: MPL-2.0 */
/* Streams a range of an open file to a callback. It uses the download engine, which
 * keeps many pieces in flight and verifies whole chunks. All data comes from one
 * committed version. Any thread may call dfs_file_pass. */
#include <stdlib.h>

#include "client/lib/file/file.h"
#include "common/memory.h"

#define SHORT_READ (256 * 1024) /* a range up to this size is read into one buffer */

static int current_version (dfs_file_t *self, file_version_t *version, dfs_error_t *err)
{
    int rc = 0;

    for (;;) {
        pthread_mutex_lock (&self->lock);
        file_version (self, version);
        pthread_mutex_unlock (&self->lock);
        if (version->handle_len > 0 || rc < 0)
            return rc;
        rc = file_reload (self, err);
    }
}

static int pass_range (dfs_file_t *self, call_t *call, const file_version_t *version,
                       uint64_t len, uint64_t offset, dfs_take_f *take, void *arg,
                       dfs_error_t *err)
{
    void *data = len <= SHORT_READ ? memory_alloc (len) : NULL;
    const file_sink_t to = {
        .buf = data, .take = len <= SHORT_READ ? NULL : take, .arg = arg};
    extents_t cached = {0};

    pthread_mutex_lock (&self->lock);
    if (version->layout == self->attr.layout)
        extents_copy (&self->extents, offset, offset + len, &cached);
    pthread_mutex_unlock (&self->lock);
    bool filled = data && file_read_cached (self, &cached, data, len, offset) == len;
    int rc = filled ? 0
                    : file_read_range (call, self->path, self->inode, version, &cached,
                                       to, len, offset, NULL, err);
    if (data && rc == 0 && take (data, len, arg) != 0)
        rc = fail (err, DFS_ECANCELED, "canceled");
    free (data);
    extents_clear (&cached);
    return rc;
}

int64_t dfs_file_pass (dfs_file_t *self, uint64_t len, uint64_t offset,
                       dfs_take_f *take, void *arg, dfs_error_t *err)
{
    file_version_t version;
    call_t call;
    int rc = call_begin (&call, self->dfs, err);

    if (rc < 0)
        return rc;
    rc = self->writable ? dfs_file_sync (self, NULL, err) : 0;
    if (rc == 0)
        rc = current_version (self, &version, err);
    if (rc == 0) {
        uint64_t left = offset < version.size ? version.size - offset : 0;
        len = len < left ? len : left;
    }
    if (rc == 0 && len > 0)
        rc = pass_range (self, &call, &version, len, offset, take, arg, err);
    call_end (&call);
    return rc < 0 ? rc : (int64_t)len;
}
