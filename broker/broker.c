/* SPDX-License-Identifier: MPL-2.0 */
#include "broker/broker.h"

#include <assert.h>
#include <endian.h>
#include <openssl/crypto.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "broker/fence.h"
#include "broker/journal/journal.h"
#include "broker/links/links.h"
#include "broker/peerlist.h"
#include "broker/restart_check.h"
#include "broker/state/storage.h"
#include "common/clock.h"
#include "common/io.h"
#include "common/log.h"
#include "common/rng.h"
#include "common/thread/mailbox.h"
#include "common/units.h"
#include "config.h"
#include "msgs/auth/keys.h"
#include "msgs/config/cluster_settings.h"
#include "msgs/level.h"
#include "msgs/mark.h"
#include "msgs/transport/sock.h"
#include "msgs/transport/zap.h"

#define TRIM_DELAY (60 * SEC) /* of surplus copies, or the grace if that is less */

struct broker {
    const cluster_t *cluster;
    const cluster_node_t *node;
    int level;      /* of the log, as asked for; -1: as the config says */
    fatal_t *fatal; /* a thread gave up */
    int lock_fd;
    void *zmq;
    sock_identity_t id;
    zap_t *zap;
    uint8_t grant_key[32];
    uint8_t handle_key[32];
    uint64_t hmac_id;
    master_keys_t *master_keys;
    mailbox_t *mail; /* the reactor's */
    storage_t *storage;
    journal_t *journal;
    pthread_mutex_t sync;    /* the journal is not closed while it is synced... */
    pthread_mutex_t reading; /* ...or read for a backup */
    links_t *links;
    uint64_t disk; /* id of the data directory's disk */
    bool is_new_cluster;
    peerlist_t *peers;
    fence_t fence;
    heal_t heal;
    restart_check_t restart;
    char ready[128];
};

broker_t *broker_new (void *zmq, const cluster_t *cluster, const cluster_node_t *node,
                      int level)
{
    broker_t *self = calloc (1, sizeof *self);

    assert (self);
    self->zmq = zmq;
    self->cluster = cluster;
    self->node = node;
    self->level = level;
    self->lock_fd = -1;
    self->heal.dir = node->data[0];
    self->heal.lists_peers = cluster->n_brokers > 1;
    self->fatal = fatal_new ();
    pthread_mutex_init (&self->sync, NULL);
    pthread_mutex_init (&self->reading, NULL);
    return self;
}

void broker_destroy (broker_t **self_p)
{
    broker_t *self = *self_p;

    if (!self)
        return;
    fatal_destroy (&self->fatal);
    pthread_mutex_destroy (&self->sync);
    pthread_mutex_destroy (&self->reading);
    free (self);
    *self_p = NULL;
}

/* --- what the parts call when something happened --- */

static void give_up (const dfs_error_t *err, void *arg)
{
    fatal_report (((broker_t *)arg)->fatal, err);
}

static void on_committed (const journal_entry_t *entries, size_t n, void *arg)
{
    broker_t *self = arg;

    storage_push (self->storage, &mail_entries_new (entries, n)->head);
}

static void on_dropped (const uint64_t *cookies, size_t n, int code, void *arg)
{
    mailbox_push (((broker_t *)arg)->mail, mail_dropped_new (cookies, n, code));
}

static void tell (broker_t *self, enum mail_kind kind, mail_journal_t news,
                  const char *text)
{
    news.head.kind = kind;
    mailbox_push (self->mail, mail_journal_new (news, text));
}

static void on_settled (uint64_t index, void *arg)
{
    tell (arg, MAIL_SETTLED, (mail_journal_t){.index = index}, NULL);
    storage_settled (((broker_t *)arg)->storage, index);
}

static void on_role (enum journal_role role, uint64_t term, const char *leader,
                     void *arg)
{
    tell (arg, MAIL_ROLE, (mail_journal_t){.role = role, .index = term}, leader);
}

static void on_read_point (uint64_t id, int code, uint64_t index, void *arg)
{
    tell (arg, MAIL_READ, (mail_journal_t){.cookie = id, .code = code, .index = index},
          NULL);
}

static void on_answered (uint64_t cookie, int code, const char *text, void *arg)
{
    tell (arg, MAIL_ANSWERED, (mail_journal_t){.cookie = cookie, .code = code}, text);
}

