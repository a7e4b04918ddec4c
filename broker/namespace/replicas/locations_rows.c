/* SPDX-License-Identifier: MPL-2.0 */
/* Reads and writes the row of a chunk. All numbers are varints, and each holder stores
 * only the fields that differ from the holder before it. */
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "broker/namespace/replicas/locations_private.h"

/* The first byte of a holder says which optional fields follow. */
enum {
    HAS_DAMAGE = 1,
    HAS_PART = 2,
    HAS_LENGTH = 4,
    HAS_STORED = 8,
    HAS_STRIPE = 16,
    HAS_EPOCH = 32,
};

#define HOLDER_BYTES_MAX 60
_Static_assert(32 + ROW_HOLDERS * HOLDER_BYTES_MAX <= MAPPED_VALUE_MAX,
               "the largest row must fit into a record");

void row_key_pack (const copykey_t *key, uint8_t out[ROW_KEY])
{
    uint8_t packed[COPYKEY_LEN];

    copykey_pack (key, packed);
    memcpy (out, packed, ROW_KEY);
}

copykey_t row_key_unpack (const uint8_t key[ROW_KEY])
{
    uint8_t packed[COPYKEY_LEN] = {0};
    copykey_t out = {0};

    memcpy (packed, key, ROW_KEY);
    copykey_unpack (packed, &out);
    return out;
}

int row_key_after (mapped_t *db, size_t table, const bookmark_t *after,
                   uint8_t out[ROW_KEY], dfs_error_t *err)
{
    uint8_t from[MAPPED_KEY_MAX];
    mapped_record_t found;

    memset (from, after->set ? 0xff : 0, sizeof from);
    if (after->set)
        memcpy (from, after->key, ROW_KEY);
    const int rc =
        mapped_seek (db, table, from, after->set ? sizeof from : 1, &found, err);
    if (rc <= 0)
        return rc;
    if (found.key_len < ROW_KEY || bookmark_covers (after, found.key))
        return mapped_damaged (db, "the key of a chunk is malformed", err);
    memcpy (out, found.key, ROW_KEY);
    return 1;
}

/* --- encoding --- */

static uint8_t *put_varint (uint8_t *to, uint64_t value)
{
    for (; value >= 0x80; value >>= 7)
        *to++ = (uint8_t)(value | 0x80);
    *to++ = (uint8_t)value;
    return to;
}

/* Returns the values from which the first holder of ROW differs. */
static row_holder_t first_base (const row_t *row)
{
    return (row_holder_t){
        .birth = row->oldest, .length = row->length, .stored = (uint32_t)row->length};
}

static uint8_t *pack_holder (uint8_t *to, const row_holder_t *holder,
                             const row_holder_t *base)
{
    const uint64_t delta = holder->birth - base->birth;
    const unsigned flags =
        (holder->damaged ? HAS_DAMAGE : 0) |
        (holder->part != base->part ? HAS_PART : 0) |
        (holder->length != base->length ? HAS_LENGTH : 0) |
        (holder->stored != base->stored ? HAS_STORED : 0) |
        (memcmp (&holder->stripe, &base->stripe, sizeof base->stripe) ? HAS_STRIPE
                                                                      : 0) |
        (holder->epoch != base->epoch ? HAS_EPOCH : 0);

    *to++ = (uint8_t)flags;
    to = put_varint (to, holder->disk);
    to = put_varint (to, delta << 1 ^ -(delta >> 63)); /* the sign is the lowest bit */
    if (flags & HAS_PART)
        to = put_varint (to, holder->part);
    if (flags & HAS_LENGTH)
        to = put_varint (to, holder->length);
    if (flags & HAS_STORED)
        to = put_varint (to, holder->stored);
    if (flags & HAS_STRIPE) {
        to = put_varint (to, holder->stripe.id);
        to = put_varint (to, holder->stripe.encoding);
        to = put_varint (to, holder->stripe.length);
    }
    return flags & HAS_EPOCH ? put_varint (to, holder->epoch) : to;
}

static size_t pack (const row_t *row, uint8_t *out)
{
    const row_holder_t first = first_base (row);
    uint8_t *to = out + 4;

    put_be32 (out, row->group);
    to = put_varint (put_varint (to, row->oldest), row->length);
    for (size_t i = 0; i < row->n; i++)
        to = pack_holder (to, &row->holders[i], i > 0 ? &row->holders[i - 1] : &first);
    return (size_t)(to - out);
}

/* --- decoding --- */

typedef struct input {
    const uint8_t *at, *end;
    bool malformed;
} input_t;

