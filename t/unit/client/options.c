/* SPDX-License-Identifier: MPL-2.0 */
/* Parses every option in the tables of the program that PROGRAM_INFO names, with valid
 * and invalid values. A child process parses each command line, and no command runs. */
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/tool/command/command.h"
#include "common/memory.h"
#include "common/units.h"

#undef fail
#include <cmocka.h>

extern const tool_info_t PROGRAM_INFO;

enum { STORED = 40, NOT_STORED };

/* Values for the options that a function parses or checks. KEY is the name of an
 * option, or of its value. BAD is NULL if every text is valid. */
static const struct sample {
    const char *key, *good, *bad;
} samples[] = {
    {"A-B", "1-2", "2-1"},
    {"DATE", "2031-12-24", "2031-02-30"},
    {"DAYS", "3d", "soon"},
    {"PATTERN", "*.o", NULL},
    {"on|off", "on", "yes"},
    {"adopt", "anna", NULL},
    {"bandwidth", "1MiB", "1KiB"},
    {"bucket-after", "1d", "soon"},
    {"code", "4+2", "4"},
    {"code-after", "1d", "soon"},
    {"dir", "/a", NULL},
    {"encrypt", "e2e", "yes"},
    {"exclude", "/a", NULL},
    {"exclude-from", "/dev/null", "/dev/null/missing"},
    {"expires", "2031-12-24", "soon"},
    {"fail", "w1", NULL},
    {"grant", "read:/a", "see:/a"},
    {"host", "localhost", "a#b"},
    {"hours", "08:00-18:00", "noon"},
    {"include", "/dev/null", NULL},
    {"include-from", "/dev/null", "/dev/null/missing"},
    {"keep", "daily=7", "daily"},
    {"lower-tolerance", "accept", "yes"},
    {"mode", "750", "9"},
    {"port", "9000", "a#b"},
    {"stage", "before", "during"},
    {"priority", "high", "urgent"},
    {"region", "eu-west-1", "a b"},
    {"request", "1f", "xyz"},
    {"retention", "governance", "yes"},
    {"tag", "a=b", "=b"},
    {"user", "anna", ""},
    {"versioning", "enabled", "yes"},
    {"write", "7", NULL},
};

static const tool_verb_t *entry_of (const tool_choice_t *choice)
{
    return choice->sub ? choice->sub : choice->verb;
}

static uint64_t load (const void *member, size_t width)
{
    return width == 1   ? *(const uint8_t *)member
           : width == 2 ? *(const uint16_t *)member
           : width == 4 ? *(const uint32_t *)member
                        : *(const uint64_t *)member;
}

static bool is_stored (tool_call_t *call, const tool_option_t *row, const char *text,
                       uint64_t number)
{
    tool_call_t initial = {0};

    if (!row->owner)
        return !row->help; /* an ignored option must be hidden */
    const char *args = tool_args (call, row->owner, row->owner_size);
    const void *member = args + row->offset;
    if (row->also && !args[row->also - 1])
        return false;
    if (row->type == TOOL_TYPE_TEXT)
        return *(char *const *)member && strcmp (*(char *const *)member, text) == 0;
    if (!row->parse && !row->callback)
        return load (member, row->width) == number;
    /* Only the function knows the result, which must differ from the default. */
    tool_apply_defaults (&initial, row);
    return row->width == 0 ||
           memcmp (member, (char *)initial.args + row->offset, row->width) != 0;
}

/* Skips the leak check of the sanitizers, which would take most of the time. */
static void exit_at_once (int status, void *arg)
{
    (void)arg;
    _exit (status);
}

static tool_call_t *parse (const tool_choice_t *choice, const char *flag,
                           const char *text)
{
    static char *argv[16];
    char name[TOOL_NAME_MAX];
    char *words = memory_printf ("program %s %s", tool_name (choice, name), flag);
    int argc = 0;

    while (words)
        argv[argc++] = strsep (&words, " ");
    if (text)
        argv[argc++] = memory_strdup (text);
    for (const char *a = entry_of (choice)->args; *a && *a != '[';
         a = tool_next_word (a))
        argv[argc++] = memory_strdup ("operand");
    return tool_parse (choice->info, argc, argv);
}

