/* SPDX-License-Identifier: MPL-2.0 */
/* The namespace as a whole: opened, copied for another broker, replaced by the state
 * of one, or found to be damaged. */
#include <semaphore.h>
#include <string.h>

#include "broker/namespace/db/readers.h"
#include "broker/namespace/db/verify.h"
#include "broker/state/groups.h"
#include "common/clock.h"
#include "common/units.h"

#define WIPE_WAIT (6 * 3600 * SEC) /* for the database to be idle */

void storage_fail (storage_t *self, enum storage_fault fault, const dfs_error_t *err)
{
    const bool first = !atomic_exchange (&self->failed, true);

    if (fault == STORAGE_DAMAGED || (first && fault != STORAGE_NO_FAULT))
        self->fault = fault;
    if (first)
        self->config.failed (err, self->config.arg);
}

void storage_condemn (storage_t *self, const char *why)
{
    dfs_error_t err;

    fail (&err, DFS_EDAMAGED, "%s", why);
    storage_fail (self, STORAGE_DAMAGED, &err);
}

bool storage_failed (storage_t *self)
{
    dfs_error_t err;

    pthread_rwlock_rdlock (&self->watch_lock);
    const int rc = self->watched ? namespace_damage (self->watched, &err) : DFS_OK;
    pthread_rwlock_unlock (&self->watch_lock);
    if (rc < 0)
        storage_condemn (self, err.text);
    return self->failed;
}

void storage_check_reads (storage_t *self)
{
    dfs_error_t err;

    if (!self->broken)
        namespace_confirm (self->tables.ns, &err);
    if (storage_failed (self))
        self->broken = true;
    if (self->broken || !namespace_broken (self->tables.ns))
        return;
    self->broken = true;
    fail (&err, DFS_EDAMAGED, "%s: a read of the metadata has failed",
          self->config.dir);
    storage_fail (self, STORAGE_READ_FAILED, &err);
}

static void watch (storage_t *self, namespace_t *ns)
{
    pthread_rwlock_wrlock (&self->watch_lock);
    self->watched = ns;
    pthread_rwlock_unlock (&self->watch_lock);
}

void storage_close_namespace (storage_t *self, bool commit)
{
    const bool failed = storage_failed (self);

    watch (self, NULL);
    self->wiping = 0;
    if (commit && !failed && !tentative_any (self->tables.tentative))
        namespace_close (&self->tables.ns);
    else
        namespace_abandon (&self->tables.ns);
}

/* LMDB's write transactions belong to the thread that began them: the tables are opened
 * and closed where they are used. */
int storage_open_namespace (storage_t *self, dfs_error_t *err)
{
    const storage_config_t *config = &self->config;
    uint8_t cluster_id[16];
    uint32_t incarnation;

    self->tables.ns = namespace_open (config->dir, err);
    if (!self->tables.ns && err->code == DFS_EDAMAGED)
        storage_condemn (self, err->text);
    if (!self->tables.ns)
        return err->code;
    namespace_set_acl_key (self->tables.ns, self->config.handle_key);
    watch (self, self->tables.ns);
    if (namespace_seeded (self->tables.ns)) {
        namespace_identity (self->tables.ns, cluster_id, &incarnation);
        if (memcmp (cluster_id, config->cluster_id, sizeof cluster_id) != 0)
            return fail (err, DFS_ECLUSTER,
                         "%s: the metadata belongs to another cluster", config->dir);
    }
    storage_mark_level (self);
    self->reader = namespace_reader_new (self->tables.ns, err);
    return self->reader ? DFS_OK : err->code;
}

void storage_close_readers (storage_t *self)
{
    namespace_reader_destroy (&self->reader);
}

void storage_lock_swap (storage_t *self)
{
    atomic_fetch_add (&self->copy_canceled, 1);
    pthread_mutex_lock (&self->swap);
    atomic_fetch_sub (&self->copy_canceled, 1);
}

/* The reader has no snapshot of the old tables open, and nobody copies them. */
static int put_state (storage_t *self, const mail_install_t *mail, dfs_error_t *err)
{
    storage_stop_reader (self);
    storage_lock_swap (self);
    storage_close_readers (self);
    if (!self->broken)
        groups_doubt (&self->tables);
    storage_commit_locations (self);
    storage_close_namespace (self, true);
    self->dirty_since = 0;
    self->growth = 0;
    storage_let_go (self);
    int rc = self->broken ? fail (err, DFS_EUNAVAIL, "the metadata database has failed")
                          : namespace_put (self->config.dir, mail->path, err);
    if (rc >= 0)
        rc = storage_open_namespace (self, err);
    if (rc >= 0 && namespace_applied (self->tables.ns) != mail->index)
        rc = fail (err, DFS_EDAMAGED,
                   "%s: the installed metadata is not at the expected log entry",
                   self->config.dir);
    pthread_mutex_unlock (&self->swap);
    if (rc >= 0)
        storage_start_reader (self);
    return rc;
}

