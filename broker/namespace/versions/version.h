/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the versions of an object key, on the thread that owns the view.
 *
 * The current version is the ordinary file, and is always the newest. The other
 * versions and all delete markers of the key path `a/b` are the hidden files
 * `a/b/%=DIGITS` in the bucket's version tree. The digits are the complement of the
 * number, so the newest sorts first. Each hidden directory but the root has a version
 * below it. The table `alias` maps the aliases of hidden files to their numbers. */
#ifndef BROKER_NAMESPACE_VERSIONS_VERSION_H
#define BROKER_NAMESPACE_VERSIONS_VERSION_H

#include "broker/namespace/versions/version_key.h"
#include "msgs/version_id.h"

enum { VERSION_NAME_LEN = 2 + VERSION_DIGITS };

typedef struct version {
    uint64_t inode;
    Dfs__RecInode *rec;
} version_t;

uint64_t version_number (const Dfs__RecInode *rec);
/* Returns the alias of REC, which is empty if it has none. */
ProtobufCBinaryData version_alias (const Dfs__RecInode *rec);
bool version_is_null (const Dfs__RecInode *rec);
/* Describes REC in a message from ARENA, without `latest` and `lock`. Returns NULL if
 * ARENA is full. */
Dfs__ObjectVersion *version_describe (arena_t *arena, const Dfs__RecInode *rec);

/* Convert between a number and the name of its hidden file. */
void version_name (uint64_t number, char out[VERSION_NAME_LEN + 1]);
bool version_name_parse (const void *name, size_t len, uint64_t *number);

/* The remaining functions return 1, 0 if there is no result, or a negative code. */

/* Finds the hidden directory of KEY. */
int version_dir (view_t *view, arena_t *arena, const version_key_t *key, uint64_t *dir,
                 dfs_error_t *err);
int version_current (view_t *view, arena_t *arena, const version_key_t *key,
                     version_t *out, dfs_error_t *err);
/* Finds the newest version in the hidden directory DIR (0: none) whose number is below
 * NUMBER, or the oldest one above it. These functions ignore view->at. */
int version_older (view_t *view, arena_t *arena, uint64_t dir, uint64_t number,
                   version_t *out, dfs_error_t *err);
int version_newer (view_t *view, arena_t *arena, uint64_t dir, uint64_t number,
                   version_t *out, dfs_error_t *err);
int version_by_number (view_t *view, arena_t *arena, uint64_t dir, uint64_t number,
                       version_t *out, dfs_error_t *err);
int version_by_alias (view_t *view, arena_t *arena, uint64_t dir, const void *alias,
                      size_t len, version_t *out, dfs_error_t *err);
/* Finds the version of KEY with the LEN bytes of ID, whether it is current or not. An
 * empty ID selects the newest version or marker. */
int version_find (view_t *view, arena_t *arena, const version_key_t *key,
                  const void *id, size_t len, version_t *out, dfs_error_t *err);

#endif
