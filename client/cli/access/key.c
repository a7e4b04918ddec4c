/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "key", which manages program keys and S3 access keys. A key never has more
 * permissions than its owner. The command runs on the main thread, and wipes a secret
 * from memory after printing it. */
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/access/gateways.h"
#include "client/cli/access/key_owners.h"
#include "client/cli/access/losses.h"
#include "client/cli/access/users.h"
#include "client/cli/verbs.h"
#include "client/gateway/s3/protocol/iam_policy.h"
#include "client/lib/internal.h"
#include "client/tool/admin/access_keys.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/table.h"
#include "client/tool/token_input.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/auth/key_grant.h"
#include "msgs/features.h"
#include "msgs/path.h"
#include "msgs/public_grant.h"

#define OPTION_EXPIRES                                                                 \
    {                                                                                  \
        0, "expires", "WHEN",                                                          \
            "disable the key after a time (90d), at the start of a day (2027-06-30), " \
            "or 'never'",                                                              \
            TOOL_PARSED (key_args_t, options.expires_ns, parse_expiry)                 \
    }

static uint64_t parse_expiry (const char *option, const char *text)
{
    struct tm tm = {.tm_isdst = -1};
    const char *end = strptime (text, "%Y-%m-%d", &tm);
    uint64_t ns, now = clock_wall ();
    int day = tm.tm_mday;

    if (strcmp (text, "never") == 0)
        return 0;
    if (units_parse_duration (text, &ns, NULL) == 0 && ns < INT64_MAX - now)
        return now + ns;
    time_t start = end && !*end ? mktime (&tm) : 0;
    if (start <= 0 || tm.tm_mday != day || (uint64_t)start > INT64_MAX / SEC)
        tool_usage ("%s: '%s' is not a duration (90d), a date (2027-06-30) or 'never'",
                    option, text);
    return (uint64_t)start * SEC;
}

static const char *format_expiry (uint64_t ns, char text[64])
{
    if (ns == 0)
        return "-";
    return ns <= clock_wall () ? "expired" : out_time (ns, text, 64);
}

static json_t *key_json (const access_key_t *key)
{
    return json_pack ("{s:o, s:s, s:o, s:b, s:s, s:o, s:o, s:O, s:o, s:b}", "name",
                      out_text (key->name), "id", key->id, "dir", out_text (key->dir),
                      "read_only", key->most == DFS_RIGHT_READ, "right",
                      permission_names[key->most], "owner", out_text (key->owner),
                      "expires", out_optional_time (key->expires_ns), "grants",
                      key->grants, "created_on",
                      key->created_on ? out_text (key->created_on) : json_null (),
                      "created_in_web", key->created_in_web);
}

/* Adds a row for each grant of KEY. */
static void add_rows (table_t *table, const access_key_t *key)
{
    const char *machine = key->created_on, *may = "", *dir = "", *prefix = "",
               *s3 = NULL;
    char *name = tool_shown (key->name), time[64];
    char *origin = tool_shown (machine ? (*machine ? machine : "a key file")
                               : key->created_in_web ? "a password login"
                                                     : "unknown");

    for (size_t i = 0; i < json_array_size (key->grants); i++) {
        json_unpack (json_array_get (key->grants, i), "{s:s, s:s, s:s, s?s}",
                     "permission", &may, "dir", &dir, "prefix", &prefix, "s3", &s3);
        if (s3 && (*s3 == '=' || *s3 == '~')) /* the statements say more */
            continue;
        char *path = memory_printf ("%s%s%s", dir, *prefix ? "//" : "", prefix),
             *shown = tool_shown (s3 ? s3 : path);
        table_row (table, name, *key->id ? key->id : "-", s3 ? "policy" : may, shown,
                   *key->owner ? key->owner : "-",
                   format_expiry (key->expires_ns, time), origin, NULL);
        free (path);
        free (shown);
    }
    free (name);
    free (origin);
}

static int list_keys (dfs_t *dfs, dfs_error_t *err)
{
    access_keys_t keys = {0};
    int rc = access_keys_list (dfs, &keys, err);
    if (rc < 0)
        return rc;
    if (tool_common.json) {
        json_t *array = json_array ();
        for (size_t i = 0; i < keys.n; i++)
            json_array_append_new (array, key_json (&keys.all[i]));
        out_json (array);
    } else {
        table_t *table = table_new ("lllllll", stdout);
        table_row (table, "KEY", "ACCESS KEY ID", "PERMISSION", "DIRECTORY", "OWNER",
                   "EXPIRES", "CREATED ON", NULL);
        for (size_t i = 0; i < keys.n; i++)
            add_rows (table, &keys.all[i]);
        table_destroy (&table);
    }
    access_keys_clear (&keys);
    return 0;
}

