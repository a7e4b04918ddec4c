/* SPDX-License-Identifier: MPL-2.0 */
/* Mount options that dfs-mount does not know are passed on to libfuse. */
#include "client/mount/options.h"

#include <getopt.h>
#include <mntent.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/dfs.h"
#include "client/mount/system/fstab.h"
#include "client/mount/system/service_manager.h"
#include "common/units.h"

static const char help[] =
    "Usage: dfs-mount [OPTION…] [PATH] DIR\n"
    "       dfs-mount --install TOKEN [--dry-run] [-o OPTIONS] [PATH] DIR\n"
    "       dfs-mount --uninstall [--dry-run] DIR\n"
    "       dfs-mount --upgrade [DIR]\n"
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
    "  --install TOKEN    join with an invitation token ('-': standard input), and\n"
    "                     mount the directory of its key now and at each boot\n"
    "  --uninstall        unmount DIR, and remove its fstab entry and its key\n"
    "  --dry-run          show the steps of these two commands, and change nothing\n"
    "  --serve ADDRESS    run Samba and NFS on ADDRESS whenever no other machine\n"
    "                     serves the tree of the installed mount DIR\n"
    "  --protect          make all dfs mount points in /etc/fstab immutable\n"
    "  --upgrade          move the mount on DIR (default: all mounts) to the\n"
    "                     installed program, and keep open files and locks\n"
    "  -h, --help         print this help\n"
    "  -V, --version      print the version\n"
    "\n"
    "Mount options, in addition to those of mount(8) and fuse(8):\n"
    "  config=FILE   same as --config\n"
    "  dfs-user=NAME same as --user\n"
    "  dfs-suid      let set-ID programs run as their owner or group\n"
    "  dfs-dev       allow access to devices through device nodes\n"
    "  ro            mount read-only\n"
    "  connect=MODE  mount only once the cluster replies ('wait'), or also before\n"
    "                ('background', the default for /etc/fstab and systemd)\n"
    "  snapshots=gmt list the snapshots in .at by their times, as Samba expects\n"
    "  ganesha       report modes that are safe for nfs-ganesha, which ignores ACLs\n"
    "  dir32         use 32-bit directory offsets, for old programs; not for NFS\n"
    "  updatedb      let updatedb(8) index the mount\n"
    "  wait=TIME     fail a call with EIO if the cluster is unavailable for TIME\n"
    "                (default: 2m); 'forever' keeps waiting\n"
    "  cache=TIME    cache directory entries and attributes for TIME (default: 1s)\n"
    "  merge=TIME    merge the small extents of a file that has not been written\n"
    "                for TIME (default: 10m); 0s disables merging\n"
    "  retain=TIME   start the default retention of a file that stays open\n"
    "                TIME after a write (default: 1h)\n"
    "  close=replicated\n"
    "                finish a change when the brokers hold it in memory, so that\n"
    "                only fsync(2) waits for their disks (default: close=wait)\n";

#define PREFIX "dfs:" /* optional in the source, as in other network file systems */

static void usage (void) __attribute__ ((noreturn));
static void usage (void)
{
    fputs ("Usage: dfs-mount [OPTION…] [PATH] DIR\nTry 'dfs-mount --help'.\n", stderr);
    exit (2);
}

static void usage_error (const char *fmt, ...)
    __attribute__ ((format (printf, 1, 2), noreturn));
static void usage_error (const char *fmt, ...)
{
    va_list args;

    fputs ("dfs-mount: ", stderr);
    va_start (args, fmt);
    vfprintf (stderr, fmt, args);
    va_end (args);
    fputc ('\n', stderr);
    usage ();
}

static void parse_duration (const char *name, const char *text, uint64_t *out)
{
    dfs_error_t err;

    if (units_parse_duration (text, out, &err) < 0)
        usage_error ("%s=%s: %s", name, text, err.text);
}

static void parse_wait (options_t *self, const char *text)
{
    uint64_t ns = UINT64_MAX;

    if (strcmp (text, "forever") != 0)
        parse_duration ("wait", text, &ns);
    if (ns < MS)
        usage_error ("wait=%s: the timeout must be at least 1ms", text);
    self->wait_ms = ns / MS < UINT32_MAX ? (uint32_t)(ns / MS) : UINT32_MAX;
}

/* Returns true for fstab options that only concern mount(8), or that state a
 * default. */
