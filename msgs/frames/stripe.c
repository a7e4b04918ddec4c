/* SPDX-License-Identifier: MPL-2.0 */
/* The arithmetic is that of ISA-L in GF(2^8), with its Cauchy matrix. Shards are
 * combined one block at a time, so that padding needs only one block of memory. */
#include <assert.h>
#include <isa-l/erasure_code.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/hash/digest.h"
#include "common/memory.h"
#include "msgs/frames/stripe.h"

int stripe_check_code (uint64_t k, uint64_t m, dfs_error_t *err)
{
    if (k < STRIPE_DATA_MIN || k > STRIPE_DATA_MAX || m < 1 || m > STRIPE_PARITY_MAX)
        return fail (err, DFS_EINVAL,
                     "an erasure code needs %d to %d data shards and 1 to %d parity "
                     "shards, such as 4+2",
                     STRIPE_DATA_MIN, STRIPE_DATA_MAX, STRIPE_PARITY_MAX);
    return DFS_OK;
}

int stripe_parse_code (const char *text, unsigned *k, unsigned *m, dfs_error_t *err)
{
    char data[4], parity[4], rest;

    if (sscanf (text, " %3[0-9] + %3[0-9] %c", data, parity, &rest) != 2)
        return fail (err, DFS_EINVAL,
                     "write an erasure code as DATA+PARITY shards, such as 4+2");
    *k = (unsigned)strtoul (data, NULL, 10);
    *m = (unsigned)strtoul (parity, NULL, 10);
    return stripe_check_code (*k, *m, err);
}

bool stripe_split_part (uint16_t part, unsigned *k, unsigned *index)
{
    *k = part / 256;
    *index = part % 256;
    return *k >= STRIPE_DATA_MIN && *k <= STRIPE_DATA_MAX &&
           *index < *k + STRIPE_PARITY_MAX;
}

uint64_t stripe_shard_offset (const stripe_t *self, unsigned index)
{
    uint64_t blocks = (self->length + DIGEST_BLOCK - 1) / DIGEST_BLOCK;

    return index == self->k ? self->length : index * blocks / self->k * DIGEST_BLOCK;
}

uint64_t stripe_shard_length (const stripe_t *self, unsigned index)
{
    uint64_t longest = 0;

    for (unsigned i = 0; i < self->k; i++) {
        uint64_t length =
            stripe_shard_offset (self, i + 1) - stripe_shard_offset (self, i);
        if (i == index)
            return length;
        longest = length > longest ? length : longest;
    }
    return longest;
}

/* The inputs and outputs of one matrix multiplication, and the rows of the matrix. */
typedef struct product {
    unsigned n_inputs, n_outputs;
    const uint8_t *inputs[STRIPE_DATA_MAX];
    uint8_t *outputs[STRIPE_PARITY_MAX];
    uint64_t input_lengths[STRIPE_DATA_MAX], output_lengths[STRIPE_PARITY_MAX];
    uint8_t rows[STRIPE_PARITY_MAX * STRIPE_DATA_MAX];
} product_t;

static size_t bytes_in_block (uint64_t length, uint64_t offset)
{
    return offset >= length                 ? 0
           : length - offset < DIGEST_BLOCK ? (size_t)(length - offset)
                                            : DIGEST_BLOCK;
}

/* Multiplies the block at OFFSET. SPARE has one block for each input and output, which
 * stands in for a block that is short or absent. */
static void multiply_block (const product_t *self, uint8_t *tables, uint64_t offset,
                            uint8_t (*spare)[DIGEST_BLOCK])
{
    uint8_t *in[STRIPE_DATA_MAX], *out[STRIPE_PARITY_MAX];

    for (unsigned i = 0; i < self->n_inputs; i++) {
        size_t n = bytes_in_block (self->input_lengths[i], offset);
        in[i] = n == DIGEST_BLOCK ? (uint8_t *)(uintptr_t)self->inputs[i] + offset
                                  : spare[i];
        if (n > 0 && n < DIGEST_BLOCK)
            memcpy (in[i], self->inputs[i] + offset, n);
        memset (in[i] + n, 0, DIGEST_BLOCK - n);
    }
    for (unsigned i = 0; i < self->n_outputs; i++)
        out[i] = bytes_in_block (self->output_lengths[i], offset) == DIGEST_BLOCK
                     ? self->outputs[i] + offset
                     : spare[STRIPE_DATA_MAX + i];
    ec_encode_data (DIGEST_BLOCK, (int)self->n_inputs, (int)self->n_outputs, tables, in,
                    out);
    for (unsigned i = 0; i < self->n_outputs; i++) {
        size_t n = bytes_in_block (self->output_lengths[i], offset);
        if (n > 0 && n < DIGEST_BLOCK)
            memcpy (self->outputs[i] + offset, out[i], n);
    }
}

