/* SPDX-License-Identifier: MPL-2.0 */
/* Implements dfs_backup, which fetches a metadata backup from the broker part by part.
 * The calling thread writes the file, and syncs it before it reports a version. */
#include "msgs/backup/backup.h"

#include <errno.h>
#include <unistd.h>

#include "client/lib/dfs_past.h"
#include "client/lib/session/client.h"

/* Fetches and writes the next part. Returns 1 if more parts follow, 0 if the backup is
 * up to date, or a negative code. */
static int step (dfs_t *dfs, backup_t *backup, dfs_error_t *err)
{
    SCOPED Dfs__BackupReply *reply = NULL;
    Dfs__Backup request;

    backup_next_request (backup, &request);
    const int rc = client_ask (dfs, &request, &reply, err);
    if (rc < 0)
        return rc;
    const int more = backup_append_reply (backup, reply, err);
    if (more >= 0 && reply->last < request.after)
        return fail (err, DFS_EPRUNED,
                     "the backup has changes that the cluster lacks, as after a "
                     "recovery: make a new full backup");
    return more;
}

/* Makes the written data durable. A pipe cannot be synced, which is not an error. */
static int sync_file (int fd, dfs_error_t *err)
{
    if (fdatasync (fd) == 0 || errno == EINVAL || errno == EROFS)
        return 0;
    return fail_errno (err, "sync");
}

int dfs_backup (dfs_t *dfs, int fd, const dfs_backup_options_t *options,
                uint64_t *version, dfs_error_t *err)
{
    static const dfs_backup_options_t none = {0};
    dfs_error_t ignored;
    int rc = client_check (dfs, err);

    if (rc < 0)
        return rc;
    if (!err)
        err = &ignored;
    if (!options)
        options = &none;
    backup_t *backup = options->add ? backup_resume (fd, err) : backup_new (fd);
    if (!backup)
        return err->code;
    for (;;) {
        while ((rc = step (dfs, backup, err)) > 0)
            ;
        if (rc == 0)
            rc = sync_file (fd, err);
        if (rc < 0)
            break;
        if (version)
            *version = backup_index (backup);
        if (!options->each || options->each (backup_index (backup),
                                             backup_written (backup), options->arg))
            break;
    }
    backup_destroy (&backup);
    return rc;
}