static bool is_ignored (const char *option)
{
    static const char *const names[] = {
        "rw",     "auto",  "noauto", "nofail",   "_netdev", "user", "users",
        "nouser", "owner", "group",  "defaults", "async",   "atime"};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (strcmp (option, names[i]) == 0)
            return true;
    return strncmp (option, "x-", 2) == 0 || strncmp (option, "comment=", 8) == 0;
}

/* Returns true if OPTION has the form NAME=VALUE, and points *VALUE at the value. */
static bool match_option (char *option, const char *name, char **value)
{
    size_t len = strlen (name);

    *value = option + len + 1;
    return strncmp (option, name, len) == 0 && option[len] == '=';
}

static void append (char *list, size_t size, const char *option)
{
    size_t len = strlen (list);

    if (len + strlen (option) + 2 > size)
        usage_error ("the mount options are too long");
    snprintf (list + len, size - len, ",%s", option);
}

static void add_fuse_option (options_t *self, const char *option)
{
    append (self->fuse, sizeof self->fuse, option);
    self->shared |= strcmp (option, "allow_other") == 0;
}

/* Adds the FUSE options of every mount. df and findmnt show PREFIX and SOURCE as the
 * name of the file system. */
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
    add_fuse_option (self, name);
    add_fuse_option (self, "subtype=dfs");
    if (self->backup) { /* only its owner has access, regardless of the modes */
        if (self->shared)
            usage_error ("backup= cannot be combined with allow_other");
        add_fuse_option (self, "ro");
        self->cache_ns = SEC * 86400 * 365;
        return;
    }
    add_fuse_option (self, "default_permissions");
    if (geteuid () == 0)
        add_fuse_option (self, "allow_other");
}

/* --- set-ID programs and devices --- */

static bool parse_privilege (privilege_t *privilege, const char *name,
                             const char *option)
{
    if (strcmp (option, name) == 0) {
        privilege->standard = true;
        privilege->refused = false;
    } else if (strncmp (option, "dfs-", 4) == 0 && strcmp (option + 4, name) == 0)
        privilege->own = true;
    else if (strncmp (option, "no", 2) == 0 && strcmp (option + 2, name) == 0)
        privilege->refused = true;
    else
        return false;
    return true;
}

static bool entry_has_option (const char *target, const char *name)
{
    fstab_entry_t entry;

    return fstab_find (FSTAB, target, &entry) &&
           fstab_has_option (entry.fields.mnt_opts, name);
}

static bool parent_has_option (const char *name)
{
    char path[64], *word = NULL;
    size_t size = 0;
    bool found = false;

    snprintf (path, sizeof path, "/proc/%d/cmdline", (int)getppid ());
    FILE *file = fopen (path, "re");
    if (!file)
        return false;
    while (!found && getdelim (&word, &size, 0, file) > 0) {
        struct mntent list = {.mnt_opts = word + (strncmp (word, "-o", 2) ? 0 : 2)};
        found = hasmntopt (&list, name) != NULL;
    }
    free (word);
    fclose (file);
    return found;
}

/* libfuse mounts with nosuid and nodev unless it gets the option NAME. The helper
 * cannot trust that option: mount(8) adds it whenever it sees user=, and otherwise
 * removes it. The helper therefore reads the original options, but only to print a
 * hint. */
static void add_privilege (options_t *self, const privilege_t *privilege,
                           const char *name, bool helper)
{
    if (privilege->refused)
        return;
    if (privilege->own || (privilege->standard && !helper)) {
        add_fuse_option (self, name);
        self->privileged = true;
    } else if (helper &&
               (parent_has_option (name) || entry_has_option (self->target, name)))
        fprintf (stderr,
                 "dfs-mount: warning: the option %s has no effect through mount(8): "
                 "use dfs-%s\n",
                 name, name);
}

/* --- the command line --- */

enum {
    KEY_INSTALL = 256,
    KEY_UNINSTALL,
    KEY_PROTECT,
    KEY_UPGRADE,
    KEY_DRY_RUN,
    KEY_SERVE,
    KEY_HOLD
};

static void set_action (options_t *self, enum action action)
{
    if (self->action != ACTION_MOUNT && self->action != action)
        usage_error ("give only one of --install, --uninstall, --serve, --protect, "
                     "--upgrade and remount");
    self->action = action;
}

