/* SPDX-License-Identifier: MPL-2.0 */
/* Exports and imports password hashes, public keys and program keys, which
 * doc/format/credentials.md describes. Any thread may call these functions. */
#ifndef CLIENT_TOOL_ADMIN_CREDENTIALS_H
#define CLIENT_TOOL_ADMIN_CREDENTIALS_H

#include "client/lib/dfs.h"
#include "client/tool/document/codec.h"

/* WHAT names one credential that was left out, and the cause. It has no secret. */
typedef void (credentials_omitted_f) (const char *what, void *arg);
/* Sets *OUT to all credentials of the cluster, in ARENA. */
int credentials_export (dfs_t *dfs, arena_t *arena, Dfs__Doc__Credentials **out,
                        credentials_omitted_f *omitted, void *arg, dfs_error_t *err);
/* Validates an export without any request. */
int credentials_check (const Dfs__Doc__Credentials *all, dfs_error_t *err);
/* Adds the credentials that the cluster lacks. The users and directories must exist. */
int credentials_import (dfs_t *dfs, const Dfs__Doc__Credentials *all,
                        credentials_omitted_f *omitted, void *arg, dfs_error_t *err);
/* Imports a KEY in the JSON of an export. If DFS is NULL, it is only validated. */
int credentials_import_one (dfs_t *dfs, json_t *key, dfs_error_t *err);
/* Returns true if CODE concerns one item, and a repetition would not help. */
bool credentials_is_refusal (int code);

/* Sets *OUT to an object with all principals by their IDs, which the caller owns even
 * after a failure. Grants are narrowed and relative to DIR. If DIR is NULL, there are
 * no grants, and any user may call. If *SECRETS is the ID of a key, or 0 for all
 * principals, the call is audited and includes those secrets. SECRETS may be NULL. */
int credentials_list (dfs_t *dfs, const char *dir, const uint32_t *secrets,
                      json_t **out, dfs_error_t *err);
/* Makes KEY independent of LIST. Returns true if it lacks an owner or a credential. */
bool credentials_detach_key (const json_t *list, json_t *key);
/* Returns the borrowed principal ID of such a LIST, or NULL. */
json_t *credentials_find (const json_t *list, json_int_t id);
/* These return a member of ENTRY, or else "" and 0. */
const char *credentials_text (const json_t *entry, const char *key);
json_int_t credentials_number (const json_t *entry, const char *key);

#endif
