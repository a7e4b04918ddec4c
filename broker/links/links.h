/* SPDX-License-Identifier: MPL-2.0 */
/* The broker's reactor: one thread that owns the sockets (front, back, pulse,
 * announce) and the sessions; the storage thread owns the core. The reactor never waits
 * for a disk: what needs the journal or the tables goes out by mail and comes back by
 * mail. */
#ifndef BROKER_LINKS_LINKS_H
#define BROKER_LINKS_LINKS_H

#include "broker/journal/journal.h"
#include "broker/state/mail.h"
#include "broker/state/storage.h"
#include "common/error.h"
#include "common/thread/mailbox.h"
#include "msgs/config/cluster.h"
#include "msgs/transport/sock.h"
#include "msgs/transport/zap.h"

typedef struct links links_t;

/* The name in the Hello with which a broker asks for the incarnation. */
#define LINKS_FENCE_NAME "(fence)"

typedef struct links_config {
    void *zmq;                    /* context (borrowed) */
    const cluster_t *cluster;     /* borrowed; replaced by links_reload */
    const cluster_node_t *broker; /* this one, of CLUSTER */
    const sock_identity_t *id;    /* borrowed */
    zap_t *zap;                   /* borrowed; NULL without security */
    uint8_t grant_key[32];        /* seals grants; workers get it */
    uint8_t handle_key[32];       /* seals handles */
    uint64_t hmac_id;             /* of the cluster-hmac that both come from */
    const uint8_t *fence_key;     /* public; borrowed; may be NULL */
    master_keys_t *master_keys;   /* borrowed; may be NULL */
    mail_directory_t *directory;  /* as storage found it (taken); NULL: not known */
    bool is_new_cluster;          /* see membership/founding.h */
    mailbox_t *mail; /* the reactor's own (borrowed): storage and journal push here */
    int fatal_fd;    /* eventfd: a thread gave up, links_start must not wait; or -1 */
} links_config_t;

/* Binds the sockets; no thread runs yet. */
links_t *links_new (const links_config_t *config, dfs_error_t *err);
void links_destroy (links_t **self_p);
/* What the kernel made of the ports, for the ready file. */
void links_ports (const links_t *self, uint16_t ports[5]);
/* Any thread: the incarnation of the cluster, or 0 while it is unknown. */
uint32_t links_incarnation (const links_t *self);

/* Runs the thread; returns when this broker serves (it leads, the namespace has its
 * seed and is caught up), or with DFS_ETIMEOUT, or DFS_EINTERNAL when fatal_fd says so.
 * One of several returns at once: it may have to find the others first. So does a
 * broker that needs the reports of the workers for its seed.
 * JOURNAL and STORAGE are borrowed until links_stop returns. */
int links_start (links_t *self, journal_t *journal, storage_t *storage,
                 dfs_error_t *err);
/* Takes no more requests, waits a little until what was proposed is answered, ends the
 * thread. */
void links_stop (links_t *self);
/* Any thread: CLUSTER was read again. Takes it; workers and users that are new are let
 * in and written to the log. */
void links_reload (links_t *self, cluster_t *cluster);

#endif
