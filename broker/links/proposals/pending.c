/* SPDX-License-Identifier: MPL-2.0 */
/* Creates changes, packs them into log entries, and completes them when the entries are
 * applied. */
#include "broker/links/proposals/pending_private.h"
#include "msgs/features.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "broker/links/clients/reads.h"
#include "broker/links/membership/registry.h"
#include "broker/links/transport/reply.h"
#include "common/memory.h"
#include "common/rng.h"
#include "msgs/caller.h"
#include "msgs/level.h"
#include "msgs/operation.h"

#define BYTES_MAX   (128 * 1024 * 1024) /* limit of the requests that await a check */
#define HELD_FACTOR 8                   /* estimated ratio of unpacked to packed size */

pending_t *pending_new (void)
{
    pending_t *self = memory_zalloc (sizeof *self);

    self->by_cookie = map_new (rng_secret_u64 ());
    self->by_request = map_new (rng_secret_u64 ());
    return self;
}

void change_free (pending_change_t *change)
{
    free (change->keys);
    free (change->lengths);
    free (change->carried);
    free (change);
}

static void destroy_change (void *entry)
{
    pending_change_t *change = entry;

    job_release (change->job);
    job_release (change->requester);
    change_free (change);
}

void pending_destroy (pending_t **self_p)
{
    pending_t *self = *self_p;

    if (!self)
        return;
    map_destroy (&self->by_cookie, destroy_change);
    map_destroy (&self->by_request, NULL);
    free (self->bytes);
    free (self->batch);
    free (self);
    *self_p = NULL;
}

/* Session IDs are random, so two requests in flight do not collide in practice. */
static uint64_t request_id (uint64_t session, uint64_t request)
{
    return session ^ request * 0x9e3779b97f4a7c15ULL;
}

void change_unregister (pending_t *self, const pending_change_t *change)
{
    uint64_t id = request_id (change->session, change->request);

    self->submitted -= change->submitted;
    map_remove (self->by_cookie, change->cookie);
    if (change->session && map_get (self->by_request, id) == change)
        map_remove (self->by_request, id);
}

/* --- proposing --- */

/* Reports the outcome of CHANGE to the administrator who requested it, if any. */
static void reply_to_requester (links_t *links, pending_change_t *change, int code,
                                const char *text, uint64_t index)
{
    job_t *job = change->requester;

    change->requester = NULL;
    if (job && code == DFS_OK && job->round > 0)
        reads_next_round (links, job);
    else if (job && code == DFS_OK)
        registry_reply_at (links, job, index);
    else if (job) {
        reply_error (links, job, code, text);
        job_release (job);
    }
}

static void report_proposed (links_t *links, const pending_change_t *change, int code)
{
    event_t event = {.type = EVENT_PROPOSED,
                     .u.proposed = {.token = change->token, .code = code}};

    links_step (links, &event);
}

static void internal_refused (links_t *links, const pending_change_t *change, int code,
                              const char *why, uint64_t index)
{
    log_warn ("own_change_refused", "code=%s err=\"%s\"", dfs_error_name (code), why);
    /* Only a seed that was refused when applied is fatal. A seed that never reached the
     * log is proposed again, and DFS_EEXIST means that another seed came first. */
    if (!change->seed || index == 0 || code == DFS_EEXIST)
        return;
    links_fatal (links,
                 links_printf (
                     links, "cannot initialize the cluster from cluster.cfg: %s", why));
}

/* Reports RESULT to the originator of CHANGE, and frees the change. INDEX is the index
 * of its entry, or 0 if it has none. RESULT must stay valid until results_send. */
static void complete (links_t *links, pending_change_t *change, Dfs__OpResult *result,
                      uint64_t index)
{
    pending_t *self = links->pending;
    int code = result->has_code ? result->code : DFS_OK;

    if (change->session) {
        results_add (links, change, result);
    } else if (change->token) {
        report_proposed (links, change, code);
    } else if (change->hash_index) {
        self->hash_in_flight = false;
    } else {
        self->internal--;
        self->internal_members -= change->member;
        if (code < 0)
            internal_refused (links, change, code, result->text ? result->text : "",
                              index);
        reply_to_requester (links, change, code, result->text, index);
    }
    change_unregister (self, change);
    self->in_flight -= change->growth;
    change_release_request (links, change);
    change_free (change);
}

