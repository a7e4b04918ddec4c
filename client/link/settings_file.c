/* SPDX-License-Identifier: MPL-2.0 */
/* Reads and writes the JSON files that hold the records of settings.h. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/internal.h"
#include "client/link/settings.h"
#include "common/error.h"
#include "common/memory.h"

#define SETTINGS_DIR "/.dfs/settings"
#define RECORD_MAX   (64 * MIB)

static char *file_of (const char *path, const char *kind)
{
    char *record = mirror_record_file (path),
         *file = memory_printf (SETTINGS_DIR "%s%s", strrchr (record, '/'), kind);

    free (record);
    return file;
}

int link_record_load (dfs_t *dfs, const char *path, const char *kind, json_t **out,
                      dfs_error_t *err)
{
    char *file = file_of (path, kind);
    dfs_get_item_t item = {.source = file, .length = UINT64_MAX};
    void *text = NULL;
    int rc = dfs_get_memory (dfs, &item, RECORD_MAX, &text, err);

    *out = rc == 0 ? json_loadb (text, item.size, 0, NULL) : NULL;
    if (!json_is_object (*out)) { /* the next comparison writes it again */
        json_decref (*out);
        *out = json_object ();
    }
    free (text);
    free (file);
    return rc == DFS_ENOENT ? 0 : rc;
}

/* The directory must be private, because the records reveal names inside private
 * directories. */
static int make_directory (dfs_t *dfs, dfs_error_t *err)
{
    dfs_rights_t rights = {0};
    int rc = dfs_mkdir (dfs, SETTINGS_DIR, 0700, true, err);

    if (rc == 0)
        rc = dfs_rights (dfs, SETTINGS_DIR, NULL, &rights, NULL, NULL, err);
    return rc < 0 || rights.is_private
               ? rc
               : dfs_share_private (dfs, SETTINGS_DIR, true, err);
}

int link_record_save (dfs_t *dfs, const char *path, const char *kind,
                      const json_t *value, dfs_error_t *err)
{
    const dfs_put_options_t options = {.flags = DFS_PUT_CREATE | DFS_PUT_REPLACE};
    char *file = file_of (path, kind),
         *text = json_dumps (value, JSON_COMPACT | JSON_SORT_KEYS);
    dfs_put_item_t item = {.dest = file, .mode = 0600, .mtime_ns = UINT64_MAX};
    int rc = value ? make_directory (dfs, err) : dfs_unlink (dfs, file, false, err);

    if (rc == 0 && value)
        rc = text ? dfs_put_memory (dfs, &item, text, strlen (text), &options, err)
                  : fail (err, DFS_ENOMEM,
                          "not enough memory to save the settings of the primary");
    free (text);
    free (file);
    return !value && rc == DFS_ENOENT ? 0 : rc;
}
