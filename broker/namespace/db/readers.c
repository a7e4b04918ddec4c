/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/readers.h"
#include "broker/namespace/db/tables.h"
#include "common/clock.h"
#include "common/memory.h"

enum { KEPT = 32 };
#define KEEP_NS                                                                        \
    (60ULL * 1000000000) /* pages that a snapshot holds cannot be reused               \
                          */

typedef struct kept {
    kv_txn_t *txn; /* NULL: free */
    uint64_t index;
    uint64_t used;
} kept_t;

struct namespace_reader {
    namespace_t *ns;
    struct namespace_reader *next;
    kept_t kept[KEPT]; /* under ns->lock */
    catalog_t catalog;
    bool has_catalog;
    arena_t *scratch;
    ways_t ways[WAYS_KEPT]; /* by user; their epoch is the index of the snapshot */
    uint32_t asker;
    const Dfs__SessionToken *token; /* borrowed */
    namespace_lost_t *lost;         /* borrowed */
    namespace_t *asked; /* what namespace_reader_begin gives; NULL: never yet */
};

namespace_reader_t *namespace_reader_new (namespace_t *ns, dfs_error_t *err)
{
    (void)err;
    namespace_reader_t *self = calloc (1, sizeof *self);
    assert (self);
    self->ns = ns;
    self->scratch = arena_new (64 * 1024 * 1024);
    pthread_mutex_lock (&ns->lock);
    self->next = ns->readers;
    ns->readers = self;
    pthread_mutex_unlock (&ns->lock);
    return self;
}

void namespace_reader_destroy (namespace_reader_t **self_p)
{
    namespace_reader_t *self = *self_p;
    if (!self)
        return;
    pthread_mutex_lock (&self->ns->lock);
    namespace_reader_t **p = &self->ns->readers;
    while (*p != self)
        p = &(*p)->next;
    *p = self->next;
    for (int i = 0; i < KEPT; i++)
        kv_abort (&self->kept[i].txn);
    pthread_mutex_unlock (&self->ns->lock);
    catalog_clear (&self->catalog);
    for (size_t i = 0; i < WAYS_KEPT; i++)
        free (self->ways[i].dirs);
    arena_destroy (&self->scratch);
    free (self->asked);
    free (self);
    *self_p = NULL;
}

void namespace_reader_ask_as (namespace_reader_t *self, uint32_t asker)
{
    self->asker = asker;
}

void namespace_reader_use_token (namespace_reader_t *self,
                                 const Dfs__SessionToken *token)
{
    self->token = token;
}

uint32_t reader_asker (const namespace_reader_t *self)
{
    return self->asker;
}

arena_t *reader_scratch (namespace_reader_t *self)
{
    return self->scratch;
}

static int compare (const void *a, const void *b)
{
    return copykey_cmp (a, b);
}

void namespace_reader_lost (namespace_reader_t *self, namespace_lost_t *lost)
{
    self->lost = lost;
    if (lost && lost->n_keys > 0)
        qsort (lost->keys, lost->n_keys, sizeof *lost->keys, compare);
}

bool reader_suspect (const namespace_reader_t *self, const copykey_t *key, size_t entry)
{
    namespace_lost_t *lost = self->lost;

    if (!lost ||
        (!lost->any && (lost->n_keys == 0 || !bsearch (key, lost->keys, lost->n_keys,
                                                       sizeof *key, compare))))
        return false;
    ARRAY_GROW (lost->suspects, lost->cap_suspects, lost->n_suspects);
    lost->suspects[lost->n_suspects++] = (namespace_suspect_t){*key, entry};
    return true;
}

bool readers_tidy (namespace_t *ns, uint64_t now)
{
    bool any = false;

    pthread_mutex_lock (&ns->lock);
    for (namespace_reader_t *r = ns->readers; r; r = r->next)
        for (int i = 0; i < KEPT; i++)
            if (r->kept[i].txn && r->kept[i].used + KEEP_NS < now)
                kv_abort (&r->kept[i].txn);
            else
                any |= r->kept[i].txn != NULL;
    pthread_mutex_unlock (&ns->lock);
    return any;
}

static kv_txn_t *take_kept (namespace_reader_t *self, uint64_t index)
{
    kv_txn_t *txn = NULL;
    pthread_mutex_lock (&self->ns->lock);
    for (int i = 0; !txn && i < KEPT; i++)
        if (self->kept[i].txn && self->kept[i].index == index) {
            txn = self->kept[i].txn;
            self->kept[i].txn = NULL;
        }
    pthread_mutex_unlock (&self->ns->lock);
    return txn;
}

