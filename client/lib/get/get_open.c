/* SPDX-License-Identifier: MPL-2.0 */
/* Opening what is fetched: handles, attributes, extents. */
#include <string.h>
#include <sys/param.h>

#include "client/lib/get/get.h"
#include "client/lib/util/attr.h"
#include "common/units.h"
#include "msgs/path.h"

#define OPEN_FLIGHT 4
#define DATA_MIN    (32 * KIB) /* consecutive small reads share one page of extents */

static void take_attr (get_file_t *file, const Dfs__Attr *attr)
{
    const dfs_get_item_t *item = file->item;

    file->size = attr->size;
    file->key_id = attr->key_id;
    file->mode = xattr_set_mode_without_acl (
        &(xattr_set_t){attr->xattrs, attr->n_xattrs}, attr->mode);
    if (file->get->hooks)
        file->stored =
            (archive_attributes_t){.mode = attr->mode,
                                   .uid = attr->has_uid ? attr->uid : ID_NONE,
                                   .gid = attr->has_gid ? attr->gid : ID_NONE,
                                   .mtime_ns = attr->mtime_ns,
                                   .xattrs = xattr_set_from_attr (attr)};
    file->mtime_ns = attr->mtime_ns;
    file->item->version = attr->version;
    file->layout = attr_layout (attr);
    file->begin = item->offset < attr->size ? item->offset : attr->size;
    file->end = item->length < attr->size - file->begin ? file->begin + item->length
                                                        : attr->size;
    file->next = file->begin;
}

static int take_result (get_file_t *file, const Dfs__OpenResult *result,
                        dfs_error_t *err)
{
    if (result->code < 0)
        return fail (err, result->code, "%.400s",
                     result->text ? result->text : dfs_error_text (result->code));
    if (!result->attr || !result->has_handle ||
        result->handle.len > sizeof file->handle)
        return fail (err, DFS_EPROTO, "the broker's reply has no valid file handle");
    if (result->attr->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        return fail (err, DFS_EISDIR, "is a directory");
    if (result->attr->type != DFS__FILE_TYPE__FILE_REGULAR)
        return fail (err, DFS_EINVAL, "is not a regular file");
    if (file->stale && file->layout != attr_layout (result->attr))
        return fail (err, DFS_ESTALE, "the file was replaced while it was being read");
    memcpy (file->handle, result->handle.data, result->handle.len);
    file->handle_len = result->handle.len;
    if (file->stale)
        return 0;
    take_attr (file, result->attr);
    if (dirkeys_accept (file->get->dfs->keys, file->item->source, file->key_id,
                        result->key, err) < 0)
        return err->code;
    return extents_add (&file->extents, result->extents, result->n_extents,
                        result->inline_, result->n_inline_,
                        result->has_more && result->more, err);
}

/* Which kind of thing is written to; the first look at a local problem. */
static void opened (get_file_t *file, const Dfs__OpenResult *result)
{
    dfs_error_t err = {0};

    file->get->opened_items++;
    if (take_result (file, result, &err) < 0 ||
        (file->target.kind != TARGET_MEMORY &&
         target_init (&file->target, file->item->dest, file->item->fd, &err) < 0))
        get_file_failed (file, err.code, err.text);
    else
        file->get->progress.bytes_total += file->end - file->begin;
    file->target.hooks = file->get->hooks;
    if (file->get->hooks && file->get->hooks->sets_attributes)
        file->target.stored = &file->stored;
    get_file_stage (file, FILE_CUTTING);
    get_file_step (file);
}

static void open_done (void *arg, int code, const Dfs__Envelope *reply,
                       const dfs_error_t *err)
{
    get_t *get = arg;
    get_file_t *file, *next, *rest = NULL;
    size_t i = 0;

    get->opening--;
    op_progress (&get->op);
    bool good = code == 0 && reply->body_case == DFS__ENVELOPE__BODY_OPENED;
    for (file = TAILQ_FIRST (&get->files[FILE_OPENING]); file; file = next) {
        next = TAILQ_NEXT (file, link);
        if (file->seq != reply->seq)
            continue;
        if (!good) {
            get->opened_items++;
            get_file_failed (file, code < 0 ? code : DFS_EPROTO,
                             code < 0 ? err->text : WRONG_REPLY);
            get_file_stage (file, FILE_CUTTING);
            get_file_step (file);
        } else if (i < reply->opened->n_results)
            opened (file, reply->opened->results[i++]);
        else { /* the answer was full: the rest is asked for next */
            struct get_file_queue *queue = &get->files[FILE_UNOPENED];
            get_file_stage (file, FILE_UNOPENED);
            TAILQ_REMOVE (queue, file, link);
            if (rest)
                TAILQ_INSERT_AFTER (queue, rest, file, link);
            else
                TAILQ_INSERT_HEAD (queue, file, link);
            rest = file;
        }
    }
}

static bool ask_open (get_t *get)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Open body = DFS__OPEN__INIT;
    ProtobufCBinaryData paths[OPEN_BATCH];
    get_file_t *files[OPEN_BATCH], *file;
    size_t n = 0;

    TAILQ_FOREACH (file, &get->files[FILE_UNOPENED], link)
    {
        /* The brokers refuse a complete request for one overlong path. */
        if (n == OPEN_BATCH ||
            (n && MAX (paths[0].len, strlen (file->item->source)) > PATH_MAX_LEN))
            break;
        paths[n].data = (uint8_t *)(uintptr_t)file->item->source;
        paths[n].len = strlen (file->item->source);
        files[n++] = file;
        if (file->item->keep_attributes) /* the mode depends on the ACL */
            body.has_xattrs = body.xattrs = true;
    }
    if (n == 0)
        return false;
    body.paths = paths;
    body.n_paths = n;
    env.body_case = DFS__ENVELOPE__BODY_OPEN;
    env.open = &body;
    uint64_t seq =
        paths[0].len > PATH_MAX_LEN
            ? 0
            : requests_send (get->dfs->requests, &get->op, &env, 0, open_done, get);
    for (size_t i = 0; i < n; i++) {
        files[i]->seq = seq;
        get_file_stage (files[i], FILE_OPENING);
        if (seq == 0) {
            get_file_failed (files[i], DFS_ENAMETOOLONG, "path is too long");
            get_file_stage (files[i], FILE_CUTTING);
            get_file_step (files[i]);
        }
    }
    get->opening += seq != 0;
    return true;
}

