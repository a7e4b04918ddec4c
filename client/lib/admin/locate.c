/* SPDX-License-Identifier: MPL-2.0 */
/* dfs_locate, dfs_verify and dfs_layout report where the chunks of a file are, and
 * whether they are intact. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/internal.h"
#include "client/lib/route/routes.h"
#include "client/lib/session/client.h"
#include "common/units.h"
#include "msgs/check.h"
#include "msgs/frames/stripe.h"
#include "msgs/node.h"

#define NOT_ASKED    1 /* no code of a copy */
#define LOCATE_PAGE  256
#define VERIFY_PAGE  64          /* extents, holes as well */
#define VERIFY_BYTES (256 * MIB) /* hashed at once */
#define VERIFY_RETRY (20 * SEC)
#define QUESTIONS    16 /* at once */
#define REPLICAS     48 /* and shards, of one chunk */

typedef struct located {
    dfs_chunk_info_t info;
    copykey_t key;
    size_t n;
    dfs_replica_t replicas[REPLICAS];
    dfs_stored_t stored[REPLICAS];
    uint16_t parts[REPLICAS];
    uint32_t data_shards, parity_shards; /* that its policies allow */
} located_t;

/* What the workers are asked about by one question. */
typedef struct batch {
    ask_t ask;
    Dfs__Verify body;
    located_t *chunks; /* owned */
    size_t n;
    uint64_t bytes; /* of all, as it began */
    uint64_t end;   /* the answer is about what lies before */
} batch_t;

/* The caller's function. Exactly one of the two is set. */
typedef struct receiver {
    dfs_chunk_f *chunk;
    dfs_layout_f *layout;
    void *arg;
} receiver_t;

typedef struct locate {
    call_t call;
    receiver_t receiver;
    uint8_t handle[512];
    size_t handle_len;
    bool peek;       /* nothing is hashed */
    uint64_t offset; /* of the next page */
    bool more;       /* there is one */
    uint64_t index;  /* of the next chunk */
    located_t *chunks;
    size_t n, at; /* those before AT are in batches */
    /* in the order of the file */
    batch_t batches[QUESTIONS];
    size_t first, asked;
    uint64_t bytes; /* of all that are asked about */
} locate_t;

static int take_open (void *arg, const void *body, dfs_error_t *err)
{
    locate_t *self = arg;
    const Dfs__Opened *reply = body;

    if (reply->n_results != 1)
        return fail_reply (err);
    const Dfs__OpenResult *result = reply->results[0];
    if (result->code < 0)
        return fail (err, result->code, "%s",
                     result->text ? result->text : dfs_error_text (result->code));
    if (!result->has_handle || result->handle.len > sizeof self->handle)
        return fail (err, DFS_EPROTO, "the broker's reply has no valid file handle");
    memcpy (self->handle, result->handle.data, result->handle.len);
    self->handle_len = result->handle.len;
    return 0;
}

static int open_path (locate_t *self, const char *path, const char *id,
                      dfs_error_t *err)
{
    return call_ask (&self->call,
                     MESSAGE (Open, open, .paths = &BYTES (path), .n_paths = 1,
                              WITH (verify, true), .has_version_id = id != NULL,
                              .version_id = BYTES (id)),
                     take_open, self, err);
}

/* Returns the row of CHUNK for WORKER and PART, which is added if necessary, or
 * REPLICAS if that is impossible. */
static size_t find_row (located_t *chunk, uint32_t worker, const char *name,
                        uint32_t part)
{
    unsigned k, index = 0;
    size_t at = 0;

    if (part > UINT16_MAX || (part && !stripe_split_part ((uint16_t)part, &k, &index)))
        return REPLICAS;
    while (at < chunk->n &&
           (chunk->replicas[at].worker != worker || chunk->parts[at] != part))
        at++;
    if (at < chunk->n || at == REPLICAS)
        return at;
    chunk->n++;
    chunk->parts[at] = (uint16_t)part;
    chunk->stored[at] =
        (dfs_stored_t){.form = part ? DFS_FORM_SHARD : DFS_FORM_PLAIN, .shard = index};
    chunk->replicas[at] = (dfs_replica_t){.worker = worker};
    snprintf (chunk->replicas[at].name, sizeof chunk->replicas[at].name, "%s", name);
    return at;
}

