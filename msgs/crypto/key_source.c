/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the master key file, or runs the master key command in its own process group.
 * Errors never quote the output of the command, because it may contain a key. */
#include "msgs/crypto/key_source.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/config/zpl.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/process.h"
#include "common/units.h"

#define DEFAULT_TIMEOUT (30 * SEC)
#define PLAIN_ROOT      "root = plain"
#define HEX             "0123456789abcdefABCDEF"
#define BASE64          HEX "ghijklmnopqrstuvwxyzGHIJKLMNOPQRSTUVWXYZ+/"

/* The shortest runs of such characters that are taken for a secret */
enum { HEX_SECRET = 16, BASE64_SECRET = 43 };

void key_source_init (key_source_t *self, const cluster_t *cluster)
{
    *self = (key_source_t){.dir = memory_strdup (cluster->dir),
                           .timeout_ns = cluster->master_key_timeout_ns
                                             ? cluster->master_key_timeout_ns
                                             : DEFAULT_TIMEOUT};
    if (cluster->master_key_command)
        self->command = memory_strdup (cluster->master_key_command);
    else if (cluster->master_key_file)
        self->file = memory_strdup (cluster->master_key_file);
    else
        self->file = memory_printf ("%s/master-key", cluster->keys_dir);
}

void key_source_clear (key_source_t *self)
{
    free (self->file);
    free (self->command);
    free (self->dir);
    *self = (key_source_t){0};
}

/* --- the command --- */

static void mask_runs (char *text, const char *alphabet, size_t shortest)
{
    while (*(text += strcspn (text, alphabet))) {
        const size_t n = strspn (text, alphabet);
        if (n >= shortest)
            memset (text, '*', n);
        text += n;
    }
}

/* Copies the start of the command's error output to the log. The trace of "set
 * -x" is left out, because it also shows the passwords that unlock the key. */
static void relay_errors (char *rest)
{
    for (char *line; (line = strsep (&rest, "\n"));)
        if (*line && *line != '+') {
            mask_runs (line, BASE64, BASE64_SECRET);
            mask_runs (line, HEX, HEX_SECRET);
            fprintf (stderr, "master-key-command: %s\n", line);
        }
}

static int run_command (const key_source_t *self, const atomic_bool *cancel,
                        key_list_t *keys, dfs_error_t *err)
{
    subprocess_t run = {.argv = WORDS ("/bin/sh", "-c", self->command),
                        .name = "master-key-command",
                        .dir = self->dir,
                        .out.limit = KEY_LIST_TEXT_MAX - 1,
                        .errors.limit = KEY_LIST_TEXT_MAX,
                        .timeout_ns = self->timeout_ns,
                        .cancel = cancel,
                        .detached = true,
                        .may_leave_daemon = true};

    memory_disable_core_dumps ();
    int rc = process_run (&run, NULL);
    if (rc < 0 || !self->quiet)
        relay_errors (run.errors.text);
    rc = rc < 0 ? fail_from (err, DFS_ENOKEY, &run.err)
                : key_list_parse (keys, run.out.text, run.out.len,
                                  "the output of master-key-command", err);
    process_clear (&run);
    return rc;
}

int key_source_check_mode (const char *path, mode_t mode, dfs_error_t *err)
{
    if (mode & 077)
        return fail (
            err, DFS_ENOKEY,
            "key file %s is accessible to other users: restrict it with 'chmod 600'",
            path);
    return DFS_OK;
}

int key_source_load (const key_source_t *self, const atomic_bool *cancel,
                     key_list_t *keys, dfs_error_t *err)
{
    struct stat st;

    if (self->command)
        return run_command (self, cancel, keys, err);
    if (stat (self->file, &st) < 0)
        return fail_errno (err, "cannot read the key file %s", self->file);
    if (!S_ISREG (st.st_mode))
        return fail (err, DFS_ENOKEY, "key file %s is not a regular file", self->file);
    const int rc = key_source_check_mode (self->file, st.st_mode, err);
    return rc < 0 ? rc : key_list_read (keys, self->file, err);
}

/* --- the seed --- */

int key_seed_write (const cluster_t *cluster, const key_seed_t *seed, dfs_error_t *err)
{
    char hex[2 * SECRET_LEN + 1];

    digest_hex (seed->recovery, SECRET_LEN, hex);
    char *path = memory_printf ("%s/" KEY_SOURCE_SEED, cluster->keys_dir);
    char *text = memory_printf (
        "# The brokers read this file when they create the cluster's metadata.\n"
        "recovery-public-key = %s\n%s\n",
        hex, seed->encrypt_root ? "root = managed" : PLAIN_ROOT);
    int rc = io_replace (path, text, strlen (text), 0600, err);
    free (text);
    free (path);
    return rc;
}

static int check_no_seed (const cluster_t *cluster, const char *path, dfs_error_t *err)
{
    char *config = zpl_text (cluster->path, err);
    int rc = config ? 0 : DFS_ECONFIG;

    if (config && strstr (config, KEY_SEED_NOTE))
        rc =
            fail (err, DFS_ENOKEY,
                  "the cluster was created with encryption, but %s is missing: copy it "
                  "from the machine where 'dfs-cluster init' ran",
                  path);
    free (config);
    return rc;
}

int key_seed_read (const cluster_t *cluster, key_seed_t *seed, dfs_error_t *err)
{
    char *path = memory_printf ("%s/" KEY_SOURCE_SEED, cluster->keys_dir);
    key_list_t keys = {0};
    void *text = NULL;
    size_t len;
    int rc = io_slurp (path, KEY_LIST_TEXT_MAX, &text, &len, err);

    if (rc == DFS_OK)
        rc = key_list_parse (&keys, text, len, path, err);
    if (rc == DFS_OK) {
        memcpy (seed->recovery, keys.keys[0], SECRET_LEN);
        seed->encrypt_root = !strstr (text, PLAIN_ROOT);
        rc = 1;
    } else if (rc == DFS_ENOENT)
        rc = check_no_seed (cluster, path, err);
    free (text);
    free (path);
    return rc;
}
