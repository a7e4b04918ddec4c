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
#include "client/tool/tool_private.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/path.h"

#define OPTIONS_MAX 64
#define STARTED     256 /* calls under way or waiting */

enum {
    KEY_CONFIG = 1000,
    KEY_USER,
    KEY_TIMEOUT,
    KEY_TRACE,
    KEY_JSON,
    KEY_HELP,
    KEY_VERSION
};

tool_common_t tool_common;
static tool_choice_t choice;
static int verb_argc; /* the arguments of the command, starting with its name */
static char **verb_argv;
/* The options of subcommands that the command line has, each once. */
static const tool_option_t *given[OPTIONS_MAX];
static size_t n_given;

static const tool_option_t client_options[] = {
    {KEY_CONFIG, "config", "FILE",
     "use this cluster.cfg (default: $DFS_CONFIG, then ~/.config/dfs/cluster.cfg, then "
     "the system's)"},
    {KEY_USER, "user", "NAME",
     "authenticate as this user (default: $DFS_USER, then the user in cluster.cfg, "
     "then admin)"},
    {KEY_TIMEOUT, "timeout", "SECONDS",
     "fail after this many seconds without progress"},
    {KEY_TRACE, "trace", NULL, "print the latency of each step to stderr"},
    {0, NULL, NULL, NULL},
};

static const tool_option_t every_option[] = {
    {'q', "quiet", NULL, "suppress progress and informational messages"},
    {'v', "verbose", NULL, "print more detail, and the libdfs log to stderr"},
    {KEY_HELP, "help", NULL, "show this help (also -h, unless it has another use)"},
    {'h', "", NULL, NULL},
    {KEY_VERSION, "version", NULL, "show the version of this program"},
    {0, NULL, NULL, NULL},
};

static const tool_option_t json_option[] = {
    {KEY_JSON, "json", NULL, "print any data as JSON, and messages to stderr"},
    {0, NULL, NULL, NULL},
};

/* --- usage --- */

static void print_help (void)
{
    const tool_option_t *common[4] = {NULL};
    size_t n = 0;

    if (choice.verb && choice.verb->json)
        common[n++] = json_option;
    if (choice.info->client)
        common[n++] = client_options;
    common[n] = every_option;
    tool_print_help (&choice, common);
}

void tool_help (void)
{
    print_help ();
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

typedef struct getopt_tables {
    struct option longs[OPTIONS_MAX + 1];
    char shorts[3 * OPTIONS_MAX + 3];
    size_t n, s;
} getopt_tables_t;

static bool has_long (const getopt_tables_t *t, const tool_option_t *option)
{
    for (size_t i = 0; i < t->n; i++)
        if (t->longs[i].val == option->key &&
            strcmp (t->longs[i].name, option->name) == 0)
            return true;
    return false;
}

static void add_options (getopt_tables_t *t, const tool_option_t *options)
{
    for (; options && options->name; options++) {
        assert (t->n < OPTIONS_MAX);
        if (*options->name && !has_long (t, options))
            t->longs[t->n++] = (struct option){
                options->name, options->value ? required_argument : no_argument, NULL,
                options->key};
        if (options->key < 128 && !strchr (t->shorts, options->key)) {
            t->shorts[t->s++] = (char)options->key;
            if (options->value)
                t->shorts[t->s++] = ':';
        }
    }
}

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
    case KEY_HELP:
        tool_help ();
    case KEY_VERSION:
        printf ("%s %s\n", choice.info->name, dfs_version ());
        exit (0);
    case KEY_CONFIG:
        tool_common.config = optarg;
        return true;
    case KEY_USER:
        if (!*optarg)
            tool_usage ("--user: the user name is empty");
        tool_common.user = optarg;
        return true;
    case KEY_TIMEOUT:
        tool_common.timeout_ms =
            (uint32_t)tool_number ("--timeout", optarg, 1000000) * 1000;
        return true;
    case KEY_TRACE:
        tool_common.trace = true;
        return true;
    case KEY_JSON:
        tool_common.json = true;
        return true;
    default:
        return false;
    }
}