static void multiply (const stripe_t *stripe, product_t *self)
{
    uint8_t tables[32 * sizeof self->rows];

    if (self->n_outputs == 0)
        return;
    uint8_t (*spare)[DIGEST_BLOCK] = memory_zalloc (STRIPE_SHARDS_MAX * sizeof *spare);
    uint64_t longest = stripe_shard_length (stripe, stripe->k);
    ec_init_tables ((int)self->n_inputs, (int)self->n_outputs, self->rows, tables);
    for (uint64_t offset = 0; offset < longest; offset += DIGEST_BLOCK)
        multiply_block (self, tables, offset, spare);
    free (spare);
}

static void add_input (product_t *self, const uint8_t *shard, uint64_t length)
{
    self->inputs[self->n_inputs] = shard;
    self->input_lengths[self->n_inputs++] = length;
}

/* ROW has a coefficient for each input, all of which must have been added. */
static void add_output (product_t *self, uint8_t *shard, uint64_t length,
                        const uint8_t *row)
{
    memcpy (self->rows + (size_t)self->n_outputs * self->n_inputs, row, self->n_inputs);
    self->outputs[self->n_outputs] = shard;
    self->output_lengths[self->n_outputs++] = length;
}

/* Row i of MATRIX, which has k columns, expresses shard i by the data shards. */
static void generate (const stripe_t *self,
                      uint8_t matrix[STRIPE_SHARDS_MAX * STRIPE_DATA_MAX])
{
    assert (self->k >= STRIPE_DATA_MIN && self->k <= STRIPE_DATA_MAX);
    assert (self->length >= STRIPE_BYTES_MIN && self->length <= STRIPE_BYTES_MAX);
    gf_gen_cauchy1_matrix (matrix, (int)self->k + STRIPE_PARITY_MAX, (int)self->k);
}

void stripe_encode (const stripe_t *self, const uint8_t *stored,
                    uint8_t *const parity[STRIPE_PARITY_MAX])
{
    uint8_t matrix[STRIPE_SHARDS_MAX * STRIPE_DATA_MAX];
    const size_t k = self->k;
    product_t product = {0};

    generate (self, matrix);
    for (unsigned i = 0; i < k; i++)
        add_input (&product, stored + stripe_shard_offset (self, i),
                   stripe_shard_length (self, i));
    for (unsigned i = 0; i < STRIPE_PARITY_MAX; i++)
        if (parity[i])
            add_output (&product, parity[i], stripe_shard_length (self, self->k),
                        matrix + (k + i) * k);
    multiply (self, &product);
}

int stripe_decode (const stripe_t *self, const uint8_t *const shards[STRIPE_SHARDS_MAX],
                   uint8_t *stored, dfs_error_t *err)
{
    uint8_t matrix[STRIPE_SHARDS_MAX * STRIPE_DATA_MAX];
    uint8_t chosen[STRIPE_DATA_MAX * STRIPE_DATA_MAX], inverse[sizeof chosen];
    const size_t k = self->k;
    product_t product = {0};

    generate (self, matrix);
    for (unsigned i = 0; i < k + STRIPE_PARITY_MAX && product.n_inputs < k; i++)
        if (shards[i]) {
            memcpy (chosen + product.n_inputs * k, matrix + i * k, k);
            add_input (&product, shards[i], stripe_shard_length (self, i));
        }
    if (product.n_inputs < k)
        return fail (err, DFS_EUNAVAIL,
                     "only %u of the %zu shards that the chunk needs are available",
                     product.n_inputs, k);
    int singular = gf_invert_matrix (chosen, inverse, (int)k);
    assert (!singular); /* any k rows of a Cauchy code are independent */
    for (unsigned i = 0; i < k; i++) {
        uint8_t *place = stored + stripe_shard_offset (self, i);
        uint64_t length = stripe_shard_length (self, i);
        if (!shards[i])
            add_output (&product, place, length, inverse + i * k);
        else if (shards[i] != place)
            memcpy (place, shards[i], length);
    }
    multiply (self, &product);
    return DFS_OK;
}
