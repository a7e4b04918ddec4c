/* SPDX-License-Identifier: MPL-2.0 */
/* Fuzzes the input that an unauthenticated peer can send to an encrypted port: the
 * header and trailer of a chunk frame, a bundle, and a key message. With libFuzzer, the
 * program runs a guided search. Otherwise it mutates N valid messages (default 20000)
 * and reports how often each stage was reached. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "common/rng.h"
#include "msgs/frames/aead.h"
#include "msgs/frames/bundle.h"
#include "t/fuzz/good.h"
#include "t/lib/seeds.h"

#define INPUT_MAX 4096

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size);

static const aead_key_t key = {AEAD_AES_256_GCM, "a key that everybody may know.."};
static uint64_t seen_opened, seen_refused, seen_frames, seen_keys, seen_bundled;

static void read_bundle (const uint8_t *data, size_t size)
{
    zmq_msg_t bytes;
    frame_t frame;
    size_t at = 0;

    zmq_msg_init (&bytes);
    while (bundle_next (data, size, &at, &frame, &bytes, NULL) == 1) {
        assert (at <= size && zmq_msg_size (&bytes) == frame.length);
        seen_bundled++;
    }
    zmq_msg_close (&bytes);
}

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size)
{
    aead_t *aead = aead_new (&key);
    aead_body_t body;
    aead_key_t other;
    frame_t frame;
    dfs_error_t err = {0};

    assert (aead);
    (void)aead_stream_of (data, size);
    if (aead_open (aead, data, size, &body, &err) == 0)
        seen_opened++;
    else {
        assert (err.code == DFS_EAUTH || err.code == DFS_ESTALE);
        seen_refused++;
    }
    /* A peer that has the key can still send arbitrary bytes. */
    if (size >= AEAD_TRAILER &&
        frame_unpack (data, size - AEAD_TRAILER, &frame, &err) == 0) {
        assert (frame.length <= FRAME_MAX && frame.n_crcs <= FRAME_BLOCKS &&
                frame.grant_len <= FRAME_GRANT_MAX);
        seen_frames++;
    }
    seen_keys += aead_key_unpack (data, size, &other, &err) == 0;
    read_bundle (data, size);
    aead_destroy (&aead);
    return 0;
}

static frame_t good_frame (uint32_t most, rng_t *rng)
{
    uint32_t length = (uint32_t)rng_below (rng, most + 1);

    return (frame_t){.kind = FRAME_DATA,
                     .flags = FRAME_LAST,
                     .length = length,
                     .true_len = length,
                     .stored_len = length,
                     .n_crcs = (length + DIGEST_BLOCK - 1) / DIGEST_BLOCK,
                     .grant_len = (uint32_t)rng_below (rng, FRAME_GRANT_MAX + 1)};
}

static size_t good_bundle (uint8_t *out, rng_t *rng)
{
    static const uint8_t bytes[300];
    bundle_t bundle = {.data = out, .cap = INPUT_MAX};

    while (bundle_fits (&bundle, sizeof bytes)) {
        const frame_t frame = good_frame (sizeof bytes, rng);
        bundle_add (&bundle, &frame, bytes);
    }
    return bundle.len;
}

static size_t good_message (uint8_t *out, rng_t *rng)
{
    const frame_t frame = good_frame (FRAME_MAX, rng);

    if (rng_below (rng, 8) == 0)
        return good_bundle (out, rng);
    if (rng_below (rng, 8) == 0) {
        aead_key_pack (&key, out);
        return AEAD_KEY_MESSAGE;
    }
    size_t len = frame_pack (&frame, out);
    aead_t *aead = aead_new (&key);
    assert (aead);
    aead_seal (aead, out, len, NULL, NULL, 0);
    aead_destroy (&aead);
    return len + AEAD_TRAILER;
}

#ifdef DFS_LIBFUZZER
size_t LLVMFuzzerCustomMutator (uint8_t *data, size_t size, size_t max, unsigned seed)
{
    return mutate_good (good_message, data, size, max, seed);
}
#else
static size_t mutate (uint8_t *data, size_t size, rng_t *rng)
{
    for (uint64_t n = rng_below (rng, 4); n > 0 && size > 0; n--)
        switch (rng_below (rng, 4)) {
        case 0:
            data[rng_below (rng, size)] ^= (uint8_t)(1u << rng_below (rng, 8));
            break;
        case 1:
            size = rng_below (rng, size + 1);
            break;
        case 2: /* the lengths that a header states */
            if (size >= 128)
                put_le32 (data + (rng_below (rng, 2) ? 88 : 92),
                          (uint32_t)rng_next (rng));
            break;
        default:
            data[rng_below (rng, size)] = 0xff;
            break;
        }
    return size;
}

int main (int argc, char **argv)
{
    uint64_t n = argc > 1 ? strtoull (argv[1], NULL, 10) : 20000;
    uint8_t data[INPUT_MAX];
    rng_t rng;

    rng_seed (&rng, seeds_single (17));
    for (uint64_t i = 0; i < n; i++) {
        size_t size = mutate (data, good_message (data, &rng), &rng);
        /* An allocation of the exact size exposes reads past the end of the input. */
        uint8_t *exact = malloc (size ? size : 1);
        assert (exact);
        memcpy (exact, data, size);
        LLVMFuzzerTestOneInput (exact, size);
        free (exact);
    }
    bool reached = seen_opened > n / 8 && seen_refused > n / 4 && seen_frames > n / 8 &&
                   seen_keys > n / 50 && seen_bundled > n / 8;
    printf ("1..1\n# %llu inputs: %llu opened, %llu refused, %llu frames, %llu keys, "
            "%llu in bundles\n"
            "%s 1 - sealed frames, bundles and keys survive mutation\n",
            (unsigned long long)n, (unsigned long long)seen_opened,
            (unsigned long long)seen_refused, (unsigned long long)seen_frames,
            (unsigned long long)seen_keys, (unsigned long long)seen_bundled,
            reached ? "ok" : "not ok");
    return reached ? 0 : 1;
}
#endif
