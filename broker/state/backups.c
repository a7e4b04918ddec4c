/* SPDX-License-Identifier: MPL-2.0 */
/* Serves Backup requests on its own thread. A backup consists of a copy of the
 * namespace, which is sent in pieces, and the log entries that follow it. At most one
 * copy exists at a time. All clients share it, and it is deleted after a minute without
 * use. In a cluster with a master key, every piece is encrypted here, so that no
 * receiver needs a key. */
#include "broker/state/storage_private.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/io.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/rng.h"
#include "common/units.h"
#include "msgs/backup/backup.h"
#include "msgs/backup/backup_cipher.h"

#define KEEP_NS (60 * SEC) /* how long an unused copy is kept */
#define POLL_MS 5000
/* A smaller namespace is cheap to copy again, so the log is not kept for its backups.
 */
#define RETAIN_FROM (64 * MIB)

typedef struct copy {
    int fd; /* -1: there is no copy */
    uint64_t number, index, size, used;
} state_copy_t;

typedef struct backups {
    storage_t *storage;
    mailbox_t *in;
    pthread_t thread;
    char path[4200];
    state_copy_t copy;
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

static void discard_copy (backups_t *self)
{
    if (self->copy.fd >= 0) {
        io_close (self->copy.fd);
        io_unlink (self->path, NULL);
    }
    self->copy = (state_copy_t){.fd = -1};
}

static int make_copy (backups_t *self, dfs_error_t *err)
{
    state_copy_t copy = {.fd = -1, .number = rng_secret_u64 () | 1};

    discard_copy (self);
    int rc = storage_copy (self->storage, self->path, &copy.index, err);
    if (rc == DFS_OK) {
        copy.fd = io_open (self->path, O_RDONLY, 0, err);
        rc = copy.fd < 0 ? copy.fd : io_size (copy.fd, &copy.size, err);
    }
    if (rc == DFS_OK)
        log_info ("backup_begins", "index=%llu bytes=%llu",
                  (unsigned long long)copy.index, (unsigned long long)copy.size);
    self->copy = copy;
    if (rc < 0)
        discard_copy (self);
    return rc;
}

static int serve_state (backups_t *self, const Dfs__Backup *request, arena_t *arena,
                        Dfs__BackupReply *reply, dfs_error_t *err)
{
    const state_copy_t *copy = &self->copy;
    bool same = copy->fd >= 0 && request->has_copy && request->copy == copy->number;
    /* A new client shares the existing copy, because a new copy would abort the
     * transfers of the others. The log entries supply the later changes. */
    int rc = copy->fd >= 0 ? DFS_OK : make_copy (self, err);

    if (rc < 0)
        return rc;
    reply->offset = same ? request->offset : 0;
    if (reply->offset > copy->size)
        return fail (err, DFS_EPROTO,
                     "invalid Backup request: the offset is out of range");
    uint64_t left = copy->size - reply->offset;
    reply->piece.len = left < BACKUP_PIECE ? (size_t)left : BACKUP_PIECE;
    reply->piece.data = arena_need (arena, reply->piece.len);
    message_set (reply, copy, copy->number);
    reply->index = copy->index;
    reply->size = copy->size;
    self->copy.used = clock_mono ();
    rc = io_pread (copy->fd, reply->piece.data, reply->piece.len, reply->offset, err);
    if (rc == DFS_OK)
        encrypt_piece (self, copy->index, reply->offset, arena, &reply->piece);
    return rc;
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
        p->data = realloc (p->data, p->cap);
        if (!p->data)
            abort ();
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
    if (rc == DFS_ENOENT) {
        /* The log cannot continue such an old copy either. */
        if (self->copy.index <= request->after)
            discard_copy (self);
        rc = fail (err, DFS_EPRUNED,
                   "the metadata log no longer goes back to entry %llu: make a new "
                   "full backup",
                   (unsigned long long)request->after);
    }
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
    Dfs__BackupReply *reply = message_new (job->out, backup_reply);
    dfs_error_t err = {0};

    reply->cluster_id.data = config->cluster_id;
    reply->cluster_id.len = sizeof config->cluster_id;
    reply->last = reply->index = job->index;
    /* A backup must not depend on keys that a rotation has replaced. */
    if (self->copy.index < job->in_force.changed)
        discard_copy (self);
    int rc = prepare_key (self, job, &err);
    if (rc == DFS_OK && request->after && request->after < job->in_force.changed)
        rc = fail (&err, DFS_EPRUNED,
                   "the master key has changed since this backup was written: make a "
                   "new full backup");
    if (rc == DFS_OK)
        rc = request->after ? serve_entries (self, request, job->out, reply, &err)
                            : serve_state (self, request, job->out, reply, &err);
    if (job->retain)
        job->retain = request->after ? request->after : reply->index;
    reply->key = copy_key (self, job->out);
    message_tell (reply, after, self->key ? request->after : 0);
    if (rc < 0)
        job_refuse (job, rc, err.text);
    else
        envelope_put (&job->answer, &reply->base);
    mailbox_push (config->out, job);
}

static void *run (void *arg)
{
    backups_t *self = arg;

    for (;;) {
        mail_t *mail = mailbox_wait (self->in, POLL_MS);
        if (self->copy.fd >= 0 && clock_mono () > self->copy.used + KEEP_NS)
            discard_copy (self);
        if (!mail)
            continue;
        if (mail->kind == MAIL_STOP) {
            mail_free (mail);
            return NULL;
        }
        answer (self, (job_t *)mail);
    }
}

void backups_push (backups_t *self, job_t *job)
{
    namespace_t *ns = self->storage->tables.ns;

    job->index = namespace_applied (ns);
    job->retain = namespace_size (ns) >= RETAIN_FROM ? job->index : 0;
    mailbox_push (self->in, job);
}

backups_t *backups_new (storage_t *storage)
{
    backups_t *self = memory_zalloc (sizeof *self);

    self->storage = storage;
    self->copy.fd = -1;
    self->key_arena = arena_new (MIB);
    snprintf (self->path, sizeof self->path, "%s/backup.copy", storage->config.dir);
    io_unlink (self->path, NULL);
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
    discard_copy (self);
    mailbox_destroy (&self->in, mail_free);
    arena_destroy (&self->key_arena);
    explicit_bzero (self->secret, sizeof self->secret);
    free (self);
    *self_p = NULL;
}
