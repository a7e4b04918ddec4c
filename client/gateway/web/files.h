/* SPDX-License-Identifier: MPL-2.0 */
/* The web API for files and their history. Each handler runs on the request's thread,
 * with the permissions of the logged-in user, and always replies. PATH is the validated
 * and normalized path from the query. */
#ifndef CLIENT_GATEWAY_WEB_FILES_H
#define CLIENT_GATEWAY_WEB_FILES_H

#include <locale.h>

#include "client/gateway/web/api.h"
#include "common/units.h"

#define FILES_STEP_NS SEC /* a step ends after about this time */
/* These two work in steps, so that no request takes long and the gateway keeps no
 * state. The parameter "after" continues at the "next" of the previous reply. The first
 * finds "text" in the names below "path", and the second copies "path" to "to". */
api_action_f files_search, files_copy;
/* Reports in the "problems" of the reply that PATH was left out. */
void files_add_problem (api_call_t *call, const char *path, const char *text);
/* Sends a file for one of the browser's viewers. */
void files_preview (const gateway_t *gateway, request_t *request, const char *path);
/* Lists up to "limit" entries that follow the name "after". */
void files_list (const gateway_t *gateway, request_t *request, const char *path);
/* Sends the current content, or the version that the query names. */
void files_download (const gateway_t *gateway, request_t *request, const char *path);
/* Returns the SHA-256 of up to 8 MiB at "offset" in the file "path". */
api_action_f files_digest;
/* Returns the "stamp" of the folder "path", as in the first page of its listing. The
 * stamp changes when an entry is added or removed, and with the size of the tree. */
api_action_f files_stamp;
/* Stores the body as the file PATH, atomically. "mtime" sets its time (api_time). */
void files_upload (const gateway_t *gateway, request_t *request, const char *path);
void files_make_directory (const gateway_t *gateway, request_t *request,
                           const char *path);
/* With "steps=yes", a long move replies 202, and the same request continues it. */
void files_rename (const gateway_t *gateway, request_t *request, const char *path);
void files_remove (const gateway_t *gateway, request_t *request, const char *path);
/* Sends a tree as a tar archive, or with "format=zip" as ZIP. "only" selects relative
 * paths, which "//" separates. */
void files_archive (const gateway_t *gateway, request_t *request, const char *path);

/* files_history.c: these two list the events of a file, and the entries that were
 * removed from a directory. */
void files_history (const gateway_t *gateway, request_t *request, const char *path);
void files_removed (const gateway_t *gateway, request_t *request, const char *path);
/* Works like files_search for the deleted entries, where "text" is optional. */
api_action_f files_deleted;
/* These take the "at" and the "inode" of such an entry. A restore replaces nothing. */
void files_download_deleted (const gateway_t *gateway, request_t *request,
                             const char *path);
void files_restore_deleted (const gateway_t *gateway, request_t *request,
                            const char *path);
/* Describes the entry "path". The key "written" has the event that has produced its
 * content, if the history has that event. */
api_action_f files_current;
/* Replies with the time for which the tree at PATH could be restored after its
 * removal. */
void files_retention (const gateway_t *gateway, request_t *request, const char *path);
/* Restores a removed path, or the version of a file that the query names. The query
 * parameter "current" is the version that the user expects to replace, or 0 for none.
 */
void files_restore (const gateway_t *gateway, request_t *request, const char *path);
void files_download_version (const gateway_t *gateway, request_t *request,
                             const char *path, const char *number);

/* versions.c: these list the versions at and below PATH in a bucket with versioning,
 * and send or delete the one that the query parameter "id" names. */
void versions_list (const gateway_t *gateway, request_t *request, const char *path);
void versions_download (const gateway_t *gateway, request_t *request, const char *path);
void versions_remove (const gateway_t *gateway, request_t *request, const char *path);

#define FILES_SYSTEM_DIR ".dfs" /* in the root; it holds no user files */
#define FILES_MAX_LISTED 10000  /* the most entries in one reply */
/* Returns true for the system directory in the root, which listings omit. */
bool files_is_hidden (const char *directory, const char *name);
/* Replies with FILE and closes it. If FILE is NULL, replies with ERR. */
void files_send (request_t *request, const char *path, dfs_file_t *file,
                 const dfs_error_t *err);
/* Works like files_send with a media TYPE. If SHOWN is true, it is no attachment. */
void files_send_as (request_t *request, const char *path, dfs_file_t *file,
                    const char *type, bool shown, const dfs_error_t *err);
/* These two work like files_send and files_archive, but leave a failure to the caller,
 * and then send nothing. The first does not close FILE. ONLY is overwritten. */
int files_stream (request_t *request, const char *path, dfs_file_t *file,
                  dfs_error_t *err);
int files_stream_archive (const gateway_t *gateway, request_t *request,
                          const char *path, bool zip, char *only, dfs_error_t *err);
/* Returns DFS_ENOKEY if the gateway cannot decrypt the files in the folder AT. */
int files_check_key (dfs_t *dfs, dfs_at_t at, dfs_error_t *err);
/* Calls SEND with a handle that reads the point in time in the query parameter "at", or
 * the present if there is none. */
void files_read_at (const gateway_t *gateway, request_t *request, const char *path,
                    void (*send) (dfs_t *dfs, request_t *request, const char *path));
/* Joins two parts of a path. The caller frees the result. */
char *files_path_in (const char *directory, const char *name);
/* Returns the media type with which files_preview sends PATH, or NULL. */
const char *files_media_type (const char *path);
json_t *files_entry_json (const char *path, const dfs_entry_t *entry);
/* Returns the quotas that apply at PATH. The user's own has no "ref". */
json_t *files_quotas_json (dfs_t *dfs, const char *path);
/* Gives this thread a UTF-8 locale, and returns the previous one for uselocale. */
locale_t files_use_utf8 (void);
/* Adds the headers that make a browser save the reply under the last component of PATH
 * followed by SUFFIX. */
void files_attach (request_t *request, const char *path, const char *suffix);

#endif
