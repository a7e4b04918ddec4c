/* SPDX-License-Identifier: MPL-2.0 */
/* Second pass of fsck: records against what was tallied. */
#include <inttypes.h>
#include <string.h>

#include "broker/namespace/content/extent.h"
#include "broker/namespace/content/holes.h"
#include "broker/namespace/content/page.h"
#include "broker/namespace/content/tree.h"
#include "broker/namespace/content/inline.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/fsck/fsck_checks.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/usage.h"

/* Size, number of extents and tree hash of a file against its pages. */
static void check_content (fsck_t *f, uint64_t id, const Dfs__RecInode *inode)
{
    tree_t tree;
    tree_start (&tree, f->digest, NULL, 0);
    uint64_t size = 0, extents = 0, chunks = 0, holes = 0;
    for (;;) {
        Dfs__RecExtent **list;
        size_t n;
        uint64_t offset;
        arena_reset (f->scratch);
        if (page_extents (&f->view, f->scratch, inode->root, PAGE_BY_NUMBER, extents,
                          TREE_GROUP, &list, &n, &offset, NULL) < 0) {
            fsck_fault (f, "inode %" PRIu64 ": cannot read its extent pages", id);
            return;
        }
        if (n && offset != size)
            fsck_fault (f, "inode %" PRIu64 ": the extents are not contiguous", id);
        tree_add (&tree, list, n);
        for (size_t i = 0; i < n; i++)
            size += list[i]->length;
        extents += n;
        chunks += extents_chunks (list, n);
        holes += holes_count (list, n);
        if (n < TREE_GROUP)
            break;
    }
    if (!inode->has_chunks) /* nobody counts in one that was written in ranges */
        chunks = 0;
    if (size != inode->size || extents != inode->extents || chunks != inode->chunks)
        fsck_fault (f,
                    "inode %" PRIu64 ": %" PRIu64 " bytes in %" PRIu64
                    " extents (%" PRIu64 " chunks) recorded, but %" PRIu64
                    " bytes in %" PRIu64 " extents (%" PRIu64 " chunks) found",
                    id, inode->size, inode->extents, inode->chunks, size, extents,
                    chunks);
    if (inode->hole_bytes > holes)
        fsck_fault (f,
                    "inode %" PRIu64 ": the record counts %" PRIu64
                    " bytes of holes, but the extents have %" PRIu64,
                    id, inode->hole_bytes, holes);
    Dfs__RecInode want = DFS__REC_INODE__INIT;
    if ((!inode->has_chunks && !inode->has_tree && !inode->has_chain) ||
        tree_finish (&tree, f->scratch, &want, NULL) < 0)
        return;
    if (inode->tree.len != 32 || memcmp (inode->tree.data, want.tree.data, 32) != 0 ||
        inode->chain.len != want.chain.len ||
        (want.chain.len && memcmp (inode->chain.data, want.chain.data, 32) != 0))
        fsck_fault (f, "inode %" PRIu64 ": the tree hash does not match the extents",
                    id);
}

static bool is_there (fsck_t *f, enum table table, uint64_t a, uint64_t b)
{
    uint8_t key[KEY_MAX];
    const void *value;
    size_t len;
    return table_fetch (&f->view, table, key, key_pair (key, a, b), &value, &len,
                        NULL) > 0;
}

static bool is_held (fsck_t *f, uint64_t session, uint64_t inode)
{
    return is_there (f, T_HELD, session, inode);
}