/* Policies and users as of the snapshot, read again only when they changed. */
static int follow_catalog (namespace_reader_t *self, view_t *view, uint64_t changed,
                           dfs_error_t *err)
{
    if (self->has_catalog && self->catalog.index == changed)
        return 0;
    int rc = catalog_load (&self->catalog, view, changed, err);
    self->has_catalog = rc == 0;
    return rc;
}

int reader_take (namespace_reader_t *self, uint64_t index, snapshot_t *out,
                 dfs_error_t *err)
{
    arena_reset (self->scratch);
    *out = (snapshot_t){.view = {.kv = self->ns->view.kv, .catalog = &self->catalog}};
    out->view.token = self->token;
    if (index)
        out->view.txn = take_kept (self, index);
    if (!out->view.txn)
        out->view.txn = kv_begin (self->ns->view.kv, false, err);
    if (!out->view.txn)
        return err ? err->code : DFS_EINTERNAL;
    Dfs__RecState *state;
    int rc = state_read (&out->view, self->scratch, &state, err);
    if (rc > 0)
        view_follow (&out->view, state->format, state->counters, state->n_counters);
    if (rc == 0)
        rc = fail (err, DFS_EUNAVAIL, "this broker has no metadata yet");
    if (rc > 0 && index && state->applied != index)
        rc = fail (
            err, DFS_ESTALE,
            "the point in time at which this listing started is no longer available");
    if (rc > 0) {
        out->index = out->view.ways_epoch = state->applied;
        out->view.ways = self->ways;
        uint64_t changed =
            C_CATALOG < state->n_counters ? state->counters[C_CATALOG] : 0;
        rc = follow_catalog (self, &out->view, changed, err);
    }
    if (rc < 0)
        kv_abort (&out->view.txn);
    return rc;
}

void reader_give (namespace_reader_t *self, snapshot_t *snapshot, bool keep)
{
    kv_txn_t *drop = snapshot->view.txn;
    snapshot->view.txn = NULL;
    kv_confirm (drop, NULL); /* the owner asks for the result before it replies */
    if (keep && !snapshot->view.broken) {
        pthread_mutex_lock (&self->ns->lock);
        kept_t *slot = &self->kept[0]; /* a free one, or the one used longest ago */
        for (int i = 0; i < KEPT && slot->txn; i++)
            if (!self->kept[i].txn || self->kept[i].used < slot->used)
                slot = &self->kept[i];
        kv_txn_t *old = slot->txn;
        *slot = (kept_t){.txn = drop, .index = snapshot->index, .used = clock_mono ()};
        pthread_mutex_unlock (&self->ns->lock);
        drop = old;
    }
    kv_abort (&drop);
}

uint64_t namespace_reader_index (namespace_reader_t *self)
{
    snapshot_t snapshot;
    if (reader_take (self, 0, &snapshot, NULL) < 0)
        return 0;
    reader_give (self, &snapshot, false);
    return snapshot.index;
}

/* --- look-ups of moments --- */

bool namespace_readers_know (const namespace_t *self, uint64_t at)
{
    uint64_t durable = self->durable;

    return self->seeded && at <= durable && self->altered <= durable &&
           self->catalog.index <= durable &&
           self->view.ways_epoch == self->ways_durable;
}

namespace_t *namespace_reader_begin (namespace_reader_t *self, dfs_error_t *err)
{
    snapshot_t snapshot;

    if (reader_take (self, 0, &snapshot, err) < 0)
        return NULL;
    if (!self->asked) {
        self->asked = calloc (1, sizeof *self->asked);
        assert (self->asked);
        self->asked->scratch = self->scratch;
        self->asked->seeded = true;
    }
    self->asked->view = snapshot.view;
    /* Many look-ups come beside each other. */
    self->asked->view.cursors = self->asked->cursors;
    self->asked->applied = snapshot.index;
    return self->asked;
}

void namespace_reader_end (namespace_reader_t *self)
{
    namespace_t *asked = self->asked;

    kv_confirm (asked->view.txn, NULL);
    memset (asked->cursors, 0, sizeof asked->cursors);
    kv_abort (&asked->view.txn);
}
