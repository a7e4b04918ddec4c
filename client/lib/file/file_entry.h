/* SPDX-License-Identifier: MPL-2.0 */
/* The state of one commit of an open file, and the request for its next log entry. Both
 * belong to the committing thread. */
#ifndef CLIENT_LIB_FILE_FILE_ENTRY_H
#define CLIENT_LIB_FILE_FILE_ENTRY_H

#include "client/lib/file/file.h"
#include "client/lib/file/pending_change.h"

#define RANGES_MAX 512 /* limits the ranges, and the extents, of one entry */

/* The request for one log entry. */
typedef struct entry {
    pending_change_t pending;
    bool in_flight; /* the request was sent, and its result is unknown */
    Dfs__Op op;
    Dfs__OpWrite body;
    Dfs__OpSetattr set;
    Dfs__KeyUse key;
    size_t n_ciphertexts;
    size_t n_extents, n_runs; /* the entry covers the first N_RUNS runs of SENDING */
    uint64_t inlined;         /* the bytes of inline content and carried chunks */
    bool has_inline;
    uint64_t base_size; /* a lower bound for the file's size before the entry */
    bool rewrites;      /* the entry replaces all previous content */
    /* Only the used elements of these arrays are initialized. */
    Dfs__WriteRange ranges[RANGES_MAX], *range_list[RANGES_MAX];
    Dfs__Extent extents[RANGES_MAX], *extent_list[RANGES_MAX];
    Dfs__InlineData data[RANGES_MAX], *data_list[RANGES_MAX];
    Dfs__Encryption encryptions[RANGES_MAX];
    uint8_t *ciphertexts[RANGES_MAX]; /* of DATA; owned */
} entry_t;

struct file_commit {
    dfs_file_t *file;
    overlay_t *runs;  /* the file's SENDING */
    dfs_attr_t start; /* the attributes when the commit began */
    put_placement_t placement;
    uint64_t if_version; /* 0 accepts any version */
    bool merge;          /* with IF_VERSION: the cluster hides the change */
    int set_fields;
    dfs_attr_t set;
    entry_t entry;
};

/* Frees the memory that ENTRY owns, and makes it empty. */
void file_entry_clear (entry_t *entry);
/* Builds the request for as many of the first runs as fit into one entry. file_store
 * must have succeeded. */
void file_entry_build (file_commit_t *self);

#endif
