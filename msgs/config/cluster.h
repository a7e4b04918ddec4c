/* SPDX-License-Identifier: MPL-2.0 */
/* cluster.cfg as a typed structure. Read-only after loading; any thread. */
#ifndef MSGS_CONFIG_CLUSTER_H
#define MSGS_CONFIG_CLUSTER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

#define CLUSTER_DISKS      16
#define CLUSTER_WEBHOOKS   32
#define CLUSTER_INLINE_MAX (64 * 1024) /* the namespace takes no longer contents */
#define CLUSTER_LINK_USER  "link"      /* as whom each dfs-link comes */

/* What only a gateway has. Files are absolute paths. */
typedef struct cluster_gateway {
    char *certificate, *certificate_key; /* PEM; NULL: no TLS */
    bool plain;                          /* may be reached without TLS from elsewhere */
    bool s3_public;                      /* S3 clients may grant anonymous access */
    bool s3_public_acls;                 /* with ACLs too, and not only with policies */
    bool s3_trim_slashes;                /* the object key "/x" means "x" */
    bool metrics_open;                   /* /metrics needs no token */
    bool access_log;                     /* each request is logged */
    char *user;                          /* as whom it speaks to the cluster */
    char *s3_root;                       /* directory of the buckets */
    char *s3_domain;                     /* BUCKET.s3_domain is a host; or NULL */
    char *s3_cors_origins;               /* for buckets without CORS rules; or NULL */
    char *trusted_proxies;               /* for addresses_match; or NULL */
    char *pam_service;                   /* checks external passwords; or NULL */
    char *sso_secret_sha256;             /* in hexadecimal; NULL: no single sign-on */
    uint64_t session_idle_ns;            /* 0: the default */
} cluster_gateway_t;

/* The S3 bucket of a worker. Files are absolute paths. */
typedef struct cluster_bucket {
    char *url;         /* http[s]://HOST/NAME[/PREFIX]; NULL: the worker uses disks */
    char *credentials; /* the file with the access key */
    char *region;
    char *ca;            /* PEM file; NULL: the system's certificate authorities */
    uint64_t timeout_ns; /* a request fails after this time without progress */
} cluster_bucket_t;

/* A receiver of event notifications. Files are absolute paths, or NULL. */
typedef struct cluster_webhook {
    char *name, *url;
    char *token_file, *ca;
    uint32_t queue_limit;
} cluster_webhook_t;

typedef struct cluster_node {
    char *name;
    char *host;    /* advertised; name or address */
    char *bind;    /* "*" by default; NULL: it only connects (a link) */
    uint16_t port; /* broker: front P, back P+1, pulse P+2, announce P+3, peers P+4;
                      worker: ingest; gateway: S3 P, web P+1; link: none. 0: the
                      kernel picks (run/NAME.ready says which) */
    char *data[CLUSTER_DISKS];        /* absolute */
    uint64_t capacity[CLUSTER_DISKS]; /* 0: what the file system has */
    uint8_t classes[CLUSTER_DISKS];   /* enum disk_class */
    size_t n_data;
    char *index;    /* workers: absolute; NULL: each index is in its data directory */
    char *location; /* workers: "dc1/rack1/host1", default "local/NAME" */
    char *metrics;  /* "HOST:PORT" of a broker's or worker's figures; NULL: none */
    uint16_t stream_lo; /* 0: the kernel picks */
    uint16_t stream_hi;
    cluster_gateway_t gateway;
    cluster_bucket_t bucket;
    int line; /* where it stands in the file */
} cluster_node_t;

typedef struct cluster {
    char *path; /* of the file */
    char *dir;  /* its directory: relative paths start here */
    char *name;
    uint8_t id[16];
    bool secure;
    char *user;     /* as whom clients come, unless they are told otherwise */
    char *keys_dir; /* absolute */
    char *run_dir;  /* absolute: ready files, pids */
    char *log_dir;
    char *service_dir;      /* the cluster's directory on hosts with systemd, or NULL */
    char *web_url, *s3_url; /* of all gateways, without a final slash; or NULL */
    char *public_address;   /* the IP address that keepalived moves, or NULL */
    /* The source of the master key, for brokers. All three are unset by default. */
    char *master_key_file; /* absolute */
    char *master_key_command;
    uint64_t master_key_timeout_ns;
    uint64_t master_key_recheck_ns; /* between runs of the command; 0: never */
    uint32_t replicas;
    uint32_t min_replicas;
    uint64_t chunk_size;
    bool compress;
    uint64_t history_ns;
    uint32_t daily_snapshots;
    uint64_t inline_max;
    uint64_t inline_budget;
    uint64_t carry_budget;
    uint64_t carry_delay_ns;
    uint64_t upload_timeout_ns;
    uint64_t reclaim_grace_ns;
    uint64_t erase_delay_ns;
    uint64_t heartbeat_ns;
    uint64_t heartbeat_timeout_ns;
    uint64_t repair_hold_ns;
    uint64_t shard_delay_ns;
    uint64_t restart_wait_ns;
    uint32_t max_fill_percent;
    uint64_t repair_bandwidth; /* bytes/s, 0: no bound */
    uint64_t scrub_rate;       /* bytes/s per worker */
    uint64_t cache_size;       /* worker's hot chunks, bytes */
    unsigned log_level;        /* enum log_level */
    uint64_t slow_ns;          /* operations that take longer are logged; 0: none */
    bool memory_durability;    /* durability = memory */
    char *alarm_command;       /* NULL: none */
    uint64_t alarm_delay_ns;
    uint64_t compliance_lock_max_ns;
    uint64_t lifecycle_day_ns;
    cluster_node_t *brokers;
    size_t n_brokers;
    cluster_node_t *workers;
    size_t n_workers;
    cluster_node_t *gateways;
    size_t n_gateways;
    cluster_node_t *links;
    size_t n_links;
    cluster_webhook_t webhooks[CLUSTER_WEBHOOKS];
    size_t n_webhooks;
} cluster_t;

