/* SPDX-License-Identifier: MPL-2.0 */
#include "client/mount/options.h"

#include <getopt.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/dfs.h"
#include "common/units.h"

static const char help[] =
    "Usage: dfs-mount [OPTION…] [PATH] DIR\n"
    "Mount the directory PATH of a dfs cluster (default: /) on the local directory\n"
    "DIR. To unmount it, run 'umount DIR'.\n"
    "\n"
    "  -c, --config FILE  read the cluster configuration from FILE (default:\n"
    "                     $DFS_CONFIG, ~/.config/dfs/cluster.cfg, then the\n"
    "                     system-wide cluster.cfg)\n"
    "  -u, --user NAME    authenticate as NAME (default: $DFS_USER, then the user\n"
    "                     in the configuration, then admin)\n"
    "  -o OPTIONS         set mount options, separated by commas\n"
    "  -f, --foreground   stay in the foreground and log to standard error\n"
    "  -h, --help         print this help\n"
    "  -V, --version      print the version\n"
    "\n"
    "Mount options, in addition to those of mount(8) and fuse(8):\n"
    "  config=FILE   same as --config\n"
    "  user=NAME     same as --user\n"
    "  ro            mount read-only\n"
    "  wait=TIME     fail a call with EIO if the cluster is unavailable for TIME\n"
    "                (default: 2m); 'forever' keeps waiting\n"
    "  cache=TIME    cache directory entries and attributes for TIME (default: 1s)\n"
    "  merge=TIME    merge the small extents of a file that has not been written\n"
    "                for TIME (default: 10m); 0s disables merging\n"
    "  close=behind  return from close(2) before the data is committed, to unpack\n"
    "                archives faster; errors go to the log and the next fsync(2)\n";

#define PREFIX "dfs:" /* a source may have it, as those of other networks do */

static void usage (void) __attribute__ ((noreturn));
static void usage (void)
{
    fputs ("Usage: dfs-mount [OPTION…] [PATH] DIR\nTry 'dfs-mount --help'.\n", stderr);
    exit (2);
}

static void wrong (const char *fmt, ...)
    __attribute__ ((format (printf, 1, 2), noreturn));
static void wrong (const char *fmt, ...)
{
    va_list args;

    fputs ("dfs-mount: ", stderr);
    va_start (args, fmt);
    vfprintf (stderr, fmt, args);
    va_end (args);
    fputc ('\n', stderr);
    usage ();
}

static void read_time (const char *name, const char *text, uint64_t *out)
{
    dfs_error_t err;

    if (units_parse_duration (text, out, &err) < 0)
        wrong ("%s=%s: %s", name, text, err.text);
}

static void read_wait (options_t *self, const char *text)
{
    uint64_t ns = UINT64_MAX;

    if (strcmp (text, "forever") != 0)
        read_time ("wait", text, &ns);
    if (ns < MS)
        wrong ("wait=%s: the timeout must be at least 1ms", text);
    self->wait_ms = ns / MS < UINT32_MAX ? (uint32_t)(ns / MS) : UINT32_MAX;
}

/* What fstab has for mount(8), and what is so anyway. */
static bool is_for_mount (const char *option)
{
    static const char *const names[] = {
        "rw",     "auto",  "noauto", "nofail",   "_netdev", "user", "users",
        "nouser", "owner", "group",  "defaults", "async",   "atime"};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (strcmp (option, names[i]) == 0)
            return true;
    return strncmp (option, "x-", 2) == 0 || strncmp (option, "comment=", 8) == 0;
}

/* OPTION is NAME=VALUE: then *VALUE is that. */
static bool is (char *option, const char *name, char **value)
{
    size_t len = strlen (name);

    *value = option + len + 1;
    return strncmp (option, name, len) == 0 && option[len] == '=';
}

static void add_for_fuse (options_t *self, const char *option)
{
    size_t len = strlen (self->fuse);

    if (len + strlen (option) + 2 > sizeof self->fuse)
        wrong ("the mount options are too long");
    snprintf (self->fuse + len, sizeof self->fuse - len, ",%s", option);
}

