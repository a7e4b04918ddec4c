/* SPDX-License-Identifier: MPL-2.0 */
/* Declares the state of a listing of object keys, on the reader thread. list_objects.c
 * finds the keys in byte order, and list_results.c adds them to the page. */
#ifndef BROKER_NAMESPACE_QUERY_LIST_MERGE_H
#define BROKER_NAMESPACE_QUERY_LIST_MERGE_H

#include "broker/namespace/query/list_private.h"
#include "msgs/key_path.h"

enum {
    TEXT_SIZE = OBJECT_KEY_MAX + NAME_MAX_LEN + 3,
    PAGE_FULL = 1,
};

typedef struct merge {
    lister_t *l;
    uint64_t top, uploads;
    struct step *queue;
    char prefix[TEXT_SIZE], delimiter[TEXT_SIZE];
    char from[TEXT_SIZE]; /* all keys below this text are done */
    bool ended;           /* no text follows the last common prefix */
    bool restart;         /* FROM has jumped, so the queue must be built again */
    /* The remaining fields serve a listing of versions. */
    bool versions;
    bool versioned;      /* the bucket has, or has had, versioning */
    uint64_t hidden_top; /* the directory of the version tree that matches TOP, or 0 */
    uint64_t below;      /* the versions of FROM from this number upward are done */
    bool has_current;    /* the key FROM has a current file */
} merge_t;

/* Finds the first name in DIR from NAME on that shares its first SAME bytes. K gets the
 * name. At a point in time, V is empty if the name existed only at other times. Returns
 * 1, 0 or a negative code. */
int merge_seek (lister_t *l, uint64_t dir, const char *name, size_t same, MDB_val *k,
                MDB_val *v);
/* Sets up the position from the request. */
int merge_begin (merge_t *self, dfs_error_t *err);
/* Stores the position as the cursor of the page. */
int merge_suspend (const merge_t *self);
/* Moves FROM forward to KEY. */
void merge_advance (merge_t *self, const char *key);
/* Returns the length of the common prefix that covers KEY, or 0. */
size_t merge_common_length (const merge_t *self, const char *key);

/* These functions return 0, PAGE_FULL or a negative code. */

/* Reports KEY or its common prefix. INODE is 0 for a directory that is not entered. */
int merge_report (merge_t *self, const char *key, uint64_t inode);
/* Reports the versions of KEY in the hidden directory DIR, or their common prefix. The
 * current file of KEY must have been reported first. */
int merge_report_hidden (merge_t *self, const char *key, uint64_t dir);

#endif
