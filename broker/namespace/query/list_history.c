/* SPDX-License-Identifier: MPL-2.0 */
/* Iterates over the names that a directory had at a point in time, for listings on the
 * reader thread. Names that did not exist at that time count toward the page's limit of
 * visited records. */
#include <string.h>

#include "broker/namespace/query/list_private.h"
#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/history_names.h"

/* Ends the page after too many skipped names, and makes the last skipped name the
 * cursor. A listing in key order cannot end this way. */
static int end_page (lister_t *l)
{
    size_t prefix = l->levels[l->depth - 1].prefix, n = l->then.len - 8;
    if (l->levels[l->depth - 1].hidden)
        return l->n_listed > 0 ? LIST_FULL : list_check_hidden (LIST_HIDDEN, l->err);
    memcpy (l->last, l->path, prefix);
    memcpy (l->last + prefix, l->then.key + 8, n);
    l->last_len = prefix + n;
    return LIST_FULL;
}

static int return_name (lister_t *l, int rc, const void *value, size_t len, MDB_val *k,
                        MDB_val *v)
{
    if (rc != 1)
        return rc == HISTORY_NAMES_LIMIT ? end_page (l) : rc;
    memcpy (&v->mv_data, &value, sizeof value);
    v->mv_size = len;
    *k = (MDB_val){.mv_size = l->then.len, .mv_data = l->then.key};
    return 1;
}

int list_history_next (lister_t *l, MDB_val *k, MDB_val *v)
{
    const void *value = NULL;
    Dfs__RecDentry *dentry;
    const bool hidden = l->levels[l->depth - 1].hidden;
    const size_t limit = hidden ? LIST_HIDDEN : LIST_VISITED;
    size_t *count = hidden ? &l->hidden : &l->visited;
    size_t len = 0, before = *count < limit ? limit - *count : 0;
    bool unbounded =
        l->asked->keys || l->levels[l->depth - 1].prefix + NAME_MAX_LEN > PATH_MAX_LEN;
    size_t max = unbounded ? SIZE_MAX : before;
    arena_reset (l->scratch);
    int rc = history_names_next (l->view, l->scratch, &l->then, &max, &value, &len,
                                 &dentry, l->err);
    *count += unbounded ? 0 : before - max;
    return return_name (l, rc, value, len, k, v);
}

int list_history_seek (lister_t *l, const void *key, size_t len, bool inclusive,
                       MDB_val *k, MDB_val *v)
{
    const void *value = NULL;
    Dfs__RecDentry *dentry;
    size_t size = 0;
    memcpy (l->then.key, key, len);
    l->then.len = len;
    arena_reset (l->scratch);
    int rc = inclusive && len > 8 ? dentry_find (l->view, l->scratch, key, len, &value,
                                                 &size, &dentry, l->err)
                                  : 0;
    return rc ? return_name (l, rc, value, size, k, v) : list_history_next (l, k, v);
}
