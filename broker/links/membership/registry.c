/* SPDX-License-Identifier: MPL-2.0 */
/* Each message of a client asks who is who, so none of it depends on how many there
 * are.
 */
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

static void add_member (roster_t *self, Dfs__Member *m)
{
    if (m->role != DFS__MEMBER_ROLE__MEMBER_WORKER)
        return;
    if (m->removed) {
        add_name (self->removed_names, m->name, m);
        return;
    }
    map_put (self->workers, m->id, m);
    add_name (self->worker_names, m->name, m);
    self->in_order[self->n_workers++] = m;
}

static void forget_index (roster_t *self)
{
    map_destroy (&self->workers, NULL);
    map_destroy (&self->worker_names, NULL);
    map_destroy (&self->removed_names, NULL);
    map_destroy (&self->users, NULL);
    map_destroy (&self->user_names, NULL);
    free (self->in_order);
}

void roster_take (roster_t *self, mail_directory_t *mail)
{
    mail_free (self->directory);
    self->directory = mail;
    forget_index (self);
    self->workers = map_new (0);
    self->worker_names = map_new_keyed (is_member);
    self->removed_names = map_new_keyed (is_member);
    self->users = map_new (0);
    self->user_names = map_new_keyed (is_user);
    self->in_order = memory_zalloc ((mail->n_members + 1) * sizeof *self->in_order);
    self->n_workers = 0;
    for (size_t i = 0; i < mail->n_members; i++)
        add_member (self, mail->members[i]);
    for (size_t i = 0; i < mail->n_users; i++) {
        map_put (self->users, mail->users[i]->id, &mail->users[i]);
        if (!mail->users[i]->removed)
            add_name (self->user_names, mail->users[i]->name, mail->users[i]);
    }
}

roster_t *roster_new (void)
{
    roster_t *self = memory_zalloc (sizeof *self);

    roster_take (self, mail_new (MAIL_DIRECTORY, sizeof (mail_directory_t)));
    return self;
}

void roster_destroy (roster_t **self_p)
{
    roster_t *self = *self_p;

    if (!self)
        return;
    mail_free (self->directory);
    jobs_release (&self->waiters);
    forget_index (self);
    free (self);
    *self_p = NULL;
}

void roster_refresh (links_t *links)
{
    mail_directory_t *mail = mail_new (MAIL_DIRECTORY, sizeof *mail);

    mail->asked = ++links->roster->asked;
    storage_push (links->storage, &mail->head);
}

void roster_answer_at (links_t *links, job_t *job, uint64_t index)
{
    job->index = index;
    list_push (&links->roster->waiters, &job->node);
}

void roster_answer (links_t *links, uint64_t index)
{
    LIST_EACH (job_t, job, &links->roster->waiters, node) {
        if (job->index > index)
            continue;
        list_remove (&job->node);
        front_admin_done (links, job);
        job_release (job);
    }
}

/* --- questions --- */

const Dfs__Member *roster_worker (const roster_t *self, const char *name)
{
    return by_name (self->worker_names, name);
}

bool roster_was_worker (const roster_t *self, const char *name)
{
    return by_name (self->removed_names, name) != NULL;
}

const Dfs__Member *roster_worker_id (const roster_t *self, uint32_t id)
{
    return map_get (self->workers, id);
}

const Dfs__User *roster_user (const roster_t *self, const char *name)
{
    return by_name (self->user_names, name);
}

const Dfs__User *roster_user_id (const roster_t *self, uint32_t id)
{
    Dfs__User *const *at = map_get (self->users, id);

    return at ? *at : NULL;
}

bool roster_admin (const roster_t *self, uint32_t user)
{
    const Dfs__User *u = roster_user_id (self, user);

    return u && u->admin && !u->disabled && !u->removed;
}

const Dfs__Policy *roster_policy_id (const roster_t *self, uint32_t id)
{
    for (size_t i = 0; i < self->directory->n_policies; i++)
        if (self->directory->policies[i]->id == id)
            return self->directory->policies[i];
    return NULL;
}

uint32_t roster_replicas (const roster_t *self, uint32_t policy)
{
    const Dfs__Policy *found = roster_policy_id (self, policy ? policy : 1);

    return found ? found->replicas : 0;
}

bool roster_reads_all (const roster_t *self, uint32_t user)
{
    Dfs__User *const *at = map_get (self->users, user);

    return at && self->directory->reads_all[at - self->directory->users];
}

bool roster_sends_all (const roster_t *self, uint32_t user)
{
    const Dfs__User *found = roster_user_id (self, user);

    return !(found && found->gateway) && !roster_reads_all (self, user);
}

bool roster_speaks (const roster_t *self, const Dfs__User *gateway,
                    const Dfs__User *who)
{
    const Dfs__User *owner = who->owner ? roster_user_id (self, who->owner) : who;

    return (gateway->gateway || gateway->admin || gateway == owner) && owner &&
           !owner->disabled && !who->disabled && !who->removed && !who->group &&
           !who->gateway;
}

bool roster_logged_out (const Dfs__User *user, uint64_t id, uint64_t expires)
{
    for (size_t i = 0; expires && i < user->n_logouts; i++)
        if (user->logouts[i]->id == id)
            return true;
    return expires && expires <= user->logged_out_until;
}

const Dfs__User *roster_access (const roster_t *self, const char *id)
{
    const mail_directory_t *log = self->directory;

    for (size_t i = 0; i < log->n_users; i++)
        if (log->users[i]->access && strcmp (log->users[i]->access, id) == 0)
            return log->users[i];
    return NULL;
}

bool roster_lost_rights (const roster_t *self, uint32_t user, uint64_t since)
{
    return since < self->directory->rights_lost && !roster_reads_all (self, user);
}
