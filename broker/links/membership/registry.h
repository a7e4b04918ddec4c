/* SPDX-License-Identifier: MPL-2.0 */
/* Members, users and policies as the log has them, for the reactor. Reactor thread. */
#ifndef BROKER_LINKS_MEMBERSHIP_REGISTRY_H
#define BROKER_LINKS_MEMBERSHIP_REGISTRY_H

#include "broker/links/context.h"

typedef struct roster {
    mail_directory_t *directory; /* owned; empty at the start */
    bool told;                   /* it is not the one of the start */
    map_t *workers;              /* by id: those that are not removed... */
    map_t *worker_names;
    Dfs__Member **in_order; /* of their ids; NULL behind the last */
    size_t n_workers;
    map_t *removed_names; /* ...and those that are */
    map_t *users;         /* id → where it is in the directory's list */
    map_t *user_names;
    uint64_t term; /* the core was told of it... */
    uint32_t incarnation;
    bool leads;
    uint64_t led_at;    /* monotonic: leads since then */
    uint64_t answered;  /* the youngest question that was answered */
    uint64_t asked;     /* questions for a directory so far */
    uint64_t role_at;   /* the one asked at a change of role: it has all before it */
    bool chores;        /* storage was asked and has not answered */
    uint64_t idle_from; /* session from which on it looks for idle ones */
    namespace_place_t prune_from; /* likewise, for what is to be pruned... */
    uint64_t prune_at;            /* ...not before this */
    namespace_place_t lock_from;  /* likewise, for sessions with locks */
    history_space_t history_space;        /* likewise, for what history keeps beyond that */
    uint64_t snapshots_at;        /* likewise, for snapshots whose time is over */
    list_t waiters; /* requests: answered when the directory shows their `index` */
} registry_t;

registry_t *registry_new (void);
void registry_destroy (registry_t **self_p);

/* Takes what storage found: whoever was found before is gone. */
void registry_replace (registry_t *self, mail_directory_t *mail);
/* Asks storage for a new one: a member changed. */
void registry_refresh (links_t *links);

/* Borrowed until the next directory; NULL when there is none. Removed members are not
 * found by name. */
const Dfs__Member *registry_worker (const registry_t *self, const char *name);
/* One of this name was removed. */
bool registry_worker_removed (const registry_t *self, const char *name);
const Dfs__Member *registry_worker_by_id (const registry_t *self, uint32_t id);
const Dfs__User *registry_user (const registry_t *self, const char *name);
const Dfs__User *registry_user_by_id (const registry_t *self, uint32_t id);
/* Copies that a policy asks for (0: the default); 0: not known. */
uint32_t registry_replicas (const registry_t *self, uint32_t policy);
const Dfs__Policy *registry_policy_by_id (const registry_t *self, uint32_t id);
bool registry_is_admin (const registry_t *self, uint32_t user);
/* USER may read everything. */
bool registry_can_read_all (const registry_t *self, uint32_t user);
/* What others have stored is no answer for USER: they send all that they name. */
bool registry_must_send_chunks (const registry_t *self, uint32_t user);
/* GATEWAY may speak for WHO, who may come in. */
bool registry_can_act_for (const registry_t *self, const Dfs__User *gateway,
                    const Dfs__User *who);
/* Returns true if USER has logged out of the web session with this token. EXPIRES is 0
 * for a session that has no token. */
bool registry_logged_out (const Dfs__User *user, uint64_t id, uint64_t expires);
/* The program with that key of access, or NULL. */
const Dfs__User *registry_user_by_access_key (const registry_t *self, const char *id);
/* USER may have lost a right since log index SINCE. */
bool registry_permissions_revoked (const registry_t *self, uint32_t user, uint64_t since);
/* Answers JOB (takes a reference that the caller has) with reply_admin_done when the
 * directory shows entry INDEX. */
void registry_reply_at (links_t *links, job_t *job, uint64_t index);
/* It does, up to INDEX. */
void registry_reply_to_waiters (links_t *links, uint64_t index);

#endif
