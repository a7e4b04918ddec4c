/* SPDX-License-Identifier: MPL-2.0 */
/* The rules for the names of users and groups from format level 5 on. Brokers use them
 * when they apply the log, so they depend on no locale and no version of Unicode. Any
 * thread may call these functions. */
#ifndef MSGS_AUTH_USER_NAME_H
#define MSGS_AUTH_USER_NAME_H

#include <stdbool.h>

#include "common/error.h"

enum {
    USER_NAME_SIZE = 64,    /* a name and its NUL */
    USER_EXTERNAL_MAX = 255 /* the bytes of an external ID */
};

enum user_name_kind {
    USER_NAME_LOCAL,
    USER_NAME_EXTERNAL, /* may also have the form of a former user, NAME~NUMBER */
    USER_NAME_REMOTE    /* NAME@CLUSTER */
};

/* Returns DFS_EINVAL if NAME is not valid for a principal of this KIND. */
int user_name_check (const char *name, enum user_name_kind kind, dfs_error_t *err);
/* Converts the Latin, Greek and Cyrillic letters of NAME to lower case. A result that
 * does not fit is truncated. */
void user_name_fold (const char *name, char out[USER_NAME_SIZE]);
/* Returns true if A and B differ at most in the case of their letters. */
bool user_name_equal (const char *a, const char *b);
/* Formats the name under which the principal ID appears once NAME belongs to another.
 */
void user_name_former (const char *name, unsigned id, char out[USER_NAME_SIZE]);

#endif
