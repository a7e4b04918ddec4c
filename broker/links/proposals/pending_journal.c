/* SPDX-License-Identifier: MPL-2.0 */
/* Exchanges changes with the journal and the storage thread. It submits batches,
 * requests the check before a proposal, and handles dropped proposals and the loss of
 * leadership. This code runs on the reactor thread. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/query/erase_check.h"
#include "msgs/operation.h"
#include "broker/namespace/query/shred_check.h"
#include "broker/links/membership/registry.h"
#include "broker/links/proposals/pending_private.h"

#define BATCH_BYTES_MAX (16 * 1024 * 1024) /* for one journal_propose call */

int change_check_space (const links_t *links, const Dfs__Op *op)
{
    enum storage_room room = storage_room (links->storage);

    if (room == STORAGE_ROOM || (room == STORAGE_TIGHT && operation_cost (op).frees))
        return DFS_OK;
    return links_other_voter_healthy (links) ? DFS_EAGAIN : DFS_ENOSPC;
}

/* Handles a change that the journal rejected or dropped. The client must not get a
 * final error, because the change may still commit, or an earlier attempt may have
 * committed. The client is asked to retry, or gets no reply if this process cannot
 * continue. */
static void handle_rejected (links_t *links, pending_change_t *change, int code,
                             const char *text)
{
    links->pending->members_dropped |= change->member;
    if (error_full (code) && links_other_voter_healthy (links))
        code = DFS_EAGAIN; /* the healthy broker will take over soon */
    switch (code) {
    case DFS_EAGAIN:
    case DFS_ENOTLEADER:
    case DFS_ENOSPC:
    case DFS_EQUOTA:
        change_refuse (links, change, code, text);
        return;
    default:
        log_error ("journal_lost", "code=%s err=\"%s\"", dfs_error_name (code), text);
        if (change->session == 0) {
            change_refuse (links, change, DFS_EUNAVAIL, text);
            return;
        }
        change_unregister (links->pending, change);
        links->pending->in_flight -= change->growth;
        change_free (change);
        return;
    }
}

static pending_change_t *batched (const pending_t *self, size_t i)
{
    return map_get (self->by_cookie, self->batch[i].cookie);
}

/* Removes the first N changes, whose entries have LEN bytes, from the batch. */
static void shift_batch (pending_t *self, size_t n, size_t len)
{
    self->n_batch -= n;
    self->n_bytes -= len;
    memmove (self->batch, self->batch + n, self->n_batch * sizeof *self->batch);
    memmove (self->bytes, self->bytes + len, self->n_bytes);
}

/* Submits the first changes of the batch in one call. */
static void submit (links_t *links)
{
    pending_t *self = links->pending;
    size_t n = 0, len = 0;
    dfs_error_t err;

    do {
        self->batch[n].data = self->bytes + len;
        len += self->batch[n++].len;
    } while (n < self->n_batch && len + self->batch[n].len <= BATCH_BYTES_MAX &&
             batched (self, n)->preview == PREVIEW_NONE);
    const int rc = journal_propose (links->journal, self->batch, n, &err);
    for (size_t i = 0; i < n; i++) {
        batched (self, i)->submitted = true;
        self->submitted++;
        if (rc < 0)
            handle_rejected (links, batched (self, i), rc, err.text);
    }
    shift_batch (self, n, len);
}

/* Asks the storage thread about the first change of the batch. */
static void request_preview (links_t *links)
{
    const pending_t *self = links->pending;
    pending_change_t *change = batched (self, 0);
    mail_change_t *mail = mail_change_new ();

    change->preview = PREVIEW_RUNNING;
    mail->cookie = change->cookie;
    mail->request = change->request;
    mail->commit.session = change->session;
    mail->entry.len = self->batch[0].len;
    mail->entry.data = arena_need (mail->arena, mail->entry.len);
    memcpy (mail->entry.data, self->bytes, mail->entry.len);
    storage_push (links->storage, &mail->head);
}

void pending_flush (links_t *links)
{
    const pending_t *self = links->pending;

    while (self->n_batch > 0 && batched (self, 0)->preview == PREVIEW_NONE)
        submit (links);
    if (self->n_batch > 0 && batched (self, 0)->preview == PREVIEW_NEEDED &&
        self->submitted == 0)
        request_preview (links);
}

void pending_dropped (links_t *links, const mail_dropped_t *mail)
{
    for (size_t i = 0; i < mail->n; i++) {
        pending_change_t *change =
            map_get (links->pending->by_cookie, mail->cookies[i]);
        if (change)
            handle_rejected (links, change, mail->code,
                             "the change was not committed to the metadata log");
    }
}

