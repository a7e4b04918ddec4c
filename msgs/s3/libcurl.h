/* SPDX-License-Identifier: MPL-2.0 */
/* Loads libcurl on first use. Linking it would load about thirty libraries at each
 * start of dfs-client, although only one command needs them. Any thread may call the
 * function. */
#ifndef MSGS_S3_LIBCURL_H
#define MSGS_S3_LIBCURL_H

#include <curl/curl.h>

#include "common/error.h"

#define LIBCURL_FUNCTIONS(X)                                                           \
    X (global_init)                                                                    \
    X (easy_init)                                                                      \
    X (easy_cleanup) X (easy_reset) X (easy_setopt) X (easy_getinfo) X (easy_perform)  \
        X (easy_strerror) X (easy_header) X (slist_append) X (slist_free_all)

typedef struct libcurl {
#define LIBCURL_MEMBER(name) __typeof__ (curl_##name) *name;
    LIBCURL_FUNCTIONS (LIBCURL_MEMBER)
#undef LIBCURL_MEMBER
} libcurl_t;

/* The functions may be called after libcurl_load has succeeded. */
extern libcurl_t libcurl;

/* Returns DFS_ECONFIG if the library is missing or too old. */
int libcurl_load (dfs_error_t *err);

#endif
