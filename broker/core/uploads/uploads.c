/* SPDX-License-Identifier: MPL-2.0 */
/* Manages the lifetime of uploads and pins. An upload is freed with its last pin, and
 * an LRU list finds the uploads that have timed out. */
#include "broker/core/uploads/uploads.h"

#include <stdlib.h>

#include "broker/core/internal_event.h"
#include "broker/core/chunks/reclaim.h"
#include "broker/core/scan/backlog.h"

static bool match_upload (const void *entry, const void *key)
{
    const upload_t *upload = entry;
    const uint64_t *id = key;

    return upload->session == id[0] && upload->id == id[1];
}

static uint64_t hash_upload (const uint64_t id[2])
{
    return map_hash (id[0] ^ map_hash (id[1]));
}

static void free_upload (void *entry)
{
    upload_t *upload = entry;

    LIST_EACH (pin_t, pin, &upload->pins, in_upload)
        free (pin);
    free (upload);
}

const core_part_t uploads_part = {.match = match_upload, .drop = free_upload};

/* --- uploads --- */

static void touch (core_t *core, upload_t *upload)
{
    upload->touched = core->now;
    list_remove (&upload->lru);
    list_push (&core->place->lru, &upload->lru);
    core_alarm (core, TIMER_UPLOADS, core->now + core->config.upload_timeout_ns);
}

upload_t *uploads_find (const core_t *core, uint64_t session, uint64_t id)
{
    uint64_t key[2] = {session, id};

    return map_find (core->uploads, hash_upload (key), key);
}

upload_t *uploads_get (core_t *core, core_session_t *session, uint64_t id,
                       uint32_t policy)
{
    upload_t *upload = uploads_find (core, session->id, id);

    if (!upload) {
        uint64_t key[2] = {session->id, id};

        upload = memory_zalloc (sizeof *upload);
        upload->session = session->id;
        upload->id = id;
        map_add (core->uploads, hash_upload (key), upload);
    }
    /* The upload is new, or its session has reconnected. */
    if (list_empty (&upload->owned))
        list_push (&session->uploads, &upload->owned);
    upload->policy = policy;
    touch (core, upload);
    return upload;
}

void uploads_release (core_t *core, upload_t *upload)
{
    uint64_t key[2] = {upload->session, upload->id};

    if (!list_empty (&upload->pins) || upload->held)
        return;
    list_remove (&upload->owned);
    list_remove (&upload->lru);
    map_take (core->uploads, hash_upload (key), key);
    free (upload);
}

/* Abandons the pins of UPLOAD. With KEEP, the pins that are durable or are being
 * replicated remain. */
static void unpin_all (core_t *core, upload_t *upload, bool keep)
{
    upload->held = true; /* removing the last pin must not free the upload */
    LIST_EACH (pin_t, pin, &upload->pins, in_upload) {
        if (keep && (pin->state == PIN_DURABLE || pin->state == PIN_REPLICATING))
            continue;
        reclaim_abandoned (core, &pin->chunk->key, pin->state != PIN_DURABLE);
        uploads_unpin (core, pin);
    }
    upload->held = false;
    uploads_release (core, upload);
}

/* Returns whether a connected client waits for a result for some chunk of UPLOAD. */
static bool awaited (const core_t *core, const upload_t *upload)
{
    if (!sessions_find (core, upload->session))
        return false;
    LIST_EACH (pin_t, pin, &upload->pins, in_upload)
        if (pin->state != PIN_DURABLE)
            return true;
    return false;
}

void uploads_expire (core_t *core)
{
    const list_t *lru = &core->place->lru;

    if (!core_rang (core, TIMER_UPLOADS))
        return;
    while (!list_empty (lru)) {
        upload_t *upload = LIST_OF (lru->next, upload_t, lru);
        uint64_t end = upload->touched + core->config.upload_timeout_ns;

        if (core->now < end) {
            core_alarm (core, TIMER_UPLOADS, end);
            break;
        }
        if (awaited (core, upload))
            touch (core, upload);
        else
            unpin_all (core, upload, false);
    }
}

