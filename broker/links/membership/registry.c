/* SPDX-License-Identifier: MPL-2.0 */
/* Indexes the directory in hash tables. Every client message needs a lookup, so its
 * cost must not grow with the number of users and workers. */
#include "broker/links/membership/registry.h"

#include <stdlib.h>
#include <string.h>

#include "broker/links/transport/reply.h"
#include "common/memory.h"

static bool is_member (const void *entry, const void *name)
{
    return strcmp (((const Dfs__Member *)entry)->name, name) == 0;
}

static bool is_user (const void *entry, const void *name)
{
    return strcmp (((const Dfs__User *)entry)->name, name) == 0;
}

static void *by_name (const map_t *map, const char *name)
{
    return map_find (map, map_hash_bytes (name, strlen (name)), name);
}

static void add_name (map_t *map, const char *name, void *entry)
{
    if (!by_name (map, name))
        map_add (map, map_hash_bytes (name, strlen (name)), entry);
}

static void add_member (registry_t *self, Dfs__Member *m)
{
    if (m->role != DFS__MEMBER_ROLE__MEMBER_WORKER)
        return;
    if (m->removed) {
        add_name (self->removed_names, m->name, m);
        return;
    }
    map_put (self->workers, m->id, m);
    add_name (self->worker_names, m->name, m);
    self->sorted_workers[self->n_workers++] = m;
}

static void destroy_indexes (registry_t *self)
{
    map_destroy (&self->workers, NULL);
    map_destroy (&self->worker_names, NULL);
    map_destroy (&self->removed_names, NULL);
    map_destroy (&self->users, NULL);
    map_destroy (&self->user_names, NULL);
    free (self->sorted_workers);
}

void registry_replace (registry_t *self, mail_directory_t *mail)
{
    mail_free (self->directory);
    self->directory = mail;
    destroy_indexes (self);
    self->workers = map_new (0);
    self->worker_names = map_new_keyed (is_member);
    self->removed_names = map_new_keyed (is_member);
    self->users = map_new (0);
    self->user_names = map_new_keyed (is_user);
    self->sorted_workers =
        memory_zalloc ((mail->n_members + 1) * sizeof *self->sorted_workers);
    self->n_workers = 0;
    for (size_t i = 0; i < mail->n_members; i++)
        add_member (self, mail->members[i]);
    for (size_t i = 0; i < mail->n_users; i++) {
        map_put (self->users, mail->users[i]->id, &mail->users[i]);
        if (!mail->users[i]->removed)
            add_name (self->user_names, mail->users[i]->name, mail->users[i]);
    }
}

registry_t *registry_new (void)
{
    registry_t *self = memory_zalloc (sizeof *self);

    self->worker_reports = map_new (0);
    self->used_policies = map_new (0);
    registry_replace (self, mail_new (MAIL_DIRECTORY, sizeof (mail_directory_t)));
    return self;
}

void registry_destroy (registry_t **self_p)
{
    registry_t *self = *self_p;

    if (!self)
        return;
    mail_free (self->directory);
    jobs_release (&self->waiters);
    map_destroy (&self->worker_reports, NULL);
    map_destroy (&self->used_policies, NULL);
    map_destroy (&self->revoking, NULL);
    destroy_indexes (self);
    free (self);
    *self_p = NULL;
}

void registry_refresh (links_t *links)
{
    mail_directory_t *mail = mail_new (MAIL_DIRECTORY, sizeof *mail);

    mail->asked = ++links->registry->last_request;
    storage_push (links->storage, &mail->head);
}

void registry_reply_at (links_t *links, job_t *job, uint64_t index)
{
    job->index = index;
    list_push (&links->registry->waiters, &job->node);
}

void registry_reply_to_waiters (links_t *links, uint64_t index)
{
    LIST_EACH (job_t, job, &links->registry->waiters, node) {
        if (job->index > index)
            continue;
        list_remove (&job->node);
        reply_admin_done (links, job);
        job_release (job);
    }
}

/* --- lookups --- */

const Dfs__Member *registry_worker (const registry_t *self, const char *name)
{
    return by_name (self->worker_names, name);
}

bool registry_worker_removed (const registry_t *self, const char *name)
{
    return by_name (self->removed_names, name) != NULL;
}

bool registry_key_removed (const registry_t *self, const char *name,
                           ProtobufCBinaryData key)
{
    for (size_t i = 0; i < self->directory->n_members; i++) {
        const Dfs__Member *m = self->directory->members[i];
        if (m->role == DFS__MEMBER_ROLE__MEMBER_WORKER && m->removed &&
            strcmp (m->name, name) == 0 && m->key.len == key.len &&
            (key.len == 0 || memcmp (m->key.data, key.data, key.len) == 0))
            return true;
    }
    return false;
}

const Dfs__Member *registry_worker_by_id (const registry_t *self, uint32_t id)
{
    return map_get (self->workers, id);
}

const Dfs__User *registry_user (const registry_t *self, const char *name)
{
    return by_name (self->user_names, name);
}

const Dfs__User *registry_user_by_id (const registry_t *self, uint32_t id)
{
    Dfs__User *const *at = map_get (self->users, id);

    return at ? *at : NULL;
}

bool registry_is_admin (const registry_t *self, uint32_t user)
{
    const Dfs__User *u = registry_user_by_id (self, user);

    return u && u->admin && !u->disabled && !u->removed;
}

const Dfs__Policy *registry_policy_by_id (const registry_t *self, uint32_t id)
{
    for (size_t i = 0; i < self->directory->n_policies; i++)
        if (self->directory->policies[i]->id == id)
            return self->directory->policies[i];
    return NULL;
}

uint32_t registry_replicas (const registry_t *self, uint32_t policy)
{
    const Dfs__Policy *found = registry_policy_by_id (self, policy ? policy : 1);

    return found ? found->replicas : 0;
}

bool registry_can_read_all (const registry_t *self, uint32_t user)
{
    Dfs__User *const *at = map_get (self->users, user);

    return at && self->directory->reads_all[at - self->directory->users];
}

bool registry_must_send_chunks (const registry_t *self, uint32_t user)
{
    const Dfs__User *found = registry_user_by_id (self, user);

    return !(found && found->gateway) && !registry_can_read_all (self, user);
}

bool registry_can_act_for (const registry_t *self, const Dfs__User *gateway,
                           const Dfs__User *target)
{
    const Dfs__User *owner =
        target->owner ? registry_user_by_id (self, target->owner) : target;

    return (gateway->gateway || gateway->admin || gateway == owner) && owner &&
           !owner->disabled && !target->disabled && !target->removed &&
           !target->group && !target->gateway;
}

bool registry_logged_out (const Dfs__User *user, uint64_t id, uint64_t expires)
{
    for (size_t i = 0; expires && i < user->n_logouts; i++)
        if (user->logouts[i]->id == id)
            return true;
    return expires && expires <= user->logged_out_until;
}

const Dfs__User *registry_user_by_access_key (const registry_t *self, const char *id)
{
    const mail_directory_t *directory = self->directory;

    const size_t len = strcspn (id, ":"); /* the number of the key may follow */

    for (size_t i = 0; i < directory->n_users; i++) {
        const Dfs__User *key = directory->users[i];
        if (key->access && strncmp (key->access, id, len) == 0 && !key->access[len])
            return !id[len] || strtoul (id + len + 1, NULL, 10) == key->id ? key : NULL;
    }
    return NULL;
}

bool registry_permissions_revoked (const registry_t *self, uint32_t user,
                                   uint64_t since)
{
    return since < self->directory->rights_lost && !registry_can_read_all (self, user);
}
