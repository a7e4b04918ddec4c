/* SPDX-License-Identifier: MPL-2.0 */
/* stat and du. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "client/cli/buckets/lock_options.h"
#include "client/cli/util/stat_batch.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_encryption.h"
#include "client/tool/admin/buckets.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/table.h"
#include "common/hash/digest.h"
#include "common/memory.h"
#include "common/units.h"

typedef struct key_kinds {
    uint64_t last_id; /* the operands of one command usually share a key */
    const char *last_kind;
} key_kinds_t;

/* Returns the kind of the key ID, which PATH has, or NULL without a key. The kind is
 * "unknown" if the user may not look up the key, or the key is no longer at PATH. */
static const char *key_kind (dfs_t *dfs, key_kinds_t *cache, const char *path,
                             const dfs_stat_t *st, uint64_t id)
{
    dfs_key_info_t key;
    dfs_error_t err;

    if (id == 0 || st->type == DFS_SYMLINK)
        return NULL;
    if (id != cache->last_id) {
        if (dfs_key_info (dfs, (dfs_at_t){0, path}, &key, &err) < 0 || key.id != id)
            return "unknown";
        cache->last_id = id;
        cache->last_kind = key.kind == DFS_KEY_MANAGED ? "managed" : "end-to-end";
    }
    return cache->last_kind;
}

typedef struct policy_names {
    dfs_policy_t *all;
    size_t n;
    bool loaded;
} policy_names_t;

/* Returns NULL if the name is unknown. Only administrators can list the policies. */
static const char *policy_name (dfs_t *dfs, policy_names_t *names, uint32_t id)
{
    if (id == 1)
        return "default";
    if (!names->loaded && !tool_common.stale)
        dfs_policies (dfs, &names->all, &names->n, NULL);
    names->loaded = true;
    for (size_t i = 0; i < names->n; i++)
        if (names->all[i].id == id)
            return names->all[i].name;
    return NULL;
}

static void print_policy (const dfs_stat_t *st, const char *name)
{
    char *shown = name ? tool_shown (name) : memory_printf ("ID %u", st->policy);

    printf ("  policy    %s\n", shown);
    free (shown);
}

static json_t *stat_json (const char *path, const dfs_stat_t *st,
                          const char *encryption, const char *policy,
                          const dfs_version_info_t *info)
{
    char time[64], hex[65], mode[16];
    json_t *o = out_stat_json (path, st);
    json_object_set_new (o, "chunks", out_number (st->chunks));
    json_object_set_new (o, "replicas", out_number (st->replicas));
    json_object_set_new (o, "chunk_size", out_number (st->chunk_size));
    json_object_set_new (o, "owner", out_text (st->owner));
    snprintf (mode, sizeof mode, "%04o", st->mode & 07777);
    json_object_set_new (o, "mode", json_string (mode));
    digest_hex (st->sha256_tree, sizeof st->sha256_tree, hex);
    json_object_set_new (o, "sha256_tree",
                         st->has_tree ? json_string (hex) : json_null ());
    json_object_set_new (o, "inode", out_number (st->inode));
    json_object_set_new (o, "links", out_number (st->nlink));
    json_object_set_new (o, "ctime",
                         json_string (out_time_json (st->ctime_ns, time, sizeof time)));
    json_object_set_new (o, "policy_id", out_number (st->policy));
    json_object_set_new (o, "policy", policy ? out_text (policy) : json_null ());
    if (encryption)
        json_object_set_new (o, "encryption", json_string (encryption));
    if (*info->id) {
        json_object_set_new (o, "version_id", out_text (info->id));
        json_object_set_new (o, "lock", bucket_lock_json (&info->lock));
    }
    if (info->expires_ns)
        json_object_set_new (o, "expires", out_optional_time (info->expires_ns));
    return o;
}

static void print_object (const dfs_version_info_t *info)
{
    char *id = tool_shown (info->id), *rule = tool_shown (info->expiry_rule);
    char text[LOCK_TEXT];

    if (*id)
        printf ("  object    version ID %s\n", id);
    if (info->lock.mode != DFS_RETENTION_NONE || info->lock.legal_hold)
        printf ("  lock      %s\n", lock_describe (&info->lock, text));
    if (info->expires_ns)
        printf ("  expires   %s, by the rule %s\n",
                out_time (info->expires_ns, text, sizeof text), rule);
    free (rule);
    free (id);
}

