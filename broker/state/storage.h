/* SPDX-License-Identifier: MPL-2.0 */
/* Two threads around LMDB, so that no other one ever waits for it: the storage thread
 * owns the namespace, the locations and the core, applies what the journal committed,
 * answers point look-ups and takes workers' changes; the reader thread pages listings
 * out of what is committed. Both take mail and answer by mail (broker/state/mail.h). */
#ifndef BROKER_STATE_STORAGE_H
#define BROKER_STATE_STORAGE_H

#include "broker/state/mail.h"
#include "common/error.h"
#include "common/thread/mailbox.h"

typedef struct storage storage_t;

/* What the failure of the storage thread says about the namespace. */
enum storage_fault {
    STORAGE_NO_FAULT,
    STORAGE_READ_FAILED,  /* the cause may be damage, or a bug that all brokers have */
    STORAGE_ENTRY_FAILED, /* likewise, and a restart would meet it again */
    STORAGE_DAMAGED,      /* a checksum, the state hash or a majority has proved it */
};

typedef struct storage_config {
    const char *dir; /* marked data directory */
    uint8_t cluster_id[16];
    uint8_t handle_key[32];
    uint64_t hmac_id; /* of the cluster-hmac that it comes from */
    master_keys_t *master_keys; /* borrowed; may be NULL */
    mailbox_t *out; /* the reactor's: answers (borrowed) */
    core_config_t core;
    /* Before what was applied is made durable: the log comes first. On the storage
     * thread, may wait; NULL: nothing to do. */
    int (*before_commit) (void *arg, dfs_error_t *err);
    /* As journal_read, for backups; NULL: there are none. */
    int (*read_log) (uint64_t from, uint64_t to, size_t max,
                     void (*each) (const journal_entry_t *entry, void *each_arg),
                     void *each_arg, void *arg, dfs_error_t *err);
    /* As journal_measure, every few seconds on the backup thread; may be NULL. */
    void (*measured) (uint64_t namespace_bytes, void *arg);
    /* The broker cannot go on; called once, on any thread. */
    void (*failed) (const dfs_error_t *err, void *arg);
    void *arg;
    enum storage_fault *fault; /* set by storage_close or a failed open; may be NULL */
} storage_config_t;

/* Opens the tables and runs the threads. DFS_ECLUSTER when the namespace in the
 * directory is of another cluster. */
storage_t *storage_open (const storage_config_t *config, dfs_error_t *err);
/* Index behind which the journal must deliver. */
uint64_t storage_applied (const storage_t *self);
uint64_t storage_applied_term (const storage_t *self);
/* Members, users and policies as they were found then, once; owned, or NULL. */
mail_directory_t *storage_directory (storage_t *self);
/* Any thread: since when the storage thread is at one thing (monotonic); 0: it waits
 * for mail, or puts a state in the place of another. */
uint64_t storage_busy_since (const storage_t *self);
/* Returns the same for the reader thread. */
uint64_t storage_reader_busy_since (const storage_t *self);
/* Any thread: what may be changed, as far as the disk has room. */
enum storage_room {
    STORAGE_ROOM,  /* anything */
    STORAGE_TIGHT, /* what gives room back: the rest would be refused in the middle */
    STORAGE_FULL,  /* nothing */
};
enum storage_room storage_room (const storage_t *self);
/* Any thread: returns true if the databases are on a rotating disk, and larger than the
 * page cache that the broker can use. */
bool storage_lacks_cache (const storage_t *self);
/* Any thread: returns true if a disk of the broker is nearly full. */
bool storage_disk_low (const storage_t *self);
/* By how much the namespace may grow for an entry of LEN bytes: its data, and pages of
 * several tables that are written anew. */
uint64_t storage_growth (size_t len);
/* Any thread: for how much growth entries may be on their way, so that each has room. */
uint64_t storage_window (const storage_t *self);
/* Any thread: the tentative entries up to INDEX are settled. */
void storage_settled (storage_t *self, uint64_t index);
/* Any thread; takes the mail. */
void storage_push (storage_t *self, mail_t *mail);
/* Like storage_push, but JOB overtakes other mail, such as the reports of a repair. It
 * must not depend on the core, or on entries that are not applied yet. */
void storage_push_lookup (storage_t *self, job_t *job);
/* For the journal, on threads that may wait. Copies the namespace as it is on disk, of
 * *INDEX, to the file PATH; puts the file PATH, of INDEX, in its place (DFS_EDAMAGED
 * when it is not of INDEX or of another cluster). */
int storage_copy (storage_t *self, const char *path, uint64_t *index, dfs_error_t *err);
int storage_install (storage_t *self, const char *path, uint64_t index,
                     dfs_error_t *err);
/* Verifies a copy, before it is sent or installed. Damage in the broker's own copy is
 * also reported as a failure of the storage. */
int storage_check (storage_t *self, const journal_copy_t *copy, dfs_error_t *err);
/* Any thread: from now on the namespace is not copied for others, or is again. */
void storage_doubt (storage_t *self, bool doubted);
/* Any thread: stops the broker, because its namespace is proved to be wrong. A broker
 * with peers then replaces the namespace (broker/heal.h). */
void storage_condemn (storage_t *self, const char *why);
/* Any thread: returns true if the broker is stopping after a failure or damage. Mail
 * from the storage threads is valid only if this function returns false after the mail
 * was received. */
bool storage_failed (storage_t *self);
/* Any thread: the broker ends, and nothing waits for room on the disk any more. To be
 * called before anybody is waited for who may wait for the storage thread. */
void storage_hurry (storage_t *self);
/* Does what was pushed before, commits, ends the threads, closes the tables. */
void storage_close (storage_t **self_p);

#endif
