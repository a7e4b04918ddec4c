/* SPDX-License-Identifier: MPL-2.0 */
/* Expiring links with which anyone can download one file. Each link has its own
 * read-only access key, whose secret signs the path and is never shown. A link
 * therefore works on every gateway, and ends with its key or with its creator's
 * permission. All other links lead to the page of visits.h. The functions run on the
 * request's thread. */
#ifndef CLIENT_GATEWAY_WEB_LINKS_DOWNLOAD_LINKS_H
#define CLIENT_GATEWAY_WEB_LINKS_DOWNLOAD_LINKS_H

#include "client/gateway/gateway.h"
#include "client/gateway/web/api.h"

/* Creates a link of "kind" to "path", which lasts "for" a duration. An upload link
 * needs a "size", and accepts "files". The optional body is a JSON object with
 * "password". */
void download_links_create (const gateway_t *gateway, request_t *request);
/* Returns a "url" of the link "name", only to its creator: visitors act in the name of
 * that user. The new URL has the same expiry and password, and ends with the others. */
api_action_f download_links_copy;
void download_links_serve (const gateway_t *gateway, request_t *request,
                           const char *path);

#endif
