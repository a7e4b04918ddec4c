/* SPDX-License-Identifier: MPL-2.0 */
/* Rules for names and paths, checked here and nowhere else: a name is 1 to 255 bytes
 * without '/' and NUL, not "." or ".."; a path is absolute, at most 4096 bytes. */
#ifndef MSGS_PATH_H
#define MSGS_PATH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

#define PATH_MAX_LEN 4096
#define NAME_MAX_LEN 255

/* Objects of a store such as S3 are files. "DIRECTORY//KEY" is the path of one; KEY may
 * have slashes. `a`, `a/b` and `a/` can all be there, and `a` is one name: that of a
 * directory then, with the first in it as OBJECT_PLAIN. The last is the directory
 * itself, or, when it has bytes, OBJECT_SLASH in it. */
#define OBJECT_PLAIN "%="
#define OBJECT_SLASH "%~"
/* A directory is implicit if it exists only because objects need it, and it is removed
 * with the last of them. Records and messages mark it by this bit of the mode, without
 * the flag `setuid`. libdfs never returns the marker as part of a mode. */
#define DIR_IMPLICIT 04000

/* The name of the directory in the root that holds the state of dfs itself. */
#define PATH_SYSTEM_NAME ".dfs"
/* Where uploads in parts lie until they are whole. */
#define PATH_PARTS "/.dfs/uploads"

int path_check_name (const void *name, size_t len, dfs_error_t *err);
/* Checks and normalises (repeated and trailing slashes go; the root is "/"); "." and
 * ".." are refused, not resolved. OUT has PATH_MAX_LEN + 1 bytes, gets a NUL. Returns
 * the length or a negative code. */
int path_normalise (const void *path, size_t len, char *out, dfs_error_t *err);
/* The same for a path that begins at an inode: without a slash in front, and it may be
 * empty. OUT gets one in front. */
int path_below (const void *path, size_t len, char *out, dfs_error_t *err);
/* Walks a normalised path: the next component at *POS; returns its length, 0 at the
 * end. */
size_t path_next (const char *path, size_t len, size_t *pos, const char **name);
/* Splits a normalised path at its last component; NAME is empty for "/". */
void path_split (const char *path, size_t len, size_t *parent_len, const char **name,
                 size_t *name_len);
/* Returns true if the normalized PATH is the directory DIR or lies below it. */
bool path_is_within (const char *path, const char *dir);
/* As strcmp, but for '/', which comes before all else: a directory, everything in it,
 * and then what is called like it with more behind. */
int path_order (const char *a, const char *b);
/* Gateways store the headers and the tags of an object in these extended attributes. */
#define HEADERS_XATTR "user.s3"
#define TAGS_XATTR    "user.s3.tags"
/* An extended attribute of this name tells of the bytes of its file, and goes with
 * them. */
bool path_xattr_of_content (const void *name, size_t len);
/* Returns true for the name of an extended attribute that holds a setting. A restore
 * keeps its current value, and gateways may read it without any permission. */
bool path_xattr_is_setting (const void *name, size_t len);
/* For terminals and JSON text: bytes that are no UTF-8, and control bytes, as \xNN; a
 * backslash as \\. Returns OUT (cut to CAP). */
char *path_escape (const void *path, size_t len, char *out, size_t cap);

#endif
