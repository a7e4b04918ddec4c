/* SPDX-License-Identifier: MPL-2.0 */
/* The reactor's cached copy of the members, users and policies in the namespace. The
 * storage thread sends them as a *directory* (mail_directory_t), and each new directory
 * replaces the previous one. A pointer that a lookup returns is valid only until then.
 *
 * The struct also holds the state of maintenance.c. Only the reactor thread uses this
 * module. */
#ifndef BROKER_LINKS_MEMBERSHIP_REGISTRY_H
#define BROKER_LINKS_MEMBERSHIP_REGISTRY_H

#include "broker/links/context.h"

typedef struct registry {
    mail_directory_t *directory; /* owned; empty at first */
    bool refreshed;              /* a directory has arrived since startup */
    map_t *workers;              /* workers that are not removed, by ID */
    map_t *worker_names;
    Dfs__Member **sorted_workers; /* the same workers by ID; NULL-terminated */
    size_t n_workers;
    map_t *removed_names; /* removed workers, by name */
    map_t *users;         /* ID → slot in the directory's list of users */
    map_t *user_names;
    map_t *revoking; /* IDs of the download links whose removal was proposed, or NULL */
    uint64_t term; /* term, incarnation and role as last reported to the core */
    uint32_t incarnation;
    bool leads;
    uint64_t leader_since; /* monotonic time of that report */
    uint64_t last_reply;   /* number of the latest answered directory request */
    uint64_t last_request; /* number of the latest directory request */
    /* request sent at the last role change; covers all earlier entries */
    uint64_t role_request;
    bool scan_in_flight;          /* a maintenance scan is at the storage thread */
    uint64_t idle_from;           /* cursor of the scan for idle sessions */
    namespace_place_t prune_from; /* cursor of the scan for history to prune */
    uint64_t prune_at;           /* below format level 2, no pruning before this time */
    namespace_place_t lock_from; /* cursor of the scan for sessions with locks */
    history_space_t history_space; /* state of the space limit for extended history */
    uint64_t snapshots_at;         /* time of the next scan for expired snapshots */
    map_t *worker_reports;         /* this and the next member belong to founding.c */
    dfs_error_t founding_obstacle;
    map_t *used_policies;    /* this and the next three: conditions_maintenance.c */
    uint32_t scanned_policy; /* the one whose use was checked last */
    uint64_t policy_scan_began, policy_scan_at;
    list_t waiters; /* requests that wait for a directory with their `index` */
} registry_t;

registry_t *registry_new (void);
void registry_destroy (registry_t **self_p);

/* Takes ownership of MAIL as the new directory. All results of earlier lookups become
 * invalid. */
void registry_replace (registry_t *self, mail_directory_t *mail);
/* Requests a new directory from the storage thread. */
void registry_refresh (links_t *links);

/* Returns the worker NAME, or NULL. The lookups by name do not find removed workers or
 * users. */
const Dfs__Member *registry_worker (const registry_t *self, const char *name);
/* Returns true if a worker with this name was removed. */
bool registry_worker_removed (const registry_t *self, const char *name);
/* Returns true if a worker with this name and KEY, which may be empty, was removed. */
bool registry_key_removed (const registry_t *self, const char *name,
                           ProtobufCBinaryData key);
const Dfs__Member *registry_worker_by_id (const registry_t *self, uint32_t id);
const Dfs__User *registry_user (const registry_t *self, const char *name);
const Dfs__User *registry_user_by_id (const registry_t *self, uint32_t id);
/* Returns the number of replicas that POLICY requires, or 0 if the policy is unknown.
 * POLICY 0 means the default policy. */
uint32_t registry_replicas (const registry_t *self, uint32_t policy);
const Dfs__Policy *registry_policy_by_id (const registry_t *self, uint32_t id);
bool registry_is_admin (const registry_t *self, uint32_t user);
/* Returns true if USER may read every file. */
bool registry_can_read_all (const registry_t *self, uint32_t user);
/* Returns true if USER must upload every chunk, even a chunk that is already stored.
 * Otherwise a digest would give access to another user's data. */
bool registry_must_send_chunks (const registry_t *self, uint32_t user);
/* Returns true if GATEWAY may act for TARGET, and TARGET is allowed to authenticate. */
bool registry_can_act_for (const registry_t *self, const Dfs__User *gateway,
                           const Dfs__User *target);
/* Returns true if USER has logged out of the web session with this token. EXPIRES is 0
 * for a session that has no token. */
bool registry_logged_out (const Dfs__User *user, uint64_t id, uint64_t expires);
/* Returns the program key that has the access key ID, or NULL. */
const Dfs__User *registry_user_by_access_key (const registry_t *self, const char *id);
/* Returns true if USER may have lost a permission since the log index SINCE. */
bool registry_permissions_revoked (const registry_t *self, uint32_t user,
                                   uint64_t since);
/* Sends JOB a success reply once the directory includes the entry INDEX. Takes over the
 * caller's reference to JOB. */
void registry_reply_at (links_t *links, job_t *job, uint64_t index);
/* Replies to the waiting jobs whose entry is at or before INDEX. */
void registry_reply_to_waiters (links_t *links, uint64_t index);

#endif
