/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the versions of a key when its current file changes, on the storage thread.
 * Every operation that changes the content or the key of a file does this:
 *
 * 1. It calls version_plan among its checks. This writes nothing.
 * 2. It calls version_save before it changes or removes the current file.
 * 3. It calls version_stamp for the new record before storing it, or version_add_marker
 *    if the key has no file afterwards.
 *
 * Outside a tracked bucket, these functions only remove any label and version from the
 * new record. Without versioning, they only label it. They also produce the events of
 * the key (version_event.h), for which a bucket with notification rules has drafts too.
 */
#ifndef BROKER_NAMESPACE_VERSIONS_VERSION_SAVE_H
#define BROKER_NAMESPACE_VERSIONS_VERSION_SAVE_H

#include "broker/namespace/content/page_splice.h"
#include "broker/namespace/versions/version.h"

typedef struct version_change {
    /* The caller may set these fields, and clears the others. */
    const where_t *hint; /* as in version_key_of_place */
    const Dfs__ObjectLock *lock;
    const Dfs__VersionImport *imported;
    const edit_t *edits; /* of an OpWrite */
    size_t n_edits;
    bool draft;
    uint32_t event; /* as in OpCommit */
    Dfs__FileType
        type;      /* of the inode that gets or loses the name; 0: a regular file */
    bool in_place; /* the inode stays, and its content changes */
    bool restores; /* suspension does not apply, and any name is accepted */
    /* version_plan sets these fields. */
    version_key_t key;
    place_t at;
    bool versioned;
    version_t current;  /* a copy of the outgoing record; inode 0: none */
    bool saves;         /* the outgoing version stays, and keeps counting for quotas */
    version_t replaced; /* the hidden version "null" that is deleted; inode 0: none */
    bool older;         /* an imported version is not the newest of its key */
    uint64_t number;    /* of the new version or marker */
    uint64_t dir;       /* the hidden directory of the key, or 0 */
} version_change_t;

/* Returns true if the new version or marker of CHANGE is the version "null". */
bool version_change_is_null (const version_change_t *change);
/* Returns true if REC is a draft with data that the default retention of BUCKET already
 * protects. */
bool version_draft_is_retained (const op_t *op, const tracked_t *bucket,
                                const Dfs__RecInode *rec);
/* Plans a new version or marker for the name or inode AT. It refuses a new name that
 * maps to no key, and returns DFS_EAGAIN if it must wait for the labeling job. */
int version_plan (op_t *op, const place_t *at, version_change_t *change,
                  dfs_error_t *err);
/* Copies the outgoing version to a new hidden inode, and deletes the version that the
 * change replaces. Like the following functions, it never refuses. */
int version_save (op_t *op, version_change_t *change, dfs_error_t *err);
/* Makes REC, in memory, the new version of the file ID with the name AT. This also sets
 * op->result->object. If REC is not a regular file, the key gets a marker instead. */
int version_stamp (op_t *op, const version_change_t *change, const place_t *at,
                   uint64_t id, Dfs__RecInode *rec, dfs_error_t *err);
/* Adds a delete marker as the new version, and sets op->result->object. */
int version_add_marker (op_t *op, version_change_t *change, dfs_error_t *err);
/* Stores REC, the record of the new inode ID, as an import that is not the newest. */
int version_add_older (op_t *op, version_change_t *change, uint64_t id,
                       Dfs__RecInode *rec, dfs_error_t *err);

/* Deletes the hidden VERSION and the hidden directories that it leaves empty. It checks
 * no lock, and promotes no other version. */
int version_remove_hidden (op_t *op, const version_t *version, dfs_error_t *err);
/* Makes REC, in memory, final if it is a draft. The default retention starts. */
void version_end_draft (op_t *op, const tracked_t *bucket, Dfs__RecInode *rec);
/* Makes the draft REC of file ID final, and writes it. The caller ends the session's
 * hold with open_files_end_draft. */
int version_finish_draft (op_t *op, uint64_t id, Dfs__RecInode *rec, dfs_error_t *err);

#endif
