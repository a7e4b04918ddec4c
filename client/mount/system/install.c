/* SPDX-License-Identifier: MPL-2.0 */
/* dfs_join saves the key before it uses the invitation, and the cluster accepts a used
 * invitation again with the same key. The directory of that key depends only on the
 * mount point, so a repeated command finds it. */
#include "client/mount/system/install.h"

#include <ctype.h>
#include <errno.h>
#include <ftw.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/dfs_people.h"
#include "client/mount/system/mount_point.h"
#include "client/mount/system/service_manager.h"
#include "client/tool/token_input.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/net/resolve.h"
#include "common/net/tcp_probe.h"
#include "msgs/auth/invitation.h"

/* SYSCONFDIR/dfs belongs to the nodes of a server. */
#define CONFIG_ROOT SYSCONFDIR "/dfs-mount"
#define HELPER      "/sbin/mount.dfs"
#define PROBE_MS    5000
/* With nofail alone, logins and cron jobs would not wait for the mount. */
#define DEFAULTS "connect=background,_netdev,nofail,x-systemd.before=remote-fs.target"

typedef struct install {
    const options_t *options;
    const char *dir; /* the mount point */
    char config_dir[sizeof CONFIG_ROOT + NAME_MAX + 4];
    char config[PATH_MAX];
    bool listed, mounted;
    fstab_entry_t entry; /* in /etc/fstab, if it is listed */
    const char *user;
    char source[PATH_MAX + 1]; /* empty while it is unknown */
    bool stores_owners;
    enum invitation_issuer issuer; /* compared with the installed configuration */
} install_t;

/* Prints the next step. Returns false in a dry run. */
static bool step (const install_t *self, const char *fmt, ...)
    __attribute__ ((format (printf, 2, 3)));
static bool step (const install_t *self, const char *fmt, ...)
{
    va_list args;

    fputs (self->options->dry_run ? "would " : "", stdout);
    va_start (args, fmt);
    vprintf (fmt, args);
    va_end (args);
    fflush (stdout);
    return !self->options->dry_run;
}

/* The name is unique, and needs no quoting in a list of mount options. */
static int choose_config_dir (install_t *self, dfs_error_t *err)
{
    char *name = stpcpy (self->config_dir, CONFIG_ROOT "/"), *end = name;

    for (const unsigned char *p = (const unsigned char *)self->dir + 1; *p; p++) {
        end += snprintf (end, 4, isalnum (*p) || *p == '/' ? "%c" : "_%02x",
                         *p == '/' ? '-' : *p);
        if (end - name > NAME_MAX)
            return fail (err, DFS_EUSAGE, "the path of the mount point is too long");
    }
    snprintf (self->config, sizeof self->config, "%s/cluster.cfg", self->config_dir);
    return 0;
}

static int begin (install_t *self, const options_t *options, dfs_error_t *err)
{
    fstab_entry_t mount;

    *self = (install_t){.options = options, .dir = options->target};
    umask (022);
    /* The lock lasts until the process exits. */
    if (!options->dry_run && io_lock ("/run/dfs-mount.lock", err) < 0)
        return wrap (err, "cannot lock %s", FSTAB);
    char *path = memory_printf ("%s/", self->dir);
    bool normal =
        !strstr (path, "/../") && !strstr (path, "/./") && !strstr (path, "//");
    free (path);
    if (!normal)
        return fail (err, DFS_EUSAGE,
                     "cannot use %s as a mount point: give a path below / without '.', "
                     "'..' or '//'",
                     self->dir);
    self->listed = fstab_find (FSTAB, self->dir, &self->entry);
    self->mounted = mount_point_find (self->dir, &mount) &&
                    strcmp (mount.fields.mnt_type, "autofs") != 0;
    if ((self->listed && !fstab_is_dfs (&self->entry.fields)) ||
        (self->mounted && !fstab_is_dfs (&mount.fields)))
        return fail (err, DFS_EEXIST, "%s is the mount point of another file system",
                     self->dir);
    if (access (FSTAB, W_OK) < 0 && errno != ENOENT)
        return fail_errno (err, "cannot change %s", FSTAB);
    return choose_config_dir (self, err);
}

