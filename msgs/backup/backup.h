/* SPDX-License-Identifier: MPL-2.0 */
/* Writes and reads metadata backups. A backup holds a base copy of the namespace (the
 * state), followed by the log entries since that copy. Administrators and workers write
 * the same format, and a restore reads it (doc/format/backup.md). In a cluster with
 * a master key, the broker encrypts the pieces, so a writer needs no key. A backup_t
 * belongs to one thread. */
#ifndef MSGS_BACKUP_BACKUP_H
#define MSGS_BACKUP_BACKUP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/error.h"
#include "msgs/control.pb-c.h"
#include "msgs/crypto/key_list.h"

#define BACKUP_PIECE (512 * 1024) /* bytes of state or entries per reply */
/* A restore advances the log index by at least this much. Replicas that workers stored
 * after the backup are thus older than every new entry. */
#define BACKUP_INDEX_JUMP (1ULL << 40)

/* Returns true if a backup up to INDEX has all changes of one up to EARLIER. It may
 * lack some if the cluster was restored in between. */
bool backup_supersedes (uint64_t index, uint64_t earlier);
/* Returns the part of the log index that depends on the INCARNATION. It grows faster
 * than a log does, so a later restore of a backup continues above the log of an earlier
 * one. */
uint64_t backup_index_offset (uint32_t incarnation);

/* --- log entries, packed consecutively --- */

typedef struct backup_entry {
    uint64_t index;
    uint64_t term;
    size_t len; /* 0 if the entry only advances the index */
    const void *data;
} backup_entry_t;

size_t backup_entry_size (size_t len);
/* Packs ENTRY at OUT, and returns the address after it. */
uint8_t *backup_entry_put (uint8_t *out, const backup_entry_t *entry);

/* --- writing: requests to a broker, and its replies --- */

typedef struct backup backup_t;

/* Starts a backup at the current position of FD. The caller still owns FD. */
backup_t *backup_new (int fd);
/* Continues the backup in FD, after truncating any incomplete block that a crash left
 * at its end. */
backup_t *backup_resume (int fd, dfs_error_t *err);
void backup_destroy (backup_t **self_p);
void backup_next_request (const backup_t *self, Dfs__Backup *request);
/* Returns true if REPLY holds the next expected data. A request that was repeated to a
 * slow broker produces two replies. */
bool backup_expects (const backup_t *self, const Dfs__BackupReply *reply);
/* Appends the data in REPLY. Returns 1 if more can be requested at once, 0 if the
 * backup has caught up with the broker, or a negative error code. */
int backup_append_reply (backup_t *self, const Dfs__BackupReply *reply,
                         dfs_error_t *err);
/* Returns the last log index in the backup, or 0 while the state is incomplete. */
uint64_t backup_index (const backup_t *self);
/* Returns the bytes written so far, including those of an incomplete state. */
uint64_t backup_written (const backup_t *self);

/* --- reading --- */

typedef struct backup_head {
    uint8_t cluster_id[16];
    uint64_t index; /* log index of the state */
    uint64_t size;  /* length of the state in bytes */
} backup_head_t;

typedef struct backup_summary {
    backup_head_t head;
    uint64_t index;    /* of the last entry; 0 if the state is incomplete */
    uint64_t end;      /* file offset after the last valid block */
    uint64_t cut;      /* bytes after END, normally from an interrupted write */
    bool damaged;      /* more bytes follow END than one write explains */
    bool encrypted;
    uint8_t chain[32]; /* SHA-256 of the last block's header */
} backup_summary_t;

/* Callbacks for the parts of a backup, which are called in file order and may be NULL.
 * A nonzero result ends backup_read with that result. A head starts the backup again
 * and invalidates all earlier parts. */
typedef struct backup_visitor {
    int (*head) (const backup_head_t *head, void *arg, dfs_error_t *err);
    int (*state) (const void *data, size_t len, void *arg, dfs_error_t *err);
    int (*entry) (const backup_entry_t *entry, void *arg, dfs_error_t *err);
    void *arg;
    /* Master keys or recovery keys for an encrypted backup. If this is NULL, only the
     * checksums and the order of its blocks are checked. */
    const key_list_t *keys;
} backup_visitor_t;

/* Reads FD from its start. Returns DFS_EINVAL if the file is not a backup, and
 * DFS_ENOKEY if the callbacks need a key that the visitor lacks. */
int backup_read (int fd, const backup_visitor_t *visitor, backup_summary_t *found,
                 dfs_error_t *err);

/* The position of a check of the stored blocks, which starts with zeros. */
typedef struct backup_cursor {
    uint64_t at;
    uint8_t chain[32];
} backup_cursor_t;

/* Reads about MAX bytes of the synced file FD from the disk, and advances CURSOR.
 * Returns 0 once intact blocks have led to the offset END, 1 before that, or a negative
 * code. */
int backup_verify (int fd, backup_cursor_t *cursor, uint64_t end, uint64_t max,
                   dfs_error_t *err);
/* Returns the head of the backup in the file PATH, or zeros if that is unreadable. */
backup_head_t backup_head (const char *path);
/* Sets IDS to those of the master key and the recovery key that open the backup FD, or
 * to zeros if it is not encrypted. */
int backup_key_ids (int fd, uint64_t ids[2], dfs_error_t *err);

#endif
