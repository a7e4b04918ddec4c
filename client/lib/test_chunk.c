/* SPDX-License-Identifier: MPL-2.0 */
/* Sends a test chunk (msgs/test_chunk.h) through the upload engine and the download
 * engine. Any thread may call the function. */
#include "msgs/test_chunk.h"

#include <stdlib.h>
#include <string.h>

#include "client/lib/file/file.h"
#include "client/lib/internal.h"
#include "client/lib/put/store.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/rng.h"
#include "msgs/features.h"

/* The download engine verifies the digest, which also serves as the file handle. */
static int read_back (dfs_t *dfs, const extent_t *stored, void *buffer,
                      dfs_error_t *err)
{
    file_version_t version = {.handle_len = sizeof stored->digest,
                              .size = stored->length};
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    extents_t extents = {.list = memory_zalloc (sizeof *stored), .n = 1, .cap = 1};
    extents.list[0] = *stored;
    extents.list[0].domain = TEST_CHUNK_DOMAIN;
    memcpy (version.handle, stored->digest, sizeof stored->digest);
    rc = file_read_range (&call, "test chunk", 0, &version, &extents,
                          (file_sink_t){.buf = buffer}, stored->length, 0, NULL, err);
    extents_clear (&extents);
    call_end (&call);
    return rc;
}

int test_chunk_transfer (dfs_t *dfs, uint32_t worker, size_t size,
                         test_chunk_times_t *times, dfs_error_t *err)
{
    *times = (test_chunk_times_t){0};
    if (client_facts (dfs).level_max < FEATURE_TEST_CHUNKS)
        return fail (err, DFS_EVERSION, "the leader is too old to support test chunks");
    void *data = memory_zalloc (size);
    put_content_t content = {.source = put_source_memory (data, size)};
    const put_placement_t placement = {.test_worker = worker};

    rng_secret (data, size);
    const uint64_t start = clock_mono ();
    int rc = put_store_chunks (dfs, &content, 1, &placement, err);
    if (rc == 0) {
        times->write_ns = clock_mono () - start;
        rc = read_back (dfs, &content.extent, data, err);
    }
    if (rc == 0)
        times->read_ns = clock_mono () - start - times->write_ns;
    free (data);
    return rc;
}
