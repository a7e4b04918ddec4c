/* SPDX-License-Identifier: MPL-2.0 */
/* Edits a master key file, on the main thread. An edit follows symbolic links, and
 * keeps all text except for the key that it removes. A file of the cluster that lies
 * outside its directories gets a comment with the cluster ID. */
#ifndef CLIENT_TOOL_ADMIN_MASTER_KEY_FILE_H
#define CLIENT_TOOL_ADMIN_MASTER_KEY_FILE_H

#include "msgs/crypto/key_source.h"

typedef struct master_key_file {
    char *path; /* with symbolic links resolved */
    int lock_fd;
    key_list_t keys;
    bool has_text; /* the file was not empty */
    bool foreign;  /* the file belongs to another cluster */
    bool owned;    /* it belongs to this cluster; both are false if that is unknown */
    char text[KEY_LIST_TEXT_MAX];
} master_key_file_t;

/* Locks and reads the file PATH of CLUSTER. A file that is missing or has no key is no
 * error. The caller must close SELF in any case. */
int master_key_file_open (master_key_file_t *self, const cluster_t *cluster,
                          const char *path, dfs_error_t *err);
/* Also accepts a zeroed SELF. */
void master_key_file_close (master_key_file_t *self);
/* Fails if the file is foreign. */
int master_key_file_check_owner (const master_key_file_t *self, dfs_error_t *err);
/* Stores a new random key, and sets *ID. */
int master_key_file_add (master_key_file_t *self, uint64_t *id, dfs_error_t *err);
int master_key_file_remove (master_key_file_t *self, const uint64_t *ids, size_t n,
                            dfs_error_t *err);

#endif
