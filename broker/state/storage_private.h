/* SPDX-License-Identifier: MPL-2.0 */
/* Shared by the files of broker/state: what a look-up may use, and the threads' own
 * state. Storage thread only. */
#ifndef BROKER_STATE_STORAGE_PRIVATE_H
#define BROKER_STATE_STORAGE_PRIVATE_H

#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stddef.h>

#include "broker/namespace/db/tentative.h"
#include "broker/state/storage.h"
#include "msgs/transport/request.h"

/* The state of groups_recount.c. Times are monotonic. */
typedef struct recount_pace {
    uint64_t recounted;  /* steps of the running recount */
    uint64_t retry_at;   /* after a failure */
    uint64_t audited_at; /* the start of the audit's last batch */
    uint64_t audit_left; /* chunks of that batch */
    uint64_t saved_at;   /* when the position last caused a commit */
} recount_pace_t;

typedef struct tables {
    namespace_t *ns;
    locations_t *locations;
    const uint8_t *handle_key;
    uint64_t hmac_id; /* as in storage_config_t */
    master_keys_t *master_keys;
    core_t *core;
    tentative_t *tentative;      /* NULL on the reader thread */
    uint64_t locations_since;    /* since when LOCATIONS is not committed; 0: it is */
    uint64_t locations_retry_at; /* when to replace a failed table again; 0: it works */
    bool locations_fail;         /* their disk has failed, and no commit has followed */
    recount_pace_t recount;
    storage_t *pausing; /* set while its work may pause for lookups; see tables_pause */
} tables_t;

/* How the uncommitted entries compare with storage_window. */
enum pressure {
    PRESSURE_NONE,
    PRESSURE_STEADY, /* they have filled the window before their commit was due */
    PRESSURE_BURST,  /* they have filled half of it in a fraction of a second */
};

struct storage {
    tables_t tables;
    storage_config_t config;
    namespace_reader_t *reader;
    mailbox_t *in;
    mailbox_t *lookups; /* one is answered before each mail of IN, and at each pause */
    mailbox_t *reader_in;
    pthread_t thread;
    pthread_t reader_thread;
    struct backups *backups;
    uint64_t n_jobs; /* lookups, listings and Backup requests since the start */
    bool running;
    bool reading;
    atomic_uint listings;        /* and histories that the reader has not read yet */
    struct selfcheck *selfcheck; /* runs as long as the reader does */
    atomic_bool doubted;         /* it is not copied for others */
    atomic_uint_fast64_t busy_since, reader_busy_since;
    pthread_mutex_t swap;     /* the namespace is not closed while it is copied */
    atomic_int copy_canceled; /* SWAP is wanted, or the broker is stopping */
    sem_t opened;             /* by the storage thread, or open_error says why not */
    dfs_error_t open_error;
    uint64_t applied; /* at the start */
    uint64_t applied_term;
    mail_directory_t *first;     /* likewise, until it is taken */
    bool broken;                 /* apply or commit failed: nothing more is done */
    pthread_rwlock_t watch_lock; /* guards the next member */
    namespace_t *watched;        /* the namespace while it is open */
    _Atomic enum storage_fault fault;
    atomic_bool failed;
    sem_t settling; /* is posted when entries settle while AWAITS is true */
    atomic_bool awaits;
    uint64_t awaited;      /* the last tentative entry that has not settled in time */
    uint64_t dirty_since;  /* monotonic; 0: clean */
    uint64_t dirty_limit;  /* bytes that force a commit; 0 before the first one */
    bool catalog_changed;  /* members, users or policies are not committed */
    uint64_t growth;       /* that the uncommitted entries may be */
    list_t kept;           /* what they came in: applied again when a commit fails */
    uint64_t told_effects; /* the core heard of entries up to here */
    uint64_t wiping;       /* the namespace_cleared of the running pass, or 0 */
    uint64_t wipe_by;      /* clock_mono: a due pass waits no longer for listings */
    uint64_t ahead;        /* room that the namespace should have in its file */
    uint64_t ahead_limit;  /* AHEAD grows up to this */
    enum pressure pressure;
    atomic_int room;           /* enum storage_room */
    atomic_uint_fast64_t left; /* of AHEAD, after the last commit */
    uint64_t room_at;          /* when that was last looked at */
    atomic_bool lacks_cache, disk_low;
    uint64_t cache_checked_at;
    atomic_bool stopping; /* nobody waits for room any more */
    uint32_t marked;      /* the directory is used at this level */
    uint64_t mark_at;     /* when it could not be marked last; 0: it could */
    uint64_t idle_at;     /* when the core had its last EVENT_IDLE */
    uint64_t recount_at;  /* when the last slice of the recount ended */
    /* the core (core_steps.c) */
    event_t clock;         /* times of the last event from the reactor */
    log_clock_t log_clock; /* of the namespace at that event */
    event_role_t epoch;    /* that the core was told */
    actions_t *actions;    /* that the reactor has not got yet */
    bool stepped;          /* since the reactor was told */
    uint64_t told_wake;
};