static void compare_inode (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    const Dfs__RecInode *inode = rec;
    if (len != 8)
        return;
    uint64_t id = get_be64 (key);
    uint64_t links = tally_get (f->map, TALLY_LINK, key, 8);
    if (id >= f->counters[C_NEXT_INODE] || inode->since > f->applied)
        fsck_fault (f,
                    "inode %" PRIu64 ": its number is not allocated yet, or it is "
                                     "newer than the last applied log entry",
                    id);
    if (inode->type == DFS__FILE_TYPE__FILE_DIRECTORY) {
        f->counted[C_DIRECTORIES]++;
        bool top = id == ROOT_INODE || tally_get (f->map, TALLY_DETACHED, key, 8);
        if (links != !top)
            fsck_fault (f,
                        "inode %" PRIu64
                        ": the directory has the wrong number of names (%" PRIu64 ")",
                        id, links);
        uint64_t subdirs = tally_get (f->map, TALLY_SUBDIR, key, 8);
        /* Who removes a tree does not count in it. */
        if (inode->has_subdirs && inode->subdirs != subdirs && !f->counters[C_JOBS])
            fsck_fault (f,
                        "inode %" PRIu64 ": %u subdirectories recorded, but %" PRIu64
                        " found",
                        id, inode->subdirs, subdirs);
        return;
    }
    if (inode->orphan && !is_held (f, inode->orphan_owner, id))
        fsck_fault (
            f, "inode %" PRIu64 ": the file is deleted, but no session holds it open",
            id);
    if (inode->draft && !is_held (f, inode->draft, id))
        fsck_fault (f, "inode %" PRIu64 ": the file is a draft, but no session holds it",
                    id);
    if (links != inode->nlink)
        fsck_fault (f,
                    "inode %" PRIu64 ": the link count is %u, but %" PRIu64
                    " names were found",
                    id, inode->nlink, links);
    if (inode->type == DFS__FILE_TYPE__FILE_SYMLINK) {
        f->counted[C_SYMLINKS]++;
        return;
    }
    uint32_t owner = usage_owner (inode);
    if (owner) {
        uint8_t user[4];
        put32 (user, owner);
        if (inode->size)
            tally_add (f->map, TALLY_USAGE, user, sizeof user, inode->size);
        tally_add (f->map, TALLY_OWNED, user, sizeof user, 1);
    }
    f->counted[C_FILES]++;
    f->counted[C_BYTES_LOGICAL] += inode->size;
    if (inode->type == DFS__FILE_TYPE__FILE_REGULAR)
        check_content (f, id, inode);
}

/* What a session holds is its own orphan or draft, or is locked by it. */
static void compare_held (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    Dfs__RecInode *inode;
    uint64_t session = get_be64 (key), id = get_be64 (key + 8);
    (void)len;
    (void)rec;
    arena_reset (f->scratch);
    bool owned = inode_read (&f->view, f->scratch, id, &inode, NULL) > 0 &&
                  ((inode->orphan && inode->orphan_owner == session) ||
                  inode->draft == session);
    if (!owned && !is_there (f, T_LOCK, id, session))
        fsck_fault (f,
                    "held: a session holds inode %" PRIu64
                    ", but has neither a lock on it nor kept it open after deletion",
                    id);
}

static void compare_lock (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    const Dfs__RecLocks *locks = rec;
    (void)len;
    if (!locks->n_locks || !is_held (f, get_be64 (key + 8), get_be64 (key)))
        fsck_fault (f,
                    "lock: the lock record of inode %" PRIu64
                    " is empty, or its session does not hold the inode",
                    get_be64 (key));
}

static void compare_past (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    (void)rec;
    if (!tally_get (f->map, TALLY_PAST, key, len))
        fsck_fault (f,
                    "past: a history record of inode %" PRIu64
                    " is missing from the history log",
                    get_be64 (key));
}

static void compare_page (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    (void)rec;
    if (len != 8)
        return;
    uint64_t id = get_be64 (key);
    uint64_t refs, found = tally_get (f->map, TALLY_PAGE, key, 8);
    const void *value;
    size_t size;
    bool reap = table_fetch (&f->view, T_REAP, key, 8, &value, &size, NULL) > 0;
    if (page_refs (&f->view, id, &refs, NULL) < 0)
        return;
    if (reap)
        refs--;
    if (refs != found)
        fsck_fault (f,
                    "page %" PRIu64 ": %" PRIu64 " references recorded, but %" PRIu64
                    " found",
                    id, refs, found);
}

