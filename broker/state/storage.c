/* SPDX-License-Identifier: MPL-2.0 */
#include "broker/state/storage.h"

#include <assert.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>

#include "broker/state/groups.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/auth/keys.h"
#include "msgs/mark.h"

#define ROOM_EVERY    (500 * MS)         /* looks for room while there is none */
#define MARK_EVERY    SEC                /* tries again to mark the directory */
#define IDLE_EVERY    (20 * MS)          /* listings go on at least so often */
#define RECOUNT_EVERY (2 * MS)           /* under load; a slice takes a quarter of it */
#define RESULT_ARENA  (64 * 1024 * 1024) /* results of one batch of entries */

static_assert (TENTATIVE_ENTRIES >= JOURNAL_TENTATIVE_MAX, "each entry needs an owner");

static bool is_due (uint64_t since, uint64_t interval)
{
    return since && clock_mono () - since >= interval;
}

void storage_begins (storage_t *self)
{
    atomic_store_explicit (&self->busy_since, clock_mono (), memory_order_relaxed);
}

static void waits (storage_t *self)
{
    atomic_store_explicit (&self->busy_since, 0, memory_order_relaxed);
}

uint64_t storage_busy_since (const storage_t *self)
{
    return atomic_load_explicit (&self->busy_since, memory_order_relaxed);
}

void storage_give_up (storage_t *self, const dfs_error_t *err)
{
    /* Who stops on a full disk has it all in the log. */
    bool stops = error_full (err->code) && atomic_load (&self->stopping);
    if (!self->broken && !stops)
        storage_fail (self, STORAGE_NO_FAULT, err);
    self->broken = true;
}

/* Programs that are too old for the level leave the directory alone. */
void storage_mark_level (storage_t *self)
{
    uint32_t level = namespace_level (self->tables.ns);

    if (level <= self->marked || (self->mark_at && !is_due (self->mark_at, MARK_EVERY)))
        return;
    self->mark_at = 0;
    if (mark_raise (self->config.dir, level) == DFS_OK)
        self->marked = level;
    else /* on a full disk, for one */
        self->mark_at = clock_mono ();
}

/* A newer key is valid too: it is about to be recorded, or the metadata is behind. */
static int check_hmac (const storage_t *self, dfs_error_t *err)
{
    const uint64_t own = self->config.hmac_id,
                   valid = namespace_hmac_id (self->tables.ns);

    if (!valid || own == valid ||
        KEYS_HMAC_GENERATION (own) > KEYS_HMAC_GENERATION (valid))
        return DFS_OK;
    return fail (err, DFS_EAUTH,
                 "this broker's cluster-hmac is not the current key (generation %u): "
                 "copy that key with 'dfs-cluster apply' or, if it is lost, run "
                 "'dfs-cluster rotate-hmac --apply --force'",
                 KEYS_HMAC_GENERATION (valid));
}

void storage_push_directory (storage_t *self, uint64_t asked)
{
    dfs_error_t err;
    mail_directory_t *mail = check_hmac (self, &err) < 0
                                 ? NULL
                                 : lookup_directory (&self->tables, asked, &err);

    storage_check_reads (self);
    if (mail) {
        mail->head.needs = self->tables.tentative->last;
        mailbox_push (self->config.out, mail);
    } else
        storage_give_up (self, &err);
}

static void add_touched (storage_t *self, size_t entries, mail_applied_t *out)
{
    const namespace_touched_t *t = namespace_touched (self->tables.ns);

    out->touched_all |= t->all;
    if (t->n == 0)
        return;
    if (!out->touched)
        out->touched =
            memory_zalloc ((TOUCHED_MAX + 4 * entries) * sizeof *out->touched);
    if (out->n_touched + t->n > TOUCHED_MAX + 4 * entries) {
        out->touched_all = true;
        return;
    }
    for (size_t i = 0; i < t->n; i++)
        out->touched[out->n_touched++] =
            (touched_row_t){.inode = t->inodes[i], .session = t->session};
}