void pending_step_down (links_t *links)
{
    pending_t *self = links->pending;
    size_t n;

    for (size_t i = 0; i < self->n_batch; i++)
        handle_rejected (links, batched (self, i), DFS_ENOTLEADER,
                         "this broker is not the leader");
    self->n_batch = self->n_bytes = 0;
    void **all = map_all (self->by_cookie, &n);
    for (size_t i = 0; i < n; i++) {
        pending_change_t *change = all[i];

        if (change->op)
            change_refuse (links, change, DFS_ENOTLEADER,
                           "this broker is not the leader");
    }
    free (all);
}

void change_release_request (links_t *links, pending_change_t *change)
{
    links->pending->held_bytes -= change->held_bytes;
    change->held_bytes = 0;
    job_release (change->job);
    change->job = NULL;
}

void change_request_check (links_t *links, const pending_change_t *change,
                           uint32_t policy, int code)
{
    mail_change_t *mail = mail_change_new ();
    core_commit_t *commit = &mail->commit;
    size_t n = code == DFS_OK ? change->n_keys : 0;

    mail->cookie = change->cookie;
    mail->request = change->request;
    commit->session = change->session;
    commit->policy = policy;
    commit->prove = registry_must_send_chunks (links->registry, change->user);
    commit->code = code;
    commit->n = n;
    commit->missing = arena_need (mail->arena, n * sizeof *commit->missing);
    commit->keys = arena_dup (mail->arena, change->keys, n * sizeof *commit->keys);
    commit->lengths =
        arena_dup (mail->arena, change->lengths, n * sizeof *commit->lengths);
    assert (commit->keys && commit->lengths);
    if (change->carried) {
        commit->carried = arena_dup (mail->arena, change->carried, n * sizeof (bool));
        commit->voters =
            arena_dup (mail->arena, links->voter_hosts, sizeof links->voter_hosts);
        commit->n_voters = links_carry_replicas (links) ? links->voters : 0;
        assert (commit->carried && commit->voters);
    }
    storage_push (links->storage, &mail->head);
}

void change_check_shred (links_t *links, const pending_change_t *change)
{
    const Dfs__OpDirKey *request = change->op->dir_key;
    mail_change_t *mail = mail_change_new ();
    const shred_check_t check = {
        .where = {request->path_base,
                  arena_dup (mail->arena, request->path.data, request->path.len),
                  request->path.len},
        .user = change->program ? change->program : change->user,
        .inode = request->inode};

    mail->cookie = change->cookie;
    mail->shred = arena_dup (mail->arena, &check, sizeof check);
    assert (mail->shred && check.where.path);
    storage_push (links->storage, &mail->head);
}

void change_check_erase (links_t *links, const pending_change_t *change)
{
    const Dfs__OpErase *request = change->op->erase;
    mail_change_t *mail = mail_change_new ();
    erase_check_t *check = arena_zalloc (mail->arena, sizeof *check);
    const char *path = arena_dup (mail->arena, request->path.data, request->path.len);

    assert (check && path);
    check->where = (where_t){request->path_base, path, request->path.len};
    check->user = change->program ? change->program : change->user;
    check->up_to = request->up_to ? request->up_to : UINT64_MAX;
    mail->cookie = change->cookie;
    mail->erase = check;
    storage_push (links->storage, &mail->head);
}

void pending_checked (links_t *links, const mail_change_t *mail)
{
    pending_change_t *change = map_get (links->pending->by_cookie, mail->cookie);
    const core_commit_t *commit = &mail->commit;
    const char *text = mail->shred     ? mail->shred->err.text
                       : mail->erase   ? mail->erase->err.text
                       : mail->refusal ? mail->refusal
                                       : dfs_error_text (commit->code);

    if (change && change->preview == PREVIEW_RUNNING) {
        change->preview = PREVIEW_NONE;
        if (commit->code == DFS_OK)
            return;
        shift_batch (links->pending, 1, mail->entry.len);
    } else if (!change || !change->op)
        return;
    if (mail->result) {
        links->pending->in_flight -= change->growth;
        results_add (links, change, mail->result);
        results_send (links);
        change_unregister (links->pending, change);
        change_release_request (links, change);
        change_free (change);
    } else if (commit->code == DFS_OK) {
        change->durable_replicas = commit->copies;
        change_propose (links, change);
    } else {
        if (error_full (commit->code))
            text =
                links_printf (links, "broker %s: %s", links->config.broker->name, text);
        change_refuse_missing (links, change, commit->code, text, commit->missing,
                               commit->n_missing);
    }
}