/* Returns the option with KEY of any subcommand of the running command, or NULL. */
static const tool_option_t *sub_option (int key)
{
    const tool_topic_t *topics = choice.verb ? choice.verb->subcommands : NULL;
    const tool_option_t *option = NULL;
    const tool_verb_t *sub;

    for (size_t i = 0; !option && (sub = tool_entry (topics, i)); i++)
        option = tool_option (sub, key);
    return option;
}

/* The running verb has a meaning of its own for KEY. */
static bool is_own (int key)
{
    return tool_option (choice.verb, key) || sub_option (key);
}

/* Options may come before the subcommand, so those of all subcommands are parsed. */
static void make_tables (getopt_tables_t *t)
{
    const tool_verb_t *sub;

    /* '+': the program's own options end at the verb. ':' tells a missing argument. */
    if (!choice.verb)
        t->shorts[t->s++] = '+';
    t->shorts[t->s++] = ':';
    if (choice.verb) {
        add_options (t, choice.verb->options);
        for (size_t i = 0; (sub = tool_entry (choice.verb->subcommands, i)); i++)
            add_options (t, sub->options);
        if (choice.verb->json)
            add_options (t, json_option);
    }
    if (choice.info->client)
        add_options (t, client_options);
    add_options (t, every_option);
}

static void note_given (const tool_option_t *option)
{
    for (size_t i = 0; i < n_given; i++)
        if (given[i] == option)
            return;
    if (option)
        given[n_given++] = option;
}

/* Finds the subcommand before the options are handled, so that --help and usage errors
 * refer to it. Works on a copy, because getopt_long reorders the arguments. */
static void choose_subcommand (void)
{
    char **argv = memory_zalloc (((size_t)verb_argc + 1) * sizeof *argv);
    getopt_tables_t t = {0};
    int key;

    memcpy (argv, verb_argv, (size_t)verb_argc * sizeof *argv);
    make_tables (&t);
    optind = opterr = 0;
    while ((key = getopt_long (verb_argc, argv, t.shorts, t.longs, NULL)) != -1)
        note_given (sub_option (key));
    choice.sub = tool_find_sub (choice.verb, argv + optind, verb_argc - optind);
    free (argv);
}

static int next_option (int argc, char **argv, const char **value)
{
    getopt_tables_t t = {0};
    make_tables (&t);
    opterr = 0;
    for (;;) {
        int at = optind ? optind : 1;
        int key = getopt_long (argc, argv, t.shorts, t.longs, NULL);
        if (key == '?' && optopt && optopt < 128 && argv[at][1] != '-')
            tool_usage ("unknown option '-%c'", optopt);
        if (key == '?')
            tool_usage ("unknown option '%s'", argv[optind > at ? optind - 1 : at]);
        if (key == ':')
            tool_usage ("option '%s' needs an argument", argv[optind - 1]);
        if (key >= 0 && !is_own (key) && common_option (key))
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
    for (size_t i = 0; i < n_given; i++)
        tool_check_option (&choice, given[i]);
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

static const tool_verb_t *find_verb (const char *name)
{
    const tool_verb_t *v;

    for (size_t i = 0; (v = tool_entry (choice.info->topics, i)); i++)
        if (strcmp (v->name, name) == 0 || (v->alias && strcmp (v->alias, name) == 0))
            return v;
    return NULL;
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
    const char *name = argv[optind];
    if (strcmp (name, "help") == 0) {
        if (optind + 1 < argc)
            choice.verb = find_verb (argv[optind + 1]);
        if (choice.verb)
            choice.sub =
                tool_find_sub (choice.verb, argv + optind + 2, argc - optind - 2);
        print_help ();
        return 0;
    }
    choice.verb = find_verb (name);
    if (!choice.verb)
        tool_usage ("unknown command '%s'", name);
    verb_argc = argc - optind;
    verb_argv = argv + optind;
    if (choice.verb->subcommands)
        choose_subcommand ();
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
