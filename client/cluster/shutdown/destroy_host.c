/* SPDX-License-Identifier: MPL-2.0 */
/* Removes a cluster from this host. A directory is touched only if its disk label or
 * its cluster.cfg has the cluster's ID. That file is deleted last, so that another run
 * can continue. A directory may be shared, so only the names that dfs uses are deleted.
 */
#include <errno.h>
#include <fnmatch.h>
#include <glob.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#include "client/cluster/lifecycle.h"
#include "client/cluster/process.h"
#include "client/cluster/remote.h"
#include "client/cluster/seed.h"
#include "client/cluster/shutdown/destroy.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/mark.h"

#define LINK  SYSCONFDIR "/dfs"
#define UNITS "/etc/systemd/system/"
#define UNIT  "dfs-{broker,worker,gateway,link}@?*.service"

static const char worker_names[] =
    "@(dfs-@(lock|mark.new)|store-state|volumes|index?(-bad|-location)|probe|try|spare|"
    "last-@(scrub|damage)|epoch|names?(.part|.previous|?(.unreadable).+([0-9]))|"
    "bucket-@(index|claim)|spool-+([0-9])|drain|labeled-by-init)?(.new)";
static const char broker_names[] =
    "@(lock|dfs-mark.new|journal|witness|namespace?(.damaged)|locations|last-damage|"
    "labeled-by-init|@(label|state|backup).copy|@(state|replay).part|"
    "restore.@(part|ready|install)|previous.+([0-9]))?(.new)";
static const char key_names[] = "@(@(broker|worker|user|tls)-*|cluster-hmac|master-key|"
                                "encryption-seed|rescue-admin)"
                                "?(.new)";

typedef struct removal {
    json_t *reply, *indexes;
    const char *id;
    char *dir;
    json_t *disks; /* the keys are the data directories that have a label */
    bool deleting;
    bool waiting;     /* another run needs the record of a missing disk */
    dfs_error_t *err; /* nothing is deleted after the first error */
} removal_t;

static void note (const removal_t *self, const char *list, const char *path,
                  const char *remark)
{
    char *text = memory_printf ("%s%s", path, remark);

    json_array_append_new (json_object_get (self->reply, list),
                           json_string_nocheck (text));
    free (text);
}

static bool is_our_id (const removal_t *self, const uint8_t id[16])
{
    char hex[33];

    digest_hex (id, 16, hex);
    return strcmp (hex, self->id) == 0;
}

/* rm follows no link, even if another process replaces a directory meanwhile. */
static void delete_entry (const removal_t *self, const char *dir, const char *name)
{
    char *path = node_path (dir, name, "");

    if (self->deleting && !self->err->code && unlink (path) < 0 && errno != ENOENT)
        remote_here (WORDS ("rm", "-rf", "--one-file-system", "--", path), 0, NULL,
                     self->err);
    free (path);
}

/* Deletes the entries of DIR that match PATTERN, then the entry LAST unless it is NULL,
 * and then DIR if it is empty. REPORT lists the other entries as kept. */
static void sweep (const removal_t *self, const char *dir, const char *pattern,
                   const char *last, bool report)
{
    DIR *stream = opendir (dir);
    const char *name;

    if (!stream) {
        if (errno != ENOENT)
            fail_errno (self->err, "cannot read %s", dir);
        return;
    }
    while (io_next_name (stream, &name, self->err) == 1) {
        if (fnmatch ("@(.|..|lost+found|dfs-mark)", name, FNM_EXTMATCH) == 0)
            continue;
        const bool ours = fnmatch (pattern, name, FNM_EXTMATCH) == 0;
        char *path = node_path (dir, name, ""), target[PATH_MAX] = "";

        if (report && !ours)
            note (self, "keeps", path, "");
        else if (report && readlink (path, target, sizeof target - 1) > 0)
            note (self, "keeps", target, ", the target of a symbolic link");
        if (ours)
            delete_entry (self, dir, name);
        free (path);
    }
    if (self->deleting && io_fsync (dirfd (stream), self->err) == 0 && last) {
        delete_entry (self, dir, last);
        io_fsync (dirfd (stream), self->err);
    }
    closedir (stream);
    if (self->deleting && report)
        rmdir (dir);
}

static char *absolute (const removal_t *self, const char *path)
{
    return *path == '/' ? memory_strdup (path) : node_path (self->dir, path, "");
}

static void remove_labeled (const removal_t *self, const char *dir, const mark_t *mark)
{
    const bool broker = strcmp (mark->role, "broker") == 0;
    char *path = node_path (dir, broker ? "lock" : "dfs-lock", "");
    const char *index = json_string_value (json_object_get (self->indexes, mark->node));
    char *indexes = index ? absolute (self, index) : NULL, pattern[48];
    const int lock = self->deleting ? io_lock (path, NULL) : DFS_ENOENT;

    if (lock == DFS_EINUSE)
        fail (self->err, lock, "%s is still in use by a process", dir);
    if (indexes) {
        digest_hex (mark->disk_id, sizeof mark->disk_id, pattern);
        memcpy (pattern + strlen (pattern), "?(.new)", sizeof "?(.new)");
        note (self, "deletes", "the index of a disk in ", indexes);
        sweep (self, indexes, pattern, NULL, false);
    }
    note (self, "deletes", "the data in ", dir);
    sweep (self, dir, broker ? broker_names : worker_names, "dfs-mark", true);
    if (lock >= 0)
        close (lock);
    free (indexes);
    free (path);
}

