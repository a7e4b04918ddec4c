/* SPDX-License-Identifier: MPL-2.0 */
/* The types that node_table.c shares with node_attr.c and node_records.c. The table's
 * lock protects the maps and the entries. */
#ifndef CLIENT_MOUNT_STATE_NODE_TABLE_PRIVATE_H
#define CLIENT_MOUNT_STATE_NODE_TABLE_PRIVATE_H

#include <pthread.h>
#include <sys/queue.h>

#include "client/mount/state/node_table.h"
#include "common/map.h"
#include "common/units.h"

/* The longest expected time between the kernel's use of a name and its next request. */
#define WALK_SLACK (2 * SEC)

typedef struct entry {
    node_t node; /* must be first, because callers get a pointer to it */
    uint64_t refs;
    struct saved_node *saved;
    struct saved_name *saved_name; /* holds LAST_NAME */
    /* The last name that the kernel received. NAME is NULL if there is none. */
    uint64_t parent;
    const char *name;
    /* The same name and its directory, which remain after the name has expired. */
    char *last_name;
    node_t last_parent;
    uint64_t named_until;     /* monotonic; the kernel may cache the name until then */
    uint64_t ambiguous_until; /* the kernel may have an earlier name until then */
    /* The last attributes that the kernel received. */
    uint64_t size, version;
    int64_t mtime_ns, ctime_ns;
    uint32_t mode, uid, gid;
    const dfs_file_t *open; /* borrowed; NULL if the node is not open */
    uint64_t own_version;   /* of a closed file, after the last change by this mount */
    uint64_t credit;        /* the bytes that REPORT_OWN_WRITE may still cost */
    bool hid_mtime;         /* the kernel may have an earlier mtime than MTIME_NS */
    bool retired;
    bool renamed;            /* rename_effect_t.needs_retry has yet to be reported */
    uint64_t generation;     /* of the open file */
    uint64_t cached_version; /* see node_table_set_cached */
    uint64_t kernel_size;    /* the reported size, raised by later writes */
    uint64_t least_size;     /* see node_table_least_size */
    uint64_t silent_change;  /* the last version that the kernel did not notice */
    char *target;
    TAILQ_ENTRY (entry) link; /* in REPORTED */
    uint64_t reported_at;     /* monotonic */
} entry_t;

struct node_table {
    uint64_t cache_ns, seed;
    entry_t *root;
    pthread_mutex_t lock;
    dfs_t *dfs;
    uint64_t next_transient;
    map_t *current;                /* by node_t */
    map_t *named;                  /* by parent and name */
    map_t *all;                    /* by ID, including the retired entries */
    TAILQ_HEAD (, entry) reported; /* all entries; those reported last come first */
};

static inline entry_t *entry_of (node_t *node)
{
    return (entry_t *)node;
}

/* The callers of these functions hold the lock. */

/* Adds an entry, which is retired if KEY has a current entry already. */
entry_t *node_table_add (node_table_t *self, const node_t *key, uint64_t id,
                         bool retired);
void node_table_set_name (node_table_t *self, entry_t *entry, dfs_at_t at);
/* Updates the shared record of ENTRY. */
void node_records_save (entry_t *entry);
void node_records_set_name (entry_t *entry, const node_t *parent, const char *name);
/* Adds the nodes of the previous server. */
void node_records_restore (node_table_t *self);

#endif
