/* SPDX-License-Identifier: MPL-2.0 */
/* Usage: bucket_put CONFIG WORKER FILE...
 *
 * Stores each file as one chunk in the bucket of a stopped worker, compressed if that
 * saves space. Shell tests use it to place a chunk without a policy. The main thread
 * waits for each upload. */
#include <semaphore.h>
#include <stdlib.h>
#include <string.h>

#include "common/hash/digest.h"
#include "common/io.h"
#include "msgs/frames/cells.h"
#include "msgs/level.h"
#include "worker/bucket/bucket.h"

static sem_t ended;
static int result;

static void on_done (uint64_t cookie, int code, void *arg)
{
    (void)cookie;
    (void)arg;
    result = code;
    sem_post (&ended);
}

static uint32_t newest_level (void *arg)
{
    (void)arg;
    return LEVEL_MAX;
}

static int put_file (store_t *store, const char *path, dfs_error_t *err)
{
    static uint32_t crcs[CELLS_MAX * CELL_SIZE / (size_t)DIGEST_BLOCK];
    struct iovec file;
    int rc = io_slurp (path, CELLS_MAX * CELL_SIZE, &file.iov_base, &file.iov_len, err);

    if (rc < 0)
        return rc;
    size_t len;
    uint8_t *cells = cells_compress (&file, 1, &len);
    const void *data = cells ? cells : file.iov_base;
    store_new_t what = {.true_len = file.iov_len,
                        .stored_len = cells ? len : file.iov_len,
                        .encoding = cells ? ENCODING_CELLS : ENCODING_PLAIN,
                        .birth = 1};
    digest_sha256 (file.iov_base, file.iov_len, what.key.digest);
    digest_blocks (data, what.stored_len, crcs);
    rc = store_put (store, &what, data, crcs, 0, err);
    free (cells);
    free (file.iov_base);
    if (rc < 0)
        return rc;
    sem_wait (&ended);
    return result < 0 ? fail (err, result, "cannot store %s", path) : DFS_OK;
}

int main (int argc, char **argv)
{
    dfs_error_t err = {.text = "usage: bucket_put CONFIG WORKER FILE..."};
    cluster_t *cluster = argc > 3 ? cluster_load (argv[1], &err) : NULL;
    const cluster_node_t *node = cluster ? cluster_worker (cluster, argv[2]) : NULL;
    store_t *store = NULL;

    sem_init (&ended, 0, 0);
    if (node && node->bucket.url) {
        store_config_t config = {.dirs = (const char *const *)node->data,
                                 .n_dirs = 1,
                                 .node = node->name,
                                 .bucket = &node->bucket,
                                 .level = newest_level,
                                 .done = on_done};
        memcpy (config.cluster_id, cluster->id, sizeof config.cluster_id);
        store = bucket_open (&config, &err);
    }
    int rc = store ? DFS_OK : DFS_EUSAGE;
    for (int i = 3; i < argc && rc == DFS_OK; i++)
        rc = put_file (store, argv[i], &err);
    if (rc < 0)
        fprintf (stderr, "bucket_put: %s\n", err.text);
    store_close (&store);
    cluster_destroy (&cluster);
    return rc < 0;
}
