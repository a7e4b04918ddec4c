/* SPDX-License-Identifier: MPL-2.0 */
/* The internals of dfs_upload_t. The content of an upload is either written by the
 * program (upload.c) or composed from other files (compose.c), but never both. Only one
 * thread at a time may use an upload. The file becomes visible only with the commit. */
#ifndef CLIENT_LIB_UPLOAD_UPLOAD_H
#define CLIENT_LIB_UPLOAD_UPLOAD_H

#include "client/lib/put/store.h"
#include "client/lib/session/client.h"

/* The extents of other files that have been staged as the content of the upload. */
typedef struct composed {
    uint64_t id; /* the upload ID on the brokers; 0 if nothing is staged */
    uint32_t pages;
    uint64_t size;
    uint32_t target;      /* the policy of the new file; 0 selects the default */
    Dfs__KeyUse key;      /* the key of the new file, which all parts must have */
    write_key_t secrets;  /* of KEY, for the extended attributes */
    put_policy_t weakest; /* the policy of the part with the fewest replicas */
} composed_t;

struct dfs_upload {
    dfs_t *dfs;
    dfs_put_item_t item; /* belongs to THREAD while it runs */
    dfs_put_options_t options;
    uint8_t *buffer; /* BUFFER_SIZE bytes, allocated by the first write */
    size_t buffered;
    stream_pipe_t *stream; /* feeds THREAD; NULL if there is no thread */
    pthread_t thread;
    requester_t requester; /* of the commit, for that thread */
    local_user_t caller;   /* for that thread */
    Dfs__OpSetattr set; /* extended attributes */
    uint64_t key_id;    /* of the committed file */
    bool compose;       /* the content is in COMPOSED */
    composed_t composed;
    put_version_t version; /* borrows the following members */
    Dfs__ObjectLock lock;
    Dfs__VersionImport imported;
    char alias[DFS_VERSION_ID_MAX + 1];
};

/* compose.c: Commits the file with the staged extents. */
int compose_commit (dfs_upload_t *self, dfs_error_t *err);
/* Tells the brokers to drop the staged extents, if there are any. */
void compose_drop (dfs_upload_t *self);

#endif
