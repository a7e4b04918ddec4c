/* SPDX-License-Identifier: MPL-2.0 */
/* Runs restic 0.14 or later. The repository and its secrets are passed in the
 * environment, which other users cannot read. */
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/backup/backup.h"
#include "client/tool/paths.h"
#include "client/tool/progress.h"
#include "common/config/text.h"
#include "common/memory.h"
#include "common/units.h"

enum { UNREADABLE_MAX = 1000, ID_DIGITS = 64 };

static json_t *gaps; /* the result of restic_unreadable, or JSON's null if unknown */
static bool has_vanished;    /* a local file during "restic backup" */
static char unreadable[200]; /* the last file that it could not read */
static uint64_t stored_files;

static char *trim (char *text)
{
    for (size_t n = strlen (text); n > 0 && isspace ((unsigned char)text[n - 1]);)
        text[--n] = 0;
    return text + strspn (text, " \t\n");
}

static char *load_text (const char *path)
{
    dfs_error_t err = {0};
    char *text = text_load (path, 65536, &err);

    if (!text)
        exit (tool_fail (NULL, &err));
    return text;
}

static void load_variables (json_t *environment, const char *path)
{
    char *text = load_text (path), *rest = text;

    for (unsigned number = 1; rest; number++) {
        char *value = trim (strsep (&rest, "\n"));
        if (!*value || *value == '#')
            continue;
        value += strncmp (value, "export ", 7) == 0 ? 7 : 0;
        const char *name = trim (strsep (&value, "="));
        /* As in a shell, a comment begins after white space, outside the quotes. */
        for (char *c = value, quote = 0; c && *c; c++)
            if (quote ? *c == quote : *c == '"' || *c == '\'')
                quote = quote ? 0 : *c;
            else if (!quote && isblank ((unsigned char)*c) && c[1] == '#')
                c[1] = 0;
        const size_t len = value ? strlen (value = trim (value)) : 0;
        const size_t quotes =
            len > 1 && strchr ("'\"", *value) && value[len - 1] == *value;
        if (!value || !*name ||
            json_object_set_new (environment, name,
                                 json_stringn (value + quotes, len - 2 * quotes)) < 0)
            tool_usage ("%s: line %u is not of the form NAME=VALUE", path, number);
    }
    free (text);
}

/* The directory need not exist. */
static char *absolute_path (const char *path)
{
    char *cwd = get_current_dir_name ();
    char *result = path_join (*path == '/' || !cwd ? "" : cwd, path);

    for (size_t n = strlen (result); n > 1 && result[n - 1] == '/';)
        result[--n] = 0;
    free (cwd);
    return result;
}

json_t *restic_environment (const char *repository, const backup_args_t *args)
{
    repository += strncmp (repository, "local:", 6) == 0 ? 6 : 0;
    if (!args->password_file || !*repository)
        tool_usage ("a REPOSITORY and --password-file are required");
    char *password = load_text (args->password_file);
    char *local = repository[strcspn (repository, ":/")] == ':'
                      ? NULL
                      : absolute_path (repository);
    json_t *own =
        json_pack ("{s:s, s:s}", "RESTIC_REPOSITORY", local ? local : repository,
                   "RESTIC_PASSWORD", trim (password));
    json_t *environment = json_object ();

    free (password);
    free (local);
    if (!*member_text (own, "RESTIC_PASSWORD"))
        tool_usage ("%s", own ? "the password file is empty"
                              : "the password and the repository must be UTF-8 text");
    if (args->env_file)
        load_variables (environment, args->env_file);
    json_object_update_new (environment, own);
    /* The timer would lack a key that only this shell has. */
    if (strncmp (repository, "s3:", 3) == 0 &&
        !(*member_text (environment, "AWS_ACCESS_KEY_ID") &&
          *member_text (environment, "AWS_SECRET_ACCESS_KEY")))
        tool_usage ("a bucket needs an --env-file that sets AWS_ACCESS_KEY_ID and "
                    "AWS_SECRET_ACCESS_KEY");
    return environment;
}

void restic_select (json_t *environment)
{
    const char *name;
    json_t *value;

    json_object_foreach (environment, name, value)
        setenv (name, member_text (environment, name), 1);
    unsetenv ("RESTIC_PASSWORD_FILE");
    unsetenv ("RESTIC_PASSWORD_COMMAND");
    unsetenv ("RESTIC_REPOSITORY_FILE");
    setenv ("RESTIC_PROGRESS_FPS", "2", 1);
}

/* restic's messages have U+FFFD in place of each byte that is not UTF-8. */
static bool is_exact (const char *item)
{
    return *item && !strstr (item, "\xef\xbf\xbd");
}

static void add_gap (const char *item)
{
    gaps = gaps ? gaps : json_array ();
    if (!is_exact (item) || json_array_size (gaps) == UNREADABLE_MAX ||
        json_array_append_new (gaps, json_string (item)) < 0) {
        json_decref (gaps);
        gaps = json_null ();
    }
}

