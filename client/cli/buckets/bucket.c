/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the subcommands of "bucket", on the main thread. */
#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/buckets/lock_options.h"
#include "client/cli/verbs.h"
#include "client/tool/buckets.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "common/memory.h"
#include "msgs/reason.h"

enum {
    KEY_VERSIONING = 256,
    KEY_OBJECT_LOCK,
    KEY_RETENTION,
    KEY_FOR,
    KEY_SPLIT,
    KEY_PREFIX,
    KEY_TAG,
    KEY_LARGER,
    KEY_SMALLER,
    KEY_EXPIRE_AFTER,
    KEY_EXPIRE_ON,
    KEY_MARKERS,
    KEY_NONCURRENT,
    KEY_KEEP,
    KEY_ABORT
};

#define SPLIT_HELP "turn each hard link in the bucket into a separate file"

const tool_option_t bucket_set_options[] = {
    {KEY_VERSIONING, "versioning", "enabled|suspended",
     "keep a version of each file that is replaced or deleted, or stop doing so"},
    {KEY_OBJECT_LOCK, "object-lock", NULL,
     "allow locks on versions, and enable versioning; this cannot be undone"},
    {KEY_RETENTION, "retention", "KIND",
     "lock each new version in the mode governance or compliance; none ends that"},
    {KEY_FOR, "for", "DAYS", "set the duration of --retention, such as 30d or 2y"},
    {KEY_SPLIT, "split-links", NULL, SPLIT_HELP},
    {0, NULL, NULL, NULL},
};

const tool_option_t bucket_rule_options[] = {
    {KEY_PREFIX, "prefix", "TEXT", "match only keys that begin with TEXT"},
    {KEY_TAG, "tag", "KEY=VALUE", "match only objects with this S3 tag; repeatable"},
    {KEY_LARGER, "larger-than", "SIZE", "match only objects that are larger than SIZE"},
    {KEY_SMALLER, "smaller-than", "SIZE",
     "match only objects that are smaller than SIZE"},
    {KEY_EXPIRE_AFTER, "expire-after", "DAYS", "delete current files of this age"},
    {KEY_EXPIRE_ON, "expire-on", "DATE",
     "delete current files from the start of DATE in UTC"},
    {KEY_MARKERS, "expire-markers", NULL, "delete markers that hide no version"},
    {KEY_NONCURRENT, "noncurrent-after", "DAYS",
     "delete a version this long after it was replaced or deleted"},
    {KEY_KEEP, "keep-noncurrent", "N",
     "exempt the N newest noncurrent versions from --noncurrent-after"},
    {KEY_ABORT, "abort-uploads-after", "DAYS", "abort multipart uploads of this age"},
    {KEY_SPLIT, "split-links", NULL, SPLIT_HELP},
    {0, NULL, NULL, NULL},
};

/* The options of one command. The texts are borrowed from its arguments. */
typedef struct request {
    dfs_bucket_t settings;
    int fields;
    bool has_mode;
    dfs_rule_t rule;
    size_t tags_cap;
} request_t;

/* --- options --- */

static uint32_t parse_days (const char *option, const char *text)
{
    const uint64_t ns = tool_duration (option, text, DAY_NS, DAYS_MAX);

    if (ns == 0 || ns % DAY_NS != 0)
        tool_usage ("%s: '%s' is not a positive number of whole days", option, text);
    return (uint32_t)(ns / DAY_NS);
}

static enum dfs_versioning parse_versioning (const char *text)
{
    if (strcmp (text, "enabled") == 0)
        return DFS_VERSIONING_ENABLED;
    if (strcmp (text, "suspended") != 0)
        tool_usage ("--versioning: '%s' is not enabled or suspended", text);
    return DFS_VERSIONING_SUSPENDED;
}

static void add_tag (request_t *self, char *text)
{
    char *equals = strchr (text, '=');

    if (!equals || equals == text)
        tool_usage ("--tag: '%s' does not have the form KEY=VALUE", text);
    *equals = 0;
    ARRAY_GROW (self->rule.tags, self->tags_cap, self->rule.n_tags);
    self->rule.tags[self->rule.n_tags++] = (dfs_tag_t){text, equals + 1};
}

static uint64_t positive (const char *option, uint64_t value)
{
    if (value == 0)
        tool_usage ("%s must be greater than 0", option);
    return value;
}

static void parse_rule_option (request_t *self, int key, char *value)
{
    dfs_rule_t *rule = &self->rule;

    if (key == KEY_PREFIX)
        rule->prefix = value;
    else if (key == KEY_TAG)
        add_tag (self, value);
    else if (key == KEY_LARGER) {
        rule->has_size_above = true;
        rule->size_above = tool_size ("--larger-than", value);
    } else if (key == KEY_SMALLER)
        rule->size_below =
            positive ("--smaller-than", tool_size ("--smaller-than", value));
    else if (key == KEY_EXPIRE_AFTER)
        rule->expire_days = parse_days ("--expire-after", value);
    else if (key == KEY_EXPIRE_ON)
        rule->expire_date_ns = lock_parse_date ("--expire-on", value);
    else if (key == KEY_MARKERS)
        rule->expire_markers = true;
    else if (key == KEY_NONCURRENT)
        rule->noncurrent_days = parse_days ("--noncurrent-after", value);
    else if (key == KEY_KEEP)
        rule->keep_noncurrent = (uint32_t)positive (
            "--keep-noncurrent", tool_number ("--keep-noncurrent", value, 100));
    else
        rule->abort_upload_days = parse_days ("--abort-uploads-after", value);
}