static void stat_text (const char *path, const dfs_stat_t *st, const char *encryption,
                       const char *policy, const dfs_version_info_t *info)
{
    char time[64], hex[65], mode[11], size[32];
    char *shown = tool_shown (path);
    printf ("%s: %s", shown, out_type_name (st->type));
    free (shown);
    if (st->target) {
        shown = tool_shown (st->target);
        printf (" to %s", shown);
        free (shown);
    }
    printf ("\n  mode      %s (%04o), owner %s\n", out_mode (st, mode),
            st->mode & 07777, *st->owner ? st->owner : "-");
    printf ("  modified  %s\n", out_time (st->mtime_ns, time, sizeof time));
    printf ("  version   %" PRIu64 ", inode %" PRIu64 ", links %u\n", st->version,
            st->inode, st->nlink);
    if (st->type == DFS_FILE || st->type == DFS_DIRECTORY)
        print_policy (st, policy);
    if (encryption)
        printf ("  encrypted with %s %s key\n", *encryption == 'm' ? "a" : "an",
                encryption);
    if (st->type != DFS_FILE)
        return;
    print_object (info);
    printf ("  size      %" PRIu64, st->size);
    if (st->size >= 1024)
        printf (" (%s)", units_format_size (size, sizeof size, st->size));
    printf ("\n  stored    %" PRIu64 " chunk%s of at most %s, %u replica%s\n",
            st->chunks, st->chunks == 1 ? "" : "s",
            units_format_size (size, sizeof size, st->chunk_size), st->replicas,
            st->replicas == 1 ? "" : "s");
    if (st->has_tree) {
        digest_hex (st->sha256_tree, sizeof st->sha256_tree, hex);
        printf ("  tree      %s\n", hex);
    }
}

typedef struct stat_args {
    bool follow;
} stat_args_t;

const tool_option_t stat_options[] = {
    {'L', "dereference", NULL, "show the target of a symlink instead of the link",
     TOOL_FLAG (stat_args_t, follow)},
    {0, "at", "WHEN", TOOL_AT_HELP, TOOL_TEXT (tool_common_t, at)},
    {0, "stale", NULL, TOOL_STALE_HELP, TOOL_FLAG (tool_common_t, stale)},
    {0},
};

int verb_stat (tool_call_t *call)
{
    const stat_args_t *args = TOOL_ARGS (call, stat_args_t);
    int status = 0;
    out_array_t array = {0};
    key_kinds_t kinds = {0};
    policy_names_t policies = {0};
    int n = call->n;
    char **paths = path_remotes (call->operands, n);
    dfs_t *dfs = tool_open ();
    stat_batch_t lookups = {.dfs = dfs,
                            .operands = call->operands,
                            .paths = paths,
                            .n = (size_t)n,
                            .follow = args->follow};
    for (int i = 0; i < n; i++) {
        const char *path = paths[i];
        dfs_stat_t st = {0};
        dfs_error_t err = {0};
        dfs_version_info_t info = {0};
        int rc = stat_batch_get (&lookups, (size_t)i, &st, &err);
        if (rc == 0 && lookups.in_bucket && st.type == DFS_FILE &&
            !(st.inode & INODE_TAG_MASK))
            rc = dfs_at_version (dfs, (dfs_at_t){st.inode, ""}, NULL, 0, NULL, &info,
                                 &err);
        const char *kind =
            rc < 0 ? NULL : key_kind (dfs, &kinds, path, &st, lookups.key_id);
        /* Behind a remote link, the ID belongs to another cluster. */
        const char *policy = rc < 0 || st.inode & INODE_TAG_MASK
                                 ? NULL
                                 : policy_name (dfs, &policies, st.policy);
        if (rc < 0)
            tool_worst (&status, tool_fail (path, &err));
        else if (!tool_common.json)
            stat_text (path, &st, kind, policy, &info);
        else if (n == 1)
            out_json (stat_json (path, &st, kind, policy, &info));
        else
            out_array_add (&array, stat_json (path, &st, kind, policy, &info));
        dfs_stat_clear (&st);
    }
    stat_batch_clear (&lookups);
    path_free (paths, n);
    free (policies.all);
    if (tool_common.json && n > 1)
        out_array_end (&array);
    dfs_close (&dfs);
    return status;
}

/* --- du --- */

typedef struct sums {
    uint64_t files, directories, chunks, bytes;
    uint64_t versions, version_bytes; /* noncurrent ones */
    uint64_t expired; /* files that the history lists without their attributes */
} sums_t;

