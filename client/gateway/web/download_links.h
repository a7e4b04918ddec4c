/* SPDX-License-Identifier: MPL-2.0 */
/* Expiring links with which anyone can download one file. Each link has its own
 * read-only access key, whose secret signs the path and is never shown. A link
 * therefore works on every gateway, and ends with its key or with its creator's
 * permission. The functions run on the request's thread. */
#ifndef CLIENT_GATEWAY_WEB_DOWNLOAD_LINKS_H
#define CLIENT_GATEWAY_WEB_DOWNLOAD_LINKS_H

#include "client/gateway/gateway.h"
#include "client/gateway/web/api.h"

api_action_f download_links_create;
void download_links_serve (const gateway_t *gateway, request_t *request,
                           const char *path);

#endif
