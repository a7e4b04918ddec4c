/* SPDX-License-Identifier: MPL-2.0 */
/* Parses the options of "dfs-client sync". */
#include "client/cli/remote/copy_remote.h"
#include "client/cli/sync/sync.h"
#include "client/cli/verbs.h"
#include "common/units.h"

/* An upload expires if its chunks are too far apart. */
#define BANDWIDTH_MIN (64 * KIB)

static uint64_t parse_bandwidth (const char *option, const char *text)
{
    uint64_t rate = tool_size (option, text);

    if (rate > 0 && rate < BANDWIDTH_MIN)
        tool_usage ("%s must be at least 64KiB, or 0 for no limit", option);
    return rate;
}

static void keep (const tool_value_t *value)
{
    sync_t *self = value->args;

    self->tree.requested |= (unsigned)value->constant;
    self->tree.required |= (unsigned)value->constant;
}

static void omit (const tool_value_t *value)
{
    sync_t *self = value->args;

    self->tree.requested &= ~(unsigned)value->constant;
    self->tree.required &= ~(unsigned)value->constant;
}

/* In the next two functions, the constant is true if the patterns include files. */
static void add_pattern (const tool_value_t *value)
{
    filter_add (&((sync_t *)value->args)->filter, value->text, value->constant);
}

static void load_patterns (const tool_value_t *value)
{
    sync_t *self = value->args;
    dfs_error_t err = {0};

    if (filter_load (&self->filter, value->text, value->constant, &err) < 0)
        tool_usage ("%s: %s", value->option, err.text);
}

#define DELETE_MAX                                                                     \
    TOOL_NUMBER (sync_t, delete_max, 1, UINT64_MAX),                                   \
        .hint = "to delete nothing, omit --delete"