/* A chunk is stored compressed only if that makes it shorter. */
static void take_form (dfs_stored_t *to, const Dfs__Replica *from, uint64_t length)
{
    to->bytes = from->has_stored_length ? from->stored_length : length;
    to->bucket = from->bucket;
    to->compressed = from->stripe ? from->stripe->encoding != 0 : to->bytes < length;
    if (to->compressed && to->form == DFS_FORM_PLAIN)
        to->form = DFS_FORM_COMPRESSED;
}

static void take_chunk (locate_t *self, const Dfs__LocatedChunk *from)
{
    located_t *to = &self->chunks[self->n];

    memset (to, 0, sizeof *to);
    if (check_copykey (from->key, &to->key, NULL) < 0)
        return;
    self->n++;
    to->info.index = self->index++;
    to->info.offset = from->offset;
    to->info.size = from->length;
    to->info.inlined = from->has_inlined && from->inlined;
    copykey_text (&to->key, to->info.id);
    to->data_shards = from->data_shards;
    to->parity_shards = from->parity_shards;
    for (size_t i = 0; i < from->n_replicas; i++) {
        const Dfs__Replica *replica = from->replicas[i];
        size_t at = find_row (to, replica->worker, replica->name,
                              self->receiver.layout ? replica->part : 0);
        if (at == REPLICAS)
            continue;
        dfs_replica_t *out = &to->replicas[at];
        take_form (&to->stored[at], replica, from->length);
        to->stored[at].accepted = from->accepted != 0;
        snprintf (out->location, sizeof out->location, "%s",
                  replica->location ? replica->location : "");
        snprintf (out->state, sizeof out->state, "%s",
                  worker_state_name ((int)replica->state));
        out->verified_at_ns = replica->verified_at_ns;
    }
}

static int take_page (void *arg, const void *body, dfs_error_t *err)
{
    locate_t *self = arg;
    const Dfs__Located *page = body;

    if (page->n_chunks > 10000)
        return fail_reply (err);
    free (self->chunks);
    self->n = self->at = 0;
    self->chunks = calloc (page->n_chunks + 1, sizeof *self->chunks);
    assert (self->chunks);
    for (size_t i = 0; i < page->n_chunks; i++)
        take_chunk (self, page->chunks[i]);
    self->more = page->has_next_offset && page->next_offset > self->offset;
    self->offset = page->next_offset;
    return 0;
}

static int ask_page (locate_t *self, dfs_error_t *err)
{
    return call_ask (&self->call,
                     MESSAGE (Locate, locate,
                              .handle = DATA (self->handle, self->handle_len),
                              .offset = self->offset, WITH (limit, LOCATE_PAGE)),
                     take_page, self, err);
}

/* --- what the workers say --- */

static located_t *chunk_of (batch_t *self, const copykey_t *key, size_t from)
{
    for (size_t i = from; i < self->n; i++)
        if (copykey_cmp (&self->chunks[i].key, key) == 0)
            return &self->chunks[i];
    return NULL;
}

static void take_replica (located_t *chunk, const Dfs__VerifiedReplica *from,
                          uint16_t part)
{
    size_t at = find_row (chunk, from->worker, from->name, part);

    if (at == REPLICAS)
        return;
    dfs_replica_t *replica = &chunk->replicas[at];
    replica->code = from->code;
    if (from->has_verified_at_ns)
        replica->verified_at_ns = from->verified_at_ns;
}

static int take_verified (void *arg, const void *body, dfs_error_t *err)
{
    batch_t *self = arg;
    const Dfs__VerifyReply *reply = body;
    copykey_t key;

    (void)err;
    for (size_t i = 0; i < reply->n_replicas; i++) {
        if (check_copykey (reply->replicas[i]->key, &key, NULL) < 0)
            continue;
        uint16_t part = key.part;
        key.part = 0;
        /* equal chunks of a file have one answer */
        for (located_t *chunk = chunk_of (self, &key, 0); chunk;
             chunk = chunk_of (self, &key, (size_t)(chunk - self->chunks) + 1))
            take_replica (chunk, reply->replicas[i], part);
    }
    if (reply->has_next_offset && reply->next_offset > self->body.offset)
        self->end = reply->next_offset;
    return 0;
}