int storage_reopen (storage_t *self, dfs_error_t *err)
{
    storage_stop_reader (self);
    storage_lock_swap (self);
    storage_close_readers (self);
    storage_close_namespace (self, false);
    int rc = storage_open_namespace (self, err);
    pthread_mutex_unlock (&self->swap);
    if (rc >= 0)
        storage_start_reader (self);
    return rc;
}

/* Returns true if closing the database would make a listing or a copy fail. */
static bool has_readers (storage_t *self, uint64_t now)
{
    if (self->listings || readers_tidy (self->tables.ns, now) ||
        pthread_mutex_trylock (&self->swap) != 0)
        return true;
    pthread_mutex_unlock (&self->swap);
    return false;
}

void storage_wipe_if_due (storage_t *self)
{
    const uint64_t cleared = self->broken ? 0 : namespace_cleared (self->tables.ns);
    dfs_error_t err;

    if (!cleared || self->wiping || cleared == selfcheck_wiped (self->selfcheck))
        return;
    const uint64_t now = clock_mono ();
    self->wipe_by = self->wipe_by ? self->wipe_by : now + WIPE_WAIT;
    if ((has_readers (self, now) && now < self->wipe_by) || !storage_commit (self) ||
        self->broken || namespace_dirty (self->tables.ns))
        return;
    storage_stop_reader (self);
    storage_lock_swap (self);
    storage_close_readers (self);
    watch (self, NULL);
    if (namespace_begin_wipe (self->tables.ns, &err) < 0)
        namespace_abandon (&self->tables.ns);
    pthread_mutex_unlock (&self->swap);
    if (!self->tables.ns) {
        storage_give_up (self, &err);
        return;
    }
    watch (self, self->tables.ns);
    self->wiping = cleared;
    self->wipe_by = 0;
    self->reader = namespace_reader_new (self->tables.ns, &err);
    storage_start_reader (self);
    storage_commit (self);
}

void storage_do_install (storage_t *self, mail_install_t *mail)
{
    mail->code = put_state (self, mail, mail->err);
    if (mail->code < 0)
        self->broken = true; /* the journal gives up */
    else {
        groups_attach (&self->tables);
        mail_durable_t *durable = mail_new (MAIL_DURABLE, sizeof *durable);
        durable->index = mail->index;
        mailbox_push (self->config.out, durable);
        mailbox_push (self->config.out, mail_checked_new (false, true));
        storage_push_directory (self, 0);
    }
    sem_post (mail->done);
}

int storage_copy (storage_t *self, const char *path, uint64_t *index, dfs_error_t *err)
{
    pthread_mutex_lock (&self->swap);
    int rc =
        !self->tables.ns ? fail (err, DFS_EUNAVAIL, "the metadata database is not open")
        : self->doubted || storage_failed (self)
            ? fail (
                  err, DFS_EDAMAGED,
                  "cannot copy the metadata of this broker, because it may be corrupt")
            : namespace_copy_unless (self->tables.ns, path, &self->copy_canceled, index,
                                     err);
    pthread_mutex_unlock (&self->swap);
    return rc;
}

void storage_doubt (storage_t *self, bool doubted)
{
    atomic_store (&self->doubted, doubted);
}

static int check_identity (const storage_t *self, const char *path, uint64_t index,
                           dfs_error_t *err)
{
    static const uint8_t unseeded[16];
    uint64_t found = 0;
    uint8_t id[16];

    int rc = namespace_file_index (path, &found, id, err);
    if (rc < 0)
        return rc;
    if (found != index)
        return fail (err, DFS_EDAMAGED,
                     "%s: the metadata is not at the expected log entry", path);
    if (memcmp (id, unseeded, sizeof id) != 0 &&
        memcmp (id, self->config.cluster_id, sizeof id) != 0)
        return fail (err, DFS_ECLUSTER, "%s: the metadata belongs to another cluster",
                     path);
    return DFS_OK;
}

int storage_check (storage_t *self, const journal_copy_t *copy, dfs_error_t *err)
{
    const int rc =
        namespace_verify (copy->path, copy->index, copy->progress, copy->arg, err);

    if (rc == DFS_EDAMAGED && copy->own)
        storage_condemn (self, err->text);
    return rc < 0 ? rc : check_identity (self, copy->path, copy->index, err);
}

int storage_install (storage_t *self, const char *path, uint64_t index,
                     dfs_error_t *err)
{
    sem_t done;

    int rc = check_identity (self, path, index, err);
    if (rc < 0)
        return rc;
    sem_init (&done, 0, 0);
    mail_install_t *mail = mail_new (MAIL_INSTALL, sizeof *mail);
    mail->path = path;
    mail->index = index;
    mail->err = err;
    mail->done = &done;
    mailbox_push (self->in, mail);
    while (sem_wait (&done) < 0)
        ;
    rc = mail->code;
    mail_free (&mail->head);
    sem_destroy (&done);
    return rc;
}

uint64_t storage_applied (const storage_t *self)
{
    return self->applied;
}

uint64_t storage_applied_term (const storage_t *self)
{
    return self->applied_term;
}

mail_directory_t *storage_directory (storage_t *self)
{
    mail_directory_t *first = self->first;

    self->first = NULL;
    return first;
}
