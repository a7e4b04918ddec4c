/* SPDX-License-Identifier: MPL-2.0 */
/* The subcommands of "dfs-client admin directory". The cluster records a
 * synchronization under the name of its host. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "client/cli/directory/directory.h"
#include "client/cli/settings/job.h"
#include "client/cli/util/preview.h"
#include "common/config/text.h"
#include "common/memory.h"
#include "common/units.h"

typedef struct directory_args {
    const char *bind, *password_file, *keytab, *ca_file;
    const char *base, *group, *filter, *group_filter, *name_attribute;
    uint64_t interval_ns;
    bool no_tls, no_numbers;
    directory_run_t run;
} directory_args_t;

static schedule_names_t own_names (void)
{
    const char *dir = getenv ("DFS_DIRECTORY_DIR");
    schedule_names_t self = {.name = "directory",
                             .dir = dir ? dir : "/etc/dfs-directory",
                             .directory = true};

    gethostname (self.record, HOST_NAME_MAX);
    snprintf (self.file, sizeof self.file, "%s/directory.json", self.dir);
    snprintf (self.timer, sizeof self.timer, "%s/dfs-directory.timer", self.dir);
    return self;
}

/* Without a timer, a daily run by other means is enough. */
static uint64_t max_age (const json_t *source)
{
    const uint64_t interval = (uint64_t)member_number (source, "interval_seconds");

    return SEC * (interval ? 3 * interval + 540 : 36 * 3600);
}

/* Waits for other runs, so that an older reply never replaces a newer one. The lock
 * ends with the process. */
