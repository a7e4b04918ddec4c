/* SPDX-License-Identifier: MPL-2.0 */
/* Compares the policy of copied and moved entries with that of their new directory. It
 * then either assigns the directory's policy, for --inherit-policy, or prints one note
 * at the end of the command. The functions run on the main thread, and report their own
 * failures. */
#ifndef CLIENT_CLI_NAMESPACE_INHERIT_POLICY_H
#define CLIENT_CLI_NAMESPACE_INHERIT_POLICY_H

#include "client/lib/dfs.h"

enum { INHERIT_POLICY_BATCH = 256 };

#define INHERIT_POLICY_HELP                                                            \
    "give the files the policy of their new directory instead of keeping their own"

/* The first three members need a value, and the others start as zeros. */
typedef struct inherit_policy {
    dfs_t *dfs;
    bool assign;
    int *status;
    char *moved[INHERIT_POLICY_BATCH]; /* not examined yet */
    size_t n_moved;
    uint64_t kept;       /* the entries that still have another policy */
    char *example;       /* the first of them */
    dfs_error_t refusal; /* the last one that was reported */
} inherit_policy_t;

/* Handles the N new entries PATHS, for which dfs_stat_many has returned ST and CODES.
 * An assignment includes everything below a directory. */
void inherit_policy_check (inherit_policy_t *self, char *const *paths,
                           const dfs_stat_t *st, const int *codes, size_t n);
/* Queues the entry that was renamed from FROM to TO. */
void inherit_policy_moved (inherit_policy_t *self, const char *from, const char *to);
/* Handles the queue, prints the note, and frees the members. */
void inherit_policy_finish (inherit_policy_t *self);

#endif
