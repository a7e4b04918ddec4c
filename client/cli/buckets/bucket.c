/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the subcommands of "bucket", on the main thread. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/buckets/lock_options.h"
#include "client/cli/util/preview.h"
#include "client/cli/verbs.h"
#include "client/lib/internal.h"
#include "client/lib/dfs_past.h"
#include "client/tool/admin/buckets.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "common/memory.h"
#include "msgs/reason.h"

#define SPLIT_HELP "turn each hard link in the bucket into a separate file"

/* The options of one command. The texts are borrowed from its arguments. */
typedef struct request {
    dfs_bucket_t settings;
    int fields;
    bool has_mode, dry_run;
    dfs_rule_t rule;
    size_t tags_cap;
} request_t;

/* --- options --- */

static uint64_t parse_days (const char *option, const char *text)
{
    const uint64_t ns = tool_duration (option, text, DAY_NS, DAYS_MAX);

    if (ns == 0 || ns % DAY_NS != 0)
        tool_usage ("%s: '%s' is not a positive number of whole days", option, text);
    return ns / DAY_NS;
}

static uint64_t parse_versioning (const char *option, const char *text)
{
    if (strcmp (text, "enabled") == 0)
        return DFS_VERSIONING_ENABLED;
    if (strcmp (text, "suspended") != 0)
        tool_usage ("%s: '%s' is not enabled or suspended", option, text);
    return DFS_VERSIONING_SUSPENDED;
}

static void add_tag (const tool_value_t *value)
{
    request_t *self = value->args;
    char *text = value->text, *equals = strchr (text, '=');

    if (!equals || equals == text)
        tool_usage ("--tag: '%s' does not have the form KEY=VALUE", text);
    *equals = 0;
    ARRAY_GROW (self->rule.tags, self->tags_cap, self->rule.n_tags);
    self->rule.tags[self->rule.n_tags++] = (dfs_tag_t){text, equals + 1};
}

static void parse_period (const tool_value_t *value)
{
    dfs_bucket_t *settings = &((request_t *)value->args)->settings;
    const uint32_t days = (uint32_t)parse_days (value->option, value->text);
    const bool years = value->text[strlen (value->text) - 1] == 'y' && days % 365 == 0;

    settings->default_days = years ? 0 : days;
    settings->default_years = years ? days / 365 : 0;
}

const tool_option_t bucket_set_options[] = {
    {0, "versioning", "enabled|suspended",
     "keep a version of each file that is replaced or deleted, or stop doing so",
     TOOL_PARSED (request_t, settings.versioning, parse_versioning)},
    {0, "object-lock", NULL,
     "allow locks on versions, and enable versioning; this cannot be undone",
     TOOL_FLAG (request_t, settings.object_lock)},
    {0, "retention", "KIND",
     "lock each new version in the mode governance or compliance; none ends that",
     TOOL_PARSED (request_t, settings.default_mode, lock_parse_mode),
     TOOL_ALSO (request_t, has_mode)},
    {0, "for", "DAYS", "set the duration of --retention, such as 30d or 2y",
     TOOL_CALL (request_t, parse_period)},
    {0, "split-links", NULL, SPLIT_HELP,
     TOOL_BITS (request_t, fields, DFS_BUCKET_SPLIT_LINKS)},
    {0},
};

const tool_option_t bucket_rule_options[] = {
    {0, "prefix", "TEXT", "match only keys that begin with TEXT",
     TOOL_TEXT (request_t, rule.prefix), .once = true},
    {0, "tag", "KEY=VALUE", "match only objects with this S3 tag; repeatable",
     TOOL_CALL (request_t, add_tag)},
    {0, "larger-than", "SIZE", "match only objects that are larger than SIZE",
     TOOL_SIZE (request_t, rule.size_above, 0, UINT64_MAX),
     TOOL_ALSO (request_t, rule.has_size_above)},
    {0, "smaller-than", "SIZE", "match only objects that are smaller than SIZE",
     TOOL_SIZE (request_t, rule.size_below, 1, UINT64_MAX)},
    {0, "expire-after", "DAYS", "delete current files of this age",
     TOOL_PARSED (request_t, rule.expire_days, parse_days)},
    {0, "expire-on", "DATE", "delete current files from the start of DATE in UTC",
     TOOL_PARSED (request_t, rule.expire_date_ns, lock_parse_date)},
    {0, "expire-markers", NULL, "delete markers that hide no version",
     TOOL_FLAG (request_t, rule.expire_markers)},
    {0, "noncurrent-after", "DAYS",
     "delete a version this long after it was replaced or deleted",
     TOOL_PARSED (request_t, rule.noncurrent_days, parse_days)},
    {0, "keep-noncurrent", "N",
     "exempt the N newest noncurrent versions from --noncurrent-after",
     TOOL_NUMBER (request_t, rule.keep_noncurrent, 1, 100)},
    {0, "abort-uploads-after", "DAYS", "abort multipart uploads of this age",
     TOOL_PARSED (request_t, rule.abort_upload_days, parse_days)},
    {0, "dry-run", NULL,
     "list the files and versions that would expire at once, and change nothing",
     TOOL_FLAG (request_t, dry_run)},
    {0, "split-links", NULL, SPLIT_HELP,
     TOOL_BITS (request_t, fields, DFS_BUCKET_SPLIT_LINKS)},
    {0},
};

