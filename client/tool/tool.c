/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/tool/output.h"
#include "client/tool/progress.h"
#include "client/tool/command/command.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/path.h"

#define STARTED 256 /* calls under way or waiting */

tool_common_t tool_common;
static tool_choice_t choice;
static int verb_argc; /* the arguments of the command, starting with its name */
static char **verb_argv;
static tool_scan_t scan; /* of a command with subcommands */

/* --- usage --- */

void tool_help (void)
{
    tool_print_help (&choice);
    exit (0);
}

void tool_usage (const char *fmt, ...)
{
    va_list ap;
    va_start (ap, fmt);
    fprintf (stderr, "%s: ", choice.info->name);
    if (choice.verb)
        fprintf (stderr, "%s: ", choice.verb->name);
    vfprintf (stderr, fmt, ap);
    fputc ('\n', stderr);
    va_end (ap);
    tool_print_usage (stderr, &choice);
    fputs ("Try '", stderr);
    tool_print_name (stderr, &choice);
    fputs (" --help'.\n", stderr);
    exit (TOOL_EXIT_USAGE);
}

/* --- options --- */

/* Handles what every verb takes; false for the verb's own. */
static bool common_option (int key)
{
    switch (key) {
    case 'q':
        tool_common.quiet = true;
        return true;
    case 'v':
        tool_common.verbose = true;
        return true;
    case 'h':
    case TOOL_HELP:
        tool_help ();
    case TOOL_VERSION:
        printf ("%s %s\n", choice.info->name, dfs_version ());
        exit (0);
    case TOOL_CONFIG:
        tool_common.config = optarg;
        return true;
    case TOOL_USER:
        if (!*optarg)
            tool_usage ("--user: the user name is empty");
        tool_common.user = optarg;
        return true;
    case TOOL_TIMEOUT:
        tool_common.timeout_ms = tool_timeout ("--timeout", optarg, 1000000);
        return true;
    case TOOL_TRACE:
        tool_common.trace = true;
        return true;
    case TOOL_JSON:
        tool_common.json = true;
        return true;
    default:
        return false;
    }
}

/* Finds the subcommand before the options are handled, so that --help and usage errors
 * refer to it. */
static void choose_subcommand (void)
{
    scan = tool_scan (&choice, verb_argc, verb_argv);
    choice.sub =
        tool_find_sub (choice.verb, scan.argv + scan.first, verb_argc - scan.first);
}

static int next_option (int argc, char **argv, const char **value)
{
    tool_getopt_t t;
    tool_getopt_init (&t, &choice);
    opterr = 0;
    for (;;) {
        int at = optind ? optind : 1, index = -1;
        int key = getopt_long (argc, argv, t.shorts, t.longs, &index);
        if (key == '?' && optopt && optopt < 128 && argv[at][1] != '-')
            tool_usage ("unknown option '-%c'", optopt);
        if (key == '?') {
            const char *word = argv[optind > at ? optind - 1 : at];
            tool_usage ("%s option '%s'%s",
                        tool_is_ambiguous (&t, word) ? "ambiguous" : "unknown", word,
                        tool_suggest_option (&choice, word));
        }
        if (key == ':')
            tool_usage ("option '%s' needs an argument", argv[optind - 1]);
        if (index >= 0)
            optarg = tool_alias_value (&choice, t.names[index], optarg);
        if (key >= 0 && !tool_is_own (choice.verb, key) && common_option (key))
            continue;
        if (value)
            *value = optarg;
        return key;
    }
}

int tool_next (int argc, char **argv, const char **value)
{
    int key;

    assert (choice.verb);
    while ((key = next_option (argc, argv, value)) == TOOL_STALE || key == TOOL_AT)
        if (key == TOOL_STALE)
            tool_common.stale = true;
        else
            tool_common.at = optarg;
    return key;
}

void tool_check (int argc, char **argv)
{
    tool_check_words (&choice, argv + optind, argc - optind);
    for (size_t i = 0; i < scan.n_given; i++)
        tool_check_option (&choice, scan.given[i]);
}

void tool_operands (int argc, int min, int max)
{
    int n = argc - optind;
    if (n < min)
        tool_usage ("missing operand");
    if (n > max)
        tool_usage ("too many operands");
}

uint64_t tool_size (const char *option, const char *text)
{
    dfs_error_t err;
    uint64_t size = 0;
    if (units_parse_size (text, &size, &err) < 0)
        tool_usage ("%s: %s", option, err.text);
    return size;
}

uint64_t tool_number (const char *option, const char *text, uint64_t max)
{
    char *end;
    errno = 0;
    unsigned long long number = strtoull (text, &end, 10);
    if (*text < '0' || *text > '9' || *end)
        tool_usage ("%s: '%s' is not a number", option, text);
    if (errno || number > max)
        tool_usage ("%s: '%s' exceeds the maximum of %" PRIu64, option, text, max);
    return number;
}

