/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the help of every command and subcommand of dfs-client: its format, its
 * examples, and its agreement with the options that are accepted. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <wordexp.h>

#include "client/cli/verbs.h"
#include "client/tool/command/command.h"
#include "t/unit/client/cli/cli_client.h"

#include <cmocka.h> /* last, because its fail () macro conflicts with ours */

#define PAGES_MAX 200

/* A command, or one of its subcommands. */
typedef struct page {
    const tool_verb_t *verb, *entry;
    char name[64]; /* "admin user add" */
} page_t;

static page_t pages[PAGES_MAX];
static size_t n_pages;

static const char *text (const char *fmt, ...) __attribute__ ((format (printf, 1, 2)));
/* Returns a buffer that the next call overwrites. */
static const char *text (const char *fmt, ...)
{
    static char buffer[512];
    va_list ap;
    va_start (ap, fmt);
    vsnprintf (buffer, sizeof buffer, fmt, ap);
    va_end (ap);
    return buffer;
}

static void expect (const char *output, const char *part)
{
    if (!strstr (output, part))
        fail_msg ("no '%s' in:\n%s", part, output);
}

static void add_page (const tool_verb_t *verb, const tool_verb_t *sub)
{
    assert_true (n_pages < PAGES_MAX);
    page_t *page = &pages[n_pages++];
    *page = (page_t){.verb = verb, .entry = sub ? sub : verb};
    snprintf (page->name, sizeof page->name, "%s%s%s", verb->name, sub ? " " : "",
              sub ? sub->name : "");
}

static int setup (void **state)
{
    const tool_verb_t *verb, *sub;

    for (size_t i = 0; (verb = tool_entry (client_info.topics, i)); i++) {
        add_page (verb, NULL);
        for (size_t k = 0; (sub = tool_entry (verb->subcommands, k)); k++)
            add_page (verb, sub);
    }
    return client_setup (state);
}

static void help (const char *name)
{
    int column = 0;

    assert_int_equal (client (text ("%s --help", name)), 0);
    assert_string_equal (err, "");
    for (const char *p = out; *p; p++) {
        column = *p == '\n' ? 0 : column + (((unsigned char)*p & 0xc0) != 0x80);
        if (column > 80)
            fail_msg ("a line is wider than 80 columns in:\n%s", out);
    }
}

static void the_overview_lists_commands_by_topic (void **state)
{
    (void)state;
    help ("");
    expect (out, "Usage: dfs-client COMMAND ");
    expect (out, "\nHistory and snapshots:\n  history  ");
    expect (out, "dfs-client-files(1)");
    assert_null (strstr (out, " verb"));
    for (size_t i = 0; i < n_pages; i++)
        if (pages[i].entry == pages[i].verb)
            expect (out, text ("\n  %s ", pages[i].name));
}

static void every_command_has_help_with_an_example (void **state)
{
    static char first[sizeof out];
    (void)state;
    assert_true (n_pages > 90);
    for (size_t i = 0; i < n_pages; i++) {
        const char *name = pages[i].name, *description = pages[i].entry->description;
        help (name);
        expect (out, text ("Usage: dfs-client %s ", name));
        assert_non_null (description);
        assert_int_equal (description[strlen (description) - 1], '.');
        expect (out, text ("\n\n%.20s", description));
        expect (out, "\nCommon options:\n");
        expect (out, "\nExamples:\n");
        expect (strstr (out, "\nExamples:\n"), text ("dfs-client %s", name));
        expect (out, "\nManual pages: dfs-client-");
        memcpy (first, out, sizeof first);
        assert_int_equal (client (text ("help %s", name)), 0);
        assert_string_equal (out, first);
    }
}

/* Runs the dfs-client command in the shell LINE, without its pipes and redirections. */
static void run_example (const char *line)
{
    const char *start = strstr (line, "dfs-client ");
    wordexp_t words;

    assert_non_null (start);
    start += strlen ("dfs-client ");
    assert_int_equal (
        wordexp (text ("dfs-client %.*s", (int)strcspn (start, "|<>"), start), &words,
                 WRDE_NOCMD),
        0);
    run_arguments (&client_info, (int)words.we_wordc, words.we_wordv);
    wordfree (&words);
    if (strstr (err, "Usage: "))
        fail_msg ("%s\n%s", line, err);
}

