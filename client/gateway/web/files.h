/* SPDX-License-Identifier: MPL-2.0 */
/* What the page does with files. Each answers REQUEST; PATH is the one it names,
 * checked and in its one spelling. */
#ifndef WEB_FILES_H
#define WEB_FILES_H

#include <jansson.h>

#include "client/gateway/gateway.h"
#include "client/gateway/http/request.h"

void files_list (const gateway_t *gateway, request_t *request, const char *path);
/* As it is, or with the version that the query names. */
void files_download (const gateway_t *gateway, request_t *request, const char *path);
/* The body becomes the file PATH, whole or not at all. */
void files_upload (const gateway_t *gateway, request_t *request, const char *path);
void files_make_directory (const gateway_t *gateway, request_t *request,
                           const char *path);
void files_rename (const gateway_t *gateway, request_t *request, const char *path);
void files_remove (const gateway_t *gateway, request_t *request, const char *path);
/* files_tar.c: a directory and all below it. */
void files_archive (const gateway_t *gateway, request_t *request, const char *path);

/* files_history.c: what happened to a file, and what was removed from a directory. */
void files_history (const gateway_t *gateway, request_t *request, const char *path);
void files_removed (const gateway_t *gateway, request_t *request, const char *path);
/* For how long what is removed can come back. */
void files_retention (const gateway_t *gateway, request_t *request, const char *path);
/* What was removed comes back, or the version of a file that the query names. */
void files_restore (const gateway_t *gateway, request_t *request, const char *path);
void files_download_version (const gateway_t *gateway, request_t *request,
                             const char *path, const char *number);

#define FILES_MAX_LISTED 10000 /* entries of one directory */
/* Whether NAME is what gateways keep for themselves. */
bool files_is_hidden (const char *directory, const char *name);
/* The value of NAME in REQUEST's query as a path. Returns owned, or NULL: the request
 * was answered then. */
char *api_path (request_t *request, const char *name);
/* Value of NAME in REQUEST's query; returns owned, "" when it is not there. */
char *api_query (request_t *request, const char *name);
/* Answers with VALUE (taken). */
void api_reply_json (request_t *request, unsigned status, json_t *value);
/* Answers with what went wrong, as JSON. */
void api_reply_error (request_t *request, const dfs_error_t *err);
/* Answers after a change that returned RC. */
void api_reply_result (request_t *request, int rc, const dfs_error_t *err);
/* Answers with FILE, and closes it; NULL: with what went wrong. */
void files_send (request_t *request, const char *path, dfs_file_t *file,
                 const dfs_error_t *err);
/* Content-Disposition for a file that is saved under the last name of PATH + SUFFIX. */
void files_attach (request_t *request, const char *path, const char *suffix);

#endif