/* --- output --- */

static void print_text (const char *before, const char *text)
{
    char *shown = tool_shown (text ? text : "");

    printf ("%s%s", before, shown);
    free (shown);
}

/* Prints a rule as the options that create it. */
static void print_rule (const dfs_rule_t *rule)
{
    char date[64];

    print_text ("  rule         ", rule->id);
    printf ("%s:", rule->disabled ? " (disabled)" : "");
    if (rule->prefix && *rule->prefix)
        print_text (" --prefix ", rule->prefix);
    for (size_t i = 0; i < rule->n_tags; i++) {
        print_text (" --tag ", rule->tags[i].key);
        print_text ("=", rule->tags[i].value);
    }
    if (rule->has_size_above)
        printf (" --larger-than %" PRIu64, rule->size_above);
    if (rule->size_below)
        printf (" --smaller-than %" PRIu64, rule->size_below);
    if (rule->expire_days)
        printf (" --expire-after %ud", rule->expire_days);
    if (rule->expire_date_ns)
        printf (" --expire-on %.10s",
                out_time_json (rule->expire_date_ns, date, sizeof date));
    if (rule->expire_markers)
        printf (" --expire-markers");
    if (rule->noncurrent_days)
        printf (" --noncurrent-after %ud", rule->noncurrent_days);
    if (rule->keep_noncurrent)
        printf (" --keep-noncurrent %u", rule->keep_noncurrent);
    if (rule->abort_upload_days)
        printf (" --abort-uploads-after %ud", rule->abort_upload_days);
    printf ("\n");
}

static void print_notification (const dfs_notification_t *rule)
{
    print_text ("  webhook      ", rule->target);
    for (int bit = 0, n = 0; event_kind_names[bit]; bit++)
        if (rule->kinds >> bit & 1)
            print_text (n++ ? ", " : ": ", event_kind_names[bit]);
    if (*rule->prefix)
        print_text ("; prefix ", rule->prefix);
    if (*rule->suffix)
        print_text ("; suffix ", rule->suffix);
    printf ("\n");
}

static void print_bucket (const bucket_path_t *at)
{
    const dfs_bucket_t *settings = &at->settings;
    char size[32];

    print_text ("", at->bucket);
    printf (":\n  versioning   %s\n  object lock  %s\n",
            versioning_names[settings->versioning],
            settings->object_lock ? "enabled" : "off");
    if (settings->default_mode != DFS_RETENTION_NONE)
        printf ("  retention    %s for %u%c\n",
                retention_mode_names[settings->default_mode],
                settings->default_days + settings->default_years,
                settings->default_years ? 'y' : 'd');
    if (settings->versioning != DFS_VERSIONING_OFF)
        printf ("  noncurrent   %" PRIu64 " version%s, %s\n", at->usage.versions,
                at->usage.versions == 1 ? "" : "s",
                units_format_size (size, sizeof size, at->usage.version_bytes));
    for (size_t i = 0; i < settings->n_rules; i++)
        print_rule (&settings->rules[i]);
    for (size_t i = 0; i < settings->n_notifications; i++)
        print_notification (&settings->notifications[i]);
    if (settings->labeling)
        printf ("  The brokers are still applying the settings to existing files.\n");
}

/* Reads the settings that apply at the existing PATH. A directory outside of every
 * bucket has the defaults. */