static mail_applied_t *new_applied (size_t n)
{
    mail_applied_t *out = mail_new (MAIL_APPLIED, sizeof *out);

    out->arena = arena_new (RESULT_ARENA);
    out->rows = memory_zalloc (n * sizeof *out->rows);
    return out;
}

/* Who else changed the directory than this broker. */
enum changed { CHANGED_BY_OTHERS = 1, CHANGED_BY_CLIENTS = 2 };

static int apply_entries (storage_t *self, const mail_entries_t *mail,
                          mail_applied_t *out, unsigned *changed, dfs_error_t *err)
{
    for (size_t i = 0; i < mail->n; i++) {
        const journal_entry_t *e = &mail->rows[i];
        tentative_t *observer =
            e->delivery == JOURNAL_COMMITTED ? NULL : self->tables.tentative;
        Dfs__OpResult *result = NULL;

        storage_begins (self);
        namespace_observe (self->tables.ns, observer);
        const int rc = namespace_apply (self->tables.ns, e->index, e->term, e->data,
                                        e->len, out->arena, &result, err);
        namespace_observe (self->tables.ns, NULL);
        if (rc < 0)
            return namespace_entry_failed (e->index, err);
        if (observer) {
            tentative_end_entry (observer, e->delivery == JOURNAL_EARLY);
            out->head.needs = e->index;
        }
        const bool early = observer && !observer->needs;
        self->growth += storage_growth (e->len);
        steps_follow_entry (self, e->index);
        add_touched (self, mail->n, out);
        if (e->cookie == 0) {
            if (namespace_directory (self->tables.ns))
                *changed |= CHANGED_BY_OTHERS;
            continue;
        }
        if (namespace_directory_asked (self->tables.ns))
            *changed |= CHANGED_BY_CLIENTS;
        out->rows[out->n++] = (applied_row_t){e->cookie, e->index, result, early,
                                              namespace_epoch_tag (self->tables.ns)};
    }
    return DFS_OK;
}

/* Takes the mail. */
static void apply (storage_t *self, mail_entries_t *mail)
{
    unsigned changed = 0;
    dfs_error_t err;

    if (self->broken) {
        mail_free (&mail->head);
        return;
    }
    mail_applied_t *out = new_applied (mail->n);
    while (apply_entries (self, mail, out, &changed, &err) < 0) {
        mail_free (&out->head);
        if (!storage_wait_for_room (self, &err)) {
            mail_free (&mail->head);
            if (!storage_failed (self) && err.code != DFS_EIO &&
                err.code != DFS_EROFS && !error_full (err.code))
                storage_fail (self, STORAGE_ENTRY_FAILED, &err);
            storage_give_up (self, &err);
            return;
        }
        out = new_applied (mail->n);
    }
    storage_check_reads (self);
    list_push (&self->kept, &mail->node);
    if (self->dirty_since == 0)
        self->dirty_since = clock_mono ();
    self->catalog_changed |= changed != 0;
    out->index = namespace_applied (self->tables.ns);
    out->clock = namespace_clock (self->tables.ns);
    out->bounds = lookup_bounds (&self->tables);
    namespace_hash (self->tables.ns, out->hash);
    namespace_checked (self->tables.ns, &out->check);
    /* Who is told that it is done can rely on it: a new key lets in by then. */
    if (changed & CHANGED_BY_CLIENTS)
        storage_push_directory (self, 0);
    out->directory_follows = changed == CHANGED_BY_OTHERS;
    mailbox_push (self->config.out, out);
    if (changed == CHANGED_BY_OTHERS)
        storage_push_directory (self, 0);
}

/* Pages of listings wait. */
static bool waits_for_idle (const storage_t *self)
{
    return (!self->broken || self->reading) && core_waits (self->tables.core);
}

static void idle (storage_t *self)
{
    storage_begins (self);
    steps_idle (self);
    self->idle_at = clock_mono ();
}

static bool recount_due (storage_t *self)
{
    return !self->broken && groups_recount_due (&self->tables, clock_mono ());
}