const tool_option_t sync_options[] = {
    {'a', "archive", NULL,
     "also copy owners, groups, ACLs, extended attributes, hard links, special files "
     "and small holes; warn about those that cannot be kept",
     TOOL_SET (sync_t, tree.requested, KEEP_FOR_ARCHIVE)},
    {'o', "owner", NULL, "copy numeric owners, or fail", TOOL_CALL (sync_t, keep),
     .constant = KEEP_OWNER},
    {'g', "group", NULL, "copy numeric groups, or fail", TOOL_CALL (sync_t, keep),
     .constant = KEEP_GROUP},
    {'A', "acls", NULL, "copy POSIX ACLs, or fail", TOOL_CALL (sync_t, keep),
     .constant = KEEP_ACLS},
    {'X', "xattrs", NULL, "copy extended attributes, or fail", TOOL_CALL (sync_t, keep),
     .constant = KEEP_XATTRS},
    {'H', "hard-links", NULL, "copy hard links, or fail", TOOL_CALL (sync_t, keep),
     .constant = KEEP_LINKS},
    {'D', "specials", NULL, "copy FIFOs, sockets and devices, or fail",
     TOOL_CALL (sync_t, keep), .constant = KEEP_SPECIALS},
    {'S', "sparse", NULL, "also keep the holes that are smaller than a chunk",
     TOOL_CALL (sync_t, keep), .constant = KEEP_HOLES},
    {0, "no-owner", NULL, "omit owners from a preceding -a", TOOL_CALL (sync_t, omit),
     .constant = KEEP_OWNER},
    {0, "no-group", NULL, "omit groups from a preceding -a", TOOL_CALL (sync_t, omit),
     .constant = KEEP_GROUP},
    {0, "no-acls", NULL, "omit ACLs from a preceding -a", TOOL_CALL (sync_t, omit),
     .constant = KEEP_ACLS},
    {0, "no-xattrs", NULL, "omit extended attributes from a preceding -a",
     TOOL_CALL (sync_t, omit), .constant = KEEP_XATTRS},
    {'n', "dry-run", NULL, "list the changes without making them",
     TOOL_FLAG (sync_t, tree.dry_run)},
    {'c', "checksum", NULL, "compare the content of files instead of their times",
     TOOL_FLAG (sync_t, tree.checksum)},
    {0, "size-only", NULL, "compare only the sizes of files",
     TOOL_FLAG (sync_t, tree.size_only)},
    {'I', "ignore-times", NULL, "copy every file, even if its size and time are equal",
     TOOL_FLAG (sync_t, tree.ignore_times)},
    {'u', "update", NULL, "skip the files that are newer in DEST",
     TOOL_FLAG (sync_t, tree.keep_newer)},
    {0, "existing", NULL, "skip the entries that DEST does not have",
     TOOL_FLAG (sync_t, tree.only_existing)},
    {0, "ignore-existing", NULL, "skip the files that DEST already has",
     TOOL_FLAG (sync_t, tree.only_new)},
    {'x', "one-file-system", NULL,
     "neither upload nor delete the contents of local mount points",
     TOOL_FLAG (sync_t, tree.one_file_system)},
    {0, "delete", NULL, "delete the entries in DEST that SRC does not have",
     TOOL_FLAG (sync_t, tree.delete_extra)},
    {0, "delete-excluded", NULL,
     "work like --delete, and also delete the excluded entries in DEST",
     TOOL_FLAG (sync_t, tree.delete_excluded), TOOL_ALSO (sync_t, tree.delete_extra)},
    {0, "delete-max", "N", COPY_DELETE_MAX_HELP, DELETE_MAX},
    {0, "exclude", "PATTERN", "neither copy nor delete the entries that match PATTERN",
     TOOL_CALL (sync_t, add_pattern)},
    {0, "exclude-from", "FILE",
     "read exclude patterns from FILE, or from standard input if FILE is '-'",
     TOOL_CALL (sync_t, load_patterns)},
    {0, "include", "PATTERN",
     "exempt the entries that match PATTERN from later excludes",
     TOOL_CALL (sync_t, add_pattern), .constant = true},
    {0, "include-from", "FILE", "read include patterns from FILE",
     TOOL_CALL (sync_t, load_patterns), .constant = true},
    {0, "bandwidth", "SIZE",
     "transfer at most SIZE per second (at least 64KiB, or 0 for no limit)",
     TOOL_PARSED (sync_t, bandwidth, parse_bandwidth)},
    {0, "modify-window", "TIME",
     "treat times as equal if they differ by at most TIME; a plain number means "
     "seconds",
     TOOL_DURATION (sync_t, tree.modify_window_ns, 0, (UINT32_MAX * SEC)), .unit = SEC},
    {0, "fsync", NULL, "flush each downloaded file to disk before renaming it",
     TOOL_FLAG (sync_t, tree.fsync)},
    {0, "at", "WHEN", TOOL_AT_HELP, TOOL_TEXT (tool_common_t, at)},
    /* These are rsync's names for options above, and for --verbose. */
    {0, "delete-after", NULL, NULL, TOOL_FLAG (sync_t, tree.delete_extra)},
    {0, "delete-delay", NULL, NULL, TOOL_FLAG (sync_t, tree.delete_extra)},
    {0, "delete-during", NULL, NULL, TOOL_FLAG (sync_t, tree.delete_extra)},
    {0, "max-delete", "N", NULL, DELETE_MAX},
    {'i', "itemize-changes", NULL, NULL, TOOL_FLAG (tool_common_t, verbose)},
    /* Users of rsync type these out of habit. They change nothing. */
    {'h', "human-readable", NULL, NULL, TOOL_FLAG (sync_t, help)},
    {'r', "recursive", NULL, NULL, TOOL_IGNORED},
    {'l', "links", NULL, NULL, TOOL_IGNORED},
    {'p', "perms", NULL, NULL, TOOL_IGNORED},
    {'t', "times", NULL, NULL, TOOL_IGNORED},
    {'z', "compress", NULL, NULL, TOOL_IGNORED},
    {'W', "whole-file", NULL, NULL, TOOL_IGNORED},
    {'P', "progress", NULL, NULL, TOOL_IGNORED},
    {0, "partial", NULL, NULL, TOOL_IGNORED},
    {0, "stats", NULL, NULL, TOOL_IGNORED},
    {0, "numeric-ids", NULL, NULL, TOOL_IGNORED},
    {0, "info", "FLAGS", NULL, TOOL_IGNORED},
    {TOOL_DEFAULTS (sync_t, .tree.compare = true)},
};
