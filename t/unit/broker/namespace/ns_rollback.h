/* SPDX-License-Identifier: MPL-2.0 */
/* Runs restores on a test's namespace, and describes its trees as text. */
#ifndef T_UNIT_BROKER_NAMESPACE_NS_ROLLBACK_H
#define T_UNIT_BROKER_NAMESPACE_NS_ROLLBACK_H

#include "t/unit/broker/namespace/ns_fixture.h"

/* A client's restore. It takes the smallest steps. */
typedef struct rollback {
    const char *path;
    const char *to; /* NULL: in place */
    uint64_t at;
    uint32_t user;
    bool partial, dry_run;

    uint64_t goes_on; /* 0: before the first step, and after the last */
    uint64_t version;
    unsigned steps;
    Dfs__RestoreReport report; /* the last one, without notes */
    char notes[1024];          /* "PATH:CODE " for each */
    char text[512];            /* of the refusal */
} rollback_t;

/* Both return the code. rollback_run lets other jobs finish if the restore waits for
 * them. */
int rollback_step (ns_fixture_t *fx, rollback_t *self);
int rollback_run (ns_fixture_t *fx, rollback_t *self);
void finish_jobs (ns_fixture_t *fx);

typedef int (tree_each_f) (const Dfs__ListEntry *entry, void *arg);
/* Calls EACH for everything below WHERE at the index AT (0: now). Returns the code. */
int tree_list (ns_fixture_t *fx, where_t where, uint64_t at, tree_each_f *each,
               void *arg);
/* Returns the names, modes, contents and hard links at WHERE, or the name of the error.
 * The caller frees the text. */
char *tree_text (ns_fixture_t *fx, where_t where, uint64_t at);
where_t by_path (const char *path);

int set_quota (ns_fixture_t *fx, const char *path, uint64_t bytes);

#endif