static int load (dfs_t *dfs, const char *path, bucket_path_t *at, dfs_error_t *err)
{
    dfs_attr_t attr;
    int rc = dfs_at_stat (dfs, (dfs_at_t){0, path}, true, &attr, err);

    *at = (bucket_path_t){0};
    if (rc == 0 && (rc = bucket_find (dfs, path, at, err)) == 0)
        at->bucket = memory_strdup (path);
    return rc < 0 ? rc : 0;
}

static int show (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    bucket_path_t at;
    const int rc = load (dfs, path, &at, err);

    if (rc == 0 && tool_common.json)
        out_json (bucket_json (&at));
    else if (rc == 0)
        print_bucket (&at);
    bucket_path_clear (&at);
    return rc;
}

/* --- the preview of rules --- */

typedef struct expiring {
    const char *bucket;
    uint64_t hidden, deleted, bytes;
} expiring_t;

static void print_fate (const char *key, const char *id, uint64_t size,
                        enum rules_fate fate, void *arg)
{
    expiring_t *sums = arg;
    char *path = bucket_key_path (sums->bucket, "/", key),
         *name = bucket_version_name (path, id);

    preview_line (fate == FATE_HIDDEN ? "hide" : "delete", name);
    sums->hidden += fate == FATE_HIDDEN;
    sums->deleted += fate == FATE_DELETED;
    sums->bytes += fate == FATE_DELETED ? size : 0;
    free (name);
    free (path);
}

static int preview_rules (dfs_t *dfs, const char *path, const dfs_bucket_t *settings,
                          dfs_error_t *err)
{
    expiring_t sums = {.bucket = path};
    dfs_usage_t usage;
    uint64_t now;
    char size[32];

    if (dfs_confirmed_time (dfs, &now, err) < 0 ||
        dfs_usage (dfs, (dfs_at_t){0, path}, &usage, err) < 0)
        return err->code;
    const int64_t examined =
        bucket_forecast (dfs, path, settings, now, print_fate, &sums, err);
    if (examined < 0)
        return (int)examined;
    const uint64_t total = usage.files + usage.versions;
    const uint64_t skipped =
        total > (uint64_t)examined ? total - (uint64_t)examined : 0;
    if (skipped)
        tool_error (path,
                    "warning: the preview omits %" PRIu64
                    " of the files and versions, such as those in private directories",
                    skipped);
    if (tool_common.json)
        out_json (json_pack (
            "{s:o, s:o, s:o, s:o, s:o}", "path", out_text (path), "deleted",
            out_number (sums.deleted), "bytes", out_number (sums.bytes), "hidden",
            out_number (sums.hidden), "skipped", out_number (skipped)));
    else
        tool_say ("the rules would now delete %" PRIu64
                  " version%s (%s), and hide %" PRIu64 " behind delete markers\n",
                  sums.deleted, sums.deleted == 1 ? "" : "s",
                  units_format_size (size, sizeof size, sums.bytes), sums.hidden);
    return 0;
}

/* --- changes --- */

static int report_link (const char *rel, void *arg)
{
    char *path = path_join (arg, rel);

    tool_error (path, "is a hard link");
    free (path);
    return 0;
}

static int store (dfs_t *dfs, char *path, const dfs_bucket_t *settings, int fields,
                  dfs_error_t *err)
{
    const int rc = dfs_bucket_set (dfs, path, settings, fields, err);

    if (rc == DFS_EXDEV && dfs_bucket_links (dfs, path, report_link, path, NULL) == 0)
        fail (err, rc,
              "nothing was changed, because the directory contains hard links; "
              "--split-links turns each of them into a separate file");
    return rc;
}

static int set (dfs_t *dfs, char *path, request_t *self, const dfs_bucket_t *old,
                dfs_error_t *err)
{
    dfs_bucket_t *settings = &self->settings;

    if (self->has_mode && !settings->object_lock && !old->object_lock)
        return fail (
            err, DFS_EINVAL,
            "--retention needs object lock: add --object-lock, which cannot be "
            "undone");
    if (settings->object_lock && !(self->fields & DFS_BUCKET_VERSIONING)) {
        settings->versioning = DFS_VERSIONING_ENABLED;
        self->fields |= DFS_BUCKET_VERSIONING;
    }
    /* Repeating --object-lock must keep the default retention. */
    if (self->has_mode || (settings->object_lock && !old->object_lock)) {
        settings->object_lock = true;
        self->fields |= DFS_BUCKET_OBJECT_LOCK;
    }
    return store (dfs, path, settings, self->fields, err);
}

