/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the translation of stored texts for display, and the tables that drive it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "broker/namespace/db/reword.h"
#include "common/dfs_error.h"

enum { TEXT = 1024, SHOWN_MAX = 1200, ERROR_MAX = sizeof ((dfs_error_t *)0)->text };

static arena_t *arena;

static int setup (void **state)
{
    (void)state;
    arena = arena_new (1 << 20);
    return arena ? 0 : -1;
}

static int teardown (void **state)
{
    (void)state;
    arena_destroy (&arena);
    return 0;
}

static const char *with_row (const char *stored, const char *shown, const char *text)
{
    return reword (arena, (const reword_row_t[]){{stored, shown}, {NULL, NULL}}, text);
}

static void a_pattern_must_match_the_entire_text (void **state)
{
    static const char *const others[] = {"", "old", "old text!", "an old text",
                                         "Old text"};
    (void)state;
    assert_string_equal (with_row ("old text", "new", "old text"), "new");
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        const char *shown = with_row ("old text", "new", others[i]);
        assert_string_equal (shown, others[i]);
        assert_ptr_not_equal (shown, others[i]);
    }
}

static void wildcards_match_as_little_as_possible (void **state)
{
    static const char *const cases[][4] = {
        /* pattern, replacement, text, result */
        {"a %w b", "<%1>", "a one b", "<one>"},
        {"a %w b", "<%1>", "a one two b", "a one two b"},
        {"a %w b", "<%1>", "a  b", "a  b"},
        {"a %w", "<%1>", "a ", "a "},
        {"a %s b", "<%1>", "a one two b", "<one two>"},
        {"a%s", "<%1>", "a", "<>"},
        {"%s:%s", "<%1|%2>", "a:b:c", "<a|b:c>"},
        {"%w%s", "<%1|%2>", "ab c", "<a|b c>"},
        {"%s: %w!", "<%1|%2>", "a: b c: d!", "<a: b c|d>"},
        {"%w %w", "%2 %1 %2", "a b", "b a b"},
        {"a %s", "<%1>", "a %1 %s 100%", "<%1 %s 100%>"},
        {"%w %w %w %w %w %w %w %w %w", "%9%5%1", "a b c d e f g h i", "iea"}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_string_equal (with_row (cases[i][0], cases[i][1], cases[i][2]),
                             cases[i][3]);
}

static void the_first_matching_row_applies (void **state)
{
    static const reword_row_t rows[] = {
        {"a b", "first"}, {"a %w", "second"}, {"a c", "third"}, {NULL, NULL}};
    (void)state;
    assert_string_equal (reword (arena, rows, "a b"), "first");
    assert_string_equal (reword (arena, rows, "a c"), "second");
}

/* Replaces each wildcard of ROW with a distinct value. A value for %s has two words if
 * SPACES is set. Writes the resulting stored and shown texts. */
static void make_example (const reword_row_t *row, bool spaces, char stored[TEXT],
                          char shown[TEXT])
{
    char values[9][16];
    int n = 0;

    for (const char *p = row->stored; *p; p++) {
        if (*p != '%') {
            *stored++ = *p;
            continue;
        }
        if (n == 9 || (*++p != 'w' && *p != 's'))
            fail_msg ("'%s' has an invalid wildcard, or more than nine", row->stored);
        snprintf (values[n], sizeof values[n], "V%c%s", '1' + n,
                  spaces && *p == 's' ? " more" : "");
        stored = stpcpy (stored, values[n++]);
    }
    for (const char *p = row->shown; *p; p++) {
        if (*p != '%')
            *shown++ = *p;
        else if (*++p >= '1' && *p < '1' + n)
            shown = stpcpy (shown, values[*p - '1']);
        else
            fail_msg ("'%s' refers to a wildcard that does not exist", row->shown);
    }
    *stored = *shown = 0;
}

static void check_table (const reword_row_t *rows)
{
    char stored[TEXT], shown[TEXT];

    assert_non_null (rows->stored);
    for (const reword_row_t *row = rows; row->stored; row++)
        for (int spaces = 0; spaces < 2; spaces++) {
            arena_reset (arena);
            make_example (row, spaces, stored, shown);
            for (const reword_row_t *earlier = rows; earlier < row; earlier++)
                if (!*with_row (earlier->stored, "", stored))
                    fail_msg ("'%s' shadows '%s'", earlier->stored, row->stored);
            assert_string_equal (reword (arena, rows, stored), shown);
            assert_true (strlen (shown) < ERROR_MAX);
            /* An error can pass through the translation a second time. */
            if (rows == reword_errors)
                assert_string_equal (reword (arena, rows, shown), shown);
        }
}

static void every_row_is_valid_and_reachable (void **state)
{
    (void)state;
    check_table (reword_errors);
    check_table (reword_audit);
    check_table (reword_holds);
}

static void the_cause_of_a_failed_restore_is_translated (void **state)
{
    static const char *const cases[][2] = {
        {"cannot restore d/f: no policy 7",
         "cannot restore d/f: policy 7 does not exist"},
        {"cannot restore a: b: c: no policy 7",
         "cannot restore a: b: c: policy 7 does not exist"},
        {"cannot restore d/f: unknown cause", "cannot restore d/f: unknown cause"},
        {"cannot restore d/f", "cannot restore d/f"},
        {"cannot open d/f: no policy 7", "cannot open d/f: no policy 7"},
        {"no policy 7", "policy 7 does not exist"}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_string_equal (reword_error (arena, cases[i][0]), cases[i][1]);
}

static void the_text_and_notes_of_a_result_are_translated (void **state)
{
    char text[] = "no policy 7", reason[] = "it is a mirror of b:/docs";
    Dfs__RestoreNote note = DFS__RESTORE_NOTE__INIT, *notes[] = {&note};
    Dfs__OpResult result = DFS__OP_RESULT__INIT;
    const char *unset = result.text;
    (void)state;

    reword_result (arena, &result);
    assert_ptr_equal (result.text, unset);
    result.text = text;
    result.restore = arena_zalloc (arena, sizeof *result.restore);
    result.restore->n_notes = 1;
    result.restore->notes = notes;
    note.text = reason;
    reword_result (arena, &result);
    assert_string_equal (result.text, "policy 7 does not exist");
    assert_string_equal (note.text, "the directory is a mirror of b:/docs");
    assert_string_equal (text, "no policy 7");
}

static void long_texts_are_truncated_only_beyond_the_stored_limit (void **state)
{
    char filler[4 * SHOWN_MAX] = "", text[5 * SHOWN_MAX];
    (void)state;

    memset (filler, 'x', sizeof filler - 1);
    /* The longest audit text is translated completely. */
    snprintf (text, sizeof text, "unshare /%.*s is changed here", TEXT - 26, filler);
    assert_int_equal (strlen (text), TEXT - 1);
    assert_string_equal (strrchr (reword (arena, reword_audit, text), 'x'),
                         "x is no longer a mirror");

    assert_string_equal (reword (arena, reword_errors, filler), filler);
    const char *shown = with_row ("%s", "<%1|%1>", filler);
    assert_int_equal (strlen (shown), SHOWN_MAX - 1);
    assert_int_equal (strspn (shown + 1, "x"), SHOWN_MAX - 2);
    snprintf (text, sizeof text, "cannot restore %s: no policy 7", filler);
    shown = reword_error (arena, text);
    assert_int_equal (strlen (shown), 2 * SHOWN_MAX - 1);
    assert_memory_equal (shown, text, 2 * SHOWN_MAX - 1);
}

static void a_full_arena_gives_null (void **state)
{
    arena_t *full = arena_new (4096);
    (void)state;

    while (arena_alloc (full, 1))
        ;
    assert_null (reword (full, reword_errors, "no policy 7"));
    assert_null (reword_error (full, "cannot restore f: no policy 7"));
    arena_destroy (&full);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (a_pattern_must_match_the_entire_text),
        cmocka_unit_test (wildcards_match_as_little_as_possible),
        cmocka_unit_test (the_first_matching_row_applies),
        cmocka_unit_test (every_row_is_valid_and_reachable),
        cmocka_unit_test (the_cause_of_a_failed_restore_is_translated),
        cmocka_unit_test (the_text_and_notes_of_a_result_are_translated),
        cmocka_unit_test (long_texts_are_truncated_only_beyond_the_stored_limit),
        cmocka_unit_test (a_full_arena_gives_null),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("reword", tests, setup, teardown);
}
