/* SPDX-License-Identifier: MPL-2.0 */
/* Expands the constant columns of operation_table.h, and the columns `content` and
 * `cost`. */
#include "msgs/operation.h"

#include <string.h>

#define ROW(NAME, field, level, sender, check, admit, content, cost, need, transfer,   \
            locks, catalog, apply, audit)                                              \
    {DFS__OP__OP_##NAME, #field, level, sender, transfer, locks, catalog},
const operation_t operations[] = {OPERATION_TABLE (ROW)};
const size_t n_operations = sizeof operations / sizeof operations[0];

#define POSITION(NAME, ...) ROW_##NAME,
enum { OPERATION_TABLE (POSITION) };

/* This switch has no default, so the build fails for an operation without a row. */
#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Wswitch"
const operation_t *operation_of (const Dfs__Op *op)
{
#define FIND(NAME, ...)                                                                \
    case DFS__OP__OP_##NAME:                                                           \
        return &operations[ROW_##NAME];
    switch (op->op_case) {
        OPERATION_TABLE (FIND)
    case DFS__OP__OP__NOT_SET:
    case _DFS__OP__OP__CASE_IS_INT_SIZE:
        break;
    }
    return NULL;
}
#pragma GCC diagnostic pop

/* --- content --- */

uint64_t inline_data_bytes (Dfs__InlineData *const *list, size_t n)
{
    uint64_t bytes = 0;

    for (size_t i = 0; i < n; i++)
        bytes += list[i]->data.len;
    return bytes;
}

const Dfs__InlineData *inline_data_find (Dfs__InlineData *const *list, size_t n,
                                         const uint8_t digest[32])
{
    for (size_t i = 0; i < n; i++)
        if (list[i]->digest.len == 32 && memcmp (list[i]->digest.data, digest, 32) == 0)
            return list[i];
    return NULL;
}

const Dfs__Extent *content_extent (const operation_content_t *content, size_t position)
{
    for (size_t i = 0; i < content->n_ranges; i++) {
        if (position < content->ranges[i]->n_extents)
            return content->ranges[i]->extents[position];
        position -= content->ranges[i]->n_extents;
    }
    return position < content->n_extents ? content->extents[position] : NULL;
}

static operation_content_t content_none (const void *body)
{
    (void)body;
    return (operation_content_t){.n_extents = 0};
}

static operation_content_t content_commit (const Dfs__OpCommit *commit)
{
    return (operation_content_t){
        .extents = commit->extents,
        .n_extents = commit->n_extents,
        .data = commit->inline_,
        .n_data = commit->n_inline_,
        .inline_bytes = inline_data_bytes (commit->inline_, commit->n_inline_),
        .policy = commit->placed_policy ? commit->placed_policy : commit->policy,
        .upload = commit->upload,
        .needs_key =
            commit->n_inline_ > 0 || !commit->imported || !commit->imported->marker,
        .key_checked = commit->key != NULL,
        .encrypted = commit->key && commit->key->id};
}

static operation_content_t content_stage (const Dfs__OpStage *stage)
{
    return (operation_content_t){
        .extents = stage->extents,
        .n_extents = stage->n_extents,
        .data = stage->inline_,
        .n_data = stage->n_inline_,
        .inline_bytes = inline_data_bytes (stage->inline_, stage->n_inline_),
        .policy = stage->policy,
        .needs_key = true,
        .key_checked = stage->key != NULL,
        .encrypted = stage->key && stage->key->id};
}

/* A client knows the key of a file that it has opened. */
static operation_content_t content_write (const Dfs__OpWrite *write)
{
    return (operation_content_t){
        .ranges = write->ranges,
        .n_ranges = write->n_ranges,
        .data = write->inline_,
        .n_data = write->n_inline_,
        .inline_bytes = inline_data_bytes (write->inline_, write->n_inline_),
        .policy = write->placed_policy,
        .needs_key = write->n_inline_ > 0,
        .key_checked = true,
        .encrypted = write->key != NULL};
}

static operation_content_t content_upload (const Dfs__OpUploadDrop *drop)
{
    return (operation_content_t){.upload = drop->upload};
}

operation_content_t operation_content (const Dfs__Op *op)
{
#define CONTENT(NAME, field, level, sender, check, admit, content, ...)                \
    case DFS__OP__OP_##NAME:                                                           \
        return content (op->field);
    switch (op->op_case) {
        OPERATION_TABLE (CONTENT)
    default:
        return content_none (NULL);
    }
}

/* --- cost --- */

#define cost_request(body) ((operation_cost_t){.requests = 1})
#define cost_removal(body) ((operation_cost_t){.requests = 1, .frees = true})
#define cost_release(body) ((operation_cost_t){.frees = true})
#define cost_exempt(body)  ((operation_cost_t){.requests = 0})

static operation_cost_t cost_lock (const Dfs__OpLock *request)
{
    return request->lock->type == DFS__LOCK_TYPE__LOCK_NONE ? cost_release (request)
                                                            : cost_request (request);
}

operation_cost_t operation_cost (const Dfs__Op *op)
{
#define COST(NAME, field, level, sender, check, admit, content, cost, ...)             \
    case DFS__OP__OP_##NAME:                                                           \
        return cost (op->field);
    switch (op->op_case) {
        OPERATION_TABLE (COST)
    default:
        return cost_request (NULL);
    }
}

bool operation_may_be_tentative (const Dfs__Op *op)
{
    switch (op->op_case) {
    case DFS__OP__OP_COMMIT:
    case DFS__OP__OP_STAGE:
    case DFS__OP__OP_OFFLOADED:
    case DFS__OP__OP_WRITE:
    case DFS__OP__OP_MAKE:
    case DFS__OP__OP_MKDIR:
    case DFS__OP__OP_SYMLINK:
    case DFS__OP__OP_LINK:
    case DFS__OP__OP_CLONE:
    case DFS__OP__OP_RENAME:
    case DFS__OP__OP_RMDIR:
    case DFS__OP__OP_UNLINK:
    case DFS__OP__OP_SETATTR:
    case DFS__OP__OP_RELEASE:
    case DFS__OP__OP_LOCK:
        return true;
    default:
        return false;
    }
}