/* Copies that the broker did not ask about: they were made good elsewhere. */
static void drop_others (located_t *chunk)
{
    size_t n = 0;

    for (size_t i = 0; i < chunk->n; i++)
        if (chunk->replicas[i].code != NOT_ASKED) {
            chunk->stored[n] = chunk->stored[i];
            chunk->parts[n] = chunk->parts[i];
            chunk->replicas[n++] = chunk->replicas[i];
        }
    chunk->n = n;
}

/* --- several questions at once --- */

/* How many extents the first of N chunks have, with the holes between them: what one
 * question can be about, and at most *BYTES, which becomes what they have. *TAKEN are
 * those chunks. */
static uint32_t measure (const located_t *chunks, size_t n, uint64_t *bytes,
                         size_t *taken)
{
    uint64_t max = *bytes, end = 0;
    uint32_t extents = 0;

    *bytes = 0;
    for (*taken = 0; *taken < n; ++*taken) {
        const dfs_chunk_info_t *chunk = &chunks[*taken].info;
        uint32_t more = *taken > 0 && chunk->offset > end ? 2 : 1;
        if (extents + more > VERIFY_PAGE || (*taken > 0 && *bytes + chunk->size > max))
            break;
        extents += more;
        *bytes += chunk->size;
        end = chunk->offset + chunk->size;
    }
    return extents;
}

/* Asks the workers about the chunks of BATCH: to hash them again, or only whether they
 * have them and when they last verified them. */
static void start (locate_t *self, batch_t *batch)
{
    uint64_t bytes = UINT64_MAX;
    size_t taken;

    batch->body = *MESSAGE (
        Verify, verify, .handle = DATA (self->handle, self->handle_len),
        .offset = batch->chunks[0].info.offset,
        WITH (limit, measure (batch->chunks, batch->n, &bytes, &taken)),
        NONZERO (peek, self->peek), NONZERO (shards, self->receiver.layout != NULL));
    batch->end = UINT64_MAX;
    for (size_t i = 0; i < batch->n; i++)
        for (size_t j = 0; j < batch->chunks[i].n; j++)
            batch->chunks[i].replicas[j].code = NOT_ASKED;
    memset (&batch->ask, 0, sizeof batch->ask);
    batch->ask = (ask_t){.request = &batch->body,
                         .retry_ns = VERIFY_RETRY,
                         .use = take_verified,
                         .arg = batch};
    call_ask_start (&self->call, &batch->ask);
}

/* The next chunks into the next batch; false: there are none, or too many are asked
 * about already. */
static bool ask_more (locate_t *self)
{
    uint64_t bytes = self->peek ? UINT64_MAX : VERIFY_BYTES;
    size_t n;

    if (self->at == self->n || self->asked == QUESTIONS)
        return false;
    measure (&self->chunks[self->at], self->n - self->at, &bytes, &n);
    if (!self->peek && self->asked > 0 && self->bytes + bytes > VERIFY_BYTES)
        return false;
    batch_t *batch = &self->batches[(self->first + self->asked++) % QUESTIONS];
    batch->chunks = calloc (n, sizeof *batch->chunks);
    assert (batch->chunks);
    memcpy (batch->chunks, &self->chunks[self->at], n * sizeof *batch->chunks);
    batch->n = n;
    batch->bytes = bytes;
    self->bytes += bytes;
    self->at += n;
    start (self, batch);
    return true;
}

/* A shard names only its number of data shards. The parity is that of the policies, or,
 * for a stripe that they no longer allow, as much as the shards show. */
static dfs_layout_t layout_of (const located_t *chunk)
{
    dfs_layout_t layout = {.chunk = chunk->info, .stored = chunk->stored};
    unsigned k = 0, index, width = 0;

    for (size_t i = 0; i < chunk->n; i++)
        if (chunk->parts[i] && stripe_split_part (chunk->parts[i], &k, &index) &&
            index >= width)
            width = index + 1;
    layout.data_shards = k;
    if (k > 0)
        layout.parity_shards = k == chunk->data_shards ? chunk->parity_shards
                               : width > k             ? width - k
                                                       : 1;
    return layout;
}

