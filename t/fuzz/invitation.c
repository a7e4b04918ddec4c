/* SPDX-License-Identifier: MPL-2.0 */
/* Fuzzes invitation tokens: both the text and the message that it encodes. With
 * libFuzzer, the program runs a guided search. Otherwise it mutates a valid token N
 * times (default 20000) and reports how many were accepted. */
#include <assert.h>
#include <openssl/evp.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/hash/digest.h"
#include "common/rng.h"
#include "msgs/auth/invitation.h"
#include "t/fuzz/good.h"
#include "t/lib/seeds.h"

enum { PACKED_MAX = 1024, TEXT_MAX = 2 * PACKED_MAX };

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size);

static uint64_t taken, refused;

/* Decodes TEXT. An accepted token must survive another round of encoding and
 * decoding. */
static void read_one (const char *text)
{
    dfs_error_t err = {0};
    Dfs__Invitation *one = invitation_decode (text, &err);

    if (!one) {
        assert (err.code == DFS_EINVAL && *err.text);
        refused++;
        return;
    }
    char *again = invitation_encode (one);
    Dfs__Invitation *other = invitation_decode (again, &err);
    assert (other && strcmp (one->user, other->user) == 0 &&
            one->n_brokers == other->n_brokers);
    dfs__invitation__free_unpacked (other, NULL);
    dfs__invitation__free_unpacked (one, NULL);
    free (again);
    taken++;
}

/* Encodes LEN bytes as an invitation token with a valid checksum. */
static void dress (const uint8_t *packed, size_t len, char text[TEXT_MAX])
{
    uint8_t whole[PACKED_MAX + 4];
    uint32_t sum = digest_crc32c (0, packed, len);

    memcpy (whole, packed, len);
    for (size_t i = 0; i < 4; i++)
        whole[len + i] = (uint8_t)(sum >> 8 * i);
    strcpy (text, "dfs1_");
    EVP_EncodeBlock ((unsigned char *)text + 5, whole, (int)len + 4);
    for (char *p = text + 5; *p; p++)
        *p = (char)(*p == '+' ? '-' : *p == '/' ? '_' : *p == '=' ? 0 : *p);
}

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size)
{
    char text[TEXT_MAX], *raw = calloc (1, size + 1);

    assert (raw);
    memcpy (raw, data, size);
    read_one (raw);
    free (raw);
    if (size > PACKED_MAX)
        return 0;
    dress (data, size, text);
    read_one (text);
    return 0;
}

static size_t good_one (uint8_t *out, rng_t *rng)
{
    static uint8_t bytes[32] = "an id, a secret, or a key: 32 b";
    char name[] = "b1", host[] = "store1.example.org", user[] = "anna";
    Dfs__InvitedBroker broker = DFS__INVITED_BROKER__INIT, *brokers = &broker;
    Dfs__Invitation one = DFS__INVITATION__INIT;

    broker.name = name;
    broker.host = host;
    broker.key = (ProtobufCBinaryData){32, bytes};
    broker.port = 1 + (uint32_t)rng_below (rng, 65535);
    one.cluster_id = (ProtobufCBinaryData){16, bytes};
    one.cluster = name;
    one.user = user;
    one.secret = (ProtobufCBinaryData){32, bytes};
    one.brokers = &brokers;
    one.n_brokers = 1;
    assert (dfs__invitation__get_packed_size (&one) <= PACKED_MAX);
    return dfs__invitation__pack (&one, out);
}

#ifdef DFS_LIBFUZZER
size_t LLVMFuzzerCustomMutator (uint8_t *data, size_t size, size_t max, unsigned seed)
{
    return mutate_good (good_one, data, size, max, seed);
}
#else
int main (int argc, char **argv)
{
    uint64_t n = argc > 1 ? strtoull (argv[1], NULL, 10) : 20000;
    uint8_t data[PACKED_MAX];
    rng_t rng;

    rng_seed (&rng, seeds_single (5));
    for (uint64_t i = 0; i < n; i++) {
        size_t size = good_one (data, &rng);
        for (uint64_t k = rng_below (&rng, 4); k > 0; k--)
            data[rng_below (&rng, size)] = (uint8_t)rng_next (&rng);
        if (rng_below (&rng, 8) == 0)
            size = (size_t)rng_below (&rng, size);
        LLVMFuzzerTestOneInput (data, size);
    }
    bool reached = taken > n / 8 && refused > n;
    printf (
        "1..1\n# %llu taken, %llu refused\n%s 1 - invitations of any bytes are taken "
        "whole, or refused\n",
        (unsigned long long)taken, (unsigned long long)refused,
        reached ? "ok" : "not ok");
    return reached ? 0 : 1;
}
#endif