/* --- pins --- */

pin_t *uploads_find_pin (const core_t *core, const upload_t *upload,
                         const copykey_t *key)
{
    chunk_t *chunk = chunks_find (core, key);

    if (chunk)
        LIST_EACH (pin_t, pin, &chunk->pins, in_chunk)
            if (pin->upload == upload)
                return pin;
    return NULL;
}

pin_t *uploads_pin_new (core_t *core, upload_t *upload, const copykey_t *key,
                        uint64_t length)
{
    core_place_t *self = core->place;
    pin_t *pin;

    /* Evict the oldest durable pin. Its commit still works, because it looks up the
     * replicas. */
    if (self->pins >= core->config.max_pins) {
        pin_t *oldest;

        if (list_empty (&self->durable))
            return NULL;
        oldest = LIST_OF (self->durable.next, pin_t, queue);
        if (oldest->upload == upload && upload->pins.next == upload->pins.prev)
            return NULL;
        uploads_unpin (core, oldest);
    }
    pin = memory_zalloc (sizeof *pin);
    pin->upload = upload;
    pin->chunk = chunks_get (core, key);
    pin->length = length;
    pin->state = PIN_NEW;
    pin->since = core->now;
    list_push (&upload->pins, &pin->in_upload);
    list_push (&pin->chunk->pins, &pin->in_chunk);
    self->pins++;
    return pin;
}

void uploads_unpin (core_t *core, pin_t *pin)
{
    upload_t *upload = pin->upload;
    chunk_t *chunk = pin->chunk;

    place_forget (core, pin);
    grants_end (core, pin);
    core->place->pins--;
    list_remove (&pin->queue);
    list_remove (&pin->in_upload);
    list_remove (&pin->in_chunk);
    free (pin);
    uploads_update_claim (core, chunk);
    chunks_release (core, chunk);
    uploads_release (core, upload);
}

void uploads_pin_durable (core_t *core, pin_t *pin)
{
    if (pin->test_worker) {
        uploads_unpin (core, pin);
        return;
    }
    grants_end (core, pin);
    pin->state = PIN_DURABLE;
    list_remove (&pin->queue);
    list_push (&core->place->durable, &pin->queue);
    uploads_update_claim (core, pin->chunk);
}

bool uploads_update_claim (core_t *core, chunk_t *chunk)
{
    claim_t before = chunk->claim;

    chunk->claim = (claim_t){0};
    LIST_EACH (pin_t, pin, &chunk->pins, in_chunk) {
        uint32_t *claim = pin->state == PIN_REPLICATING ? &chunk->claim.waited
                          : pin->state == PIN_DURABLE   ? &chunk->claim.promised
                                                        : NULL;

        if (claim && *claim < pin->promise)
            *claim = pin->promise;
    }
    if (chunk->job && chunk->claim.waited < before.waited)
        internal_event_add (
            core, (internal_event_t){.kind = INTERNAL_CHUNK, .key = chunk->key});
    return chunk->claim.waited > before.waited;
}

void uploads_proved (core_t *core, const event_t *event)
{
    const event_changes_t *changes = &event->u.changes;
    for (size_t i = 0; i < changes->n; i++) {
        const core_change_t *change = &changes->items[i];
        bool changed = false;

        if (!change->upload ||
            (change->kind != CHANGE_STORED && change->kind != CHANGE_RENEWED))
            continue;
        proofs_add (core, change->upload, &change->key);
        chunk_t *chunk = chunks_find (core, &change->key);
        if (!chunk)
            continue;
        LIST_EACH (pin_t, pin, &chunk->pins, in_chunk) {
            if (pin->prove && !pin->proved && pin->upload->id == change->upload)
                changed = pin->proved = true;
        }
        if (changed)
            uploads_chunk_changed (core, chunk);
    }
}

