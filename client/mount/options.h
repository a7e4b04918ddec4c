/* SPDX-License-Identifier: MPL-2.0 */
/* The command line of dfs-mount, which is also mount.dfs, the helper of mount(8). */
#ifndef CLIENT_MOUNT_OPTIONS_H
#define CLIENT_MOUNT_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

typedef struct options {
    const char *config, *user;
    const char *source; /* directory of the cluster */
    const char *target; /* directory of this machine */
    uint32_t wait_ms;   /* for a cluster that does not answer */
    uint64_t cache_ns;  /* the kernel may believe names and attributes for so long */
    bool foreground;
    uint64_t merge_ns; /* 0: never */
    bool close_behind;       /* close returns before the content is committed */
    char fuse[8192];   /* options for the kernel, with commas */
} options_t;

/* Ends the program with a message and 2 when they are wrong; --help and --version end
 * it, too. */
void options_parse (options_t *self, int argc, char **argv);
#endif