void change_refuse_missing (links_t *links, pending_change_t *change, int code,
                            const char *text, const uint32_t *missing, size_t n)
{
    Dfs__OpResult result = DFS__OP_RESULT__INIT;
    ProtobufCBinaryData *keys = memory_zalloc ((n + 1) * sizeof *keys);
    copykey_t *named = change->keys;

    change->keys = NULL; /* the keys must outlive results_send */
    for (size_t i = 0; i < n; i++)
        keys[i] = (ProtobufCBinaryData){32, named[missing[i]].digest};
    message_set (&result, code, code);
    result.text = (char *)(uintptr_t)text;
    result.missing = keys;
    result.n_missing = n;
    complete (links, change, &result, 0);
    results_send (links);
    free (keys);
    free (named);
}

void change_refuse (links_t *links, pending_change_t *change, int code,
                    const char *text)
{
    change_refuse_missing (links, change, code, text, NULL, 0);
}

static uint8_t *reserve_bytes (pending_t *self, size_t len)
{
    if (self->n_bytes + len > self->cap_bytes) {
        self->cap_bytes = 2 * (self->n_bytes + len);
        self->bytes = memory_realloc (self->bytes, self->cap_bytes);
    }
    return self->bytes + self->n_bytes;
}

void change_propose (links_t *links, pending_change_t *change)
{
    pending_t *self = links->pending;
    Dfs__Entry entry;
    dfs_error_t err;
    union {
        const Dfs__Op *in;
        Dfs__Op *out;
    } op = {.in = change->op};
    int refusal = change->session ? change_check_space (links, change->op) : DFS_OK;

    if (refusal < 0) {
        change_request_check (links, change, 0, refusal);
        return;
    }
    dfs__entry__init (&entry);
    entry.version = 1;
    entry.time_ns = links_log_time (links);
    if (links->time.reversible)
        message_set (&entry, running_ns, links->time.running);
    if (change->session) {
        message_set (&entry, session, change->session);
        message_set (&entry, request, change->request);
        message_tell (&entry, done_below, change->done_below);
        message_tell (&entry, attr, change->attr);
        message_tell (&entry, mount, change->mount);
    }
    entry.has_user = change->session || change->user;
    entry.user = change->user;
    message_tell (&entry, program, change->program);
    entry.token = change->program ? change->job->token : NULL;
    message_tell (&entry, old_gateway,
                  change->old_gateway && links->level >= FEATURE_VERSIONS);
    if (links->level >= FEATURE_POSIX_ACLS)
        message_tell (&entry, caller_uid, change->caller_uid);
    if (links->level >= FEATURE_MAPPED_CALLERS) {
        message_tell (&entry, author_only, change->author_only);
        entry.caller_gids = change->caller_gids;
        entry.n_caller_gids = change->n_caller_gids;
    }
    if (change->hash_index) {
        message_set (&entry, hash_index, change->hash_index);
        entry.has_hash = true;
        entry.hash = (ProtobufCBinaryData){sizeof change->hash, change->hash};
    }
    entry.fence = change->fence;
    message_tell (&entry, copies, change->copies);
    entry.op = op.out;
    int rc = level_check_entry (links->level, &entry, &err);
    size_t len = dfs__entry__get_packed_size (&entry);
    if (rc == DFS_OK && len > ENVELOPE_MAX)
        rc = fail (&err, DFS_ETOOBIG,
                   "the change is too large for one metadata log entry");
    if (rc < 0) {
        change_refuse (links, change, rc, err.text);
        return;
    }
    uint64_t growth = storage_growth (len);
    if (change->session && self->in_flight &&
        self->in_flight + growth > storage_window (links->storage)) {
        change_refuse (links, change, DFS_EAGAIN,
                       "too many metadata changes are in flight: try again");
        return;
    }
    change->growth = growth;
    self->in_flight += growth;
    uint8_t *at = reserve_bytes (self, len);
    dfs__entry__pack (&entry, at);
    ARRAY_GROW (self->batch, self->cap_batch, self->n_batch);
    journal_proposal_t *p = &self->batch[self->n_batch++];
    p->data = NULL;
    p->len = len;
    p->cookie = change->cookie;
    p->delivery = change->early ? JOURNAL_EARLY : JOURNAL_PASSABLE;
    if (!operation_may_be_tentative (change->op) && !change->hash_index)
        p->delivery = JOURNAL_COMMITTED;
    self->n_bytes += len;
    if (change->op->op_case == DFS__OP__OP_RESTORE &&
        links->level < FEATURE_RESTORE_READERS)
        change->preview = PREVIEW_NEEDED;
    change->op = NULL;
    change_release_request (links, change);
}

