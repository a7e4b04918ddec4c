/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the authenticated encryption of frames: round trips, the detection of altered,
 * replayed and reordered frames, and the choice of a cipher. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "common/rng.h"
#include "msgs/frames/aead.h"

#define HEADER 150
#define BYTES  70000

typedef struct sealed {
    uint8_t header[HEADER + AEAD_TRAILER];
    uint8_t bytes[BYTES];
} sealed_t;

static uint8_t plain[BYTES];
static const uint8_t ciphers[] = {AEAD_AES_256_GCM, AEAD_CHACHA20_POLY1305};

static void seal (aead_t *aead, uint8_t mark, sealed_t *out)
{
    memset (out->header, mark, HEADER);
    memset (plain, mark, BYTES);
    aead_seal (aead, out->header, HEADER, plain, out->bytes, BYTES);
}

static int open_head (aead_t *aead, const sealed_t *in, aead_body_t *body)
{
    return aead_open (aead, in->header, sizeof in->header, body, NULL);
}

typedef struct ends {
    aead_key_t key;
    aead_t *out;
    aead_t *in;
} ends_t;

static void connect_ends (ends_t *ends, uint8_t cipher)
{
    aead_new_key (cipher, &ends->key);
    ends->out = aead_new (&ends->key);
    ends->in = aead_new (&ends->key);
    assert_true (ends->out && ends->in);
    assert_true (aead_stream (ends->out) == aead_stream (ends->in));
}

static void disconnect_ends (ends_t *ends)
{
    aead_destroy (&ends->out);
    aead_destroy (&ends->in);
}

static void test_there_and_back (void **state)
{
    (void)state;
    for (size_t c = 0; c < sizeof ciphers; c++) {
        ends_t ends;
        sealed_t *s = malloc (sizeof *s);
        aead_body_t bodies[3];
        uint8_t *kept[3];
        connect_ends (&ends, ciphers[c]);
        for (uint8_t i = 0; i < 3; i++) {
            seal (ends.out, i, s);
            assert_memory_not_equal (s->bytes, plain, BYTES);
            assert_int_equal (s->header[0], i); /* not encrypted */
            assert_int_equal (open_head (ends.in, s, &bodies[i]), 0);
            kept[i] = malloc (BYTES);
            memcpy (kept[i], s->bytes, BYTES);
        }
        /* Bodies can be decrypted later, and in any order. */
        for (int i = 2; i >= 0; i--) {
            assert_int_equal (aead_open_body (&bodies[i], kept[i], BYTES, NULL), 0);
            memset (plain, i, BYTES);
            assert_memory_equal (kept[i], plain, BYTES);
            free (kept[i]);
        }
        /* A refusal has no body, and a buffer can be encrypted in place. */
        aead_seal (ends.out, s->header, HEADER, NULL, NULL, 0);
        assert_int_equal (open_head (ends.in, s, bodies), 0);
        assert_int_equal (aead_open_body (bodies, NULL, 0, NULL), 0);
        memset (s->bytes, 9, BYTES);
        aead_seal (ends.out, s->header, HEADER, s->bytes, s->bytes, BYTES);
        assert_int_equal (open_head (ends.in, s, bodies), 0);
        assert_int_equal (aead_open_body (bodies, s->bytes, BYTES, NULL), 0);
        memset (plain, 9, BYTES);
        assert_memory_equal (s->bytes, plain, BYTES);
        free (s);
        disconnect_ends (&ends);
    }
}

static void test_changed_on_the_way (void **state)
{
    (void)state;
    for (size_t c = 0; c < sizeof ciphers; c++) {
        ends_t ends;
        aead_body_t body;
        sealed_t *s = malloc (sizeof *s);
        connect_ends (&ends, ciphers[c]);
        seal (ends.out, 1, s);
        for (size_t i = 0; i < sizeof s->header; i++) {
            s->header[i] ^= 0x10;
            assert_int_equal (open_head (ends.in, s, &body), DFS_EAUTH);
            s->header[i] ^= 0x10;
        }
        assert_int_equal (aead_open (ends.in, s->header, AEAD_TRAILER - 1, &body, NULL),
                          DFS_EAUTH);
        assert_int_equal (
            aead_open (ends.in, s->header + 1, sizeof s->header - 1, &body, NULL),
            DFS_EAUTH);
        /* The failures left no state behind, so the original is still accepted. */
        assert_int_equal (open_head (ends.in, s, &body), 0);
        assert_int_equal (aead_open_body (&body, s->bytes, BYTES - 1, NULL), DFS_EAUTH);
        seal (ends.out, 1, s);
        assert_int_equal (open_head (ends.in, s, &body), 0);
        s->bytes[BYTES / 2] ^= 1;
        assert_int_equal (aead_open_body (&body, s->bytes, BYTES, NULL), DFS_EAUTH);
        free (s);
        disconnect_ends (&ends);
    }
}

