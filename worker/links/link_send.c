/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <inttypes.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/units.h"
#include "config.h"
#include "msgs/check.h"
#include "msgs/counters.h"
#include "msgs/level.h"
#include "msgs/node.h"
#include "worker/links/link_private.h"

bool peer_leads (const broker_link_t *self, const peer_t *peer)
{
    return !self->leader[0] || strcmp (peer->node->name, self->leader) == 0;
}

int peer_send (broker_link_t *self, peer_t *peer, Dfs__Envelope *env)
{
    (void)self;
    if (!peer->dealer || !peer->connected)
        return DFS_EUNAVAIL;
    if (peer->welcomed) {
        env->has_session = true;
        env->session = peer->session;
    }
    peer->drained[LINK_DEALER] = false;
    int rc = envelope_send (peer->dealer, NULL, 0, env);
    if (rc < 0 && rc != DFS_EAGAIN)
        log_warn ("send_failed", "peer=%s type=%d err=%d", peer->node->name,
                  env->body_case, rc);
    return rc;
}

static size_t fill_stores (const broker_link_t *self, Dfs__Store *stores,
                           Dfs__Store **pointers)
{
    size_t n = 0;
    for (size_t i = 0; i < self->n_disks; i++) {
        const store_disk_t *d = &self->disks[i];
        if (!d->usable)
            continue;
        Dfs__Store *s = &stores[n];
        dfs__store__init (s);
        s->id.data = (uint8_t *)(uintptr_t)d->id;
        s->id.len = sizeof d->id;
        s->incarnation = d->incarnation;
        s->last_seq = d->last_seq;
        s->has_digest = true;
        s->digest = d->digest;
        s->first_seq = d->first_seq;
        s->has_capacity = s->has_used = s->has_chunks = true;
        s->capacity = d->capacity;
        s->used = d->used;
        s->chunks = d->chunks;
        pointers[n++] = s;
    }
    return n;
}

/* The storage for the FormUsage rows of one Store message. */
typedef struct usage_rows {
    Dfs__FormUsage rows[FORMS];
    Dfs__FormUsage *pointers[FORMS];
} usage_rows_t;

/* Adds the usage counters to the messages that fill_stores has filled. */
static void fill_usage (const broker_link_t *self, Dfs__Store *store,
                        usage_rows_t *usage)
{
    for (size_t i = 0; i < self->n_disks; i++) {
        const store_disk_t *disk = &self->disks[i];
        if (!disk->usable)
            continue;
        store->has_disk_class = store->has_moved_down = store->has_moved_up = true;
        store->disk_class = (uint32_t)disk->disk_class;
        store->moved_down = disk->moved_down;
        store->moved_up = disk->moved_up;
        store->usage = usage->pointers;
        for (uint32_t form = 0; form < FORMS; form++) {
            Dfs__FormUsage *row = &usage->rows[form];
            if (disk->usage[form].copies == 0)
                continue;
            dfs__form_usage__init (row);
            row->form = form;
            row->copies = disk->usage[form].copies;
            row->true_bytes = disk->usage[form].true_bytes;
            row->stored_bytes = disk->usage[form].stored_bytes;
            store->usage[store->n_usage++] = row;
        }
        store++;
        usage++;
    }
}

int send_hello (broker_link_t *self, peer_t *peer)
{
    const link_config_t *config = &self->config;
    Dfs__Store stores[LINK_DISKS];
    Dfs__Store *pointers[LINK_DISKS];
    self->n_disks = store_disks (config->store, self->disks, LINK_DISKS);
    Dfs__Hello hello = DFS__HELLO__INIT;
    hello.version_min = hello.version_max = ENVELOPE_VERSION;
    hello.cluster_id.data = (uint8_t *)(uintptr_t)config->cluster->id;
    hello.cluster_id.len = sizeof config->cluster->id;
    hello.role = DFS__ROLE__ROLE_WORKER;
    hello.name = config->node->name;
    hello.software = (char *)(uintptr_t)PACKAGE_STRING;
    hello.has_level = true;
    hello.level = LEVEL_MAX;
    if (config->identity->secure) {
        hello.has_key = true;
        hello.key.data = (uint8_t *)(uintptr_t)config->identity->keys.public_key;
        hello.key.len = 32;
    }
    hello.n_stores = fill_stores (self, stores, pointers);
    hello.stores = pointers;
    hello.host = config->node->host;
    hello.has_port = true;
    hello.port = config->port;
    hello.has_sealed_port = hello.has_cipher = config->sealed_port > 0;
    hello.sealed_port = config->sealed_port;
    hello.cipher = aead_best ();
    hello.location = config->node->location;
    hello.has_bucket = hello.bucket = config->node->bucket.url != NULL;
    hello.has_holds_backup = hello.holds_backup = metadata_backup_exists (self->names);
    hello.has_incarnation = true;
    hello.incarnation = self->incarnation;
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    env.body_case = DFS__ENVELOPE__BODY_HELLO;
    env.hello = &hello;
    return peer_send (self, peer, &env);
}

