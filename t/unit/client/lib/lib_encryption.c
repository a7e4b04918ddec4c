/* SPDX-License-Identifier: MPL-2.0 */
/* libdfs in a vault, against a cluster that fails or lies. The fake broker reports the
 * same key for all paths, and this machine holds a key for /vault. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/keys/dirkeys.h"
#include "client/lib/session/client.h"
#include "common/memory.h"
#include "msgs/crypto/keywrap.h"
#include "t/unit/client/lib/fake/lib_world.h"

enum { ID = 77, LEN = 700000 };

/* A key as a broker reports it. Every byte of generation I is SEED + I. */
typedef struct reported {
    Dfs__KeyInfo info;
    Dfs__DirKey key;
    Dfs__KeyGeneration generations[2], *list[2];
    uint8_t secrets[2][SECRET_LEN], fingerprints[2][FINGERPRINT_LEN],
        previous[WRAPPED_LEN];
    ProtobufCBinaryData secret;
} reported_t;

static reported_t first, second, forged;

static void make_key (reported_t *self, size_t n, int seed)
{
    dfs__key_info__init (&self->info);
    dfs__dir_key__init (self->info.key = &self->key);
    self->key.id = ID;
    self->key.kind = DFS__DIR_KEY_KIND__DIR_KEY_END_TO_END;
    self->key.generations = self->list;
    self->key.n_generations = n;
    for (size_t i = 0; i < 2; i++) {
        dfs__key_generation__init (self->list[i] = &self->generations[i]);
        memset (self->secrets[i], seed + (int)i, SECRET_LEN);
        keywrap_fingerprint (self->secrets[i], self->fingerprints[i]);
        self->list[i]->fingerprint =
            (ProtobufCBinaryData){FINGERPRINT_LEN, self->fingerprints[i]};
    }
    keywrap_wrap (self->secrets[1], self->secrets[0], self->previous);
    message_set (self->list[1], previous,
                 ((ProtobufCBinaryData){WRAPPED_LEN, self->previous}));
}

/* Makes FORGED a managed key whose secret the broker supplies. */
static Dfs__KeyInfo *forge (uint64_t id)
{
    make_key (&forged, 1, 9);
    forged.key.id = id;
    forged.key.kind = DFS__DIR_KEY_KIND__DIR_KEY_MANAGED;
    forged.secret = (ProtobufCBinaryData){SECRET_LEN, forged.secrets[0]};
    forged.info.secrets = &forged.secret;
    forged.info.n_secrets = 1;
    return &forged.info;
}

/* Stores the newest generation of KEY in a key file, and lets the broker report KEY. */
static void hold_key (world_t *world, reported_t *key, bool compress)
{
    char path[] = "/vault";
    vault_t vault = {.id = ID,
                     .generation = (uint32_t)key->key.n_generations,
                     .compress = compress,
                     .path = path};

    memcpy (vault.secret, key->secrets[vault.generation - 1], SECRET_LEN);
    assert_int_equal (vaults_save (dirkeys_lock (world->dfs->keys), &vault, NULL), 0);
    dirkeys_unlock (world->dfs->keys);
    world->fake->knobs.key = &key->info;
}

static int put_data (world_t *world, const uint8_t *data, size_t len)
{
    dfs_put_item_t item;

    write_file (path_in (world, "src"), data, len);
    return put_one (world, path_in (world, "src"), "/vault/f", &item);
}

static int get_data (world_t *world)
{
    dfs_get_item_t item;

    return get_one (world, "/vault/f", path_in (world, "out"), &item);
}

static void assert_reads (world_t *world, const uint8_t *data, size_t len)
{
    assert_int_equal (get_data (world), 0);
    assert_file (path_in (world, "out"), data, len);
}

