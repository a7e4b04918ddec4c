/* SPDX-License-Identifier: MPL-2.0 */
/* Reports the stored data by tier and form, the savings, and the progress of
 * conversions, as text and as JSON. The module has no state, and any thread may call
 * it. */
#ifndef CLIENT_TOOL_OUTPUT_STORAGE_H
#define CLIENT_TOOL_OUTPUT_STORAGE_H

#include <jansson.h>

#include "client/lib/dfs.h"

enum {
    OUT_TIERS = DFS_TIER_BUCKET + 1,
    OUT_FORMS = DFS_FORM_SHARD + 1,
    OUT_ALL = -1 /* selects all tiers or all forms */
};
/* The names in JSON keys and metric labels. */
extern const char *const out_tier_names[OUT_TIERS];
extern const char *const out_form_names[OUT_FORMS];

typedef struct out_usage {
    uint64_t copies, data, stored; /* as in dfs_form_usage_t */
    /* The space that the data would use as uncompressed replicas. A stripe and an
     * object in a bucket each replace the replicas of the default policy. */
    uint64_t baseline;
} out_usage_t;

/* Adds up the usage of the cluster, or of one WORKER, in TIER and FORM. */
out_usage_t out_usage (const dfs_status_t *status, int tier, int form);
out_usage_t out_worker_usage (const dfs_status_t *status,
                              const dfs_worker_info_t *worker, int tier, int form);
/* The result is negative if a code needs more space than the default replicas. */
int64_t out_saved (const out_usage_t *usage);

/* Prints a table with a row for each tier and form that has data. */
void out_storage_table (const dfs_status_t *status);
/* Prints one line with the logical size, the stored size and the savings. */
void out_storage_summary (const dfs_status_t *status);
/* Prints a line for each kind of conversion that has been active. */
void out_conversions (const dfs_status_t *status);
/* These functions return an owned object. The first omits the table's counters. */
json_t *out_storage_json (const dfs_status_t *status);
json_t *out_failure_json (const dfs_census_t *census);
/* Adds the keys that describe the stored data of WORKER to OBJECT. */
void out_worker_storage_json (const dfs_status_t *status,
                              const dfs_worker_info_t *worker, json_t *object);

#endif
