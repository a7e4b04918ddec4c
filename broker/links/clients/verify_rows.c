/* SPDX-License-Identifier: MPL-2.0 */
/* Merges the rows of each chunk by worker. */
#include "broker/links/clients/verify_rows.h"

#include "msgs/frames/stripe.h"

/* A shard whose worker has not replied in time may still be intact. */
static bool is_decodable (const core_verified_t *rows, size_t n)
{
    unsigned k = STRIPE_DATA_MAX, index;
    uint32_t indexes = 0;

    for (size_t i = 0; i < n; i++)
        if ((rows[i].code == DFS_OK || rows[i].code == DFS_ETIMEOUT) &&
            stripe_split_part (rows[i].key.part, &k, &index))
            indexes |= 1U << index;
    return (unsigned)__builtin_popcount (indexes) >= k;
}

static size_t merge_chunk (const core_verified_t *rows, size_t n, core_verified_t *out)
{
    bool decodable = is_decodable (rows, n);
    size_t kept = 0;

    for (size_t i = 0; i < n; i++) {
        size_t at = 0;

        if (rows[i].key.part > 0 && rows[i].code == DFS_OK && !decodable)
            continue;
        while (at < kept && out[at].worker != rows[i].worker)
            at++;
        if (at < kept && out[at].code != DFS_OK)
            continue;
        kept += at == kept;
        out[at] = rows[i];
        out[at].key.part = 0;
    }
    return kept;
}

size_t verify_rows_as_replicas (const core_verified_t *rows, size_t n,
                                core_verified_t *out)
{
    size_t kept = 0;

    for (size_t first = 0, end = 0; first < n; first = end) {
        copykey_t chunk = copykey_chunk (&rows[first].key);

        for (; end < n; end++) {
            copykey_t other = copykey_chunk (&rows[end].key);

            if (copykey_cmp (&chunk, &other) != 0)
                break;
        }
        kept += merge_chunk (rows + first, end - first, out + kept);
    }
    return kept;
}
