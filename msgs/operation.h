/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the columns of operation_table.h that depend only on the message. The module
 * has no state, and any thread may call it. */
#ifndef MSGS_OPERATION_H
#define MSGS_OPERATION_H

#include <stdbool.h>

#include "msgs/entry.pb-c.h"
#include "msgs/operation_table.h"

#define FENCE_MARGIN      2000000000ULL /* late saves this close are concurrent */
#define FILE_SERVER_OWNER 0x66696c6573727672ULL /* the locks of this Lock.owner... */
#define FILE_SERVER_GRACE 20000000000ULL        /* ...expire after this much silence */

enum operation_sender {
    BY_CLIENT,
    BY_LEADER, /* no client may send it, but an administrator's request may cause it */
};

/* An operation with any effect but the first two must ask the broker's lock module
 * (broker/namespace/history/lock.h). The tests of the namespace fail if an operation
 * writes to a table that its effects do not cover. */
enum lock_effect {
    LOCKS_UNAFFECTED = 0,
    LOCKS_RETIRE = 1,    /* moves current records to the history */
    LOCKS_REWRITE = 2,   /* changes history records */
    LOCKS_DELETE = 4,    /* deletes history records, or the key that decrypts them */
    LOCKS_CONFIGURE = 8, /* changes a policy or a snapshot */
    LOCKS_ANY = LOCKS_RETIRE | LOCKS_REWRITE | LOCKS_DELETE | LOCKS_CONFIGURE,
};

enum catalog_effect { CATALOG_STAYS, CATALOG_CHANGES };

/* The ways in which an operation can change which protection covers a file. The broker
 * decides each of them in access_transfer (broker/namespace/access/transfer.h). */
enum transfer_effect {
    TRANSFER_NONE = 0,
    TRANSFER_MOVE = 1,      /* a file or a tree gets another name */
    TRANSFER_LINK = 2,      /* a file gets a further name */
    TRANSFER_COPY = 4,      /* content is copied, without directory settings */
    TRANSFER_REMOVE = 8,    /* a directory is removed, replaced or encrypted */
    TRANSFER_SETTINGS = 16, /* the settings of one directory cover a new path */
    TRANSFER_ENCLOSE = 32,  /* a directory becomes private */
    TRANSFER_OWNER = 64,    /* a file gets another owner */
    TRANSFER_ANY = 127,
};

/* The bits of OpResult.exposed. They are stored, so their values never change. */
enum exposure {
    EXPOSED_PRIVATE = 1,    /* content has left a private directory */
    EXPOSED_MODES = 2,      /* a mode or an ACL is no longer enforced */
    EXPOSED_HISTORY = 4,    /* the history of a directory has new readers */
    EXPOSED_LINKS = 8,      /* a private file has a name outside */
    EXPOSED_UNCHECKED = 16, /* there are too many hard links to rule that out */
};

typedef struct operation {
    Dfs__Op__OpCase kind;
    const char *name; /* of its field in Op */
    uint32_t level;
    enum operation_sender sender;
    unsigned transfers; /* enum transfer_effect */
    unsigned locks; /* enum lock_effect */
    enum catalog_effect catalog;
} operation_t;

extern const operation_t operations[];
extern const size_t n_operations;

/* Returns the row of OP, or NULL if OP is empty or comes from a later release. */
const operation_t *operation_of (const Dfs__Op *op);

/* Returns true for the plain file and lock operations, which a leader may apply before
 * their commit. None of them changes the catalog or makes a worker delete data. */
bool operation_may_be_tentative (const Dfs__Op *op);

#define CARRIED_CHUNK_MAX 65536 /* the longest chunk with Extent.carried */

/* The file data that an operation refers to. The lists are borrowed from it. */
typedef struct operation_content {
    Dfs__Extent *const *extents;
    size_t n_extents;
    Dfs__WriteRange *const *ranges; /* each has extents of its own */
    size_t n_ranges;
    Dfs__InlineData *const *data; /* inline contents and carried chunks */
    size_t n_data;
    uint64_t inline_bytes;
    uint32_t policy;  /* under which the chunks were placed; 0: the default */
    uint64_t upload;  /* that the operation ends, or 0 */
    bool needs_key;   /* the client must have looked up the key of the destination */
    bool key_checked; /* it says that it has */
    bool encrypted;
} operation_content_t;

operation_content_t operation_content (const Dfs__Op *op);
/* Returns the extent at POSITION among all those of CONTENT, or NULL at the end. */
const Dfs__Extent *content_extent (const operation_content_t *content, size_t position);
const Dfs__InlineData *inline_data_find (Dfs__InlineData *const *list, size_t n,
                                         const uint8_t digest[32]);
uint64_t inline_data_bytes (Dfs__InlineData *const *list, size_t n);

typedef struct operation_cost {
    unsigned requests; /* that count against a limit on operations */
    bool frees;        /* it releases space or a lock, so a full broker accepts it */
} operation_cost_t;

operation_cost_t operation_cost (const Dfs__Op *op);

#endif
