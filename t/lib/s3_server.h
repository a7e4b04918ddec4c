/* SPDX-License-Identifier: MPL-2.0 */
/* A small S3 server for tests, on 127.0.0.1, with one thread for each connection. It
 * supports PUT, GET with a range, DELETE and ListObjectsV2 in any bucket. It checks the
 * access key ID and the hash of the payload, but not the signature.
 *
 * All its state is in one directory, so a test can inspect and change it at any time:
 *
 *   objects/     One file for each object, named BUCKET+KEY with '+' for each slash.
 *   requests     A line "METHOD PATH RANGE" for each request.
 *   credentials  A file for `bucket-credentials`.
 *   mode         One of these words. Without the file, the server works correctly.
 *
 *   fail      Replies 503 to everything.
 *   deny      Replies 403 to everything.
 *   archived  Replies 403 InvalidObjectState to the GET of a chunk.
 *   redirect  Replies 307 to everything, with the target /redirected on this server.
 *   hang      Does not reply until the mode changes.
 *   slow      Waits 3 seconds before it sends a chunk's object.
 *   garbage   Flips a bit in every object that it sends, including the label.
 *   corrupt   Flips the last bit that it sends of a chunk's object.
 *   cut       Closes the connection in the middle of a chunk's object.
 *   norange   Ignores ranges.
 *   readonly  Replies 403 to PUT and DELETE.
 *   mute      Executes PUT and DELETE, but replies 500.
 *   throttle  Replies 503 to the GET of a chunk.
 *   page      Replies 200 with a proxy's page to each request for a chunk.
 *   page404   Does the same with status 404.
 *   unlisted  Sends empty listings.
 *   distant   Delays a chunk's object by 150 ms, and logs OVERLAP if another is
 * waiting. stall     Does not answer the PUT of a chunk until the mode changes. noplus
 * Replies 403 to a continuation token with a plus sign, which each one has. hosted
 * Serves the bucket "cold" in the virtual-hosted style. region    Replies that the
 * bucket is in the region eu-west-1. idle      Replies 400 RequestTimeout to every
 * other PUT. token     Requires a signed session token that ends with "/end+=". hollow
 * Replies 200 with an error to DELETE. versions  Sends version IDs. A DELETE without
 * one moves the object to the file "noncurrent". locked    Works like "versions", but
 * refuses the DELETE of a version, and a PUT without the correct Content-MD5.
 *
 * In every mode, it refuses to delete an object whose file has no write permission. */
#ifndef T_LIB_S3_SERVER_H
#define T_LIB_S3_SERVER_H

#include <stdint.h>

typedef struct s3_server s3_server_t;

/* Creates DIR if necessary. With PORT 0, the kernel picks one. NULL on failure. */
s3_server_t *s3_server_start (const char *dir, uint16_t port);
uint16_t s3_server_port (const s3_server_t *self);
void s3_server_stop (s3_server_t **self_p);

#endif
