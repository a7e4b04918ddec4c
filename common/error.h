/* SPDX-License-Identifier: MPL-2.0 */
/* How functions of this code base report failure: `return fail (err, DFS_ENOSPC,
 * "volume %u", id);`. ERR may be NULL everywhere (the text is then dropped). */
#ifndef COMMON_ERROR_H
#define COMMON_ERROR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/dfs_error.h"

#undef fail /* cmocka has a macro of that name: tests include it first */

/* Sets ERR to CODE and the formatted text ("TEXT: what the code means" where FMT does
 * not say it itself is the caller's choice) and returns CODE. */
int fail (dfs_error_t *err, int code, const char *fmt, ...)
    __attribute__ ((format (printf, 3, 4)));

/* As fail, with ": strerror (errno)" appended; maps ENOSPC, EIO, EROFS, ENOENT, EEXIST,
 * EACCES… to their DFS_E code and everything else to DFS_ESYS. Keeps errno. */
int fail_errno (dfs_error_t *err, const char *fmt, ...)
    __attribute__ ((format (printf, 2, 3)));

/* Copies the text and the reason of CAUSE into ERR, with CODE, and returns CODE. */
int fail_from (dfs_error_t *err, int code, const dfs_error_t *cause);

/* An error can keep a reason (msgs/reason.h): a number, and details of at most
 * ERROR_DETAILS_MAX bytes. The size of dfs_error_t is part of the ABI, so they occupy
 * the end of the text buffer, after the NUL, and shorten a text that needs the space. */
enum { ERROR_DETAILS_MAX = 490 };
void error_set_reason (dfs_error_t *err, uint32_t reason, const void *details,
                       size_t len);
/* Returns the number of the reason, or 0 if ERR has none. */
uint32_t error_reason (const dfs_error_t *err);
/* Returns the length of the details, and sets *DETAILS to them. */
size_t error_details (const dfs_error_t *err, const uint8_t **details);

/* Puts "formatted text: " before the text that ERR has; returns its code. The number of
 * its reason stays, but not the details. */
int wrap (dfs_error_t *err, const char *fmt, ...)
    __attribute__ ((format (printf, 2, 3)));

/* DFS_E code for an errno value. */
int error_from_errno (int errnum);

/* What a failure of a disk means for what was asked of it. Nobody else decides that: an
 * errno (or what LMDB made of it) becomes a code, and the code has a kind. */
enum error_kind {
    ERROR_NONE,
    ERROR_FULL,   /* no room, no quota: refused now, taken when there is room again */
    ERROR_AGAIN,  /* no descriptor, no memory, busy: nothing is known of the data */
    ERROR_DAMAGE, /* missing, or not what was written: to be made anew */
    ERROR_DEVICE, /* the disk does not do what it should */
};
enum error_kind error_kind (int code);
/* No room, for whatever reason. */
static inline bool error_full (int code)
{
    return error_kind (code) == ERROR_FULL;
}
/* The same may succeed later, as it is: nothing is broken. */
static inline bool error_passes (int code)
{
    return error_full (code) || error_kind (code) == ERROR_AGAIN;
}

#endif
