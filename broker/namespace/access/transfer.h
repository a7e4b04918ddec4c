/* SPDX-License-Identifier: MPL-2.0 */
/* Declares the steps of access_transfer. This header is private to its folder. */
#ifndef BROKER_NAMESPACE_ACCESS_TRANSFER_H
#define BROKER_NAMESPACE_ACCESS_TRANSFER_H

#include "broker/namespace/access/decision.h"

/* Decides TRANSFER_REMOVE for a query. Returns 1, 0 with *WHY, or a negative code. */
int transfer_may_remove (view_t *view, arena_t *arena, subject_t subject,
                         const place_t *at, access_reason_t *why, dfs_error_t *err);

/* --- exposure.c --- */

/* The differences between the permissions of an old and a new directory. */
typedef struct boundary {
    bool differs; /* any user, group or the public has another permission */
    bool exposes; /* the new directory has a reader that the old one lacks */
    bool leaves_private, enters_private;
} boundary_t;

/* FROM and TO may be deleted. */
int exposure_compare (view_t *view, arena_t *arena, uint64_t from, uint64_t to,
                      boundary_t *out, dfs_error_t *err);
/* Looks for a file with names both in the tree TOP and outside it. Returns
 * EXPOSED_LINKS, EXPOSED_UNCHECKED, 0 or a negative code. */
int exposure_by_links (view_t *view, arena_t *arena, uint64_t top, dfs_error_t *err);

/* --- tree_settings.c --- */

/* After SETTING_NONE, the order is that of REASON_TRANSFER_SETTINGS. */
enum setting {
    SETTING_NONE,
    SETTING_PRIVATE,
    SETTING_SHARES,
    SETTING_PUBLIC,
    SETTING_MODES,
    SETTING_QUOTA,
    SETTING_BUCKET,
    SETTING_ENCRYPTION,
    SETTING_KEY,
};

typedef int (tree_visit_f) (void *arg, uint64_t dir, const Dfs__RecAcl *acl);
/* Calls VISIT for each existing directory in the tree TOP that is private or enforces
 * modes, and returns its first result other than 0. */
int tree_settings_each (view_t *view, arena_t *arena, uint64_t top, tree_visit_f *visit,
                        void *arg, dfs_error_t *err);
/* Returns a setting in the tree TOP that only a manager can create, SETTING_NONE or a
 * negative code. In a view of the history, deleted directories count too. */
int tree_settings_find (view_t *view, arena_t *arena, uint64_t top, dfs_error_t *err);
/* Works likewise for the encryption keys and program keys that PERSON does not own. */
int tree_settings_find_keys (view_t *view, arena_t *arena, uint64_t top,
                             uint32_t person, dfs_error_t *err);

#endif