/* Replaces the rule of the request with RULE, or removes it if RULE is NULL. */
static int change_rule (dfs_t *dfs, char *path, const request_t *self,
                        const dfs_rule_t *rule, const dfs_bucket_t *old,
                        dfs_error_t *err)
{
    dfs_bucket_t settings = {
        .version = old->version,
        .versioning = old->versioning,
        .rules = memory_zalloc ((old->n_rules + 1) * sizeof *settings.rules)};

    for (size_t i = 0; i < old->n_rules; i++)
        if (!old->rules[i].id || strcmp (old->rules[i].id, self->rule.id) != 0)
            settings.rules[settings.n_rules++] = old->rules[i];
    if (rule)
        settings.rules[settings.n_rules++] = *rule;
    const int fields = self->fields | DFS_BUCKET_RULES | DFS_BUCKET_IF_VERSION;
    const int rc = !rule && settings.n_rules == old->n_rules
                       ? fail (err, DFS_ENOENT, "the bucket has no such rule")
                   : self->dry_run ? preview_rules (dfs, path, &settings, err)
                                   : store (dfs, path, &settings, fields, err);
    free (settings.rules);
    return rc;
}

enum action { SHOW, SET, ADD_RULE, REMOVE_RULE };

static int change (dfs_t *dfs, char *path, request_t *self, enum action action,
                   dfs_error_t *err)
{
    bucket_path_t old;
    int rc = load (dfs, path, &old, err);

    if (rc == 0 && strcmp (old.bucket, path) != 0)
        rc = fail (err, DFS_EINVAL,
                   "is inside the bucket %.300s, which has the settings", old.bucket);
    if (rc == 0 && action == SET)
        rc = set (dfs, path, self, &old.settings, err);
    else if (rc == 0)
        rc = change_rule (dfs, path, self, action == ADD_RULE ? &self->rule : NULL,
                          &old.settings, err);
    bucket_path_clear (&old);
    return rc;
}

static int run (tool_call_t *call, enum action action)
{
    request_t request = *TOOL_ARGS (call, request_t);
    const bool changes = action != SHOW;
    dfs_error_t err = {0};
    char *path = path_remote (call->operands[0]);
    dfs_t *dfs = tool_cluster (call);
    int rc;
    request.rule.id = call->operands[1];
    do /* each repetition follows the success of another change */
        rc = changes ? change (dfs, path, &request, action, &err) : 0;
    while (rc == DFS_ECONFLICT && error_reason (&err) == REASON_BUCKET_CHANGED);
    if (rc == 0 && !request.dry_run &&
        (!changes || tool_common.json || !tool_common.quiet))
        rc = show (dfs, path, &err);
    const int status = rc < 0 ? tool_fail (path, &err) : 0;
    free (request.rule.tags);
    free (path);
    return status;
}

int verb_bucket_show (tool_call_t *call)
{
    return run (call, SHOW);
}

int verb_bucket_set (tool_call_t *call)
{
    request_t *self = TOOL_ARGS (call, request_t);
    const dfs_bucket_t *settings = &self->settings;

    if (settings->versioning != DFS_VERSIONING_OFF)
        self->fields |= DFS_BUCKET_VERSIONING;
    if ((settings->default_mode != DFS_RETENTION_NONE) !=
        (settings->default_days || settings->default_years))
        tool_usage ("--for and '--retention governance|compliance' need each other");
    if (!(self->fields & DFS_BUCKET_VERSIONING) && !settings->object_lock &&
        !self->has_mode)
        tool_usage ("give --versioning, --object-lock or --retention");
    return run (call, SET);
}

int verb_bucket_rule_add (tool_call_t *call)
{
    const dfs_rule_t *rule = &TOOL_ARGS (call, request_t)->rule;

    if (rule->keep_noncurrent && !rule->noncurrent_days)
        tool_usage ("--keep-noncurrent needs --noncurrent-after");
    if (!rule->expire_days && !rule->expire_date_ns && !rule->expire_markers &&
        !rule->noncurrent_days && !rule->abort_upload_days)
        tool_usage ("give --expire-after, --expire-on, --expire-markers, "
                    "--noncurrent-after or --abort-uploads-after");
    return run (call, ADD_RULE);
}

int verb_bucket_rule_remove (tool_call_t *call)
{
    return run (call, REMOVE_RULE);
}
