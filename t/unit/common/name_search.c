/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the matching of names against the text of a search. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#undef fail
#include "common/name_search.h"

static int init (name_search_t *search, const char *text)
{
    return name_search_init (search, text, strlen (text), &(dfs_error_t){0});
}

static void test_matches (void **state)
{
    static const struct {
        const char *text, *name;
        bool matches;
    } cases[] = {
        {"muller 2024", "Angebot Müller 2024.txt", true},
        {" 2024\tANGEBOT ", "Angebot Müller 2024.txt", true},
        {"muller 2025", "Angebot Müller 2024.txt", false},
        {"MÜLLER", "Mu\u0308ller", true},
        {"Mu\u0308ller", "müller", true},
        {"müller", "M\xfcller", true},
        {"\ufeffplan\u00a0b\r\n", "b-plan", true},
        {"strasse lodz oster", "Straße Łódź Øster", true},
        {"ΟΔΟΣ отчет", "οδός ОТЧЁТ", true},
        {"\ud55c", "\u1112\u1161\u11ab", true},
        {"報告", "年次報告書", true},
        {"報告", "年次計画書", false},
        {"*.pdf", "A.PDF", true},
        {"*.pdf", "a.pdf.txt", false},
        {"a*", "ba", false},
        {"a*b*c", "a-c-b-c", true},
        {"ab*ba", "aba", false},
        {"**", "x", true},
        {"[a]?", "x[a]?y", true},
        {"[a]?", "ab", false},
    };
    name_search_t search;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal (init (&search, cases[i].text), 0);
        const bool matches =
            name_search_matches (&search, cases[i].name, strlen (cases[i].name));
        assert_string_equal (matches == cases[i].matches ? "" : cases[i].text, "");
    }
}

static void test_limits (void **state)
{
    char text[NAME_SEARCH_MAX + 2] = "";
    name_search_t search;

    (void)state;
    assert_int_equal (init (&search, " \u0308 "), DFS_EINVAL);
    assert_int_equal (init (&search, "a b c d e f g h i j k l m n o p"), 0);
    assert_int_equal (init (&search, "a b c d e f g h i j k l m n o p q"), DFS_EINVAL);
    memset (text, 'a', NAME_SEARCH_MAX + 1);
    assert_int_equal (init (&search, text), DFS_EINVAL);
    /* This character has the longest decomposition. */
    for (size_t i = 0; i + 3 < NAME_SEARCH_MAX; i += 3)
        memcpy (text + i, "\ufdfa", 3);
    text[NAME_SEARCH_MAX - 1] = 'z';
    assert_int_equal (init (&search, "*aaz"), 0);
    assert_true (name_search_matches (&search, text, NAME_SEARCH_MAX));
}

int main (void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test (test_matches),
                                       cmocka_unit_test (test_limits)};

    return cmocka_run_group_tests (tests, NULL, NULL);
}
