/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "common/clock.h"
#include "common/hash/digest.h"
#include "common/list.h"
#include "common/log.h"
#include "common/map.h"
#include "common/rng.h"
#include "common/units.h"
#include "msgs/frames/cells.h"
#include "worker/flow/assemble.h"
#include "worker/flow/hasher.h"
#include "worker/flow/single_frame.h"

#define SILENCE_NS (30 * SEC)
#define GRACE_NS   (1 * SEC)
/* A worker that sends on has a window of eight such steps (flow/target.c). */
#define CREDIT_STEP (4 * MIB)

enum {
    ARRIVALS_MAX = 8192, /* with those refused, whose rest is still read */
    REFUSED_MAX = 1024,  /* of these, from one key */
    SENDERS = 1024,      /* slots of keys */
    TOUCHED_MAX = 256,
};

enum state {
    RECEIVING,
    PROVING,  /* had it: the sender shows that it has it too */
    SKIPPING, /* not wanted, or refused: the rest is read and dropped */
};

typedef struct arrival_id {
    int fd;
    uint64_t session;
    copykey_t key;
} arrival_id_t;

typedef struct arrival {
    list_t link; /* in `arrivals` */
    arrival_id_t id;
    enum state state;
    bool refused;  /* counted in the slot of its sender */
    uint32_t slot; /* of its sender */
    uint64_t deadline;
    uint64_t stored_len;
    uint64_t position; /* of the next byte */
    uint64_t upload;
    uint64_t trace;
    uint64_t gather; /* the Recode that takes the frames instead of the store, or 0 */
    bool whole;  /* all has come, and waits to be hashed: no frame is its any more */
    bool lost;   /* its connection is gone */
    bool credit; /* sender waits for credits */
    bool touched;
    bool keep; /* its frames wait in the settle's item for the next hop */
    uint64_t credited;
    uint64_t step; /* bytes that are worth a credit before the end */
    store_append_t *append;
    settle_t *settle;
    store_new_t what;     /* PROVING */
    hasher_chunk_t *hash; /* NULL: an earlier hop checked SHA-256 */
} arrival_t;

struct assemble {
    assemble_config_t config;
    list_t arrivals;
    map_t *by_id;  /* the arrivals that are not whole */
    uint64_t seed; /* secret, because senders choose the session and the key */
    size_t n;
    size_t appends;
    uint64_t bytes; /* of appends */
    hasher_t *hasher;
    digest_t *digest;                /* for small chunks */
    arrival_t *touched[TOUCHED_MAX]; /* credits are due */
    uint32_t refused[SENDERS];
    size_t n_touched;
};

static hasher_done_f hashed;

static bool has_id (const void *arrival, const void *id)
{
    const arrival_id_t *a = &((const arrival_t *)arrival)->id, *b = id;
    return a->fd == b->fd && a->session == b->session &&
           copykey_cmp (&a->key, &b->key) == 0;
}

assemble_t *assemble_new (const assemble_config_t *config)
{
    assemble_t *self = calloc (1, sizeof *self);
    assert (self);
    self->config = *config;
    self->by_id = map_new_keyed (has_id);
    self->seed = rng_secret_u64 ();
    self->hasher = hasher_new (digest_lanes (), hashed, self);
    self->digest = digest_new ();
    return self;
}

/* The digest is not verified yet, so every byte of the key enters the hash. */
static uint64_t id_hash (const assemble_t *self, const arrival_id_t *id)
{
    uint64_t hash = map_hash (self->seed ^ id->session);
    hash = map_hash (hash ^ (uint64_t)id->fd);
    for (size_t at = 0; at < sizeof id->key.digest; at += 8)
        hash = map_hash (hash ^ get_le64 (id->key.digest + at));
    return map_hash (hash ^ ((uint64_t)id->key.domain << 32 | id->key.part));
}

static void untouch (assemble_t *self, arrival_t *arrival)
{
    if (!arrival->touched)
        return;
    for (size_t i = 0; i < self->n_touched; i++)
        if (self->touched[i] == arrival) {
            self->touched[i] = self->touched[--self->n_touched];
            break;
        }
    arrival->touched = false;
}

/* Ends the append (if one is open) without a chunk. */
static void abort_append (assemble_t *self, arrival_t *arrival)
{
    if (arrival->append) {
        store_abort (&arrival->append);
        self->appends--;
        self->bytes -= arrival->stored_len;
    }
    settle_destroy (&arrival->settle);
    hasher_chunk_destroy (&arrival->hash);
}