/* Runs one slice of the recount. The core gets a step as soon as the groups are exact.
 */
static void recount (storage_t *self)
{
    const bool was_exact = locations_exact (self->tables.locations);

    storage_begins (self);
    groups_recount (&self->tables, clock_mono ());
    if (!was_exact && locations_exact (self->tables.locations))
        steps_idle (self);
    self->recount_at = clock_mono ();
}

/* Returns false for the mail that ends the thread. */
static bool do_mail (storage_t *self, mail_t *mail)
{
    /* After a failed installation there are no tables, and the broker ends. */
    if (self->broken && !self->reading && mail->kind != MAIL_STOP &&
        mail->kind != MAIL_INSTALL && mail->kind != MAIL_JOB) {
        mail_free (mail);
        return true;
    }
    switch (mail->kind) {
    case MAIL_STOP:
        mail_free (mail);
        return false;
    case MAIL_ENTRIES:
        apply (self, (mail_entries_t *)mail);
        break;
    case MAIL_JOB:
        storage_do_job (self, (job_t *)mail);
        break;
    case MAIL_EVENT:
        steps_take (self, (mail_event_t *)mail);
        break;
    case MAIL_TOTALS:
        storage_do_totals (self, (mail_totals_t *)mail);
        break;
    case MAIL_TOUCHED:
        storage_do_touched (self, (mail_touched_t *)mail);
        break;
    case MAIL_CHORES:
        lookup_chores (&self->tables, (mail_chores_t *)mail);
        storage_check_reads (self);
        mailbox_push (self->config.out, mail);
        break;
    case MAIL_CHANGE:
        storage_do_change (self, (mail_change_t *)mail);
        break;
    case MAIL_INSTALL:
        waits (self);
        storage_do_install (self, (mail_install_t *)mail);
        break;
    case MAIL_WAKE:
        mail_free (mail);
        break;
    case MAIL_CHECKED:
        selfcheck_step (self->selfcheck);
        mail_free (mail);
        break;
    case MAIL_DIRECTORY:
        storage_push_directory (self, ((mail_directory_t *)mail)->asked);
        mail_free (mail);
        break;
    default:
        assert (!"mail that is not for the storage thread");
    }
    return true;
}

static int open_tables (storage_t *self)
{
    dfs_error_t *err = &self->open_error;

    int rc = storage_open_namespace (self, err);
    if (rc < 0)
        return rc;
    dfs_error_t why;
    rc = locations_recover (&self->tables.locations, self->config.dir, &why);
    if (rc < 0 && rc != DFS_EIO && !error_passes (rc)) /* these are tried again */
        return fail_from (err, rc, &why);
    groups_attach (&self->tables);
    self->applied = namespace_applied (self->tables.ns);
    self->applied_term = namespace_term (self->tables.ns);
    self->first = lookup_directory (&self->tables, 0, NULL);
    storage_look_for_room (self);
    return check_hmac (self, err);
}

static void close_tables (storage_t *self)
{
    storage_close_readers (self);
    if (tentative_any (self->tables.tentative))
        locations_abandon (&self->tables.locations);
    locations_close (&self->tables.locations);
    storage_lock_swap (self); /* a backup may be copying it */
    storage_close_namespace (self, true);
    pthread_mutex_unlock (&self->swap);
}

/* Returns the milliseconds until the next timed task, or -1 if there is none. */
static int time_left (const storage_t *self)
{
    const uint64_t now = clock_mono (), room_due = self->room_at + ROOM_EVERY;
    uint64_t due = storage_commit_due (self);

    if (storage_room (self) != STORAGE_ROOM && (due == 0 || room_due < due))
        due = room_due;
    if (due == 0)
        return -1;
    return due <= now ? 0 : (int)((due - now + MS - 1) / MS);
}

