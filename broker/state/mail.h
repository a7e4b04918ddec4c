/* SPDX-License-Identifier: MPL-2.0 */
/* What the broker's threads hand to each other through mailboxes: the journal's
 * committed entries, events for the core and what it wants done, requests that need the
 * namespace or the locations, and their answers. A mail belongs to whoever holds it;
 * pushing it hands it over. */
#ifndef BROKER_STATE_MAIL_H
#define BROKER_STATE_MAIL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "broker/core/core.h"
#include "broker/journal/journal.h"
#include "broker/namespace/namespace.h"
#include "broker/namespace/replicas/locations.h"
#include "broker/state/history_space.h"
#include "broker/state/master_keys.h"
#include "common/arena.h"
#include "common/list.h"
#include "msgs/transport/envelope.h"

enum mail_kind {
    MAIL_ENTRIES,   /* journal → storage */
    MAIL_JOB,       /* reactor → storage (→ reader) → reactor */
    MAIL_EVENT,     /* reactor → storage: for the core */
    MAIL_ACTIONS,   /* storage → reactor: what the core wants done */
    MAIL_TOTALS,    /* reactor → storage (→ reader) → reactor */
    MAIL_CHORES,    /* reactor → storage → reactor */
    MAIL_CHANGE,    /* reactor → storage → reactor: may it be proposed? */
    MAIL_TOUCHED,   /* reactor → storage → reactor */
    MAIL_APPLIED,   /* storage → reactor */
    MAIL_DURABLE,   /* storage → reactor */
    MAIL_CHECKED,   /* storage → reactor: what the namespace is like on the disk */
    MAIL_DIRECTORY, /* storage → reactor; empty the other way: asks for one */
    MAIL_ROLE,      /* journal → reactor */
    MAIL_SETTLED,   /* journal → reactor */
    MAIL_DROPPED,   /* journal → reactor */
    MAIL_READ,      /* journal → reactor: a read point */
    MAIL_ANSWERED,  /* journal → reactor: an errand with brokers has ended */
    MAIL_MEMBERS,   /* journal → reactor: other voters */
    MAIL_PROBE,     /* reactor → prober → reactor */
    MAIL_RELOAD,    /* main → reactor */
    MAIL_INSTALL,   /* journal → storage */
    MAIL_WAKE,      /* reactor → storage: a lookup waits in its own mailbox */
    MAIL_STOP,      /* to a thread: end */
};

typedef struct mail {
    enum mail_kind kind;
    uint64_t needs; /* the reactor parks the mail until this entry is settled */
} mail_t;

/* --- committed entries, with their bytes behind the rows --- */

typedef struct mail_entries {
    mail_t head;
    list_t node; /* in storage's list */
    size_t n;
    journal_entry_t rows[];
} mail_entries_t;

typedef struct applied_row {
    uint64_t cookie;
    uint64_t index;
    Dfs__OpResult *result;
    bool early;         /* the result may be sent before the entry is settled */
    uint32_t epoch_tag; /* as in LogPosition, or 0 */
} applied_row_t;

typedef struct touched_row {
    uint64_t inode;
    uint64_t session; /* by an entry of it; 0: of none */
} touched_row_t;

/* An event of the change feed, from which storage removes the inodes hidden from USER.
 */
typedef struct mail_touched {
    mail_t head;
    uint64_t conn, index;
    uint32_t user;
    size_t n;
    uint64_t inodes[];
} mail_touched_t;

/* What clients are told as they come. */
typedef struct bounds {
    uint64_t inline_max; /* longest content that is taken inline by now */
    bool quotas;         /* there are some */
    bool leads;          /* some names lead to other clusters */
    enum namespace_encryption encryption;
    keys_in_force_t keys;
} bounds_t;

typedef struct mail_applied {
    mail_t head;
    arena_t *arena; /* holds the results */
    uint64_t index; /* applied up to here */
    log_clock_t clock;
    bounds_t bounds;
    size_t n; /* rows of proposals made here; others are not listed */
    applied_row_t *rows;
    touched_row_t *touched; /* inodes that the entries changed */
    size_t n_touched;
    bool touched_all;        /* there are more */
    bool directory_follows;  /* the next mail has their changes of users and members */
    uint8_t hash[16];        /* of the namespace after INDEX */
    namespace_check_t check; /* the last that an entry brought; index 0: none did */
} mail_applied_t;

