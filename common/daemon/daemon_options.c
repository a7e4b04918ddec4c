/* SPDX-License-Identifier: MPL-2.0 */
#include "common/daemon/daemon_options.h"

#include <errno.h>
#include <stddef.h>
#include <stdlib.h>

#include "common/log.h"

enum { EXIT_USAGE = 2 };
enum { OPT_CHECK = 1000, OPT_DUMP_CONFIG, OPT_USAGE }; /* beyond the daemons' own */

static const struct argp_option option_table[] = {
    {"config", 'c', "FILE", 0,
     "Read the cluster configuration from FILE (default: $DFS_CONFIG, "
     "~/.config/dfs/cluster.cfg, then the system-wide cluster.cfg)",
     0},
    {"node", 'n', "NAME", 0, "Run as the node NAME of the cluster", 0},
    {"check", OPT_CHECK, NULL, 0, "Check that the node can start, and exit", 0},
    /* These abbreviations are older than dfs-broker --check-backup. */
    {"ch", 0, NULL, OPTION_ALIAS | OPTION_HIDDEN, NULL, 0},
    {"che", 0, NULL, OPTION_ALIAS | OPTION_HIDDEN, NULL, 0},
    {"chec", 0, NULL, OPTION_ALIAS | OPTION_HIDDEN, NULL, 0},
    {"dump-config", OPT_DUMP_CONFIG, NULL, 0,
     "Print the configuration, including default values, and exit", 0},
    {"verbose", 'v', NULL, 0, "Log debug messages too", 0},
    {"quiet", 'q', NULL, 0, "Log only warnings and errors", 0},
    {"help", '?', NULL, 0, "Print this help", -1},
    {"usage", OPT_USAGE, NULL, 0, "Print a short usage message", -1},
    {"version", 'V', NULL, 0, "Print the version", -1},
    {0},
};

/* argp would say this without the usage. */
static void usage_line (void)
{
    const char *name = program_invocation_short_name;
    fprintf (stderr, "Usage: %s [OPTION…] --node NAME\nTry '%s --help'.\n", name, name);
    exit (EXIT_USAGE);
}

static error_t parse_option (int key, char *arg, struct argp_state *state)
{
    daemon_options_t *o = state->input;
    switch (key) {
    case 'c':
        o->config = arg;
        break;
    case 'n':
        o->node = arg;
        break;
    case OPT_CHECK:
        o->check = true;
        break;
    case OPT_DUMP_CONFIG:
        o->dump_config = true;
        break;
    case 'v':
        o->level = LOG_DEBUG;
        break;
    case 'q':
        o->level = LOG_WARN;
        break;
    case '?':
        argp_state_help (state, stdout, ARGP_HELP_STD_HELP);
        exit (0);
    case OPT_USAGE:
        argp_state_help (state, stdout, ARGP_HELP_USAGE);
        exit (0);
    case 'V':
        puts (argp_program_version);
        exit (0);
    case ARGP_KEY_ARG:
        fprintf (stderr, "%s: unexpected argument '%s'\n",
                 program_invocation_short_name, arg);
        usage_line ();
        break;
    case ARGP_KEY_END:
        if (!o->node && !o->dump_config && !o->without_node) {
            fprintf (stderr, "%s: --node is required\n", program_invocation_short_name);
            usage_line ();
        }
        break;
    default:
        return ARGP_ERR_UNKNOWN;
    }
    return 0;
}

static const struct argp common_argp = {.options = option_table,
                                        .parser = parse_option};

/* Gives each of the two its input. */
static error_t hand_on (int key, char *arg, struct argp_state *state)
{
    (void)arg;
    if (key != ARGP_KEY_INIT)
        return ARGP_ERR_UNKNOWN;
    void **inputs = state->input;
    state->err_stream = NULL; /* what it adds to messages */
    state->child_inputs[0] = inputs[0];
    state->child_inputs[1] = inputs[1];
    return 0;
}

void daemon_options_parse (daemon_options_t *out, const struct argp *own, void *input,
                           int argc, char **argv)
{
    const struct argp_child children[] = {
        {&common_argp, 0, NULL, 0}, {own, 0, NULL, 0}, {0}};
    const struct argp all = {.parser = hand_on, .children = children};
    void *inputs[] = {out, input};
    *out = (daemon_options_t){.level = -1};
    if (argp_parse (&all, argc, argv, ARGP_NO_EXIT | ARGP_NO_HELP, NULL, inputs))
        usage_line ();
}