void send_ping (broker_link_t *self, peer_t *peer)
{
    Dfs__Ping ping = DFS__PING__INIT;
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    env.body_case = DFS__ENVELOPE__BODY_PING;
    env.ping = &ping;
    env.has_seq = true;
    env.seq = self->incarnation;
    peer_send (self, peer, &env);
}

/* A pass is under way until the brokers know what it found: who sees it end sees the
 * repair it caused, or its end. SCRUB was looked at before the disks. */
static void fill_scrub (broker_link_t *self, const store_scrub_t *scrub,
                        Dfs__Heartbeat *beat)
{
    for (size_t i = 0; i < self->n_disks; i++) {
        if (scrub->passed != self->scrub_passed)
            self->scrub_told[i] = self->disks[i].last_seq;
        if (scrub->passes == 0 && self->disks[i].usable &&
            !changes_known (self, i, self->scrub_told[i]))
            beat->scrub_passes++;
    }
    self->scrub_passed = scrub->passed;
}

uint64_t beat_interval (const broker_link_t *self)
{
    uint64_t interval = self->config.cluster->heartbeat_ns;
    return interval ? interval : 500 * MS;
}

/* Sets the worker's condition to that of its best disk, which can still take chunks.
 * Returns whether the condition has changed. */
static bool update_condition (broker_link_t *self)
{
    int best = CONDITION_FAILING;

    for (size_t i = 0; i < self->n_disks; i++)
        if (self->disks[i].usable && self->disks[i].condition < best)
            best = self->disks[i].condition;
    if (best == self->condition)
        return false;
    self->condition = best;
    log_warn ("condition", "condition=%s", worker_condition_name (best));
    return true;
}

void send_heartbeat (broker_link_t *self, bool all)
{
    const link_config_t *config = &self->config;
    uint32_t worker = directory_self (config->directory);
    store_scrub_t scrub;
    store_scrub_state (config->store, &scrub);
    self->n_disks = store_disks (config->store, self->disks, LINK_DISKS);
    /* The leader compares the condition with the used space, so both must come from the
     * same sample. All brokers learn of a change at once. */
    all |= update_condition (self);
    if (worker == 0)
        return;
    pulse_load_t load;
    link_load_t flow = {0};
    pulse_sample (self->pulse, self->now, &load);
    if (config->load)
        config->load (&flow, config->load_arg);
    Dfs__Store stores[LINK_DISKS];
    Dfs__Store *pointers[LINK_DISKS];
    Dfs__Heartbeat beat = DFS__HEARTBEAT__INIT;
    beat.worker = worker;
    beat.number = ++self->beat;
    beat.incarnation = self->incarnation;
    beat.condition = (uint32_t)self->condition;
    beat.n_stores = fill_stores (self, stores, pointers);
    beat.stores = pointers;
    usage_rows_t usage[LINK_DISKS];
    fill_usage (self, stores, usage);
    for (size_t i = 0; i < beat.n_stores; i++) {
        beat.capacity += stores[i].capacity;
        beat.used += stores[i].used;
        beat.chunks += stores[i].chunks;
    }
    beat.has_stream_queued = beat.has_interval_ns = true;
    beat.stream_queued = flow.stream_queued;
    beat.has_cipher = config->sealed_port > 0;
    beat.cipher = aead_best ();
    beat.has_away_ns = self->away_ns > 0;
    beat.away_ns = self->away_ns;
    beat.has_sealed_port = beat.has_stream_lo = beat.has_stream_hi = true;
    beat.sealed_port = config->sealed_port;
    beat.stream_lo = config->node->stream_lo;
    beat.stream_hi = config->node->stream_hi;
    beat.has_clock_ns = true;
    beat.clock_ns = clock_wall ();
    hot_list_fill (&self->hot, &beat);
    link_report_conditions (self, &beat); /* resets the arena */
#define SET(field, source, ...) counters_set (&beat.base, #field, source, self->arena);
    HEARTBEAT_COUNTERS (SET)
    fill_scrub (self, &scrub, &beat);
    beat.network = peer_check_report (self->peer_check, self->arena, self->now);
    for (size_t i = 0; i < self->n; i++)
        if (changes_current (self, &self->peers[i]))
            message_add (self->arena, beat.network, brokers, self->peers[i].node->name);
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    env.body_case = DFS__ENVELOPE__BODY_HEARTBEAT;
    env.heartbeat = &beat;
    uint64_t interval = beat_interval (self);
    Dfs__NodeReport *report = beat.report;
    for (size_t i = 0; i < self->n; i++) {
        const peer_t *peer = &self->peers[i];
        beat.report = link_report_for (self, peer, report);
        bool often = peer_leads (self, peer);
        beat.interval_ns = interval * (often ? 1 : FOLLOWER_BEATS);
        if (peer->pulse && (often || all || self->beat % FOLLOWER_BEATS == 0))
            envelope_send (peer->pulse, NULL, 'H', &env);
    }
}

