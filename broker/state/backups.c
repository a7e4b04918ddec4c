/* SPDX-License-Identifier: MPL-2.0 */
/* Serves Backup requests on its own thread. A backup consists of a copy of the
 * namespace, which is sent in pieces, and the log entries that follow it. At most one
 * copy exists at a time. All clients share it, and it is deleted after a minute without
 * use. While it is being made, requests for it get DFS_EAGAIN, which receivers take as
 * progress. In a cluster with a master key, every piece is encrypted here, so that
 * no receiver needs a key. */
#include "broker/state/storage_private.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "broker/journal/snapshot/copier.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/backup/backup.h"
#include "msgs/backup/backup_cipher.h"

#define POLL_MS 5000
#define COPY_MS 2000 /* how long the request that starts a copy waits for it */

/* While the broker serves lookups, a piece holds the bytes that BUSY_RATE allows since
 * the previous piece, but at least BUSY_PIECE. */
#define BUSY_PIECE (64 * KIB)
#define BUSY_RATE  (32 * MIB) /* per second */

typedef struct backups {
    storage_t *storage;
    mailbox_t *in;
    pthread_t thread;
    copier_t *copier;
    atomic_bool has_copy; /* a copy exists or is being made */
    uint64_t copy_from;   /* the copy that is being made has at least this index */
    uint64_t measured_at;
    uint64_t piece_at;       /* when the last piece of a copy was read */
    uint64_t n_jobs;         /* the storage thread's count of jobs at the last Backup */
    atomic_bool busy;        /* other jobs have arrived between the last two Backups */
    arena_t *key_arena;      /* holds KEY */
    Dfs__KeyGeneration *key; /* SECRET in its wrapped forms; NULL: no encryption */
    uint8_t secret[SECRET_LEN];
} backups_t;

/* --- encryption --- */

/* Creates a new random key if the master key has changed since the last request. */
static int prepare_key (backups_t *self, const job_t *job, dfs_error_t *err)
{
    const uint64_t master = job->in_force.master;

    if (master && job->old_client)
        return fail (err, DFS_EVERSION,
                     "backups of this cluster are encrypted, and this client does not "
                     "support encryption: upgrade it to dfs 0.3.0 or later");
    if (self->key && self->key->master->wrapping_key == master)
        return DFS_OK;
    self->key = NULL;
    arena_reset (self->key_arena);
    return master ? master_keys_generate (self->storage->config.master_keys,
                                          &job->in_force, self->secret, self->key_arena,
                                          &self->key, err)
                  : DFS_OK;
}

/* Replaces PIECE with its ciphertext in ARENA, if the cluster has a master key. */
static void encrypt_piece (const backups_t *self, uint64_t index, uint64_t offset,
                           arena_t *arena, ProtobufCBinaryData *piece)
{
    const backup_place_t place = {self->storage->config.cluster_id, index, offset};

    if (!self->key || piece->len == 0)
        return;
    const size_t len = backup_cipher_length (piece->len);
    uint8_t *out = arena_need (arena, len);
    backup_cipher_encrypt (self->secret, &place, piece->data, piece->len, out);
    *piece = (ProtobufCBinaryData){len, out};
}

static Dfs__KeyGeneration *copy_key (const backups_t *self, arena_t *arena)
{
    if (!self->key)
        return NULL;
    uint8_t *packed =
        arena_need (arena, dfs__key_generation__get_packed_size (self->key));
    const size_t len = dfs__key_generation__pack (self->key, packed);
    Dfs__KeyGeneration *copy =
        dfs__key_generation__unpack (arena_allocator (arena), len, packed);
    if (!copy)
        abort ();
    return copy;
}

/* --- the copy of the namespace --- */

static int make_copy (const char *path, uint64_t *index, void *arg, dfs_error_t *err)
{
    return storage_copy (arg, path, index, err);
}

static int check_copy (const journal_copy_t *copy, void *arg, dfs_error_t *err)
{
    return storage_check (arg, copy, err);
}

static void skip_entry (const journal_entry_t *entry, void *arg)
{
    (void)entry;
    (void)arg;
}

/* Returns false if the log cannot continue the copy up to the entry LAST. */
static bool log_continues (const backups_t *self, uint64_t last)
{
    const storage_config_t *config = &self->storage->config;
    const uint64_t next = copier_info (self->copier)->index + 1;
    dfs_error_t err;

    return next > last || !config->read_log ||
           config->read_log (next, next, 1, skip_entry, NULL, config->arg, &err) !=
               DFS_ENOENT;
}