static void parse_connect (options_t *self, const char *text)
{
    self->connect = strcmp (text, "wait") == 0 ? CONNECT_WAIT : CONNECT_BACKGROUND;
    if (self->connect != CONNECT_WAIT && strcmp (text, "background") != 0)
        usage_error ("connect=%s: must be wait or background", text);
}

static void parse_mount_option (options_t *self, char *option)
{
    char *value;

    append (self->list, sizeof self->list, option);
    if (strcmp (option, "remount") == 0)
        set_action (self, ACTION_REMOUNT);
    else if (strcmp (option, "updatedb") == 0)
        self->indexed = true;
    else if (strcmp (option, "dir32") == 0)
        self->dir32 = true;
    else if (strcmp (option, "ganesha") == 0)
        self->ganesha = true;
    else if (match_option (option, "connect", &value))
        parse_connect (self, value);
    else if (match_option (option, "config", &value))
        self->config = value;
    else if (match_option (option, "dfs-user", &value))
        self->user = value;
    else if (match_option (option, "user", &value))
        self->plain_user = value;
    else if (match_option (option, "wait", &value))
        parse_wait (self, value);
    else if (match_option (option, "cache", &value))
        parse_duration ("cache", value, &self->cache_ns);
    else if (match_option (option, "merge", &value))
        parse_duration ("merge", value, &self->merge_ns);
    else if (match_option (option, "retain", &value))
        parse_duration ("retain", value, &self->retain_ns);
    else if (match_option (option, "backup", &value)) {
        self->backup = strtoull (value, &value, 10);
        if (!self->backup || *value)
            usage_error ("%s: must be a version number", option);
    } else if (match_option (option, "close", &value)) {
        self->replicated =
            strcmp (value, "replicated") == 0 || strcmp (value, "behind") == 0;
        if (!self->replicated && strcmp (value, "wait") != 0)
            usage_error ("close=%s: must be wait or replicated", value);
    } else if (match_option (option, "snapshots", &value)) {
        self->gmt_names = strcmp (value, "gmt") == 0;
        if (!self->gmt_names && strcmp (value, "name") != 0)
            usage_error ("snapshots=%s: must be name or gmt", value);
    } else if (!is_ignored (option) && !parse_privilege (&self->suid, "suid", option) &&
               !parse_privilege (&self->dev, "dev", option))
        add_fuse_option (self, option);
}

/* Handles the flags that mount(8) passes to its helpers. Returns true if KEY is such a
 * flag. */
static bool parse_helper_flag (options_t *self, int key)
{
    if (key == 'f') /* a dry run */
        exit (0);
    if (key == 'r')
        parse_mount_option (self, (char[]){"ro"});
    return key < KEY_INSTALL && strchr ("vnswrNt", key) != NULL;
}

