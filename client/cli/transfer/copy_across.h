/* SPDX-License-Identifier: MPL-2.0 */
/* The parts of cp that concern keys and other protection within one cluster. They run
 * on the main thread. The functions without ERR report their own failures. */
#ifndef CLIENT_CLI_TRANSFER_COPY_ACROSS_H
#define CLIENT_CLI_TRANSFER_COPY_ACROSS_H

#include "client/lib/internal.h"

/* The files whose clones were refused, so that their data must be copied. */
typedef struct copy_across {
    dfs_t *source, *dfs; /* the handles for reading and for writing */
    bool no_replace;
    int *status;
    remote_copy_item_t *items; /* the queue; each item owns its paths */
    size_t n;
} copy_across_t;

/* Queues a copy of the file FROM, and flushes a full queue. */
void copy_across_add (copy_across_t *self, const char *from, const char *to);
/* Copies the queued files, and frees the queue. */
void copy_across_flush (copy_across_t *self);

/* Gives TO, the copy of the key root FROM, a new key of the same kind. Creates TO with
 * MODE if necessary. Returns false if the files of FROM must not be copied there. */
bool copy_across_key_root (const copy_across_t *self, const char *from, const char *to,
                           uint32_t mode);
/* Makes the directory TO private, and lets it enforce MODES, as requested. Returns
 * false if no files may be copied there. */
bool copy_across_protect (const copy_across_t *self, const char *to, bool is_private,
                          bool modes);

/* Reads the key and the settings of PATH. */
int copy_across_extra (dfs_t *dfs, const char *path, list_extra_t *extra,
                       dfs_error_t *err);
/* Returns 1 if PATH, which has the key ID, is a key root, else 0 or a negative code. */
int copy_across_is_key_root (dfs_t *dfs, const char *path, uint64_t id,
                             dfs_error_t *err);

#endif
