/* SPDX-License-Identifier: MPL-2.0 */
/* Provides the fake libdfs with stubs for encrypted directories. The fake has no keys,
 * so every path is unencrypted, and every call that needs a key fails. */
#include "client/lib/dfs_encryption.h"
#include "client/lib/internal.h"
#include "client/link/content_compare.h"
#include "t/unit/client/cli_fake_private.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"

static int no_keys (dfs_error_t *err)
{
    return fail (err, DFS_ENOKEY, "the fake has no keys");
}

int dfs_key_info (dfs_t *dfs, dfs_at_t at, dfs_key_info_t *info, dfs_error_t *err)
{
    *info = (dfs_key_info_t){0};
    return 0;
}

int dfs_mkdir_encrypted (dfs_t *dfs, const char *path,
                         const dfs_encrypt_options_t *options, char **token,
                         dfs_error_t *err)
{
    return no_keys (err);
}

int dfs_rekey (dfs_t *dfs, const char *path, char **token, dfs_error_t *err)
{
    return no_keys (err);
}

int shred_examine (dfs_t *dfs, const char *path, shred_plan_t *plan, shred_note_f *note,
                   void *arg, dfs_error_t *err)
{
    return no_keys (err);
}

int shred_execute (dfs_t *dfs, const char *path, const shred_plan_t *plan,
                   dfs_erase_report_t *report, dfs_error_t *err)
{
    return no_keys (err);
}

char *dfs_vault_export (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    no_keys (err);
    return NULL;
}

int dfs_vault_import (dfs_t *dfs, const char *token, const char *path,
                      char **stored_path, dfs_error_t *err)
{
    *stored_path = NULL;
    return no_keys (err);
}

int dfs_vaults (dfs_t *dfs, dfs_vault_f *each, void *arg, dfs_error_t *err)
{
    return 0;
}

int dfs_vault_move (dfs_t *dfs, const char *from, const char *to, dfs_error_t *err)
{
    return 0;
}

int vault_files_list (dfs_t *dfs, const char *cluster,
                      void (*each) (const vault_file_t *file, void *arg), void *arg,
                      dfs_error_t *err)
{
    return 0;
}

int vault_files_change (dfs_t *dfs, const char *path, uint64_t id,
                        enum vault_change change, dfs_error_t *err)
{
    return no_keys (err);
}

/* Only rekey and "rm --now" call the remaining functions. */

dfs_dir_t *dfs_dir_open (dfs_t *dfs, dfs_at_t at, const dfs_dir_options_t *options,
                         dfs_error_t *err)
{
    no_keys (err);
    return NULL;
}

int dfs_dir_read (dfs_dir_t *dir, const dfs_entry_t **entry, dfs_error_t *err)
{
    return no_keys (err);
}

void dfs_dir_close (dfs_dir_t **dir_p)
{
}

int dfs_at_stat (dfs_t *dfs, dfs_at_t at, bool follow, dfs_attr_t *attr,
                 dfs_error_t *err)
{
    return no_keys (err);
}

dfs_file_t *dfs_file_open_at (dfs_t *dfs, dfs_at_t at, int flags,
                              const dfs_attr_t *attr, dfs_error_t *err)
{
    no_keys (err);
    return NULL;
}

int64_t dfs_file_reencrypt (dfs_file_t *file, dfs_error_t *err)
{
    return no_keys (err);
}

void dfs_file_close (dfs_file_t **file_p)
{
    *file_p = NULL;
}

/* --- copying across key boundaries, which the fake never reports --- */

int remote_key_describe (dfs_t *dfs, const char *path, dfs_key_info_t *info,
                         dfs_error_t *err)
{
    *info = (dfs_key_info_t){0};
    return 0;
}

int remote_key_borrow_vaults (dfs_t *dfs, const char *path, const char *config,
                              const char *user, const char *source, dfs_error_t *err)
{
    return 0;
}

int remote_copy_files (dfs_t *from, dfs_t *to, remote_copy_item_t *items, size_t n,
                       const remote_copy_options_t *options, dfs_error_t *err)
{
    return no_keys (err);
}

void read_window_init (read_window_t *self)
{
}

void read_window_destroy (read_window_t *self)
{
}

int link_match_content (const link_tree_t *mine, link_plan_t *my_plan,
                        const link_tree_t *theirs, link_plan_t *their_plan,
                        dfs_error_t *err)
{
    return no_keys (err);
}

ssize_t dfs_xattr_get (dfs_t *dfs, dfs_at_t at, const char *name, void *value,
                       size_t size, dfs_error_t *err)
{
    return fail (err, DFS_ENOATTR, "the fake has no extended attributes");
}

int dfs_xattr_set (dfs_t *dfs, dfs_at_t at, const char *name, const void *value,
                   size_t size, int flags, dfs_error_t *err)
{
    return fail (err, DFS_EINVAL, "the fake has no extended attributes");
}