typedef struct mail_checked {
    mail_t head;
    bool altered;  /* records are not what was written */
    bool replaced; /* another broker's namespace has taken its place */
} mail_checked_t;

typedef struct mail_durable {
    mail_t head;
    uint64_t index;
} mail_durable_t;

/* Another state takes the place of the tables; the sender waits for `done`. */
typedef struct mail_install {
    mail_t head;
    const char *path;
    uint64_t index;
    int code;
    dfs_error_t *err;
    void *done; /* sem_t */
} mail_install_t;

/* --- a message that came in, until it was answered --- */

typedef struct job {
    mail_t head;
    list_t node;       /* in its owner's list */
    unsigned refs;     /* reactor: who still needs it */
    arena_t *arena;    /* holds ENV: a peer decides how full it is */
    arena_t *out;      /* holds what ANSWER points to: bounded by what answers are */
    dfs_error_t err;   /* why it is refused */
    struct link *link; /* that it came by, and... */
    envelope_from_t from;
    Dfs__Envelope *env;
    uint64_t session; /* 0: the broker itself asks, or... */
    uint32_t user;
    uint32_t worker;   /* ...this one */
    uint64_t log_time; /* when it was handed to storage */
    uint64_t expires;  /* clock_mono: from then on nobody wants the answer; 0: never */
    uint64_t index;    /* a listing must see this */
    uint64_t wait_until;   /* Events: the monotonic time for a reply without events */
    bool stale;            /* whatever this broker has applied will do */
    bool on_follower;      /* a linearizable read that a follower serves */
    uint32_t client_level; /* the highest format level that its program knows */
    bool old_client;       /* the client predates encryption */
    Dfs__SessionToken *token; /* owned; narrows USER, or NULL */
    Dfs__Envelope answer;
    /* Verify: the chunks of the page asked for, and where the next one starts; 0: there
     * is none. */
    copykey_t *keys;
    size_t n_keys;
    uint64_t next_offset;
    namespace_lost_t *lost; /* owned; of a listing of lost files */
    uint64_t grace_ns;      /* of condemned chunks */
    uint32_t round; /* of what an administrator asked for; 0: one entry will do */
    keys_in_force_t in_force;       /* Backup: the keys at INDEX */
    uint64_t retain;                /* Backup: the index for journal_retain, or 0 */
    Dfs__OpClusterKeys *key_change; /* MasterKey: the entry to propose, or NULL */
} job_t;

/* --- the core, on the storage thread --- */

/* An event with all that it points to behind it. */
typedef struct mail_event {
    mail_t head;
    event_t event;
} mail_event_t;

typedef struct mail_actions {
    mail_t head;
    actions_t *actions; /* owned */
    uint64_t wake;      /* the core's: when it wants to hear the time */
    /* epoch in which they were decided */
    uint32_t incarnation;
    uint64_t term;
} mail_actions_t;

/* --- members, users and policies, whole --- */

typedef struct mail_directory {
    mail_t head;
    arena_t *arena;
    uint64_t asked; /* number of the question that this answers, 0: none */
    bool seeded;
    uint8_t cluster_id[16];
    uint32_t incarnation;
    uint32_t level; /* in force */
    uint64_t index;
    log_clock_t clock;
    uint64_t running_ns; /* the leader updates it periodically */
    bounds_t bounds;
    Dfs__Member **members;
    size_t n_members;
    Dfs__User **users; /* by number */
    size_t n_users;
    bool *reads_all;      /* of each user: may read everything */
    bool *link_ended;     /* of each user: see namespace_download_link_ended */
    uint64_t rights_lost; /* log index at which somebody last lost a right */
    Dfs__Policy *policy;  /* the cluster's default; NULL before the seed */
    Dfs__Policy **policies;
    size_t n_policies;
    Dfs__RecSeed seed; /* it lists the mutes, scheduled backups and file servers */
} mail_directory_t;

enum { TOTALS_QUOTAS = 8 };
typedef struct mail_totals {
    mail_t head;
    job_t *job;       /* the request that wants them; NULL: to be remembered */
    uint32_t worker;  /* may it be removed? 0: not asked */
    policy_use_t use; /* what is under this policy? That is all that is told then */
    int code;         /* of these two */
    namespace_totals_t totals;
    reclaim_hold_t hold;
    uint64_t applied;
    bool locations_fail;     /* the location table cannot be stored */
    locations_held_t *disks; /* owned */
    size_t n_disks;
    core_status_t core;
    core_worker_status_t *workers; /* owned */
    size_t n_workers;
    char quotas[TOTALS_QUOTAS][NAMESPACE_QUOTA_TEXT]; /* nearly used up */
    size_t n_quotas;
} mail_totals_t;

