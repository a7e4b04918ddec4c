/* SPDX-License-Identifier: MPL-2.0 */
/* Implements libcurl.h. The library stays loaded until the process ends. */
#include "msgs/s3/libcurl.h"

#include <dlfcn.h>
#include <pthread.h>

libcurl_t libcurl;
static dfs_error_t failure;

static void load (void)
{
    void *library = dlopen ("libcurl.so.4", RTLD_NOW);
    bool ok = library;

#define RESOLVE(name) ok = ok && (libcurl.name = dlsym (library, "curl_" #name));
    LIBCURL_FUNCTIONS (RESOLVE)
#undef RESOLVE
    if (!ok)
        fail (&failure, DFS_ECONFIG,
              "cannot load libcurl: %s; install libcurl 7.87 or newer", dlerror ());
    else if (libcurl.global_init (CURL_GLOBAL_DEFAULT) != CURLE_OK)
        fail (&failure, DFS_ECONFIG, "cannot initialize libcurl");
}

int libcurl_load (dfs_error_t *err)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once (&once, load);
    return failure.code < 0 ? fail_from (err, failure.code, &failure) : DFS_OK;
}
