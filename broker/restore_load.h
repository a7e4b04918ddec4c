/* SPDX-License-Identifier: MPL-2.0 */
/* Builds a namespace in a temporary directory, from a verified copy and the log entries
 * that follow it. Only restore.c uses these functions. */
#ifndef BROKER_RESTORE_LOAD_H
#define BROKER_RESTORE_LOAD_H

#include <limits.h>

#include "broker/restore.h"

typedef struct load {
    const char *dir;
    char data[PATH_MAX + 32]; /* the path of the namespace's data file */
    int fd;                   /* open while that file is being written */
    uint64_t written;
    backup_head_t head;
    namespace_t *ns; /* NULL until the copy is verified */
    arena_t *arena;
    uint64_t before, entries, disputed;
    bool entry_failed; /* the entry after the applied ones cannot be applied */
} load_t;

/* Builds PART/namespace from SOURCE, for the broker with the data directory DIR. Fills
 * OUT even if only a part of the entries could be applied. The caller always calls
 * restore_unload. */
int restore_load (load_t *load, const restore_source_t *source, const char *dir,
                  const char *part, restore_result_t *out, dfs_error_t *err);
void restore_unload (load_t *load);

#endif