static uint64_t get_varint (input_t *in)
{
    uint64_t value = 0;

    for (unsigned shift = 0; shift < 64 && in->at < in->end; shift += 7) {
        value |= (uint64_t)(*in->at & 0x7f) << shift;
        if (*in->at++ < 0x80)
            return value;
    }
    in->malformed = true;
    return 0;
}

/* Turns HOLDER, which is the previous one, into the next one of IN. */
static void unpack_holder (input_t *in, row_holder_t *holder)
{
    const uint8_t flags = *in->at++;

    holder->damaged = flags & HAS_DAMAGE;
    holder->disk = (uint32_t)get_varint (in);
    const uint64_t delta = get_varint (in);
    holder->birth += delta >> 1 ^ -(delta & 1);
    if (flags & HAS_PART)
        holder->part = (uint16_t)get_varint (in);
    if (flags & HAS_LENGTH)
        holder->length = get_varint (in);
    if (flags & HAS_STORED)
        holder->stored = (uint32_t)get_varint (in);
    if (flags & HAS_STRIPE) {
        holder->stripe.id = get_varint (in);
        holder->stripe.encoding = (uint32_t)get_varint (in);
        holder->stripe.length = (uint32_t)get_varint (in);
    }
    if (flags & HAS_EPOCH)
        holder->epoch = (uint32_t)get_varint (in);
}

static bool unpack (const mapped_record_t *record, row_t *row)
{
    if (record->len < 4)
        return false;
    input_t in = {.at = record->value + 4, .end = record->value + record->len};

    row->group = get_be32 (record->value);
    row->oldest = get_varint (&in);
    row->length = get_varint (&in);
    for (row_holder_t holder = first_base (row);
         in.at < in.end && row->n < ROW_HOLDERS;) {
        unpack_holder (&in, &holder);
        row->holders[row->n++] = holder;
    }
    return !in.malformed && in.at == in.end;
}

/* --- the table --- */

static uint64_t hash_row (const row_t *row, const uint8_t *value, size_t len)
{
    return XXH3_64bits_withSeed (value, len, XXH3_64bits (row->key, ROW_KEY));
}

/* Returns whether the table of release 3 applies if this table has no row for KEY. */
static bool is_unmoved (const locations_t *self, const uint8_t key[ROW_KEY])
{
    return self->state.migrating && !bookmark_covers (&self->state.moved, key);
}

static void drop_dead (const locations_t *self, row_t *row)
{
    const size_t all = row->n;

    row->n = 0;
    for (size_t i = 0; i < all; i++)
        if (disks_of (self, &row->holders[i]))
            row->holders[row->n++] = row->holders[i];
    row->n_dead = all - row->n;
}

int row_load (locations_t *self, const copykey_t *key, dfs_error_t *err)
{
    row_t *row = &self->row;
    mapped_record_t record;

    memset (row, 0, offsetof (row_t, holders));
    row_key_pack (key, row->key);
    int rc = mapped_get (self->db, L_CHUNK, row->key, ROW_KEY, &record, err);
    if (rc > 0) {
        if (!unpack (&record, row))
            return mapped_damaged (self->db, "the row of a chunk is malformed", err);
        row->exists = true;
        row->hash = hash_row (row, record.value, record.len);
    } else if (rc == 0 && is_unmoved (self, row->key)) {
        rc = previous_import_row (self->previous, row, err);
    }
    drop_dead (self, row);
    return rc < 0 ? rc : DFS_OK;
}

int row_store (locations_t *self, dfs_error_t *err)
{
    row_t *row = &self->row;
    table_state_t *state = &self->state;
    /* An empty row hides the records of release 3 until the recount passes them. */
    const bool keep = row->n > 0 || row->group != 0 ||
                      ((row->exists || row->imported) && is_unmoved (self, row->key));
    const size_t len = keep ? pack (row, self->packed) : 0;
    const uint64_t hash = keep ? hash_row (row, self->packed, len) : 0;
    int rc = DFS_OK;

    if (keep && (!row->exists || hash != row->hash))
        rc = mapped_put (self->db, L_CHUNK, row->key, ROW_KEY, self->packed, len, err);
    else if (!keep && row->exists)
        rc = mapped_delete (self->db, L_CHUNK, row->key, ROW_KEY, err);
    state->sum += hash - row->hash;
    if (bookmark_covers (&state->position, row->key))
        state->passed_sum += hash - row->hash;
    state->unmoved_sum -= row->imported_sum;
    state->dead_holders -=
        row->n_dead < state->dead_holders ? row->n_dead : state->dead_holders;
    row->exists = keep;
    row->hash = hash;
    row->imported = false;
    row->imported_sum = row->n_dead = 0;
    return rc;
}