/* SECRET is NULL if the user has chosen it. */
static void show_access_key (const char *name, const dfs_program_options_t *options,
                             const char *id, const char *secret, const char *dir,
                             const char *url)
{
    if (tool_common.json)
        out_json (json_pack ("{s:o, s:s, s:s?, s:o, s:b, s:s?}", "name",
                             out_text (name), "id", id, "secret", secret, "dir",
                             out_text (dir), "read_only",
                             options->most == DFS_RIGHT_READ, "endpoint", url));
    else
        printf (
            "access key id:     %s\nsecret access key: %s\nendpoint:          %s\n", id,
            secret ? secret : "(as given)",
            url ? url
                : "- (unknown; ask an administrator for the address of the gateway)");
}

static int add (dfs_t *dfs, const char *name, const dfs_program_options_t *options,
                dfs_error_t *err)
{
    dfs_access_t access = {0};
    char *url = NULL;
    if ((options->access && gateways_s3_url (dfs, &url, err) < 0) ||
        dfs_program_add (dfs, name, options, &access, err) < 0) {
        free (url);
        return err->code;
    }
    if (options->access)
        show_access_key (name, options, access.id, access.secret,
                         options->n_grants ? options->dir : access.dir, url);
    else if (tool_common.json)
        out_json (json_pack ("{s:o, s:o, s:s}", "name", out_text (name), "dir",
                             out_text (options->dir), "right",
                             permission_names[options->most]));
    else if (options->n_grants)
        tool_say ("created key %s; to use it, pass --user %s\n", name, name);
    else
        tool_say (
            "created key %s with %s permission on %s; to use it, pass --user %s\n",
            name, permission_names[options->most], options->dir, name);
    explicit_bzero (access.secret, sizeof access.secret);
    free (access.dir);
    free (url);
    return 0;
}

static char *read_secret (dfs_error_t *err)
{
    char *typed = isatty (STDIN_FILENO) ? getpass ("secret access key: ") : NULL;
    char *secret = typed ? memory_strdup (typed) : token_input_read ("-", err);

    if (typed)
        explicit_bzero (typed, strlen (typed));
    const size_t len = secret ? strlen (token_input_trim (secret)) : 0;
    if (len == 0 || (*secret != ' ' && secret[len - 1] != ' '))
        return secret;
    fail (err, DFS_EINVAL,
          "the secret begins or ends with a space, which S3 clients drop: remove it");
    token_input_free (secret);
    return NULL;
}

static int add_chosen (dfs_t *dfs, const char *name,
                       const dfs_program_options_t *options, const char *id,
                       dfs_error_t *err)
{
    char *secret = read_secret (err), *url = NULL;
    const int rc = secret && gateways_s3_url (dfs, &url, err) == 0
                       ? dfs_access_import (dfs, name, options, id, secret, err)
                       : err->code;

    token_input_free (secret);
    if (rc == 0)
        show_access_key (name, options, id, NULL, options->dir, url);
    free (url);
    return rc;
}

static int invite (dfs_t *dfs, const char *name, const dfs_program_options_t *options,
                   dfs_error_t *err)
{
    char *token = NULL;
    int rc = dfs_program_invite (dfs, name, options, &token, err);

    users_show_invitation (name, token, 0);
    if (token && options->mount && !tool_common.json && !tool_common.quiet)
        fputs ("For a permanent mount, run this there instead: sudo dfs-mount "
               "--install TOKEN DIR\n",
               stderr);
    free (token);
    return rc;
}

typedef struct key_args {
    dfs_program_options_t options;
    const char *id, *policy, *root;
    bool invite;
    uint32_t actions;                       /* of each --dir; 0: write */
    dfs_key_grant_t grants[KEY_GRANTS_MAX]; /* those of --dir have no actions */
    size_t n_grants;
} key_args_t;

static void set_permission (const tool_value_t *value)
{
    key_args_t *args = value->args;

    if (args->actions)
        tool_usage ("give only one of --read, --add, --upload and --manage; to give "
                    "each directory its own permission, use --grant");
    args->actions = (uint32_t)value->constant;
}

static void add_grant (const tool_value_t *value)
{
    key_args_t *args = value->args;
    dfs_error_t err;

    if (args->n_grants == KEY_GRANTS_MAX)
        tool_usage ("a key has at most %d grants", KEY_GRANTS_MAX);
    dfs_key_grant_t *grant = &args->grants[args->n_grants++];
    grant->dir = value->text;
    if (value->constant && access_keys_parse_grant (value->text, grant, &err) < 0)
        tool_usage ("%s: %s", value->option, err.text);
}