static void remove_disk (const removal_t *self, const char *data)
{
    char *dir = absolute (self, data), *label = node_path (dir, "dfs-mark", "");
    mark_t mark;

    if (!json_object_get (self->disks, dir) &&
        (access (label, F_OK) == 0 || (errno != ENOENT && errno != ENOTDIR))) {
        if (mark_read (dir, &mark, NULL) < 0)
            note (self, "obstacles", "cannot read the disk label of ", dir);
        else if (is_our_id (self, mark.cluster_id))
            remove_labeled (self, dir, &mark);
        else
            note (self, "keeps", dir, ", which belongs to another cluster");
        json_object_set_new_nocheck (self->disks, dir, json_true ());
    }
    free (label);
    free (dir);
}

/* The directory "data" may also have the disks of removed nodes. */
static void remove_disks (const removal_t *self, const json_t *disks)
{
    char *parent = absolute (self, "data");
    DIR *stream = opendir (parent);
    const char *data;

    for (size_t i = 0; i < json_array_size (disks); i++)
        if (exchange_read (json_array_get (disks, i), self->err, "s", &data) == 0)
            remove_disk (self, data);
    while (stream && io_next_name (stream, &data, self->err) == 1) {
        char *path = node_path (parent, data, "");
        if (*data != '.' && strcmp (data, "lost+found") != 0)
            remove_disk (self, path);
        free (path);
    }
    if (stream)
        closedir (stream);
    if (self->deleting)
        rmdir (parent);
    free (parent);
}

/* Returns true if a disk is missing. Before a deletion, only such disks stay in the
 * record, or another run would take a deleted disk for an unmounted one. */
static bool inspect_node (const removal_t *self, const cluster_t *cluster,
                          const node_t *node)
{
    char *path = node_path (cluster->run_dir, node->config->name, ".marks"), *missing;
    size_t len;
    FILE *file = open_memstream (&missing, &len);
    process_t process;

    if (!file)
        abort ();
    if (process_find (cluster, node, &process))
        json_object_set_new (self->reply, "running", json_true ());
    process_close (&process);
    for (size_t i = 0; i < node->config->n_data; i++)
        if (seed_was_marked (cluster, node->config, i) &&
            !json_object_get (self->disks, node->config->data[i])) {
            note (self, "obstacles", node->config->data[i],
                  " had data, but is not mounted or no longer in cluster.cfg");
            fprintf (file, "%s\n", node->config->data[i]);
        }
    fclose (file);
    if (self->deleting && !self->err->code && len > 0)
        io_replace (path, missing, len, 0644, self->err);
    else
        delete_entry (self, cluster->run_dir, strrchr (path, '/') + 1);
    free (missing);
    free (path);
    return len > 0;
}

/* The units of all nodes read LINK, so all of them belong to its cluster. */
static void remove_units (const removal_t *self, bool now)
{
    glob_t found = {0};

    glob (UNITS "{multi-user.target.wants/" UNIT "," UNIT ".d/10-dfs-cluster.conf}",
          GLOB_BRACE, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        char *path = found.gl_pathv[i];
        note (self, "deletes", path, "");
        if (now && io_unlink (path, self->err) == 0 && strstr (path, ".service.d/")) {
            *strrchr (path, '/') = 0;
            rmdir (path);
        }
    }
    globfree (&found);
    if (!now || self->err->code)
        return;
    syslog (LOG_NOTICE, "cluster_destroy id=%s dir=%s", self->id, self->dir);
    remote_here (WORDS (SH (stop_all_nodes)), 0, NULL, self->err);
}

static void remove_configuration (const removal_t *self, const nodes_t *nodes)
{
    const cluster_t *cluster = nodes->cluster;
    const char *files[NODE_FILES], *below;

    for (const node_t *node = nodes->all; node < nodes->all + nodes->n; node++)
        for (size_t i = node_files (cluster, node, files); i-- > 0;)
            if (access (files[i], F_OK) == 0) {
                below = node_path_below (cluster->dir, files[i]);
                note (self, below ? "deletes" : "keeps", files[i], "");
                if (below && self->deleting && !self->err->code)
                    io_unlink (files[i], self->err);
            }
    if (node_path_below (cluster->dir, cluster->keys_dir))
        sweep (self, cluster->keys_dir, key_names, NULL, self->deleting);
    else
        note (self, "keeps", cluster->keys_dir, "");
    if (self->waiting) {
        note (self, "deletes", "the keys and known clusters in ", self->dir);
        sweep (self, self->dir, "@(clusters|.deploy)", NULL, false);
        note (self, "keeps", cluster->path,
              " until the disk is back, or you run 'destroy --here --force' there");
        return;
    }
    note (self, "deletes",
          "the configuration, keys, known clusters, run/ and logs/ in ", self->dir);
    sweep (self, self->dir, "@(run|logs|clusters|.deploy|serve.lock|*.cfg.previous)",
           strrchr (cluster->path, '/') + 1, false);
}