/* The name, PREFIX and SOURCE, is what df and findmnt show. */
static void add_defaults (options_t *self, const char *prefix, const char *source)
{
    char name[4096];
    size_t n = (size_t)snprintf (name, sizeof name, "fsname=%s", prefix);

    for (const char *p = source; *p && n < sizeof name - 2; p++) {
        if (*p == ',' || *p == '\\')
            name[n++] = '\\';
        name[n++] = *p;
    }
    name[n] = 0;
    add_for_fuse (self, name);
    add_for_fuse (self, "subtype=dfs");
    add_for_fuse (self, "default_permissions");
    if (geteuid () == 0)
        add_for_fuse (self, "allow_other");
}

static void read_one (options_t *self, char *option)
{
    char *value;

    if (is (option, "config", &value))
        self->config = value;
    else if (is (option, "user", &value))
        self->user = value;
    else if (is (option, "wait", &value))
        read_wait (self, value);
    else if (is (option, "cache", &value))
        read_time ("cache", value, &self->cache_ns);
    else if (is (option, "merge", &value))
        read_time ("merge", value, &self->merge_ns);
    else if (is (option, "close", &value)) {
        self->close_behind = strcmp (value, "behind") == 0;
        if (!self->close_behind && strcmp (value, "wait") != 0)
            wrong ("close=%s: must be wait or behind", value);
    } else if (!is_for_mount (option))
        add_for_fuse (self, option);
}

/* What mount(8) adds as it calls its helpers. Returns whether KEY is of that. */
static bool read_helpers (options_t *self, int key)
{
    if (key == 'f') /* only pretend */
        exit (0);
    if (key == 'r')
        read_one (self, (char[]){"ro"});
    return strchr ("vnswrNt", key) != NULL;
}

static void read_key (options_t *self, int key)
{
    switch (key) {
    case 'o':
        for (char *rest = optarg, *one; (one = strsep (&rest, ","));)
            if (*one)
                read_one (self, one);
        break;
    case 'c':
        self->config = optarg;
        break;
    case 'u':
        self->user = optarg;
        break;
    case 'f':
        self->foreground = true;
        break;
    case 'h':
        fputs (help, stdout);
        exit (0);
    case 'V':
        printf ("dfs-mount %s\n", dfs_version ());
        exit (0);
    default:
        usage ();
    }
}

void options_parse (options_t *self, int argc, char **argv)
{
    static const struct option longs[] = {{"config", required_argument, NULL, 'c'},
                                          {"user", required_argument, NULL, 'u'},
                                          {"foreground", no_argument, NULL, 'f'},
                                          {"help", no_argument, NULL, 'h'},
                                          {"version", no_argument, NULL, 'V'},
                                          {NULL, 0, NULL, 0}};
    const char *name = strrchr (argv[0], '/');
    bool helper = strcmp (name ? name + 1 : argv[0], "mount.dfs") == 0;
    int key;

    argv[0] = (char[]){"dfs-mount"};
    *self = (options_t){.wait_ms = 120 * 1000, .cache_ns = SEC, .merge_ns = 600 * SEC};
    while ((key = getopt_long (argc, argv, helper ? "o:fvnswrN:t:" : "c:u:o:fhV", longs,
                               NULL)) != -1)
        if (!helper || !read_helpers (self, key))
            read_key (self, key);
    if (optind == argc)
        wrong ("the mount point DIR is missing");
    if (argc - optind > 2)
        wrong ("unexpected argument '%s': give at most one PATH and one DIR",
               argv[optind + 2]);
    self->target = argv[argc - 1];
    const char *source = argc - optind == 2 ? argv[optind] : "/";
    bool prefixed = strncmp (source, PREFIX, strlen (PREFIX)) == 0;
    self->source = prefixed ? source + strlen (PREFIX) : source;
    if (self->source[0] != '/')
        wrong ("%s: a path in the cluster must begin with /", source);
    /* By its source mount -a knows a line of fstab again. */
    add_defaults (self, prefixed || helper ? "" : PREFIX, source);
}
