/* SPDX-License-Identifier: MPL-2.0 */
/* Sends one request or one change to the brokers, and waits for the result. Build the
 * messages with msgs/message.h. Any thread may call these functions, but libdfs.so does
 * not export them. */
#ifndef CLIENT_LIB_ASK_H
#define CLIENT_LIB_ASK_H

#include "client/lib/dfs.h"
#include "msgs/message.h"

/* Sends REQUEST, which is a body of Envelope. REPLY_P is NULL, or the address of a
 * pointer to the type of reply that msgs/request_table.h states. That pointer receives
 * a copy of the reply for message_free, or NULL after a failure. A reply of another
 * type is DFS_EPROTO. */
int client_ask (dfs_t *dfs, void *request, void *reply_p, dfs_error_t *err);
/* Applies OP exactly once. */
int client_change (dfs_t *dfs, const Dfs__Op *op, dfs_error_t *err);

#endif