const tool_option_t key_add_options[] = {
    {0, "s3", NULL, "create an S3 access key, and print its ID and secret",
     TOOL_FLAG (key_args_t, options.access)},
    {0, "id", "ID",
     "with --s3: use this access key ID, and read the secret from standard input",
     TOOL_TEXT (key_args_t, id)},
    {0, "dir", "DIR", "restrict the key to DIR, such as a bucket; can be repeated",
     TOOL_CALL (key_args_t, add_grant)},
    {0, "grant", "GRANT",
     "give the key a directory with its own permission, as in read:/photos; can be "
     "repeated",
     TOOL_CALL (key_args_t, add_grant), .constant = true},
    {0, "policy", "FILE", "create an S3 access key with the IAM policy in FILE",
     TOOL_TEXT (key_args_t, policy), .once = true},
    {0, "buckets-in", "DIR",
     "with --policy: find the buckets in DIR, the s3-root of the gateways (default /)",
     TOOL_TEXT (key_args_t, root)},
    {0, "upload", NULL,
     "allow the key only to create files, and not to read, list or replace any",
     TOOL_CALL (key_args_t, set_permission), .constant = KEY_CREATE},
    {0, "read", NULL, "allow the key only to read",
     TOOL_CALL (key_args_t, set_permission), .constant = KEY_GET | KEY_LIST},
    {0, "add", NULL,
     "allow the key only to read, to create files, and to change its own files for one "
     "day",
     TOOL_CALL (key_args_t, set_permission),
     .constant = KEY_GET | KEY_LIST | KEY_CREATE},
    {0, "manage", NULL, "also allow the key to share directories",
     TOOL_CALL (key_args_t, set_permission), .constant = KEY_ALL},
    {0, "owner", "USER", "create the key for USER (administrators only)",
     TOOL_TEXT (key_args_t, options.owner)},
    {0, "mount", NULL,
     "create a key for a mount that all users of a machine share (administrators "
     "only)",
     TOOL_FLAG (key_args_t, options.mount)},
    OPTION_EXPIRES,
    {0, "invite", NULL,
     "print an invitation token for the machine that will use the key, instead of "
     "saving a file",
     TOOL_FLAG (key_args_t, invite)},
    {0},
};

const tool_option_t key_set_options[] = {
    {0, "policy", "FILE", "replace the key's IAM policy with that in FILE",
     TOOL_TEXT (key_args_t, policy), .once = true},
    {0, "buckets-in", "DIR",
     "with --policy: find the buckets in DIR, the s3-root of the gateways (default /)",
     TOOL_TEXT (key_args_t, root)},
    OPTION_EXPIRES,
    {0, "owner", "USER", "give the key to USER (administrators only)",
     TOOL_TEXT (key_args_t, options.owner)},
    {TOOL_DEFAULTS (key_args_t, .options.expires_ns = UINT64_MAX)},
};

const tool_option_t key_remove_options[] = {
    {0, "dry-run", NULL, "show the effect, and change nothing",
     TOOL_FLAG (tool_preview_t, dry_run)},
    {0},
};

/* Completes the grants of ARGS in GRANTS, and returns their number. */
static size_t read_grants (const key_args_t *args, dfs_key_grant_t *grants)
{
    static char dirs[KEY_GRANTS_MAX][PATH_MAX_LEN + 1];
    const size_t n = args->n_grants ? args->n_grants : 1;
    bool has_dir = false;
    dfs_error_t err;

    for (size_t i = 0; i < n; i++) {
        grants[i] = args->grants[i];
        const char *given = args->n_grants ? path_without_colon (grants[i].dir) : "/";
        if (path_normalise (given, strlen (given), dirs[i], &err) < 0)
            tool_usage ("%s: %s", grants[i].actions ? "--grant" : "--dir", err.text);
        grants[i].dir = dirs[i];
        has_dir |= !grants[i].actions;
        if (!grants[i].actions)
            grants[i].actions =
                args->actions ? args->actions : key_actions_of (DFS_RIGHT_WRITE);
    }
    if (args->actions && !has_dir)
        tool_usage ("--read, --add, --upload and --manage do not apply to --grant");
    return n;
}

/* Sets *OUT to the policy of ARGS, which lasts until the exit. Returns an exit status.
 */