/* Gives TEXT to each spelling of ROW. With the status STORED, it must become NUMBER. */
static void check (const tool_choice_t *choice, const tool_option_t *row,
                   const char *text, int expected, uint64_t number)
{
    char flags[2][TOOL_NAME_MAX] = {{'-', row->letter}}, name[TOOL_NAME_MAX];
    int status;

    snprintf (flags[1], sizeof flags[1], "--%s", row->name);
    for (int i = row->letter ? 0 : 1; i < (*row->name ? 2 : 1); i++) {
        const pid_t pid = fork ();
        if (pid == 0) {
            on_exit (exit_at_once, NULL);
            if (expected != STORED)
                close (STDERR_FILENO);
            _exit (is_stored (parse (choice, flags[i], text), row, text, number)
                       ? STORED
                       : NOT_STORED);
        }
        assert_true (pid > 0 && waitpid (pid, &status, 0) == pid);
        if (!WIFEXITED (status) || WEXITSTATUS (status) != expected)
            fail_msg ("%s %s '%s': the wait status is %#x", tool_name (choice, name),
                      flags[i], text ? text : "", status);
    }
}

static void check_number (const tool_choice_t *choice, const tool_option_t *row,
                          uint64_t number, int expected)
{
    char text[32];

    snprintf (text, sizeof text, "%" PRIu64 "%s", number,
              row->type == TOOL_TYPE_DURATION  ? "ns"
              : row->type == TOOL_TYPE_TIMEOUT ? "ms"
                                               : "");
    check (choice, row, text, expected, number);
}

static void check_range (const tool_choice_t *choice, const tool_option_t *row)
{
    static const char *const malformed[] = {"", "x", "-1", "1x",
                                            "99999999999999999999"};

    check_number (choice, row, row->min, STORED);
    check_number (choice, row, row->max < UINT64_MAX ? row->max : 1ULL << 62, STORED);
    if (row->min > 0)
        check_number (choice, row, row->min - 1, TOOL_EXIT_USAGE);
    if (row->max < UINT64_MAX)
        check_number (choice, row, row->max + 1, TOOL_EXIT_USAGE);
    for (size_t i = 0; i < sizeof malformed / sizeof *malformed; i++)
        check (choice, row, malformed[i], TOOL_EXIT_USAGE, 0);
    check (choice, row, "none", row->none ? STORED : TOOL_EXIT_USAGE, 0);
    if (row->type == TOOL_TYPE_SIZE)
        check (choice, row, "1MiB", STORED, MIB);
    if (row->type == TOOL_TYPE_TIMEOUT)
        check (choice, row, "2", STORED, 2000);
    if (row->unit)
        check (choice, row, "2", STORED, 2 * row->unit);
}

static void check_sample (const tool_choice_t *choice, const tool_option_t *row)
{
    for (size_t i = 0; i < sizeof samples / sizeof *samples; i++) {
        const struct sample *s = &samples[i];
        if (strcmp (s->key, row->name) != 0 && strcmp (s->key, row->value) != 0)
            continue;
        check (choice, row, s->good, STORED, 0);
        if (s->bad)
            check (choice, row, s->bad, TOOL_EXIT_USAGE, 0);
        return;
    }
    fail_msg ("add a sample for --%s to t/unit/client/options.c", row->name);
}

static void check_table (const tool_choice_t *choice, const tool_option_t *table)
{
    for (const tool_option_t *row = table; row && row->name; row++) {
        if (row->type != TOOL_TYPE_NONE)
            assert_int_equal (row->value != NULL, row->type >= TOOL_TYPE_TEXT);
        if (!row->value)
            check (choice, row, NULL, STORED, row->constant);
        else if (row->parse || row->callback)
            check_sample (choice, row);
        else if (row->type >= TOOL_TYPE_NUMBER)
            check_range (choice, row);
        else
            check (choice, row, "-some text", STORED, 0);
    }
}

static void every_option_stores_or_refuses_its_value (void **state)
{
    tool_choice_t choice = {.info = &PROGRAM_INFO};
    const tool_option_t *common[4];

    (void)state;
    while (tool_next_choice (&choice))
        check_table (&choice, entry_of (&choice)->options);
    /* The last common table is omitted, because --help and --version exit. */
    choice.verb = tool_find_verb (&PROGRAM_INFO, "status");
    tool_common_options (&choice, common);
    for (size_t i = 0; common[i + 1]; i++)
        check_table (&choice, common[i]);
}

static void every_command_has_a_function (void **state)
{
    tool_choice_t choice = {.info = &PROGRAM_INFO};
    char name[TOOL_NAME_MAX];

    (void)state;
    while (tool_next_choice (&choice)) {
        const tool_verb_t *entry = entry_of (&choice);
        if ((entry->run == NULL) != (strcmp (entry->args, TOOL_SUBCOMMAND) == 0))
            fail_msg ("%s: only an entry that needs a subcommand has no function",
                      tool_name (&choice, name));
    }
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (every_command_has_a_function),
        cmocka_unit_test (every_option_stores_or_refuses_its_value)};

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("options", tests, NULL, NULL);
}
