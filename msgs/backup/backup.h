/* SPDX-License-Identifier: MPL-2.0 */
/* A backup of a cluster's names: the state of a namespace, and behind it the entries of
 * the log since. The same file is written by administrators, kept on workers, and read
 * by who restores it (doc/format/backup.md). Threads: one owner. */
#ifndef MSGS_BACKUP_BACKUP_H
#define MSGS_BACKUP_BACKUP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/error.h"
#include "msgs/control.pb-c.h"

#define BACKUP_PIECE (512 * 1024) /* of the state, and of entries, in an answer */

/* --- entries, packed one behind the other --- */

typedef struct backup_entry {
    uint64_t index;
    uint64_t term;
    size_t len; /* 0: only the index moves */
    const void *data;
} backup_entry_t;

size_t backup_entry_size (size_t len);
/* Returns the byte behind it. */
uint8_t *backup_entry_put (uint8_t *out, const backup_entry_t *entry);

/* --- writing: what to ask a broker for, and what it answered --- */

typedef struct backup backup_t;

/* Writes to FD from where it stands; FD stays the caller's. */
backup_t *backup_new (int fd);
/* Goes on behind what the file FD holds; what a crash has left at its end is cut off.
 */
backup_t *backup_resume (int fd, dfs_error_t *err);
void backup_destroy (backup_t **self_p);
void backup_ask (const backup_t *self, Dfs__Backup *ask);
/* REPLY is what comes next. Who asks a slow broker twice has two answers. */
bool backup_expects (const backup_t *self, const Dfs__BackupReply *reply);
/* 1: there is more to ask for at once; 0: it holds all that the broker had. */
int backup_take (backup_t *self, const Dfs__BackupReply *reply, dfs_error_t *err);
/* It holds everything up to this log index; 0: the state is not whole yet. */
uint64_t backup_index (const backup_t *self);
/* Bytes written, and those of the state that is on its way. */
uint64_t backup_written (const backup_t *self);

/* --- reading --- */

typedef struct backup_head {
    uint8_t cluster_id[16];
    uint64_t index; /* of the state */
    uint64_t size;  /* of the state */
} backup_head_t;

typedef struct backup_found {
    backup_head_t head;
    uint64_t index;    /* of the last entry; 0: the state is not whole */
    uint64_t end;      /* offset in the file behind what counts */
    uint64_t cut;      /* bytes behind that: a write that a crash cut short... */
    bool damaged;      /* ...or more than that */
    uint8_t chain[32]; /* SHA-256 of the last block */
} backup_found_t;

/* What is done with each part, in order; NULL: nothing. Not 0 ends it with that. A head
 * begins anew: what came before it does not count. */
typedef struct backup_use {
    int (*head) (const backup_head_t *head, void *arg, dfs_error_t *err);
    int (*state) (const void *data, size_t len, void *arg, dfs_error_t *err);
    int (*entry) (const backup_entry_t *entry, void *arg, dfs_error_t *err);
    void *arg;
} backup_use_t;

/* Reads the file FD from its start. DFS_EINVAL: it is none. */
int backup_read (int fd, const backup_use_t *use, backup_found_t *found,
                 dfs_error_t *err);

#endif