static int unmount (install_t *self, dfs_error_t *err)
{
    if (!self->mounted)
        return 0;
    self->mounted = false;
    return step (self, "unmount %s\n", self->dir)
               ? service_manager_unmount (self->dir, err)
               : 0;
}

/* The key of a vault may be the only copy, so it stays, and so do its directories. */
static int remove_file (const char *path, const struct stat *st, int type,
                        struct FTW *at)
{
    (void)st;
    if (type == FTW_F && strncmp (path + at->base, "vault-", strlen ("vault-")) == 0) {
        printf ("keep the vault key %s\n", path);
        return 0;
    }
    return remove (path) < 0 && errno != ENOTEMPTY ? -1 : 0;
}

static int remove_config (const install_t *self, dfs_error_t *err)
{
    if (nftw (self->config_dir, remove_file, 8, FTW_DEPTH | FTW_PHYS) < 0)
        return fail_errno (err, "cannot remove %s", self->config_dir);
    rmdir (CONFIG_ROOT);
    return 0;
}

/* --- preconditions --- */

static int check_machine (const install_t *self, dfs_error_t *err)
{
    struct stat st;

    if (strstr (self->dir, "${") || strstr (self->dir, "$$"))
        return fail (err, DFS_EUSAGE, "systemd cannot mount a path with '${' or '$$'");
    if (access ("/dev/fuse", R_OK | W_OK) < 0)
        return fail (err, DFS_ESYS,
                     "this machine has no usable /dev/fuse: run 'modprobe fuse'");
    if (access (HELPER, X_OK) < 0)
        return fail (err, DFS_ECONFIG,
                     "mount(8) cannot find dfs-mount: run 'ln -s %s/dfs-mount %s'",
                     BINDIR, HELPER);
    if (self->listed && !strstr (self->entry.fields.mnt_opts, self->config))
        return fail (err, DFS_EEXIST,
                     "%s already has an entry for %s: remove it with --uninstall",
                     FSTAB, self->dir);
    if (self->mounted)
        return self->listed
                   ? 0
                   : fail (err, DFS_EEXIST,
                           "dfs is already mounted on %s: unmount it first", self->dir);
    if (lstat (self->dir, &st) < 0)
        return errno == ENOENT ? 0 : fail_errno (err, "%s", self->dir);
    if (!S_ISDIR (st.st_mode) || mount_point_has_files (self->dir))
        return fail (err, DFS_EEXIST, "the mount point %s is not an empty directory",
                     self->dir);
    return 0;
}

static int check_broker (const Dfs__InvitedBroker *broker, dfs_error_t *err)
{
    const uint16_t port = (uint16_t)broker->port;
    char address[128];
    int rc = resolve_peer (broker->host, port, address, sizeof address, RESOLVE_FULL_MS,
                           err);

    if (rc < 0 || tcp_probe (address, port, PROBE_MS) == TCP_PORT_OPEN)
        return rc;
    return fail (err, DFS_EUNAVAIL, "cannot connect to port %u of %s", port,
                 broker->host);
}

static int check_cluster (const Dfs__Invitation *invitation, dfs_error_t *err)
{
    bool reachable = false;

    if (invitation->guests)
        return fail (err, DFS_EINVAL,
                     "this is a cluster invitation, not an invitation token");
    for (size_t i = 0; i < invitation->n_brokers; i++)
        if (check_broker (invitation->brokers[i], err) == 0)
            reachable = true;
        else
            fprintf (stderr, "dfs-mount: warning: %s\n", err->text);
    return reachable ? 0
                     : fail (err, DFS_EUNAVAIL, "cannot reach any broker of cluster %s",
                             invitation->cluster);
}

static int check_issuer (install_t *self, const Dfs__Invitation *invitation,
                         dfs_error_t *err)
{
    cluster_t *installed = cluster_load_client (self->config, NULL);

    self->issuer = installed ? invitation_compare (invitation, installed) : ISSUER_SAME;
    cluster_destroy (&installed);
    if (self->issuer != ISSUER_OTHER)
        return 0;
    return fail (err, DFS_EEXIST,
                 "the mount on %s belongs to a different cluster, with another name or "
                 "other addresses: remove it with --uninstall, and repeat this command",
                 self->dir);
}

