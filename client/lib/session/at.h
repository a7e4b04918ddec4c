/* SPDX-License-Identifier: MPL-2.0 */
/* Helpers for the calls that take a dfs_at_t, which is a path relative to an inode. Any
 * thread may call these functions. */
#ifndef CLIENT_LIB_SESSION_AT_H
#define CLIENT_LIB_SESSION_AT_H

#include "client/lib/dfs_bucket.h"
#include "client/lib/session/client.h"

/* Returns the path of AT, without copying it. */
ProtobufCBinaryData at_path (dfs_at_t at);
/* Stores AT in FIELD and FIELD_base of the message BODY. */
#define AT_PUT(body, field, at)                                                        \
    ((body).field = at_path (at), (body).has_##field##_base = (at).inode != 0,         \
     (body).field##_base = (at).inode)
/* Initializes the same two fields in MESSAGE or OP. */
#define AT(field, at) .field = at_path (at), NONZERO (field##_base, (at).inode)
/* Works like client_check, and also returns DFS_EVERSION if the brokers do not support
 * paths relative to an inode. */
int at_check (dfs_t *dfs, dfs_error_t *err);
/* Works like call_begin, after the checks of at_check. */
int at_begin (call_t *call, dfs_t *dfs, dfs_error_t *err);
/* Looks up the attributes of AT, and calls USE with them in the I/O thread. */
typedef int (at_lookup_f) (void *arg, const Dfs__Attr *attr, dfs_error_t *err);
int at_lookup (dfs_t *dfs, dfs_at_t at, bool follow, bool xattrs, at_lookup_f *use,
               void *arg, dfs_error_t *err);
typedef struct stat_options {
    bool follow, xattrs;
    bool bucket;            /* as in Stat */
    const char *version_id; /* as in Stat; may be NULL */
    uint64_t below;         /* as in Stat */
    Dfs__Caller *caller;    /* as in Stat */
} stat_options_t;
int at_lookup_with (dfs_t *dfs, dfs_at_t at, stat_options_t options, at_lookup_f *use,
                    void *arg, dfs_error_t *err);
/* Works like client_change, after the checks of at_check. */
int at_change (dfs_t *dfs, const Dfs__Op *op, dfs_error_t *err);
/* Works like at_change. ATTR receives the attributes of AT after the change, and INFO
 * describes the version that OP has stored. Both may be NULL. */
int at_change_version (dfs_t *dfs, const Dfs__Op *op, dfs_at_t at, dfs_attr_t *attr,
                       dfs_version_info_t *info, dfs_error_t *err);

#endif