/* Loads and checks PATH. Errors read "PATH:LINE: …" (DFS_ECONFIG). Returns owned. */
cluster_t *cluster_load (const char *path, dfs_error_t *err);
/* The same, but there may be no workers in it: clients hear of them from brokers. */
cluster_t *cluster_load_service (const char *path, dfs_error_t *err);
/* Also skips unknown settings, unless they resemble a setting that clients need. */
cluster_t *cluster_load_client (const char *path, dfs_error_t *err);
void cluster_destroy (cluster_t **self_p);
/* --config, else $DFS_CONFIG, else ~/.config/dfs/cluster.cfg, else SYSCONFDIR; GIVEN
 * may be NULL. Returns owned path of a file that exists, or NULL with the places tried.
 */
char *cluster_find (const char *given, dfs_error_t *err);
/* Returns true if ADDRESS, the value of `host` or `bind`, is a loopback address. */
bool cluster_is_loopback (const char *address);
/* Other clusters that are known have a directory each in "clusters" beside CONFIG, the
 * path of this one's file: where the cluster.cfg of NAME is, or would be; NULL: that
 * directory. Returns owned. */
char *cluster_known (const char *config, const char *name);
/* As whom one comes into the cluster whose cluster.cfg is at PATH, when that is another
 * one: $DFS_USER is a user of the own. Returns owned; NULL: it cannot be read. */
char *cluster_user (const char *path);
/* DFS_ECONFIG, with what is allowed, when no node can have this NAME. */
int cluster_check_name (const char *name, dfs_error_t *err);
/* Returns borrowed or NULL. */
const cluster_node_t *cluster_broker (const cluster_t *self, const char *name);
const cluster_node_t *cluster_worker (const cluster_t *self, const char *name);
const cluster_node_t *cluster_gateway (const cluster_t *self, const char *name);
/* Frees the members of WEBHOOK. */
void cluster_clear_webhook (cluster_webhook_t *webhook);
/* Member I of all: brokers, workers, gateways, links; NULL behind the last. ROLE (may
 * be NULL) becomes "broker", "worker", "gateway" or "link". */
const cluster_node_t *cluster_member (const cluster_t *self, size_t i,
                                      const char **role);
/* How many members there are. */
size_t cluster_members (const cluster_t *self);
/* Prints every key with its value, in the file's own form (--dump-config). */
void cluster_dump (const cluster_t *self, void *stdio_file);

/* run/NAME.ready of a node: its actual ports. Text "pid P\nports A B C D E\n"; a worker
 * has one port, and a link has no such line. */
typedef struct cluster_ready {
    int pid;
    uint16_t ports[5];
    size_t n_ports;
} cluster_ready_t;
int cluster_ready_read (const cluster_t *self, const char *node, cluster_ready_t *ready,
                        dfs_error_t *err);
/* run/NAME.refused of a worker: that a broker has refused its key again and again, and
 * none has let it in since. TEXT says so, without the worker's name. */
int cluster_refused_write (const cluster_t *self, const char *node, const char *text,
                           dfs_error_t *err);
/* It was let in, or ends. */
void cluster_refused_remove (const cluster_t *self, const char *node);
/* Whether process PID of NODE wrote one; its text to TEXT then. */
bool cluster_refused_read (const cluster_t *self, const char *node, int pid, char *text,
                           size_t cap);
/* Port I (0 front … 4 peers) of a broker: from the config, or the ready file when the
 * config says 0. */
int cluster_broker_port (const cluster_t *self, const cluster_node_t *broker, int i,
                         uint16_t *port, dfs_error_t *err);

#endif
