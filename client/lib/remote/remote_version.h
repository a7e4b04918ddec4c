/* SPDX-License-Identifier: MPL-2.0 */
/* The metadata of the files that remote_copy.c copies or compares. The functions block
 * the calling thread, which owns the versions.
 *
 * Digests cannot show that two files under different keys are equal. The same holds for
 * a part of a chunk, which becomes a chunk of its own in a plaintext copy. Such a copy
 * therefore has the attribute "content.origin", a hash of the extents of its source.
 * Like every "content." attribute, it vanishes with the content. */
#ifndef CLIENT_LIB_REMOTE_REMOTE_VERSION_H
#define CLIENT_LIB_REMOTE_REMOTE_VERSION_H

#include "client/lib/file/file.h"
#include "client/lib/internal.h"
#include "msgs/xattr_set.h"

/* A version of a file in one of the clusters. */
typedef struct version {
    const char *path;              /* borrowed */
    const remote_object_t *object; /* a version of the key PATH, or NULL; borrowed */
    bool displaced;                /* its inode no longer holds that version */
    file_version_t at;
    uint32_t mode;
    uint64_t mtime_ns;
    bool first_page_only; /* the other pages of extents are not needed */
    extents_t extents;
    xattr_set_t xattrs;
    Dfs__OpSetattr set; /* the attributes for the commit; borrows XATTRS */
    Dfs__DirKey *key;   /* the record of an encrypted file's key; owned */
    dfs_error_t no_key; /* the reason why the handle cannot decrypt the file, if any */
    bool decrypted;     /* XATTRS has plaintext values, and no "content.origin" */
    uint8_t origin[32]; /* the value of that attribute, or zeros */
    int code;
    dfs_error_t error;
} version_t;

/* Fills N versions, whose paths are set. Each version gets its own result code. */
int versions_open (dfs_t *dfs, version_t *versions, size_t n, dfs_error_t *err);
void version_clear (version_t *self);

/* Checks that DFS has the key of the file, and decrypts its extended attributes. A
 * second call does nothing. */
int version_decrypt (version_t *self, dfs_t *dfs, dfs_error_t *err);
/* Adds the attribute that marks a copy of this version, unless the file has no space
 * for another one. */
void version_add_origin (version_t *self);

/* The parts of a commit that import a version. The struct must not be moved. */
typedef struct remote_import {
    Dfs__VersionImport version;
    Dfs__ObjectLock storage, *lock; /* LOCK is NULL or points to STORAGE */
} remote_import_t;

/* OUT borrows the alias of OBJECT. */
void remote_import_describe (const remote_object_t *object, remote_import_t *out);
/* Writes the ID that selects OBJECT in a request, and returns it. */
ProtobufCBinaryData remote_object_id (const remote_object_t *object, char out[17]);

/* Gives the attributes of SOURCE to DEST in TO. KEY encrypts those of the content, and
 * may be NULL. */
int version_copy_attributes (const version_t *source, dfs_t *to, const version_t *dest,
                             const write_key_t *key, dfs_error_t *err);

/* Both versions must have the same key, or both must be decrypted. */
bool version_same_content (const version_t *source, const version_t *dest);
/* Ignores "content.origin". */
bool version_same_xattrs (const version_t *a, const version_t *b);
/* Returns true if a plaintext file uses only a part of one of its chunks. */
bool version_splits_chunks (const version_t *self);

/* Adapts CHANGES to the cluster TO. As with owners, the privileged attributes are
 * dropped if the user may not store them. An ACL that TO cannot store is an error,
 * because its mask would become the group's permissions. *SUPPORT is a cache, which
 * starts zeroed. */
int remote_xattrs_adapt (dfs_t *to, archive_support_t *support, xattr_set_t *changes,
                         dfs_error_t *err);

/* Removes BITS from the mode of SOURCE, and from its ACL, which overrides the mode. */
void remote_mode_deny (version_t *source, uint32_t bits);
/* Limits the mode and the ACL of SOURCE by the ACL that a file at DEST in TO gets. */
int remote_acl_inherit (dfs_t *to, const char *dest, version_t *source,
                        dfs_error_t *err);

#endif
