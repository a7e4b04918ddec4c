/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <errno.h>
#include <getopt.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_people.h"
#include "client/tool/output.h"
#include "client/tool/progress.h"
#include "client/tool/command/command.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/path.h"

#define STARTED 256 /* calls under way or waiting */

tool_common_t tool_common;
static tool_choice_t choice;
static tool_call_t parsed;
static char **verb_argv; /* keeps the arguments of a rewritten alias reachable */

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

/* Finds the subcommand before the options are handled, so that --help and usage errors
 * refer to it. */
static void choose_subcommand (int argc, char **argv)
{
    tool_scan_t scan = tool_scan (&choice, argc, argv);

    choice.sub = tool_find_sub (choice.verb, scan.argv + scan.first, argc - scan.first);
    free (scan.argv);
}

/* Applies the options. Returns the first that belongs to another subcommand, or NULL.
 */
static const tool_option_t *read_options (int argc, char **argv)
{
    const tool_option_t *misplaced = NULL;
    tool_getopt_t t;

    tool_getopt_init (&t, &choice);
    optind = opterr = 0;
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
        if (key < 0)
            return misplaced;
        const char *name = key < TOOL_LONG_KEY ? NULL : t.names[key - TOOL_LONG_KEY];
        const tool_option_t *option = tool_accepted_option (&choice, key, name);
        if (option)
            tool_apply (&parsed, option, optarg);
        else if (!misplaced)
            misplaced = tool_sub_option (choice.verb, key, name);
    }
}

void tool_operands (const tool_call_t *call, int min, int max)
{
    if (call->n < min)
        tool_usage ("missing operand");
    if (call->n > max)
        tool_usage ("too many operands");
}

dfs_t *tool_cluster (tool_call_t *call)
{
    if (!call->dfs)
        call->dfs = tool_open ();
    return call->dfs;
}

static int run_verb (void)
{
    int status = (choice.sub ? choice.sub : choice.verb)->run (&parsed);

    for (const char *text; (text = dfs_warning ());)
        tool_error (NULL, "warning: %s", text);
    if (parsed.dfs)
        dfs_close (&parsed.dfs);
    if (fflush (stdout) || ferror (stdout)) {
        tool_error (NULL, "cannot write to standard output: %s", strerror (errno));
        tool_worst (&status, TOOL_EXIT_FAILED);
    }
    return status;
}

tool_call_t *tool_parse (const tool_info_t *own, int argc, char **argv)
{
    choice.info = own;
    read_options (argc, argv);
    if (optind >= argc)
        tool_usage ("missing command");
    const bool help = strcmp (argv[optind], "help") == 0;
    int verb_argc = argc - optind - help;
    verb_argv = argv + optind + help;
    if (verb_argc > 0) {
        tool_resolve_alias (own, &verb_argc, &verb_argv);
        if (!strchr (*verb_argv, ' '))
            choice.verb = tool_find_verb (own, *verb_argv);
    }
    if (choice.verb && choice.verb->subcommands)
        choose_subcommand (verb_argc, verb_argv);
    if (help)
        tool_help ();
    if (!choice.verb)
        tool_usage ("unknown command '%s'%s", *verb_argv,
                    tool_suggest_command (&choice, *verb_argv));
    tool_apply_defaults (&parsed, (choice.sub ? choice.sub : choice.verb)->options);
    const tool_option_t *misplaced = read_options (verb_argc, verb_argv);
    const int first =
        optind + tool_check_words (&choice, verb_argv + optind, verb_argc - optind);
    if (misplaced)
        tool_refuse_option (&choice, misplaced);
    parsed.operands = verb_argv + first;
    parsed.n = verb_argc - first;
    return &parsed;
}

int tool_main (const tool_info_t *info, int argc, char **argv)
{
    io_standard ();
    tool_parse (info, argc, argv);
    return run_verb ();
}

const tool_info_t *tool_program (void)
{
    return choice.info;
}

void tool_instead (const dfs_error_t *err)
{
    static bool tried;
    bool found =
        choice.verb && choice.info->instead && !tried &&
        choice.info->instead (choice.verb->name, parsed.operands, parsed.n, err);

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
    if (*text && !text[plain] && *text != '%')
        return strcpy (out, text);
    /* Inside single quotes, fish still interprets a backslash, and csh a '!'. */
    bool inside = false;
    for (const char *at = text; *at; at++) {
        const bool escaped = strchr ("'\\!", *at);
        if (escaped == inside)
            *to++ = '\'';
        if (escaped)
            *to++ = '\\';
        *to++ = *at;
        inside = !escaped;
    }
    strcpy (to, inside ? "'" : *text ? "" : "''");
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
    const bool pattern = err->code == DFS_ENOENT && path && strpbrk (path, "*?");
    tool_error (path, "%s%s", text, pattern ? " (wildcards are not expanded)" : "");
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
