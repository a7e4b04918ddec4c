/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the usage errors, old spellings, suggestions and units of dfs-client. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/verbs.h"
#include "client/tool/command/command.h"
#include "config.h"
#include "t/unit/client/cli/cli_client.h"

#include <cmocka.h> /* last, because its fail () macro conflicts with ours */

#define COUNT(array) (sizeof (array) / sizeof *(array))

static void expect (const char *words, int status, const char *part)
{
    if (client (words) != status || !strstr (err, part))
        fail_msg ("%s: expected status %d and '%s', but got:\n%s", words, status, part,
                  err);
}

static void an_old_command_shows_the_help_of_the_current_one (void **state)
{
    const tool_alias_t *alias;
    char words[128], usage[128];
    size_t i;

    (void)state;
    for (i = 0; (alias = tool_alias (&client_info, i)); i++) {
        if (alias->command)
            continue;
        snprintf (usage, sizeof usage, "Usage: dfs-client %s ", alias->new);
        snprintf (words, sizeof words, "%s %s --help", alias->old,
                  alias->operand ? "x" : "");
        assert_int_equal (client (words), 0);
        assert_memory_equal (out, usage, strlen (usage));
        snprintf (words, sizeof words, "help %s %s", alias->old,
                  alias->operand ? "x" : "");
        assert_int_equal (client (words), 0);
        assert_memory_equal (out, usage, strlen (usage));
    }
    assert_true (i > 30);
}

static void no_help_mentions_an_old_spelling (void **state)
{
    tool_choice_t choice = {.info = &client_info};
    char name[TOOL_NAME_MAX], text[128];
    const tool_alias_t *alias;

    (void)state;
    do {
        snprintf (text, sizeof text, "help %s", tool_name (&choice, name));
        assert_int_equal (client (text), 0);
        for (size_t i = 0; (alias = tool_alias (&client_info, i)); i++) {
            if (alias->operand ||
                (alias->command && strcmp (alias->command, name) != 0))
                continue;
            snprintf (text, sizeof text, "%s %s", alias->command ? "" : "dfs-client",
                      alias->old);
            if (strstr (out, text))
                fail_msg ("'%s' in:\n%s", text, out);
        }
    } while (tool_next_choice (&choice));
}

static void wrong_usage_exits_2_with_the_usage (void **state)
{
    (void)state;
    static const char *const wrong[] = {"",
                                        "nosuch",
                                        "history",
                                        "put",
                                        "ls --nosuch",
                                        "ls -Z",
                                        "--nosuch ls",
                                        "get",
                                        "stat",
                                        "mv /a",
                                        "cat",
                                        "find",
                                        "put --if-version",
                                        "put --if-version x a /b",
                                        "put --if-version 0 a /b",
                                        "put --chunk-size 1 a",
                                        "status extra",
                                        "rm --json /x",
                                        "--timeout x ls"};
    for (size_t i = 0; i < COUNT (wrong); i++) {
        if (client (wrong[i]) != 2 || !strstr (err, "Usage: dfs-client "))
            fail_msg ("'%s': %s", wrong[i], err);
        /* The lines are the error, the usage and a reference to the help. */
        size_t lines = 0;
        for (const char *p = err; (p = strchr (p, '\n')); p++)
            lines++;
        if (lines != 3 || !strstr (err, "\nTry 'dfs-client ") ||
            !strstr (err, "--help'.\n"))
            fail_msg ("'%s': %s", wrong[i], err);
        assert_string_equal (out, "");
    }
    assert_int_equal (client ("mv /a"), 2);
    assert_non_null (strstr (err, "\nUsage: dfs-client mv [OPTION…] SRC… DEST\n"
                                  "Try 'dfs-client mv --help'.\n"));
    assert_int_equal (client ("--help"), 0);
    assert_non_null (strstr (out, "\n  put  "));
    assert_int_equal (client ("put --help"), 0);
    assert_non_null (strstr (out, "--no-clobber"));
    assert_int_equal (client ("--version"), 0);
    assert_string_equal (out, "dfs-client " PACKAGE_VERSION "\n");
}

static void wrong_arguments_are_refused_without_a_cluster (void **state)
{
    static const char *const wrong[] = {"put -",
                                        "get -r /dir -",
                                        "get --range=5 /f -",
                                        "get --range=- /f -",
                                        "get --range=a-b /f -",
                                        "get --range=4-2 /f -",
                                        "get --range=1-2-3 /f -",
                                        "get --range=-1-2 /f -",
                                        "get --range= /f -",
                                        "mkdir -m 9 /z",
                                        "find -0l *",
                                        "find -0 --json *",
                                        "admin policy remove",
                                        "admin policy dance",
                                        "admin drain",
                                        "admin limit acme",
                                        "admin limit --ops 5",
                                        "admin limit remove",
                                        "admin limit acme --ops 0",
                                        "admin limit acme --write 1023",
                                        "admin limit acme --priority urgent"};

    (void)state;
    for (size_t i = 0; i < COUNT (wrong); i++)
        expect (wrong[i], 2, "\nUsage: ");
    expect ("admin reclaim dance", 2, "unknown subcommand 'reclaim dance'\n");
    expect ("admin reclaim", 2, "missing subcommand\nUsage: dfs-client admin reclaim ");
    expect ("admin user forget anna", 2, "missing operand MACHINE…\n");
    assert_int_equal (client ("put a"), 6);
    assert_says ("dfs-client: put: no broker answers");
}