/* backups.c. Gives the namespace to those who keep a copy elsewhere
 * (msgs/backup/backup.h), on a thread of its own: a copy of the state piece by piece,
 * and entries of the log. */
struct backups *backups_new (storage_t *storage);
void backups_destroy (struct backups **self_p);
/* Returns true if REQUEST will start a new copy, which should be of a recent commit. */
bool backups_will_copy (const struct backups *self, const Dfs__Backup *request);
/* Takes JOB, a Backup. Only the storage thread may call this function. */
void backups_push (struct backups *self, job_t *job);

/* selfcheck.c. Reads all records once a day, to find any that were altered on the disk.
 * The reactor gets each result as a mail_checked_t. */
struct selfcheck *selfcheck_new (storage_t *storage);
void selfcheck_destroy (struct selfcheck **self_p);
/* Handles a MAIL_CHECKED from the thread of the check. SELF may be NULL. */
void selfcheck_step (struct selfcheck *self);
/* Saves the position of a running check, if the namespace is committed. SELF may be
 * NULL. */
void selfcheck_save (struct selfcheck *self);
/* Returns the namespace_cleared of the last complete pass of kv_file/wipe.h. */
uint64_t selfcheck_wiped (const struct selfcheck *self);

/* core_steps.c. An event from the reactor; MAIL is taken. */
void steps_take (storage_t *self, mail_event_t *mail);
/* Refiles the chunks of the entry INDEX, which has just been applied, and reports its
 * effects to the core. It must precede any other step. */
void steps_follow_entry (storage_t *self, uint64_t index);
/* Nothing else needs the tables: the core may. */
void steps_idle (storage_t *self);
/* Reports that the location table has failed, or has been replaced. */
void steps_table_lost (storage_t *self);
/* The reactor gets what the core wants done. */
void steps_tell (storage_t *self);
/* If JOB is a completed Open that asks for it, orders workers to send its small files.
 */
void steps_prefetch (storage_t *self, job_t *job);

/* storage_jobs.c. These functions take their mail. */
void storage_do_job (storage_t *self, job_t *job);
void storage_do_change (storage_t *self, mail_change_t *mail);
void storage_do_touched (storage_t *self, mail_touched_t *mail);
void storage_do_totals (storage_t *self, mail_totals_t *mail);
/* Answers the oldest jobs in the queue of lookups, if there are any. */
void storage_answer_lookup (storage_t *self);
/* Lets lookups interrupt work that reads the records of many chunks. It does nothing
 * unless TABLES->pausing is set. */
void tables_pause (tables_t *tables);

/* storage_commit.c. Commits both databases, if they have changed. Returns false if that
 * is postponed, because storage_settle has failed. */
bool storage_commit (storage_t *self);
/* Waits briefly for the tentative entries, and returns true if all are settled. No
 * database may be committed before that. */
bool storage_settle (storage_t *self);
void storage_commit_if_due (storage_t *self);
/* Returns the monotonic time of the next commit, or 0 if nothing has changed. */
uint64_t storage_commit_due (const storage_t *self);
/* Must precede every commit of the namespace. A failure is only logged. */
void storage_commit_locations (storage_t *self);
/* Returns the limit on dirty bytes after a commit of BYTES has taken DURATION. */
uint64_t storage_next_limit (uint64_t limit, uint64_t bytes, uint64_t duration);

/* storage.c. */
/* Restarts the time that storage_busy_since reports. */
void storage_begins (storage_t *self);
/* The broker cannot go on, as ERR says. */
void storage_give_up (storage_t *self, const dfs_error_t *err);
void storage_start_reader (storage_t *self);
void storage_stop_reader (storage_t *self);
/* The reader has all that it needs to answer JOB, a look-up or a listing. */
bool storage_reader_knows (const storage_t *self, const job_t *job);
void storage_push_directory (storage_t *self, uint64_t asked);
void storage_mark_level (storage_t *self);
/* storage_space.c. Updates storage_disk_low. */
void storage_check_disks (storage_t *self);
/* storage_cache.c. Updates storage_lacks_cache, unless that was done recently. */
void storage_check_cache (storage_t *self);
/* storage_space.c. */
/* Once the tables are open, and then now and then. */
void storage_look_for_room (storage_t *self);
/* The namespace could not be written, as ERR says. For lack of room: waits for it, and
 * applies what was not durable again; false when that is no help. */
