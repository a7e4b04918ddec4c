/* SPDX-License-Identifier: MPL-2.0 */
/* Files on their way out of the cluster, gathered so that many are in flight at once.
 * What fails is said on stderr and remembered in STATUS; the others go on. Main thread.
 */
#ifndef CLIENT_CLI_TRANSFER_GET_BATCH_H
#define CLIENT_CLI_TRANSFER_GET_BATCH_H

#include "client/cli/util/claims.h"
#include "client/cli/util/losses.h"
#include "client/lib/tree/name_case.h"

#define GET_BATCH 512

typedef struct get_batch {
    dfs_t *dfs;
    dfs_get_options_t options;
    dfs_get_item_t *items; /* GET_BATCH of them; their strings are owned */
    size_t n;
    int status; /* exit status so far */
    bool canceled;
    const char *first_copy; /* the operand whose tree had no place before, or NULL */
    uint64_t files, bytes;             /* done */
    uint64_t bytes_total, files_total; /* for the bar, 0: not known */
    claims_t claims;                   /* of all that goes through here */
    name_case_t cases;
    losses_t losses;
    bool silent; /* finished files are not printed */
} get_batch_t;

void get_batch_init (get_batch_t *self, dfs_t *dfs, bool sync);
/* Whether the local DEST is free for SOURCE, which then has it: it may not replace what
 * another source has just made there. Else that is said. FOLLOW: what a symlink there
 * names is written. SOURCE is NULL for a directory. */
bool get_batch_claims (get_batch_t *self, const char *source, const char *dest,
                       bool follow);
/* The same, and fetches it. DEST NULL: to FD, which is done at once, since the order
 * counts. */
void get_batch_add (get_batch_t *self, const char *source, const char *dest, int fd,
                    uint64_t offset, uint64_t length);
/* Counts and prints the result of ITEM, which may come from the copy of a tree. */
void get_batch_report (get_batch_t *self, const dfs_get_item_t *item);
void get_batch_flush (get_batch_t *self);
void get_batch_clear (get_batch_t *self);

#endif