static pending_change_t *new_change (pending_t *self)
{
    pending_change_t *change = memory_zalloc (sizeof *change);

    change->cookie = ++self->last_cookie;
    change->durable_replicas = UINT32_MAX;
    map_put (self->by_cookie, change->cookie, change);
    return change;
}

/* An older mount names its caller even if it has only one user, whose UID means nothing
 * in the cluster. Only a mount key shows that it is shared. */
static bool is_old_personal_mount (const links_t *links, const session_t *session,
                                   const Dfs__Request *request)
{
    if (!request->caller_uid || session->level >= FEATURE_MAPPED_CALLERS)
        return false;
    const Dfs__User *user = registry_user_by_id (links->registry, session->user);
    return user && !user->mount;
}

void pending_request (links_t *links, session_t *session, job_t *job,
                      const Dfs__Request *request, uint64_t done_below)
{
    const Dfs__Op *op = request->op;
    uint32_t policy = 0;

    /* A request that is repeated while in flight shares the original's reply. A second
     * check could refuse a change that is about to be applied. */
    uint64_t id = request_id (session->id, request->request);
    if (map_get (links->pending->by_request, id))
        return;
    pending_change_t *change = new_change (links->pending);
    map_put (links->pending->by_request, id, change);
    change->session = session->id;
    change->user = session->user;
    change->program = session->acts_for != session->user ? session->acts_for : 0;
    change->old_gateway = change->program && session->level < FEATURE_VERSIONS;
    change->request = request->request;
    change->seq = job->env->seq;
    change->done_below = done_below;
    change->attr = request->attr;
    change->early = request->early && results_may_be_early (links);
    change->mount =
        links->level >= FEATURE_MOUNT_RESULTS && session->conn && session->conn->mount;
    change->fence = links->level >= FEATURE_LOCK_FENCING ? request->fence : NULL;
    change->copies = links->level >= FEATURE_EXACT_EVENTS && request->copies;
    change->caller_uid = request->caller_uid;
    change->caller_gids = request->caller_gids;
    change->n_caller_gids = MIN (request->n_caller_gids, CALLER_GIDS_MAX);
    change->author_only =
        request->author_only || is_old_personal_mount (links, session, request);
    change->job = job;
    change->op = op;
    job->refs++;
    change_collect_chunks (change, op, &policy);
    if (change->n_keys > 0)
        change->held_bytes = HELD_FACTOR * dfs__op__get_packed_size (op);
    links->pending->held_bytes += change->held_bytes;
    if (map_count (links->pending->by_cookie) > CHANGES_MAX ||
        links->pending->held_bytes > BYTES_MAX)
        change_refuse (links, change, DFS_EAGAIN,
                       "too many metadata changes are in flight: try again");
    else if (change->n_keys > 0) {
        change->replicas = registry_replicas (links->registry, policy);
        change_request_check (links, change, policy, DFS_OK);
    } else if (op->op_case == DFS__OP__OP_DIR_KEY &&
               op->dir_key->step == DFS__DIR_KEY_STEP__DIR_KEY_SHRED)
        change_check_shred (links, change);
    else if (op->op_case == DFS__OP__OP_ERASE && links->level < FEATURE_ERASE_MOVED)
        change_check_erase (links, change);
    else
        change_propose (links, change);
}

void pending_refuse (links_t *links, session_t *session, job_t *job, uint64_t request,
                     const dfs_error_t *err)
{
    pending_change_t *change = new_change (links->pending);

    change->session = session->id;
    change->request = request;
    change->seq = job->env->seq;
    change_refuse (links, change, err->code, err->text);
}

