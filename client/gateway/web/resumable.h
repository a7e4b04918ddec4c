/* SPDX-License-Identifier: MPL-2.0 */
/* Uploads that span several requests, so that a browser can continue after a dropped
 * connection. An upload belongs to one session and lives in the memory of this gateway.
 * The file appears atomically with its last byte. Each reply has the "offset" at which
 * the client continues, and "done". The actions run on the request's thread. */
#ifndef CLIENT_GATEWAY_WEB_RESUMABLE_H
#define CLIENT_GATEWAY_WEB_RESUMABLE_H

#include "client/gateway/web/api.h"

/* Starts an upload of "size" bytes to "path", and replies with its "id". Only with
 * "replace=yes", or with its current "version", may the file exist.
 * Fails with DFS_EAGAIN if there are too many. */
api_action_f resumable_create;
/* Adds the body, which starts at "offset", to the upload "id". Bytes that have already
 * arrived are skipped, so an empty body at offset 0 only requests the progress. */
api_action_f resumable_write;
api_action_f resumable_cancel;

/* Start and stop the thread that discards abandoned uploads. No request may be running.
 */
int resumable_start (dfs_error_t *err);
void resumable_stop (void);

#endif