const json_t *restic_unreadable (void)
{
    return json_is_array (gaps) ? gaps : NULL;
}

uint64_t restic_stored_files (void)
{
    return stored_files;
}

/* restic names each regular file, and each directory with a final slash. */
static bool is_cluster_file (const char *item)
{
    return strncmp (item, "/" BACKUP_FILES "/", strlen (BACKUP_FILES) + 2) == 0 &&
           item[strlen (item) - 1] != '/';
}

/* Keeps a fatal error in *FATAL, and drops the hints that follow it. */
static void read_message (char *line, pid_t pid, json_t **result, dfs_error_t *fatal)
{
    json_t *message = json_loads (line, 0, NULL);
    const char *type = member_text (message, "message_type");

    if (strcmp (type, "status") == 0) {
        const dfs_progress_t done = {
            .files = (uint64_t)member_number (message, "files_done"),
            .bytes = (uint64_t)member_number (message, "bytes_done")};
        progress_update (&done, NULL);
        /* restic counts the total in a second walk. */
        workspace_trim_mount (done.files +
                              (uint64_t)member_number (message, "total_files"));
    } else if (strcmp (type, "verbose_status") == 0)
        stored_files += is_cluster_file (member_text (message, "item"));
    else if (strcmp (type, "error") == 0) {
        const char *item = member_text (message, "item"),
                   *in = strstr (item, BACKUP_FILES "/");
        const json_t *error = json_object_get (message, "error");
        const int cause = (int)member_number (error, "Err");
        const char *why = cause ? strerror (cause) : member_text (error, "message");
        /* Local files are in use, and may be deleted during the backup. */
        if (!in && (strcasestr (why, "no such file") ||
                    (is_exact (item) && access (item, F_OK) < 0 && errno == ENOENT)))
            has_vanished = true;
        else if (strcmp (member_text (message, "during"), "scan") != 0) {
            add_gap (item);
            item = in ? in + strlen (BACKUP_FILES) : item;
            snprintf (unreadable, sizeof unreadable, "%s", *item ? item : "?");
            tool_error (item, "not included: %s", *why ? why : "cannot be read");
        }
    } else if (!json_is_array (message) &&
               strstr (line, "repository is already locked"))
        fail (fatal, DFS_EINUSE, "%s",
              message ? member_text (message, "message") : line);
    else if (strcmp (type, "exit_error") == 0)
        fail (fatal, DFS_ESYS, "%s", member_text (message, "message"));
    else if (result && !*result &&
             (json_is_array (message) || strcmp (type, "summary") == 0))
        *result = json_incref (message);
    else if (strncmp (line, "pack ", 5) == 0 &&
             (strstr (line, ": does not exist") || strstr (line, "file size"))) {
        fail (fatal, DFS_EDAMAGED, "%s", line);
        kill (pid, SIGKILL); /* restic 0.14 would retry each lost blob for a minute */
    } else if (strncmp (line, "Fatal: ", 7) == 0)
        fail (fatal, DFS_ESYS, "%s", line + 7);
    else if (*fatal->text && strcmp (line, "unable to create lock in backend") == 0)
        wrap (fatal, "%s", line); /* restic 0.14 says this after its stack trace */
    else if (!message && *line && !fatal->code) {
        tool_error (NULL, "restic: %s", line);
        if (!*fatal->text)
            fail (fatal, 0, "%s", line);
    }
    json_decref (message);
}

const char **restic_argv (const char *const *words, const json_t *more)
{
    size_t n = 0;

    while (words[n])
        n++;
    const char **argv = memory_calloc (n + json_array_size (more) + 1, sizeof *argv);
    memcpy (argv, words, n * sizeof *argv);
    for (size_t i = 0; i < json_array_size (more); i++)
        argv[n + i] = json_string_value (json_array_get (more, i));
    return argv;
}