static void on_members (void *arg)
{
    tell (arg, MAIL_MEMBERS, (mail_journal_t){0}, NULL);
}

static int on_copy_state (const char *path, uint64_t *index, void *arg,
                          dfs_error_t *err)
{
    return storage_copy (((broker_t *)arg)->storage, path, index, err);
}

static int on_check_state (const journal_copy_t *copy, void *arg, dfs_error_t *err)
{
    return storage_check (((broker_t *)arg)->storage, copy, err);
}

static int on_take_state (const char *path, uint64_t index, void *arg, dfs_error_t *err)
{
    broker_t *self = arg;

    self->restart.database = 0;
    const int rc = storage_install (self->storage, path, index, err);
    restart_check_note_database (&self->restart);
    if (rc == DFS_OK)
        heal_finish (&self->heal);
    return rc;
}

/* With memory_durability only this keeps a namespace from being ahead of its log. */
static int on_before_commit (void *arg, dfs_error_t *err)
{
    broker_t *self = arg;

    pthread_mutex_lock (&self->sync);
    int rc = self->journal ? journal_sync (self->journal, err) : DFS_OK;
    pthread_mutex_unlock (&self->sync);
    return rc;
}

/* Others wait for the lock meanwhile: it is one read. */
static int on_read_log (uint64_t from, uint64_t to, size_t max,
                        void (*each) (const journal_entry_t *entry, void *each_arg),
                        void *each_arg, void *arg, dfs_error_t *err)
{
    broker_t *self = arg;

    pthread_mutex_lock (&self->reading);
    int rc = self->journal
                 ? journal_read (self->journal, from, to, max, each, each_arg, err)
                 : fail (err, DFS_EUNAVAIL, "this broker is starting or stopping");
    pthread_mutex_unlock (&self->reading);
    return rc;
}

static void on_measured (uint64_t namespace_bytes, void *arg)
{
    broker_t *self = arg;

    pthread_mutex_lock (&self->reading);
    if (self->journal)
        journal_measure (self->journal, namespace_bytes);
    pthread_mutex_unlock (&self->reading);
}

static int on_address (const char *name, char *host, size_t cap, uint16_t *port,
                       void *arg, dfs_error_t *err)
{
    return peerlist_address (((broker_t *)arg)->peers, name, host, cap, port, err);
}

static int start_node (void *ctx, dfs_error_t *err)
{
    broker_t *self = ctx;
    const cluster_t *cluster = self->cluster;
    mark_t mark;

    heal_label (&self->heal, cluster->id, self->node->name);
    self->lock_fd = broker_take_directory (cluster, self->node, &mark, err);
    if (self->lock_fd < 0)
        return self->lock_fd;
    memcpy (&self->disk, mark.disk_id, sizeof self->disk);
    self->disk = le64toh (self->disk) & INT64_MAX;
    self->is_new_cluster = mark_is_new_cluster (self->node->data[0], &mark);
    uint8_t master[32];
    int rc = broker_load_keys (cluster, self->node->name, master, &self->hmac_id,
                               &self->id.keys, err);
    if (rc < 0)
        return rc;
    keys_derive (master, KEYS_GRANT, self->grant_key);
    keys_derive (master, KEYS_HANDLE, self->handle_key);
    self->fence = (fence_t){.zmq = self->zmq,
                            .cluster = cluster,
                            .node = self->node,
                            .id.secure = cluster->secure,
                            .fatal = self->fatal};
    fence_derive_key (master, &self->fence.id.keys);
    OPENSSL_cleanse (master, sizeof master);
    self->id.secure = cluster->secure;
    if (cluster->secure) {
        self->zap = zap_new (self->zmq, err);
        if (!self->zap)
            return err->code;
    }
    self->mail = mailbox_new ();
    self->master_keys = master_keys_new (cluster);
    self->restart = (restart_check_t){.cluster = cluster,
                                      .node = self->node,
                                      .fatal = self->fatal,
                                      .master_keys = self->master_keys,
                                      .heal = &self->heal,
                                      .lock_fd = self->lock_fd};
    return DFS_OK;
}