static void parse_option (request_t *self, int key, const char *value)
{
    dfs_bucket_t *settings = &self->settings;

    if (key == KEY_VERSIONING) {
        settings->versioning = parse_versioning (value);
        self->fields |= DFS_BUCKET_VERSIONING;
    } else if (key == KEY_OBJECT_LOCK)
        settings->object_lock = true;
    else if (key == KEY_RETENTION) {
        settings->default_mode = lock_parse_mode (value);
        self->has_mode = true;
    } else if (key == KEY_FOR) {
        const uint32_t days = parse_days ("--for", value);
        const bool years = value[strlen (value) - 1] == 'y' && days % 365 == 0;
        settings->default_days = years ? 0 : days;
        settings->default_years = years ? days / 365 : 0;
    } else if (key == KEY_SPLIT)
        self->fields |= DFS_BUCKET_SPLIT_LINKS;
    else
        parse_rule_option (self, key, (char *)(uintptr_t)value);
}

static void check_settings (const request_t *self)
{
    const dfs_bucket_t *settings = &self->settings;

    if ((settings->default_mode != DFS_RETENTION_NONE) !=
        (settings->default_days || settings->default_years))
        tool_usage ("--for and '--retention governance|compliance' need each other");
    if (!(self->fields & DFS_BUCKET_VERSIONING) && !settings->object_lock &&
        !self->has_mode)
        tool_usage ("give --versioning, --object-lock or --retention");
}

static void check_rule (const dfs_rule_t *rule)
{
    if (rule->keep_noncurrent && !rule->noncurrent_days)
        tool_usage ("--keep-noncurrent needs --noncurrent-after");
    if (!rule->expire_days && !rule->expire_date_ns && !rule->expire_markers &&
        !rule->noncurrent_days && !rule->abort_upload_days)
        tool_usage ("give --expire-after, --expire-on, --expire-markers, "
                    "--noncurrent-after or --abort-uploads-after");
}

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

/* Replaces the rule ID with RULE, or removes it if RULE is NULL. */
static int change_rule (dfs_t *dfs, char *path, const char *id, const dfs_rule_t *rule,
                        int fields, const dfs_bucket_t *old, dfs_error_t *err)
{
    dfs_bucket_t settings = {
        .version = old->version,
        .rules = memory_zalloc ((old->n_rules + 1) * sizeof *settings.rules)};

    for (size_t i = 0; i < old->n_rules; i++)
        if (!old->rules[i].id || strcmp (old->rules[i].id, id) != 0)
            settings.rules[settings.n_rules++] = old->rules[i];
    if (rule)
        settings.rules[settings.n_rules++] = *rule;
    fields |= DFS_BUCKET_RULES | DFS_BUCKET_IF_VERSION;
    const int rc = !rule && settings.n_rules == old->n_rules
                       ? fail (err, DFS_ENOENT, "the bucket has no such rule")
                       : store (dfs, path, &settings, fields, err);
    free (settings.rules);
    return rc;
}

/* Runs "set", or "rule" with the WORDS that follow it. */
static int change (dfs_t *dfs, char *path, request_t *self, char **words,
                   dfs_error_t *err)
{
    bucket_path_t old;
    int rc = load (dfs, path, &old, err);

    if (rc == 0 && strcmp (old.bucket, path) != 0)
        rc = fail (err, DFS_EINVAL,
                   "is inside the bucket %.300s, which has the settings", old.bucket);
    if (rc == 0 && !words)
        rc = set (dfs, path, self, &old.settings, err);
    else if (rc == 0) {
        self->rule.id = words[2];
        rc = change_rule (dfs, path, words[2],
                          strcmp (words[0], "add") == 0 ? &self->rule : NULL,
                          self->fields, &old.settings, err);
    }
    bucket_path_clear (&old);
    return rc;
}

int verb_bucket (int argc, char **argv)
{
    request_t request = {0};
    dfs_error_t err = {0};
    const char *value;
    int key;

    while ((key = tool_next (argc, argv, &value)) != -1)
        parse_option (&request, key, value);
    tool_check (argc, argv);
    char **words = argv + optind;
    const bool is_rule = strcmp (words[0], "rule") == 0;
    const bool changes = strcmp (words[0], "show") != 0;
    if (is_rule && strcmp (words[1], "add") == 0)
        check_rule (&request.rule);
    else if (changes && !is_rule)
        check_settings (&request);
    char *path = path_remote (words[is_rule ? 2 : 1]);
    dfs_t *dfs = tool_open ();
    int rc;
    do /* each repetition follows the success of another change */
        rc = changes ? change (dfs, path, &request, is_rule ? words + 1 : NULL, &err)
                     : 0;
    while (rc == DFS_ECONFLICT && error_reason (&err) == REASON_BUCKET_CHANGED);
    if (rc == 0 && (!changes || tool_common.json || !tool_common.quiet))
        rc = show (dfs, path, &err);
    const int status = rc < 0 ? tool_fail (path, &err) : 0;
    dfs_close (&dfs);
    free (request.rule.tags);
    free (path);
    return status;
}