bool destroy_is_linked (const char *dir)
{
    char target[PATH_MAX] = "";
    struct stat a, b;

    if (stat (LINK, &a) == 0)
        return stat (dir, &b) == 0 && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
    return readlink (LINK, target, sizeof target - 1) > 0 &&
           (strcmp (target, dir) == 0 || strcmp (LINK, dir) == 0);
}

static void remove_files (removal_t *self, const nodes_t *nodes, json_t *disks,
                          json_int_t log_inode)
{
    char *log = absolute (self, DESTROY_LOG);
    struct stat st;

    /* The first pass only finds the labels. With --here, LOG_INODE is 0. */
    removal_t probe = *self;
    probe.reply = NULL;
    probe.deleting = false;
    remove_disks (&probe, disks);
    for (size_t i = 0; nodes && i < nodes->n; i++)
        if (inspect_node (self, nodes->cluster, &nodes->all[i]) && log_inode)
            self->waiting = true;
    json_object_clear (self->disks);
    if (nodes)
        sweep (self, nodes->cluster->run_dir,
               self->waiting ? "*.disks" : "*.@(marks|disks)", NULL, false);
    remove_disks (self, disks);
    /* The log identifies the administration directory, even through NFS. */
    if (nodes && (stat (log, &st) < 0 || (json_int_t)st.st_ino != log_inode))
        remove_configuration (self, nodes);
    free (log);
}

/* A copy from a recovery drill has the same ID, and once its own data is gone, its
 * directory stands for the service of this host. Only the addresses tell them apart. */
static bool shares_broker (const cluster_t *cluster, const json_t *brokers)
{
    for (size_t i = 0; i < cluster->n_brokers; i++) {
        const cluster_node_t *broker = &cluster->brokers[i];
        const char *host;
        int port;

        if (exchange_read (json_object_get (brokers, broker->name), NULL, "[si]", &host,
                           &port) == 0 &&
            port == broker->port && strcasecmp (host, broker->host) == 0)
            return true;
    }
    return false;
}

int destroy_host (const exchange_host_t *host, json_t *request, json_t *reply,
                  dfs_error_t *err)
{
    removal_t self = {.reply = reply, .err = err};
    const char *step, *service_dir;
    json_int_t log_inode;
    json_t *disks;
    struct stat st;

    if (exchange_read (request, err, "{s:s, s:s, s:s, s:o, s:o, s:I}", "step", &step,
                       "id", &self.id, "service", &service_dir, "disks", &disks,
                       "indexes", &self.indexes, "log", &log_inode) < 0)
        return err->code;
    nodes_t *nodes = nodes_here (host->config, err);
    if (!nodes && err->code != DFS_ENOENT)
        return err->code;
    if (nodes && is_our_id (&self, nodes->cluster->id) &&
        !shares_broker (nodes->cluster, json_object_get (request, "brokers"))) {
        nodes_destroy (&nodes);
        return fail (err, DFS_ECLUSTER,
                     "%s has other brokers, so it may be another copy of this cluster",
                     host->config);
    }
    *err = (dfs_error_t){0};
    json_object_update_new (reply, json_pack ("{s:[], s:[], s:[], s:b}", "deletes",
                                              "keeps", "obstacles", "running", false));
    if (!(self.dir = realpath (host->dir, NULL)))
        self.dir = memory_strdup (host->dir);
    self.disks = json_object ();
    self.deleting = strcmp (step, "delete") == 0;
    const bool stopping = strcmp (step, "stop") == 0;
    bool service = host->systemd && destroy_is_linked (self.dir);
    if (nodes && !is_our_id (&self, nodes->cluster->id)) {
        note (&self, "keeps", host->config, ", which belongs to another cluster");
        nodes_destroy (&nodes);
        service = false;
    }
    if (!service && destroy_is_linked (service_dir) && access (LINK, F_OK) < 0)
        note (&self, "obstacles", service_dir,
              " is missing: mount its disk, or first run 'sudo dfs-cluster destroy "
              "--here " LINK "' on that host");
    if (service)
        remove_units (&self, stopping);
    if (!stopping)
        remove_files (&self, nodes, disks, log_inode);
    else if (nodes && !err->code && lifecycle_stop (nodes, LIFECYCLE_STOP_MS))
        fail (err, DFS_ESYS, "cannot stop the nodes");
    if (service && !stopping && !self.waiting && lstat (LINK, &st) == 0 &&
        S_ISLNK (st.st_mode)) {
        note (&self, "deletes", "the link ", LINK);
        sweep (&self, SYSCONFDIR, "dfs", NULL, false);
    }
    nodes_destroy (&nodes);
    json_decref (self.disks);
    free (self.dir);
    return err->code;
}