static void test_order (void **state)
{
    (void)state;
    ends_t ends, other;
    aead_body_t body;
    sealed_t *s = calloc (5, sizeof *s);
    connect_ends (&ends, AEAD_AES_256_GCM);
    connect_ends (&other, AEAD_AES_256_GCM);
    for (uint8_t i = 0; i < 5; i++)
        seal (ends.out, i, &s[i]);
    assert_int_equal (open_head (ends.in, &s[0], &body), 0);
    assert_int_equal (open_head (ends.in, &s[0], &body), DFS_ESTALE); /* replay */
    assert_true (aead_missed (ends.in) == 0);
    assert_int_equal (open_head (ends.in, &s[2], &body), 0);
    assert_true (aead_missed (ends.in) == 1); /* one was skipped */
    assert_int_equal (open_head (ends.in, &s[1], &body), DFS_ESTALE); /* late */
    assert_int_equal (open_head (ends.in, &s[3], &body), 0);
    /* The body of another frame. */
    assert_int_equal (aead_open_body (&body, s[4].bytes, BYTES, NULL), DFS_EAUTH);
    /* A frame of another stream is rejected, even with this stream's ID. */
    assert_int_equal (open_head (other.in, &s[4], &body), DFS_EAUTH);
    uint64_t name = aead_stream (other.in);
    memcpy (s[4].header + HEADER, &name, sizeof name);
    assert_int_equal (open_head (other.in, &s[4], &body), DFS_EAUTH);
    free (s);
    disconnect_ends (&ends);
    disconnect_ends (&other);
}

/* Every new stream has a new key, also after a restart. */
static void test_never_the_same (void **state)
{
    (void)state;
    enum { N = 50 };
    ends_t ends;
    sealed_t *s = calloc (N, sizeof *s);
    uint8_t tokens[N][32];
    for (int i = 0; i < N; i++) {
        connect_ends (&ends, AEAD_AES_256_GCM);
        seal (ends.out, 1, &s[i]);
        aead_token (&ends.key, tokens[i]);
        assert_memory_not_equal (tokens[i], ends.key.secret, 32);
        for (int k = 0; k < i; k++) {
            assert_memory_not_equal (s[i].bytes, s[k].bytes, 32);
            assert_memory_not_equal (tokens[i], tokens[k], 32);
        }
        disconnect_ends (&ends);
    }
    /* Equal frames in one stream have different ciphertexts. */
    connect_ends (&ends, AEAD_AES_256_GCM);
    seal (ends.out, 1, &s[0]);
    seal (ends.out, 1, &s[1]);
    assert_memory_not_equal (s[0].bytes, s[1].bytes, 32);
    free (s);
    disconnect_ends (&ends);
}

static void test_choice (void **state)
{
    (void)state;
    enum aead_cipher best = aead_best ();
    assert_true (best == AEAD_AES_256_GCM || best == AEAD_CHACHA20_POLY1305);
    assert_int_equal (aead_choose (1, 1), AEAD_AES_256_GCM);
    assert_int_equal (aead_choose (1, 2), AEAD_CHACHA20_POLY1305);
    assert_int_equal (aead_choose (2, 1), AEAD_CHACHA20_POLY1305);
    assert_int_equal (aead_choose (1, 7), AEAD_CHACHA20_POLY1305); /* a later release */
    assert_int_equal (aead_choose (0, 1), AEAD_NONE);              /* release 1 */
    assert_int_equal (aead_choose (2, 0), AEAD_NONE);
    assert_string_equal (aead_name (AEAD_AES_256_GCM), "aes-256-gcm");
    assert_string_equal (aead_name (99), "unknown");
}

static void test_key_message (void **state)
{
    (void)state;
    aead_key_t key, copy;
    uint8_t out[AEAD_KEY_MESSAGE];
    aead_new_key (AEAD_CHACHA20_POLY1305, &key);
    aead_key_pack (&key, out);
    assert_int_equal (aead_key_unpack (out, sizeof out, &copy, NULL), 0);
    assert_memory_equal (&key, &copy, sizeof key);
    assert_int_equal (aead_key_unpack (out, sizeof out - 1, &copy, NULL), DFS_EPROTO);
    out[3] = 9;
    assert_int_equal (aead_key_unpack (out, sizeof out, &copy, NULL), DFS_EPROTO);
    key.cipher = 9;
    assert_null (aead_new (&key));
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_there_and_back),
        cmocka_unit_test (test_changed_on_the_way),
        cmocka_unit_test (test_order),
        cmocka_unit_test (test_never_the_same),
        cmocka_unit_test (test_choice),
        cmocka_unit_test (test_key_message),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("aead", tests, NULL, NULL);
}
