/* SPDX-License-Identifier: MPL-2.0 */
/* After a loss, the brokers may have given the inode numbers of the lost files to other
 * files. The handle therefore refuses all further work, and replays nothing. */
#include "client/lib/session/early.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/lib/dfs_fs.h"
#include "client/lib/session/client.h"
#include "common/clock.h"
#include "common/memory.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"

#define CHECK_DELAY (100 * MS) /* one check covers all results of this period */
#define NO_REQUEST                                                                     \
    UINT64_MAX /* of a mark that has only a position, or not even that                 \
                */

int early_resume (dfs_t *dfs, dfs_error_t *err)
{
    early_t *self = &dfs->early;
    uint64_t cluster;

    memcpy (&cluster, dfs->cluster->id, sizeof cluster);
    if (self->state->cluster && self->state->cluster != cluster)
        return fail (err, DFS_ECONFLICT, "the configuration now names another cluster");
    self->state->cluster = cluster;
    dfs->session = self->state->session;
    self->lost = self->state->lost;
    self->changes = self->lost || self->state->tentative;
    const uint64_t last = self->lost ? 0 : self->state->tentative;
    const uint32_t tag = last ? self->state->epoch_tag : 0;
    self->latest = (early_mark_t){tag ? NO_REQUEST : last, self->changes, tag, last};
    return 0;
}

void early_connected (dfs_t *dfs)
{
    early_t *self = &dfs->early;

    if (!early_pending (self) && changes_are_overdue (dfs->changes) &&
        conn_facts (dfs->conn)->level >= FEATURE_EARLY_REPLIES)
        self->latest = (early_mark_t){.request = NO_REQUEST, .changes = self->changes};
    self->reconnected = early_pending (self);
}

bool early_accepts (const early_t *self, const Dfs__Op *op)
{
    return op->op_case == DFS__OP__OP_LOCK ? self->locks : self->files;
}

/* Returns the member NAME in the body of OP, or NULL. */
static const void *member_of (const Dfs__Op *op, const char *name)
{
    const ProtobufCMessage *body = (const void *)op->commit; /* any case of the union */
    const ProtobufCFieldDescriptor *field =
        body ? protobuf_c_message_descriptor_get_field_by_name (body->descriptor, name)
             : NULL;

    return field ? (const char *)body + field->offset : NULL;
}

static void add_name (early_t *self, const uint64_t *base,
                      const ProtobufCBinaryData *path)
{
    if (!base || !path || !self->report)
        return;
    early_name_t *name = memory_zalloc (sizeof *name + path->len + 1);
    name->changes = self->changes;
    name->base = *base;
    if (path->len)
        memcpy (name->path, path->data, path->len);
    *(self->names ? &self->last_name->next : &self->names) = name;
    self->last_name = name;
}

void early_drop_names (early_t *self, bool all)
{
    early_name_t *name;

    while ((name = self->names) && (all || name->changes <= self->settled)) {
        if (all)
            self->report ((dfs_at_t){name->base, name->path}, self->report_arg);
        self->names = name->next;
        free (name);
    }
}

void early_note (early_t *self, const Dfs__ChangeResult *result, const Dfs__Op *op,
                 uint64_t now)
{
    const Dfs__LogPosition *at = result->position;

    if (!self->latest.request)
        self->due = now + CHECK_DELAY;
    self->changes += op->op_case ? op->op_case != DFS__OP__OP_LOCK : self->files;
    self->latest = (early_mark_t){result->request, self->changes,
                                  at ? at->epoch_tag : 0, at ? at->index : 0};
    if (self->changes > self->settled) {
        self->state->epoch_tag = self->latest.epoch_tag;
        self->state->tentative = at ? at->index : result->request;
    }
    add_name (self, member_of (op, "path_base"), member_of (op, "path"));
    add_name (self, member_of (op, "from_base"), member_of (op, "from"));
    add_name (self, member_of (op, "to_base"), member_of (op, "to"));
}

uint64_t early_oldest (const early_t *self)
{
    return MIN (self->latest.request ? self->latest.request : UINT64_MAX,
                self->checked.request ? self->checked.request : UINT64_MAX);
}

int early_check (const early_t *self, dfs_error_t *err)
{
    return self->lost ? fail (err, DFS_EIO,
                              "recent changes may be lost, because the brokers cannot "
                              "confirm them after a failure: mount again")
                      : 0;
}