static int show (located_t *chunk, const receiver_t *receiver, dfs_error_t *err)
{
    drop_others (chunk);
    chunk->info.replicas = chunk->replicas;
    chunk->info.n_replicas = chunk->n;
    dfs_layout_t layout = layout_of (chunk);
    int rc = receiver->layout ? receiver->layout (&layout, receiver->arg)
                              : receiver->chunk (&chunk->info, receiver->arg);
    return rc == 0 ? 0 : fail (err, rc, "the chunk listing was stopped by the caller");
}

/* Waits for the oldest question, and shows what it was about. When there were more
 * holes than could be seen, the answer ends before: the rest is asked for again. */
static int take_first (locate_t *self, dfs_error_t *err)
{
    batch_t *batch = &self->batches[self->first];
    int rc;

    for (;;) {
        size_t n = 0;
        rc = call_wait (&self->call, &batch->ask.op, err);
        while (rc == 0 && n < batch->n &&
               (n == 0 || batch->chunks[n].info.offset < batch->end))
            rc = show (&batch->chunks[n++], &self->receiver, err);
        if (rc != 0 || n == batch->n)
            break;
        batch->n -= n;
        memmove (batch->chunks, batch->chunks + n, batch->n * sizeof *batch->chunks);
        start (self, batch);
    }
    self->bytes -= batch->bytes;
    free (batch->chunks);
    self->first = (self->first + 1) % QUESTIONS;
    self->asked--;
    return rc;
}

/* Nobody wants the other answers. */
static void give_up (locate_t *self)
{
    pthread_mutex_lock (&self->call.dfs->lock);
    self->call.interrupted = true;
    pthread_mutex_unlock (&self->call.dfs->lock);
    for (; self->asked > 0; self->asked--) {
        call_wait (&self->call, &self->batches[self->first].ask.op, NULL);
        free (self->batches[self->first].chunks);
        self->first = (self->first + 1) % QUESTIONS;
    }
}

static int walk (dfs_t *dfs, const char *path, const char *id, bool verify,
                 receiver_t receiver, dfs_error_t *err)
{
    locate_t *self = calloc (1, sizeof *self);

    assert (self);
    int rc = call_begin (&self->call, dfs, err);
    if (rc < 0) {
        free (self);
        return rc;
    }
    self->receiver = receiver;
    self->peek = !verify;
    self->more = true;
    rc = open_path (self, path, id, err);
    while (rc == 0 && (self->more || self->at < self->n || self->asked > 0)) {
        if (self->at == self->n && self->more)
            rc = ask_page (self, err);
        else if (!ask_more (self))
            rc = take_first (self, err);
    }
    if (rc != 0)
        give_up (self);
    free (self->chunks);
    call_end (&self->call);
    free (self);
    return rc;
}

int dfs_locate (dfs_t *dfs, const char *path, dfs_chunk_f *each, void *arg,
                dfs_error_t *err)
{
    receiver_t receiver = {.chunk = each, .arg = arg};
    int rc;

    ROUTE (dfs, path, false, rc, err, walk (dfs, path, NULL, false, receiver, err));
    return rc;
}

int dfs_verify (dfs_t *dfs, const char *path, dfs_chunk_f *each, void *arg,
                dfs_error_t *err)
{
    receiver_t receiver = {.chunk = each, .arg = arg};
    int rc;

    ROUTE (dfs, path, false, rc, err, walk (dfs, path, NULL, true, receiver, err));
    return rc;
}

int locate_version (dfs_t *dfs, const char *path, const char *id, bool verify,
                    dfs_layout_f *each, void *arg, dfs_error_t *err)
{
    receiver_t receiver = {.layout = each, .arg = arg};
    int rc;

    ROUTE (dfs, path, false, rc, err, walk (dfs, path, id, verify, receiver, err));
    return rc;
}

int dfs_layout (dfs_t *dfs, const char *path, bool verify, dfs_layout_f *each,
                void *arg, dfs_error_t *err)
{
    return locate_version (dfs, path, NULL, verify, each, arg, err);
}