static void compare_page_refs (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    const Dfs__RecCount *count = rec;
    const void *value;
    size_t size;
    if (count->count < 2 ||
        table_fetch (&f->view, T_PAGE, key, len, &value, &size, NULL) <= 0)
        fsck_fault (
            f, "page_refs: a reference count is below 2 or belongs to a missing page");
}

static void compare_reap (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    (void)rec;
    const void *value;
    size_t size;
    if (table_fetch (&f->view, T_PAGE, key, len, &value, &size, NULL) <= 0)
        fsck_fault (f, "reap: a page that is queued for deletion is missing");
}

static void compare_carried (fsck_t *f, const uint8_t *key, const Dfs__RecChunk *chunk,
                             const char *hex)
{
    uint8_t digest[32] = {0};
    const void *data;
    size_t size = 0;

    if (table_fetch (&f->view, T_CARRIED, key, COPYKEY_LEN, &data, &size, NULL) > 0)
        digest_sha256 (data, size, digest);
    if (size != chunk->length || memcmp (digest, key + 4, 32) != 0 || !chunk->n_refs)
        fsck_fault (f, "carried %s: the chunk is missing, corrupt or unreferenced", hex);
    f->counted[C_CARRIED]++;
    f->counted[C_CARRIED_BYTES] += size;
}

static void compare_chunk (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    const Dfs__RecChunk *chunk = rec;
    uint8_t full[COPYKEY_LEN + 4];
    if (len != COPYKEY_LEN || chunk->n_policy != chunk->n_refs) {
        fsck_fault (f, "chunk: a record is malformed");
        return;
    }
    char hex[65];
    digest_hex (key + 4, 32, hex);
    if (chunk->carried)
        compare_carried (f, key, chunk, hex);
    memcpy (full, key, COPYKEY_LEN);
    for (size_t i = 0; i < chunk->n_refs; i++) {
        put32 (full + COPYKEY_LEN, chunk->policy[i]);
        uint64_t found = tally_get (f->map, TALLY_CHUNK, full, sizeof full);
        if (found != chunk->refs[i] || found == 0)
            fsck_fault (f,
                        "chunk %s: %" PRIu64
                        " references under policy %u recorded, but %" PRIu64 " found",
                        hex, chunk->refs[i], chunk->policy[i], found);
        f->counted_refs++;
    }
    if (chunk->n_refs) {
        f->counted[C_CHUNKS]++;
        f->counted[C_CHUNK_BYTES] += chunk->length;
    } else
        f->found_free++;
}

/* A chunk without references stands in exactly one of the lists. */
static void compare_free (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    Dfs__RecChunk *chunk;
    (void)rec;
    arena_reset (f->scratch);
    if (len != 8 + COPYKEY_LEN ||
        table_read (&f->view, T_CHUNK, key + 8, COPYKEY_LEN,
                    &dfs__rec_chunk__descriptor, f->scratch, &chunk, NULL) <= 0 ||
        chunk->n_refs ||
        (chunk->freed != get_be64 (key) && chunk->condemned != get_be64 (key)))
        fsck_fault (f, "free: a chunk listed as unreferenced is missing, is "
                       "referenced, or has a different log index");
    else
        f->counted_free++;
}

static void compare_condemned (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    f->counted[C_CONDEMNED]++;
    compare_free (f, key, len, rec);
}

static void compare_drop (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    (void)key;
    (void)rec;
    f->counted[C_DROPS]++;
    if (len != COPYKEY_LEN + 4)
        fsck_fault (f, "drop: a key has an invalid length of %zu bytes", len);
}

static void compare_inline (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    const Dfs__RecInline *content = rec;
    uint8_t digest[32];
    char hex[65];
    if (len != 32) {
        fsck_fault (f, "inline: a key has an invalid length of %zu bytes", len);
        return;
    }
    digest_hex (key, 32, hex);
    const void *data;
    size_t size;
    if (inline_content (&f->view, content, &data, &size, NULL) <= 0) {
        fsck_fault (f, "inline %s: its slot is missing", hex);
        return;
    }
    f->counted_slots += content->slot != 0;
    digest_sha256 (data, size, digest);
    if (memcmp (digest, key, 32) != 0)
        fsck_fault (f, "inline %s: the content does not match its digest", hex);
    uint64_t found = tally_get (f->map, TALLY_INLINE, key, 32);
    if (found != content->refs)
        fsck_fault (f,
                    "inline %s: %" PRIu64 " references recorded, but %" PRIu64 " found",
                    hex, content->refs, found);
    f->counted[C_INLINE]++;
    f->counted[C_INLINE_BYTES] += size;
}

