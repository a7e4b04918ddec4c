/* SPDX-License-Identifier: MPL-2.0 */
/* Adds synthetic chunks to the data directory of a stopped worker, through the real
 * store. Each chunk has 100 bytes and its true SHA-256, and no file refers to it. The
 * volumes are as small as necessary to reach the given number. t/bench/worker-start
 * runs this program:
 *
 *   fill_store DIR FIRST COUNT VOLUMES [crash]
 *
 * It normally scrubs the chunks and closes the store. With "crash", it writes 100
 * chunks at a time, and kills itself after the last acknowledgment. */
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/hash/digest.h"
#include "msgs/mark.h"
#include "worker/store/store.h"

enum { CHUNK_BYTES = 100, RECORD_BYTES = 208, BURST = 100, PAGE_BYTES = 4096 };

static atomic_uint_fast64_t answered;

static void check (int rc, const dfs_error_t *err)
{
    if (rc >= 0)
        return;
    fprintf (stderr, "fill_store: error %d: %s\n", rc, err->text);
    _exit (1);
}

static void on_done (uint64_t cookie, int code, void *arg)
{
    (void)cookie, (void)arg;
    check (code, &(dfs_error_t){.text = "a chunk was not stored"});
    answered++;
}

static void put (store_t *store, uint64_t number)
{
    store_new_t what = {
        .true_len = CHUNK_BYTES, .stored_len = CHUNK_BYTES, .birth = 1, .more = true};
    uint8_t data[CHUNK_BYTES] = {0};
    dfs_error_t err = {0};
    uint32_t crc;

    memcpy (data, &number, sizeof number);
    digest_sha256 (data, sizeof data, what.key.digest);
    digest_blocks (data, sizeof data, &crc);
    check (store_put (store, &what, data, &crc, number, &err), &err);
}

int main (int argc, char **argv)
{
    dfs_error_t err = {0};
    mark_t mark;

    if (argc < 5) {
        fputs ("usage: fill_store DIR FIRST COUNT VOLUMES [crash]\n", stderr);
        return 2;
    }
    const char *dir = argv[1];
    const uint64_t first = strtoull (argv[2], NULL, 10);
    const uint64_t count = strtoull (argv[3], NULL, 10);
    const uint64_t volumes = strtoull (argv[4], NULL, 10);
    const uint64_t per_volume = count / (volumes ? volumes : 1) + 1;
    const bool crash = argc > 5;
    const uint64_t burst = crash ? BURST : per_volume;

    check (mark_read (dir, &mark, &err), &err);
    store_config_t config = {.dirs = &dir,
                             .n_dirs = 1,
                             .node = mark.node,
                             .volume_size =
                                 crash ? 0 : per_volume * RECORD_BYTES + 4 * PAGE_BYTES,
                             .memory_durability = !crash,
                             .done = on_done};
    memcpy (config.cluster_id, mark.cluster_id, sizeof config.cluster_id);
    store_t *store = store_open (&config, &err);
    check (store ? DFS_OK : err.code, &err);
    for (uint64_t done = 1; done <= count; done++) {
        put (store, first + done - 1);
        while ((done % burst == 0 || done == count) && answered < done)
            usleep (200);
    }
    if (crash)
        raise (SIGKILL);
    check (store_scrub (store, UINT64_MAX, 1, &err), &err);
    store_close (&store);
    return 0;
}
