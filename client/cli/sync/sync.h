/* SPDX-License-Identifier: MPL-2.0 */
/* The state of "dfs-client sync", which changes nothing before its plan is complete.
 * The main thread calls all functions. */
#ifndef CLIENT_CLI_SYNC_SYNC_H
#define CLIENT_CLI_SYNC_SYNC_H

#include "client/cli/sync/filter.h"
#include "client/cli/transfer/get_batch.h"
#include "client/cli/transfer/put_batch.h"
#include "client/lib/tree/plan.h"

enum sync_action {
    SYNC_COPIED,
    SYNC_CREATED,
    SYNC_UPDATED,
    SYNC_DELETED,
    SYNC_RENAMED,
    SYNC_LINKED,
    SYNC_ACTIONS
};

typedef struct sync {
    tree_options_t tree;
    bool help; /* -h, which is the option of rsync if there are operands */
    uint64_t delete_max, bandwidth;
    filter_t filter;

    dfs_t *dfs;
    bool upload, download;
    char **sources, *dest; /* the paths of TREE */
    size_t n_sources;
    char *name; /* the source's top as patterns see it; "": only its contents */
    char *missing_parent; /* the directory to create for the top of DEST, or NULL */

    int status;
    uint64_t done[SYNC_ACTIONS], bytes;
    put_batch_t uploads; /* these two only report results */
    get_batch_t downloads;
    losses_t losses;
    out_array_t changes; /* for --json */
} sync_t;

/* operands.c: connects to the cluster, and finds the tops of both trees. It removes the
 * cluster names from the N OPERANDS. */
int sync_open (sync_t *self, const char **operands, size_t n, dfs_error_t *err);

/* report.c */
void sync_report_begin (void);
int sync_report_event (const tree_event_t *event, void *self);
void sync_report_change (sync_t *self, enum sync_action action, const char *path,
                         uint64_t bytes);
void sync_report_end (sync_t *self, const tree_result_t *result);

#endif