/* The brokers may still hold locks whose release was lost, so the session ends. */
static void give_up (dfs_t *dfs)
{
    early_t *self = &dfs->early;

    self->latest.request = 0;
    self->lost = self->state->lost = self->changes > self->settled;
    if (self->lost)
        client_log (dfs, LOG_ERROR, "changes_lost at_most=%llu",
                    (unsigned long long)(self->changes - self->settled));
    early_drop_names (self, true);
    dfs->hooks->session_lost (dfs);
    changes_expire (dfs->changes);
    conn_renew (dfs->conn);
}

static void on_checked (void *arg, int code, const Dfs__Envelope *reply,
                        const dfs_error_t *err)
{
    dfs_t *dfs = ((op_t *)arg)->dfs;
    early_t *self = &dfs->early;
    const early_mark_t checked = self->checked;
    const bool only_session = checked.request == NO_REQUEST && !checked.epoch_tag;

    (void)err;
    self->checked.request = 0;
    if (code < 0 || reply->body_case != DFS__ENVELOPE__BODY_SETTLE) {
        /* A failed check proves nothing. */
        if (!self->latest.request &&
            (!only_session || changes_are_overdue (dfs->changes)))
            self->latest = checked;
        self->retry_at = clock_mono () + CHECK_DELAY;
    } else if (only_session || reply->settle->committed || !self->reconnected) {
        /* No connection outlasts a loss, but an abandoned request loses its result. */
        self->settled = checked.changes;
        if (self->settled == self->changes)
            self->state->tentative = 0;
        early_drop_names (self, false);
        /* The brokers would take a repeated request for a new one. */
        if (reply->settle->forgotten && changes_are_overdue (dfs->changes)) {
            changes_expire (dfs->changes);
            conn_renew (dfs->conn);
        }
    } else
        give_up (dfs);
}

uint64_t early_tick (dfs_t *dfs, uint64_t now)
{
    early_t *self = &dfs->early;
    const uint64_t due = MAX (self->retry_at, self->reconnected ? 0 : self->due);

    if (self->reconnected && !early_pending (self)) {
        self->reconnected = false;
        requests_resend (dfs->requests);
    }
    if (!self->latest.request || self->checked.request)
        return UINT64_MAX;
    if (now < due)
        return due;
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Settle body = DFS__SETTLE__INIT;
    Dfs__LogPosition position = DFS__LOG_POSITION__INIT;
    self->checked = self->latest;
    self->latest.request = 0;
    self->op.dfs = dfs;
    body.request = self->checked.request;
    position.epoch_tag = self->checked.epoch_tag;
    position.index = self->checked.index;
    body.position = position.epoch_tag ? &position : NULL;
    envelope_put (&env, &body.base);
    requests_send (dfs->requests, &self->op, &env, 0, on_checked, &self->op);
    return UINT64_MAX;
}

/* --- the public calls --- */

typedef struct settle_op {
    op_t op;
    uint64_t changes; /* that must have settled */
} settle_op_t;

static void settle_begin (op_t *op)
{
    op->dfs->early.due = 0;
}

static void settle_turn (op_t *op, uint64_t now)
{
    const early_t *self = &op->dfs->early;
    dfs_error_t err = {0};

    (void)now;
    if (self->lost || self->settled >= ((settle_op_t *)op)->changes)
        op_end_with (op, early_check (self, &err), &err);
}

static void settle_abort (op_t *op, int code, const char *text)
{
    op_end (op, code, text, NULL, 0);
}

int dfs_settle (dfs_t *dfs, dfs_error_t *err)
{
    static const op_kind_t kind = {
        .begin = settle_begin, .turn = settle_turn, .abort = settle_abort};
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    settle_op_t wait = {.changes = dfs->early.changes};
    if (dfs->early.settled < wait.changes)
        rc = call_run (&call, &wait.op, &kind, err);
    call_end (&call);
    return rc;
}

void dfs_accept_early_replies (dfs_t *dfs, bool files)
{
    dfs->early.locks = true;
    dfs->early.files = files;
}

void dfs_report_unconfirmed (dfs_t *dfs, void (*report) (dfs_at_t at, void *arg),
                             void *arg)
{
    dfs->early.report = report;
    dfs->early.report_arg = arg;
}
