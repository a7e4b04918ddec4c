/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "mkdir --encrypt" and "rekey". A token goes to standard output, and all
 * explanations go to standard error, so that a script can capture the token. */
#include "client/cli/access/encryption.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "client/cli/verbs.h"
#include "client/lib/dfs_bucket.h"
#include "client/lib/internal.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "common/map.h"
#include "common/memory.h"
#include "msgs/path.h"
#include "msgs/reason.h"

enum {
    REWRITE_ATTEMPTS = 3, /* of a file that is being written */
    REWRITE_PASSES = 4,   /* over a tree in which files move */
};

const char *encryption_kind_name (enum dfs_key_kind kind)
{
    return kind == DFS_KEY_MANAGED      ? "managed"
           : kind == DFS_KEY_END_TO_END ? "end-to-end"
                                        : "none";
}

uint64_t encryption_parse_kind (const char *option, const char *text)
{
    if (strcasecmp (text, "managed") == 0)
        return DFS_KEY_MANAGED;
    if (strcasecmp (text, "end-to-end") != 0 && strcasecmp (text, "e2e") != 0)
        tool_usage ("%s: '%s' is neither 'managed' nor 'end-to-end'", option, text);
    return DFS_KEY_END_TO_END;
}

static void free_token (char *token)
{
    if (token)
        explicit_bzero (token, strlen (token));
    free (token);
}

/* Prints NOTICE to standard error, and TOKEN to standard output. */
static void print_token (const char *path, const char *token, const char *notice)
{
    if (!tool_common.quiet)
        fputs (notice, stderr);
    if (printf ("%s\n", token) < 0 || fflush (stdout) != 0)
        tool_error (path, "the key is stored on this machine, but its token could not "
                          "be written: print it with 'dfs-client vault export'");
}

void encryption_print_new_vault (const char *path, const char *token)
{
    char *shown = tool_shown (path);
    char *notice = memory_printf (
        "The key of %s is stored on this machine only. Keep this token in a safe "
        "place:\nno administrator can recover the files without it.\n",
        shown);

    print_token (path, token, notice);
    free (notice);
    free (shown);
}

int encryption_mkdir (dfs_t *dfs, const char *path,
                      const dfs_encrypt_options_t *options)
{
    dfs_error_t err = {0};
    char *token;

    if (dfs_mkdir_encrypted (dfs, path, options, &token, &err) < 0)
        return tool_fail (path, &err);
    if (token)
        encryption_print_new_vault (path, token);
    free_token (token);
    return 0;
}

typedef struct rewrite {
    dfs_t *dfs;
    const char *root;
    uint64_t key_id;
    uint64_t files;
    uint64_t locked; /* files that an object lock protects from the rewrite */
    bool again;      /* old chunks may have a new name, so another pass must follow */
    map_t *nested;   /* the IDs of the other keys that have been reported */
    int pass;
    int status;
} rewrite_t;

/* Returns true if the content that was LISTED may have another name by now. Later
 * passes ignore mere changes, or a file that is always written would never end them. */
static bool has_left (const rewrite_t *self, const dfs_stat_t *listed, dfs_file_t *file)
{
    dfs_attr_t attr;

    if (dfs_file_stat (file, &attr, NULL) < 0)
        return true;
    if (self->pass == 0)
        return attr.inode != listed->inode || attr.version != listed->version;
    if (attr.inode == listed->inode)
        return false;
    const int rc =
        dfs_at_stat (self->dfs, (dfs_at_t){listed->inode, ""}, false, &attr, NULL);
    return rc == 0 ? attr.nlink > 0 : rc != DFS_ENOENT && rc != DFS_ESTALE;
}

/* Returns the number of rewritten extents, or an error. */
static int64_t rewrite_file (rewrite_t *self, const char *path,
                             const dfs_stat_t *listed, dfs_error_t *err)
{
    dfs_file_t *file =
        dfs_file_open_at (self->dfs, (dfs_at_t){0, path}, O_RDWR, NULL, err);
    const int64_t rc = file ? dfs_file_reencrypt (file, err) : err->code;

    self->again = self->again || (rc == 0 && has_left (self, listed, file));
    dfs_file_close (&file);
    return rc;
}

/* The first entry with another key is its key root. Uploads only borrow their keys. */
static void warn_of_nested (rewrite_t *self, const char *name, uint64_t key_id)
{
    if (!key_id || map_get (self->nested, key_id))
        return;
    char *path = memory_printf ("%s/%s", self->root[1] ? self->root : "", name);
    if (!path_is_within (path, PATH_PARTS)) {
        map_put (self->nested, key_id, self);
        tool_error (path, "warning: skipped, because the directory has its own key: "
                          "run 'dfs-client rekey' on it separately");
    }
    free (path);
}

static int rewrite_entry (const char *name, const dfs_stat_t *st,
                          const tree_entry_t *extra, void *arg)
{
    rewrite_t *self = arg;
    dfs_error_t err = {0};
    int64_t rc = DFS_ECONFLICT;

    if (extra->key_id != self->key_id)
        warn_of_nested (self, name, extra->key_id);
    if (extra->key_id != self->key_id || (st->type != DFS_FILE && !extra->denied))
        return 0;
    char *path = memory_printf ("%s/%s", self->root[1] ? self->root : "", name);
    if (st->type == DFS_DIRECTORY)
        rc = fail (&err, DFS_EPERM, "omitted: no permission to read this directory");
    for (int i = 0; i < REWRITE_ATTEMPTS && (rc == DFS_ECONFLICT || rc == DFS_ESTALE);
         i++)
        rc = rewrite_file (self, path, st, &err);
    self->files += rc > 0;
    self->again |= rc > 0 || rc == DFS_ENOENT;
    if (rc == DFS_EPERM && error_reason (&err) == REASON_MERGE_LOCKED_VERSION) {
        if (self->pass == 0)
            tool_fail (path, &err);
        self->locked++;
    } else if (rc < 0 && rc != DFS_ENOENT)
        tool_worst (&self->status, tool_fail (path, &err));
    free (path);
    return rc < 0 && dfs_error_status ((int)rc) == dfs_error_status (DFS_EUNAVAIL);
}

