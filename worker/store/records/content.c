/* SPDX-License-Identifier: MPL-2.0 */
/* Implements content.h. */
#include "worker/store/records/content.h"

#include <string.h>

void content_check_begin (content_check_t *self, const copykey_t *key, uint8_t encoding,
                          uint64_t true_len, uint64_t stored_len)
{
    *self = (content_check_t){.key = *key};
    if (key->part)
        return;
    self->digest = digest_new ();
    digest_start (self->digest);
    if (encoding == ENCODING_CELLS)
        self->cells = cells_stream_new (true_len, stored_len);
}

void content_check_add (content_check_t *self, const void *data, size_t len)
{
    if (!self->digest || self->failure.code < 0)
        return;
    if (self->cells)
        cells_stream_hash (self->cells, data, len, self->digest, &self->failure);
    else
        digest_update (self->digest, data, len);
}

int content_check_end (content_check_t *self, dfs_error_t *err)
{
    uint8_t sum[DIGEST_LEN];

    if (!self->digest)
        return DFS_OK;
    digest_finish (self->digest, sum);
    digest_destroy (&self->digest);
    cells_stream_destroy (&self->cells);
    if (self->failure.code < 0)
        return fail (err, DFS_EDAMAGED, "%s", self->failure.text);
    if (memcmp (sum, self->key.digest, DIGEST_LEN) != 0)
        return fail (err, DFS_EDAMAGED,
                     "the SHA-256 of the stored data does not match the chunk ID");
    return DFS_OK;
}