static int lock_runs (const schedule_names_t *names, dfs_error_t *err)
{
    const int fd = open (names->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    return fd < 0 || flock (fd, LOCK_EX) < 0 ? fail_errno (err, "%s", names->dir) : 0;
}

/* Prints and records the result of a run, and returns the exit status. */
static int report_run (dfs_t *dfs, const json_t *source, int rc, const dfs_error_t *err)
{
    int status = rc < 0 ? tool_fail (NULL, err) : 0;
    dfs_error_t why = {0};

    if (schedule_report (dfs, source, max_age (source), rc < 0 ? err->text : NULL,
                         &why) < 0)
        tool_worst (&status, tool_fail ("cannot record the result", &why));
    return status;
}

/* --- the setup --- */

static void set_text (json_t *source, const char *key, const char *text)
{
    if (text && json_object_set_new (source, key, json_string (text)) < 0)
        tool_usage ("the %s is not UTF-8 text", key);
}

static void set_path (json_t *source, const char *key, const char *path)
{
    char *cwd = get_current_dir_name ();

    if (path && access (path, R_OK) < 0) {
        tool_error (path, "%s", strerror (errno));
        exit (TOOL_EXIT_FAILED);
    }
    /* A symbolic link stays, because a renewal may replace its target. */
    char *full =
        path && *path != '/' ? memory_printf ("%s/%s", cwd ? cwd : ".", path) : NULL;
    set_text (source, key, full ? full : path);
    free (full);
    free (cwd);
}

static void set_filter (json_t *source, const char *key, const char *filter)
{
    char *enclosed = filter && *filter != '(' ? memory_printf ("(%s)", filter) : NULL;

    set_text (source, key, enclosed ? enclosed : filter);
    free (enclosed);
}

/* ldapsearch tries the servers in order, with the same kind of encryption. */
static void set_servers (json_t *source, const tool_call_t *call,
                         const directory_args_t *args)
{
    const char *first = call->operands[0];
    const bool plain = strncasecmp (first, "ldap://", 7) == 0;

    for (int i = 0; i < call->n; i++) {
        const char *url = call->operands[i];
        if ((!plain && strncasecmp (url, "ldaps://", 8) != 0 &&
             strncasecmp (url, "ldapi://", 8) != 0) ||
            strncasecmp (url, first, 7) != 0 || strpbrk (url, ", \t\n"))
            tool_usage ("'%s': the servers need URLs of one kind: ldap://HOST, "
                        "ldaps://HOST or ldapi://",
                        url);
        char *list = memory_printf ("%s%s%s", member_text (source, "servers"),
                                    i ? " " : "", url);
        set_text (source, "servers", list);
        free (list);
    }
    if (args->keytab && !plain)
        tool_usage ("--keytab needs ldap://, because Kerberos encrypts the connection");
    json_object_set_new (source, "start_tls",
                         json_boolean (plain && !args->keytab && !args->no_tls));
}

static void set_password (json_t *source, const char *path)
{
    dfs_error_t err = {0};
    char *text = text_load (path, 65536, &err);

    if (!text)
        exit (tool_fail (NULL, &err));
    text[strcspn (text, "\n")] = 0;
    if (!*text) /* a server would treat the bind as anonymous */
        tool_usage ("%s: the first line must be the password", path);
    set_text (source, "password", text);
    free (text);
}

static json_t *describe_source (const tool_call_t *call, const directory_args_t *args)
{
    json_t *source = json_pack ("{s:I, s:b}", "interval_seconds",
                                (json_int_t)(args->interval_ns / SEC), "no_numbers",
                                args->no_numbers);

    if (!args->bind != !args->password_file || (args->bind && args->keytab))
        tool_usage ("use either --bind with --password-file, or --keytab");
    set_servers (source, call, args);
    if (args->password_file)
        set_password (source, args->password_file);
    set_path (source, "keytab", args->keytab);
    set_path (source, "ca_file", args->ca_file);
    set_text (source, "bind", args->bind);
    set_text (source, "base", args->base);
    set_text (source, "group", args->group);
    set_text (source, "name_attribute", args->name_attribute);
    set_filter (source, "filter", args->filter);
    set_filter (source, "group_filter", args->group_filter);
    return source;
}

static int install (dfs_t *dfs, const schedule_names_t *names, json_t *source,
                    dfs_error_t *err)
{
    const int64_t seconds = member_number (source, "interval_seconds");
    char timer[128];

    snprintf (timer, sizeof timer,
              "OnActiveSec=%" PRId64 "\nOnUnitInactiveSec=%" PRId64 "\nAccuracySec=1\n",
              seconds, seconds);
    if (schedule_store (dfs, names, source, max_age (source), err) < 0 ||
        schedule_set_timer (names, seconds ? timer : NULL, err) < 0)
        return err->code;
    dfs_error_t why = {0};
    if (client_report_backup (dfs, SETTINGS_LOST_HOST, true,
                              DFS__BACKUP_EVENT__BACKUP_UNSCHEDULED, 0, NULL,
                              &why) < 0 &&
        why.code != DFS_ENOENT)
        return fail_from (err, why.code, &why);
    if (seconds)
        tool_say ("this host now synchronizes every %" PRId64 " seconds\n", seconds);
    else
        tool_say (
            "there is no timer: run 'dfs-client admin directory run' at least daily\n");
    if (!member_flag (source, "no_numbers")) /* the gateway compares the UID */
        tool_say ("for web passwords, copy /usr/share/doc/dfs/examples/dfs.pam to "
                  "/etc/pam.d/dfs on each gateway's host,\n"
                  "and add 'pam-service = dfs' to the gateway in cluster.cfg\n");
    return 0;
}

static int run_setup (tool_call_t *call)
{
    directory_args_t *args = TOOL_ARGS (call, directory_args_t);
    const schedule_names_t names = own_names ();
    json_t *source = describe_source (call, args);
    dfs_error_t err = {0}, why = {0};
    char cluster[33] = "";
    int rc = schedule_find_cluster (cluster, &err), status;
    dfs_t *dfs = rc == 0 ? tool_cluster (call) : NULL;

    set_text (source, "cluster", cluster);
    if (rc == 0 && !args->run.dry_run &&
        (rc = schedule_prepare (dfs, &names, &err)) == 0)
        rc = lock_runs (&names, &err);
    if (rc == 0 && (rc = directory_probe (source, &err)) == 0) {
        tool_say ("connected to %s, with the base %s\n",
                  member_flag (source, "active_directory") ? "Active Directory"
                                                           : "an LDAP server",
                  member_text (source, "base"));
        rc = directory_sync (dfs, source, &args->run, &err);
    }
    if (!args->run.applied || args->run.dry_run)
        status = rc < 0 ? tool_fail (NULL, &err) : 0;
    else if (install (dfs, &names, source, &why) < 0)
        status = tool_fail (NULL, &why);
    else
        status = report_run (dfs, source, rc, &err);
    json_decref (source);
    return status;
}

/* --- the other subcommands --- */

static int run_now (tool_call_t *call)
{
    directory_args_t *args = TOOL_ARGS (call, directory_args_t);
    const schedule_names_t names = own_names ();
    dfs_error_t err = {0};
    char cluster[33];

    /* schedule_load explains a directory that is missing or closed. */
    lock_runs (&names, NULL);
    json_t *source = schedule_load (&names);
    if (schedule_find_cluster (cluster, &err) < 0)
        exit (tool_fail (NULL, &err));
    dfs_t *dfs = tool_cluster (call);
    const int rc = strcmp (cluster, member_text (source, "cluster")) == 0
                       ? directory_sync (dfs, source, &args->run, &err)
                       : fail (&err, DFS_ECONFLICT,
                               "the setup belongs to an earlier cluster: run "
                               "'dfs-client admin directory setup' again");
    const int status = !args->run.dry_run ? report_run (dfs, source, rc, &err)
                       : rc < 0           ? tool_fail (NULL, &err)
                                          : 0;
    json_decref (source);
    return status;
}

static int run_remove (tool_call_t *call)
{
    const schedule_names_t names = own_names ();
    dfs_error_t err = {0};

    lock_runs (&names, NULL); /* the report of a run would restore the record */
    if (schedule_remove (call, &names, call->operands[0], "admin directory remove",
                         &err) < 0)
        return tool_fail (NULL, &err);
    tool_say ("ended the synchronization; its users and groups keep their access\n");
    return 0;
}

static void add_adoption (const tool_value_t *value)
{
    directory_args_t *args = value->args;

    if (!args->run.adopt)
        args->run.adopt = json_array ();
    json_array_append_new (args->run.adopt, json_string_nocheck (value->text));
}

#define TEXT(member)   TOOL_TEXT (directory_args_t, member)
#define FLAG(member)   TOOL_FLAG (directory_args_t, member)
#define DRY_RUN_OPTION 0, "dry-run", NULL, PREVIEW_HELP, FLAG (run.dry_run)
#define ADOPT_OPTION                                                                   \
    0, "adopt", "NAME",                                                                \
        "hand this local user or group over to the directory; can be repeated",        \
        TOOL_CALL (directory_args_t, add_adoption)
#define ADOPT_ALL_OPTION                                                               \
    0, "adopt-all", NULL,                                                              \
        "adopt each local user and group whose name is in the directory",              \
        FLAG (run.adopt_all)
#define FORCE_OPTION                                                                   \
    0, "force", NULL, "accept a reply that lacks most users or groups", FLAG (run.force)

static const tool_option_t setup_options[] = {
    {0, "bind", "NAME", "read the directory as this DN or user@domain", TEXT (bind)},
    {0, "password-file", "FILE", "read the password for --bind from FILE",
     TEXT (password_file)},
    {0, "keytab", "FILE", "use Kerberos, as the first principal in FILE",
     TEXT (keytab)},
    {0, "ca-file", "FILE", "trust the certificates in FILE", TEXT (ca_file)},
    {0, "no-tls", NULL, "send the password and the accounts without encryption",
     FLAG (no_tls)},
    {0, "base", "DN", "search below DN instead of the whole directory", TEXT (base)},
    {0, "group", "NAME", "synchronize only the direct and nested members of this group",
     TEXT (group)},
    {0, "filter", "FILTER", "synchronize only the users that match this LDAP filter",
     TEXT (filter)},
    {0, "group-filter", "FILTER", "read only the groups that match this LDAP filter",
     TEXT (group_filter)},
    {0, "name-attribute", "NAME",
     "name users by this attribute (default: sAMAccountName or uid)",
     TEXT (name_attribute)},
    {0, "no-numbers", NULL, "do not set UIDs and GIDs", FLAG (no_numbers)},
    {0, "interval", "DURATION",
     "wait this long between runs (default: 2m); 'none' creates no timer",
     TOOL_DURATION (directory_args_t, interval_ns, SEC, SEC * 86400), .none = true},
    {ADOPT_OPTION},
    {ADOPT_ALL_OPTION},
    {FORCE_OPTION},
    {DRY_RUN_OPTION},
    {TOOL_DEFAULTS (directory_args_t, .interval_ns = 120 * SEC)},
};
static const tool_option_t run_options[] = {
    {ADOPT_OPTION}, {ADOPT_ALL_OPTION}, {FORCE_OPTION}, {DRY_RUN_OPTION}, {0}};

const tool_verb_t directory_commands[] = {
    {.name = "directory",
     .args = TOOL_SUBCOMMAND,
     .help = "take users and groups from Active Directory or LDAP",
     .description =
         "Take the users and groups of the cluster, and their first UIDs and GIDs, "
         "from a directory. Run the subcommands as root, with an administrator's key.",
     .examples = "dfs-client admin directory run --dry-run\n"},
    {.name = "directory setup",
     .args = "URL…",
     .help = "synchronize with a directory, now and on a timer",
     .options = setup_options,
     .run = run_setup,
     .description = "Check the connection, synchronize once, and start a systemd timer "
                    "on this machine. Further URLs are tried if the first server is "
                    "down. To change the setup, repeat the command with all options.",
     .details = "The setup and a copy of the password are stored in "
                "/etc/dfs-directory. The environment variable DFS_DIRECTORY_DIR "
                "replaces that path, for a setup without a timer.",
     .examples = "dfs-client admin directory setup --keytab dfs.keytab "
                 "ldap://dc1.example.com\n"},
    {.name = "directory run",
     .args = "",
     .help = "synchronize with the directory now",
     .options = run_options,
     .run = run_now,
     .description = "Disable, create and rename users, set groups and numbers, and "
                    "record the result for the health of the cluster. The command "
                    "names each account that it skips, and then fails.",
     .examples = "dfs-client admin directory run --adopt anna\n"},
    {.name = "directory remove",
     .args = "[HOST]",
     .help = "end the synchronization, and keep its users",
     .run = run_remove,
     .description = "Remove the timer, the stored password and the cluster's record of "
                    "the synchronization. If its machine is lost, name that HOST on "
                    "any other machine.",
     .examples = "dfs-client admin directory remove\n"},
    {0},
};
