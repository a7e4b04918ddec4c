/* SPDX-License-Identifier: MPL-2.0 */
/* Parses the options of "dfs-client sync". */
#include <getopt.h>

#include "client/cli/remote/copy_remote.h"
#include "client/cli/sync/sync.h"
#include "client/cli/verbs.h"
#include "common/units.h"

/* An upload expires if its chunks are too far apart. */
#define BANDWIDTH_MIN (64 * KIB)

enum {
    KEY_DELETE = 256,
    KEY_DELETE_MAX,
    KEY_EXCLUDE,
    KEY_EXCLUDE_FROM,
    KEY_INCLUDE,
    KEY_BANDWIDTH,
    KEY_MODIFY_WINDOW,
    KEY_FSYNC,
    KEY_DELETE_EXCLUDED,
    KEY_INCLUDE_FROM,
    KEY_SIZE_ONLY,
    KEY_EXISTING,
    KEY_IGNORE_EXISTING,
    KEY_NO_OWNER,
    KEY_NO_GROUP,
    KEY_NO_ACLS,
    KEY_NO_XATTRS,
    KEY_INFO,
    KEY_IGNORED,
};

const tool_option_t sync_options[] = {
    {'a', "archive", NULL,
     "also copy owners, groups, ACLs, extended attributes, hard links, special files "
     "and small holes; warn about those that cannot be kept"},
    {'o', "owner", NULL, "copy numeric owners, or fail"},
    {'g', "group", NULL, "copy numeric groups, or fail"},
    {'A', "acls", NULL, "copy POSIX ACLs, or fail"},
    {'X', "xattrs", NULL, "copy extended attributes, or fail"},
    {'H', "hard-links", NULL, "copy hard links, or fail"},
    {'D', "specials", NULL, "copy FIFOs, sockets and devices, or fail"},
    {'S', "sparse", NULL, "also keep the holes that are smaller than a chunk"},
    {KEY_NO_OWNER, "no-owner", NULL, "omit owners from a preceding -a"},
    {KEY_NO_GROUP, "no-group", NULL, "omit groups from a preceding -a"},
    {KEY_NO_ACLS, "no-acls", NULL, "omit ACLs from a preceding -a"},
    {KEY_NO_XATTRS, "no-xattrs", NULL, "omit extended attributes from a preceding -a"},
    {'n', "dry-run", NULL, "list the changes without making them"},
    {'c', "checksum", NULL, "compare the content of files instead of their times"},
    {KEY_SIZE_ONLY, "size-only", NULL, "compare only the sizes of files"},
    {'I', "ignore-times", NULL, "copy every file, even if its size and time are equal"},
    {'u', "update", NULL, "skip the files that are newer in DEST"},
    {KEY_EXISTING, "existing", NULL, "skip the entries that DEST does not have"},
    {KEY_IGNORE_EXISTING, "ignore-existing", NULL,
     "skip the files that DEST already has"},
    {'x', "one-file-system", NULL,
     "neither upload nor delete the contents of local mount points"},
    {KEY_DELETE, "delete", NULL, "delete the entries in DEST that SRC does not have"},
    {KEY_DELETE_EXCLUDED, "delete-excluded", NULL,
     "work like --delete, and also delete the excluded entries in DEST"},
    {KEY_DELETE_MAX, "delete-max", "N", COPY_DELETE_MAX_HELP},
    {KEY_EXCLUDE, "exclude", "PATTERN",
     "neither copy nor delete the entries that match PATTERN"},
    {KEY_EXCLUDE_FROM, "exclude-from", "FILE",
     "read exclude patterns from FILE, or from standard input if FILE is '-'"},
    {KEY_INCLUDE, "include", "PATTERN",
     "exempt the entries that match PATTERN from later excludes"},
    {KEY_INCLUDE_FROM, "include-from", "FILE", "read include patterns from FILE"},
    {KEY_BANDWIDTH, "bandwidth", "SIZE",
     "transfer at most SIZE per second (at least 64KiB, or 0 for no limit)"},
    {KEY_MODIFY_WINDOW, "modify-window", "TIME",
     "treat times as equal if they differ by at most TIME; a plain number means "
     "seconds"},
    {KEY_FSYNC, "fsync", NULL, "flush each downloaded file to disk before renaming it"},
    {TOOL_AT, "at", "WHEN", TOOL_AT_HELP},
    /* These are rsync's names for options above, and for --verbose. */
    {KEY_DELETE, "delete-after", NULL, NULL},
    {KEY_DELETE, "delete-delay", NULL, NULL},
    {KEY_DELETE, "delete-during", NULL, NULL},
    {KEY_DELETE_MAX, "max-delete", "N", NULL},
    {'i', "itemize-changes", NULL, NULL},
    /* Users of rsync type these out of habit. They change nothing. */
    {'h', "human-readable", NULL, NULL},
    {'r', "recursive", NULL, NULL},
    {'l', "links", NULL, NULL},
    {'p', "perms", NULL, NULL},
    {'t', "times", NULL, NULL},
    {'z', "compress", NULL, NULL},
    {'W', "whole-file", NULL, NULL},
    {'P', "progress", NULL, NULL},
    {KEY_IGNORED, "partial", NULL, NULL},
    {KEY_IGNORED, "stats", NULL, NULL},
    {KEY_IGNORED, "numeric-ids", NULL, NULL},
    {KEY_INFO, "info", "FLAGS", NULL},
    {0, NULL, NULL, NULL},
};

