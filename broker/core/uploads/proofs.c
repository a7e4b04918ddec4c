/* SPDX-License-Identifier: MPL-2.0 */
/* Remembers which upload has sent which chunk. Workers report that to every broker, so
 * a new leader can accept the proofs of possession that a stream cannot repeat. */
#include "broker/core/uploads/proofs.h"

#include <stdlib.h>

#define PROOFS_MAX 65536

typedef struct proof {
    list_t node;
    uint64_t upload;
    copykey_t key;
} proof_t;

struct core_proofs {
    map_t *map;
    list_t oldest_first;
};

static bool match (const void *entry, const void *key)
{
    const proof_t *a = entry, *b = key;

    return a->upload == b->upload && copykey_cmp (&a->key, &b->key) == 0;
}

static uint64_t hash (const proof_t *proof)
{
    return map_hash (proof->upload) ^ copykey_hash (&proof->key);
}

static void begin (core_t *core)
{
    core->proofs->map = map_new_keyed (match);
}

static void end (core_t *core)
{
    map_destroy (&core->proofs->map, free);
}

const core_part_t proofs_part = {
    .size = sizeof (struct core_proofs), .begin = begin, .end = end};

bool proofs_contain (const core_t *core, uint64_t upload, const copykey_t *key)
{
    const proof_t wanted = {.upload = upload, .key = *key};

    return map_find (core->proofs->map, hash (&wanted), &wanted) != NULL;
}

void proofs_add (core_t *core, uint64_t upload, const copykey_t *key)
{
    struct core_proofs *self = core->proofs;
    proof_t *proof;

    if (proofs_contain (core, upload, key))
        return;
    if (map_count (self->map) < PROOFS_MAX) {
        proof = memory_alloc (sizeof *proof);
    } else {
        proof = LIST_OF (self->oldest_first.next, proof_t, node);
        list_remove (&proof->node);
        map_take (self->map, hash (proof), proof);
    }
    *proof = (proof_t){.upload = upload, .key = *key};
    list_push (&self->oldest_first, &proof->node);
    map_add (self->map, hash (proof), proof);
}