static void h_without_operands_prints_the_help (void **state)
{
    static const char *const lines[] = {"-h", "ls -h", "cp -h", "put -h"};

    (void)state;
    for (size_t i = 0; i < COUNT (lines); i++) {
        assert_int_equal (client (lines[i]), 0);
        assert_non_null (strstr (out, "Usage: dfs-client "));
    }
}

static void an_old_command_keeps_its_usage_errors (void **state)
{
    (void)state;
    expect ("admin drain w1 --timeout", 2, "option '--timeout' needs an argument");
    expect ("admin limit set --read 1M", 2, "missing operand NAME");
    expect ("admin limit --read 1M", 2, "applies only to ");
    expect ("admin backup a b", 2, "unknown subcommand 'backup a'");
    expect ("admin backup create", 2, "missing operand FILE");
    expect ("admin backup check", 2, "missing operand FILE");
    expect ("admin backup ./create", 6, "");
    expect ("trees x", 2, "too many operands");
}

static void a_plain_number_keeps_its_unit (void **state)
{
    (void)state;
    expect ("sync --bwlimit 64 . :/a", 6, "");
    expect ("sync --bwlimit 63 . :/a", 2, "at least 64KiB");
    expect ("sync --b 64 . :/a", 6, "");
    expect ("sync --bandwidth 64 . :/a", 2, "at least 64KiB");
    expect ("sync --bandwidth 65536 . :/a", 6, "");
}

static void durations_accept_units (void **state)
{
    (void)state;
    assert_int_equal (tool_timeout ("--timeout", "90", 1000), 90000);
    assert_int_equal (tool_timeout ("--timeout", "1m30s", 1000), 90000);
    assert_int_equal (tool_timeout ("--timeout", "1us", 1000), 1);
    expect ("ls --timeout 1m /", 6, "");
    expect ("ls --timeout 1y /", 2, "'1y' exceeds the maximum of ");
    expect ("ls --timeout 1x /", 2, "'1x' is not a duration");
    expect ("sync --modify-window 2s . :/a", 6, "");
}

static void a_mistyped_word_gets_a_suggestion (void **state)
{
    static const char *const cases[][2] = {
        {"stauts", "unknown command 'stauts'; did you mean 'status'?\n"},
        {"mirrors list", "did you mean 'mirror'?\n"},
        {"snap list", "did you mean 'snapshot'?\n"},
        {"tress", "did you mean 'mirror list'?\n"},
        {"tree /a", "did you mean 'ls -R'?\n"},
        {"drain w1", "did you mean 'admin worker drain'?\n"},
        {"user add anna", "did you mean 'admin user'?\n"},
        {"admin mirror list", "did you mean 'mirror'?\n"},
        {"admin wokrer drain w1", "did you mean 'admin worker'?\n"},
        {"admin worker drian w1", "did you mean 'admin worker drain'?\n"},
        {"admin resume",
         "did you mean 'admin repair resume' or 'admin reclaim resume'?\n"},
        {"rm --prug /a", "unknown option '--prug'\n"},
        {"rm --pruge /a", "did you mean '--purge'?\n"},
        {"ls --timout=1", "did you mean '--timeout'?\n"},
        {"key rm k", "did you mean 'key remove'?\n"},
        {"admin user delete anna", "did you mean 'admin user remove'?\n"},
        {"snapshot add s", "did you mean 'snapshot create'?\n"},
        {"sync --del . :/a", "ambiguous option '--del'; did you mean '--delete', "
                             "'--delete-excluded' or '--delete-max'?\n"},
        {"frobnicate", "unknown command 'frobnicate'\n"},
        {"add", "unknown command 'add'\n"}};
    char word[300] = "";

    (void)state;
    for (size_t i = 0; i < COUNT (cases); i++)
        expect (cases[i][0], 2, cases[i][1]);
    memset (word, 'x', sizeof word - 1);
    expect (word, 2, "xx'\n");
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (an_old_command_shows_the_help_of_the_current_one),
        cmocka_unit_test (no_help_mentions_an_old_spelling),
        cmocka_unit_test (wrong_usage_exits_2_with_the_usage),
        cmocka_unit_test (wrong_arguments_are_refused_without_a_cluster),
        cmocka_unit_test (h_without_operands_prints_the_help),
        cmocka_unit_test (an_old_command_keeps_its_usage_errors),
        cmocka_unit_test (a_plain_number_keeps_its_unit),
        cmocka_unit_test (durations_accept_units),
        cmocka_unit_test (a_mistyped_word_gets_a_suggestion),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("grammar", tests, client_setup,
                                        client_teardown);
}
