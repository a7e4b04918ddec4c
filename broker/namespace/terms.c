/* SPDX-License-Identifier: MPL-2.0 */
#include "broker/namespace/terms.h"

#include "broker/namespace/db/tables.h"
#include "msgs/features.h"

#define TERM_KEY 24 /* the last index, the incarnation and the term */

/* Terms of one incarnation get different tags. The factor separates the incarnations,
 * whose terms and indexes repeat if one backup is restored twice. Running clients hold
 * such tags, so the formula must not change. */
static uint32_t tag_of (uint64_t incarnation, uint64_t term)
{
    const uint32_t tag = (uint32_t)(incarnation * 2654435761U + term);

    return tag ? tag : UINT32_MAX;
}

int terms_end_epoch (op_t *op, dfs_error_t *err)
{
    const namespace_t *ns = op->ns;
    uint8_t key[TERM_KEY];

    if (!ns->seeded)
        return 0;
    put64 (put64 (put64 (key, ns->applied), ns->seed->incarnation), ns->term);
    const int rc = table_store (op, T_TERM, key, sizeof key, "", 0, PUT_ANY, err);
    op->records = 0; /* the row is not part of the entry's operation */
    return rc;
}

uint32_t namespace_epoch_tag (const namespace_t *self)
{
    return self->seeded && namespace_level (self) >= FEATURE_TERM_TABLE
               ? tag_of (self->seed->incarnation, self->term)
               : 0;
}

int namespace_has_entry (namespace_t *self, uint32_t tag, uint64_t index,
                         dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    MDB_val found, value;
    int rc = self->view.broken ? refuse (err, DFS_EAGAIN) : state_begin (self, err);

    if (rc == 0)
        rc = table_seek (&self->view, T_TERM, key, key_id (key, index), &found, &value,
                         err);
    if (rc <= 0)
        return rc < 0 ? rc
                      : index <= self->applied && tag == namespace_epoch_tag (self);
    if (found.mv_size != TERM_KEY)
        return broken (&self->view, err, DFS_EDAMAGED, "a term is malformed", index);
    const uint8_t *row = found.mv_data;
    return tag == tag_of (get_be64 (row + 8), get_be64 (row + 16));
}
