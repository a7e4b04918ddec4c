/* SPDX-License-Identifier: MPL-2.0 */
/* Inside of dfs_upload_t. One thread at a time. */
#ifndef CLIENT_LIB_UPLOAD_UPLOAD_H
#define CLIENT_LIB_UPLOAD_UPLOAD_H

#include "client/lib/put/store.h"
#include "client/lib/session/client.h"

/* What of other files is staged to become this one. */
typedef struct composed {
    uint64_t id; /* of the upload, as brokers know it; 0: nothing is staged */
    uint32_t pages;
    uint64_t size;
    uint32_t target;      /* the policy of the new file; 0: the default one */
    put_policy_t weakest; /* the policy of the part with the fewest replicas */
} composed_t;

struct dfs_upload {
    dfs_t *dfs;
    dfs_put_item_t item; /* the thread's until it has ended */
    dfs_put_options_t options;
    uint8_t *buffer; /* GATHER bytes, as soon as there are any */
    size_t buffered;
    stream_pipe_t *stream; /* NULL: there is no thread */
    pthread_t thread;
    Dfs__OpSetattr set; /* extended attributes */
    bool compose;       /* the content is COMPOSED */
    composed_t composed;
};

/* compose.c: makes the file of what is staged. */
int compose_commit (dfs_upload_t *self, dfs_error_t *err);
/* Lets go of what is staged. */
void compose_drop (dfs_upload_t *self);

#endif
