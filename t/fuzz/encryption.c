/* SPDX-License-Identifier: MPL-2.0 */
/* Fuzzes encrypted chunks and vault tokens. An input has the lengths that a broker
 * could report, and then a payload that another holder of the key could have encrypted.
 * With libFuzzer, the program runs a guided search. Otherwise it mutates N valid inputs
 * (default 3000) and reports how often each stage was reached. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/keys/vaults.h"
#include "common/bytes.h"
#include "common/memory.h"
#include "common/rng.h"
#include "msgs/crypto/chunk_crypto.h"
#include "msgs/frames/cells.h"
#include "t/fuzz/good.h"
#include "t/lib/seeds.h"

/* The header has the plaintext length, the range, the number of parts, and the parts.
 */
enum { PARTS = 3, HEADER = 4 * (4 + PARTS), INPUT_MAX = 4096 };

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size);

static uint64_t seen_refused, seen_damaged, seen_complete, seen_tokens;

static void try_token (const uint8_t *data, size_t size)
{
    char *text = memcpy (memory_zalloc (size + 1), data, size);
    vault_t vault;

    if (vault_decode (text, &vault, NULL) == 0) {
        assert (vault.path[0] == '/');
        vault_clear (&vault);
        seen_tokens++;
    }
    free (text);
}

static void try_chunk (chunk_cipher_t *cipher, const struct iovec *payload, uint64_t lo,
                       uint64_t hi)
{
    static const content_keys_t keys;
    const size_t len = payload->iov_len + SEGMENT_TAG;
    const struct iovec in = {memory_zalloc (len), len};
    uint8_t *out =
        memory_zalloc (hi - lo); /* an exact size exposes writes past its end */
    segments_t *segments = chunk_crypto_start (cipher, &keys, keys.salt);

    segments_encrypt (segments, 0, true, payload, 1, in.iov_base);
    segments_destroy (&segments);
    int rc = chunk_crypto_decrypt (cipher, &keys, lo, hi, &in, 1, out, NULL);
    assert (rc == 0 || rc == DFS_EDAMAGED);
    seen_complete += rc == 0;
    seen_damaged += rc < 0;
    ((uint8_t *)in.iov_base)[lo % len] ^= 1;
    assert (chunk_crypto_decrypt (cipher, &keys, lo, hi, &in, 1, out, NULL) ==
            DFS_EDAMAGED);
    free (in.iov_base);
    free (out);
}

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size)
{
    Dfs__Encryption reported = DFS__ENCRYPTION__INIT;
    uint32_t parts[PARTS];
    uint8_t salt[SECRET_LEN] = {0};
    chunk_cipher_t cipher;

    try_token (data, size);
    if (size <= HEADER || size > SEGMENT_PLAIN)
        return 0;
    for (size_t i = 0; i < PARTS; i++)
        parts[i] = get_le32 (data + 16 + 4 * i);
    reported.generation = 1;
    reported.salt = (ProtobufCBinaryData){sizeof salt, salt};
    reported.plain_length = get_le32 (data);
    reported.n_parts = get_le32 (data + 12) % (PARTS + 1);
    reported.parts = parts;
    if (chunk_cipher_parse (&reported, size - HEADER + SEGMENT_TAG, &cipher, NULL) <
        0) {
        seen_refused++;
        return 0;
    }
    const uint64_t lo = get_le32 (data + 4) % cipher.plain_length;
    try_chunk (&cipher,
               &(struct iovec){(void *)(uintptr_t)(data + HEADER), size - HEADER}, lo,
               lo + 1 + get_le32 (data + 8) % (cipher.plain_length - lo));
    return 0;
}

static size_t good_token (uint8_t *out)
{
    char path[] = "/vault";
    char *token = vault_encode (&(vault_t){.id = 7, .generation = 2, .path = path});
    size_t len = strlen (token);

    memcpy (out, token, len); /* NOLINT(bugprone-not-null-terminated-result) */
    free (token);
    return len;
}

static size_t good_input (uint8_t *out, rng_t *rng)
{
    static uint8_t plain[CELL_SIZE];
    const size_t n = 1 + rng_below (rng, PARTS), last = 4096 + rng_below (rng, 99999);
    size_t size = HEADER, stored_len;

    if (rng_below (rng, 8) == 0)
        return good_token (out);
    memset (out, 0, HEADER);
    put_le32 (out, (uint32_t)((n - 1) * CELL_SIZE + last));
    put_le32 (out + 4, (uint32_t)rng_next (rng));
    put_le32 (out + 8, (uint32_t)rng_next (rng));
    put_le32 (out + 12, (uint32_t)n);
    for (size_t i = 0; i < n; i++, size += stored_len) {
        const struct iovec part = {plain, i + 1 < n ? CELL_SIZE : last};
        uint8_t *stored = cells_compress (&part, 1, &stored_len);
        assert (stored && size + stored_len <= INPUT_MAX);
        memcpy (out + size, stored, stored_len);
        put_le32 (out + 16 + 4 * i, (uint32_t)stored_len);
        free (stored);
    }
    return size;
}

#ifdef DFS_LIBFUZZER
size_t LLVMFuzzerCustomMutator (uint8_t *data, size_t size, size_t max, unsigned seed)
{
    return mutate_good (good_input, data, size, max, seed);
}
#else
int main (int argc, char **argv)
{
    uint64_t n = argc > 1 ? strtoull (argv[1], NULL, 10) : 3000;
    uint8_t data[INPUT_MAX];
    rng_t rng;

    rng_seed (&rng, seeds_single (23));
    for (uint64_t i = 0; i < n; i++) {
        size_t size = good_input (data, &rng);
        for (uint64_t flips = rng_below (&rng, 3); flips > 0; flips--)
            data[rng_below (&rng, size)] ^= (uint8_t)(1U << rng_below (&rng, 8));
        LLVMFuzzerTestOneInput (data, size);
    }
    bool reached = seen_refused && seen_damaged && seen_complete && seen_tokens;
    printf ("1..1\n%s 1 - %" PRIu64 " refused, %" PRIu64 " damaged and %" PRIu64
            " complete chunks, %" PRIu64 " valid tokens\n",
            reached ? "ok" : "not ok", seen_refused, seen_damaged, seen_complete,
            seen_tokens);
    return !reached;
}
#endif
