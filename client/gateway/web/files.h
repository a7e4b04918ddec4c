/* SPDX-License-Identifier: MPL-2.0 */
/* The web API for files and their history. Each handler runs on the request's thread,
 * with the permissions of the logged-in user, and always replies. PATH is the validated
 * and normalized path from the query. */
#ifndef CLIENT_GATEWAY_WEB_FILES_H
#define CLIENT_GATEWAY_WEB_FILES_H

#include "client/gateway/gateway.h"
#include "client/gateway/http/request.h"

void files_list (const gateway_t *gateway, request_t *request, const char *path);
/* Sends the current content, or the version that the query names. */
void files_download (const gateway_t *gateway, request_t *request, const char *path);
/* Stores the body as the file PATH, atomically. */
void files_upload (const gateway_t *gateway, request_t *request, const char *path);
void files_make_directory (const gateway_t *gateway, request_t *request,
                           const char *path);
void files_rename (const gateway_t *gateway, request_t *request, const char *path);
void files_remove (const gateway_t *gateway, request_t *request, const char *path);
/* files_tar.c: sends a directory tree as a tar archive. */
void files_archive (const gateway_t *gateway, request_t *request, const char *path);

/* files_history.c: these two list the events of a file, and the entries that were
 * removed from a directory. */
void files_history (const gateway_t *gateway, request_t *request, const char *path);
void files_removed (const gateway_t *gateway, request_t *request, const char *path);
/* Replies with the time for which the tree at PATH could be restored after its
 * removal. */
void files_retention (const gateway_t *gateway, request_t *request, const char *path);
/* Restores a removed path, or the version of a file that the query names. */
void files_restore (const gateway_t *gateway, request_t *request, const char *path);
void files_download_version (const gateway_t *gateway, request_t *request,
                             const char *path, const char *number);

/* versions.c: these list the versions at and below PATH in a bucket with versioning,
 * and send or delete the one that the query parameter "id" names. */
void versions_list (const gateway_t *gateway, request_t *request, const char *path);
void versions_download (const gateway_t *gateway, request_t *request, const char *path);
void versions_remove (const gateway_t *gateway, request_t *request, const char *path);

#define FILES_MAX_LISTED 10000 /* the most entries listed for one directory */
/* Returns true for the system directory in the root, which listings omit. */
bool files_is_hidden (const char *directory, const char *name);
/* Replies with FILE and closes it. If FILE is NULL, replies with ERR. */
void files_send (request_t *request, const char *path, dfs_file_t *file,
                 const dfs_error_t *err);
/* Adds the headers that make a browser save the reply under the last component of PATH
 * followed by SUFFIX. */
void files_attach (request_t *request, const char *path, const char *suffix);

#endif