/* --- notes --- */

static bool is_for (const broker_link_t *self, const peer_t *peer, int to)
{
    if (!peer->welcomed)
        return false;
    if (to >= 0)
        return peer->index == to;
    return to == NOTE_TO_ALL || peer_leads (self, peer);
}

static void send_to (broker_link_t *self, const note_t *note, Dfs__Envelope *env)
{
    if (note->trace) {
        env->has_trace = true;
        env->trace = note->trace;
    }
    for (size_t i = 0; i < self->n; i++)
        if (is_for (self, &self->peers[i], note->to))
            peer_send (self, &self->peers[i], env);
}

static void send_refused (broker_link_t *self, const note_t *note)
{
    Dfs__CopyKey key = DFS__COPY_KEY__INIT;
    check_put_copykey (&note->key, &key);
    Dfs__Refused body = DFS__REFUSED__INIT;
    body.session = note->session;
    body.key = &key;
    body.code = note->code;
    body.text = note->text[0] ? (char *)(uintptr_t)note->text : NULL;
    body.has_upload = note->upload != 0;
    body.upload = note->upload;
    body.has_worker = true;
    body.worker = note->worker ? note->worker : directory_self (self->config.directory);
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    env.body_case = DFS__ENVELOPE__BODY_REFUSED;
    env.refused = &body;
    send_to (self, note, &env);
}

static void send_credit (broker_link_t *self, const note_t *note)
{
    Dfs__CopyKey key = DFS__COPY_KEY__INIT;
    check_put_copykey (&note->key, &key);
    Dfs__Credit body = DFS__CREDIT__INIT;
    body.session = note->session;
    body.key = &key;
    body.consumed = note->consumed;
    body.has_upload = note->upload != 0;
    body.upload = note->upload;
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    env.body_case = DFS__ENVELOPE__BODY_CREDIT;
    env.credit = &body;
    send_to (self, note, &env);
}

static void send_ready (broker_link_t *self, const note_t *note)
{
    const link_config_t *config = &self->config;
    Dfs__Worker worker = DFS__WORKER__INIT;
    worker.id = directory_self (config->directory);
    worker.name = config->node->name;
    worker.host = config->node->host;
    worker.port = note->port;
    if (config->identity->secure) {
        worker.has_key = true;
        worker.key.data = (uint8_t *)(uintptr_t)config->identity->keys.public_key;
        worker.key.len = 32;
    }
    Dfs__StreamReady body = DFS__STREAM_READY__INIT;
    body.session = note->session;
    body.worker = &worker;
    if (note->seal.cipher != AEAD_NONE) {
        body.has_cipher = body.has_secret = true;
        body.cipher = note->seal.cipher;
        body.secret.data = (uint8_t *)(uintptr_t)note->seal.secret;
        body.secret.len = sizeof note->seal.secret;
    }
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    env.body_case = DFS__ENVELOPE__BODY_STREAM_READY;
    env.stream_ready = &body;
    send_to (self, note, &env);
}

static void send_send_refused (broker_link_t *self, const note_t *note)
{
    Dfs__PieceRefused pieces[256];
    Dfs__PieceRefused *pointers[256];
    for (size_t done = 0; done < note->n;) {
        size_t n = 0;
        for (; n < 256 && done < note->n; n++, done++) {
            dfs__piece_refused__init (&pieces[n]);
            pieces[n].piece = note->pieces[done].piece;
            pieces[n].code = note->pieces[done].code;
            pointers[n] = &pieces[n];
        }
        Dfs__SendRefused body = DFS__SEND_REFUSED__INIT;
        body.session = note->session;
        body.n_pieces = n;
        body.pieces = pointers;
        body.has_worker = true;
        body.worker = directory_self (self->config.directory);
        Dfs__Envelope env = DFS__ENVELOPE__INIT;
        env.body_case = DFS__ENVELOPE__BODY_SEND_REFUSED;
        env.send_refused = &body;
        send_to (self, note, &env);
    }
}