bool uploads_sent (const core_t *core, uint64_t session, const copykey_t *key)
{
    const chunk_t *chunk = chunks_find (core, key);

    if (!chunk)
        return false;
    LIST_EACH (const pin_t, pin, &chunk->pins, in_chunk)
        if (pin->proved && pin->upload->session == session)
            return true;
    return false;
}

const core_policy_t *uploads_policy (const core_t *core, const pin_t *pin)
{
    static const core_policy_t one = {.replicas = 1, .min_replicas = 1};
    const core_policy_t *policy = policies_find (core, pin->upload->policy);

    if (!policy)
        policy = policies_find (core, 0);
    return policy ? policy : &one;
}

/* Queues a check of the newly committed CHUNK if it has more or fewer replicas than its
 * files require. */
static void check_committed (core_t *core, const chunk_t *chunk)
{
    static const claim_t none = {0};
    core_chunk_t found;

    if (chunks_lookup (core, &chunk->key, &found) != DFS_OK ||
        health_classify (core, &found, &none).next != NEXT_NOTHING)
        backlog_check (core, &chunk->key);
}

void uploads_committed (core_t *core, const event_t *event)
{
    const event_committed_t *committed = &event->u.committed;
    upload_t *upload;

    for (size_t i = 0; i < committed->n; i++) {
        chunk_t *chunk = chunks_find (core, &committed->keys[i]);

        if (!chunk)
            continue;
        check_committed (core, chunk);
        chunk->held++;
        LIST_EACH (pin_t, pin, &chunk->pins, in_chunk) {
            if (pin->upload->session == committed->session &&
                pin->state == PIN_DURABLE) {
                pin->upload->touched = core->now;
                uploads_unpin (core, pin);
            }
        }
        chunk->held--;
        chunks_release (core, chunk);
    }
    upload = committed->upload
                 ? uploads_find (core, committed->session, committed->upload)
                 : NULL;
    if (upload)
        unpin_all (core, upload, false);
}

/* Grants end with the connection. Chunks that are durable or are being replicated stay
 * pinned, because the client may reconnect and commit them. */
void uploads_session_gone (core_t *core, core_session_t *session)
{
    LIST_EACH (upload_t, upload, &session->uploads, owned) {
        list_remove (&upload->owned);
        unpin_all (core, upload, true);
    }
    list_remove (&session->notify);
}

void uploads_chunk_changed (core_t *core, chunk_t *chunk)
{
    core_chunk_t found;

    if (chunks_lookup (core, &chunk->key, &found) != DFS_OK)
        return;
    chunk->held++;
    LIST_EACH (pin_t, pin, &chunk->pins, in_chunk) {
        pin->nowhere = false;
        grants_check (core, pin, &found);
    }
    chunk->held--;
    chunks_release (core, chunk);
}

void uploads_condemned (core_t *core, chunk_t *chunk)
{
    /* For pins that were already reported as durable, the commit detects the loss. */
    chunk->held++;
    LIST_EACH (pin_t, pin, &chunk->pins, in_chunk) {
        if (pin->state == PIN_SENT || pin->state == PIN_REPLICATING)
            grants_fail (core, pin, DFS_EAGAIN);
    }
    chunk->held--;
    chunks_release (core, chunk);
}

void uploads_repair_stuck (core_t *core, chunk_t *chunk)
{
    core_chunk_t found;
    uint32_t live;

    if (chunks_lookup (core, &chunk->key, &found) != DFS_OK)
        return;
    live = health_replicas (core, &found, FOR_HAVE, NULL);
    chunk->held++;
    LIST_EACH (pin_t, pin, &chunk->pins, in_chunk) {
        if (pin->state != PIN_REPLICATING || live >= pin->promise)
            continue;
        if (policy_enough (core, uploads_policy (core, pin), live)) {
            pin->promise = live;
            grants_check (core, pin, &found);
        } else if (members_uncertain (core) == 0) {
            /* No worker is about to return. The client gets the real error when it
             * places the chunk again. */
            grants_fail (core, pin, DFS_EAGAIN);
        }
    }
    chunk->held--;
    chunks_release (core, chunk);
}
