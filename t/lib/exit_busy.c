/* SPDX-License-Identifier: MPL-2.0 */
/* Usage: exit_busy LIBRARY before|after LOCAL REMOTE COPY
 *
 * Exits while another thread stores LOCAL as REMOTE and downloads it to COPY. The last
 * exit handler waits for that thread, so the transfers run after all other handlers.
 * The program itself uses OpenSSL before or after it loads libdfs from LIBRARY. */
#include <dlfcn.h>
#include <openssl/evp.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/dfs.h"

#define LOADED(name) (__extension__(__typeof__ (&(name))) dlsym (library, #name))

static void *library;
static dfs_t *dfs;
static dfs_error_t err;
static pthread_t thread;
static sem_t exiting;

static void require (bool condition)
{
    if (!condition) {
        fprintf (stderr, "exit_busy: failed: %s\n", err.text);
        _exit (1);
    }
}

static void *transfer (void *arg)
{
    char **paths = arg;
    dfs_put_item_t put = {.source = paths[0], .fd = -1, .dest = paths[1], .mode = 0644};
    dfs_get_item_t get = {
        .source = paths[1], .dest = paths[2], .fd = -1, .length = UINT64_MAX};
    dfs_put_options_t options = {.flags = DFS_PUT_CREATE};

    sem_wait (&exiting);
    require (LOADED (dfs_put) (dfs, &put, 1, &options, &err) == 0);
    require (LOADED (dfs_get) (dfs, &get, 1, NULL, &err) == 0);
    return NULL;
}

static void finish_transfer (void)
{
    sem_post (&exiting);
    pthread_join (thread, NULL);
}

static void use_openssl (void)
{
    unsigned char sum[EVP_MAX_MD_SIZE];

    require (EVP_Digest ("", 0, sum, NULL, EVP_sha256 (), NULL) == 1);
}

int main (int argc, char **argv)
{
    require (argc == 6 && sem_init (&exiting, 0, 0) == 0);
    require (atexit (finish_transfer) == 0);
    if (strcmp (argv[2], "before") == 0)
        use_openssl ();
    library = dlopen (argv[1], RTLD_NOW);
    require (library);
    use_openssl ();
    dfs = LOADED (dfs_open) (NULL, &err);
    require (dfs && pthread_create (&thread, NULL, transfer, argv + 3) == 0);
    return 0;
}
