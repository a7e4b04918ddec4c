/* SPDX-License-Identifier: MPL-2.0 */
/* Declares the parts of the command-line framework that tool.c uses. All of them work
 * from the constant command tables, and only the main thread calls them. */
#ifndef CLIENT_TOOL_COMMAND_COMMAND_H
#define CLIENT_TOOL_COMMAND_COMMAND_H

#include <getopt.h>
#include <stdio.h>

#include "client/tool/tool.h"

#define TOOL_OPTIONS_MAX 160
#define TOOL_NAME_MAX    64 /* holds a name such as "admin user add" */

/* The program, command and subcommand that a command line selects. */
typedef struct tool_choice {
    const tool_info_t *info;
    const tool_verb_t *verb; /* NULL until the command is known */
    const tool_verb_t *sub;  /* NULL if there is no subcommand */
} tool_choice_t;

/* Parses the command line, once in a process. Exits after --help or a usage error. */
tool_call_t *tool_parse (const tool_info_t *info, int argc, char **argv);

/* --- values.c --- */

void tool_apply_defaults (tool_call_t *call, const tool_option_t *options);
/* Applies one use of the option ROW, with the value TEXT. */
void tool_apply (tool_call_t *call, const tool_option_t *row, char *text);

/* --- lookup.c --- */

/* Returns entry I of TOPICS, counted across all topics, or NULL past the end. */
const tool_verb_t *tool_entry (const tool_topic_t *topics, size_t i);
/* Moves CHOICE to the next command or subcommand of its program, or to the first one if
 * it has no command. Returns false after the last one. */
bool tool_next_choice (tool_choice_t *choice);
/* Writes the name of CHOICE without the program, such as "admin user add". */
const char *tool_name (const tool_choice_t *choice, char name[TOOL_NAME_MAX]);
/* Returns the topic that lists the subcommand of CHOICE, or else its command. */
const tool_topic_t *tool_topic (const tool_choice_t *choice);
/* These return the option with the long NAME, or with LETTER if NAME is NULL. They
 * search one table, or all subcommands of VERB, and return NULL if there is no such
 * option. */
const tool_option_t *tool_option (const tool_option_t *options, int letter,
                                  const char *name);
const tool_option_t *tool_sub_option (const tool_verb_t *verb, int letter,
                                      const char *name);
/* Returns TEXT after its first word and the following space. */
const char *tool_next_word (const char *text);
/* Returns the number of words in NAME if the N WORDS begin with them, and else -1. */
int tool_match (const char *name, char *const *words, int n);
/* Returns the command of INFO whose name is the first word of TEXT, or NULL. */
const tool_verb_t *tool_find_verb (const tool_info_t *info, const char *text);
/* Returns the subcommand of VERB that matches the most of the N WORDS, or NULL. */
const tool_verb_t *tool_find_sub (const tool_verb_t *verb, char *const *words, int n);
/* Returns whether ENTRY only groups subcommands, as "admin" and "admin user" do. */
bool tool_is_group (const tool_verb_t *entry);
/* Returns whether SUB is a subcommand below PARENT. A NULL PARENT is above all
 * subcommands. */
bool tool_is_below (const tool_verb_t *sub, const tool_verb_t *parent);
/* Exits with a usage error that names the subcommands that accept OPTION. */
void tool_refuse_option (const tool_choice_t *choice, const tool_option_t *option);
/* Exits with a usage error unless CHOICE accepts the N WORDS that follow the name of
 * the command. Returns how many of them name the subcommand. */
int tool_check_words (const tool_choice_t *choice, char *const *words, int n);

/* --- options.c --- */

/* getopt_long returns a letter, or this number plus the index of a long option. */
enum { TOOL_LONG_KEY = 256 };

/* Fills TABLES with the tables of the common options of CHOICE, followed by NULL. */
void tool_common_options (const tool_choice_t *choice, const tool_option_t *tables[4]);
/* Searches as tool_option does: first the options of CHOICE, then the common ones. */
const tool_option_t *tool_accepted_option (const tool_choice_t *choice, int letter,
                                           const char *name);

/* The arguments of getopt_long for a command and all of its subcommands. */
typedef struct tool_getopt {
    struct option longs[TOOL_OPTIONS_MAX + 1];
    const char *names[TOOL_OPTIONS_MAX]; /* the unabbreviated name of each of LONGS */
    char abbreviations[TOOL_OPTIONS_MAX][TOOL_NAME_MAX];
    char shorts[3 * TOOL_OPTIONS_MAX + 3];
    size_t n, s;
} tool_getopt_t;
void tool_getopt_init (tool_getopt_t *self, const tool_choice_t *choice);
/* Returns whether the argument WORD abbreviates several different options. */
bool tool_is_ambiguous (const tool_getopt_t *self, const char *word);

/* The arguments of a command, sorted without acting on any option. */
typedef struct tool_scan {
    char *
        *argv; /* the command, its options and then its operands; the caller frees it */
    int first; /* the index of the first operand */
    const char
        *incomplete; /* the last argument, if it is an option without its value */
} tool_scan_t;
tool_scan_t tool_scan (const tool_choice_t *choice, int argc, char *const *argv);

/* --- aliases.c --- */

/* An old spelling of a command, or of an option of a command. */
typedef struct tool_alias {
    const char *program;
    const char *old; /* "mirror promote" or "--now" */
    const char *new; /* "mirror promote" or "--purge" */
    /* For an option: */
    const char *command; /* the current name of the command that has the option */
    const char *unit;    /* the unit of a plain number, if the new option has another */
    /* For a command that took an operand where the new one has a subcommand: */
    const char *operand; /* its name; the word must not be a subcommand */
    bool synonym;        /* the name is not outdated, and the help lists it */
} tool_alias_t;

/* Returns alias I of the program INFO, or NULL past the end. */
const tool_alias_t *tool_alias (const tool_info_t *info, size_t i);
/* If the arguments begin with an old name of a command, replaces them with arguments
 * that have its current name. These are never freed. */
void tool_resolve_alias (const tool_info_t *info, int *argc, char ***argv);
/* Returns the VALUE of the option --NAME of CHOICE as its current spelling needs it. */
char *tool_alias_value (const tool_choice_t *choice, const char *name, char *value);

/* --- abbreviations.c --- */

/* Returns the length from which a prefix of OPTION selects it in CHOICE, even if newer
 * options have the same prefix. */
size_t tool_kept_abbreviation (const tool_choice_t *choice, const char *option);

/* --- suggest.c --- */

/* These functions return "; did you mean 'NAME'?" for a WORD that CHOICE does not have,
 * or "" if no name is similar. The next call overwrites the text. */
const char *tool_suggest_command (const tool_choice_t *choice, const char *word);
const char *tool_suggest_option (const tool_choice_t *choice, const char *word);

/* --- help.c --- */

/* Prints the name of CHOICE, such as "dfs-client admin user add". */
void tool_print_name (FILE *file, const tool_choice_t *choice);
void tool_print_usage (FILE *file, const tool_choice_t *choice);
/* Prints the help on stdout. */
void tool_print_help (const tool_choice_t *choice);

#endif
