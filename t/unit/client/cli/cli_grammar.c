/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the old spellings, the suggestions and the units of dfs-client's command line.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/verbs.h"
#include "client/tool/command/command.h"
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

static void both_spellings_have_the_same_result (void **state)
{
    static const char *const pairs[][2] = {
        {"admin --json drain w1", "admin worker drain --json w1"},
        {"admin --force remove -- w1", "admin worker remove --force w1"},
        {"admin brokers --json", "admin broker list --json"},
        {"admin user forget anna pc", "admin user revoke anna pc"},
        {"admin reclaim undo", "admin reclaim pause"},
        {"admin --user tree tree --lost take /x",
         "mirror promote --user tree --lost /x"},
        {"admin --read 1M limit acme", "admin limit set acme --read 1M"},
        {"trees --json", "mirror list --json"},
        {"conflicts list", "conflict list /list"},
        {"list -l /", "ls -l /"}};
    static char old_out[sizeof out], old_err[sizeof err];

    (void)state;
    for (size_t i = 0; i < COUNT (pairs); i++) {
        const int status = client (pairs[i][0]);
        memcpy (old_out, out, sizeof out);
        memcpy (old_err, err, sizeof err);
        assert_null (strstr (err, "Usage:"));
        assert_int_equal (client (pairs[i][1]), status);
        assert_string_equal (out, old_out);
        assert_string_equal (err, old_err);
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
    expect ("--config /down admin backup ./create", 6, "");
    expect ("trees x", 2, "too many operands");
}

static void a_plain_number_keeps_its_unit (void **state)
{
    (void)state;
    expect ("--config /down sync --bwlimit 64 . :/a", 6, "");
    expect ("--config /down sync --bwlimit 63 . :/a", 2, "at least 64KiB");
    expect ("--config /down sync --b 64 . :/a", 6, "");
    expect ("--config /down sync --bandwidth 64 . :/a", 2, "at least 64KiB");
    expect ("--config /down sync --bandwidth 65536 . :/a", 6, "");
}

static void durations_accept_units (void **state)
{
    (void)state;
    assert_int_equal (tool_timeout ("--timeout", "90", 1000), 90000);
    assert_int_equal (tool_timeout ("--timeout", "1m30s", 1000), 90000);
    assert_int_equal (tool_timeout ("--timeout", "1us", 1000), 1);
    expect ("ls --timeout 1m /", 0, "");
    expect ("ls --timeout 1y /", 2, "'1y' exceeds the maximum of ");
    expect ("ls --timeout 1x /", 2, "'1x' is not a duration");
    expect ("--config /down sync --modify-window 2s . :/a", 6, "");
}

static void a_mistyped_word_gets_a_suggestion (void **state)
{
    static const char *const cases[][2] = {
        {"stauts", "unknown command 'stauts'; did you mean 'status'?\n"},
        {"mirrors list", "did you mean 'mirror'?\n"},
        {"snap list", "did you mean 'snapshot'?\n"},
        {"tress", "did you mean 'mirror list'?\n"},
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
        cmocka_unit_test (both_spellings_have_the_same_result),
        cmocka_unit_test (an_old_command_keeps_its_usage_errors),
        cmocka_unit_test (a_plain_number_keeps_its_unit),
        cmocka_unit_test (durations_accept_units),
        cmocka_unit_test (a_mistyped_word_gets_a_suggestion),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("grammar", tests, client_setup,
                                        client_teardown);
}
