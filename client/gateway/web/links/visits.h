/* SPDX-License-Identifier: MPL-2.0 */
/* The routes behind the page of a folder link, an upload link, or a link with a
 * password. Each needs the query parameters "key" and "token" of the link. PATH is
 * relative to the link, and is "/" for its file. A failure is a sentence in plain text.
 * The handlers run on the request's thread. */
#ifndef CLIENT_GATEWAY_WEB_LINKS_VISITS_H
#define CLIENT_GATEWAY_WEB_LINKS_VISITS_H

#include "client/gateway/web/api.h"
#include "client/lib/dfs_people.h"

/* Returns the relative URL of the page of LINK. */
json_t *visits_url (const dfs_web_link_t *link);
/* Replies with the constant TEXT, as a page if a browser has opened the URL. */
void visits_refuse (request_t *request, unsigned status, const char *text);

/* Exchanges the "password" in the body for a cookie. Without that cookie, the other
 * routes of a link with a password reply with status 401. */
void visits_unlock (const gateway_t *gateway, request_t *request);
void visits_describe (const gateway_t *gateway, request_t *request);
/* Lists one page of the entries that follow the name "after". */
void visits_list (const gateway_t *gateway, request_t *request, const char *path);
void visits_download (const gateway_t *gateway, request_t *request, const char *path);
void visits_archive (const gateway_t *gateway, request_t *request, const char *path);
/* Stores the body as a new file with "name", or with a similar one. */
void visits_upload (const gateway_t *gateway, request_t *request);

#endif
