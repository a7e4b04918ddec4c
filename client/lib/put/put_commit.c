/* SPDX-License-Identifier: MPL-2.0 */
/* Extent lists of a put: filled in file order while chunks are still on their way,
 * staged page by page when long, committed when all is durable. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/internal.h"
#include "client/lib/keys/plain_xattrs.h"
#include "client/lib/put/put.h"
#include "client/lib/util/version_info.h"
#include "common/rng.h"
#include "msgs/transport/envelope.h"

static void stage_build (change_t *change, arena_t *arena, Dfs__Op *op);
static void stage_done (change_t *change, int code, const Dfs__OpResult *result,
                        const dfs_error_t *err);

static put_page_t *new_page (put_file_t *file)
{
    put_page_t *page = calloc (1, sizeof *page);
    assert (page);
    page->file = file;
    page->number = file->next_page++;
    page->index = UINT64_MAX;
    TAILQ_INSERT_TAIL (&file->pages, page, link);
    file->n_pages++;
    return page;
}

void put_page_free (put_page_t *page)
{
    changes_drop (page->file->put->dfs->changes, &page->change);
    TAILQ_REMOVE (&page->file->pages, page, link);
    page->file->n_pages--;
    free (page->extents);
    free (page);
}

put_page_t *put_page_extent (put_file_t *file, uint64_t offset, uint64_t length,
                             bool hole)
{
    put_page_t *page = TAILQ_LAST (&file->pages, page_queue);

    if (!page || page->n == PUT_PAGE)
        page = new_page (file);
    if (page->n == page->cap) {
        page->cap = page->cap ? page->cap * 4 : 1;
        if (page->cap > PUT_PAGE)
            page->cap = PUT_PAGE;
        page->extents = realloc (page->extents, page->cap * sizeof *page->extents);
        assert (page->extents);
    }
    page->extents[page->n++] = (extent_t){
        .offset = offset, .length = length, .kind = hole ? EXTENT_HOLE : EXTENT_CHUNK};
    if (!hole)
        page->open++;
    return page;
}

static Dfs__Extent **build_extents (const put_page_t *page, arena_t *arena)
{
    Dfs__Extent **list = arena_need (arena, (page->n + 1) * sizeof *list);
    Dfs__Extent *extents = arena_need (arena, (page->n + 1) * sizeof *extents);
    Dfs__Encryption *encryptions =
        arena_need (arena, (page->n + 1) * sizeof *encryptions);

    for (size_t i = 0; i < page->n; i++) {
        list[i] = &extents[i];
        extent_describe (&page->extents[i], page->extents[i].offset, list[i],
                         &encryptions[i]);
    }
    return list;
}

static Dfs__KeyUse *build_key (const put_file_t *file, arena_t *arena)
{
    return write_key_describe (file->key, arena_need (arena, sizeof (Dfs__KeyUse)));
}

static void stage_build (change_t *change, arena_t *arena, Dfs__Op *op)
{
    put_page_t *page = (put_page_t *)change;
    Dfs__OpStage *stage = arena_alloc (arena, sizeof *stage);

    assert (stage);
    dfs__op_stage__init (stage);
    stage->upload = page->file->upload;
    stage->page = page->number;
    stage->extents = build_extents (page, arena);
    stage->key = build_key (page->file, arena);
    stage->n_extents = page->n;
    stage->has_placed_index = page->index != UINT64_MAX;
    stage->placed_index = page->index;
    stage->has_policy = page->file->policy.id != 0;
    stage->policy = page->file->policy.id;
    op->op_case = DFS__OP__OP_STAGE;
    op->stage = stage;
}

void put_commit_init (Dfs__OpCommit *commit, const char *dest,
                      const dfs_put_item_t *item, const dfs_put_options_t *options,
                      uint32_t mode, uint64_t mtime_ns)
{
    int flags = options->flags ? options->flags : DFS_PUT_CREATE | DFS_PUT_REPLACE;

    dfs__op_commit__init (commit);
    commit->path.data = (uint8_t *)(uintptr_t)dest;
    commit->path.len = strlen (dest);
    commit->has_create = commit->has_replace = commit->has_append = true;
    commit->create = (flags & DFS_PUT_CREATE) != 0;
    commit->replace = (flags & DFS_PUT_REPLACE) != 0;
    commit->append = (flags & DFS_PUT_APPEND) != 0;
    commit->has_make_parents = true;
    commit->make_parents = (flags & DFS_PUT_PARENTS) != 0;
    commit->has_object = commit->object = (flags & DFS_PUT_OBJECT) != 0;
    commit->has_expected_version = item->if_version != 0;
    commit->expected_version = item->if_version;
    commit->mtime_ns = item->mtime_ns != UINT64_MAX ? item->mtime_ns : mtime_ns;
    commit->has_mtime_ns = commit->mtime_ns != UINT64_MAX;
    commit->has_policy = options->policy != 0;
    commit->policy = options->policy;
    if (item->mode != UINT32_MAX)
        mode = item->mode;
    commit->mode = mode & 07777;
    message_tell (commit, masked_bits, MODE_MASKED_BITS (mode));
    commit->has_keep_mode = commit->keep_mode = (mode & DFS_MODE_IF_NEW) != 0;
    /* A request without a mode means the same, also below format level 3. */
    commit->has_mode = !commit->keep_mode || commit->mode != 0644;
}