static uint64_t parse_bandwidth (const char *text)
{
    uint64_t rate = tool_size ("--bandwidth", text);

    if (rate > 0 && rate < BANDWIDTH_MIN)
        tool_usage ("--bandwidth must be at least 64KiB, or 0 for no limit");
    return rate;
}

static void set_property (sync_t *self, int key)
{
    static const struct {
        unsigned property;
        int on, off;
    } keys[] = {
        {KEEP_OWNER, 'o', KEY_NO_OWNER},
        {KEEP_GROUP, 'g', KEY_NO_GROUP},
        {KEEP_ACLS, 'A', KEY_NO_ACLS},
        {KEEP_XATTRS, 'X', KEY_NO_XATTRS},
        {KEEP_LINKS, 'H', 0},
        {KEEP_SPECIALS, 'D', 0},
        {KEEP_HOLES, 'S', 0},
    };

    if (key == 'a')
        self->requested = KEEP_ALL;
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        if (key == keys[i].on) {
            self->requested |= keys[i].property;
            self->required |= keys[i].property;
        } else if (key == keys[i].off) {
            self->requested &= ~keys[i].property;
            self->required &= ~keys[i].property;
        }
}

static void set_selection (sync_t *self, int key)
{
    self->checksum |= key == 'c';
    self->size_only |= key == KEY_SIZE_ONLY;
    self->ignore_times |= key == 'I';
    self->keep_newer |= key == 'u';
    self->only_existing |= key == KEY_EXISTING;
    self->only_new |= key == KEY_IGNORE_EXISTING;
    self->one_file_system |= key == 'x';
    self->delete_excluded |= key == KEY_DELETE_EXCLUDED;
    self->delete_extra |= key == KEY_DELETE || key == KEY_DELETE_EXCLUDED;
}

static void set_option (sync_t *self, int key, const char *value)
{
    dfs_error_t err = {0};

    switch (key) {
    case 'i':
        tool_common.verbose = true;
        break;
    case 'n':
        self->dry_run = true;
        break;
    case KEY_DELETE_MAX:
        self->delete_max = tool_number ("--delete-max", value, UINT64_MAX);
        if (self->delete_max == 0)
            tool_usage (
                "--delete-max must be at least 1; to delete nothing, omit --delete");
        break;
    case KEY_EXCLUDE:
    case KEY_INCLUDE:
        filter_add (&self->filter, value, key == KEY_INCLUDE);
        break;
    case KEY_EXCLUDE_FROM:
    case KEY_INCLUDE_FROM:
        if (filter_load (&self->filter, value, key == KEY_INCLUDE_FROM, &err) < 0)
            tool_usage ("--%s-from: %s",
                        key == KEY_INCLUDE_FROM ? "include" : "exclude", err.text);
        break;
    case KEY_BANDWIDTH:
        self->bandwidth = parse_bandwidth (value);
        break;
    case KEY_MODIFY_WINDOW:
        self->modify_window_ns =
            tool_duration ("--modify-window", value, SEC, UINT32_MAX);
        break;
    case KEY_FSYNC:
        self->fsync = true;
        break;
    default:
        break;
    }
}

void sync_parse_options (sync_t *self, int argc, char **argv)
{
    const char *value;
    bool help = false;

    for (int key; (key = tool_next (argc, argv, &value)) != -1;) {
        help |= key == 'h';
        set_property (self, key);
        set_selection (self, key);
        set_option (self, key, value);
    }
    if (help && optind == argc) /* with operands, -h is the option of rsync */
        tool_help ();
    if (self->checksum + self->size_only + self->ignore_times > 1)
        tool_usage ("use only one of --checksum, --size-only and --ignore-times");
}