static int read_policy (tool_call_t *call, const iam_policy_t **out)
{
    const key_args_t *args = TOOL_ARGS (call, key_args_t);
    static iam_policy_t policy;
    dfs_error_t err = {0};

    *out = &policy;
    if (args->root && !args->policy)
        tool_usage ("--buckets-in needs --policy");
    if (!args->policy)
        return 0;
    FILE *file = fopen (args->policy, "r"); /* it may be a pipe */
    char text[2 * PUBLIC_DOCUMENT_MAX];
    const size_t len = file ? fread (text, 1, sizeof text, file) : 0;
    int rc = !file || ferror (file) ? fail_errno (&err, "cannot read the policy") : 0;

    if (file)
        fclose (file);
    policy.root = path_remote (args->root ? args->root : "/");
    policy.rules =
        rc == 0 && !client_has_level (tool_cluster (call), FEATURE_STATEMENTS);
    if (rc == 0)
        rc = iam_policy_add (&policy, text, len, &err);
    for (size_t i = 0; rc == 0 && i < policy.n_grants; i++)
        if (strchr (policy.buckets[i], '*') && policy.grants[i].actions != KEY_LIST)
            tool_error (args->policy,
                        "warning: '%s' includes all such directories in %s that the "
                        "key's owner can access",
                        policy.buckets[i], policy.root);
    rc = rc < 0 ? rc : iam_policy_finish (&policy, &err);
    return rc < 0 ? tool_fail (args->policy, &err) : 0;
}

int verb_key_add (tool_call_t *call)
{
    const key_args_t *args = TOOL_ARGS (call, key_args_t);
    dfs_program_options_t options = args->options;
    const char *name = call->operands[0];
    dfs_key_grant_t grants[KEY_GRANTS_MAX];
    dfs_error_t err = {0};
    const iam_policy_t *policy;

    if (args->policy && (args->n_grants || args->actions))
        tool_usage ("--policy cannot be used with other directories or permissions");
    const int status = read_policy (call, &policy);
    if (status)
        return status;
    options.access |= args->policy != NULL;
    if (args->policy)
        access_keys_set_grants (&options, policy->grants, policy->n_grants);
    else
        access_keys_set_grants (&options, grants, read_grants (args, grants));
    if (args->id && !options.access)
        tool_usage ("--id needs --s3");
    if (options.access && options.mount)
        tool_usage ("--s3 and --mount cannot be used together");
    dfs_t *dfs = tool_cluster (call);
    const int rc = args->invite ? invite (dfs, name, &options, &err)
                   : args->id   ? add_chosen (dfs, name, &options, args->id, &err)
                                : add (dfs, name, &options, &err);
    return rc < 0 ? tool_fail (name, &err) : 0;
}

int verb_key_list (tool_call_t *call)
{
    dfs_error_t err = {0};
    const int rc = list_keys (tool_cluster (call), &err);

    return rc < 0 ? tool_fail (NULL, &err) : 0;
}

int verb_key_set (tool_call_t *call)
{
    const key_args_t *args = TOOL_ARGS (call, key_args_t);
    dfs_error_t err = {0};
    const iam_policy_t *policy;

    if (args->policy && (args->options.owner || args->options.expires_ns != UINT64_MAX))
        tool_usage ("--policy cannot be used with --owner or --expires");
    const int status = read_policy (call, &policy);
    if (status)
        return status;
    const int rc =
        args->policy
            ? dfs_program_set_grants (tool_cluster (call), call->operands[0],
                                      policy->grants, policy->n_grants, &err)
            : key_owners_set (tool_cluster (call), call->operands[0],
                              args->options.owner, args->options.expires_ns, &err);

    return rc < 0 ? tool_fail (call->operands[0], &err) : 0;
}

const tool_option_t key_renew_options[] = {
    {0, "id", "ID",
     "use this access key ID, which may be the current one, and read the secret from "
     "standard input",
     TOOL_TEXT (key_args_t, id)},
    {0},
};

int verb_key_renew (tool_call_t *call)
{
    const char *name = call->operands[0], *id = TOOL_ARGS (call, key_args_t)->id;
    dfs_t *dfs = tool_cluster (call);
    dfs_access_t access = {0};
    dfs_error_t err = {0};
    char *secret = id ? read_secret (&err) : NULL;
    const int rc = id && !secret
                       ? err.code
                       : dfs_access_renew (dfs, name, id, secret, &access, &err);

    if (rc == 0 && tool_common.json)
        out_json (json_pack ("{s:o, s:s, s:s?}", "name", out_text (name), "id",
                             id ? id : access.id, "secret", id ? NULL : access.secret));
    else if (rc == 0)
        printf ("access key id:     %s\nsecret access key: %s\n", id ? id : access.id,
                id ? "(as given)" : access.secret);
    token_input_free (secret);
    explicit_bzero (access.secret, sizeof access.secret);
    free (access.dir);
    return rc < 0 ? tool_fail (name, &err) : 0;
}

int verb_key_remove (tool_call_t *call)
{
    const bool dry_run = TOOL_ARGS (call, tool_preview_t)->dry_run;
    dfs_error_t err = {0};
    const int rc =
        dry_run ? losses_of_key (tool_cluster (call), call->operands[0], &err)
                : access_keys_remove (tool_cluster (call), call->operands[0], &err);

    if (dry_run)
        losses_end ();
    return rc < 0 ? tool_fail (call->operands[0], &err) : 0;
}
