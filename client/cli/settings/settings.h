/* SPDX-License-Identifier: MPL-2.0 */
/* Exports and imports the settings of a cluster, as doc/reference/settings.md
 * describes. Both functions need an administrator, run on the main thread, and print
 * their omissions on standard error. */
#ifndef CLIENT_CLI_SETTINGS_SETTINGS_H
#define CLIENT_CLI_SETTINGS_SETTINGS_H

#include <stdio.h>

#include "client/tool/tool.h"

/* A restore copies the files between the stages. The second one repeats the first. */
enum settings_stage { SETTINGS_ALL, SETTINGS_BEFORE, SETTINGS_AFTER };

typedef struct settings_options {
    const char *file;    /* "-" is standard input or output */
    const char *entries; /* the file of entries, or NULL */
    uint64_t at;         /* export the paths of this version; 0: the current ones */
    bool secrets, dry_run;
    bool allow_missing; /* the caller accounts for the files that were not copied */
    bool partial;       /* an import continues after unreadable parts of the entries */
    enum settings_stage stage;
} settings_options_t;

/* Returns DFS_ECONFLICT if permissions have changed since the version, and 1 if it has
 * omitted overlong paths. DFS reads the current state afterwards. */
int settings_export (dfs_t *dfs, const settings_options_t *options, dfs_error_t *err);
/* Returns 1 if it has finished without some settings, which it has named. */
int settings_import (dfs_t *dfs, const settings_options_t *options, dfs_error_t *err);
/* If a read has failed with EIO, skips to an intact line and returns true. */
bool settings_skip_damage (FILE *file);

extern const tool_verb_t settings_commands[];

#endif