/* One thread encrypts all messages to clients, so a lookup waits for the piece before
 * it. A distant receiver asks rarely, and still gets large pieces. */
static size_t piece_size (backups_t *self)
{
    const uint64_t now = clock_mono (), elapsed = MIN (now - self->piece_at, SEC);

    self->piece_at = now;
    if (!atomic_load (&self->busy))
        return BACKUP_PIECE;
    return MAX (BUSY_PIECE, MIN (elapsed * BUSY_RATE / SEC, BACKUP_PIECE));
}

static int serve_state (backups_t *self, const job_t *job, Dfs__BackupReply *reply,
                        dfs_error_t *err)
{
    const Dfs__Backup *request = job->env->backup;
    const copy_info_t *copy = copier_info (self->copier);
    const bool same = copy->token && request->has_copy && request->copy == copy->token;
    arena_t *arena = job->out;

    /* A new client shares the existing copy, because a new copy would abort the
     * transfers of the others. The log entries supply the later changes. */
    if (copy->token && !same && !log_continues (self, reply->last))
        copier_discard (self->copier);
    if (!copier_busy (self->copier))
        self->copy_from = job->retain;
    atomic_store (&self->has_copy, true);
    int rc = copier_get (self->copier, copier_busy (self->copier) ? 0 : COPY_MS, err);
    if (rc < 0)
        return rc;
    if (copy->index < job->in_force.renew)
        return fail (err, DFS_EAGAIN, "the copy of the metadata is outdated");
    reply->offset = same ? request->offset : 0;
    if (reply->offset > copy->size)
        return fail (err, DFS_EPROTO,
                     "invalid Backup request: the offset is out of range");
    const size_t most = piece_size (self);
    reply->piece.len = (size_t)MIN (copy->size - reply->offset, most);
    reply->piece.data = arena_need (arena, reply->piece.len);
    message_set (reply, copy, copy->token);
    reply->index = copy->index;
    reply->size = copy->size;
    rc = copier_read (self->copier, reply->piece.data, reply->piece.len, reply->offset,
                      err);
    if (rc == DFS_OK)
        encrypt_piece (self, copy->index, reply->offset, arena, &reply->piece);
    return rc == DFS_EDAMAGED ? DFS_EAGAIN : rc; /* the next request gets a new copy */
}

/* --- log entries --- */

typedef struct packing {
    uint8_t *data;
    size_t len, cap;
    uint64_t index;
} packing_t;

static void pack_entry (const journal_entry_t *entry, void *arg)
{
    packing_t *p = arg;
    backup_entry_t e = {entry->index, entry->term, entry->len, entry->data};
    size_t need = p->len + backup_entry_size (entry->len);

    if (need > p->cap) {
        p->cap = need > 2 * p->cap ? need : 2 * p->cap;
        p->data = memory_realloc (p->data, p->cap);
    }
    backup_entry_put (p->data + p->len, &e);
    p->len = need;
    p->index = entry->index;
}

/* Puts the packed entries from OFFSET into REPLY. An entry that is too long for one
 * reply is sent alone, in several pieces. */
static int set_piece (const ProtobufCBinaryData *all, uint64_t offset, arena_t *arena,
                      Dfs__BackupReply *reply, dfs_error_t *err)
{
    if (offset > all->len)
        return fail (err, DFS_EPROTO,
                     "invalid Backup request: the offset is out of range");
    size_t len = all->len - (size_t)offset;
    if (all->len > BACKUP_PIECE + BACKUP_PIECE / 2 && len > BACKUP_PIECE)
        len = BACKUP_PIECE;
    reply->offset = offset;
    reply->size = all->len;
    reply->piece.len = len;
    reply->piece.data = arena_need (arena, len);
    memcpy (reply->piece.data, all->data + offset, len);
    return DFS_OK;
}

static int serve_entries (backups_t *self, const Dfs__Backup *request, arena_t *arena,
                          Dfs__BackupReply *reply, dfs_error_t *err)
{
    const storage_config_t *config = &self->storage->config;
    packing_t all = {0};

    if (request->after >= reply->last)
        return DFS_OK;
    int rc = config->read_log (request->after + 1, reply->last, BACKUP_PIECE / 2,
                               pack_entry, &all, config->arg, err);
    if (rc == DFS_ENOENT)
        rc = fail (err, DFS_EPRUNED,
                   "the metadata log no longer goes back to entry %llu: make a new "
                   "full backup",
                   (unsigned long long)request->after);
    if (rc == DFS_OK) {
        ProtobufCBinaryData entries = {all.len, all.data};
        encrypt_piece (self, all.index, BACKUP_PLACE_ENTRIES, arena, &entries);
        reply->index = all.index;
        rc = set_piece (&entries, request->offset, arena, reply, err);
    }
    free (all.data);
    return rc;
}

