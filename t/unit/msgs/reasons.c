/* SPDX-License-Identifier: MPL-2.0 */
/* The table of reasons: what must never change, its markup, and reasons in errors. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "common/hash/digest.h"
#include "common/units.h"
#include "msgs/reason.h"

#define EACH_ROW(row)                                                                  \
    for (const reason_row_t *row = reason_rows; row < reason_rows + reason_n_rows;     \
         row++)

/* --- what never changes --- */

/* Returns the line of ROW in t/data/reasons. */
static const char *line_of (const reason_row_t *row)
{
    static const char *const types[] = {
        [REASON_TYPE_NUMBER] = "NUMBER",     [REASON_TYPE_SIZE] = "SIZE",
        [REASON_TYPE_DURATION] = "DURATION", [REASON_TYPE_TIME] = "TIME",
        [REASON_TYPE_TEXT] = "TEXT",         [REASON_TYPE_PATH] = "PATH",
        [REASON_TYPE_CAUSE] = "CAUSE"};
    static char line[256];
    int at = sprintf (line, "%u %s", row->number, row->name);

    for (size_t i = 0; i < REASON_ARGUMENTS_MAX && row->types[i]; i++)
        at += sprintf (line + at, " %s", types[row->types[i]]);
    sprintf (line + at, "\n");
    return line;
}

static void numbers_and_types_never_change (void **state)
{
    char path[4096], line[256];
    size_t n = 0;

    (void)state;
    snprintf (path, sizeof path, "%s/t/data/reasons",
              getenv ("srcdir") ? getenv ("srcdir") : ".");
    FILE *file = fopen (path, "r");
    assert_non_null (file);
    while (fgets (line, sizeof line, file)) {
        if (line[0] == '#')
            continue;
        const reason_row_t *row = reason_row ((uint32_t)strtoul (line, NULL, 10));
        assert_string_equal (row ? line_of (row) : "a deleted row", line);
        n++;
    }
    fclose (file);
    assert_true (n > 0);
    EACH_ROW (row)
    assert_ptr_equal (reason_row (row->number), row); /* numbers are unique */
}

/* Format levels 1 to 3 are released, so these two values are final. If this test fails,
 * restore the frozen text, or give the new row NOT_FROZEN. */
static void frozen_texts_neither_change_nor_grow (void **state)
{
    uint32_t sum = 0;
    size_t n = 0;

    (void)state;
    EACH_ROW (row)
    {
        char line[1024];
        uint8_t digest[32];
        if (!row->frozen)
            continue;
        digest_sha256 (line, (size_t)sprintf (line, "%u %s", row->number, row->frozen),
                       digest);
        sum += (uint32_t)digest[0] << 16 | (uint32_t)digest[1] << 8 | digest[2];
        n++;
    }
    assert_int_equal (n, 284);
    assert_int_equal (sum, 0x925cfda1);
}

static void assert_frozen (const Dfs__Reason *reason, const char *expected)
{
    char text[REASON_TEXT_SIZE];

    assert_string_equal (reason_format_frozen (reason, text, sizeof text), expected);
}

/* Before units_format_size, units_format_duration or path_escape can change, the frozen
 * texts need a copy of the old function. */
