/* SPDX-License-Identifier: MPL-2.0 */
/* The whole namespace as one file: copied while it is in use, and put in the place of
 * another. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "common/io.h"
#include "common/kv_file/copy.h"
#include "common/memory.h"
#include "msgs/level.h"

#define DATA_FILE "data.mdb"
#define FILE_MAP  (1 << 30) /* kv_open enlarges it for a larger file */

static int read_state (const void *value, size_t len, const char *path, uint64_t *index,
                       dfs_error_t *err)
{
    Dfs__RecState *state = dfs__rec_state__unpack (NULL, len, value);
    if (!state)
        return fail (err, DFS_EDAMAGED,
                     "%s: the state record of the metadata is malformed", path);
    int rc = level_check_supported (state->format, state->needs,
                                    "the metadata of the cluster", err);
    *index = state->applied;
    dfs__rec_state__free_unpacked (state, NULL);
    return rc;
}

static int read_cluster (const void *value, size_t len, const char *path,
                         uint8_t id[16], dfs_error_t *err)
{
    Dfs__RecSeed *seed = dfs__rec_seed__unpack (NULL, len, value);
    if (!seed || seed->cluster_id.len != 16) {
        if (seed)
            dfs__rec_seed__free_unpacked (seed, NULL);
        return fail (err, DFS_EDAMAGED,
                     "%s: the seed record of the metadata is malformed", path);
    }
    memcpy (id, seed->cluster_id.data, 16);
    dfs__rec_seed__free_unpacked (seed, NULL);
    return DFS_OK;
}

/* What the environment that is the file PATH says of itself. */
static int read_file (kv_t *kv, kv_txn_t *txn, const char *path, uint64_t *index,
                      uint8_t id[16], dfs_error_t *err)
{
    const void *value;
    size_t len;
    int rc = 0;

    if (kv_has (kv, T_META))
        rc = kv_get (kv, txn, T_META, "state", 5, &value, &len, err);
    if (rc == 0)
        return fail (err, DFS_EAGAIN, "%s has no metadata yet", path);
    if (rc > 0)
        rc = read_state (value, len, path, index, err);
    if (rc < 0 || !id)
        return rc;
    memset (id, 0, 16);
    rc = kv_get (kv, txn, T_META, "seed", 4, &value, &len, err);
    return rc > 0 ? read_cluster (value, len, path, id, err) : rc;
}

int namespace_file_index (const char *path, uint64_t *index, uint8_t cluster_id[16],
                          dfs_error_t *err)
{
    dfs_error_t why;
    kv_t *kv = kv_open (path, table_names, T_META + 1, FILE_MAP, KV_FILE, &why);
    kv_txn_t *txn = kv ? kv_begin (kv, false, &why) : NULL;
    const int rc = txn ? read_file (kv, txn, path, index, cluster_id, &why) : why.code;

    kv_abort (&txn);
    kv_close (&kv);
    return rc < 0 ? fail_from (err, rc, &why) : DFS_OK;
}

int namespace_copy (namespace_t *self, const char *path, uint64_t *index,
                    dfs_error_t *err)
{
    return namespace_copy_unless (self, path, NULL, index, err);
}

static int copy_to (kv_t *kv, const char *path, const atomic_int *cancel,
                    uint64_t *index, dfs_error_t *err)
{
    int fd = io_open (path, O_WRONLY | O_CREAT | O_TRUNC, 0600, err);
    if (fd < 0)
        return fd;
    int code = kv_copy (kv, fd, cancel, err);
    if (code == DFS_OK)
        code = io_fsync (fd, err);
    io_close (fd);
    if (code == DFS_OK)
        code = namespace_file_index (path, index, NULL, err);
    if (code < 0) /* on a full disk, what there is of it takes the rest */
        io_unlink (path, NULL);
    return code;
}

int namespace_copy_unless (namespace_t *self, const char *path,
                           const atomic_int *cancel, uint64_t *index, dfs_error_t *err)
{
    return copy_to (self->view.kv, path, cancel, index, err);
}

int namespace_copy_from (const char *dir, const char *path, uint64_t *index,
                         dfs_error_t *err)
{
    char *where = memory_printf ("%s/namespace", dir);
    kv_t *kv = kv_open (where, table_names, T_COUNT, KV_MAP_DISK, KV_READONLY, err);
    const int rc = kv ? copy_to (kv, path, NULL, index, err) : err->code;

    kv_close (&kv);
    free (where);
    return rc;
}

int namespace_put (const char *dir, const char *path, dfs_error_t *err)
{
    char *where = NULL, *file = NULL;
    if (asprintf (&where, "%s/namespace", dir) < 0 ||
        asprintf (&file, "%s/" DATA_FILE, where) < 0)
        abort ();
    int rc = kv_forget (where, err);
    if (rc == DFS_OK)
        rc = io_sync_dir (where, err);
    if (rc == DFS_OK)
        rc = io_rename (path, file, err);
    if (rc == DFS_OK)
        rc = io_sync_dir (where, err);
    free (where);
    free (file);
    return rc;
}
