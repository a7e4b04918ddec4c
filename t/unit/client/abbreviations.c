/* SPDX-License-Identifier: MPL-2.0 */
/* Checks that every option of every release, and every abbreviation of it that the
 * release accepted, has the same meaning today. PROGRAM_INFO names the tool_info_t of
 * the program. A line of t/data/release-N.options holds a program, a command and its
 * long options, with '=' after those that take a value. With --list, this program
 * prints today's lines. */
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "client/tool/command/command.h"

#undef fail
#include <cmocka.h>

extern const tool_info_t PROGRAM_INFO;

typedef struct released {
    const char *file, *command;
    const char *names[TOOL_OPTIONS_MAX];
    bool has_value[TOOL_OPTIONS_MAX];
    size_t n;
} released_t;

static size_t checked, broken;

/* Returns the index of the option that the first LEN characters of NAME select, or -1.
 */
static int parse (const tool_getopt_t *tables, const char *name, size_t len)
{
    char word[TOOL_NAME_MAX];
    char *argv[] = {(char[]){"command"}, word, (char[]){"value"}, NULL};
    int index = -1;

    snprintf (word, sizeof word, "--%.*s", (int)len, name);
    optind = opterr = 0;
    return getopt_long (3, argv, tables->shorts, tables->longs, &index) == '?' ? -1
                                                                               : index;
}

static bool was_accepted (const released_t *old, const char *name, size_t len)
{
    size_t matches = 0;

    /* Release 2 added admin --for, which had been an abbreviation of --force. */
    if (strcmp (old->command, "admin") == 0 && strcmp (name, "force") == 0 && len == 3)
        return false;
    for (size_t i = 0; i < old->n; i++)
        matches += strncmp (old->names[i], name, len) == 0;
    return matches == 1 || len == strlen (name);
}

/* Returns whether the current COMMAND has option I of the released command. */
static bool check_option (const released_t *old, size_t i, const char *command)
{
    const tool_choice_t choice = {&PROGRAM_INFO,
                                  tool_find_verb (&PROGRAM_INFO, command), NULL};
    const char *name = old->names[i];
    tool_getopt_t tables;

    if (!choice.verb)
        return false;
    tool_getopt_init (&tables, &choice);
    const int full = parse (&tables, name, strlen (name));
    if (full < 0 || strcmp (tables.names[full], name) != 0)
        return false;
    assert_int_equal (tables.longs[full].has_arg != no_argument, old->has_value[i]);
    for (size_t len = 1; len < strlen (name); len++) {
        if (!was_accepted (old, name, len))
            continue;
        const int found = parse (&tables, name, len);
        checked++;
        if (found >= 0 && strcmp (tables.names[found], name) == 0)
            continue;
        print_message ("# %s: in '%s', --%.*s no longer means --%s\n", old->file,
                       choice.verb->name, (int)len, name, name);
        broken++;
    }
    return true;
}

/* The subcommands of one released command may belong to several commands today. */
static void check_command (const released_t *old)
{
    const size_t len = strlen (old->command);
    const tool_alias_t *alias;

    for (size_t i = 0; i < old->n; i++) {
        bool exists = check_option (old, i, old->command);
        for (size_t k = 0; (alias = tool_alias (&PROGRAM_INFO, k)); k++)
            if (strcspn (alias->old, " ") == len &&
                strncmp (alias->old, old->command, len) == 0)
                exists |= check_option (old, i, alias->new);
        if (!exists)
            fail_msg ("%s: '%s' has lost --%s", old->file, old->command, old->names[i]);
    }
}

static void check_release (const char *path)
{
    FILE *file = fopen (path, "r");
    char line[2048], *rest, *word;

    assert_non_null (file);
    while (fgets (line, sizeof line, file)) {
        released_t old = {.file = path};
        if (strcmp (strtok_r (line, " ", &rest), PROGRAM_INFO.name) != 0)
            continue;
        old.command = strtok_r (NULL, " ", &rest);
        for (; (word = strtok_r (NULL, " \n", &rest)); old.n++) {
            assert_true (old.n < TOOL_OPTIONS_MAX);
            old.has_value[old.n] = strchr (word, '=') != NULL;
            old.names[old.n] = strsep (&word, "=");
        }
        check_command (&old);
    }
    fclose (file);
}

static void released_abbreviations_keep_their_meaning (void **state)
{
    const char *srcdir = getenv ("srcdir");
    char pattern[4096];
    glob_t files;

    (void)state;
    snprintf (pattern, sizeof pattern, "%s/t/data/release-*.options",
              srcdir ? srcdir : ".");
    assert_int_equal (glob (pattern, 0, NULL, &files), 0);
    assert_true (files.gl_pathc >= 5);
    for (size_t i = 0; i < files.gl_pathc; i++)
        check_release (files.gl_pathv[i]);
    globfree (&files);
    assert_true (checked > 500);
    if (broken)
        fail_msg ("add the rows to client/tool/command/abbreviations.c");
}

static void list (void)
{
    tool_choice_t choice = {.info = &PROGRAM_INFO};
    tool_getopt_t tables;

    for (size_t i = 0; (choice.verb = tool_entry (choice.info->topics, i)); i++) {
        tool_getopt_init (&tables, &choice);
        printf ("%s %s", choice.info->name, choice.verb->name);
        for (size_t k = 0; k < tables.n; k++)
            if (tables.names[k] == tables.longs[k].name)
                printf (" %s%s", tables.names[k], tables.longs[k].has_arg ? "=" : "");
        putchar ('\n');
    }
}

int main (int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (released_abbreviations_keep_their_meaning)};

    if (argc == 2 && strcmp (argv[1], "--list") == 0) {
        list ();
        return 0;
    }
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("abbreviations", tests, NULL, NULL);
}
