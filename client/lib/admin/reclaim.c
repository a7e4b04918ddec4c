/* SPDX-License-Identifier: MPL-2.0 */
/* What an operator asks of reclaim and rebalance. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/session/client.h"
#include "common/hash/digest.h"
#include "common/memory.h"

#define KEYS_MAX 256

static int report_chunk (const Dfs__ReclaimChunk *from,
                         int (*each) (const dfs_reclaim_chunk_t *chunk, void *arg),
                         void *arg)
{
    dfs_reclaim_copy_t *copies = memory_calloc (from->n_copies + 1, sizeof *copies);
    dfs_reclaim_chunk_t to = {.recorded = from->recorded,
                              .refs = from->refs,
                              .length = from->length,
                              .freed = from->freed,
                              .condemned = from->condemned,
                              .since_ago_ns = from->since_ago_ns,
                              .drop_in_ns = from->drop_in_ns,
                              .has_since = from->has_since_ago_ns,
                              .copies = copies,
                              .n_copies = from->n_copies};

    if (from->key->digest.len == 32)
        digest_hex (from->key->digest.data, 32, to.id);
    for (size_t i = 0; i < from->n_copies; i++)
        copies[i] = (dfs_reclaim_copy_t){.worker = from->copies[i]->worker,
                                         .birth = from->copies[i]->birth,
                                         .damaged = from->copies[i]->damaged,
                                         .dropped = from->copies[i]->dropped};
    const int rc = each (&to, arg);
    free (copies);
    return rc;
}

int dfs_rebalance (dfs_t *dfs, dfs_error_t *err)
{
    return client_ask (dfs, ADMIN (REBALANCE), NULL, err);
}

int dfs_reclaim_resume (dfs_t *dfs, dfs_error_t *err)
{
    return client_ask (dfs, ADMIN (RECLAIM_RESUME), NULL, err);
}

int dfs_reclaim_undo (dfs_t *dfs, dfs_error_t *err)
{
    for (;;) {
        SCOPED Dfs__AdminReply *reply = NULL;
        const int rc = client_ask (dfs, ADMIN (RECLAIM_UNDO), &reply, err);

        if (rc < 0 || reply->left == 0)
            return rc;
    }
}

static int nibble (char c)
{
    return c >= '0' && c <= '9'   ? c - '0'
           : c >= 'a' && c <= 'f' ? c - 'a' + 10
           : c >= 'A' && c <= 'F' ? c - 'A' + 10
                                  : -1;
}

static bool read_id (const char *text, uint8_t digest[32])
{
    if (strlen (text) < 64)
        return false;
    for (int i = 0; i < 32; i++) {
        int high = nibble (text[2 * i]), low = nibble (text[2 * i + 1]);

        if (high < 0 || low < 0)
            return false;
        digest[i] = (uint8_t)(high << 4 | low);
    }
    return true;
}

int dfs_reclaim_explain (dfs_t *dfs, const char *const *ids, size_t n,
                         int (*each) (const dfs_reclaim_chunk_t *chunk, void *arg),
                         void *arg, dfs_error_t *err)
{
    SCOPED Dfs__AdminReply *reply = NULL;
    Dfs__CopyKey keys[KEYS_MAX], *list[KEYS_MAX];
    Dfs__Admin *request = ADMIN (RECLAIM_EXPLAIN, .keys = list);
    uint8_t digests[KEYS_MAX][32];

    if (n > KEYS_MAX)
        return fail (err, DFS_ETOOBIG, "too many chunk IDs in one request");
    if (n == 1 && strlen (ids[0]) < 64)
        request->chunk = message_text (ids[0]); /* the start of an ID */
    for (size_t i = 0; !request->chunk && i < n; i++) {
        if (!read_id (ids[i], digests[i]))
            return fail (err, DFS_EINVAL, "%s is not a valid chunk ID", ids[i]);
        keys[i] = *MESSAGE (CopyKey, copy_key, .digest = DATA (digests[i], 32));
        list[request->n_keys++] = &keys[i];
    }
    int rc = client_ask (dfs, request, &reply, err);
    for (size_t i = 0; rc == 0 && each && i < reply->n_chunks; i++)
        rc = report_chunk (reply->chunks[i], each, arg);
    return rc;
}
