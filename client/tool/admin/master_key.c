/* SPDX-License-Identifier: MPL-2.0 */
/* Creates master keys and recovery keys. */
#include "client/tool/admin/master_key.h"

#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/tool/admin/master_key_file.h"
#include "client/tool/tool.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/rng.h"

void master_key_generate (key_list_t *keys)
{
    uint8_t key[SECRET_LEN];

    memory_disable_core_dumps ();
    rng_secret (key, sizeof key);
    key_list_add (keys, key);
    explicit_bzero (key, sizeof key);
}

static int adopt_file (const master_key_file_t *file, dfs_error_t *err)
{
    size_t eligible = 0;

    for (size_t i = 0; i < file->keys.n; i++)
        eligible += file->keys.eligible[i];
    if (eligible != 1)
        return fail (err, DFS_ENOKEY,
                     "a new cluster needs exactly one master key on a line of "
                     "its own, but %s has %zu",
                     file->path, eligible);
    tool_say ("using the existing master key in %s\n", file->path);
    return DFS_OK;
}

int master_key_create (const cluster_t *cluster, uint8_t recovery[SECRET_LEN],
                       dfs_error_t *err)
{
    master_key_file_t file = {0};
    key_source_t source;
    uint64_t id;

    key_source_init (&source, cluster);
    int rc = source.file ? master_key_file_open (&file, cluster, source.file, err) : 0;
    if (rc == 0)
        rc = master_key_file_check_owner (&file, err);
    if (rc == 0 && file.has_text)
        rc = adopt_file (&file, err);
    if (rc == 0)
        rc = master_key_new_recovery (recovery, err);
    if (rc == 0 && source.file && !file.has_text)
        rc = master_key_file_add (&file, &id, err);
    master_key_file_close (&file);
    key_source_clear (&source);
    return rc;
}

bool master_key_output_is_lost (void)
{
    struct stat out, null;

    return fstat (STDOUT_FILENO, &out) == 0 && S_ISCHR (out.st_mode) &&
           stat ("/dev/null", &null) == 0 && out.st_rdev == null.st_rdev;
}

static bool sync_output (void)
{
    struct stat st;

    if (fstat (STDOUT_FILENO, &st) == 0 && !S_ISREG (st.st_mode))
        return true;
    char *path = realpath ("/proc/self/fd/1", NULL);
    if (path) /* some file systems cannot sync directories */
        io_sync_dir (dirname (path), NULL);
    free (path);
    return fsync (STDOUT_FILENO) == 0;
}

int master_key_new_recovery (uint8_t public_key[SECRET_LEN], dfs_error_t *err)
{
    uint8_t secret[SECRET_LEN];
    char hex[2 * SECRET_LEN + 1];

    memory_disable_core_dumps ();
    rng_secret (secret, sizeof secret);
    keywrap_public_key (secret, public_key);
    digest_hex (secret, sizeof secret, hex);
    tool_say (
        "Store this recovery key (ID %016" PRIx64 ") away from the cluster. It is "
        "shown only once.\nIf both it and the master key are lost, encrypted data "
        "and backups are unreadable.\n",
        keywrap_id (public_key));
    const bool written =
        printf (tool_common.json ? "{\"recovery_key\": \"" RECOVERY_KEY_PREFIX "%s\"}\n"
                                 : RECOVERY_KEY_PREFIX "%s\n",
                hex) > 0 &&
        fflush (stdout) == 0 && sync_output ();
    explicit_bzero (secret, sizeof secret);
    explicit_bzero (hex, sizeof hex);
    if (written && master_key_output_is_lost ())
        tool_error (NULL,
                    "warning: the recovery key went to /dev/null: create another with "
                    "'dfs-client admin encryption rotate --recovery'");
    return written ? DFS_OK : fail_errno (err, "cannot print the recovery key");
}
