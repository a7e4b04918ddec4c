/* SPDX-License-Identifier: MPL-2.0 */
/* First pass of fsck: references are tallied, and their targets must be there. */
#include <inttypes.h>
#include <string.h>

#include "broker/namespace/content/extent.h"
#include "broker/namespace/content/page.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/fsck/fsck_checks.h"
#include "broker/namespace/history/past.h"
#include "broker/namespace/records/inode.h"
#include "msgs/path.h"

static bool exists (fsck_t *f, enum table table, const void *key, size_t len)
{
    const void *value;
    size_t size;
    return table_fetch (&f->view, table, key, len, &value, &size, NULL) > 0;
}

static void tally_page (fsck_t *f, const char *what, uint64_t owner, uint64_t page)
{
    uint8_t key[KEY_MAX];
    if (page == 0)
        return;
    key_id (key, page);
    if (!exists (f, T_PAGE, key, 8))
        fsck_fault (f, "%s %" PRIu64 ": page %" PRIu64 " is missing", what, owner,
                    page);
    tally_add (f->map, TALLY_PAGE, key, 8, 1);
}

static void tally_dentry (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    const Dfs__RecDentry *dentry = rec;
    uint8_t id[KEY_MAX];
    char name[1100];
    if (len <= 8 || len > 8 + NAME_MAX_LEN) {
        fsck_fault (f, "dentry: a key has an invalid length of %zu bytes", len);
        return;
    }
    path_escape (key + 8, len - 8, name, sizeof name);
    uint64_t parent = get_be64 (key);
    key_id (id, dentry->inode);
    tally_add (f->map, TALLY_LINK, id, 8, 1);
    if (dentry->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        tally_add (f->map, TALLY_SUBDIR, key, 8, 1);
    if (dentry->since > f->applied)
        fsck_fault (f,
                    "dentry %" PRIu64 "/%s: is newer than the last applied log entry",
                    parent, name);
    if (!exists (f, T_INODE, key, 8))
        fsck_fault (f, "dentry %" PRIu64 "/%s: its directory is missing", parent, name);
    arena_reset (f->scratch);
    Dfs__RecInode *inode;
    if (inode_read (&f->view, f->scratch, dentry->inode, &inode, NULL) <= 0)
        fsck_fault (f, "dentry %" PRIu64 "/%s: inode %" PRIu64 " is missing", parent,
                    name, dentry->inode);
    else if (inode->type != dentry->type)
        fsck_fault (
            f, "dentry %" PRIu64 "/%s: inode %" PRIu64 " has a different file type",
            parent, name, dentry->inode);
    else if (inode->type == DFS__FILE_TYPE__FILE_DIRECTORY && inode->parent != parent)
        fsck_fault (f,
                    "inode %" PRIu64 ": found in directory %" PRIu64
                    ", but its recorded parent differs",
                    dentry->inode, parent);
}

static void tally_inode (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    const Dfs__RecInode *inode = rec;
    if (len == 8)
        tally_page (f, "inode", get_be64 (key), inode->root);
    else
        fsck_fault (f, "inode: a key has an invalid length of %zu bytes", len);
}

static void tally_past_inode (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    const Dfs__RecInode *inode = rec;
    f->counted[C_PAST]++;
    if (len != 16) {
        fsck_fault (f, "past_inode: a key has an invalid length of %zu bytes", len);
        return;
    }
    tally_page (f, "past inode", get_be64 (key), inode->root);
    if (inode->since >= ~get_be64 (key + 8))
        fsck_fault (f, "past inode %" PRIu64 ": the version ends before it begins",
                    get_be64 (key));
}

static void tally_past_dentry (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    const Dfs__RecDentry *dentry = rec;
    f->counted[C_PAST]++;
    if (len < 8 + 1 + 1 + 8 || key[len - 9] != 0)
        fsck_fault (f, "past_dentry: a key of %zu bytes is malformed", len);
    else if (dentry->since >= ~get_be64 (key + len - 8))
        fsck_fault (f, "past dentry in %" PRIu64 ": the version ends before it begins",
                    get_be64 (key));
}

/* Turns a key of the log into that of the record it stands for. */
static void tally_past_log (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    const Dfs__RecPast *past = rec;
    past_row_t row;
    uint8_t name[KEY_MAX];
    if (!past_row (key, len, &row)) {
        fsck_fault (f, "past_log: a key is malformed");
        return;
    }
    uint64_t index = get_be64 (key);
    size_t n = len - 9;
    memcpy (name, key + 9, n);
    if (key[8] == T_PAST_DENTRY)
        name[n++] = 0;
    put64 (name + n, ~index);
    if (!exists (f, (enum table)key[8], name, n + 8))
        fsck_fault (f,
                    "past_log: the record replaced by log entry %" PRIu64 " is missing",
                    index);
    if (tally_get (f->map, TALLY_PAST, name, n + 8))
        fsck_fault (
            f, "past_log: the record replaced by log entry %" PRIu64 " is listed twice",
            index);
    tally_add (f->map, TALLY_PAST, name, n + 8, 1);
    if (index > f->applied ||
        (past->time_ns > f->counters[C_TIME] && !f->counters[C_TRIAL_END]) ||
        past->running_ns > f->counters[C_RUNNING])
        fsck_fault (f,
                    "past_log: the index or time of entry %" PRIu64
                    " is later than the last applied log entry",
                    index);
}

static void tally_due (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    f->counted[C_HISTORY_BYTES] += ((const Dfs__RecPast *)rec)->bytes;
    if (len > 4)
        tally_past_log (f, key + 4, len - 4, rec);
    else
        fsck_fault (f, "due: a key is malformed");
}

/* A snapshot that sees the record has it, or a job is at it. */
static void tally_kept (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    MDB_val k, v;
    if (len <= 16) {
        fsck_fault (f, "kept: a key is malformed");
        return;
    }
    uint64_t index = get_be64 (key);
    f->counted[C_KEPT_BYTES] += ((const Dfs__RecPast *)rec)->bytes;
    tally_past_log (f, key + 8, len - 8, rec);
    if (index >= get_be64 (key + 8))
        fsck_fault (f,
                    "kept: the snapshot at version %" PRIu64
                    " retains a record that had already been replaced",
                    index);
    if (f->counters[C_JOBS] == 0 &&
        (table_seek (&f->view, T_SNAPSHOT, key, 8, &k, &v, NULL) <= 0 ||
         get_be64 (k.mv_data) != index))
        fsck_fault (f,
                    "kept: a record is retained for a snapshot at version %" PRIu64
                    ", which does not exist",
                    index);
}

/* A restore is under way, or a job takes them away. */
static void check_copied (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    (void)rec;
    if (len != 16 || f->counters[C_JOBS] == 0)
        fsck_fault (
            f, "copied: a record for inode %" PRIu64 " is left over from a restore",
            get_be64 (key));
}

static void check_moment (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    const void *value;
    size_t size;
    (void)rec;
    if (len != 8 ||
        table_fetch (&f->view, T_MOMENT, key, len, &value, &size, NULL) <= 0 ||
        size != 8) {
        fsck_fault (f, "moment: a record is malformed");
        return;
    }
    uint64_t index = get_be64 (value);
    if (index <= f->last_moment || index > f->applied)
        fsck_fault (f, "moment %" PRIu64 ": log entry %" PRIu64 " is out of order",
                    get_be64 (key), index);
    f->last_moment = index;
}

static void tally_upload (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    (void)rec;
    f->counted[C_UPLOADS]++;
    if (len != 16 || !exists (f, T_SESSION, key, 8))
        if (len != 16 || get_be64 (key) != 0)
            fsck_fault (f, "upload: the session of an upload is missing");
}

static void tally_staged (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    const Dfs__RecStaged *row = rec;
    Dfs__RecUpload *upload;
    arena_reset (f->scratch);
    if (len != 20 ||
        table_read (&f->view, T_UPLOAD, key, 16, &dfs__rec_upload__descriptor,
                    f->scratch, &upload, NULL) <= 0)
        fsck_fault (f, "staged page %" PRIu64 ": its upload is missing", row->page);
    else if (!upload->committed)
        tally_page (f, "staged page of upload", get_be64 (key + 8), row->page);
}

static void tally_content (fsck_t *f, uint64_t page, const Dfs__RecPage *rec,
                           const Dfs__RecExtent *e)
{
    uint8_t key[COPYKEY_LEN + 4];
    if (extent_kind (e) == DFS__EXTENT_KIND__EXTENT_HOLE)
        return;
    if (!e->has_digest || e->digest.len != 32) {
        fsck_fault (f, "page %" PRIu64 ": an extent has no digest", page);
        return;
    }
    char hex[65];
    digest_hex (e->digest.data, 32, hex);
    if (extent_kind (e) == DFS__EXTENT_KIND__EXTENT_INLINE) {
        tally_add (f->map, TALLY_INLINE, e->digest.data, 32, 1);
        if (!exists (f, T_INLINE, e->digest.data, 32))
            fsck_fault (f, "page %" PRIu64 ": inline content %s is missing", page, hex);
        return;
    }
    copykey_t copy = {.domain = e->domain};
    memcpy (copy.digest, e->digest.data, 32);
    copykey_pack (&copy, key);
    put32 (key + COPYKEY_LEN, rec->policy);
    tally_add (f->map, TALLY_CHUNK, key, sizeof key, 1);
    Dfs__RecChunk *chunk;
    arena_reset (f->scratch);
    if (table_read (&f->view, T_CHUNK, key, COPYKEY_LEN, &dfs__rec_chunk__descriptor,
                    f->scratch, &chunk, NULL) <= 0)
        fsck_fault (f, "page %" PRIu64 ": chunk %s is missing", page, hex);
    else if (chunk->length != extent_chunk_length (e))
        fsck_fault (
            f, "page %" PRIu64 ": the length of chunk %s differs from its chunk record",
            page, hex);
}

/* What is below child PART, as an index page says it; of a leaf it may be a part. */
static bool is_child (fsck_t *f, const branch_t *part, uint32_t level)
{
    Dfs__RecPage *child;
    leaf_t leaf;
    arena_reset (f->scratch);
    if (page_read (&f->view, f->scratch, part->page, &child, NULL) < 0)
        return true; /* is told of elsewhere */
    branch_t found = page_whole (part->page, child);
    if (part->skip > found.length || part->length > found.length - part->skip ||
        child->level + 1 != level)
        return false;
    if (child->level == 0 && part->length < found.length &&
        page_part (&f->view, f->scratch, part, &leaf, NULL) == 0) {
        found.length = part->length;
        found.count = leaf.n;
    }
    return part->length == found.length && part->count == found.count;
}

static void tally_children (fsck_t *f, uint64_t id, const Dfs__RecPage *page)
{
    for (size_t i = 0; i < page->n_child; i++) {
        tally_page (f, "page", id, page->child[i]);
        if (i >= page->n_length || i >= page->n_count)
            continue;
        branch_t part = page_branch (page, i);
        if (!is_child (f, &part, page->level))
            fsck_fault (
                f,
                "page %" PRIu64 ": child page %" PRIu64
                " does not match the level, length or extent count recorded for it",
                id, page->child[i]);
    }
}

static void tally_one_page (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    const Dfs__RecPage *page = rec;
    f->counted[C_PAGES]++;
    if (len != 8) {
        fsck_fault (f, "page: a key has an invalid length of %zu bytes", len);
        return;
    }
    uint64_t id = get_be64 (key);
    if (id >= f->counters[C_NEXT_PAGE])
        fsck_fault (f, "page %" PRIu64 ": its number is not allocated yet", id);
    if (!exists (f, T_REAP, key, 8))
        tally_children (f, id, page);
    else
        for (size_t i = 0; i < page->n_child; i++)
            tally_page (f, "page", id, page->child[i]);
    for (size_t i = 0; i < page->n_extents; i++)
        tally_content (f, id, page, page->extents[i]);
}

int fsck_tally_all (fsck_t *f)
{
    int rc = fsck_each (f, T_DENTRY, &dfs__rec_dentry__descriptor, tally_dentry);
    if (rc == 0)
        rc = fsck_each (f, T_INODE, &dfs__rec_inode__descriptor, tally_inode);
    if (rc == 0)
        rc = fsck_each (f, T_PAST_INODE, &dfs__rec_inode__descriptor, tally_past_inode);
    if (rc == 0)
        rc = fsck_each (f, T_PAST_DENTRY, &dfs__rec_dentry__descriptor,
                        tally_past_dentry);
    if (rc == 0)
        rc = fsck_each (f, T_PAST_LOG, &dfs__rec_past__descriptor, tally_past_log);
    if (rc == 0)
        rc = fsck_each (f, T_DUE, &dfs__rec_past__descriptor, tally_due);
    if (rc == 0)
        rc = fsck_each (f, T_KEPT, &dfs__rec_past__descriptor, tally_kept);
    if (rc == 0)
        rc = fsck_each (f, T_MOMENT, NULL, check_moment);
    if (rc == 0)
        rc = fsck_each (f, T_COPIED, NULL, check_copied);
    if (rc == 0)
        rc = fsck_each (f, T_UPLOAD, &dfs__rec_upload__descriptor, tally_upload);
    if (rc == 0)
        rc = fsck_each (f, T_STAGED, &dfs__rec_staged__descriptor, tally_staged);
    if (rc == 0)
        rc = fsck_each (f, T_PAGE, &dfs__rec_page__descriptor, tally_one_page);
    return rc;
}