/* --- the thread --- */

static void answer (backups_t *self, job_t *job)
{
    storage_config_t *config = &self->storage->config;
    const Dfs__Backup *request = job->env->backup;
    const copy_info_t *copy = copier_info (self->copier);
    Dfs__BackupReply *reply = message_new (job->out, backup_reply);
    dfs_error_t err = {0};

    reply->cluster_id.data = config->cluster_id;
    reply->cluster_id.len = sizeof config->cluster_id;
    reply->last = reply->index = job->index;
    /* A backup must not depend on replaced keys, or hold erased data. */
    if (copy->token && copy->index < job->in_force.renew)
        copier_discard (self->copier);
    int rc = prepare_key (self, job, &err);
    /* An administrator's backup may keep erased data. */
    const uint64_t least = job->worker ? job->in_force.renew : job->in_force.changed;
    if (rc == DFS_OK && request->after && request->after < least)
        rc = fail (&err, DFS_EPRUNED,
                   "the master key has changed or data was erased since this backup "
                   "was written: make a new full backup");
    if (rc == DFS_OK)
        rc = request->after ? serve_entries (self, request, job->out, reply, &err)
                            : serve_state (self, job, reply, &err);
    if (copier_busy (self->copier) && !request->after)
        job->retain = self->copy_from;
    else if (rc == DFS_OK)
        job->retain = request->after ? request->after : copy->index;
    message_tell (reply, cleared, request->after ? job->in_force.cleared : 0);
    reply->key = copy_key (self, job->out);
    message_tell (reply, after, self->key ? request->after : 0);
    if (rc < 0)
        job_refuse (job, rc, err.text);
    else
        envelope_put (&job->answer, &reply->base);
    mailbox_push (config->out, job);
}

static void measure (backups_t *self)
{
    const storage_config_t *config = &self->storage->config;
    struct stat st;

    if (!config->measured || clock_mono () < self->measured_at + SEC)
        return;
    self->measured_at = clock_mono ();
    char *path = memory_printf ("%s/namespace/data.mdb", config->dir);
    config->measured (stat (path, &st) == 0 ? (uint64_t)st.st_size : 0, config->arg);
    free (path);
}

static void *run (void *arg)
{
    backups_t *self = arg;

    for (;;) {
        mail_t *mail = mailbox_wait (self->in, POLL_MS);

        if (mail && mail->kind == MAIL_STOP) {
            mail_free (mail);
            return NULL;
        }
        if (mail)
            answer (self, (job_t *)mail);
        copier_expire (self->copier);
        atomic_store (&self->has_copy,
                      copier_busy (self->copier) || copier_info (self->copier)->token);
        measure (self);
    }
}

bool backups_will_copy (const backups_t *self, const Dfs__Backup *request)
{
    return !request->after && !atomic_load (&self->has_copy);
}

void backups_push (backups_t *self, job_t *job)
{
    namespace_t *ns = self->storage->tables.ns;
    const tentative_t *tentative = self->storage->tables.tentative;

    atomic_store (&self->busy, self->storage->n_jobs > self->n_jobs + 1);
    self->n_jobs = self->storage->n_jobs;
    job->index = tentative_committed (tentative, namespace_applied (ns));
    job->retain = namespace_durable (ns);
    mailbox_push (self->in, job);
}

backups_t *backups_new (storage_t *storage)
{
    backups_t *self = memory_zalloc (sizeof *self);

    self->storage = storage;
    self->key_arena = arena_new (MIB);
    char *path = memory_printf ("%s/backup.copy", storage->config.dir);
    self->copier = copier_new (&(copier_config_t){.path = path,
                                                  .event = "backup_begins",
                                                  .make = make_copy,
                                                  .check = check_copy,
                                                  .arg = storage});
    free (path);
    self->in = mailbox_new ();
    if (pthread_create (&self->thread, NULL, run, self))
        abort ();
    return self;
}

void backups_destroy (backups_t **self_p)
{
    backups_t *self = *self_p;

    if (!self)
        return;
    mailbox_push (self->in, mail_new (MAIL_STOP, sizeof (mail_t)));
    pthread_join (self->thread, NULL);
    copier_destroy (&self->copier);
    mailbox_destroy (&self->in, mail_free);
    arena_destroy (&self->key_arena);
    explicit_bzero (self->secret, sizeof self->secret);
    free (self);
    *self_p = NULL;
}
