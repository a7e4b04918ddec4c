/* SPDX-License-Identifier: MPL-2.0 */
/* Sends seeded random words through each login shell, nested as in a remote command. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cluster/remote.h"
#include "t/lib/seeds.h"
#include "t/lib/skip.h"

enum { SEEDS = 6, N_WORDS = 100, WORD_MAX = 8 };

static void check_seed (const char *shell, unsigned seed)
{
    static const char bytes[] = "''\\\\\"!$`%~*?#&;|<>(){}[]=^ \ta0-\xc3\xa9\xff\n";
    /* csh cannot quote a line break in a way that the other shells share. */
    const size_t choices = strlen (bytes) - (strcmp (shell, "tcsh") == 0);
    char expected[N_WORDS * WORD_MAX + 1] = "", *end = expected, *out;
    char *script = remote_words (NULL, WORDS (SH (with_config), "printf", "%s/"));
    unsigned state = seed;

    for (int i = 0; i < N_WORDS; i++) {
        const char *word = end;
        for (int len = rand_r (&state) % WORD_MAX; len > 0; len--)
            *end++ = bytes[(size_t)rand_r (&state) % choices];
        if (strcmp (word, "{}") == 0) /* with_config would replace it */
            *--end = 0;
        script = remote_words (script, WORDS (word));
        *end++ = '/';
    }
    for (unsigned depth = seed % 3; depth > 0; depth--) {
        char *inner = script;
        script = remote_words (NULL, WORDS ("sh", "-c", inner));
        free (inner);
    }
    assert_int_equal (remote_here (WORDS (shell, "-c", script), 0, &out, NULL), DFS_OK);
    assert_string_equal (out, expected);
    free (script);
    free (out);
}

static void check_shell (void **state)
{
    const char *shell = *state;

    if (remote_here (WORDS (shell, "-c", "true"), 0, NULL, NULL) < 0)
        skip_because ("this shell is not installed");
    FOR_SEEDS (SEEDS)
    {
        check_seed (shell, (unsigned)seed);
    }
}

#define SHELL(name)                                                                    \
    {                                                                                  \
        name, check_shell, NULL, NULL, (char *)(name)                                  \
    }

int main (void)
{
    const struct CMUnitTest tests[] = {SHELL ("sh"), SHELL ("bash"), SHELL ("zsh"),
                                       SHELL ("fish"), SHELL ("tcsh")};

    return cmocka_run_group_tests (tests, NULL, NULL);
}
