/* SPDX-License-Identifier: MPL-2.0 */
/* Gives the groups and access keys of an old primary their counterparts in this
 * cluster, on the main thread. Principals are matched by their IDs, and never by a name
 * alone. */
#ifndef CLIENT_CLI_REMOTE_ADOPTION_H
#define CLIENT_CLI_REMOTE_ADOPTION_H

#include "client/link/principals.h"

typedef struct adoption {
    dfs_t *dfs;
    const mirror_record_t *tree;
    bool applies; /* false: only name what a takeover would omit */
    bool imports; /* this cluster has the format level for groups and keys */
    bool hidden;  /* the mirror could not read the grants of the old primary's keys */
    struct link_settings *settings;
    char *own_name;
    char *administrator;           /* the current name of the user who takes over */
    json_t *theirs, *ours;         /* results of credentials_list */
    json_t *adopted;               /* the next record LINK_ADOPTED */
    json_t *rebuilt;               /* the record LINK_REBUILT, or NULL */
    json_t *earlier;               /* the result of link_keys_of_primaries */
    uint64_t quotas, shares, keys; /* the numbers that were applied */
    dfs_error_t failure;           /* the first one that a repetition can resolve */
} adoption_t;

/* Prints a warning about PATH. */
void adoption_warn (const adoption_t *self, const char *path, const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));
/* Returns true if RC is a success. Otherwise it reports that WHAT was not copied. */
bool adoption_check (adoption_t *self, int rc, const char *path, const char *what,
                     const dfs_error_t *err);
/* Returns the local name of the old primary's WHO. The caller frees the result. */
char *adoption_name (const adoption_t *self, const char *who);
/* Returns true if the old primary's user or group ID has a counterpart under that local
 * name. It creates a group. An older primary gives only WHO, and the ID 0. */
bool adoption_provide (adoption_t *self, const char *who, uint32_t id);
/* Works like dfs_share, and records the permission. */
int adoption_share (adoption_t *self, const char *path, const char *who, int right,
                    dfs_error_t *err);
/* Records a setting that the next demotion withdraws. */
void adoption_record (adoption_t *self, const char *who, const char *path);
/* Stores that record, with the local IDs of the principals that were provided. */
int adoption_save (adoption_t *self, dfs_error_t *err);
/* Gives the owners of access keys accounts, which can then receive permissions. */
void adoption_provide_owners (adoption_t *self);
/* Imports the access keys. The permissions must already be in place. */
void adoption_import_keys (adoption_t *self);

#endif