static void frozen_arguments_keep_their_format (void **state)
{
    const uint64_t time = 1700000000 * SEC, gib = 1ULL << 30;
    static const struct {
        uint64_t ns;
        const char *text;
    } durations[] = {{5000, "5us"},         {7 * MS, "7ms"},
                     {1500 * MS, "1.5s"},   {61 * SEC, "1m01s"},
                     {3660 * SEC, "1h01m"}, {90000 * SEC, "1d01h"}};

    (void)state;
    for (size_t i = 0; i < sizeof durations / sizeof durations[0]; i++) {
        char text[64];
        snprintf (text, sizeof text, "it is locked for another %s", durations[i].text);
        assert_frozen (REASON (REASON_SNAPSHOT_LOCKED, durations[i].ns), text);
    }
    assert_frozen (REASON (REASON_DIRECTORY_BYTE_QUOTA, 1023, 1536, 15 << 20),
                   "the quota of 1023 B above it has 1.50 KiB left, and this needs "
                   "15.0 MiB");
    assert_frozen (
        REASON (REASON_DIRECTORY_BYTE_QUOTA, 150 * gib, gib << 10, gib << 20),
        "the quota of 150 GiB above it has 1.00 TiB left, and this needs "
        "1.00 PiB");
    assert_frozen (REASON (REASON_INVITATION_USED, time, (char *)NULL),
                   "this invitation was used on 14 November 2023 at 22:13 UTC by "
                   "another machine");
    assert_frozen (REASON (REASON_VERSION_PRUNED, 5, 9, time, "s"),
                   "version 5 is not kept any more; the first that is whole there is 9 "
                   "(2023-11-14 22:13:20 UTC); the nearest snapshot is s");
    assert_frozen (REASON (REASON_AUDIT_KEY_ADD, "k", true, reason_path (7, "a\\\n", 3),
                           2, "ada", true, false, time),
                   "key add k --s3 --dir inode 7 a\\\\\\x0a --add --owner ada --mount "
                   "--expires 2023-11-14T22:13:20Z");
    assert_frozen (REASON (REASON_AUDIT_LIMIT, "ada", 0, reason_if (false, 0), 10, 3),
                   "admin limit ada --read none --ops 10 --priority high");
    assert_frozen (REASON (REASON_AUDIT_QUOTA, (char *)NULL, reason_path (7, "", 0),
                           4096, reason_if (false, 0)),
                   "quota inode 7 4096");
    assert_frozen (REASON (REASON_AUDIT_MASTER_KEY, 255),
                   "admin encryption: new master key 00000000000000ff");
    assert_frozen (REASON (REASON_AUDIT_POLICY_REMOVE, 2, -1),
                   "policy 2: step -1 of its removal");
}

/* --- every row --- */

/* Returns the arguments that TEXT uses, as a bit mask. */
static unsigned check_markup (const reason_row_t *row, const char *text)
{
    unsigned used = 0;
    int depth = 0;

    for (const char *p = text; *p; p++) {
        assert_true (depth > 0 || (*p != '|' && *p != '}'));
        depth += (*p == '{') - (*p == '}');
        if (*p != '{')
            continue;
        assert_in_range (p[1], '1', '0' + REASON_ARGUMENTS_MAX);
        assert_int_not_equal (row->types[p[1] - '1'], 0);
        assert_true (p[2] && strchr ("}.nsxdiw?:", p[2]));
        used |= 1U << (p[1] - '1');
    }
    assert_int_equal (depth, 0);
    return used;
}

static void markup_is_well_formed (void **state)
{
    (void)state;
    EACH_ROW (row)
    {
        const unsigned shown = check_markup (row, row->wording);
        if (row->frozen) /* a frozen text has all that the wording needs */
            assert_int_equal (shown & ~check_markup (row, row->frozen), 0);
    }
}

static void frozen_texts_are_shown_in_the_current_wording (void **state)
{
    (void)state;
    EACH_ROW (row)
    for (uint64_t n = 1; row->frozen && n <= 3; n++) {
        Dfs__ReasonArgument values[REASON_ARGUMENTS_MAX], *list[REASON_ARGUMENTS_MAX];
        Dfs__Reason reason = DFS__REASON__INIT, *cause = REASON (REASON_NO_POLICY, 7);
        char stored[REASON_TEXT_SIZE], shown[REASON_TEXT_SIZE], want[REASON_TEXT_SIZE];
        size_t i = 0;

        for (; i < REASON_ARGUMENTS_MAX && row->types[i]; i++)
            if (row->types[i] == REASON_TYPE_TEXT)
                list[i] = reason_set_string (&values[i], &"abcdefghi"[i]);
            else if (row->types[i] == REASON_TYPE_PATH)
                list[i] =
                    reason_set_path (&values[i], reason_path (n - 1, "a: b\\\xff", 6));
            else if (row->types[i] == REASON_TYPE_CAUSE)
                list[i] = reason_set_cause (&values[i], cause);
            else
                list[i] = reason_set_number (&values[i], n + i / 2);
        reason.number = row->number;
        reason.arguments = list;
        reason.n_arguments = i;
        reason_format_frozen (&reason, stored, sizeof stored);
        const uint32_t found = reason_translate (
            (enum reason_group) (row->number / 10000 * 10000 + 1), stored, shown);
        assert_string_equal (shown, reason_format (&reason, want, sizeof want));
        assert_int_equal (found, row->number);
    }
}

