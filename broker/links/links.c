/* SPDX-License-Identifier: MPL-2.0 */
#include "broker/links/links.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "broker/links/clients/event_reads.h"
#include "broker/links/clients/feed.h"
#include "broker/links/clients/frontend.h"
#include "broker/links/clients/reads.h"
#include "broker/links/conditions/node_mirrors.h"
#include "broker/links/conditions/node_reports.h"
#include "broker/links/health/network.h"
#include "broker/links/health/stall.h"
#include "broker/links/health/state_check.h"
#include "broker/links/limits/throttle.h"
#include "broker/links/membership/keyring.h"
#include "broker/links/membership/registry.h"
#include "broker/links/proposals/pending.h"
#include "broker/links/status/alarm.h"
#include "broker/links/status/lost_files.h"
#include "broker/links/transport/probe.h"
#include "broker/links/transport/relay.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/rng.h"

#define START_MS      30000 /* to replay the journal's tail and write the seed */
#define SCRATCH_ARENA (64 * 1024 * 1024)

/* The listening sockets, in order of their ports. */
#define DOORS 4
static const struct {
    size_t at;
    enum sock_kind kind;
    const char *name;
} doors[DOORS] = {
    {offsetof (links_t, front), SOCK_FRONT, "front"},
    {offsetof (links_t, back), SOCK_BACK, "back"},
    {offsetof (links_t, heartbeats), SOCK_PULSE, "pulse"},
    {offsetof (links_t, announce), SOCK_ANNOUNCE, "announce"},
};

static link_t *door (links_t *self, int i)
{
    return (link_t *)((char *)self + doors[i].at);
}

static int bind_all (links_t *self, dfs_error_t *err)
{
    const cluster_node_t *broker = self->config.broker;

    for (int i = 0; i < DOORS; i++) {
        link_t *link = door (self, i);
        uint16_t port = broker->port ? (uint16_t)(broker->port + i) : 0;

        link->sock =
            sock_new (self->config.zmq, doors[i].kind, self->config.id, NULL, err);
        if (link->sock)
            link->monitor =
                sock_monitor (self->config.zmq, link->sock, BAD_PEERS_EVENTS, err);
        if (!link->monitor ||
            sock_bind (link->sock, broker->bind, port, &self->ports[i], err) < 0)
            return err->code;
    }
    return DFS_OK;
}

links_t *links_new (const links_config_t *config, dfs_error_t *err)
{
    links_t *self = memory_zalloc (sizeof *self);
    const cluster_t *cluster = config->cluster;

    self->config = *config;
    self->replicated = cluster->n_brokers > 1;
    self->now = self->started = clock_mono ();
    timekeeper_start (&self->time, clock_wall (), clock_boot ());
    self->time.no_quorum = self->replicated;
    self->stop_fd = eventfd (0, EFD_CLOEXEC | EFD_NONBLOCK);
    self->serving_fd = eventfd (0, EFD_CLOEXEC | EFD_NONBLOCK);
    for (int i = 0; i < DOORS; i++)
        link_init (door (self, i), doors[i].name);
    self->clients = clients_new ();
    self->pending = pending_new ();
    self->lost_files = lost_files_new ();
    self->alarm = alarm_new ();
    self->network = network_new ();
    self->faults = map_new (0);
    self->node_reports = map_new (0);
    self->reads = reads_new (frontend_serve_confirmed);
    self->throttle = throttle_new (frontend_serve_held);
    self->registry = registry_new ();
    self->worker_versions = map_new (0);
    self->backup_positions = map_new (0);
    self->check = memory_zalloc (sizeof *self->check);
    self->stall = memory_zalloc (sizeof *self->stall);
    self->feed = memory_zalloc (sizeof *self->feed);
    self->workers = map_new (rng_secret_u64 ());
    self->scratch = arena_new (SCRATCH_ARENA);
    self->directory_arena = arena_new (SCRATCH_ARENA);
    self->broker_list_arena = arena_new (SCRATCH_ARENA);
    frontend_announce_brokers (self);
    self->prober = prober_new (config->mail);
    /* Nobody gets in before the keys are known: handshakes begin with the bind. */
    if (config->directory) {
        self->level = config->directory->level;
        self->bounds = config->directory->bounds;
        registry_replace (self->registry, config->directory);
        throttle_update (self);
    }
    keyring_reload (self);
    if (self->stop_fd < 0 || self->serving_fd < 0)
        fail_errno (err, "cannot create an eventfd");
    else if (!(self->relays = relays_new ()))
        fail_errno (err, "cannot create an epoll instance");
    else if (bind_all (self, err) == DFS_OK)
        return self;
    links_destroy (&self);
    return NULL;
}

