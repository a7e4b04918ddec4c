/* SPDX-License-Identifier: MPL-2.0 */
/* What a command line program is made of: a table of verbs with their options, usage
 * made from that table, messages of one form (`PROGRAM: VERB: PATH: reason`) and exit
 * codes. State of the program's one main thread. */
#ifndef CLIENT_TOOL_TOOL_H
#define CLIENT_TOOL_TOOL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/lib/dfs.h"
#include "client/lib/dfs_past.h"
#include "client/tool/option.h"
#include "common/error.h"

enum { TOOL_EXIT_FAILED = 1, TOOL_EXIT_USAGE = 2 };

/* A parsed command line. The framework owns all members. */
typedef struct tool_call {
    char **operands; /* those after the subcommand, followed by NULL */
    int n;
    void *args; /* see TOOL_ARGS */
    const char *args_type;
    dfs_t *dfs; /* see tool_cluster */
} tool_call_t;

/* Runs a command or a subcommand, and returns its exit status. */
typedef int (tool_run_f) (tool_call_t *call);

/* Returns the structure that holds the options. T must be the type that the rows name.
 * A command without such rows gets zeros. */
#define TOOL_ARGS(call, T) ((T *)tool_args (call, #T, sizeof (T)))
void *tool_args (tool_call_t *call, const char *type, size_t size);

/* The structure of a command whose only option is --dry-run. */
typedef struct tool_preview {
    bool dry_run;
} tool_preview_t;

/* In the ARGS of an entry that only groups subcommands. In brackets if the entry has a
 * default subcommand. */
#define TOOL_SUBCOMMAND "SUBCOMMAND"

/* A command or a subcommand. The name of a subcommand can have two words ("user add").
 * Its OPTIONS and ARGS are both its help and the rule that is enforced before RUN.
 * A group has a RUN only if it has a default subcommand. A subcommand inherits JSON.
 * After a change, "make update-docs" rewrites the man pages and the completions. */
typedef struct tool_verb {
    const char *name;
    const char *args;             /* of the usage: "SRC… [DEST]" */
    const char *help;             /* one line */
    const tool_option_t *options; /* ended by name NULL; NULL: none */
    bool json;                    /* takes --json */
    tool_run_f *run;
    /* Optional: */
    bool checks_operands; /* RUN calls tool_operands, because ARGS is not the rule */
    const char *description;              /* full sentences; wrapped when printed */
    /* Further paragraphs, which only the man page shows. The lines of a paragraph can
     * form a list, if each has the form "- TEXT" or "TERM\tTEXT". */
    const char *details;
    const char *examples;                 /* lines of commands and # comments */
    const struct tool_topic *subcommands; /* ended by title NULL */
} tool_verb_t;

/* Commands or subcommands that the help lists under one heading. */
typedef struct tool_topic {
    const char *title;
    const char *manual;       /* "dfs-client-files(1)", or NULL */
    const tool_verb_t *verbs; /* ended by name NULL */
} tool_topic_t;

typedef struct tool_info {
    const char *name;
    const char *summary;
    const tool_topic_t *topics; /* ended by title NULL */
    bool client;              /* takes --config, --user and --timeout */
    void (*opened) (dfs_t *dfs); /* of each handle for the cluster; NULL: nothing */
    /* What --at with a path means; NULL: nothing. */
    int (*moment) (dfs_t *dfs, const char *path, dfs_moment_t *moment,
                   dfs_error_t *err);
    /* The cluster is silent, as ERR says, and VERB has these N operands. True: it runs
     * again, as tool_common and the operands say now. NULL: it fails. */
    bool (*instead) (const char *verb, char **operands, int n, const dfs_error_t *err);
} tool_info_t;

/* What the options that every verb takes were set to. */
typedef struct tool_common {
    const char *config, *user;
    uint32_t timeout_ms;
    bool json, quiet, verbose;
    bool trace;     /* say where the time went */
    bool stale;     /* --stale, where a verb takes it */
    const char *at; /* --at, where a verb takes it; NULL: now */
} tool_common_t;
extern tool_common_t tool_common;

