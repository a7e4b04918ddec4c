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
#include "client/tool/tool.h"
#include "common/memory.h"
#include "t/lib/seeds.h"
#include "t/lib/skip.h"

enum { SEEDS = 6, WORDS = 100, WORD_MAX = 8 };

static void check_seed (const char *shell, unsigned seed)
{
    static const char bytes[] = "''\\\\\"!$`%~*?#&;|<>(){}[]=^ \ta0-\xc3\xa9\xff\n";
    /* csh cannot quote a line break in a way that the other shells share. */
    const size_t choices = strlen (bytes) - (strcmp (shell, "tcsh") == 0);
    char expected[WORDS * WORD_MAX + 1] = "", *end = expected, *out;
    char *script = memory_strdup ("env printf '%s/'");
    unsigned state = seed;

    for (int i = 0; i < WORDS; i++) {
        const char *word = end;
        for (int len = rand_r (&state) % WORD_MAX; len > 0; len--)
            *end++ = bytes[(size_t)rand_r (&state) % choices];
        char *quoted = tool_quoted (word), *shorter = script;
        script = memory_printf ("%s %s", shorter, quoted);
        *end++ = '/';
        free (shorter);
        free (quoted);
    }
    for (unsigned depth = seed % 3; depth > 0; depth--)
        script = remote_sh (script);
    setenv ("SCRIPT", script, 1);
    remote_here (memory_printf ("%s -c \"$SCRIPT\" 2>&1", shell), 0, &out, NULL);
    assert_string_equal (out, expected);
    free (script);
    free (out);
}

static void check_shell (void **state)
{
    const char *shell = *state;

    if (remote_here (memory_printf ("command -v %s", shell), 0, NULL, NULL) < 0)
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