static int call_once (const char *const *words, const json_t *more, json_t **result,
                      dfs_error_t *err)
{
    dfs_error_t fatal = {0};
    char *line = NULL;
    size_t cap = 0;
    int ends[2];

    if (pipe2 (ends, O_CLOEXEC) < 0)
        return fail_errno (err, "cannot create a pipe");
    FILE *output = fdopen (ends[0], "r");
    const char **argv = restic_argv (words, more);
    subprocess_t run = {.argv = argv,
                        .out.fd = result ? ends[1] : PROCESS_DISCARD,
                        .errors.fd = ends[1],
                        .dies_with_caller = true};
    fflush (stdout);
    const int rc = process_start (&run, err);
    close (ends[1]);
    while (!progress_interrupted () && getline (&line, &cap, output) > 0)
        read_message (trim (line), run.pid, result, &fatal);
    if (run.pid && progress_interrupted ())
        kill (run.pid, SIGKILL);
    fclose (output);
    process_wait (&run, 1, NULL);
    free (argv);
    free (line);
    if (rc < 0)
        return rc;
    const int status = run.signal ? 128 + run.signal : run.status;
    if (status == 0 || (status == 3 && has_vanished && !*unreadable))
        return 0;
    if (progress_interrupted ())
        return fail (err, DFS_ECANCELED, "the command was interrupted");
    if (status == 128 + SIGKILL && fatal.code != DFS_EDAMAGED)
        return fail (err, DFS_ESYS, "restic was killed, perhaps for lack of memory");
    fatal.text[strcspn (fatal.text, "\n")] = 0;
    const int code = fatal.code ? fatal.code : DFS_ESYS;
    return status == 3
               ? fail (err, DFS_EIO, "the backup is incomplete: %s could not be read",
                       unreadable)
           : *fatal.text
               ? fail (err, code, "restic: %s", fatal.text)
               : fail (err, code, "restic %s failed with status %d", words[1], status);
}

/* Waits for up to six hours for a lock, which restic 0.14 cannot do itself. */
int restic_call (const char *const *words, const json_t *more, json_t **result,
                 dfs_error_t *err)
{
    for (unsigned waited = 0, pause = 1;; waited += pause, pause += pause < 60) {
        const int rc = call_once (words, more, result, err);
        if (rc != DFS_EINUSE || waited > 6 * 3600)
            return rc;
        if (!waited)
            tool_error (NULL, "waiting for the lock: %s", err->text);
        sleep (pause);
        call_once (WORDS ("restic", "unlock"), NULL, NULL, err);
    }
}

static const char *tag_value (const json_t *snapshot, const char *prefix)
{
    const json_t *tags = json_object_get (snapshot, "tags");
    const char *tag;

    for (size_t i = 0; (tag = json_string_value (json_array_get (tags, i))); i++)
        if (strncmp (tag, prefix, strlen (prefix)) == 0)
            return tag + strlen (prefix);
    return NULL;
}

/* "restic snapshots" succeeds without the snapshots that it cannot read, whereas
 * "restic list" reads only their names. */
static int check_all_read (size_t read, dfs_error_t *err)
{
    subprocess_t list = {
        .argv = WORDS ("restic", "list", "snapshots", "--no-lock", "--no-cache"),
        .out.limit = 64 * MIB,
        .dies_with_caller = true};
    const int rc = process_run (&list, err);
    size_t listed = 0;

    for (char *rest = list.out.text; rest;)
        listed += strspn (strsep (&rest, "\n"), "0123456789abcdef") == ID_DIGITS;
    process_clear (&list);
    return rc < 0 || listed == read
               ? rc
               : fail (err, DFS_EDAMAGED,
                       "the newest backup may be unreadable: choose an --id from "
                       "'dfs-client backup list'");
}

json_t *restic_backups (bool strict, dfs_error_t *err)
{
    const char *repository = getenv ("RESTIC_REPOSITORY");
    json_t *all = NULL, *backups = NULL, *one;
    char *config = path_join (repository, "config"),
         *keys = path_join (repository, "keys");

    if (*config == '/' && access (config, F_OK) < 0 && errno == ENOENT)
        fail (err, access (keys, F_OK) == 0 ? DFS_EDAMAGED : DFS_ENOENT,
              "there is no repository in %s: check the path, and that its disk is "
              "mounted",
              repository);
    else if (restic_call (
                 WORDS ("restic", "snapshots", "--json", "--no-lock", "--no-cache"),
                 NULL, &all, err) == 0 &&
             (!strict || check_all_read (json_array_size (all), err) == 0))
        backups = json_array ();
    /* The numbers give the order, because the clock of a run may have been wrong.
     * json_pack skips a snapshot without the tags. */
    for (size_t i = 0; backups && (one = json_array_get (all, i)); i++) {
        const char *tag = tag_value (one, TAG_NUMBER);
        const json_int_t number = tag ? atoll (tag) : 0;
        json_t *backup = json_pack (
            "{ss ss ss ss ss? sI si ss sO?}", "id", member_text (one, "short_id"),
            "time", member_text (one, "time"), "cluster", tag_value (one, TAG_CLUSTER),
            "state",
            tag_value (one, "repaired") ? "incomplete" : tag_value (one, TAG_STATE),
            "schedule", tag_value (one, TAG_SCHEDULE), "number", number, "date_rank",
            (int)i, "host", member_text (one, "hostname"), "paths",
            json_object_get (one, "paths"));
        size_t n = json_array_size (backups);
        while (n && member_number (json_array_get (backups, n - 1), "number") > number)
            n--;
        json_array_insert_new (backups, n, backup);
    }
    json_decref (all);
    free (config);
    free (keys);
    return backups;
}
