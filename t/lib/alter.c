/* SPDX-License-Identifier: MPL-2.0 */
/* Alters one record of a stopped broker's namespace behind its back: the mode of the
 * file with the highest inode. `alter DIR` leaves the state's hash as it was, as damage
 * on a disk does; `alter DIR kept` puts it right, as an entry that was applied in
 * another way would. `alter DIR refs` works like `kept`, but removes one reference from
 * the last chunk. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/state_hash.h"
#include "broker/namespace/db/tables.h"

static void die (const char *what)
{
    fprintf (stderr, "alter: %s\n", what);
    exit (1);
}

static void amend (kv_t *kv, kv_txn_t *txn, unsigned __int128 more)
{
    uint8_t hash[16], packed[4096];
    const void *value;
    size_t len;

    if (kv_get (kv, txn, T_META, "state", 5, &value, &len, NULL) <= 0)
        die ("no state");
    Dfs__RecState *state = dfs__rec_state__unpack (NULL, len, value);
    if (!state || state->hash.len != 16)
        die ("state is malformed");
    unsigned __int128 sum = (unsigned __int128)get_be64 (state->hash.data) << 64 |
                            get_be64 (state->hash.data + 8);
    sum += more;
    put64 (put64 (hash, (uint64_t)(sum >> 64)), (uint64_t)sum);
    memcpy (state->hash.data, hash, sizeof hash);
    if (dfs__rec_state__get_packed_size (state) > sizeof packed)
        die ("state is too long");
    len = dfs__rec_state__pack (state, packed);
    if (kv_put (kv, txn, T_META, "state", 5, packed, len, NULL) < 0)
        die ("state was not written");
    dfs__rec_state__free_unpacked (state, NULL);
}

/* Packs the altered form of the record OLD into OUT, and returns its length. */
static size_t change (enum table table, const MDB_val *old, uint8_t *out, size_t cap)
{
    ProtobufCMessage *rec = protobuf_c_message_unpack (
        table == T_CHUNK ? &dfs__rec_chunk__descriptor : &dfs__rec_inode__descriptor,
        NULL, old->mv_size, old->mv_data);

    if (!rec)
        die ("cannot decode the record");
    if (table == T_INODE)
        ((Dfs__RecInode *)rec)->mode ^= 1;
    else if (((Dfs__RecChunk *)rec)->n_refs == 0 ||
             --*((Dfs__RecChunk *)rec)->refs == 0)
        die ("the chunk has fewer than two references");
    if (protobuf_c_message_get_packed_size (rec) > cap)
        die ("the record is too long");
    const size_t len = protobuf_c_message_pack (rec, out);
    protobuf_c_message_free_unpacked (rec, NULL);
    return len;
}

int main (int argc, char **argv)
{
    dfs_error_t err;
    uint8_t key[64], packed[65536];
    char dir[4096];
    kv_cursor_t *cursor;
    MDB_val k, v;

    if (argc < 2)
        die ("usage: alter DIRECTORY-OF-A-BROKER [kept|refs]");
    const enum table table =
        argc > 2 && strcmp (argv[2], "refs") == 0 ? T_CHUNK : T_INODE;
    snprintf (dir, sizeof dir, "%s/namespace", argv[1]);
    kv_t *kv = kv_open (dir, table_names, T_COUNT, 1ULL << 40, 0, &err);
    kv_txn_t *txn = kv ? kv_begin (kv, true, &err) : NULL;
    if (!txn)
        die (err.text);
    if (kv_cursor_open (txn, table, &cursor) ||
        kv_cursor_get (cursor, &k, &v, MDB_LAST) || k.mv_size > sizeof key)
        die ("no inode");
    size_t key_len = k.mv_size;
    memcpy (key, k.mv_data, key_len);
    unsigned __int128 old =
        state_hash_record (table, key, key_len, v.mv_data, v.mv_size);
    size_t len = change (table, &v, packed, sizeof packed);
    kv_cursor_close (cursor);
    if (kv_put (kv, txn, table, key, key_len, packed, len, &err) < 0)
        die (err.text);
    if (argc > 2)
        amend (kv, txn, state_hash_record (table, key, key_len, packed, len) - old);
    if (kv_commit (kv, &txn, &err) < 0)
        die (err.text);
    kv_close (&kv);
    return 0;
}
