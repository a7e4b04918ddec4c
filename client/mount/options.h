/* SPDX-License-Identifier: MPL-2.0 */
/* Parses the command line of dfs-mount, which also serves as mount.dfs, the helper of
 * mount(8). Only the main thread calls the parser, once at startup. */
#ifndef CLIENT_MOUNT_OPTIONS_H
#define CLIENT_MOUNT_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

/* The mount options for set-ID programs, or those for devices. */
typedef struct privilege {
    bool standard; /* suid or dev */
    bool own;      /* dfs-suid or dfs-dev */
    bool refused;  /* nosuid or nodev */
} privilege_t;

enum action {
    ACTION_MOUNT,
    ACTION_REMOUNT,
    ACTION_SERVE,
    ACTION_HOLD,
    ACTION_INSTALL,
    ACTION_UNINSTALL,
    ACTION_UPGRADE,
    ACTION_PROTECT
};

enum connect {
    CONNECT_DEFAULT,
    CONNECT_WAIT,       /* mount only after the connection is ready */
    CONNECT_BACKGROUND, /* mount even if the cluster is unavailable */
    CONNECT_UNATTENDED, /* mount even if the cluster refuses, and retry */
};

typedef struct options {
    enum action action;
    const char *token; /* of --install; "-" for standard input */
    bool dry_run;
    const char *argument; /* of --serve or --lock-for */
    enum connect connect;
    bool helper;     /* mount(8) runs the program */
    bool permanent;  /* the mount comes from /etc/fstab or a mount unit */
    bool indexed;    /* updatedb may list the mount */
    bool gmt_names;  /* .at lists the snapshots by their times */
    bool dir32;      /* directory offsets fit into 32 bits */
    bool ganesha;    /* the mount serves nfs-ganesha */
    bool has_source; /* the command line has a PATH */
    const char *config, *user;
    const char *plain_user; /* of user=, which mount(8) may add itself */
    privilege_t suid, dev;
    bool privileged;    /* the mount has suid or dev */
    bool shared;        /* other local users can access the mount */
    const char *source; /* a directory of the cluster */
    const char *target; /* the resolved local mount point */
    uint32_t wait_ms;   /* timeout while the cluster is unavailable */
    uint64_t cache_ns;  /* how long the kernel may cache names and attributes */
    uint64_t backup;    /* the version that a backup reads; 0: an ordinary mount */
    bool foreground;
    uint64_t merge_ns; /* idle time before extents are merged; 0: never */
    uint64_t retain_ns; /* until the default retention of an open file starts */
    bool replicated;    /* only fsync(2) waits for the disks of the brokers */
    char list[8192];   /* all options of -o, each preceded by a comma */
    char fuse[8192];   /* options for libfuse, each preceded by a comma */
} options_t;

/* Fills SELF from the arguments. Prints a message and exits with status 2 on a usage
 * error, and exits with status 0 after --help or --version. A running mount passes its
 * TARGET, because it must not inspect its own mount point. */
void options_parse (options_t *self, int argc, char **argv, const char *target);
#endif