/* The help of --stale and --at, whose rows store in tool_common_t. */
#define TOOL_STALE_HELP                                                                \
    "read from any broker, even without a quorum; the result may be out of date"
#define TOOL_AT_HELP                                                                   \
    "read the state at WHEN: a time ago (10m, 3d), a time (14:00, '2026-12-24 "        \
    "18:00'), a version or a snapshot name"

/* Runs the program: returns its exit code. */
int tool_main (const tool_info_t *info, int argc, char **argv);
/* Which one runs; NULL: none does. */
const tool_info_t *tool_program (void);
/* The cluster is silent: ends the program if its INSTEAD finds another one, else
 * returns. */
void tool_instead (const dfs_error_t *err);

/* The usage of the running verb, as --help prints it; ends the program with 0. */
void tool_help (void) __attribute__ ((noreturn));
/* Message, the verb's usage in a line and where to read more on stderr; ends the
 * program with 2. */
void tool_usage (const char *fmt, ...)
    __attribute__ ((format (printf, 1, 2), noreturn));
/* Ends with 2 unless the number of operands is within MIN and MAX. */
void tool_operands (const tool_call_t *call, int min, int max);
/* Argument of an option: ends with 2 when it is none. */
uint64_t tool_size (const char *option, const char *text);
uint64_t tool_number (const char *option, const char *text, uint64_t max);
/* Returns nanoseconds. A plain number counts in UNIT, and may be at most MAX. */
uint64_t tool_duration (const char *option, const char *text, uint64_t unit,
                        uint64_t max);
/* Returns a timeout in milliseconds, rounded up. A plain number means seconds. */
uint32_t tool_timeout (const char *option, const char *text, uint32_t max_seconds);

/* `PROGRAM: VERB: PATH: text` on stderr; PATH may be NULL, is escaped. */
void tool_error (const char *path, const char *fmt, ...)
    __attribute__ ((format (printf, 2, 3)));
/* As tool_error with the text of ERR; returns the exit status for it. */
int tool_fail (const char *path, const dfs_error_t *err);
/* The text of ERR begins with PATH: that is what it is about. */
bool tool_names (const dfs_error_t *err, const char *path);
/* Prints on stdout, or on stderr with --json. Prints nothing with -q. */
void tool_say (const char *fmt, ...) __attribute__ ((format (printf, 1, 2)));
/* Keeps the first failure: *STATUS = NEW unless it is set already. */
void tool_worst (int *status, int new_status);

/* Opens the cluster with the common options, --at as well; ends the program with a
 * message when that fails. Returns owned. */
dfs_t *tool_open (void);
/* Returns a handle from tool_open, which is closed when the command returns. */
dfs_t *tool_cluster (tool_call_t *call);
/* The version that --at has meant since then; 0: there was none. */
uint64_t tool_moment (void);
/* The same, as the cluster is now. */
dfs_t *tool_open_now (void);
/* What handles have in common, whatever cluster they are of. */
dfs_options_t tool_options (uint32_t timeout_ms);
/* The same, with these; NULL on failure. */
dfs_t *tool_try (uint32_t timeout_ms, bool stale, dfs_error_t *err);
/* One of many calls that are under way at a time: dfs_start, which waits while too many
 * are. DONE is called in this thread, within tool_start or tool_finish. */
void tool_start (dfs_t *dfs, dfs_call_f *call, void *arg, dfs_done_f *done);
/* Returns when every call that was started has ended. */
void tool_finish (dfs_t *dfs);
/* PATH without bytes that could harm a terminal or JSON. Returns owned. */
char *tool_shown (const char *path);
/* TEXT as a shell reads it, in quotes where it needs them. Returns owned. */
char *tool_quoted (const char *text);

#endif
