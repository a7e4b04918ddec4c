/* SPDX-License-Identifier: MPL-2.0 */
/* The declarations of "dfs-client admin directory", which copies the users and groups
 * of Active Directory or LDAP into the cluster. doc/design/directory.md explains the
 * design. Only the main thread calls these functions.
 *
 * SOURCE is the JSON object that the setup stores. It names the servers, the
 * credentials and the accounts to synchronize. */
#ifndef CLIENT_CLI_DIRECTORY_DIRECTORY_H
#define CLIENT_CLI_DIRECTORY_DIRECTORY_H

#include "client/cli/util/schedule.h"

/* The options of one run. */
typedef struct directory_run {
    json_t *adopt; /* an array of names, or NULL */
    bool adopt_all, dry_run, force;
    bool applied; /* set by the run: it has accepted the directory's reply */
} directory_run_t;

extern const tool_verb_t directory_commands[];

static inline bool member_flag (const json_t *object, const char *key)
{
    return json_is_true (json_object_get (object, key));
}

/* --- search.c --- */

/* Connects to the directory, and adds its kind and its default base to SOURCE. */
int directory_probe (json_t *source, dfs_error_t *err);
/* Returns all users or all groups, or NULL unless the reply is complete. An entry maps
 * each attribute, in lower case, to an array of texts. */
json_t *directory_search (const json_t *source, bool groups, dfs_error_t *err);
/* Returns the first value of an attribute, or "". */
const char *directory_value (const json_t *entry, const char *attribute);
/* The keys of NUMBERS are SIDs. Sets each value to the number that winbind reports. */
int directory_map_sids (json_t *numbers, dfs_error_t *err);

/* --- accounts.c --- */

/* Runs one synchronization. Replaces the name of the group in SOURCE with its ID. */
int directory_sync (dfs_t *dfs, json_t *source, directory_run_t *run, dfs_error_t *err);

#endif
