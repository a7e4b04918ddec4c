/* SPDX-License-Identifier: MPL-2.0 */
/* Asks the broker which directory key applies at a path. These functions block the
 * calling thread. */
#ifndef CLIENT_LIB_KEYS_KEY_LOOKUP_H
#define CLIENT_LIB_KEYS_KEY_LOOKUP_H

#include "client/lib/keys/dirkeys.h"
#include "client/lib/session/client.h"

enum key_lookup_flags {
    KEY_LOOKUP_FOLLOW = 1, /* follow a symbolic link at the end */
    KEY_LOOKUP_OBJECT = 2, /* the paths are those of objects */
};

/* Receives the borrowed RESULT for path I. It may run in the I/O thread. */
typedef void (key_lookup_f) (size_t i, const Dfs__KeyLookupResult *result, void *arg);
/* Calls EACH once for each of the N paths, unless it returns an error. */
int key_lookup (dfs_t *dfs, const dfs_at_t *paths, size_t n, unsigned flags,
                key_lookup_f *each, void *arg, dfs_error_t *err);
/* Works like key_lookup, and also asks for the policy of an upload with OPTIONS. */
int key_lookup_upload (dfs_t *dfs, const dfs_at_t *paths, size_t n,
                       const dfs_put_options_t *options, key_lookup_f *each, void *arg,
                       dfs_error_t *err);

/* Returns the error in RESULT, or 0. */
int key_lookup_error (const Dfs__KeyLookupResult *result, dfs_error_t *err);
/* Checks RESULT as dirkeys_accept does, and gets the key for new data at PATH. */
int key_lookup_accept (dfs_t *dfs, const char *path, const Dfs__KeyLookupResult *result,
                       write_key_t *out, dfs_error_t *err);
/* Looks up the key for new data at AT. */
int key_lookup_for_writing (dfs_t *dfs, dfs_at_t at, unsigned flags, write_key_t *out,
                            dfs_error_t *err);

#endif