uint32_t links_incarnation (const links_t *self)
{
    return self->incarnation;
}

void links_ports (const links_t *self, uint16_t ports[5])
{
    memcpy (ports, self->ports, sizeof self->ports);
}

int links_start (links_t *self, journal_t *journal, storage_t *storage,
                 dfs_error_t *err)
{
    struct pollfd fds[2] = {{.fd = self->serving_fd, .events = POLLIN},
                            {.fd = self->config.fatal_fd, .events = POLLIN}};

    self->journal = journal;
    self->storage = storage;
    if (pthread_create (&self->thread, NULL, links_run, self))
        return fail (err, DFS_ESYS, "cannot start the network thread");
    self->running = true;
    if (links_is_replicated (self))
        return DFS_OK;
    int rc = poll (fds, 2, START_MS);
    if (rc > 0 && fds[0].revents)
        return DFS_OK;
    links_stop (self);
    if (rc > 0)
        return fail (err, DFS_EINTERNAL,
                     "a component of the broker failed during startup: see the log");
    return fail (err, DFS_ETIMEOUT, "the broker did not become ready in time");
}

void links_stop (links_t *self)
{
    uint64_t one = 1;

    if (!self->running)
        return;
    ssize_t rc = write (self->stop_fd, &one, sizeof one);
    (void)rc;
    pthread_join (self->thread, NULL);
    self->running = false;
}

void links_reload (links_t *self, cluster_t *cluster)
{
    mail_reload_t *mail = mail_new (MAIL_RELOAD, sizeof *mail);

    mail->cluster = cluster;
    mailbox_push (self->config.mail, mail);
}

void links_destroy (links_t **self_p)
{
    links_t *self = *self_p;

    if (!self)
        return;
    links_stop (self);
    prober_destroy (&self->prober);
    relays_destroy (&self->relays);
    for (int i = 0; i < DOORS; i++) {
        sock_monitor_close (door (self, i)->sock, &door (self, i)->monitor);
        sock_close (&door (self, i)->sock);
    }
    pending_destroy (&self->pending);
    feed_destroy (&self->feed);
    node_mirrors_destroy (self);
    event_reads_clear (self);
    job_release (self->queues_found);
    lost_files_destroy (&self->lost_files);
    arena_destroy (&self->broker_list_arena);
    alarm_destroy (&self->alarm);
    map_destroy (&self->faults, free);
    network_destroy (&self->network);
    node_reports_destroy (self);
    for (size_t i = 0; i < self->n_parked; i++)
        mailbox_push (self->config.mail, self->parked[i]);
    free (self->parked);
    reads_destroy (&self->reads);
    throttle_destroy (&self->throttle);
    frontend_broker_ops_clear (self);
    clients_destroy (&self->clients);
    registry_destroy (&self->registry);
    keyring_destroy (&self->keyring);
    map_destroy (&self->worker_versions, free);
    map_destroy (&self->backup_positions, free);
    for (int i = 0; i < DOORS; i++)
        link_clear (door (self, i));
    map_destroy (&self->workers, NULL);
    free (self->stall->last.workers);
    free (self->stall);
    free (self->check);
    arena_destroy (&self->scratch);
    arena_destroy (&self->directory_arena);
    cluster_destroy (&self->reloaded);
    close (self->stop_fd);
    close (self->serving_fd);
    free (self);
    *self_p = NULL;
}