static void an_unknown_text_or_number_is_shown_as_it_is (void **state)
{
    Dfs__Reason future = DFS__REASON__INIT;
    char shown[REASON_TEXT_SIZE];

    (void)state;
    assert_int_equal (reason_translate (REASONS_REFUSAL, "no policy 7 here", shown), 0);
    assert_string_equal (shown, "no policy 7 here");
    assert_int_equal (reason_translate (REASONS_AUDIT, "no policy 7", shown), 0);
    future.number = 9999;
    assert_string_equal (reason_format (&future, shown, sizeof shown),
                         "unknown reason 9999");
}

/* --- errors --- */

static void an_error_keeps_its_reason_until_the_next_failure (void **state)
{
    dfs_error_t err, copy;

    (void)state;
    memset (&err, 1, sizeof err);
    assert_int_equal (fail_reason (&err, DFS_ENOENT, REASON_NO_POLICY, 7), DFS_ENOENT);
    assert_string_equal (err.text, "policy 7 does not exist");
    fail_from (&copy, DFS_EINVAL, &err);
    Dfs__Reason *reason = reason_of_error (&copy, NULL);
    assert_frozen (reason, "no policy 7");
    dfs__reason__free_unpacked (reason, NULL);
    wrap (&copy, "%0600d", 0);
    assert_int_equal (error_reason (&copy), REASON_NO_POLICY);
    assert_in_range (strlen (copy.text), 500, 507);
    fail (&err, DFS_EIO, "x");
    assert_int_equal (error_reason (&err), 0);
    assert_null (reason_of_error (&err, NULL));
    fail (&copy, DFS_EIO, "%0600d", 0);
    assert_int_equal (error_reason (&copy), 0);
    assert_int_equal (strlen (copy.text), 507);
}

static void the_longest_refusal_fits_into_an_error (void **state)
{
    char name[2000], expected[600];
    dfs_error_t err;

    (void)state;
    memset (name, 'x', sizeof name - 1);
    name[sizeof name - 1] = 0;
    fail_reason (&err, DFS_EROFS, REASON_RESTORE_MIRROR, name);
    Dfs__Reason *cause = reason_of_error (&err, NULL);
    fail_reason (&err, DFS_EROFS, REASON_RESTORE_FAILED, reason_path (0, name, 159),
                 cause);
    Dfs__Reason *reason = reason_of_error (&err, NULL);
    snprintf (expected, sizeof expected,
              "cannot restore %.159s: it is a mirror of %.200s", name, name);
    assert_frozen (reason, expected);
    dfs__reason__free_unpacked (reason, NULL);
    dfs__reason__free_unpacked (cause, NULL);
}

/* With --list, prints the content of t/data/reasons. */
int main (int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (numbers_and_types_never_change),
        cmocka_unit_test (frozen_texts_neither_change_nor_grow),
        cmocka_unit_test (frozen_arguments_keep_their_format),
        cmocka_unit_test (markup_is_well_formed),
        cmocka_unit_test (frozen_texts_are_shown_in_the_current_wording),
        cmocka_unit_test (an_unknown_text_or_number_is_shown_as_it_is),
        cmocka_unit_test (an_error_keeps_its_reason_until_the_next_failure),
        cmocka_unit_test (the_longest_refusal_fits_into_an_error),
    };

    if (argc < 2 || strcmp (argv[1], "--list") != 0)
        return cmocka_run_group_tests_name ("reasons", tests, NULL, NULL);
    puts (
        "# The number, name and argument types of each reason. Lines are only added:\n"
        "# run `build/t/unit/msgs/reasons --list` for each release.");
    EACH_ROW (row)
    fputs (line_of (row), stdout);
    return 0;
}
