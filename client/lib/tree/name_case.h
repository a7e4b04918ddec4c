/* SPDX-License-Identifier: MPL-2.0 */
/* Detects names that differ in the cluster, but are one name on a local file system
 * that ignores case, such as exFAT. One thread uses a name_case_t. */
#ifndef CLIENT_LIB_TREE_NAME_CASE_H
#define CLIENT_LIB_TREE_NAME_CASE_H

#include "common/error.h"
#include "common/map.h"

#define NAME_CASE_COLLISION                                                            \
    "not copied, because the local file system does not distinguish this name from "   \
    "another one in its directory"

/* The names that a download has used in the directories above its current path. A
 * zeroed struct is empty. */
typedef struct name_case {
    bool unordered; /* a directory may be visited again, so all names are kept */
    struct name_level *levels;
    size_t depth, cap;
} name_case_t;

/* Returns a hash of PATH that ignores the case, and the trailing dots and spaces, of
 * its last component. */
uint64_t name_case_key (const char *path);
/* Notes the local PATH, whose directory need not exist yet. Fails if it collides with
 * an earlier path. */
int name_case_claim (name_case_t *self, const char *path, dfs_error_t *err);
void name_case_clear (name_case_t *self);

#endif