bool storage_wait_for_room (storage_t *self, dfs_error_t *err);
/* Replaces the location table if it has become unusable. */
void storage_recover_locations (storage_t *self);
/* All that was kept is durable. */
void storage_let_go (storage_t *self);
/* storage_state.c. */
/* Records FAULT, and stops the broker unless it has failed already. Any thread. */
void storage_fail (storage_t *self, enum storage_fault fault, const dfs_error_t *err);
/* Verifies what this thread has read, and stops the broker if that has left the
 * namespace unusable. Call it before results are mailed. */
void storage_check_reads (storage_t *self);
/* Commits the namespace if COMMIT is true and nothing has failed, and closes it. */
void storage_close_namespace (storage_t *self, bool commit);
/* Locks SWAP, and cancels a long copy that holds it. */
void storage_lock_swap (storage_t *self);
/* Opens the namespace anew as it is on the disk. */
int storage_reopen (storage_t *self, dfs_error_t *err);
/* Begins to wipe erased data from the database, if that is due. */
void storage_wipe_if_due (storage_t *self);
int storage_open_namespace (storage_t *self, dfs_error_t *err);
/* Nobody may read any more: the namespace can be closed. */
void storage_close_readers (storage_t *self);
void storage_do_install (storage_t *self, mail_install_t *mail);

/* Answers JOB, a request for point look-ups, in JOB->answer (DFS_EINTERNAL for others).
 */
void lookup_job (tables_t *tables, job_t *job);
/* The core's questions are answered from TABLES. */
core_facts_t lookup_facts (tables_t *tables);
/* Fills in OUT, the empty answer to JOB; or why there is none. */
typedef int (lookup_f) (tables_t *tables, job_t *job, void *out, dfs_error_t *err);
lookup_f lookup_stat, lookup_open, lookup_extents, lookup_locate, lookup_verify;
lookup_f lookup_explain;
lookup_f lookup_census;
lookup_f lookup_moment, lookup_snapshots, lookup_job_state, lookup_settle;
lookup_f lookup_events;
/* Keeps a new HANDLE from outliving the tentative entries that it may name. */
struct handle;
void lookup_limit_handle (const tables_t *tables, struct handle *handle);
/* Packed bytes of the variable parts in one reply. */
#define ANSWER_ROOM (900 * 1024)
/* lookup_lost.c. Prepares JOB, a listing of lost files, for the reader. */
void lookup_lost_begin (tables_t *tables, job_t *job);
/* Checks some chunks of the reader's page. Returns true once the page is complete. */
bool lookup_lost_confirm (tables_t *tables, job_t *job);
/* lookup_keys.c */
lookup_f lookup_keys;
/* Describes the directory key ID to the client of JOB, which may use that key. */
int lookup_key_info (tables_t *tables, job_t *job, uint64_t id, Dfs__KeyInfo **out,
                     dfs_error_t *err);
/* Refuses the Open of the directory in R with DFS_EISDIR, and adds its key to R. */
int lookup_refuse_directory (tables_t *tables, job_t *job, Dfs__OpenResult *r,
                             dfs_error_t *err);
/* Returns DFS_EVERSION if JOB comes from an old client, and WHERE is encrypted. */
int lookup_refuse_old_client (tables_t *tables, const job_t *job, const where_t *where,
                              bool follow, dfs_error_t *err);
/* lookup_namespace.c */
/* Returns DFS_EVERSION if an old mount asks for WHERE, and would ignore an ACL there.
 */
int lookup_refuse_old_mount (tables_t *tables, const job_t *job, const where_t *where,
                             uint64_t at, dfs_error_t *err);
lookup_f lookup_may, lookup_credentials, lookup_web_link, lookup_access_key,
    lookup_anonymous, lookup_settings, lookup_users, lookup_rights, lookup_audit,
    lookup_account;
/* lookup_master_key.c */
lookup_f lookup_master_key;
keys_in_force_t lookup_keys_in_force (const tables_t *tables);
bounds_t lookup_bounds (const tables_t *tables);
/* Owned; NULL when the namespace is damaged. */
mail_directory_t *lookup_directory (tables_t *tables, uint64_t asked, dfs_error_t *err);
void lookup_totals (tables_t *tables, mail_totals_t *mail);
void lookup_chores (tables_t *tables, mail_chores_t *mail);
void lookup_change (tables_t *tables, mail_change_t *mail);
/* Facts and copies of one chunk; OUT->key is KEY in any case. */
int lookup_chunk (tables_t *tables, const copykey_t *key, core_chunk_t *out,
                  dfs_error_t *err);
/* Also returns the namespace's FACTS, whose policies are valid until its next lookup.
 */
int lookup_chunk_facts (tables_t *tables, const copykey_t *key, core_chunk_t *out,
                        chunk_facts_t *facts, dfs_error_t *err);
/* Returns whether a log entry has dropped FOUND, a replica or shard of CHUNK. */
bool lookup_is_dropped (tables_t *tables, const copykey_t *chunk,
                        const location_t *found);

#endif