/* --- installing --- */

static int note_key (const dfs_user_t *user, void *arg)
{
    install_t *self = arg;

    if (!dfs_user_is_self (user))
        return 0;
    self->stores_owners = user->mount || user->admin;
    if (!*self->source && user->dir)
        snprintf (self->source, sizeof self->source, "%s", user->dir);
    return 0;
}

/* Without a PATH, the mount shows the directory of the key. A user has no such
 * directory, and an older broker does not report it. */
static int find_source (install_t *self, dfs_error_t *err)
{
    dfs_t *dfs =
        dfs_open (&(dfs_options_t){.config = self->config, .user = self->user}, err);
    dfs_attr_t attr = {0};
    int rc = dfs ? dfs_users (dfs, note_key, self, err) : err->code;

    if (rc == 0 && !*self->source)
        rc = fail (err, DFS_EUSAGE,
                   "cannot choose a directory for %s: repeat this command with a PATH "
                   "before the mount point",
                   self->user);
    if (rc == 0 &&
        dfs_at_stat (dfs, (dfs_at_t){.path = self->source}, true, &attr, err) < 0)
        rc = wrap (err, "%s", self->source);
    if (rc == 0 && !S_ISDIR (attr.mode))
        rc = fail (err, DFS_ENOTDIR, "%s: not a directory", self->source);
    dfs_close (&dfs);
    if (rc == 0 && !self->stores_owners)
        fprintf (stderr,
                 "dfs-mount: warning: %s is not a key from 'dfs-client key add "
                 "--mount', so all new files will appear to belong to root\n",
                 self->user);
    return rc;
}

static int join (install_t *self, const char *token, dfs_error_t *err)
{
    const bool first = access (self->config_dir, F_OK) < 0;
    int rc = dfs_join (token, self->config, NULL, NULL, err);

    /* After any other error, the cluster may have registered the key. */
    if (first && (rc == DFS_EEXIST || rc == DFS_EPERM || rc == DFS_EAUTH))
        remove_config (self, NULL);
    if (rc == 0)
        rc = io_sync_dir (CONFIG_ROOT, err);
    return rc < 0 ? rc : find_source (self, err);
}

static int make_mount_point (const char *dir, dfs_error_t *err)
{
    int rc = 0;

    for (const char *end = dir; rc == 0 && *end;) {
        end = strchrnul (end + 1, '/');
        char *path = memory_printf ("%.*s", (int)(end - dir), dir);
        if (mkdir (path, 0755) < 0 && errno != EEXIST)
            rc = fail_errno (err, "cannot create %s", path);
        free (path);
    }
    if (rc == 0)
        mount_point_protect (dir);
    return rc;
}

/* Returns true if a listing of DIR succeeds, which needs the cluster. */
static bool is_working (const char *dir)
{
    DIR *stream = opendir (dir);
    const char *name;
    int rc = 1;

    if (!stream)
        return false;
    for (int i = 0; rc > 0 && i < 3; i++) /* past "." and ".." */
        rc = io_next_name (stream, &name, NULL);
    closedir (stream);
    return rc >= 0;
}

static int write_entry (install_t *self, dfs_error_t *err)
{
    const options_t *options = self->options;
    const struct mntent *old = &self->entry.fields;
    char *source =
        memory_printf ("dfs:%s", *self->source ? self->source : "DIRECTORY-OF-THE-KEY");
    char *list =
        memory_printf ("config=%s,dfs-user=%s,%s%s" DEFAULTS "%s", self->config,
                       self->user, options->suid.own ? "" : "nosuid,",
                       options->dev.own ? "" : "nodev,", options->list);
    char *line = fstab_format (source, self->dir, list);
    bool same = self->listed && strcmp (old->mnt_opts, list) == 0 &&
                (!*self->source || strcmp (old->mnt_fsname, source) == 0);

    /* Unmount before the entry changes, or a repeated command would keep the old mount.
     */
    int rc = same && is_working (self->dir) ? 0 : unmount (self, err);
    if (rc == 0 && !self->mounted &&
        step (self, "create and protect the mount point %s\n", self->dir))
        rc = make_mount_point (self->dir, err);
    if (rc == 0 && !same && step (self, "add to %s: %s", FSTAB, line))
        rc = fstab_replace (self->dir, line, err);
    free (line);
    free (list);
    free (source);
    return rc < 0 || options->dry_run ? rc : service_manager_reload (err);
}