/* Proposes an operation that has no client request and needs no check. */
static void propose_now (links_t *links, pending_change_t *change,
                         const ProtobufCMessage *message)
{
    Dfs__Op op = DFS__OP__INIT;

    op.op_case = (Dfs__Op__OpCase)envelope_case (op.base.descriptor, message);
    op.commit = (void *)(uintptr_t)message; /* all members of the union are pointers */
    change->op = &op;
    change_propose (links, change);
}

int pending_propose_internal (links_t *links, const ProtobufCMessage *op, job_t *cause,
                              bool answer)
{
    pending_change_t *change = new_change (links->pending);
    const ProtobufCMessageDescriptor *kind = op->descriptor;

    links->pending->internal++;
    change->internal = true;
    change->user = cause ? cause->user : 0;
    change->seed = kind == &dfs__op_seed__descriptor;
    change->member = change->seed || kind == &dfs__op_member_set__descriptor ||
                     kind == &dfs__op_user_set__descriptor ||
                     kind == &dfs__op_policy_set__descriptor ||
                     kind == &dfs__op_policy_remove__descriptor;
    links->pending->internal_members += change->member;
    if (answer) {
        change->requester = cause;
        cause->refs++;
    }
    change->directory = kind != &dfs__op_job_step__descriptor &&
                        kind != &dfs__op_prune__descriptor &&
                        kind != &dfs__op_expire__descriptor &&
                        kind != &dfs__op_session_expire__descriptor;
    propose_now (links, change, op);
    return DFS_OK;
}

void pending_propose_for_core (links_t *links, const ProtobufCMessage *op,
                               uint64_t token)
{
    pending_change_t *change = new_change (links->pending);

    change->token = token;
    propose_now (links, change, op);
}

/* Every entry needs an operation, so this entry expires an empty list of sessions. */
void pending_propose_hash (links_t *links, uint64_t index, const uint8_t hash[16])
{
    pending_change_t *change = new_change (links->pending);
    const Dfs__OpSessionExpire noop = DFS__OP_SESSION_EXPIRE__INIT;

    links->pending->hash_in_flight = true;
    change->hash_index = index;
    memcpy (change->hash, hash, sizeof change->hash);
    propose_now (links, change, &noop.base);
}

/* --- completion --- */

/* Reports an applied change to the core, which can then release the pins of its chunks
 * and any upload that has ended. */
static void report_committed (links_t *links, const pending_change_t *change,
                              const Dfs__OpResult *result)
{
    bool done = !result->has_code || result->code == DFS_OK;
    event_t event = {.type = EVENT_COMMITTED,
                     .u.committed = {.session = change->session,
                                     .keys = change->keys,
                                     .n = change->n_keys,
                                     .upload = done ? change->upload : 0}};

    if (change->n_keys > 0 || event.u.committed.upload)
        links_step (links, &event);
}

bool pending_applied (links_t *links, const mail_applied_t *mail)
{
    pending_t *self = links->pending;
    static char few_text[] = "stored with fewer replicas than its policy requires";
    const bool tentative = mail->head.needs > links->settled;
    bool more_work = false;
    bool directory = false;

    for (size_t i = 0; i < mail->n; i++) {
        pending_change_t *change = map_get (self->by_cookie, mail->rows[i].cookie);
        Dfs__OpResult *result = mail->rows[i].result;
        if (!change || (tentative && !mail->rows[i].early))
            continue;
        change->tentative = tentative ? mail->rows[i].index : 0;
        change->epoch_tag = mail->rows[i].epoch_tag;
        bool refused = result->has_code && result->code < 0;
        more_work |= result->job;
        if (change->session) {
            if (change->durable_replicas < change->replicas && !result->text)
                result->text = few_text;
            report_committed (links, change, result);
        } else if (change->internal) {
            /* A refused change altered nothing. An immediate retry would be refused
             * again, in an endless loop. */
            more_work |= !refused;
            directory |= change->directory && (!refused || result->code == DFS_EEXIST);
        }
        complete (links, change, result, mail->rows[i].index);
    }
    results_send (links);
    if (directory)
        registry_refresh (links);
    return more_work;
}
