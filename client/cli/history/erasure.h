/* SPDX-License-Identifier: MPL-2.0 */
/* Erases history for "rm --purge", and shows the outcome of an erasure for every
 * command that starts one. The functions run on the main thread. */
#ifndef CLIENT_CLI_HISTORY_ERASURE_H
#define CLIENT_CLI_HISTORY_ERASURE_H

#include <jansson.h>

#include "client/lib/dfs_past.h"
#include "client/tool/output.h"

/* From now on, a signal that ends the program first says that erasures continue. */
void erasure_note_interrupts (void);
/* Prints ERR, the result of waiting for the erasure of PATH, unless it is a success.
 * Returns the exit status, which is 0 if the cluster is too old to report outcomes. */
int erasure_status (dfs_t *dfs, const char *path, const dfs_erase_report_t *report,
                    const dfs_error_t *err);
/* Returns the value of the JSON key "erasure". The caller owns it. */
json_t *erasure_json (const dfs_erase_report_t *report);

/* The brokers keep the reports of many more erasures than this. */
enum { ERASURES_MAX = 256 };

/* The erasures that run while the command deletes further paths. The caller sets DFS
 * and STATUS, and zeroes the rest. */
typedef struct erasures {
    dfs_t *dfs;
    int *status; /* receives the exit status of a failure */
    uint32_t level;
    out_array_t json;
    size_t n;
    struct {
        char *path;
        uint64_t job;
    } started[ERASURES_MAX];
} erasures_t;

/* Starts erasing the deleted PATH. It fails if another file has had the name since
 * version BEGAN. DELETED means that the command itself has deleted PATH since then. */
int erasures_add (erasures_t *self, const char *path, uint64_t began, bool deleted,
                  dfs_error_t *err);
/* Waits for all erasures, and shows their outcomes. */
void erasures_finish (erasures_t *self);

#endif