#define CHORES_SESSIONS 256

/* What the leader should propose to keep the log in order. */
typedef struct mail_chores {
    mail_t head;
    uint64_t idle_before; /* log time */
    uint64_t idle_from;   /* the first to look at; in the answer: the next time's */
    uint64_t job;         /* 0: none is open */
    bool expiry;          /* in the reply: a lifecycle rule is due */
    uint64_t erased;      /* in the reply: see namespace_erased */
    uint64_t now;         /* log time */
    uint64_t running;     /* in the reply: the running time at NOW */
    uint64_t prune_now;   /* likewise; 0: nothing is to be pruned yet */
    bool prune;           /* there is something to prune... */
    history_space_t room; /* how much of it may stay; in the answer: the next time's */
    namespace_place_t at; /* ...from here on; in the question: look from here on */
    size_t n_sessions;    /* silent since idle_before */
    uint64_t sessions[CHORES_SESSIONS];
    bool snapshots;                /* look for one whose time is over... */
    char snapshot[256];            /* ...its name, or "" */
    namespace_boundary_t boundary; /* a moment that a rule wants kept */
    namespace_place_t lock_at;     /* as AT, in the table of locks */
    size_t n_lockers;              /* sessions that have some */
    uint64_t lockers[CHORES_SESSIONS];
    bool serves[CHORES_SESSIONS]; /* the locker is a file server */
} mail_chores_t;

/* May a client's change be proposed? If not, it may have been decided before: then its
 * client sent it again, and would do it a second time under another number. */
typedef struct mail_change {
    mail_t head;
    arena_t *arena; /* holds RESULT, and what COMMIT points to */
    uint64_t cookie;
    uint64_t request;
    core_commit_t commit;      /* with a code from the start: it is refused with that */
    Dfs__OpResult *result;     /* what it was decided to; NULL: it was not */
    struct shred_check *shred; /* of a shred, which the reader checks; else NULL */
    struct erase_check *erase; /* the same for an erasure */
    ProtobufCBinaryData entry; /* for namespace_preview; else empty */
    const char *refusal;       /* the text of the preview's error */
} mail_change_t;

typedef struct mail_probe {
    mail_t head;
    struct prober *prober; /* that tries it */
    event_probe_t result;
    uint32_t port;
    uint64_t timeout_ns;
    char host[CORE_HOST_MAX];
} mail_probe_t;

/* What the journal tells of itself. */
typedef struct mail_journal {
    mail_t head;
    uint64_t cookie; /* of who asked */
    int code;
    uint64_t index; /* of a read point; of a role: its term */
    enum journal_role role;
    char text[256]; /* why not; of a role: who leads */
} mail_journal_t;

typedef struct mail_dropped {
    mail_t head;
    int code;
    size_t n;
    uint64_t cookies[];
} mail_dropped_t;

/* Zeroed, SIZE bytes, with its kind set. Frees with what it owns; NULL is fine. */
void *mail_new (enum mail_kind kind, size_t size);
void mail_free (void *mail);
mail_checked_t *mail_checked_new (bool altered, bool replaced);
/* Copies entries that are borrowed into one mail; likewise cookies of those that the
 * journal dropped, and its NEWS with TEXT (may be NULL). */
mail_entries_t *mail_entries_new (const journal_entry_t *entries, size_t n);
mail_dropped_t *mail_dropped_new (const uint64_t *cookies, size_t n, int code);
mail_journal_t *mail_journal_new (mail_journal_t news, const char *text);

mail_change_t *mail_change_new (void);
/* Copies EVENT with all it points to. */
mail_event_t *mail_event_new (const event_t *event);

/* An empty job with its arenas. */
job_t *job_new (void);
/* Gives up a reference to JOB (NULL is fine); the last one frees it. */
void job_release (job_t *job);
/* The same for each in a list. */
void jobs_release (list_t *jobs);
/* The answer is CODE and TEXT (copied; may be NULL). */
void job_refuse (job_t *job, int code, const char *text);

#endif
