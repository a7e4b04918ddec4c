/* SPDX-License-Identifier: MPL-2.0 */
/* Remembers the closed files that lack data, because a write or the last commit has
 * failed. Many programs ignore these errors, so a later rename, link or fsync reports
 * them. A record is independent of the kernel's caches, and survives a restart. It ends
 * when its file is removed, replaced or rewritten. Any thread may call these functions.
 */
#ifndef CLIENT_MOUNT_STATE_INCOMPLETE_FILES_H
#define CLIENT_MOUNT_STATE_INCOMPLETE_FILES_H

#include "client/mount/state/node_table.h"

typedef struct incomplete_files incomplete_files_t;

enum { ANCESTORS_MAX = 32 }; /* a deeper file counts as below every directory */

typedef struct file_failure {
    int code;
    bool lost;     /* data was discarded after its write had succeeded */
    bool outdated; /* a rewrite has failed, and the old content is intact */
    bool reported; /* a close or an fsync has returned the error */
    bool is_new;   /* the file has no content from an earlier writer */
    uint64_t version, generation; /* of the content that remains; UINT64_MAX: unknown */
} file_failure_t;

/* The operations that rely on the content of a file. */
enum file_use {
    FILE_USE_SYNC,
    FILE_USE_WRITER_SYNC, /* through a writable descriptor */
    FILE_USE_NAME,        /* the file gets a name that was free */
    FILE_USE_REPLACE      /* the file takes the place of another one */
};

incomplete_files_t *incomplete_files_new (dfs_t *dfs, node_table_t *nodes);
void incomplete_files_destroy (incomplete_files_t **self_p);

/* Records FAILURE for NODE. If the table is full, the oldest record ends. */
void incomplete_files_add (incomplete_files_t *self, node_t *node,
                           file_failure_t failure);
void incomplete_files_forget (incomplete_files_t *self, uint64_t inode);
/* Records that a close or an fsync of a writer has reported the failure. */
void incomplete_files_note_reported (incomplete_files_t *self, uint64_t inode);
void incomplete_files_note_read (incomplete_files_t *self, uint64_t inode);

/* Returns the error that forbids USE of the file INODE, or 0. The function sends a
 * request only if the file has a record. */
int incomplete_files_check (incomplete_files_t *self, uint64_t inode, enum file_use use,
                            dfs_error_t *err);
/* Checks FILE_USE_REPLACE for all files that were closed below DIRECTORY. */
int incomplete_files_check_below (incomplete_files_t *self, uint64_t directory,
                                  dfs_error_t *err);

#endif
