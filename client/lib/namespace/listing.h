/* SPDX-License-Identifier: MPL-2.0 */
/* The cursor behind all listings of directories. It fetches pages of one version, with
 * at most one request in flight. One thread at a time may use it. */
#ifndef CLIENT_LIB_NAMESPACE_LISTING_H
#define CLIENT_LIB_NAMESPACE_LISTING_H

#include "client/lib/internal.h"
#include "client/lib/route/routes.h"
#include "client/lib/session/client.h"
#include "msgs/listing_entry.h"
#include "msgs/path.h"

#define LISTING_PAGE 8192 /* the most entries in a page of listing_open_path */

typedef struct listing {
    /* The user completes QUERY before the first request, and keeps its texts valid. */
    Dfs__List query;
    void (*content) (uint64_t id, uint64_t length, bool inlined, void *arg);
    void *content_arg;
    /* These describe the entry that was read last. */
    Dfs__Listing *page;
    const Dfs__Attr *attr;
    uint64_t lost;       /* as in dfs_stat_t */
    listing_entry_t row; /* if the page has packed rows */
    char path[PATH_MAX_LEN + 1], target[PATH_MAX_LEN + 1];
    dfs_error_t omission; /* of overlong paths; it is returned after the last entry */
    /* The remaining members are private. */
    route_call_t route;
    bool strict, calling, in_flight, ended, started;
    unsigned restarts;
    ProtobufCBinaryData after;
    call_t call;
    ask_t ask;
    Dfs__List request;
    Dfs__Listing *arrived;
    arena_t *arena, *spare; /* hold PAGE and ARRIVED */
    size_t next; /* an index in the page's entries, or an offset in its rows */
} listing_t;

/* If the brokers no longer have its version, this listing continues in the current
 * one. */
listing_t *listing_open (dfs_t *dfs);
/* This one fails instead. It follows remote links, and requests each page in advance.
 * XATTR is as in list_with_xattrs, and AFTER as in dfs_dir_options_t. Both may be
 * NULL. */
listing_t *listing_open_path (dfs_t *dfs, const char *path,
                              const dfs_list_options_t *options, const char *xattr,
                              const char *after);
/* Returns the code of the error about overlong paths, or 0 if none was omitted. */
int listing_omission (const listing_t *self);
void listing_close (listing_t **self_p);

/* Requests the next page, unless that has been done. */
int listing_request (listing_t *self, dfs_error_t *err);
int listing_next_page (listing_t *self, dfs_error_t *err);
/* These return 1 for an entry, and 0 at the end. *ENTRY is valid until the next
 * call. */
int listing_read (listing_t *self, dfs_error_t *err);
int listing_read_entry (listing_t *self, tree_entry_t *entry, dfs_error_t *err);

#endif