static void send_yielded (broker_link_t *self, const note_t *note)
{
    Dfs__SendPiece pieces[128];
    Dfs__SendPiece *pointers[128];
    Dfs__CopyKey keys[128];
    for (size_t done = 0; done < note->n;) {
        size_t n = 0;
        for (; n < 128 && done < note->n; n++, done++) {
            const note_yielded_t *y = &note->yielded[done];
            dfs__send_piece__init (&pieces[n]);
            dfs__copy_key__init (&keys[n]);
            check_put_copykey (&y->key, &keys[n]);
            pieces[n].piece = y->piece;
            pieces[n].key = &keys[n];
            pieces[n].offset = y->offset;
            pieces[n].length = y->length;
            pointers[n] = &pieces[n];
        }
        Dfs__Yielded body = DFS__YIELDED__INIT;
        body.session = note->session;
        body.n_pieces = n;
        body.pieces = pointers;
        Dfs__Envelope env = DFS__ENVELOPE__INIT;
        env.body_case = DFS__ENVELOPE__BODY_YIELDED;
        env.yielded = &body;
        send_to (self, note, &env);
    }
}

static void send_traced (broker_link_t *self, const note_t *note)
{
    Dfs__TracedStep steps[NOTE_STEPS], *pointers[NOTE_STEPS];
    Dfs__Traced body = DFS__TRACED__INIT;
    for (size_t i = 0; i < note->n; i++) {
        dfs__traced_step__init (&steps[i]);
        steps[i].step = (Dfs__TraceStep)note->steps[i].step;
        steps[i].us = note->steps[i].ns / 1000;
        steps[i].has_bytes = true;
        steps[i].bytes = note->steps[i].bytes;
        pointers[i] = &steps[i];
    }
    body.session = note->session;
    body.n_steps = note->n;
    body.steps = pointers;
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    env.body_case = DFS__ENVELOPE__BODY_TRACED_STEPS;
    env.traced_steps = &body;
    send_to (self, note, &env);
}

static void send_order_result (broker_link_t *self, const note_t *note)
{
    Dfs__VerifyResult results[64];
    Dfs__VerifyResult *pointers[64];
    Dfs__CopyKey keys[64];
    assert (note->n <= 64);
    for (size_t i = 0; i < note->n; i++) {
        dfs__verify_result__init (&results[i]);
        dfs__copy_key__init (&keys[i]);
        check_put_copykey (&note->verified[i].key, &keys[i]);
        results[i].key = &keys[i];
        results[i].code = note->verified[i].code;
        results[i].has_bytes = true;
        results[i].bytes = note->verified[i].bytes;
        results[i].has_verified_at_ns = true;
        results[i].verified_at_ns = note->verified[i].verified_at;
        results[i].has_read_day = results[i].has_read_days =
            note->verified[i].read_days != 0;
        results[i].read_day = note->verified[i].read_day;
        results[i].read_days = note->verified[i].read_days;
        pointers[i] = &results[i];
    }
    Dfs__OrderResult body = DFS__ORDER_RESULT__INIT;
    body.order = note->order;
    body.code = note->code;
    body.text = note->text[0] ? (char *)(uintptr_t)note->text : NULL;
    body.n_verified = note->n;
    body.verified = pointers;
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    env.body_case = DFS__ENVELOPE__BODY_ORDER_RESULT;
    env.order_result = &body;
    send_to (self, note, &env);
}

void send_note (broker_link_t *self, const note_t *note)
{
    switch (note->kind) {
    case NOTE_REFUSED:
        send_refused (self, note);
        break;
    case NOTE_HOT:
        hot_list_add (&self->hot, &note->key);
        break;
    case NOTE_CREDIT:
        send_credit (self, note);
        break;
    case NOTE_STREAM_READY:
        send_ready (self, note);
        break;
    case NOTE_SEND_REFUSED:
        send_send_refused (self, note);
        break;
    case NOTE_TRACED:
        send_traced (self, note);
        break;
    case NOTE_YIELDED:
        send_yielded (self, note);
        break;
    case NOTE_ORDER_RESULT:
        send_order_result (self, note);
        break;
    case NOTE_STORED_AGAIN:
        changes_again (self, note);
        break;
    case NOTE_CHANGED:
        link_add_change (self, note);
        break;
    case NOTE_STATE:
        self->beat_at = 0;
        break;
    }
}