/* Noncurrent versions cannot be changed. Only a bucket and its ancestors count them. */
static void warn_of_versions (const rewrite_t *self)
{
    dfs_at_t at = {0, self->root};
    dfs_bucket_t bucket = {0};
    dfs_usage_t usage;

    if (dfs_bucket_get (self->dfs, at, &bucket, NULL) == 0 && bucket.inode)
        at = (dfs_at_t){bucket.inode, ""};
    dfs_bucket_clear (&bucket);
    if (dfs_usage (self->dfs, at, &usage, NULL) == 0 && usage.versions > 0)
        tool_error (self->root,
                    "warning: up to %" PRIu64 " noncurrent version%s an old key until "
                    "'dfs-client version remove' or a lifecycle rule deletes %s",
                    usage.versions, usage.versions == 1 ? " keeps" : "s keep",
                    usage.versions == 1 ? "it" : "them");
}

/* During a pass, a move or a copy can take old chunks to a name that the listing has
 * passed. The work therefore ends only with a pass that finds nothing to rewrite. */
static void rewrite_tree (rewrite_t *self)
{
    const dfs_list_options_t options = {.recursive = true};
    dfs_error_t err = {0};

    self->again = true;
    self->nested = map_new (0);
    for (; self->pass < REWRITE_PASSES && self->again && self->status == 0;
         self->pass++) {
        self->again = false;
        self->locked = 0;
        if (list_with_extra (self->dfs, self->root, &options, rewrite_entry, self,
                             &err) < 0 &&
            self->status == 0)
            self->status = tool_fail (self->root, &err);
    }
    map_destroy (&self->nested, NULL);
    if (self->again && self->status == 0)
        self->status = dfs_error_status (DFS_ECONFLICT);
    if (self->status != 0)
        tool_error (self->root,
                    "some files may still be encrypted with an old key: run "
                    "'dfs-client rekey --resume' to finish");
    warn_of_versions (self);
    if (self->locked == 0)
        return;
    tool_error (self->root,
                "%" PRIu64 " locked file%s an old key, and cannot be rewritten before "
                "the retention or legal hold has ended",
                self->locked, self->locked == 1 ? " may have" : "s may have");
    tool_worst (&self->status, dfs_error_status (DFS_EPERM));
}

static int rekey (dfs_t *dfs, const char *path, bool new_key, bool rewrite)
{
    dfs_error_t err = {0};
    dfs_key_info_t info;
    char *token = NULL;

    if ((new_key && dfs_rekey (dfs, path, &token, &err) < 0) ||
        dfs_key_info (dfs, (dfs_at_t){0, path}, &info, &err) < 0) {
        free_token (token);
        return tool_fail (path, &err);
    }
    if (info.kind == DFS_KEY_NONE) {
        tool_error (path, "the path is not encrypted");
        return TOOL_EXIT_USAGE;
    }
    /* A repeated command may have truncated the file that had the token. */
    if (!new_key && info.kind == DFS_KEY_END_TO_END &&
        !(token = dfs_vault_export (dfs, path, &err)))
        return tool_fail (path, &err);
    if (token && !tool_common.json)
        print_token (path, token,
                     "Keep this token in a safe place, and import it on every other "
                     "machine that uses the vault.\n");
    rewrite_t progress = {.dfs = dfs, .root = path, .key_id = info.id};
    if (rewrite)
        rewrite_tree (&progress);
    if (tool_common.json)
        out_json (json_pack ("{s:o, s:s, s:o, s:s?, s:o}", "path", out_text (path),
                             "encryption", encryption_kind_name (info.kind),
                             "generation", out_number (info.generation), "token", token,
                             "rewritten", out_number (progress.files)));
    else if (!tool_common.quiet && !rewrite)
        fprintf (stderr, "The key is at generation %u, which encrypts all new data.\n",
                 info.generation);
    else if (!tool_common.quiet && progress.status == 0)
        fprintf (stderr, "The key is at generation %u; %" PRIu64 " file%s rewritten.\n",
                 info.generation, progress.files,
                 progress.files == 1 ? " was" : "s were");
    free_token (token);
    return progress.status;
}

typedef struct rekey_args {
    bool rewrite, resume;
} rekey_args_t;

const tool_option_t rekey_options[] = {
    {0, "rewrite", NULL, "also encrypt all existing files with the new key",
     TOOL_FLAG (rekey_args_t, rewrite)},
    {0, "resume", NULL, "finish an interrupted --rewrite, without a new key",
     TOOL_FLAG (rekey_args_t, resume), TOOL_ALSO (rekey_args_t, rewrite)},
    {0},
};

int verb_rekey (tool_call_t *call)
{
    const rekey_args_t *args = TOOL_ARGS (call, rekey_args_t);
    char *path = path_remote (call->operands[0]);
    dfs_t *dfs = tool_open ();
    int status = rekey (dfs, path, !args->resume, args->rewrite);
    dfs_close (&dfs);
    free (path);
    return status;
}
