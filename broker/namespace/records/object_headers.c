/* SPDX-License-Identifier: MPL-2.0 */
/* doc/design/gateway.md gives the reasons for these rules. */
#include "broker/namespace/records/object_headers.h"

#include "msgs/features.h"
#include "msgs/path.h"
#include "msgs/transport/envelope.h"

/* A writer that describes its content manages the headers itself. Released clients that
 * copy an object omit the attributes that the target already has. */
static bool describes_content (const Dfs__OpSetattr *set)
{
    for (size_t i = 0; set && i < set->n_xattrs; i++)
        if (set->xattrs[i]->has_value &&
            path_xattr_of_content (set->xattrs[i]->name.data, set->xattrs[i]->name.len))
            return true;
    return false;
}

int object_headers_renew (op_t *op, const Dfs__OpSetattr *set, bool appends,
                          Dfs__RecInode *rec, dfs_error_t *err)
{
    const size_t before = rec->n_xattrs;
    const int rc = xattrs_drop_content (op, rec, err);
    /* tar sets the attributes of a file first, and then appends its data. */
    const bool is_filling = appends && rec->n_xattrs == before;

    message_tell (rec, serial, 0);
    if (rc < 0 || namespace_level (op->ns) < FEATURE_FRESH_HEADERS || is_filling ||
        describes_content (set))
        return rc;
    return xattrs_drop_headers (op, rec, err);
}

uint64_t object_headers_serial (uint64_t id, const Dfs__RecInode *rec)
{
    if (rec->serial || rec->type != DFS__FILE_TYPE__FILE_REGULAR)
        return rec->serial;
    return rec->restored == rec->version ? id : 0; /* a lower level has restored it */
}

void object_headers_restore (const op_t *op, uint64_t id, Dfs__RecInode *rec)
{
    const uint64_t serial =
        rec->version == op->index ? id : object_headers_serial (id, rec);

    if (namespace_level (op->ns) >= FEATURE_FRESH_HEADERS &&
        rec->type == DFS__FILE_TYPE__FILE_REGULAR)
        message_tell (rec, serial, serial);
}
