/* SPDX-License-Identifier: MPL-2.0 */
/* Fuzzes the single-pass record decoder, and compares its results with protobuf-c. With
 * libFuzzer, the program runs a guided search. Otherwise it mutates N valid records
 * (default 100000). */
#include <assert.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rng.h"
#include "msgs/record.pb-c.h"
#include "msgs/unpack.h"
#include "t/fuzz/good.h"
#include "t/lib/seeds.h"

enum { PACKED_MAX = 2048, REPEATS_MAX = 3 };

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size);

static const ProtobufCMessageDescriptor *const types[] = {&dfs__rec_inode__descriptor,
                                                          &dfs__rec_dentry__descriptor};
static uint64_t in_order, by_library, refused;

static void assert_same (const ProtobufCMessage *ours, const ProtobufCMessage *theirs)
{
    size_t len = protobuf_c_message_get_packed_size (theirs);
    uint8_t *packed = malloc (2 * len + 1);

    assert (packed && protobuf_c_message_get_packed_size (ours) == len);
    protobuf_c_message_pack (ours, packed);
    protobuf_c_message_pack (theirs, packed + len);
    assert (memcmp (packed, packed + len, len) == 0);
    free (packed);
}

static void read_one (const ProtobufCMessageDescriptor *type, const uint8_t *data,
                      size_t size)
{
    arena_t *arena = arena_new (SIZE_MAX);
    uint8_t *copy = malloc (size ? size : 1);

    assert (copy);
    memcpy (copy, data, size);
    const ProtobufCMessage *ours = unpack_record (type, arena, copy, size);
    bool fast = unpack_in_order (type, arena, copy, size);
    free (copy); /* the result must not point into the input */
    const ProtobufCMessage *theirs =
        protobuf_c_message_unpack (type, arena_allocator (arena), size, data);
    assert (!ours == !theirs);
    if (ours)
        assert_same (ours, theirs);
    in_order += fast;
    by_library += ours && !fast;
    refused += !ours;
    arena_destroy (&arena);
}

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size)
{
    for (size_t i = 0; i < 2; i++)
        read_one (types[i], data, size);
    return 0;
}

static void any_value (const ProtobufCFieldDescriptor *field, void *to, rng_t *rng)
{
    static uint8_t bytes[] = "a name, a hash,\0or the target of a symlink";
    uint64_t number = rng_next (rng) >> rng_below (rng, 64);

    if (field->type == PROTOBUF_C_TYPE_BYTES)
        *(ProtobufCBinaryData *)to =
            (ProtobufCBinaryData){number % sizeof bytes, bytes};
    else if (field->type == PROTOBUF_C_TYPE_UINT64 ||
             field->type == PROTOBUF_C_TYPE_FIXED64)
        *(uint64_t *)to = number;
    else
        *(uint32_t *)to = (uint32_t)number;
}

/* Returns a random message that has about half of its optional fields. */
static void *any_message (const ProtobufCMessageDescriptor *type, arena_t *arena,
                          rng_t *rng)
{
    char *message = arena_message (arena, type);

    for (unsigned i = 0; i < type->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &type->fields[i];
        void *to = message + field->offset, *count = message + field->quantifier_offset;

        if (field->label == PROTOBUF_C_LABEL_REPEATED) {
            void **all = *(void ***)to = arena_need (arena, REPEATS_MAX * sizeof *all);

            for (size_t k = 0; k < REPEATS_MAX; k++)
                all[k] = any_message (field->descriptor, arena, rng);
            *(size_t *)count = rng_below (rng, REPEATS_MAX + 1);
            continue;
        }
        if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
            if (rng_below (rng, 2))
                *(void **)to = any_message (field->descriptor, arena, rng);
            continue;
        }
        any_value (field, to, rng);
        if (field->label == PROTOBUF_C_LABEL_OPTIONAL)
            *(protobuf_c_boolean *)count = rng_below (rng, 2) == 0;
    }
    return message;
}

/* Packs a valid record, and checks that the single-pass decoder accepts it. */
static size_t good_one (uint8_t *out, rng_t *rng)
{
    const ProtobufCMessageDescriptor *type = types[rng_below (rng, 2)];
    arena_t *arena = arena_new (SIZE_MAX);
    const ProtobufCMessage *message = any_message (type, arena, rng);

    assert (protobuf_c_message_get_packed_size (message) <= PACKED_MAX);
    size_t size = protobuf_c_message_pack (message, out);
    assert (unpack_in_order (type, arena, out, size));
    arena_destroy (&arena);
    return size;
}

#ifdef DFS_LIBFUZZER
size_t LLVMFuzzerCustomMutator (uint8_t *data, size_t size, size_t max, unsigned seed)
{
    return mutate_good (good_one, data, size, max, seed);
}
#else
int main (int argc, char **argv)
{
    uint64_t n = argc > 1 ? strtoull (argv[1], NULL, 10) : 100000;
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
    bool reached = in_order > n / 8 && by_library > n / 100 && refused > n / 8;
    printf ("1..1\n# %llu in one pass, %llu by the library, %llu refused\n"
            "%s 1 - records of any bytes are read as protobuf-c reads them\n",
            (unsigned long long)in_order, (unsigned long long)by_library,
            (unsigned long long)refused, reached ? "ok" : "not ok");
    return reached ? 0 : 1;
}
#endif
