/* SPDX-License-Identifier: MPL-2.0 */
/* What an operator is told of chunks on their way out. */
#include <string.h>

#include "broker/state/storage_private.h"
#include "common/hash/digest.h"
#include "msgs/check.h"

#define PREFIX_LEAST 8 /* digits that may name a chunk */

/* In log time, as leaders judge. */
static void put_times (tables_t *tables, const job_t *job, const copykey_t *key,
                       const chunk_facts_t *facts, Dfs__ReclaimChunk *out)
{
    uint64_t since = namespace_chunk_since (tables->ns, key, facts);
    uint64_t now = job->log_time;

    if (since == 0)
        return;
    message_set (out, since_ago_ns, now > since ? now - since : 0);
    out->has_drop_in_ns = facts->condemned > 0;
    if (out->has_drop_in_ns && out->since_ago_ns < job->grace_ns)
        out->drop_in_ns = job->grace_ns - out->since_ago_ns;
}

static Dfs__ReclaimChunk *explain (tables_t *tables, const job_t *job,
                                   const copykey_t *key, dfs_error_t *err)
{
    arena_t *arena = job->out;
    Dfs__ReclaimChunk *out = message_new (arena, reclaim_chunk);
    copykey_t *kept = arena_need (arena, sizeof *kept);
    location_t found[LOCATIONS_MAX];
    chunk_facts_t facts;

    int rc = namespace_chunk (tables->ns, key, &facts, err);
    int n = rc < 0 ? rc : locations_find (tables->locations, key, found, err);
    if (n < 0)
        return NULL;
    *kept = *key;
    out->key = message_new (arena, copy_key);
    check_put_copykey (kept, out->key);
    out->recorded = rc == 1;
    out->refs = facts.refs;
    out->length = n > 0 ? found[0].length : facts.length;
    message_set (out, freed, facts.freed);
    message_set (out, condemned, facts.condemned);
    put_times (tables, job, key, &facts, out);
    for (int i = 0; i < n; i++) {
        Dfs__ReclaimCopy *copy =
            message_add (arena, out, copies, message_new (arena, reclaim_copy));

        copy->worker = found[i].worker;
        copy->birth = found[i].birth;
        message_set (copy, damaged, found[i].damaged);
        message_set (copy, dropped, lookup_is_dropped (tables, key, &found[i]));
        message_tell (copy, part, found[i].part);
    }
    return out;
}

/* The one chunk whose digest begins with the hexadecimal digits in TEXT. */
static int find_chunk (tables_t *tables, const char *text, copykey_t *key,
                       dfs_error_t *err)
{
    char least[65] = "", most[65] = "";
    uint8_t from[32], to[32];
    copykey_t found[2 + 2];
    size_t n = strlen (text);

    if (n < PREFIX_LEAST || n > 64)
        return fail (err, DFS_EINVAL,
                     "a chunk ID must have %d to 64 hexadecimal digits", PREFIX_LEAST);
    memset (least, '0', 64);
    memset (most, 'f', 64);
    memcpy (least, text, n);
    memcpy (most, text, n);
    if (digest_unhex (least, from, 32) < 0 || digest_unhex (most, to, 32) < 0)
        return fail (err, DFS_EINVAL, "%.64s is not a chunk ID: it must be hexadecimal",
                     text);
    int known = namespace_chunks_between (tables->ns, from, to, found, 2, err);
    int stored = known < 0 ? known
                           : locations_between (tables->locations, from, to,
                                                found + known, 2, err);
    if (stored < 0)
        return stored;
    if (known + stored == 0)
        return fail (err, DFS_ENOENT, "no chunk ID starts with %s", text);
    for (int i = 1; i < known + stored; i++)
        if (copykey_cmp (&found[0], &found[i]) != 0)
            return fail (err, DFS_EINVAL,
                         "more than one chunk ID starts with %s: give more digits",
                         text);
    *key = found[0];
    return DFS_OK;
}

int lookup_explain (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    const Dfs__Admin *ask = job->env->admin;
    Dfs__AdminReply *reply = out;
    size_t n = ask->n_keys > 0 ? ask->n_keys : ask->chunk != NULL;

    for (size_t i = 0; i < n; i++) {
        copykey_t key;
        Dfs__ReclaimChunk *chunk = NULL;

        if ((ask->n_keys > 0 ? check_copykey (ask->keys[i], &key, err)
                             : find_chunk (tables, ask->chunk, &key, err)) == DFS_OK)
            chunk = explain (tables, job, &key, err);
        if (!chunk)
            return err->code;
        message_add (job->out, reply, chunks, chunk);
    }
    return DFS_OK;
}