static void forget (assemble_t *self, arrival_t *arrival)
{
    if (!arrival->whole)
        map_take (self->by_id, id_hash (self, &arrival->id), &arrival->id);
    list_remove (&arrival->link);
    self->refused[arrival->slot] -= arrival->refused;
    untouch (self, arrival);
    abort_append (self, arrival);
    self->n--;
    free (arrival);
}

void assemble_destroy (assemble_t **self_p)
{
    assemble_t *self = *self_p;
    if (!self)
        return;
    LIST_EACH (arrival_t, arrival, &self->arrivals, link)
        forget (self, arrival);
    map_destroy (&self->by_id, NULL);
    hasher_destroy (&self->hasher);
    digest_destroy (&self->digest);
    free (self);
    *self_p = NULL;
}

/* The rest of the chunk is read and dropped without another refusal. */
static void skip (assemble_t *self, arrival_t *arrival)
{
    abort_append (self, arrival);
    arrival->state = SKIPPING;
    arrival->credit = false;
    self->refused[arrival->slot] += !arrival->refused;
    arrival->refused = true;
}

/* NULL when there are too many. */
static arrival_t *add (assemble_t *self, const frame_t *frame, const sender_t *sender,
                       bool refused, uint64_t now)
{
    uint32_t slot = sender_slot (sender, SENDERS);
    if (self->n >= ARRIVALS_MAX || (refused && self->refused[slot] >= REFUSED_MAX))
        return NULL;
    arrival_t *arrival = calloc (1, sizeof *arrival);
    assert (arrival);
    arrival->id = (arrival_id_t){sender->fd, frame->session, frame->key};
    arrival->slot = slot;
    arrival->stored_len = frame->stored_len;
    arrival->trace = frame->trace;
    arrival->credit = frame->flags & FRAME_CREDIT;
    arrival->deadline = now + SILENCE_NS;
    map_add (self->by_id, id_hash (self, &arrival->id), arrival);
    list_push (&self->arrivals, &arrival->link);
    self->n++;
    return arrival;
}

static void refuse (assemble_t *self, const frame_t *frame, uint64_t upload,
                    const dfs_error_t *err)
{
    char chunk[COPYKEY_TEXT], text[256];
    log_info ("chunk_refused", "req=%016" PRIx64 " chunk=%s hop=%u err=%d text=%s",
              frame->trace, copykey_text (&frame->key, chunk), frame->hop, err->code,
              log_quote (text, sizeof text, err->text));
    notes_refused (self->config.notes, frame->session, upload, frame->trace,
                   &frame->key, 0, err->code, err->text);
}

static bool ends_here (const frame_t *frame)
{
    return frame->flags & (FRAME_LAST | FRAME_SMALL) ||
           frame->offset + frame->length == frame->stored_len;
}

/* The store takes no bytes; ERR says why. */
static int not_wanted (arrival_t *arrival, dfs_error_t *err)
{
    if (err->code == DFS_EEXIST)
        settle_had (&arrival->settle);
    else if (err->code == DFS_EAGAIN)
        arrival->settle = NULL; /* renewal: `done` has it */
    else
        return err->code;
    arrival->state = SKIPPING;
    return DFS_OK;
}

/* Reserves space for a chunk of several frames. */
static int begin (assemble_t *self, arrival_t *arrival, const frame_t *frame,
                  const grant_t *grant, dfs_error_t *err)
{
    store_info_t there;
    if (self->appends >= ASSEMBLE_APPENDS ||
        self->bytes + frame->stored_len > ASSEMBLE_BYTES)
        return fail (err, DFS_EAGAIN,
                     "the worker is receiving too many chunks at once");
    arrival->upload = grant->upload;
    if (grant->gather) {
        arrival->gather = grant->order;
        arrival->step = CREDIT_STEP;
        return DFS_OK;
    }
    arrival->settle = settle_arriving (self->config.settler, frame, grant);
    arrival->what = admit_describe (frame, grant);
    if (admit_must_hash (frame, grant)) {
        arrival->hash = hasher_chunk_new (self->hasher, frame->stored_len, arrival);
        if (frame->encoding == ENCODING_CELLS &&
            !hasher_chunk_decompress (arrival->hash, frame->true_len))
            return fail (err, DFS_EAGAIN,
                         "the worker is receiving too many compressed chunks at once");
        /* To know its name is not to have it: nothing is said before all is hashed. */
        if (store_find (self->config.store, &frame->key, &there, NULL) == 1) {
            arrival->state = PROVING;
            return DFS_OK;
        }
    } else
        arrival->step = CREDIT_STEP;
    arrival->append = store_begin (self->config.store, &arrival->what,
                                   settle_cookie (arrival->settle), err);
    if (!arrival->append)
        return not_wanted (arrival, err);
    arrival->keep =
        arrival->settle->item && forward_item_reserve (arrival->settle->item);
    self->appends++;
    self->bytes += frame->stored_len;
    return DFS_OK;
}