void get_open (get_t *get)
{
    while (get->opening < (get->in_order ? 1 : OPEN_FLIGHT) && ask_open (get))
        ;
}

static void extents_done (void *arg, int code, const Dfs__Envelope *reply,
                          const dfs_error_t *err)
{
    get_file_t *file = arg;
    dfs_error_t local = {0};

    file->asking = false;
    op_progress (&file->get->op);
    if (code == DFS_ESTALE)
        get_new_handle (file);
    else if (code < 0)
        get_file_failed (file, code, err->text);
    else if (reply->body_case != DFS__ENVELOPE__BODY_EXTENTS_REPLY)
        get_file_failed (file, DFS_EPROTO, WRONG_REPLY);
    else {
        const Dfs__ExtentsReply *body = reply->extents_reply;
        extents_trim (&file->extents, file->next);
        if (body->n_extents == 0)
            get_file_failed (
                file, DFS_EPROTO,
                "the broker's extent list ends before the end of the file");
        else if (extents_add (&file->extents, body->extents, body->n_extents,
                              body->inline_, body->n_inline_,
                              body->has_more && body->more, &local) < 0)
            get_file_failed (file, local.code, local.text);
    }
    get_file_step (file);
}

void get_more_extents (get_file_t *file, uint64_t at)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Extents body = DFS__EXTENTS__INIT;

    if (file->asking || file->stale)
        return;
    body.handle.data = file->handle;
    body.handle.len = file->handle_len;
    body.offset = at;
    body.has_data_end = true;
    body.data_end = MAX (file->end, at + DATA_MIN);
    env.body_case = DFS__ENVELOPE__BODY_EXTENTS;
    env.extents = &body;
    file->asking = true;
    requests_send (file->get->dfs->requests, &file->get->op, &env, 0, extents_done,
                   file);
}

static void handle_done (void *arg, int code, const Dfs__Envelope *reply,
                         const dfs_error_t *err)
{
    get_file_t *file = arg;
    dfs_error_t local = {0};

    op_progress (&file->get->op);
    if (code < 0)
        get_file_failed (file, code, err->text);
    else if (reply->body_case != DFS__ENVELOPE__BODY_OPENED ||
             reply->opened->n_results != 1)
        get_file_failed (file, DFS_EPROTO, WRONG_REPLY);
    else if (take_result (file, reply->opened->results[0], &local) < 0)
        get_file_failed (file, local.code, local.text);
    file->stale = false;
    get_file_step (file);
}

void get_new_handle (get_file_t *file)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Open body = DFS__OPEN__INIT;
    ProtobufCBinaryData path = {.data = (uint8_t *)(uintptr_t)file->item->source,
                                .len = strlen (file->item->source)};

    if (file->stale)
        return;
    file->stale = true;
    body.paths = &path;
    body.n_paths = 1;
    body.path_bases = &file->inode;
    body.n_path_bases = file->inode != 0;
    env.body_case = DFS__ENVELOPE__BODY_OPEN;
    env.open = &body;
    requests_send (file->get->dfs->requests, &file->get->op, &env, 0, handle_done,
                   file);
}
