/* SPDX-License-Identifier: MPL-2.0 */
/* The state of one run of `dfs-client doctor`. network.c and transfers.c record faults
 * of single nodes, findings.c attributes them to hosts, and output.c displays the
 * result. The main thread owns the state. During doctor_each, a helper thread may
 * change only the node that it was given. */
#ifndef CLIENT_CLI_DOCTOR_DOCTOR_H
#define CLIENT_CLI_DOCTOR_DOCTOR_H

#include <jansson.h>

#include "client/lib/dfs_admin.h"
#include "client/lib/internal.h"
#include "common/net/addresses.h"
#include "msgs/config/cluster.h"
#include "msgs/transport/net_probe.h"

#define DOCTOR_PORTS    5
#define DOCTOR_ATTEMPTS 3 /* a bad measurement counts only if it occurs so often */

enum fault {
    /* After one of these faults, a node gets no further checks. */
    FAULT_NAME,
    FAULT_DOWN,
    FAULT_UNREACHABLE,
    FAULT_REFUSED,
    FAULT_PORTS,
    FAULT_MTU,
    FAULT_HANDSHAKE,
    FAULT_WRITE,
    FAULT_READ,
    FAULT_LAST_FATAL = FAULT_READ,

    FAULT_SLOW_LINK,
    FAULT_LOSS,
    FAULT_SLOW_WORKER,
    FAULT_CLOCK,
    FAULT_VERSION,
    FAULT_UNCHECKED,
    FAULTS
};

typedef struct doctor_node {
    char name[64], host[256];
    char address[ADDRESS_TEXT];      /* empty until the name is resolved */
    const Dfs__WorkerStatus *worker; /* NULL for a broker, and without a status */
    const char *version;             /* NULL: unknown */
    bool broker;
    bool listed; /* libdfs can connect to this broker by its name */
    bool down;   /* the cluster has no contact with it */
    bool local;  /* it runs on this machine */
    bool has_key;
    uint8_t key[32];

    tcp_target_t ports[DOCTOR_PORTS]; /* the first is the node's own `port` */
    const char *port_names[DOCTOR_PORTS];
    size_t n_ports;
    size_t n_listening; /* so many of the first ports must accept connections */
    size_t n_needed;    /* so many must respond; clients do not use the others */
    net_path_t path;

    Dfs__ClusterStatusReply *reply; /* a broker's own status; owned */
    dfs_status_t status;  /* valid with REPLY */
    bool has_clock;
    int64_t clock_offset_ns; /* positive if it is ahead of this machine */
    uint64_t clock_error_ns;
    test_chunk_times_t latency;
    uint64_t write_rate, read_rate; /* bytes per second; 0: unknown */

    char *faults[FAULTS]; /* the details of each fault, or NULL; owned */
    dfs_error_t error;    /* of libdfs; its text may name files */
} doctor_node_t;

typedef struct doctor {
    dfs_options_t options; /* its timeout applies to each step */
    uint64_t deadline;     /* no step begins after this monotonic time */
    cluster_t *cluster;
    dfs_error_t error; /* why no broker has accepted this user */
    bool has_identity;
    sock_identity_t identity;
    doctor_node_t **nodes; /* the brokers come first */
    size_t n_nodes, cap_nodes;
    const doctor_node_t *source; /* the broker with the best status, or NULL */
    const doctor_node_t *leader; /* according to that status, or NULL */
    bool rate_limited;           /* a rate limit may apply to this user */
    int64_t clock_offset_ns; /* of the majority of the clocks, if this one is wrong */
    json_t *gateways;        /* one result for each URL, as in --json; or NULL */
    dfs_error_t gateways_error; /* why some gateways were not checked */
} doctor_t;

/* --- nodes.c --- */

/* Adds the brokers that the configuration knows. */
void doctor_add_brokers (doctor_t *self);
/* Chooses the best status, and adds the remaining nodes from it. */
void doctor_add_members (doctor_t *self);
/* Returns true if NODE is the leader according to its own status. */
bool doctor_leads (const doctor_node_t *node);
void doctor_clear (doctor_t *self);
/* Records a fault, or extends its details. These become part of the report, so they
 * must not contain any text of an error. */
void doctor_fault (doctor_node_t *node, enum fault fault, const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));
bool doctor_is_usable (const doctor_node_t *node);
/* Returns false, and records that NODE is unchecked, once the deadline has passed. */
bool doctor_has_time (const doctor_t *self, doctor_node_t *node);

#define DOCTOR_THREADS 32
typedef void (doctor_check_f) (const doctor_t *self, doctor_node_t *node);
/* Runs CHECK for the usable nodes from index FIRST on, in up to THREADS threads. */
void doctor_each (const doctor_t *self, size_t first, size_t threads,
                  doctor_check_f *check);

/* --- network.c --- */

/* Checks the name, the ports and the MTU. Of a broker, it also requests the status. */
doctor_check_f doctor_check_network;
/* Measures the speed and the packet loss of the link to each host. */
void doctor_check_links (const doctor_t *self);

/* --- transfers.c --- */

void doctor_check_transfers (doctor_t *self);

/* --- findings.c --- */

/* Compares the clocks and the versions. */
void doctor_compare (doctor_t *self);
/* Returns an owned array, the most severe first. FOR_REPORT omits the texts of errors.
 */
json_t *doctor_findings (const doctor_t *self, bool for_report);
/* Returns the code of the first fault of NODE, or "ok". */
const char *doctor_node_result (const doctor_node_t *node);
/* Returns the worst severity of the findings and the cluster's unmuted conditions. */
enum dfs_severity doctor_state (const doctor_t *self);

/* --- output.c --- */

void doctor_print (const doctor_t *self);
/* Returns the owned result of --json, or the report. */
json_t *doctor_json (const doctor_t *self, bool for_report);

#endif
