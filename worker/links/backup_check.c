/* SPDX-License-Identifier: MPL-2.0 */
/* The attributes of a file show most changes without a disk access. */
#include "worker/links/backup_check.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "common/clock.h"
#include "common/io.h"
#include "common/log.h"

#define IDLE_PERIOD (86400 * SEC)

int backup_check_name (const char *path, int fd, uint64_t size, dfs_error_t *err)
{
    struct stat named, opened;

    if (stat (path, &named) < 0 || fstat (fd, &opened) < 0)
        return fail_errno (err, "%s", path);
    if (named.st_ino != opened.st_ino || (uint64_t)named.st_size != size)
        return fail (err, DFS_EDAMAGED, "%s was replaced or truncated", path);
    return DFS_OK;
}

static bool is_due (const backup_check_t *self, const struct stat *now)
{
    return clock_mono () >= self->due || now->st_size != self->seen.st_size ||
           now->st_ctim.tv_sec != self->seen.st_ctim.tv_sec ||
           now->st_ctim.tv_nsec != self->seen.st_ctim.tv_nsec;
}

int backup_check_step (backup_check_t *self, int fd, dfs_error_t *err)
{
    struct stat now;

    if (fstat (fd, &now) < 0)
        return fail_errno (err, "cannot check the backup");
    if (!is_due (self, &now))
        return DFS_OK;
    /* After any change other than an append, the check continues to the end. */
    if (now.st_size <= self->seen.st_size && clock_mono () < self->due)
        *self = (backup_check_t){0};
    self->seen = now;
    const int rc = backup_verify (fd, &self->cursor, (uint64_t)now.st_size,
                                  BACKUP_CHECK_STEP, err);
    if (rc <= 0) {
        self->cursor = (backup_cursor_t){0};
        self->due = rc < 0 ? 0 : clock_mono () + IDLE_PERIOD;
    }
    return rc < 0 ? rc : DFS_OK;
}

int backup_check_previous (backup_check_t *self, const char *path, int current,
                           dfs_error_t *err)
{
    uint64_t ids[2], own[2];
    struct stat now;

    if (stat (path, &now) < 0)
        return errno == ENOENT ? DFS_OK : fail_errno (err, "%s", path);
    if (!is_due (self, &now))
        return DFS_OK;
    if (backup_key_ids (current, ids, err) < 0)
        return err->code;
    const int fd = io_open (path, O_RDONLY, 0, err);
    int rc = fd < 0 ? fd : backup_key_ids (fd, own, err);
    if (rc == DFS_OK)
        rc = memcmp (ids, own, sizeof ids) == 0
                 ? backup_check_step (self, fd, err)
                 : fail (err, DFS_ENOKEY, "the keys of the cluster have changed");
    if (fd >= 0)
        io_close (fd);
    if (rc != DFS_ENOKEY && rc != DFS_EDAMAGED && rc != DFS_EIO)
        return rc;
    log_info ("names_previous_deleted", "path=\"%s\" why=\"%s\"", path, err->text);
    return io_unlink (path, err);
}