static void parse_flag (options_t *self, int key)
{
    switch (key) {
    case 'o':
        for (char *rest = optarg, *option; (option = strsep (&rest, ","));)
            if (*option)
                parse_mount_option (self, option);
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
    case KEY_INSTALL:
        set_action (self, ACTION_INSTALL);
        self->token = optarg;
        break;
    case KEY_SERVE:
    case KEY_HOLD:
        set_action (self, key == KEY_SERVE ? ACTION_SERVE : ACTION_HOLD);
        self->argument = optarg;
        break;
    case KEY_UNINSTALL:
        set_action (self, ACTION_UNINSTALL);
        break;
    case KEY_PROTECT:
        set_action (self, ACTION_PROTECT);
        break;
    case KEY_UPGRADE:
        set_action (self, ACTION_UPGRADE);
        break;
    case KEY_DRY_RUN:
        self->dry_run = true;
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

static void check_action (const options_t *self, int operands)
{
    static const char *const fixed[] = {"cache",    "close",     "merge", "wait",
                                        "updatedb", "snapshots", "dir32", "ganesha",
                                        "retain",   NULL};
    const bool installs =
        self->action == ACTION_INSTALL || self->action == ACTION_UNINSTALL;

    if (self->dry_run && !installs)
        usage_error ("--dry-run needs --install or --uninstall");
    if (installs &&
        (self->config || self->user || self->plain_user || self->foreground))
        usage_error (
            "--config, --user and --foreground do not apply to an installed mount");
    if (self->action == ACTION_SERVE &&
        (operands > 1 || *self->list || self->config || self->user))
        usage_error ("--serve takes only an ADDRESS and the mount point DIR");
    if (self->action == ACTION_UNINSTALL && operands > 1)
        usage_error ("--uninstall takes only the mount point DIR");
    if (self->action == ACTION_PROTECT && operands > 0)
        usage_error ("--protect takes no argument");
    if (self->action == ACTION_UPGRADE &&
        (operands > 1 || *self->list || self->config || self->user || self->foreground))
        usage_error (
            "--upgrade takes only a mount point, and keeps the mount's options");
    /* mount(8) also passes the unchanged options from /etc/fstab. */
    for (size_t i = 0; self->action == ACTION_REMOUNT && fixed[i]; i++)
        if (self->helper ? parent_has_option (fixed[i])
                         : !!strstr (self->list, fixed[i]))
            fprintf (stderr,
                     "dfs-mount: warning: a remount does not change the option %s\n",
                     fixed[i]);
}

static void choose_connect (options_t *self)
{
    const bool in_unit = self->helper && service_manager_in_mount_unit ();
    fstab_entry_t entry;

    self->permanent =
        in_unit || (self->helper && fstab_find (FSTAB, self->target, &entry) &&
                    fstab_is_dfs (&entry.fields));
    if (self->connect == CONNECT_BACKGROUND && in_unit)
        self->connect = CONNECT_UNATTENDED;
    if (self->connect == CONNECT_DEFAULT)
        self->connect = self->permanent || getenv ("NOTIFY_SOCKET") ? CONNECT_BACKGROUND
                                                                    : CONNECT_WAIT;
}

void options_parse (options_t *self, int argc, char **argv, const char *target)
{
    static const struct option long_options[] = {
        {"config", required_argument, NULL, 'c'},
        {"user", required_argument, NULL, 'u'},
        {"u", required_argument, NULL, 'u'}, /* older than --uninstall */
        {"foreground", no_argument, NULL, 'f'},
        {"install", required_argument, NULL, KEY_INSTALL},
        {"uninstall", no_argument, NULL, KEY_UNINSTALL},
        {"protect", no_argument, NULL, KEY_PROTECT},
        {"upgrade", no_argument, NULL, KEY_UPGRADE},
        {"dry-run", no_argument, NULL, KEY_DRY_RUN},
        {"help", no_argument, NULL, 'h'},
        {"serve", required_argument, NULL, KEY_SERVE},
        {"lock-for", required_argument, NULL, KEY_HOLD},
        {"version", no_argument, NULL, 'V'},
        {NULL, 0, NULL, 0}};
    const char *name = strrchr (argv[0], '/');
    bool helper = strncmp (name ? name + 1 : argv[0], "mount.", strlen ("mount.")) == 0;
    int key;

    argv[0] = (char[]){"dfs-mount"};
    *self = (options_t){.wait_ms = 120 * 1000,
                        .cache_ns = SEC,
                        .merge_ns = 600 * SEC,
                        .retain_ns = 3600 * SEC};
    while ((key = getopt_long (argc, argv, helper ? "o:fvnswrN:t:" : "c:u:o:fhV",
                               long_options, NULL)) != -1)
        if (!helper || !parse_helper_flag (self, key))
            parse_flag (self, key);
    self->helper = helper;
    check_action (self, argc - optind);
    if (self->action == ACTION_PROTECT ||
        (self->action == ACTION_UPGRADE && optind == argc))
        return;
    if (optind == argc || !*argv[argc - 1])
        usage_error ("the mount point DIR is missing");
    if (argc - optind > 2)
        usage_error ("unexpected argument '%s': give at most one PATH and one DIR",
                     argv[optind + 2]);
    self->target = target ? target : fstab_resolve (argv[argc - 1]);
    self->has_source = argc - optind == 2;
    if (!self->user)
        self->user = self->plain_user;
    if (!target) {
        choose_connect (self);
        add_privilege (self, &self->suid, "suid", helper);
        add_privilege (self, &self->dev, "dev", helper);
    }
    const char *source = self->has_source ? argv[optind] : "/";
    bool prefixed = strncmp (source, PREFIX, strlen (PREFIX)) == 0;
    self->source = prefixed ? source + strlen (PREFIX) : source;
    if (self->source[0] != '/')
        usage_error ("%s: a path in the cluster must begin with /", source);
    /* "mount -a" recognizes a mounted fstab entry by its source, so the helper must not
     * change the source. */
    add_defaults (self, prefixed || helper ? "" : PREFIX, source);
}