/* t/5002-commands.t finds the usage errors that need an open cluster. */
static void every_example_parses (void **state)
{
    (void)state;
    for (size_t i = 0; i < n_pages; i++) {
        char *lines = strdup (pages[i].entry->examples), *save = NULL;
        assert_non_null (lines);
        for (const char *line = strtok_r (lines, "\n", &save); line;
             line = strtok_r (NULL, "\n", &save))
            if (*line != '#')
                run_example (line);
        free (lines);
    }
}

static void families_list_their_subcommands (void **state)
{
    (void)state;
    for (size_t i = 0; i < n_pages; i++) {
        const page_t *page = &pages[i];
        if (!page->verb->subcommands)
            continue;
        help (page->name);
        for (size_t k = 0; k < n_pages; k++) {
            const page_t *other = &pages[k];
            if (other->verb != page->verb || other->entry == other->verb ||
                tool_is_group (other->entry))
                continue;
            const char *prefix = text ("%s ", page->name);
            const bool below = strncmp (other->name, prefix, strlen (prefix)) == 0;
            /* The summary of a long name starts on the next line. */
            if (below != (strstr (out, text ("\n  %s  ", other->entry->name)) ||
                          strstr (out, text ("\n  %s\n", other->entry->name))))
                fail_msg ("%s in:\n%s", other->name, out);
        }
    }
    help ("admin");
    expect (out, "\nUsers and groups:\n  user list  ");
    assert_null (strstr (out, "\nOptions:\n"));
}

static const char *value_for (const tool_option_t *option)
{
    static const char *const values[][2] = {{"N", "2"},
                                            {"SIZE", "1MiB"},
                                            {"RULES", "none"},
                                            {"HOURS", "08:00-18:00"},
                                            {"on|off", "on"},
                                            {"K+M|off", "4+2"},
                                            {"DIR", "/d"},
                                            {"accept|refuse", "refuse"},
                                            {"DAYS", "1d"},
                                            {"enabled|suspended", "enabled"},
                                            {"DATE", "2030-12-24"},
                                            {"KEY=VALUE", "a=b"},
                                            {"KIND", "none"}};
    for (size_t i = 0; option->value && i < sizeof values / sizeof *values; i++)
        if (strcmp (option->value, values[i][0]) == 0)
            return values[i][1];
    return option->value ? "1h" : "";
}

static bool is_subcommand (const page_t *page)
{
    return page->entry != page->verb && !tool_is_group (page->entry);
}

static bool has_option (const page_t *page, const char *name)
{
    for (const tool_option_t *o = page->entry->options; o && o->name; o++)
        if (strcmp (o->name, name) == 0)
            return true;
    return false;
}

/* Returns the first subcommand of VERB that has the option NAME. */
static const page_t *first_page (const tool_verb_t *verb, const char *name)
{
    for (const page_t *page = pages; page < pages + n_pages; page++)
        if (page->verb == verb && has_option (page, name))
            return page;
    return NULL;
}

static void try_option (const page_t *page, const tool_option_t *option, bool shown)
{
    const char *name = page->name, *args = page->entry->args;
    char operands[32] = "";

    for (const char *p = args; *p && *p != '['; p += *p == ' ') {
        strcat (operands, " x");
        p += strcspn (p, " ");
    }
    const int status = client (
        text ("%s%s --%s %s", name, operands, option->name, value_for (option)));
    const bool refused = strstr (err, text ("--%s applies only to '", option->name));
    if (shown == refused || (refused && status != 2))
        fail_msg ("%s --%s: %s", name, option->name, err);
    if (refused)
        expect (err, text ("\nUsage: dfs-client %s ", name));
}

