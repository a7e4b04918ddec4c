/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the lookups and changes of at.h, and dfs_at_stat and dfs_at_stat_two on
 * top of them. */
#include "client/lib/session/at.h"
#include "client/lib/session/lookup_batch.h"
#include "client/lib/util/attr.h"
#include "client/lib/util/version_info.h"
#include "msgs/features.h"

ProtobufCBinaryData at_path (dfs_at_t at)
{
    return BYTES (at.path);
}

int at_check (dfs_t *dfs, dfs_error_t *err)
{
    int rc = client_check (dfs, err);

    if (rc == 0 && client_facts (dfs).level_max < FEATURE_BY_INODE)
        rc = fail (err, DFS_EVERSION,
                   "the brokers run dfs 0.1, which does not support this operation: "
                   "upgrade the brokers");
    return rc;
}

int at_begin (call_t *call, dfs_t *dfs, dfs_error_t *err)
{
    int rc = at_check (dfs, err);

    return rc < 0 ? rc : call_begin (call, dfs, err);
}

/* --- lookups --- */

int at_lookup (dfs_t *dfs, dfs_at_t at, bool follow, bool xattrs, at_lookup_f *use,
               void *arg, dfs_error_t *err)
{
    return at_lookup_with (
        dfs, at, (stat_options_t){.follow = follow, .xattrs = xattrs}, use, arg, err);
}

int at_lookup_with (dfs_t *dfs, dfs_at_t at, stat_options_t options, at_lookup_f *use,
                    void *arg, dfs_error_t *err)
{
    call_t call;
    int rc = at_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    rc = lookup_batch_stat (&call, at, options, use, arg, err);
    call_end (&call);
    return rc;
}

static int use_attr (void *arg, const Dfs__Attr *attr, dfs_error_t *err)
{
    (void)err;
    attr_take (attr, arg);
    return 0;
}

int dfs_at_stat (dfs_t *dfs, dfs_at_t at, bool follow, dfs_attr_t *attr,
                 dfs_error_t *err)
{
    return at_lookup (dfs, at, follow, false, use_attr, attr, err);
}

int dfs_at_stat_two (dfs_t *dfs, dfs_at_t at, dfs_attr_t *attr, dfs_at_t other,
                     uint64_t *other_inode, dfs_error_t *err)
{
    call_t call;
    int rc = at_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    rc = lookup_batch_stat_two (&call, at, use_attr, attr, other, other_inode, err);
    call_end (&call);
    return rc;
}

int client_stat_names (dfs_t *dfs, const dfs_at_t *names, size_t n, dfs_attr_t *attrs,
                       int *codes, dfs_error_t *err)
{
    SCOPED Dfs__StatReply *reply = NULL;
    ProtobufCBinaryData paths[STAT_NAMES_MAX];
    uint64_t bases[STAT_NAMES_MAX];

    for (size_t i = 0; i < n; i++) {
        paths[i] = at_path (names[i]);
        bases[i] = names[i].inode;
    }
    int rc = client_ask (dfs,
                         MESSAGE (Stat, stat, .paths = paths, .n_paths = n,
                                  .path_bases = bases, .n_path_bases = n),
                         &reply, err);
    if (rc == 0 && reply->n_results != n)
        rc = fail_reply (err);
    for (size_t i = 0; rc == 0 && i < n; i++) {
        const Dfs__StatResult *result = reply->results[i];

        codes[i] = result->code < 0 ? result->code : result->attr ? 0 : DFS_EPROTO;
        if (codes[i] == 0)
            attr_take (result->attr, &attrs[i]);
    }
    return rc;
}

/* --- changes --- */

typedef struct result_attr {
    dfs_attr_t attr;
    bool known;
    dfs_version_info_t *info;
} result_attr_t;

static void save_result_attr (void *arg, const Dfs__OpResult *result)
{
    result_attr_t *result_attr = arg;

    result_attr->known = result->attr != NULL;
    if (result_attr->known)
        attr_take (result->attr, &result_attr->attr);
    if (result_attr->info)
        version_info_of_result (result, result_attr->info);
}

int at_change (dfs_t *dfs, const Dfs__Op *op, dfs_error_t *err)
{
    return at_change_version (dfs, op, (dfs_at_t){0}, NULL, NULL, err);
}

int at_change_version (dfs_t *dfs, const Dfs__Op *op, dfs_at_t at, dfs_attr_t *attr,
                       dfs_version_info_t *info, dfs_error_t *err)
{
    result_attr_t result_attr = {.info = info};
    int rc = at_check (dfs, err);

    if (rc == 0)
        rc = client_change_with (dfs, op, attr || info ? save_result_attr : NULL,
                                 &result_attr, NULL, err);
    if (rc < 0 || !attr)
        return rc;
    /* If the first reply was lost, the reply to the repeated request has no
     * attributes. */
    if (!result_attr.known)
        return dfs_at_stat (dfs, at, false, attr, err);
    *attr = result_attr.attr;
    return 0;
}
