/* SPDX-License-Identifier: MPL-2.0 */
/* Checks the stored form of a replica against its chunk ID, piece by piece. A shard has
 * no SHA-256 of its own and always passes, so the caller must check the block CRCs too.
 * One thread at a time may use a check. */
#ifndef WORKER_STORE_RECORDS_CONTENT_H
#define WORKER_STORE_RECORDS_CONTENT_H

#include "msgs/frames/cells.h"
#include "worker/store/records/record.h"

typedef struct content_check {
    copykey_t key;
    digest_t *digest;      /* NULL for a shard */
    cells_stream_t *cells; /* NULL unless the replica is compressed */
    dfs_error_t failure;
} content_check_t;

void content_check_begin (content_check_t *self, const copykey_t *key, uint8_t encoding,
                          uint64_t true_len, uint64_t stored_len);
void content_check_add (content_check_t *self, const void *data, size_t len);
/* Frees the memory of the check. Returns DFS_OK or DFS_EDAMAGED. */
int content_check_end (content_check_t *self, dfs_error_t *err);

#endif