static void stop_node (void *ctx)
{
    broker_t *self = ctx;

    mailbox_destroy (&self->mail, mail_free);
    master_keys_destroy (&self->master_keys);
    zap_destroy (&self->zap);
    heal_label (&self->heal, self->cluster->id, self->node->name);
    if (self->lock_fd >= 0)
        close (self->lock_fd);
}

static int start_storage (void *ctx, dfs_error_t *err)
{
    broker_t *self = ctx;
    const cluster_t *cluster = self->cluster;
    uint64_t grace = cluster->reclaim_grace_ns;
    storage_config_t config = {
        .dir = self->node->data[0],
        .out = self->mail,
        .hmac_id = self->hmac_id,
        .master_keys = self->master_keys,
        .core = {.seed = rng_secret_u64 (),
                 .now = clock_mono (),
                 .heartbeat_ns = cluster->heartbeat_ns,
                 .heartbeat_timeout_ns = cluster->heartbeat_timeout_ns,
                 .upload_timeout_ns = cluster->upload_timeout_ns,
                 .reclaim_grace_ns = grace,
                 .trim_delay_ns = grace < TRIM_DELAY ? grace : TRIM_DELAY,
                 .repair_hold_ns = cluster->repair_hold_ns,
                 .carry_budget = cluster->carry_budget,
                 .carry_delay_ns = cluster->carry_delay_ns,
                 .shard_delay_ns = cluster->shard_delay_ns,
                 .restart_wait_ns = cluster->restart_wait_ns,
                 .max_fill_percent = cluster->max_fill_percent,
                 .repair_bandwidth = cluster->repair_bandwidth},
        .before_commit = on_before_commit,
        .read_log = on_read_log,
        .measured = on_measured,
        .failed = give_up,
        .fault = &self->heal.fault,
        .arg = self};
    memcpy (config.cluster_id, self->cluster->id, sizeof config.cluster_id);
    memcpy (config.handle_key, self->handle_key, sizeof config.handle_key);
    self->storage = storage_open (&config, err);
    if (!self->storage)
        heal_storage_closed (&self->heal);
    restart_check_note_database (&self->restart);
    return self->storage ? DFS_OK : err->code;
}

static void stop_storage (void *ctx)
{
    storage_close (&((broker_t *)ctx)->storage);
    heal_storage_closed (&((broker_t *)ctx)->heal);
}

static int start_links (void *ctx, dfs_error_t *err)
{
    broker_t *self = ctx;
    links_config_t config = {.zmq = self->zmq,
                             .cluster = self->cluster,
                             .broker = self->node,
                             .id = &self->id,
                             .zap = self->zap,
                             .directory = storage_directory (self->storage),
                             .fence_key = self->fence.id.keys.public_key,
                             .hmac_id = self->hmac_id,
                             .is_new_cluster = self->is_new_cluster,
                             .mail = self->mail,
                             .master_keys = self->master_keys,
                             .fatal_fd = fatal_fd (self->fatal)};

    if (fence_check (&self->fence, config.directory ? config.directory->incarnation : 0,
                     err) < 0) {
        if (config.directory)
            mail_free (config.directory);
        return err->code;
    }
    memcpy (config.grant_key, self->grant_key, sizeof config.grant_key);
    memcpy (config.handle_key, self->handle_key, sizeof config.handle_key);
    self->links = links_new (&config, err);
    return self->links ? DFS_OK : err->code;
}

static void stop_links (void *ctx)
{
    links_destroy (&((broker_t *)ctx)->links);
}