static void compare_session (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    const Dfs__RecSession *session = rec;
    (void)key;
    (void)len;
    f->counted[C_SESSIONS] += !session->expired;
}

static void compare_request (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    const void *value;
    size_t size;
    (void)rec;
    if (len != 16 ||
        table_fetch (&f->view, T_SESSION, key, 8, &value, &size, NULL) <= 0)
        fsck_fault (f, "request: the session of a stored result is missing");
}

static void compare_job (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    const Dfs__RecJob *job = rec;
    uint8_t id[KEY_MAX];
    (void)key;
    (void)len;
    f->counted[C_JOBS]++;
    if (job->has_root) {
        key_id (id, job->root);
        tally_add (f->map, TALLY_DETACHED, id, 8, 1);
    }
}

int fsck_compare_all (fsck_t *f)
{
    int rc = fsck_each (f, T_JOB, &dfs__rec_job__descriptor, compare_job);
    if (rc == 0)
        rc = fsck_each (f, T_INODE, &dfs__rec_inode__descriptor, compare_inode);
    if (rc == 0)
        rc = fsck_each (f, T_HELD, NULL, compare_held);
    if (rc == 0)
        rc = fsck_each (f, T_LOCK, &dfs__rec_locks__descriptor, compare_lock);
    if (rc == 0)
        rc = fsck_each (f, T_PAST_INODE, NULL, compare_past);
    if (rc == 0)
        rc = fsck_each (f, T_PAST_DENTRY, NULL, compare_past);
    if (rc == 0)
        rc = fsck_each (f, T_PAGE, NULL, compare_page);
    if (rc == 0)
        rc = fsck_each (f, T_PAGE_REFS, &dfs__rec_count__descriptor, compare_page_refs);
    if (rc == 0)
        rc = fsck_each (f, T_REAP, NULL, compare_reap);
    if (rc == 0)
        rc = fsck_each (f, T_CHUNK, &dfs__rec_chunk__descriptor, compare_chunk);
    if (rc == 0 && f->counted_refs != tally_keys (f->map, TALLY_CHUNK))
        fsck_fault (
            f, "chunk: some references to chunks are not counted in any chunk record");
    if (rc == 0)
        rc = fsck_each (f, T_FREE, &dfs__rec_free__descriptor, compare_free);
    if (rc == 0)
        rc = fsck_each (f, T_CONDEMNED, &dfs__rec_free__descriptor, compare_condemned);
    if (rc == 0)
        rc = fsck_each (f, T_DROP, &dfs__rec_drop__descriptor, compare_drop);
    if (rc == 0 && f->counted_free != f->found_free)
        fsck_fault (f,
                    "chunk: %" PRIu64 " chunks have no references, but %" PRIu64
                    " are listed as unreferenced",
                    f->found_free, f->counted_free);
    if (rc == 0)
        rc = fsck_each (f, T_INLINE, &dfs__rec_inline__descriptor, compare_inline);
    if (rc == 0 && f->counted_slots != table_size (&f->view, T_INLINE_DATA))
        fsck_fault (f, "inline_data: some slots belong to no inline content");
    if (rc == 0 && f->counted[C_CARRIED] != table_size (&f->view, T_CARRIED))
        fsck_fault (f, "carried: the rows do not match the chunk records");
    if (rc == 0)
        rc = fsck_each (f, T_SESSION, &dfs__rec_session__descriptor, compare_session);
    if (rc == 0)
        rc = fsck_each (f, T_REQUEST, &dfs__op_result__descriptor, compare_request);
    return rc;
}
