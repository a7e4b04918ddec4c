/* SPDX-License-Identifier: MPL-2.0 */
/* Fuzzes the form of AssumeRole, the text of a session token, and the message in it.
 * With libFuzzer, the program runs a guided search. Otherwise it mutates valid inputs N
 * times (default 20000). */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/assume_role.h"
#include "common/memory.h"
#include "common/rng.h"
#include "msgs/auth/session_token.h"
#include "t/fuzz/good.h"
#include "t/lib/seeds.h"

enum { FORM, TEXT, MESSAGE, KINDS, NOW = 1800000000 };

static const char good_form[] =
    "Action=AssumeRole&Version=2011-06-15&DurationSeconds=900&Policy="
    "{\"Version\":\"2012-10-17\",\"Statement\":[{\"Effect\":\"Allow\",\"Action\":"
    "\"s3:*\",\"Resource\":[\"arn:aws:s3:::photos/users/anna%2Fin+box/*\","
    "\"arn:aws:s3:::thumbs/users/anna/summer/*.jpg\"]},"
    "{\"Effect\":\"Deny\",\"Action\":\"s3:*\",\"Resource\":\"*\"}]}";
static uint64_t accepted[KINDS];

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size);

/* The access decision relies on the form of each prefix. */
static bool read_token (const char *text)
{
    Dfs__SessionToken *token = session_token_decode (text);

    if (!token)
        return false;
    for (size_t i = 0; i < token->n_grants; i++) {
        const char *prefix = token->grants[i]->prefix;

        assert (token->grants[i]->dir == SESSION_TOKEN_DIR);
        assert (!prefix || (*prefix && *prefix != '/' && !strstr (prefix, "//") &&
                            prefix[strlen (prefix) - 1] == '/'));
    }
    dfs__session_token__free_unpacked (token, NULL);
    return true;
}

/* Returns the token for FORM, which the brokers must accept, or NULL. */
static char *issue (const char *form)
{
    assume_role_t role = {
        .access = (char[]){"app"}, .key = 9, .root = "/s3", .now = NOW};
    dfs_error_t err = {0};

    if (assume_role_read (&role, form, &err)) {
        assert (*err.text);
        free (role.token);
        return NULL;
    }
    assert (role.expires >= NOW + 900 && role.expires <= NOW + 365 * 86400);
    assert (read_token (role.token));
    return role.token;
}

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size)
{
    char *text = memory_strndup ((const char *)data, size), *issued = issue (text);
    Dfs__SessionToken *message = dfs__session_token__unpack (NULL, size, data);
    char *encoded = message ? session_token_encode (message) : NULL;

    accepted[FORM] += issued != NULL;
    accepted[TEXT] += read_token (text);
    accepted[MESSAGE] += read_token (encoded);
    dfs__session_token__free_unpacked (message, NULL);
    free (encoded);
    free (issued);
    free (text);
    return 0;
}

static size_t good_input (uint8_t *out, rng_t *rng)
{
    const uint64_t kind = rng_below (rng, KINDS);
    char *issued = issue (good_form);
    Dfs__SessionToken *token = session_token_decode (issued);

    token->nonce = rng_next (rng);
    char *text = session_token_encode (token);
    const size_t len =
        kind == MESSAGE
            ? dfs__session_token__pack (token, out)
            : strlen (strcpy ((char *)out, kind == FORM ? good_form : text));
    dfs__session_token__free_unpacked (token, NULL);
    free (issued);
    free (text);
    return len;
}

#ifdef DFS_LIBFUZZER
size_t LLVMFuzzerCustomMutator (uint8_t *data, size_t size, size_t max, unsigned seed)
{
    return mutate_good (good_input, data, size, max, seed);
}
#else
int main (int argc, char **argv)
{
    const uint64_t n = argc > 1 ? strtoull (argv[1], NULL, 10) : 20000;
    uint8_t data[SESSION_TOKEN_MAX + 1];
    bool reached = true;
    rng_t rng;

    rng_seed (&rng, seeds_single (5));
    for (uint64_t i = 0; i < n; i++) {
        const size_t size = good_input (data, &rng);

        for (uint64_t k = rng_below (&rng, 4); k > 0; k--)
            data[rng_below (&rng, size)] =
                rng_below (&rng, 2) ? (uint8_t)rng_next (&rng)
                                    : (uint8_t) "/*%&=."[rng_below (&rng, 6)];
        LLVMFuzzerTestOneInput (data,
                                rng_below (&rng, 8) ? size : rng_below (&rng, size));
    }
    for (int kind = 0; kind < KINDS; kind++) {
        printf ("# %llu accepted\n", (unsigned long long)accepted[kind]);
        reached &= accepted[kind] > n / 20 && accepted[kind] < n * 3 / 10;
    }
    printf ("1..1\n%s 1 - forms and tokens are well-formed or refused\n",
            reached ? "ok" : "not ok");
    return !reached;
}
#endif
