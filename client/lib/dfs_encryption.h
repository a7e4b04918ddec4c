/* SPDX-License-Identifier: MPL-2.0 */
/* Encrypted directories (dfs_encryption(3)). libdfs encrypts and decrypts their content
 * in every other call, so a program needs this header only to manage keys. A vault is
 * an end-to-end encrypted directory. Any thread may call these functions. */
#ifndef DFS_ENCRYPTION_H
#define DFS_ENCRYPTION_H

#include "dfs.h"

#ifdef __cplusplus
extern "C" {
#endif

/* --- directories: dfs_encryption(3) --- */

enum dfs_key_kind {
    DFS_KEY_NONE,
    DFS_KEY_MANAGED,    /* the brokers give the key to users with permissions */
    DFS_KEY_END_TO_END, /* only clients have the key */
};

typedef struct dfs_key_info {
    enum dfs_key_kind kind;
    uint32_t generation; /* 1, plus the number of times that the key was replaced */
    uint64_t id;         /* as key_id in dfs_attr_t */
    uint64_t root;       /* the inode of the directory for which it was created */
    bool available;      /* this handle has the newest generation */
    bool compress;       /* new data is compressed before it is encrypted */
    uint64_t reserved[4];
} dfs_key_info_t;

/* Describes the key that applies at AT, which need not exist yet. */
int dfs_key_info (dfs_t *dfs, dfs_at_t at, dfs_key_info_t *info, dfs_error_t *err);
/* Works like dfs_key_info for the path of an object (DFS_PUT_OBJECT). */
int dfs_object_key_info (dfs_t *dfs, const char *path, dfs_key_info_t *info,
                         dfs_error_t *err);
/* Works like dfs_upload_commit, and sets *KEY_ID to the key of the stored file, or to 0
 * if that file is not encrypted. */
int dfs_upload_commit_key (dfs_upload_t **upload_p, dfs_put_item_t *result,
                           uint64_t *key_id, dfs_error_t *err);

typedef struct dfs_encrypt_options {
    enum dfs_key_kind kind;
    uint32_t mode; /* of a new directory */
    bool parents;  /* create missing parents */
    bool compress; /* let clients compress in a vault */
    uint64_t reserved[4];
} dfs_encrypt_options_t;

/* Creates the directory PATH with a new key, or gives one to an empty directory. The
 * key of a vault is stored with the user's other keys. If TOKEN is not NULL, *TOKEN
 * receives the token of a vault or NULL, and the caller frees it. */
int dfs_mkdir_encrypted (dfs_t *dfs, const char *path,
                         const dfs_encrypt_options_t *options, char **token,
                         dfs_error_t *err);
/* Creates the directory PATH with the key that applies at LIKE, so that dfs_compose can
 * combine its files into one at LIKE. OBJECT says that LIKE is the path of an object.
 * Only gateways and administrators may do this if PATH would inherit another key. */
int dfs_mkdir_with_key_of (dfs_t *dfs, const char *path, uint32_t mode,
                           const char *like, bool object, dfs_error_t *err);
/* Starts a new generation of the key of the directory PATH. Existing data stays
 * readable. TOKEN works as in dfs_mkdir_encrypted. */
int dfs_rekey (dfs_t *dfs, const char *path, char **token, dfs_error_t *err);
/* Encrypts the parts of a writable FILE again that are under older generations. Its
 * content, version and times stay. Returns the number of extents that it wrote, or
 * DFS_ECONFLICT if the file was written meanwhile. */
int64_t dfs_file_reencrypt (dfs_file_t *file, dfs_error_t *err);
/* Destroys the key of the directory PATH, and then deletes the directory and its
 * history. It waits for the end of the erasure. The names stay in the history if
 * another directory or file has had the path, or if a parent was deleted. Returns
 * DFS_ECONFLICT if another existing directory has the key, and DFS_EPERM if a lock
 * protects the key or keeps a part of the history. An interrupted call can be repeated.
 * Requires an administrator. */
int dfs_shred (dfs_t *dfs, const char *path, dfs_error_t *err);

/* --- vault keys on this machine: dfs_encryption(3) --- */

/* Returns the token of the vault that contains PATH. The caller frees it. */
char *dfs_vault_export (dfs_t *dfs, const char *path, dfs_error_t *err);
/* Stores the key in TOKEN for the vault at PATH. If PATH is NULL, the path in the token
 * applies. If STORED_PATH is not NULL, it receives that path, which the caller frees
 * even after a failure.
 */
int dfs_vault_import (dfs_t *dfs, const char *token, const char *path,
                      char **stored_path, dfs_error_t *err);
/* Receives one stored key from dfs_vaults. */
typedef int (dfs_vault_f) (const char *path, uint64_t id, uint32_t generation,
                           void *arg);
/* Calls EACH for every vault key of this user on this machine. */
int dfs_vaults (dfs_t *dfs, dfs_vault_f *each, void *arg, dfs_error_t *err);
/* Records that the directory FROM was renamed to TO, for all vaults at or below it.
 * Returns the number of key files that it has changed. */
int dfs_vault_move (dfs_t *dfs, const char *from, const char *to, dfs_error_t *err);
/* Deletes this user's keys of the vault PATH from this machine. */
int dfs_vault_forget (dfs_t *dfs, const char *path, dfs_error_t *err);

/* Calls that take a path refuse plaintext and foreign keys inside a vault, whatever a
 * broker says. A program that opens files by inode gets the same protection by calling
 * this function with the absolute PATH of FILE, before it reads or writes. */
int dfs_file_check_key (dfs_file_t *file, const char *path, dfs_error_t *err);

#ifdef __cplusplus
}
#endif
#endif
