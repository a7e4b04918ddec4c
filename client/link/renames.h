/* SPDX-License-Identifier: MPL-2.0 */
/* Repeats the renames of directories in a mirror, so that a directory keeps its files
 * and its local settings. The history of both clusters identifies the directories, so
 * the module needs no durable state. It runs in the thread of the mirror. */
#ifndef CLIENT_LINK_RENAMES_H
#define CLIENT_LINK_RENAMES_H

#include "client/link/buckets/buckets.h"
#include "client/link/settings.h"

typedef struct link_renames {
    link_buckets_t round; /* first, because its PROGRESS receives this struct */
    const tree_scope_t *scopes;
    size_t n_scopes;
    bool demoted, rebuilt;             /* as in the mirror's record */
    const json_t *holders;             /* as in link_end_unpaired */
    uint64_t from_version, to_version; /* when both trees last matched; 0: unknown */
    uint64_t max_inode;                /* of the source at that time */
    uint64_t last_inode;               /* the same from the record; 0: unknown */
    /* If not 0, the trees may lack a rename since they matched at these versions. */
    uint64_t earlier, to_earlier;
    uint64_t matched_ns; /* the source's time of the oldest version above, or 0 */
    /* Is called with the steps in PASS, before any of them is applied. */
    int (*before_pass) (const struct link_renames *self, dfs_error_t *err);
    /* The other members start zeroed. The caller clears the first four. */
    spool_t changed, successors; /* see file_successors.h; CHANGED is of one plan */
    spool_t origins, moved; /* the former paths by inode, and the new ones by those */
    spool_t tried;          /* the paths that this pass leaves to the next one */
    tree_job_t *pass;
    uint64_t created; /* the new directories, which the next plan lacks */
    bool wanted, done, files_done;
    dfs_error_t failure;
} link_renames_t;

/* Only an outage ends the round, because a file can be copied instead. */
static inline int link_outage (int rc)
{
    return rc < 0 && dfs_error_status (rc) == dfs_error_status (DFS_EUNAVAIL) ? rc : 0;
}

static inline int link_check_canceled (link_renames_t *self, dfs_error_t *err)
{
    return self->round.progress (&(dfs_progress_t){0}, self)
               ? fail (err, DFS_ECANCELED, "canceled")
               : 0;
}

/* Returns true if the source's FILE did not exist when the trees matched. */
static inline bool link_is_new (const link_renames_t *self, const tree_entry_t *file)
{
    return file->inode > (self->last_inode ? self->last_inode : self->max_inode);
}

/* Renames the directories and files that PLAN would create under a new name. Returns 1
 * if PLAN is outdated. The caller must then make a new one, and call the function
 * again. */
int link_renames_apply (link_renames_t *self, const tree_job_t *plan, dfs_error_t *err);
/* Counts the entries that the final PLAN creates, and those among its deletions that
 * return under the same path, or in the copy of a renamed directory. Above the limit of
 * deletions, it also finds moved files. */
int link_renames_count (link_renames_t *self, const tree_job_t *plan, uint64_t *added,
                        uint64_t *kept, dfs_error_t *err);
/* Returns 1 if the histories show that TO is the copy of another entry than FROM. */
int link_renames_took_name (const link_renames_t *self, const tree_entry_t *from,
                            const tree_entry_t *to, dfs_error_t *err);
/* Returns 1 if the source's directory FROM has taken the name of another directory,
 * whose copy is TO. The settings of TO must not apply to the content of FROM. */
int link_renames_is_replaced (const link_renames_t *self, const tree_entry_t *from,
                              const tree_entry_t *to, dfs_error_t *err);
/* Returns 1 if TO may be the copy of another directory than FROM. That also covers an
 * expired history, and a reused name above FROM. */
int link_renames_is_doubtful (const link_renames_t *self, const tree_entry_t *from,
                              const tree_entry_t *to, dfs_error_t *err);
/* Sets *INODE to the entry that had the name of PATH in VERSION, to 0 if there was
 * none, or to UINT64_MAX if the history has expired. The parent may have been renamed
 * since, and the top replaced. NOW is the version of the handle. */
int link_former_inode (const tree_root_t *tree, const char *path, uint64_t version,
                       uint64_t now, uint64_t *inode, dfs_error_t *err);

#endif
