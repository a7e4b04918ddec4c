/* SPDX-License-Identifier: MPL-2.0 */
/* What calls by inode share. Any thread. */
#ifndef CLIENT_LIB_SESSION_AT_H
#define CLIENT_LIB_SESSION_AT_H

#include "client/lib/session/client.h"

/* Borrows AT's path. */
ProtobufCBinaryData at_path (dfs_at_t at);
/* Into FIELD and its base of the message BODY. */
#define AT_PUT(body, field, at)                                                        \
    ((body).field = at_path (at), (body).has_##field##_base = (at).inode != 0,         \
     (body).field##_base = (at).inode)
/* As client_check; DFS_EVERSION when the brokers know no paths by inode. */
int at_check (dfs_t *dfs, dfs_error_t *err);
/* As call_begin; checks the same. */
int at_begin (call_t *call, dfs_t *dfs, dfs_error_t *err);
/* Asks for the attributes; USE is called in the I/O thread. */
typedef int (at_lookup_f) (void *arg, const Dfs__Attr *attr, dfs_error_t *err);
int at_lookup (dfs_t *dfs, dfs_at_t at, bool follow, bool xattrs, at_lookup_f *use,
             void *arg, dfs_error_t *err);
/* Makes the change OP; ATTR, if not NULL, gets what is at AT afterwards. */
int at_change (dfs_t *dfs, const Dfs__Op *op, dfs_at_t at, dfs_attr_t *attr,
               dfs_error_t *err);

#endif