/* Compares the help of PAGE with its table, for each option of its command. */
static void check_options (const page_t *page)
{
    static char help_text[sizeof out];

    help (page->name);
    memcpy (help_text, out, sizeof help_text);
    for (const page_t *other = pages; other < pages + n_pages; other++)
        for (const tool_option_t *o = other->entry->options; o && o->name; o++) {
            if (other->verb != page->verb || first_page (page->verb, o->name) != other)
                continue;
            const bool shown = strstr (help_text, text ("  --%s ", o->name)) ||
                               strstr (help_text, text ("  --%s\n", o->name)) ||
                               strstr (help_text, text (", --%s ", o->name));
            if (shown != has_option (page, o->name))
                fail_msg ("--%s in:\n%s", o->name, help_text);
            try_option (page, o, shown);
        }
}

static void help_shows_exactly_the_accepted_options (void **state)
{
    (void)state;
    for (size_t i = 0; i < n_pages; i++)
        if (is_subcommand (&pages[i]))
            check_options (&pages[i]);
    help ("admin user invite");
    expect (out, "\nOptions:\n      --for TIME  ");
    assert_null (strstr (out, "--admin"));
}

static void a_usage_error_shows_the_usage_of_the_subcommand (void **state)
{
    static const char *const wrong[][3] = {
        {"admin", "missing subcommand", "admin"},
        {"admin dance", "unknown subcommand 'dance'", "admin"},
        {"admin user dance", "unknown subcommand 'user dance'", "admin user"},
        {"admin brokers dance", "unknown subcommand 'broker dance'", "admin broker"},
        {"admin user --admin", "applies only to 'admin user add'\n", "admin user"},
        {"admin user add a --add /b", "share DIR USER --add", "admin user add"},
        {"admin tree", "missing subcommand", "mirror"},
        {"admin brokers replace", "missing operand BROKER", "admin broker replace"},
        {"admin audit x", "too many operands", "admin audit"},
        {"admin --nosuch tree go /x", "unknown option '--nosuch'",
         "mirror confirm-deletes"},
        {"admin --replicas 0 policy set p", "between 1 and 8", "admin policy set"},
        {"key add", "missing operand NAME", "key add"},
        {"snapshot list x", "too many operands", "snapshot list"},
        {"conflicts /a /b", "too many operands", "conflict list"},
        {"conflicts keep", "missing operand PATH", "conflict resolve"}};
    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        assert_int_equal (client (wrong[i][0]), 2);
        expect (err, wrong[i][1]);
        expect (err, text ("\nUsage: dfs-client %s ", wrong[i][2]));
        expect (err, text ("\nTry 'dfs-client %s --help'.\n", wrong[i][2]));
    }
    assert_int_equal (client ("admin user add"), 2);
    assert_says ("dfs-client: admin: missing operand NAME…\n"
                 "Usage: dfs-client admin user add [OPTION…] NAME…\n"
                 "Try 'dfs-client admin user add --help'.");
}

/* Exit status 6 means that the command line was accepted, and the cluster is down. */
static void defaults_and_other_orders_are_accepted (void **state)
{
    static const char *const lines[] = {"admin policy",
                                        "admin user",
                                        "admin group",
                                        "admin backup checked",
                                        "admin drain --json w",
                                        "admin -- drain -w",
                                        "admin --rep 2 policy --history 1d create p",
                                        "snapshot --for 1d create list",
                                        "key --s3 add add",
                                        "conflicts"};
    (void)state;
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++)
        if (client (lines[i]) != 6)
            fail_msg ("%s: %s", lines[i], err);
    assert_int_equal (client ("admin -h --user drain user add"), 0);
    expect (out, "Usage: dfs-client admin user add ");
}

static int print_examples (void)
{
    for (tool_choice_t choice = {.info = &client_info}; tool_next_choice (&choice);)
        fputs ((choice.sub ? choice.sub : choice.verb)->examples, stdout);
    return 0;
}

int main (int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (the_overview_lists_commands_by_topic),
        cmocka_unit_test (every_command_has_help_with_an_example),
        cmocka_unit_test (every_example_parses),
        cmocka_unit_test (families_list_their_subcommands),
        cmocka_unit_test (help_shows_exactly_the_accepted_options),
        cmocka_unit_test (a_usage_error_shows_the_usage_of_the_subcommand),
        cmocka_unit_test (defaults_and_other_orders_are_accepted),
    };
    if (argc == 2 && strcmp (argv[1], "--examples") == 0)
        return print_examples ();
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("help", tests, setup, client_teardown);
}
