/* SPDX-License-Identifier: MPL-2.0 */
/* Creates master keys and recovery keys. */
#include "client/tool/master_key.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "client/tool/tool.h"
#include "common/hash/digest.h"
#include "common/memory.h"
#include "common/rng.h"

uint64_t master_key_generate (key_list_t *keys)
{
    uint8_t key[SECRET_LEN];
    key_list_t all = {0};

    if (keys->n == KEY_LIST_MAX)
        return 0;
    memory_disable_core_dumps ();
    rng_secret (key, sizeof key);
    key_list_add (&all, key);
    for (size_t i = 0; i < keys->n; i++)
        key_list_add (&all, keys->keys[i]);
    *keys = all;
    key_list_clear (&all);
    explicit_bzero (key, sizeof key);
    return keys->ids[0];
}

int master_key_ensure_file (const cluster_t *cluster, dfs_error_t *err)
{
    key_list_t keys = {0};
    key_source_t source;

    key_source_init (&source, cluster);
    int rc = source.file ? key_source_load (&source, NULL, &keys, err) : DFS_OK;
    if (rc == DFS_ENOENT) {
        master_key_generate (&keys);
        rc = key_list_write (&keys, source.file, err);
    }
    key_list_clear (&keys);
    key_source_clear (&source);
    return rc;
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
        fflush (stdout) == 0;
    explicit_bzero (secret, sizeof secret);
    explicit_bzero (hex, sizeof hex);
    return written ? DFS_OK : fail_errno (err, "cannot print the recovery key");
}
