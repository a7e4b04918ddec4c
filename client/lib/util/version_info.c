/* SPDX-License-Identifier: MPL-2.0 */
/* The public enumerations have the values of those in entry.proto. */
#include "client/lib/util/version_info.h"

#include <string.h>

#include "msgs/version_id.h"

_Static_assert(DFS_VERSION_ID_MAX == VERSION_ID_MAX, "the limits of an ID differ");

static void take_version (const Dfs__ObjectVersion *version, dfs_version_info_t *out)
{
    version_id_format (version, out->id);
    out->marker = version->marker;
    out->latest = version->latest;
    if (!version->lock)
        return;
    out->lock.legal_hold = version->lock->hold;
    if (!version->lock->has_mode)
        return;
    out->lock.mode = version->lock->mode == DFS__RETENTION_MODE__RETENTION_GOVERNANCE
                         ? DFS_RETENTION_GOVERNANCE
                         : DFS_RETENTION_COMPLIANCE;
    out->lock.until_ns = version->lock->until_ns;
}

void version_info_of_attr (const Dfs__Attr *attr, dfs_version_info_t *out)
{
    *out = (dfs_version_info_t){.latest = true,
                                .tracked = attr->tracked || attr->bucket,
                                .expires_ns = attr->expires_ns,
                                .serial = attr->serial};
    if (attr->object)
        take_version (attr->object, out);
    if (attr->expiry_rule)
        memccpy (out->expiry_rule, attr->expiry_rule, 0, sizeof out->expiry_rule - 1);
}

void version_info_of_result (const Dfs__OpResult *result, dfs_version_info_t *out)
{
    const Dfs__Attr *attr = result->attr;

    *out = (dfs_version_info_t){0};
    /* A later entry may have changed the file before the reply was made. */
    if (attr && (!result->object ||
                 (attr->object && attr->object->number == result->object->number)))
        version_info_of_attr (attr, out);
    else if (result->object)
        take_version (result->object, out);
}

void version_lock_describe (const dfs_object_lock_t *lock, Dfs__ObjectLock *out)
{
    dfs__object_lock__init (out);
    out->has_hold = out->hold = lock->legal_hold;
    if (lock->mode == DFS_RETENTION_NONE)
        return;
    out->has_mode = out->has_until_ns = true;
    out->mode = (Dfs__RetentionMode)lock->mode;
    out->until_ns = lock->until_ns;
}