/* The sender has what was here before. */
static int proved (assemble_t *self, arrival_t *arrival, dfs_error_t *err)
{
    arrival->settle->whole_at = clock_mono ();
    store_append_t *append = store_begin (self->config.store, &arrival->what,
                                          settle_cookie (arrival->settle), err);
    if (!append)
        return not_wanted (arrival, err);
    store_abort (&append);
    return fail (err, DFS_EAGAIN,
                 "the existing replica was removed during the transfer");
}

/* All bytes are there, and are the right ones. */
static int finish (assemble_t *self, arrival_t *arrival, dfs_error_t *err)
{
    if (arrival->gather)
        return DFS_OK;
    if (arrival->state == PROVING)
        return proved (self, arrival, err);
    self->appends--;
    self->bytes -= arrival->stored_len;
    /* With its frames at hand it goes on now; otherwise when it can be read. */
    forward_item_t *item = NULL;
    if (arrival->keep) {
        item = arrival->settle->item;
        arrival->settle->item = NULL;
    }
    arrival->settle->whole_at = clock_mono ();
    arrival->settle = NULL; /* `done` has it from here on */
    store_seal (&arrival->append);
    settler_forward (self->config.settler, &item);
    return DFS_OK;
}

static void hashed (void *cookie, const uint8_t sum[DIGEST_LEN], void *arg)
{
    assemble_t *self = arg;
    arrival_t *arrival = cookie;
    const frame_t its = {.session = arrival->id.session,
                         .trace = arrival->trace,
                         .key = arrival->id.key};
    dfs_error_t err = {0};
    if (hasher_chunk_error (arrival->hash))
        refuse (self, &its, arrival->upload, hasher_chunk_error (arrival->hash));
    else if (admit_sum (sum, &arrival->id.key, &err) < 0 ||
             finish (self, arrival, &err) < 0)
        refuse (self, &its, arrival->upload, &err);
    forget (self, arrival);
}

static int receive (assemble_t *self, arrival_t *arrival, const frame_t *frame,
                    zmq_msg_t *body, uint64_t now, dfs_error_t *err)
{
    if (frame->offset != arrival->position || frame->stored_len != arrival->stored_len)
        return fail (err, DFS_EPROTO,
                     "received a frame at offset %" PRIu64
                     ", but expected offset %" PRIu64,
                     frame->offset, arrival->position);
    const void *data = zmq_msg_data (body);
    int rc = arrival->append && zmq_msg_size (body) == frame->length
                 ? store_write (arrival->append, frame->offset, data, frame->length,
                                frame->crcs, err)
                 : frame_check (frame, data, zmq_msg_size (body), err);
    if (rc == DFS_OK && arrival->gather)
        rc = recoder_receive (self->config.recoder, arrival->gather, frame, data, err);
    if (rc < 0)
        return rc;
    if (arrival->hash)
        hasher_chunk_add (arrival->hash, body, frame->flags & FRAME_MORE, now);
    if (arrival->keep)
        forward_item_keep (arrival->settle->item, body, frame);
    arrival->position += frame->length;
    arrival->whole = arrival->hash && arrival->position == arrival->stored_len;
    if (arrival->whole)
        map_take (self->by_id, id_hash (self, &arrival->id), &arrival->id);
    if (arrival->position == arrival->stored_len)
        return arrival->whole ? DFS_OK : finish (self, arrival, err);
    if (frame->flags & FRAME_LAST)
        return fail (err, DFS_EPROTO,
                     "the last frame arrived before the chunk was complete");
    return DFS_OK;
}

static void send_credit (assemble_t *self, arrival_t *arrival)
{
    if (arrival->position > arrival->credited)
        notes_credit (self->config.notes, arrival->id.session, arrival->upload,
                      &arrival->id.key, arrival->position);
    arrival->credited = arrival->position;
}