static void commit_build (change_t *change, arena_t *arena, Dfs__Op *op)
{
    put_file_t *file = (put_file_t *)((char *)change - offsetof (put_file_t, change));
    put_page_t *page = TAILQ_LAST (&file->pages, page_queue);
    Dfs__OpCommit *commit = arena_alloc (arena, sizeof *commit);
    const put_task_t *task = file->task;
    const dfs_put_options_t *options = file->put->options;
    const bool has_own = file->source.inode && !file->source.stream &&
                         !(options->flags & DFS_PUT_APPEND);

    assert (commit);
    put_commit_init (commit, task->dest, task->item, options,
                     file->source.mode | (has_own ? 0 : DFS_MODE_IF_NEW),
                     file->source.mtime_ns);
    commit->size = file->source.size;
    commit->key = build_key (file, arena);
    commit->has_upload = file->upload != 0;
    commit->upload = file->upload;
    commit->has_placed_policy = file->policy.id != 0;
    commit->placed_policy = file->policy.id;
    message_tell (commit, new_inode, task->new_inode);
    if (task->version) {
        commit->lock = task->version->lock;
        commit->imported = task->version->imported;
        commit->has_event = (commit->event = task->version->event) != 0;
    }
    const Dfs__OpSetattr *set = task->attributes;
    if (set && (set->n_xattrs > 0 || set->has_uid || set->has_gid ||
                (set->has_mode && !(set->mode & MODE_SET_ID))))
        commit->set = task->plain_attributes
                          ? plain_xattrs_encrypt (task->attributes, file->key, arena)
                          : task->attributes;
    if (!page)
        return (void)(op->op_case = DFS__OP__OP_COMMIT, op->commit = commit);
    commit->extents = build_extents (page, arena);
    commit->n_extents = page->n;
    commit->has_placed_index = page->index != UINT64_MAX;
    commit->placed_index = page->index;
    if (file->inline_data) {
        Dfs__InlineData *data = arena_alloc (arena, sizeof *data);
        commit->inline_ = arena_alloc (arena, sizeof *commit->inline_);
        assert (data && commit->inline_);
        dfs__inline_data__init (data);
        data->digest = commit->extents[0]->digest;
        data->data.data = file->inline_data;
        data->data.len = page->extents[0].chunk_length;
        commit->inline_[0] = data;
        commit->n_inline_ = 1;
        message_tell (commit->extents[0], carried, task->placement.carried > 0);
    }
    op->op_case = DFS__OP__OP_COMMIT;
    op->commit = commit;
}

/* Chunks of PAGE were condemned since they were placed: the whole page is placed again,
 * so that one index stands for all of it; only what is gone will be sent. */
static bool place_again (put_page_t *page, const Dfs__OpResult *result)
{
    put_file_t *file = page->file;

    if (!result || result->n_missing == 0 || file->inline_data)
        return false;
    page->index = UINT64_MAX;
    for (size_t i = 0; i < page->n; i++) {
        if (page->extents[i].kind == EXTENT_HOLE)
            continue;
        page->open++;
        file->put->progress.bytes -= page->extents[i].length;
        put_chunk_of_extent (page, i);
    }
    return true;
}

/* Returns true if the refusal of PAGE, or of the commit that ends with it, is being
 * repaired in this run. A new policy or key needs a new run (put_again.c). */
static bool recover (put_page_t *page, int code, const Dfs__OpResult *result)
{
    put_file_t *file = page->file;

    if (code == DFS_EPOLICY)
        return false;
    enum put_remedy remedy =
        carry_release (file->put->dfs, &file->task->placement, code)
            ? PUT_REMEDY_NO_INLINE
            : put_recover (&file->task->placement, code,
                           page->extents[0].kind == EXTENT_INLINE);
    if (remedy == PUT_REMEDY_NO_INLINE)
        put_inline_refused (file);
    return remedy == PUT_REMEDY_NO_INLINE ||
           (remedy == PUT_REMEDY_STORE_AGAIN && place_again (page, result));
}

