/* SPDX-License-Identifier: MPL-2.0 */
/* Mark of a data directory (file `dfs-mark`): which cluster, node and disk it belongs
 * to, and the highest level of the format at which it was used (level.h). `init` writes
 * it; `start` refuses a directory without it, so an unmounted disk is never taken for
 * an empty one. */
#ifndef MSGS_MARK_H
#define MSGS_MARK_H

#include <stdbool.h>
#include <stdint.h>

#include "common/error.h"

typedef struct mark {
    uint8_t cluster_id[16];
    uint8_t disk_id[16];
    char role[16]; /* broker or worker */
    char node[64];
    uint32_t level; /* filled in by mark_read */
} mark_t;

/* Makes DIR (and parents) and the mark; DFS_EEXIST when it has one already. */
int mark_create (const char *dir, const mark_t *mark, dfs_error_t *err);
/* DFS_ENOTMARKED names DIR when there is none, DFS_EVERSION for a level that this
 * program does not know. */
int mark_read (const char *dir, mark_t *mark, dfs_error_t *err);
/* mark_read, and DFS_ECLUSTER when cluster, role or node are not these. */
int mark_expect (const char *dir, const uint8_t cluster_id[16], const char *role,
                 const char *node, mark_t *mark, dfs_error_t *err);
/* DIR is used at LEVEL from now on: older programs leave it alone. That it could not be
 * marked is logged. */
int mark_raise (const char *dir, uint32_t level);
/* Records that the cluster was created together with the label in DIR. The second
 * function returns true from then on, until the level of that MARK is raised. */
int mark_set_new_cluster (const char *dir, dfs_error_t *err);
bool mark_is_new_cluster (const char *dir, const mark_t *mark);

#endif
