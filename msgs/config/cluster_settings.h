/* SPDX-License-Identifier: MPL-2.0 */
/* Knows which settings and keys each node uses, and whether it reads them at a reload
 * or only at its start. A running node records digests of them in run/NAME.settings, so
 * that dfs-cluster can tell which nodes are out of date. The functions run on the main
 * thread. */
#ifndef MSGS_CONFIG_CLUSTER_SETTINGS_H
#define MSGS_CONFIG_CLUSTER_SETTINGS_H

#include "msgs/config/cluster.h"

enum setting_effect {
    SETTING_RESTART,
    SETTING_RELOAD,
    SETTING_HOST_FILE, /* a reloaded file that only the node's host may have */
    SETTING_NONE,
};

typedef struct settings_rule {
    const char *pattern;
    const char *reload, *restart; /* the first letters of the affected roles */
    bool initial;
} settings_rule_t;

typedef struct settings_digests {
    char of[SETTING_NONE][17];
    char program[64]; /* see settings_program; only a record has it */
} settings_digests_t;

/* Returns every setting as a line "SECTION/KEY = VALUE", after an empty line. Paths in
 * the cluster's directory are relative, so all hosts get the same text. The caller
 * frees it. */
char *settings_list (const cluster_t *cluster);
/* Returns the output of cluster_dump, which the caller frees. */
char *settings_dump (const cluster_t *cluster);
/* Returns the rule for a LINE of settings_list. */
const settings_rule_t *settings_rule (const char *line);
/* Returns true if LINE is a setting that is copied to the metadata at the first start.
 */
bool settings_is_initial (const char *line);
/* Computes the digests that the node NAME would record if it started now. */
settings_digests_t settings_digest (const cluster_t *cluster, const char *name);
/* Identifies the program file PATH, which an installation replaces. OUT is "?" if the
 * file cannot be examined. */
const char *settings_program (const char *path, char out[64]);
/* Records that this process has started as NAME with CLUSTER, or has reloaded it. If
 * that fails, as on a full disk, the node counts as out of date. */
void settings_record (const cluster_t *cluster, const char *name);
/* Does the same for the file PATH, if another thread now owns the loaded copy. */
void settings_record_reload (const char *path, const char *name);
/* Returns the path of the record, which is also a valid cluster.cfg. The caller frees
 * it. */
char *settings_path (const cluster_t *cluster, const char *name);
/* Returns empty digests if the process PID has recorded none. */
settings_digests_t settings_recorded (const cluster_t *cluster, const char *name,
                                      int pid);

/* Refuses a copy of an example that 'dfs-cluster init' has not processed. */
int cluster_check_created (const cluster_t *self, dfs_error_t *err);
/* Refuses an address of NODE that other hosts cannot use, and a path for a shell. */
int cluster_check_usable (const cluster_t *self, const cluster_node_t *node,
                          dfs_error_t *err);
/* Refuses a worker whose stream ports are all in use. */
int cluster_check_streams (const cluster_node_t *node, dfs_error_t *err);
/* Refuses a daemon from an example, on an unprepared host, or without a stream port. */
int cluster_check_start (const cluster_t *self, const cluster_node_t *node,
                         dfs_error_t *err);

#endif
