/* SPDX-License-Identifier: MPL-2.0 */
/* A file gets set-ID bits only in the request that also sets its owner. */
#include "client/link/attributes.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "client/link/planner/list_stream.h"

/* Sets the attributes of CHANGE that SET selects. */
static int set_fields (dfs_t *dfs, const char *path, const link_change_t *change,
                       int set, dfs_error_t *err)
{
    const dfs_attr_t attr = {.mode = change->mode,
                             .uid = change->uid,
                             .gid = change->gid,
                             .mtime_ns = (int64_t)change->mtime_ns};

    if (set == (DFS_ATTR_MODE | DFS_ATTR_MTIME))
        return dfs_setattr (dfs, path, change->mode, change->mtime_ns, err);
    return set ? dfs_at_setattr (dfs, (dfs_at_t){0, path}, &attr, set, NULL, err) : 0;
}

/* A listing reports a missing uid or gid as 0. A set-ID program or a device without an
 * owner must not become root's, so this function corrects CHANGE from the source. */
static int limit_privileges (const link_tree_t *from, dfs_t *dfs, const char *path,
                             link_change_t *change, dfs_error_t *err)
{
    dfs_attr_t source, dest;
    char *source_path = link_path_join (from->path, change->path);
    int rc = dfs_at_stat (from->dfs, (dfs_at_t){0, source_path}, false, &source, err);

    free (source_path);
    if (rc == 0)
        rc = dfs_at_stat (dfs, (dfs_at_t){0, path}, false, &dest, err);
    if (rc < 0)
        return rc;
    if (source.uid == UINT32_MAX && dest.uid == UINT32_MAX)
        change->set &= ~DFS_ATTR_UID;
    else if (source.uid == UINT32_MAX)
        change->mode &=
            S_ISCHR (source.mode) || S_ISBLK (source.mode) ? S_IRWXU : 01777;
    if (source.gid == UINT32_MAX && dest.gid == UINT32_MAX)
        change->set &= ~DFS_ATTR_GID;
    else if (source.gid == UINT32_MAX)
        change->mode &= ~(uint32_t)S_ISGID;
    if (change->set & (DFS_ATTR_UID | DFS_ATTR_GID))
        change->set |= DFS_ATTR_MODE; /* or the new owner clears the set-ID bits */
    return 0;
}

/* Makes CHANGE, which sets only the owner of the file PATH, also clear the set-ID bits
 * that the source does not have. */
static int clear_old_set_id (dfs_t *dfs, const char *path, link_change_t *change,
                             dfs_error_t *err)
{
    dfs_stat_t st = {0};
    int rc = dfs_stat (dfs, path, false, &st, err);
    const uint32_t extra = st.mode & ~change->mode & MODE_SET_ID;

    if (extra) {
        change->mode = st.mode & ~extra;
        change->set |= DFS_ATTR_MODE;
    }
    dfs_stat_clear (&st);
    return rc;
}

/* As with "cp -p", the owner is skipped if the user may not change it. The set-ID bits
 * are then skipped too. */
int link_set_attributes (const link_tree_t *from, dfs_t *dfs, const char *path,
                         const link_change_t *planned, dfs_error_t *err)
{
    const int owner = DFS_ATTR_UID | DFS_ATTR_GID;
    link_change_t change = *planned;
    const bool privileged =
        change.type == DFS_SPECIAL ||
        (change.type == DFS_FILE && change.mode & (S_ISUID | S_ISGID));
    int rc = 0;

    if (privileged && change.type == DFS_FILE && change.set & DFS_ATTR_MODE)
        change.set |= owner;
    if (privileged)
        rc = limit_privileges (from, dfs, path, &change, err);
    else if (change.type == DFS_FILE && change.set & owner &&
             !(change.set & DFS_ATTR_MODE))
        rc = clear_old_set_id (dfs, path, &change, err);
    if (rc < 0)
        return rc;
    int set = change.set & ~(change.type == DFS_SYMLINK ? DFS_ATTR_MODE : 0);
    rc = set_fields (dfs, path, &change, set, err);
    change.mode &= ~MODE_SET_ID;
    return rc == DFS_EPERM && (set & owner)
               ? set_fields (dfs, path, &change, set & ~owner, err)
               : rc;
}