static int start_journal (void *ctx, dfs_error_t *err)
{
    broker_t *self = ctx;
    journal_broker_t brokers[JOURNAL_MEMBERS];

    self->peers = peerlist_new (self->cluster->path, err);
    if (!self->peers)
        return err->code;
    size_t n = peerlist_get (self->peers, brokers);
    journal_config_t config = {.dir = self->node->data[0],
                               .applied = storage_applied (self->storage),
                               .applied_term = storage_applied_term (self->storage),
                               .id = self->disk ? self->disk : 1,
                               .name = self->node->name,
                               .version = PACKAGE_VERSION,
                               .level = LEVEL_MAX,
                               .memory_durability = self->cluster->memory_durability,
                               .events = {.committed = on_committed,
                                          .settled = on_settled,
                                          .dropped = on_dropped,
                                          .role = on_role,
                                          .read_point = on_read_point,
                                          .answered = on_answered,
                                          .members = on_members,
                                          .failed = give_up,
                                          .arg = self}};

    config.discarded = heal_resume (&self->heal, config.applied);
    /* A single broker listens too, so that others can be added without a restart. */
    config.peers = (journal_peers_t){
        .zmq = self->zmq,
        .secret = &self->id,
        .zap = self->zap,
        .bind = self->node->bind,
        .port = self->node->port ? (uint16_t)(self->node->port + 4) : 0,
        .brokers = brokers,
        .n = n,
        .address = on_address,
        .copy_state = on_copy_state,
        .check_state = on_check_state,
        .take_state = on_take_state,
        .arg = self};
    pthread_mutex_lock (&self->sync);
    pthread_mutex_lock (&self->reading);
    self->journal = journal_open (&config, err);
    pthread_mutex_unlock (&self->reading);
    pthread_mutex_unlock (&self->sync);
    if (!self->journal)
        peerlist_destroy (&self->peers);
    return self->journal ? DFS_OK : err->code;
}

static void stop_journal (void *ctx)
{
    broker_t *self = ctx;

    pthread_mutex_lock (&self->sync);
    pthread_mutex_lock (&self->reading);
    journal_t *journal = self->journal;
    self->journal = NULL;
    pthread_mutex_unlock (&self->reading);
    pthread_mutex_unlock (&self->sync);
    storage_hurry (self->storage); /* it may be taking a state for the journal */
    journal_close (&journal);
    peerlist_destroy (&self->peers);
}

static int start_serving (void *ctx, dfs_error_t *err)
{
    broker_t *self = ctx;

    restart_check_start (&self->restart, self->journal);
    return links_start (self->links, self->journal, self->storage, err);
}

static void stop_serving (void *ctx)
{
    links_stop (((broker_t *)ctx)->links);
}

static int start_fence (void *ctx, dfs_error_t *err)
{
    broker_t *self = ctx;

    self->fence.journal = self->journal;
    self->fence.links = self->links;
    return fence_start (&self->fence, err);
}

static void stop_fence (void *ctx)
{
    fence_stop (&((broker_t *)ctx)->fence);
}

/* What storage still answers while it ends goes into the mailbox, which outlives it;
 * the sockets are bound only when the tables could be opened. */
const daemon_module_t broker_modules[] = {
    {"node", start_node, stop_node},
    {"storage", start_storage, stop_storage},
    {"links", start_links, stop_links},
    {"journal", start_journal, stop_journal},
    {"serving", start_serving, stop_serving},
    {"fence", start_fence, stop_fence},
    {NULL, NULL, NULL},
};

const char *broker_ready (void *ctx)
{
    broker_t *self = ctx;
    uint16_t p[5];

    settings_record (self->cluster, self->node->name);
    links_ports (self->links, p);
    snprintf (self->ready, sizeof self->ready, "pid %d\nports %u %u %u %u %u\n",
              (int)getpid (), p[0], p[1], p[2], p[3], journal_port (self->journal));
    return self->ready;
}

void broker_reload (void *ctx)
{
    broker_t *self = ctx;
    dfs_error_t err;
    cluster_t *cluster = cluster_load (self->cluster->path, &err);
    if (!cluster) {
        log_error ("reload_failed", "err=\"%s\"", err.text);
        return;
    }
    if (self->level < 0)
        log_set_level (cluster->log_level);
    log_set_slow (cluster->slow_ns);
    self->heal.lists_peers = cluster->n_brokers > 1;
    links_reload (self->links, cluster);
    if (peerlist_reload (self->peers, &err) < 0)
        log_error ("reload_failed", "err=\"%s\"", err.text);
    else {
        journal_broker_t brokers[JOURNAL_MEMBERS];
        size_t n = peerlist_get (self->peers, brokers);
        journal_brokers (self->journal, brokers, n);
        settings_record_reload (self->cluster->path, self->node->name);
    }
}

fatal_t *broker_fatal (const broker_t *self)
{
    return self->fatal;
}

bool broker_restart (broker_t *self, dfs_error_t *err)
{
    heal_restart (&self->heal, err);
    return err->code == DFS_EDAMAGED && !heal_has_peers (&self->heal) &&
           self->lock_fd >= 0;
}
