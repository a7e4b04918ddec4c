/* SPDX-License-Identifier: MPL-2.0 */
/* Caches the complete listings of large directories, and lists a directory in advance
 * if many of its names are looked up. A listing has the names that the mount's key may
 * see, so its reader must check the caller. The name cache has their attributes. The
 * functions run in the FUSE threads, and apply only to the live tree. */
#ifndef CLIENT_MOUNT_REQUEST_LISTINGS_H
#define CLIENT_MOUNT_REQUEST_LISTINGS_H

#include "client/mount/request/request.h"

/* A listing never changes once it is complete. */
typedef struct dir_listing dir_listing_t;

/* Starts the listing of the directory that a request from STAMP has described as DIR.
 * Returns NULL if it cannot be cached. */
dir_listing_t *listings_begin (const dfs_attr_t *dir, name_cache_stamp_t stamp);
/* The next three functions accept a NULL listing. This one appends ENTRY, or releases
 * a listing that becomes too large. */
void listings_append (dir_listing_t **self_p, const dfs_entry_t *entry);
/* Offers a complete listing to the cache, and releases it. */
void listings_store (dir_listing_t **self_p);
void listings_release (dir_listing_t **self_p);

/* Sets *OUT to a reference to the current listing of the request's directory, or to
 * NULL on a miss. Returns 0, or the error of a request to the brokers. */
int listings_find (request_t *request, dir_listing_t **out);
/* Fills in the name, inode and mode of the entry INDEX. Returns false at the end. */
bool listings_entry (const dir_listing_t *self, size_t index, dfs_entry_t *entry);

/* Precedes a lookup that has missed the name cache, and fills that cache with the
 * request's directory after enough such lookups. Returns 1 if it has, 0, or an error if
 * the request must end. */
int listings_prefetch (request_t *request);

#endif