static void *storage_main (void *arg)
{
    storage_t *self = arg;
    bool going = open_tables (self) == DFS_OK;

    sem_post (&self->opened);
    while (going) {
        storage_recover_locations (self);
        const int wait = recount_due (self) ? 0 : time_left (self);
        waits (self);
        mail_t *mail = mailbox_wait (self->in, waits_for_idle (self) ? 0 : wait);
        for (; mail != NULL; mail = going ? mailbox_pop (self->in) : NULL) {
            storage_begins (self);
            storage_answer_lookup (self);
            going = do_mail (self, mail);
            steps_tell (self);
            if (going)
                storage_wipe_if_due (self);
            storage_commit_if_due (self);
            if (going && clock_mono () - self->idle_at >= IDLE_EVERY &&
                waits_for_idle (self))
                idle (self);
            if (going && clock_mono () - self->recount_at >= RECOUNT_EVERY &&
                recount_due (self))
                recount (self);
            if (going)
                storage_recover_locations (self);
        }
        if (going && recount_due (self))
            recount (self);
        if (going && waits_for_idle (self))
            idle (self);
        steps_tell (self);
        if (storage_room (self) != STORAGE_ROOM && !self->broken &&
            is_due (self->room_at, ROOM_EVERY))
            storage_look_for_room (self);
        storage_commit_if_due (self);
    }
    storage_commit (self);
    storage_stop_reader (self);
    close_tables (self);
    return NULL;
}

storage_t *storage_open (const storage_config_t *config, dfs_error_t *err)
{
    storage_t *self = memory_zalloc (sizeof *self);

    self->config = *config;
    self->tables.handle_key = self->config.handle_key;
    self->tables.hmac_id = self->config.hmac_id;
    self->tables.master_keys = self->config.master_keys;
    self->config.core.facts = lookup_facts (&self->tables);
    self->tables.core = core_new (&self->config.core);
    self->actions = actions_new ();
    self->clock.now = config->core.now;
    self->in = mailbox_new ();
    self->lookups = mailbox_new ();
    self->reader_in = mailbox_new ();
    self->tables.tentative = memory_zalloc (sizeof *self->tables.tentative);
    sem_init (&self->settling, 0, 0);
    sem_init (&self->opened, 0, 0);
    pthread_mutex_init (&self->swap, NULL);
    pthread_rwlock_init (&self->watch_lock, NULL);
    if (pthread_create (&self->thread, NULL, storage_main, self))
        abort ();
    self->running = true;
    while (sem_wait (&self->opened) < 0)
        ;
    if (self->open_error.code < 0) {
        *err = self->open_error;
        storage_close (&self);
        return NULL;
    }
    self->backups = backups_new (self);
    storage_start_reader (self);
    return self;
}

void storage_push (storage_t *self, mail_t *mail)
{
    mailbox_push (self->in, mail);
}

void storage_push_lookup (storage_t *self, job_t *job)
{
    mailbox_push (self->lookups, job);
    mailbox_push (self->in, mail_new (MAIL_WAKE, sizeof (mail_t)));
}

void storage_hurry (storage_t *self)
{
    atomic_store (&self->stopping, true);
    atomic_fetch_add (&self->copy_canceled, 1);
}

void storage_close (storage_t **self_p)
{
    storage_t *self = *self_p;

    if (!self)
        return;
    if (self->running) {
        storage_hurry (self);
        mailbox_push (self->in, mail_new (MAIL_STOP, sizeof (mail_t)));
        pthread_join (self->thread, NULL);
    }
    backups_destroy (&self->backups);
    mailbox_destroy (&self->in, mail_free);
    mailbox_destroy (&self->lookups, mail_free);
    mailbox_destroy (&self->reader_in, mail_free);
    storage_let_go (self);
    if (self->first)
        mail_free (&self->first->head);
    core_destroy (&self->tables.core);
    actions_destroy (&self->actions);
    free (self->tables.tentative);
    sem_destroy (&self->settling);
    sem_destroy (&self->opened);
    pthread_mutex_destroy (&self->swap);
    pthread_rwlock_destroy (&self->watch_lock);
    if (self->config.fault)
        *self->config.fault = self->fault;
    free (self);
    *self_p = NULL;
}
