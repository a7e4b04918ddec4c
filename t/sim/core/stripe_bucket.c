/* SPDX-License-Identifier: MPL-2.0 */
/* The bucket of the world in stripe_world.h, as doc/format/bucket.md describes it. An
 * object is a copy with part 0 on the bucket worker. An object on standby stays in the
 * bucket, and has DAMAGED set. The code runs on one thread. */
#include "t/sim/core/stripe_world.h"

site_copy_t *site_object (site_t *self, uint32_t chunk)
{
    site_copies_t *disks = &self->chunks[chunk].disks;
    int at = site_find (disks, self->config.bucket, 0);

    return at < 0 ? NULL : &disks->of[at];
}

int site_read_object (site_t *self, uint32_t chunk)
{
    site_copy_t *object = site_object (self, chunk);

    if (!object || object->damaged)
        return DFS_ENOENT;
    if (self->fault == BUCKET_DOWN)
        return DFS_EUNAVAIL;
    if (self->fault != BUCKET_LIES && !object->wrong) {
        object->verified = true;
        return DFS_OK;
    }
    site_report (self, CHANGE_DAMAGED, chunk, object, 0);
    object->damaged = true;
    self->objects_damaged++;
    if (object->wrong) /* it can never return, so the world forgets it */
        site_remove (&self->chunks[chunk].disks, self->config.bucket, 0);
    return DFS_EDAMAGED;
}

int site_write_object (site_t *self, uint32_t chunk, site_copy_t *copy)
{
    const site_copy_t *old = site_object (self, chunk);

    REQUIRE (self, copy->part == 0 && self->chunks[chunk].stored >= STRIPE_BYTES_MIN);
    if (self->fault != BUCKET_WORKS)
        return DFS_EUNAVAIL;
    /* Only a first object decays right after its upload. If a renewal did, the bucket
     * would have destroyed the only copy. */
    copy->verified = old && old->verified;
    copy->wrong = !old && rng_below (&self->rng, 100) < self->config.wrong;
    self->objects_written++;
    return DFS_OK;
}

void site_set_fault (site_t *self, enum bucket_fault fault)
{
    self->fault = fault;
    for (uint32_t c = 0; fault == BUCKET_WORKS && c < self->config.chunks; c++) {
        site_copy_t *object = site_object (self, c);

        if (!object || !object->damaged)
            continue;
        object->damaged = false;
        site_report (self, CHANGE_STORED, c, object, 0);
    }
}

void site_list_bucket (site_t *self)
{
    for (uint32_t c = 0; c < self->config.chunks; c++) {
        site_copy_t *object = site_object (self, c);

        if (!object)
            continue;
        object->damaged = false;
        site_report (self, CHANGE_STORED, c, object, 0);
    }
}
