/* SPDX-License-Identifier: MPL-2.0 */
/* The keys and names that the files of a merge and of a takeover share. The macros
 * write to a local array, char key[KEY_SIZE]. */
#ifndef CLIENT_CLI_REMOTE_MERGE_ACCESS_PRIVATE_H
#define CLIENT_CLI_REMOTE_MERGE_ACCESS_PRIVATE_H

#include <inttypes.h>
#include <stdio.h>

#include "client/cli/remote/merge_access.h"

#define KEY_OF(entry) (snprintf (key, sizeof key, "/%" PRIx64, (entry)->inode), key)
/* The two copies of a file keep their size and time through any rename. */
#define CONTENT_OF(entry)                                                              \
    (snprintf (key, sizeof key, "/%" PRIx64 "/%" PRIx64, (entry)->size,                \
               (entry)->mtime_ns),                                                     \
     key)
#define KEY_SIZE   36
#define BOX_PREFIX "unplaced-"
#define BOX        BOX_PREFIX "%" PRIu64

/* Notes that users may have access to their directory PATH. */
void merge_note_opened (merge_access_t *self, const char *path);
/* Then fills GRANTED, and sets BOX to a number whose directories no user or key has
 * been given. */
int merge_choose_box (merge_access_t *self, dfs_error_t *err);

/* Ends their permissions that would reach the content of MY private directory, although
 * they were given without knowledge of it. WAS is its path in my history, and THEIR its
 * counterpart. Both may be NULL. Call it for a parent before its children. */
int merge_seal (merge_access_t *self, const tree_entry_t *my, const char *was,
                const tree_entry_t *their);
/* Returns true if they have another directory than the counterpart THEIR at the path of
 * MY directory, and that one would admit more users to my files. NEED is my entry for
 * the table CLOSED, and MOVED says that they have moved the counterpart. THEIR is NULL
 * if they have deleted it. */
bool merge_namesake_exposes (const merge_access_t *self, const tree_entry_t *my,
                             const tree_entry_t *their, bool moved,
                             const tree_step_t *need);
/* Gives DIR, whose entry is OWN, the protections of OTHER. */
int merge_protect (const tree_root_t *dir, const tree_entry_t *own,
                   const tree_entry_t *other, dfs_error_t *err);
/* Does the same for MY directory, and ends the permissions that THEIR side cannot see.
 */
int merge_protect_mine (merge_access_t *self, const tree_root_t *dir,
                        const tree_entry_t *my, const tree_entry_t *their);

/* Loads ADOPTED, BASE and HOLDERS, which the caller frees even after a failure. */
int merge_load_base (merge_access_t *self, dfs_error_t *err);
/* Repeats my revocations of the keys, groups and members that their takeover has
 * copied, and of the copies of their keys that my last takeover has made. */
int merge_revoke (const merge_access_t *self, dfs_error_t *err);
/* Adds a SETTING that I had at the takeover to the spool MY_PATHS. */
void merge_note_setting (const link_setting_t *setting, void *my_paths);
/* Names the permissions, the bucket policy and the quota that MY directory has gained
 * since the takeover, at which its path was WAS. */
int merge_name_omissions (merge_access_t *self, const tree_entry_t *my,
                          const char *was);

#endif