static int verify (const install_t *self, dfs_error_t *err)
{
    fstab_entry_t mount;
    struct stat st;

    if (!mount_point_find (self->dir, &mount) || !is_working (self->dir) ||
        stat (self->dir, &st) < 0)
        return fail (
            err, DFS_EUNAVAIL,
            "the mount on %s is installed, but does not work: see the system log",
            self->dir);
    printf ("%s is mounted on %s, and will be mounted at each boot\n", self->source,
            self->dir);
    if (st.st_uid == 0 && !(st.st_mode & (S_IWGRP | S_IWOTH)))
        printf ("only root can create files directly in %s; chown or chmod changes "
                "that for all machines\n",
                self->dir);
    return 0;
}

int install_add (const options_t *options, dfs_error_t *err)
{
    install_t self;

    if (begin (&self, options, err) < 0 || check_machine (&self, err) < 0)
        return err->code;
    char *token = strcmp (options->token, "-") == 0
                      ? token_input_read ("-", err)
                      : memory_printf ("%s", options->token);
    Dfs__Invitation *invitation = token ? invitation_decode (token, err) : NULL;
    if (!invitation) {
        token_input_free (token);
        return err->code;
    }
    self.user = invitation->user;
    snprintf (self.source, sizeof self.source, "%s",
              options->has_source ? options->source : "");
    int rc = check_cluster (invitation, err);
    if (rc == 0)
        rc = check_issuer (&self, invitation, err);
    if (rc == 0 && step (&self, "join cluster %s as %s, with the key in %s\n",
                         invitation->cluster, self.user, self.config_dir))
        rc = join (&self, token, err);
    if (rc == 0 && self.issuer == ISSUER_REBUILT)
        rc = unmount (&self, err);
    if (rc == 0)
        rc = write_entry (&self, err);
    if (rc == 0 && !self.mounted && step (&self, "mount %s\n", self.dir))
        rc = service_manager_mount (self.dir, err);
    invitation_free (invitation);
    token_input_free (token);
    return rc < 0 || options->dry_run ? rc : verify (&self, err);
}

/* --- uninstalling --- */

static bool other_entry_uses_config (const install_t *self)
{
    FILE *file = setmntent (FSTAB, "re");
    bool found = false;

    if (!file)
        return false;
    for (const struct mntent *line; !found && (line = getmntent (file));)
        found = strstr (line->mnt_opts, self->config) &&
                strcmp (line->mnt_dir, self->dir) != 0;
    endmntent (file);
    return found;
}

int install_remove (const options_t *options, dfs_error_t *err)
{
    install_t self;

    if (begin (&self, options, err) < 0)
        return err->code;
    const bool has_config = access (self.config_dir, F_OK) == 0;
    if (!self.listed && !has_config)
        return fail (err, DFS_ENOENT, "no mount is installed on %s", self.dir);
    int rc = unmount (&self, err);
    if (rc == 0 && !options->dry_run)
        rc = service_manager_serve (self.dir, NULL, err);
    if (rc == 0 && step (&self, "make %s writable again\n", self.dir))
        rc = mount_point_unprotect (self.dir, err);
    if (rc == 0 && self.listed && step (&self, "remove its entry from %s\n", FSTAB))
        rc = fstab_replace (self.dir, "", err);
    if (rc == 0 && !options->dry_run)
        rc = service_manager_reload (err);
    if (rc < 0 || !has_config)
        return rc;
    if (other_entry_uses_config (&self))
        step (&self, "keep %s, which another entry uses\n", self.config_dir);
    else if (step (&self,
                   "delete the key in %s; 'dfs-client key remove' revokes it in the "
                   "cluster\n",
                   self.config_dir))
        rc = remove_config (&self, err);
    return rc;
}