uint64_t tool_duration (const char *option, const char *text, uint64_t unit,
                        uint64_t max)
{
    dfs_error_t err;
    uint64_t ns = 0;
    char limit[32];

    if (*text && !text[strspn (text, "0123456789")])
        return tool_number (option, text, max) * unit;
    if (units_parse_duration (text, &ns, &err) < 0)
        tool_usage ("%s: %s", option, err.text);
    if (ns > max * unit)
        tool_usage ("%s: '%s' exceeds the maximum of %s", option, text,
                    units_format_duration (limit, sizeof limit, max * unit));
    return ns;
}

uint32_t tool_timeout (const char *option, const char *text, uint32_t max_seconds)
{
    return (uint32_t)((tool_duration (option, text, SEC, max_seconds) + MS - 1) / MS);
}

static int run_verb (void)
{
    optind = 0; /* starts over, with the verb as argv[0] */
    int status = choice.verb->run (verb_argc, verb_argv);
    if (fflush (stdout) || ferror (stdout)) {
        tool_error (NULL, "cannot write to standard output: %s", strerror (errno));
        tool_worst (&status, TOOL_EXIT_FAILED);
    }
    return status;
}

int tool_main (const tool_info_t *own, int argc, char **argv)
{
    io_standard ();
    choice.info = own;
    if (next_option (argc, argv, NULL) != -1)
        tool_usage ("invalid option");
    if (optind >= argc)
        tool_usage ("missing command");
    const bool help = strcmp (argv[optind], "help") == 0;
    verb_argc = argc - optind - help;
    verb_argv = argv + optind + help;
    if (verb_argc > 0) {
        tool_resolve_alias (own, &verb_argc, &verb_argv);
        if (!strchr (*verb_argv, ' '))
            choice.verb = tool_find_verb (own, *verb_argv);
    }
    if (choice.verb && choice.verb->subcommands)
        choose_subcommand ();
    if (help) {
        tool_print_help (&choice);
        return 0;
    }
    if (!choice.verb)
        tool_usage ("unknown command '%s'%s", *verb_argv,
                    tool_suggest_command (&choice, *verb_argv));
    return run_verb ();
}

const tool_info_t *tool_program (void)
{
    return choice.info;
}

void tool_instead (const dfs_error_t *err)
{
    static bool tried;
    bool found = choice.verb && choice.info->instead && !tried &&
                 choice.info->instead (choice.verb->name, verb_argv + optind,
                                       verb_argc - optind, err);

    tried = true;
    if (found)
        exit (run_verb ());
}

/* --- messages --- */

void tool_start (dfs_t *dfs, dfs_call_f *call, void *arg, dfs_done_f *done)
{
    dfs_error_t err;

    while (dfs_poll (dfs, 0) >= STARTED)
        dfs_poll (dfs, -1);
    if (!dfs_start (dfs, call, arg, done, &err))
        done (arg, err.code, &err);
}

void tool_finish (dfs_t *dfs)
{
    while (dfs_poll (dfs, -1) > 0)
        ;
}

char *tool_shown (const char *path)
{
    size_t len = strlen (path), cap = 4 * len + 1;
    char *out = malloc (cap);
    assert (out);
    return path_escape (path, len, out, cap);
}

char *tool_quoted (const char *text)
{
    size_t plain = strspn (text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                 "0123456789/._-+,:@%");
    char *out = malloc (4 * strlen (text) + 3), *to = out;
    assert (out);
    if (*text && !text[plain])
        return strcpy (out, text);
    *to++ = '\'';
    for (; *text; text++)
        if (*text == '\'')
            to = stpcpy (to, "'\\''");
        else
            *to++ = *text;
    strcpy (to, "'");
    return out;
}

void tool_error (const char *path, const char *fmt, ...)
{
    va_list ap;
    va_start (ap, fmt);
    progress_clear ();
    fflush (stdout);
    fprintf (stderr, "%s: ", choice.info->name);
    if (choice.verb)
        fprintf (stderr, "%s: ", choice.verb->name);
    if (path) {
        char *shown = tool_shown (path);
        fprintf (stderr, "%s: ", shown);
        free (shown);
    }
    vfprintf (stderr, fmt, ap);
    fputc ('\n', stderr);
    va_end (ap);
}

bool tool_names (const dfs_error_t *err, const char *path)
{
    size_t len = path ? strlen (path) : 0;
    return len && strncmp (err->text, path, len) == 0 && err->text[len] == ':';
}

int tool_fail (const char *path, const dfs_error_t *err)
{
    const char *text = *err->text ? err->text : dfs_error_text (err->code);
    /* The library names the path first as well: once is enough. */
    if (tool_names (err, path)) {
        text += strlen (path) + 1;
        if (*text == ' ')
            text++;
        else { /* a line follows */
            text = err->text;
            path = NULL;
        }
    }
    tool_error (path, "%s", text);
    return dfs_error_status (err->code);
}

void tool_say (const char *fmt, ...)
{
    if (tool_common.quiet)
        return;
    va_list ap;
    va_start (ap, fmt);
    vfprintf (tool_common.json ? stderr : stdout, fmt, ap);
    va_end (ap);
}

void tool_worst (int *status, int new_status)
{
    if (*status == 0)
        *status = new_status;
}
