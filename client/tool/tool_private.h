/* SPDX-License-Identifier: MPL-2.0 */
/* Declares the interface between the option parser (tool.c), the lookup in command
 * tables (tool_commands.c) and the help printer (tool_help.c). Only the main thread
 * calls these functions, and the tables are constant. */
#ifndef CLIENT_TOOL_TOOL_PRIVATE_H
#define CLIENT_TOOL_TOOL_PRIVATE_H

#include <stdio.h>

#include "client/tool/tool.h"

/* The program, command and subcommand that a command line selects. */
typedef struct tool_choice {
    const tool_info_t *info;
    const tool_verb_t *verb; /* NULL until the command is known */
    const tool_verb_t *sub;  /* NULL if there is no subcommand */
} tool_choice_t;

/* Returns entry I of TOPICS, counted across all topics, or NULL past the end. */
const tool_verb_t *tool_entry (const tool_topic_t *topics, size_t i);
/* Returns the option of ENTRY that has KEY, or NULL. */
const tool_option_t *tool_option (const tool_verb_t *entry, int key);
/* Returns the subcommand of VERB that matches the most of the N WORDS, or NULL. */
const tool_verb_t *tool_find_sub (const tool_verb_t *verb, char *const *words, int n);
/* Returns whether ENTRY only groups subcommands, as "admin" and "admin user" do. */
bool tool_is_group (const tool_verb_t *entry);
/* Returns whether SUB is a subcommand below PARENT. A NULL PARENT is above all
 * subcommands. */
bool tool_is_below (const tool_verb_t *sub, const tool_verb_t *parent);
/* Exits with a usage error unless CHOICE accepts OPTION, or the N WORDS that follow the
 * name of the command. */
void tool_check_option (const tool_choice_t *choice, const tool_option_t *option);
void tool_check_words (const tool_choice_t *choice, char *const *words, int n);

/* Prints the name of CHOICE, such as "dfs-client admin user add". */
void tool_print_name (FILE *file, const tool_choice_t *choice);
void tool_print_usage (FILE *file, const tool_choice_t *choice);
/* Prints the help on stdout. COMMON lists tables of common options, and ends with NULL.
 */
void tool_print_help (const tool_choice_t *choice, const tool_option_t *const *common);

#endif