static void add (sums_t *sums, const dfs_stat_t *st)
{
    sums->files += st->type == DFS_FILE;
    sums->directories += st->type == DFS_DIRECTORY;
    if (st->type == DFS_FILE) {
        sums->chunks += st->chunks;
        sums->bytes += st->size;
        sums->expired += st->version == 0;
    }
}

static int each (const char *rel, const dfs_stat_t *st, void *arg)
{
    (void)rel;
    add (arg, st);
    return 0;
}

/* What the brokers keep; false where they do not, or not of that moment. */
static bool look_up (dfs_t *dfs, const char *path, sums_t *sums)
{
    dfs_usage_t usage;
    if (tool_common.at || dfs_usage (dfs, (dfs_at_t){0, path}, &usage, NULL) < 0)
        return false;
    *sums = (sums_t){usage.files,
                     usage.directories + 1,
                     usage.chunks,
                     usage.bytes,
                     usage.versions,
                     usage.version_bytes,
                     0};
    return true;
}

static int measure (dfs_t *dfs, const char *path, sums_t *sums, dfs_error_t *err)
{
    if (look_up (dfs, path, sums))
        return 0;
    dfs_stat_t st = {0};
    dfs_list_options_t options = {.recursive = true};
    int rc = dfs_stat (dfs, path, true, &st, err);
    if (rc < 0)
        return rc;
    add (sums, &st);
    if (st.type == DFS_DIRECTORY)
        rc = dfs_list (dfs, path, &options, each, sums, err);
    dfs_stat_clear (&st);
    return rc;
}

static void du_show (const char *path, const sums_t *sums, table_t *table,
                     out_array_t *array)
{
    char size[32];
    if (tool_common.json) {
        json_t *o = json_object ();
        json_object_set_new (o, "path", out_text (path));
        json_object_set_new (o, "bytes", out_number (sums->bytes));
        json_object_set_new (o, "files", out_number (sums->files));
        json_object_set_new (o, "directories", out_number (sums->directories));
        json_object_set_new (o, "chunks", out_number (sums->chunks));
        if (sums->versions > 0) {
            json_object_set_new (o, "versions", out_number (sums->versions));
            json_object_set_new (o, "version_bytes", out_number (sums->version_bytes));
        }
        out_array_add (array, o);
        return;
    }
    char *shown = tool_shown (path);
    table_add (table, "%s", units_format_size (size, sizeof size, sums->bytes));
    table_add (table, "%" PRIu64, sums->bytes);
    table_add (table, "%" PRIu64, sums->files);
    table_add (table, "%" PRIu64, sums->directories);
    table_add (table, "%s", shown);
    if (sums->versions > 0) {
        table_add (table, "%s",
                   units_format_size (size, sizeof size, sums->version_bytes));
        table_add (table, "%" PRIu64, sums->version_bytes);
        table_add (table, "%" PRIu64, sums->versions);
        table_add (table, "-");
        table_add (table, "%s (noncurrent versions)", shown);
    }
    free (shown);
}

int verb_du (tool_call_t *call)
{
    static char root[] = "/";
    char *nothing[] = {root};
    int status = 0;
    int n = call->n;
    char **operands = n ? call->operands : nothing;
    out_array_t array = {0};
    dfs_t *dfs = tool_open ();
    table_t *table = NULL;
    for (int i = 0; i < (n ? n : 1); i++) {
        char *path = path_remote (operands[i]);
        sums_t sums = {0};
        dfs_error_t err = {0};
        if (path_check (dfs, operands[i], path, true, &err) < 0 ||
            measure (dfs, path, &sums, &err) < 0)
            tool_worst (&status, tool_fail (path, &err));
        else {
            if (!table && !tool_common.json) {
                table = table_new ("rrrrl", stdout);
                table_row (table, "SIZE", "BYTES", "FILES", "DIRS", "PATH", NULL);
            }
            du_show (path, &sums, table, &array);
            if (sums.expired > 0) {
                tool_error (path,
                            "the size omits %" PRIu64 " file%s whose version of that "
                            "time is no longer retained",
                            sums.expired, sums.expired == 1 ? "" : "s");
                tool_worst (&status, TOOL_EXIT_FAILED);
            }
        }
        free (path);
    }
    table_destroy (&table);
    if (tool_common.json)
        out_array_end (&array);
    dfs_close (&dfs);
    return status;
}