static void stage_done (change_t *change, int code, const Dfs__OpResult *result,
                        const dfs_error_t *err)
{
    put_page_t *page = (put_page_t *)change;
    put_file_t *file = page->file;

    file->stages--;
    op_progress (&file->put->op);
    if (code == 0) {
        page->state = PAGE_STAGED;
        file->task->placement.missing_retries = 0;
        free (page->extents);
        page->extents = NULL;
        put_page_free (page);
    } else if (recover (page, code, result))
        page->state = PAGE_OPEN;
    else
        put_file_failed (file, code, err->text);
    put_file_step (file);
}

static void drop_build (change_t *change, arena_t *arena, Dfs__Op *op)
{
    put_file_t *file = (put_file_t *)((char *)change - offsetof (put_file_t, change));
    Dfs__OpUploadDrop *drop = arena_alloc (arena, sizeof *drop);

    assert (drop);
    dfs__op_upload_drop__init (drop);
    drop->upload = file->upload;
    op->op_case = DFS__OP__OP_UPLOAD_DROP;
    op->upload_drop = drop;
}

static void drop_done (change_t *change, int code, const Dfs__OpResult *result,
                       const dfs_error_t *err)
{
    put_file_t *file = (put_file_t *)((char *)change - offsetof (put_file_t, change));

    (void)code;
    (void)result;
    (void)err;
    file->upload = 0;
    file->committing = false;
    put_file_step (file);
}

/* The broker accepts a wrong guess that has enough replicas, so each run checks one. */
static bool checks_policy (const put_file_t *file)
{
    return file->task->guessed && file->task == file->put->tasks[0];
}

static void commit_done (change_t *change, int code, const Dfs__OpResult *result,
                         const dfs_error_t *err)
{
    put_file_t *file = (put_file_t *)((char *)change - offsetof (put_file_t, change));
    put_page_t *page = TAILQ_LAST (&file->pages, page_queue);

    file->committing = false;
    if (code == 0 && result) {
        if (file->task->placement.carried)
            file->copies = file->policy.replicas;
        file->task->item->version = result->version;
        file->task->item->size = result->has_size ? result->size : file->source.size;
        file->task->item->copies = file->copies != UINT32_MAX
                                       ? file->copies
                                       : conn_facts (file->put->dfs->conn)->replicas;
        file->task->item->wanted = file->policy.replicas;
        if (file->task->version)
            version_info_of_result (result, &file->task->version->info);
        file->finished = true;
        file->upload = 0;
        if (result->attr && checks_policy (file) &&
            result->attr->policy != conn_facts (file->put->dfs->conn)->policy)
            client_ask_policies (file->put->dfs);
    } else if (!page || !recover (page, code, result))
        put_file_refused (file, code, err);
    put_file_step (file);
}

static void commit (put_file_t *file)
{
    const put_page_t *page = TAILQ_FIRST (&file->pages);
    put_content_t *content = file->task->content;

    if (content) { /* the caller commits it */
        content->extent = page->extents[0];
        content->index = page->index;
        content->stored = page->index > 0;
        file->finished = true;
        return;
    }
    file->committing = true;
    file->change.attr = checks_policy (file) || file->task->version;
    file->change.build = commit_build;
    file->change.done = commit_done;
    changes_add (file->put->dfs->changes, &file->put->op, &file->change);
}

void put_commit_step (put_file_t *file)
{
    put_page_t *page, *last = TAILQ_LAST (&file->pages, page_queue);

    if (file->committing)
        return;
    if (file->task->code < 0) {
        if (file->upload && file->stages == 0 && file->chunks == 0) {
            file->committing = true;
            file->change.build = drop_build;
            file->change.done = drop_done;
            changes_add (file->put->dfs->changes, &file->put->op, &file->change);
        }
        return;
    }
    TAILQ_FOREACH (page, &file->pages, link)
    {
        if (page == last || page->open > 0)
            break; /* pages are staged in order */
        if (page->state != PAGE_OPEN)
            continue;
        while (!file->upload)
            file->upload = rng_secret_u64 ();
        page->state = PAGE_STAGING;
        page->change.build = stage_build;
        page->change.done = stage_done;
        file->stages++;
        changes_add (file->put->dfs->changes, &file->put->op, &page->change);
    }
    if (!file->ended || file->reading || file->chunks > 0 || file->stages > 0 ||
        file->n_pages > 1)
        return;
    if (file->source.stream)
        file->source.size = file->offset;
    commit (file);
}