/* Every way of reading and writing fails with CODE, and no byte is sent. */
static void assert_refused (world_t *world, int code)
{
    const unsigned long long sent = world->fake->counts.bytes_in;
    const unsigned changes = world->fake->counts.changes;
    uint8_t *data = bytes_of (LEN, 5);
    dfs_error_t err;

    assert_int_equal (put_data (world, data, LEN), code);
    assert_int_equal (put_data (world, data, 10), code);
    assert_int_equal (get_data (world), code);
    assert_null (dfs_file_open (world->dfs, "/vault/f", &err));
    assert_int_equal (err.code, code);
    assert_int_equal (world->fake->counts.bytes_in, sent);
    assert_int_equal (world->fake->counts.changes, changes);
    free (data);
}

static void a_broker_cannot_turn_off_or_replace_the_key (void **state)
{
    world_t *world = *state;

    hold_key (world, &first, false);
    assert_int_equal (put_data (world, (const uint8_t *)"secret", 6), 0);
    world->fake->knobs.key = NULL;
    assert_refused (world, DFS_ENOKEY);
    world->fake->knobs.key = forge (ID + 1);
    assert_refused (world, DFS_ENOKEY);
    /* An honest broker also reports a new secret, after a restore and a rekey. Data
     * under the remembered secret would then be unreadable. */
    world->fake->knobs.key = forge (ID);
    assert_refused (world, DFS_ENOKEY);
    world->fake->knobs.key = &first.info;
    assert_int_equal (put_data (world, (const uint8_t *)"again", 5), 0);
    assert_reads (world, (const uint8_t *)"again", 5);
}

static void a_broker_cannot_add_plaintext_or_alter_an_extent (void **state)
{
    world_t *world = *state;
    uint8_t *data = bytes_of (LEN, 1);

    hold_key (world, &first, false);
    assert_int_equal (put_data (world, data, LEN), 0);
    fake_extent_t *extent = fake_file (world->fake, "/vault/f", 8)->extents;
    extent->cipher.generation = 0;
    assert_int_equal (get_data (world), DFS_EPROTO);
    extent->cipher.generation = 2;
    assert_int_equal (get_data (world), DFS_ENOKEY);
    extent->cipher.generation = 1;
    assert_reads (world, data, LEN);
    free (data);
}

static void a_broker_cannot_roll_the_key_back (void **state)
{
    world_t *world = *state;
    uint8_t *data = bytes_of (LEN, 1);

    hold_key (world, &first, false);
    assert_int_equal (put_data (world, data, LEN), 0);
    hold_key (world, &second, false);
    assert_reads (world, data, LEN);
    world->fake->knobs.key = &first.info;
    assert_int_equal (put_data (world, data, LEN), DFS_ENOKEY);
    free (data);
}

static void a_wrong_key_is_not_reported_as_damage (void **state)
{
    world_t *world = *state;

    make_key (&forged, 1, 40);
    hold_key (world, &forged, false);
    world->fake->knobs.key = NULL;
    free (store (world, "/elsewhere", 10));
    fake_version (world->fake, "/vault/f", NULL);
    world->fake->knobs.key = &first.info;
    assert_refused (world, DFS_ENOKEY);
}

/* The replica is altered behind correct CRCs, so only its tag reveals the change. */
static void an_altered_segment_is_fetched_again (void **state)
{
    world_t *world = *state;
    uint8_t *data = bytes_of (LEN, 1);

    hold_key (world, &first, false);
    assert_int_equal (put_data (world, data, LEN), 0);
    world->fake->knobs.damage = 1;
    assert_reads (world, data, LEN);
    world->fake->knobs.damage = 0;
    fake_chunk_t *chunk = &world->fake->chunks[0];
    chunk->bytes[100] ^= 1;
    chunk->crcs[0] = digest_crc32c (0, chunk->bytes, DIGEST_BLOCK);
    const unsigned fetches = world->fake->counts.fetches;
    assert_int_equal (get_data (world), DFS_EDAMAGED);
    assert_true (world->fake->counts.fetches >= fetches + FAKE_WORKERS);
    free (data);
}