static void touch (assemble_t *self, arrival_t *arrival)
{
    if (!arrival->credit || arrival->touched ||
        arrival->position < arrival->credited + arrival->step)
        return;
    if (self->n_touched == TOUCHED_MAX)
        assemble_flush (self);
    arrival->touched = true;
    self->touched[self->n_touched++] = arrival;
}

void assemble_flush (assemble_t *self)
{
    for (size_t i = 0; i < self->n_touched; i++) {
        self->touched[i]->touched = false;
        send_credit (self, self->touched[i]);
    }
    self->n_touched = 0;
}

/* The first frame of a chunk. NULL: dealt with, nothing to follow. */
static arrival_t *first_frame (assemble_t *self, const frame_t *frame,
                               const sender_t *sender, zmq_msg_t *body, uint64_t now,
                               dfs_error_t *err)
{
    grant_t grant;
    memset (&grant, 0, sizeof grant);
    int rc = admit_frame (&self->config.admit, frame, sender, now, &grant, err);
    /* A large chunk is hashed next to others, even if it was compressed into one frame.
     */
    if (rc == DFS_OK && frame->length == frame->stored_len && !grant.gather &&
        (frame->true_len <= FRAME_MAX || !admit_must_hash (frame, &grant))) {
        rc = single_frame_store (&self->config, self->digest, frame, &grant, body, err);
        if (rc < 0)
            refuse (self, frame, grant.upload, err);
        else if (frame->flags & FRAME_CREDIT)
            notes_credit (self->config.notes, frame->session, grant.upload, &frame->key,
                          frame->length);
        return NULL;
    }
    arrival_t *arrival = add (self, frame, sender, rc < 0, now);
    if (!arrival) {
        if (rc == DFS_OK)
            fail (err, DFS_EAGAIN, "the worker is receiving too many chunks at once");
        refuse (self, frame, grant.upload, err);
        return NULL;
    }
    if (rc == DFS_OK)
        rc = begin (self, arrival, frame, &grant, err);
    if (rc < 0) {
        refuse (self, frame, grant.upload, err);
        skip (self, arrival);
    }
    return arrival;
}

void assemble_frame (assemble_t *self, const frame_t *frame, const sender_t *sender,
                     zmq_msg_t *body, uint64_t now)
{
    dfs_error_t err = {0};
    const arrival_id_t id = {sender->fd, frame->session, frame->key};
    arrival_t *arrival = map_find (self->by_id, id_hash (self, &id), &id);
    if (frame->offset == 0 && frame->grant_len) {
        if (arrival) /* sent again from the start */
            forget (self, arrival);
        arrival = first_frame (self, frame, sender, body, now, &err);
        if (!arrival)
            return;
    } else if (!arrival) {
        fail (&err, DFS_ESTALE, "the frame belongs to no transfer in progress");
        refuse (self, frame, 0, &err);
        if (!ends_here (frame) && (arrival = add (self, frame, sender, true, now)))
            skip (self, arrival);
        return;
    }
    arrival->deadline = now + (arrival->lost ? GRACE_NS : SILENCE_NS);
    if (arrival->state != SKIPPING) {
        if (receive (self, arrival, frame, body, now, &err) < 0) {
            refuse (self, frame, arrival->upload, &err);
            skip (self, arrival);
        }
    } else
        arrival->position = frame->offset + frame->length;
    touch (self, arrival);
    if (ends_here (frame)) {
        if (arrival->credit)
            send_credit (self, arrival);
        if (!arrival->whole)
            forget (self, arrival);
    }
}

uint64_t assemble_hash (assemble_t *self, uint64_t now)
{
    return hasher_run (self->hasher, now);
}

void assemble_lost (assemble_t *self, int fd, uint64_t now)
{
    LIST_EACH (arrival_t, a, &self->arrivals, link)
        if (a->id.fd == fd && !a->lost) {
            a->lost = true;
            if (a->deadline > now + GRACE_NS)
                a->deadline = now + GRACE_NS;
        }
}

void assemble_expire (assemble_t *self, uint64_t now)
{
    LIST_EACH (arrival_t, a, &self->arrivals, link) {
        if (a->deadline > now || a->whole)
            continue;
        if (a->state != SKIPPING) {
            char chunk[COPYKEY_TEXT];
            log_info ("chunk_aborted", "req=%016" PRIx64 " chunk=%s at=%" PRIu64,
                      a->trace, copykey_text (&a->id.key, chunk), a->position);
        }
        forget (self, a);
    }
}

bool assemble_idle (const assemble_t *self)
{
    return self->n == 0;
}