static void frames_may_come_twice_and_in_any_order (void **state)
{
    world_t *world = *state;
    fake_knobs_t *knobs = &world->fake->knobs;
    uint8_t *data = bytes_of (LEN, 1);

    hold_key (world, &first, true);
    knobs->frame_size = DIGEST_BLOCK;
    knobs->reverse = knobs->twice = knobs->spread = 1;
    memset (data + 1000, 'x', 400000);
    for (knobs->compress = 0; knobs->compress < 2; knobs->compress++) {
        const unsigned long long sent = world->fake->counts.bytes_in;
        assert_int_equal (put_data (world, data, LEN), 0);
        assert_int_equal (world->fake->counts.bytes_in - sent < LEN / 2,
                          knobs->compress);
        assert_reads (world, data, LEN);
    }
    free (data);
}

static void chunks_that_are_read_again_have_the_same_ciphertext (void **state)
{
    world_t *world = *state;
    uint8_t *data = bytes_of (LEN, 1);

    hold_key (world, &first, false);
    world->fake->knobs.refuse_chunk = 2;
    world->fake->knobs.missing = 1;
    assert_int_equal (put_data (world, data, LEN), 0);
    assert_reads (world, data, LEN);
    free (data);
}

typedef struct changing {
    world_t *world;
    uint8_t *data;
    bool changed;
} changing_t;

static int change_source (const dfs_progress_t *progress, void *arg)
{
    changing_t *self = arg;

    if (!self->changed && progress->bytes_sent > 0) {
        for (size_t at = LEN - 1; at < LEN; at -= SEGMENT_SIZE)
            self->data[at] ^= 0xff;
        write_file (path_in (self->world, "src"), self->data, LEN);
        self->changed = true;
    }
    return 0;
}

/* Two plaintexts under one key and nonce would share the ciphertext of their equal
 * bytes.
 */
static void a_changing_source_never_repeats_a_nonce (void **state)
{
    world_t *world = *state;
    fake_t *fake = world->fake;
    changing_t changing = {.world = world, .data = bytes_of (LEN, 1)};
    char *source = memory_strdup (path_in (world, "src"));
    dfs_put_item_t item = {.source = source,
                           .fd = -1,
                           .dest = "/vault/f",
                           .mode = UINT32_MAX,
                           .mtime_ns = UINT64_MAX};
    const dfs_put_options_t options = {.progress = change_source,
                                       .progress_arg = &changing};

    hold_key (world, &first, false);
    write_file (source, changing.data, LEN);
    fake->knobs.refuse_chunk = 8;
    assert_int_equal (dfs_put (world->dfs, &item, 1, &options, NULL), 0);
    assert_true (changing.changed);
    assert_int_equal (put_data (world, changing.data, LEN), 0);
    assert_reads (world, changing.data, LEN);
    for (size_t i = 0; i < fake->n_chunks; i++)
        for (size_t k = 0; k < i; k++)
            if (fake->chunks[i].bytes && fake->chunks[k].bytes)
                assert_memory_not_equal (fake->chunks[i].bytes, fake->chunks[k].bytes,
                                         16);
    free (source);
    free (changing.data);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        CASE (a_broker_cannot_turn_off_or_replace_the_key),
        CASE (a_broker_cannot_add_plaintext_or_alter_an_extent),
        CASE (a_broker_cannot_roll_the_key_back),
        CASE (a_wrong_key_is_not_reported_as_damage),
        CASE (an_altered_segment_is_fetched_again),
        CASE (frames_may_come_twice_and_in_any_order),
        CASE (chunks_that_are_read_again_have_the_same_ciphertext),
        CASE (a_changing_source_never_repeats_a_nonce),
    };

    make_key (&first, 1, 1);
    make_key (&second, 2, 1);
    return cmocka_run_group_tests (tests, NULL, NULL);
}
